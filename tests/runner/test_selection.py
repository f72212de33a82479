"""What `./test --changed` chooses, in a small repository of its own."""

import os
import pathlib
import tempfile
import unittest
import unittest.mock

from runner import catalog, changes, selection
from runner.catalog import Cost, Costs

BODY = "".join(f"int line_{n};\n" for n in range(20))
FILES = {
    "popd/retr.c": '#include "popd/retr.h"\n' + BODY,
    "popd/retr.h": "",
    "popd/list.c": "",
    "main/conn.h": '#include "popd/retr.h"\n',
    "main/conn.c": '#include "main/conn.h"\n',
    "merge/flags.c": "",
    "tests/fuzz/fuzz_pop.c": '#include "popd/retr.h"\n',
    "tests/fuzz/fuzz_other.c": "",
    "tests/support/inner.py": 'SOURCE = "support/shim.c"\n',
    "tests/support/outer.py": "from support import inner\n",
    "tests/program/test_retr.py": "from support.outer import thing\n",
    "tests/program/test_list.py": 'PAGE = ROOT / "docs" / "list.md"\n',
    "tests/program/test_conn.py": "",
    "tests/program/test_flags.py": "",
    "tests/program/test_manual.py": 'PAGES = ROOT / "docs"\n',
    "tests/web/test_one.py": 'Flow("flow")\n',
    "tests/web/test_two.py": "",
    "tests/web/flow.mjs": "import { row } from './rows.mjs';\n",
}
RETR, LIST, CONN, FLAGS = (f"program/test_{name}" for name in ("retr", "list", "conn", "flags"))
COVERAGE = {"popd/retr.c": [RETR, "program/test_removed"], "popd/list.c": [LIST, RETR], "main/conn.c": [CONN],
            "merge/flags.c": [FLAGS]}
COSTS = Costs.fromkeys((RETR, LIST, CONN, FLAGS, "program/test_manual", "web/test_one", "web/test_two"), Cost())


