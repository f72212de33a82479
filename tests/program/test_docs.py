"""The documentation agrees with the tree: links and paths exist, and the man pages cover the command line and configuration."""

import os
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
NOT_SOURCES = ("build", "demo", "node_modules", "debian", ".git")  # prefixes of directory names


def markdown_files():
    for directory, below, files in os.walk(ROOT):
        below[:] = sorted(name for name in below if not name.startswith(NOT_SOURCES))
        yield from (pathlib.Path(directory, name) for name in sorted(files) if name.endswith(".md"))


def prose(page):
    """The text of a page without its code blocks."""
    return re.sub(r"^```.*?^```|^    [^\n]*", "", page.read_text(), flags=re.S | re.M)


def anchors(page):
    """The anchors of a page's headings, as GitHub derives them."""
    headings = re.findall(r"^#+ (.*)", prose(page), re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page):
    """Yields the file and the anchor of each relative link and image."""
    text = re.sub(r"`[^`\n]*`", "", prose(page))
    for target in re.findall(r"\]\(([^)\s]+)\)", text):
        if not re.match(r"\w+:", target):
            path, _, anchor = target.partition("#")
            yield (page.parent / path).resolve() if path else page, anchor


def source_paths(page):
    """Yields each path in backquotes that starts with a directory of the tree, or names a source file in some directory."""
    for path in re.findall(r"`(?:\./)?([\w.-]+/[\w./*-]*)[` ]", page.read_text()):
        top = path.partition("/")[0]
        if top.startswith(NOT_SOURCES) or re.search(r"/[A-Z]+(/|$)", path):  # generated, or has a PLACEHOLDER
            continue
        if (ROOT / top).is_dir() or path.endswith((".c", ".h", ".py", ".ts", ".tsx", ".md")):
            yield path


def table(source, name, entry):
    """What the pattern `entry` captures in each row of a C array."""
    body = re.search(rf"\b{name}\[\] = \{{\n(.*?)^\}};", (ROOT / source).read_text(), re.S | re.M)[1]
    rows = re.findall(r"^\t\{ " + entry, body, re.M)
    assert rows, f"no rows found in {name} of {source}"
    return rows


def listed(entry):
    """What the pattern `entry` captures in the lists of commands and options."""
    found = re.findall(entry, (ROOT / "admin" / "command_list.h").read_text())
    assert found, f"nothing matches {entry}"
    return found


def commands():
    sources = "".join(path.read_text() for module in ("admin", "main") for path in (ROOT / module).rglob("*.c"))
    names = dict(re.findall(r'^COMMAND\((\w+), "([^"]+)"', sources, re.M))
    return [names[row] for row in listed(r"\b(?:NODE|LOCAL)\((\w+)\)")]


def man_page(name):
    return (ROOT / "docs" / "man" / name).read_text()


class Markdown(unittest.TestCase):
    maxDiff = None

    def assert_no_page_has(self, faults):
        self.assertEqual([f"{page.relative_to(ROOT)}: {fault}" for page in markdown_files() for fault in faults(page)], [])

    def test_links_lead_to_files(self):
        self.assert_no_page_has(lambda page: [path for path, _ in links(page) if not path.exists()])

    def test_anchors_lead_to_headings(self):
        self.assert_no_page_has(lambda page: [f"{path.name}#{anchor}" for path, anchor in links(page)
                                              if anchor and path.is_file() and anchor not in anchors(path)])

    def test_source_paths_exist(self):
        self.assert_no_page_has(lambda page: [path for path in source_paths(page) if not any(ROOT.glob(path.rstrip("/")))])

    def test_quoted_commands_exist(self):
        names = [*commands(), "help"]
        groups = {name.split()[0] for name in names}

        def unknown(page):
            if page.name == "format.md":  # quotes the first lines of files, such as "posthorn clock 1"
                return []
            quoted = re.findall(r"(?:`|^ {4}|[#$] +)posthorn ([a-z][a-z-]*(?: [a-z][a-z-]*)?)", page.read_text(), re.M)
            return [words for words in quoted if words not in groups and words not in names and words.split()[0] not in names]

        self.assert_no_page_has(unknown)

    def test_every_page_and_picture_is_linked(self):
        linked = {path for page in markdown_files() for path, _ in links(page) if path != page}
        files = [*ROOT.glob("docs/**/*.md"), *ROOT.glob("docs/pictures/*")]
        self.assertEqual([path for path in files if path not in linked], [])

    def test_the_index_lists_every_page_once(self):
        index = ROOT / "docs" / "README.md"
        pages = {*ROOT.glob("docs/**/*.md"), *ROOT.glob("docs/man/*")} - {index}
        self.assertCountEqual([path for path, _ in links(index)], pages)


class ManPages(unittest.TestCase):
    def test_every_command_has_an_entry(self):
        text = man_page("posthorn.1")
        self.assertEqual([name for name in commands() if not re.search(rf"^\.It (Xo\s)?\.?Cm {name}(\s|$)", text, re.M)], [])

    def test_every_option_is_described(self):
        described = {"-" + flag for flag in re.findall(r"\bFl ([\w-]+)", man_page("posthorn.1"))}
        options = listed(r'\bOPTION\(\w+, "(-[^"]+)"')
        self.assertEqual([option for option in options if option not in described], [])

    def test_every_key_has_an_entry_in_its_section(self):
        described = set()
        for part in man_page("posthorn.conf.5").split("\n.Ss ")[1:]:
            section = "" if part.startswith("Top level") else part.split()[0]
            described |= {(section, key) for key in re.findall(r"^\.It Cm (\w+) No =", part, re.M)}
        self.assertEqual(described, set(table("conf/conf_keys.c", "keys", r'"(\w*)", "(\w+)"')))