class RepositoryCase(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        clean = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
        self.enterContext(unittest.mock.patch.dict(os.environ, clean, clear=True))
        self.git("init", "--initial-branch=main")
        for path, text in FILES.items():
            self.append(path, text)
        self.base = self.commit()

    def git(self, *words):
        return changes.git(self.root, "-c", "user.name=Ada", "-c", "user.email=ada@example.org", *words).strip()

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message", "change")
        return self.git("rev-parse", "HEAD")

    def append(self, path, text="changed\n"):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        with open(self.root / path, "a") as file:
            file.write(text)

    def select(self, *edited):
        for path in edited:
            self.append(path)
        return selection.Selection(self.root, changes.changes_since(self.root, self.base), COVERAGE)

    def chosen(self, *edited):
        return self.select(*edited).process_tests(COSTS)[0]


class Choice(RepositoryCase):
    def test_a_source_chooses_its_row_whether_it_is_committed_or_not(self):
        self.assertEqual(self.chosen("popd/list.c"), [LIST, RETR])
        self.commit()
        self.assertEqual(self.chosen(), [LIST, RETR])

    def test_the_smoke_set_runs_without_a_change(self):
        self.append(f"tests/{selection.SMOKE[0]}.py")
        self.base = self.commit()
        self.assertEqual(self.chosen(), [selection.SMOKE[0]])

    def test_the_smoke_set_and_the_simulated_directories_exist(self):
        self.assertLessEqual(set(selection.SMOKE), set(catalog.find()))
        self.assertEqual([path for path in selection.SIMULATED if not (catalog.ROOT / path).is_dir()], [])

    def test_a_new_source_falls_back_on_its_nearest_directory(self):
        self.assertEqual(self.chosen("popd/new/top.c"), [RETR, LIST])
        self.assertCountEqual(self.chosen("module/new.c"), [RETR, LIST, CONN, FLAGS])

    def test_an_unrecorded_test_follows_the_row_of_any_source(self):
        self.append("tests/cluster/test_new.py")
        self.base = self.commit()
        self.assertEqual(self.chosen("tests/fuzz/fuzz_other.c"), [])
        self.assertEqual(self.chosen("popd/list.c"), [LIST, RETR, "cluster/test_new"])
        self.assertEqual(self.select().process_tests(COSTS, cpu_max_s=20), ([LIST, RETR], ["cluster/test_new"]))

    def test_a_header_counts_as_its_source_and_then_as_its_includers(self):
        self.assertEqual(self.chosen("popd/retr.h"), [RETR, CONN])

    def test_a_moved_source_keeps_its_row(self):
        self.git("mv", "popd/retr.c", "merge/retr.c")
        self.assertEqual(self.chosen("merge/retr.c"), [RETR])

    def test_a_deleted_source_chooses_its_row_but_no_deleted_test(self):
        for path in "popd/list.c", f"tests/{LIST}.py":
            (self.root / path).unlink()
        self.assertEqual(self.chosen(), [RETR])

    def test_moves_includes_and_comments_count_little(self):
        self.git("mv", "popd/retr.c", "popd/get.c")
        self.append("main/conn.c", '#include "other.h"\n\n/* A\n * comment.\n */\n')
        self.append("merge/flags.c", "*out = 1;\n")
        self.append("popd/list.c", "/* before */ code();\n")
        self.assertEqual({change.path: change.weight for change in self.select().changes},
                         {"popd/get.c": changes.SLIGHT, "main/conn.c": changes.SLIGHT, "merge/flags.c": 1, "popd/list.c": 1})
        self.assertEqual(self.chosen()[-1], CONN)

    def test_support_code_chooses_its_indirect_users(self):
        self.assertEqual(self.chosen("tests/support/shim.c", "tests/web/rows.mjs"), [RETR, "web/test_one"])

    def test_the_web_application_chooses_all_browser_tests(self):
        self.assertEqual(self.chosen("web/src/app.ts"), ["web/test_one", "web/test_two"])

    def test_a_document_chooses_the_tests_that_read_it_or_its_directory(self):
        self.assertEqual(self.chosen("docs/guides/new.md"), ["program/test_manual"])
        self.assertEqual(self.chosen("docs/list.md"), ["program/test_manual", LIST])

    def test_the_cpu_limit_leaves_out_the_least_telling_but_no_edited_test(self):
        selected = self.select("popd/list.c", f"tests/{CONN}.py")
        self.assertEqual(selected.process_tests(Costs(COSTS | {CONN: Cost(900, 900)}), cpu_max_s=15), ([CONN, LIST], [RETR]))

    def test_a_fuzzer_is_chosen_by_its_module_or_its_corpus(self):
        self.assertEqual(self.select("main/conn.c").fuzzers(), [])
        self.assertEqual(self.select("popd/list.c").fuzzers(), ["pop"])
        self.assertEqual(self.select("tests/fuzz/corpus/other/input").fuzzers(), ["other", "pop"])

    def test_a_fuzzer_reaches_its_module_through_a_header_of_the_tests(self):
        self.append("tests/pop/host.h", '#include "popd/retr.h"\n')
        self.append("tests/fuzz/fuzz_other.c", '#include "host.h"\n')
        self.base = self.commit()
        self.assertEqual(self.select("popd/list.c").fuzzers(), ["other", "pop"])

    def test_seeds_run_only_for_simulated_code(self):
        self.assertFalse(self.select("popd/list.c").needs_seeds())
        self.assertTrue(self.select("merge/flags.c").needs_seeds())


class DefaultBase(RepositoryCase):
    def test_the_variable_comes_first(self):
        os.environ["TEST_BASE"] = "v1"
        self.assertEqual(changes.default_base(self.root), "v1")

    def test_a_branch_counts_from_where_it_left_main(self):
        fork = self.commit()
        self.git("switch", "--create", "topic")
        self.commit()
        self.assertEqual(changes.default_base(self.root), fork)

    def test_edits_on_main_count_from_head(self):
        head = self.commit()
        self.append("popd/list.c")
        self.assertEqual(changes.default_base(self.root), head)

    def test_a_clean_clone_counts_its_recent_commits(self):
        second = self.commit()
        self.assertEqual(changes.default_base(self.root), self.base)
        for _ in range(changes.RECENT_COMMITS):
            self.commit()
        self.assertEqual(changes.default_base(self.root), second)
