"""The benchmarks' own logic: failures, ratios, the page of results, and the shortcut to many users. Nothing is timed."""

import contextlib
import io
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest
from xml.etree import ElementTree

from case import message
from nodes import Member

BENCH = pathlib.Path(__file__).resolve().parents[2] / "bench"
sys.path.append(str(BENCH))

from many_users import clone_user  # noqa: E402
from results import MINIMAL, POSTHORN, Figure, Results  # noqa: E402
from table import tabulate  # noqa: E402


def script(name, *words):
    return subprocess.run([BENCH / name, *words], capture_output=True, text=True, check=False)


def new_results(*figures, caveats=()):
    return Results("bench/run", "2026-01-02", "2 cores", 0, list(caveats), {POSTHORN: "posthorn 1"}, {"Writing": list(figures)})


class Scripts(unittest.TestCase):
    def test_each_script_finds_its_modules(self):
        names = [path.name for path in BENCH.iterdir() if path.is_file() and os.access(path, os.X_OK)]
        self.assertIn("run", names)
        for name in names:
            with self.subTest(name):
                done = script(name, "--help")
                self.assertEqual((done.returncode, done.stderr), (0, ""))


class Figures(unittest.TestCase):
    def test_the_ratio_is_to_the_best_peer(self):
        values = {POSTHORN: 60, "A": 20, "B": 30, MINIMAL: 100}
        rate = Figure("rate", "/s", aim_share=0.7, values=values)
        latency = Figure("latency", "ms", False, aim_times=0.3, values={POSTHORN: 60, "A": 20, "B": 30})
        self.assertEqual(tabulate([rate, latency]), [
            ["Work", POSTHORN, "A", "B", "Ratio", "Share", "Aim"],
            ["rate", "60.0/s", "20.0/s", "30.0/s", "2.0×", "60% of 100/s", "70%, missed"],
            ["latency", "60.0 ms", "20.0 ms", "30.0 ms", "0.33×", "", "0.3×, met"]])

    def test_failures_and_timeouts_are_shown_and_do_not_end_the_run(self):
        figure = Figure("rate", "/s", aim_times=2)
        results = new_results(figure)
        with contextlib.redirect_stderr(io.StringIO()):
            with results.attempt("row: A", "A", [figure]):
                subprocess.run(["sh", "-c", "echo no main.cf >&2; exit 3"], capture_output=True, check=True)
            with results.attempt("row: B", "B", [figure], limit_s=0.5):
                threading.Event().wait()
            with results.attempt("row: posthorn", POSTHORN, [figure]):
                results.record(POSTHORN, [figure], [5])
            self.assertEqual(results.finish(), 1)
        self.assertEqual(results.failures, ["row: A: sh exited with 3: no main.cf", "row: B: timeout (0.5 s)"])
        self.assertEqual(tabulate([figure])[1], ["rate", "5.00/s", "failed", "timeout (0.5 s)", "2×"])


class Report(unittest.TestCase):
    def setUp(self):
        self.docs = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = self.docs / "performance.md"
        self.page.write_text((BENCH.parent / "docs" / "performance.md").read_text())

    def report(self, *runs):
        for number, results in enumerate(runs):
            results.json_path = self.docs / f"{number}.json"
            results.save()
        return script("report", "--docs", self.docs, *(results.json_path for results in runs))

    def test_the_page_has_each_row_once_and_the_chart_has_each_bar(self):
        figures = [Figure(title, "/s", charted=True, values={POSTHORN: ours, "Peer": 100})
                   for title, ours in (("won", 400), ("close", 110), ("lost <&>", 50))]
        self.assertEqual(self.report(new_results(*figures)).returncode, 0)
        text = self.page.read_text()
        self.assertIn("| won | 400/s | 100/s | 4.0× |\n", text)
        self.assertIn("| close | 110/s | 100/s | 1.10× |\n| lost <&> | 50.0/s | 100/s | 0.50× |\n\n<!-- to here -->\n", text)
        self.assertEqual(text.count("lost <&>"), 1)
        self.assertIn("\n## Other benchmarks\n", text)
        chart = ElementTree.parse(self.docs / "pictures" / "performance.svg")
        won, _, lost = (float(bar.get("width")) for bar in chart.findall("{*}rect[@x]"))
        self.assertAlmostEqual(won, 2 * lost, delta=0.2)
        self.report(new_results(*figures))
        self.assertEqual(self.page.read_text(), text)

    def test_the_page_omits_aims(self):
        self.report(new_results(Figure("rate", "/s", aim_times=2, values={POSTHORN: 300, "Peer": 100})))
        self.assertIn("| rate | 300/s | 100/s | 3.0× |\n", self.page.read_text())

    def test_a_later_run_replaces_only_what_it_measured(self):
        first = Figure("rate", "/s", values={"Peer": 100}, failures={POSTHORN: "failed"})
        self.report(new_results(first), new_results(Figure("rate", "/s", values={POSTHORN: 300})))
        self.assertIn("| rate | 300/s | 100/s | 3.0× |\n", self.page.read_text())

    def test_results_of_an_unoptimized_build_are_refused(self):
        before = self.page.read_text()
        done = self.report(new_results(Figure("rate", "/s", values={POSTHORN: 1}), caveats=["the build is unoptimized"]))
        self.assertEqual(done.returncode, 1)
        self.assertIn("the build is unoptimized", done.stderr)
        self.assertEqual(self.page.read_text(), before)


class ManyUsers(unittest.TestCase):
    def test_cloned_users_receive_mail_and_log_in(self):
        addresses = [f"u{n}@example.org" for n in range(1, 21)]
        with Member("north", users={"template@example.org": "secret"}) as node:
            node.stop()
            clone_user(node, "template@example.org", addresses)
            node.users = dict.fromkeys(addresses, "secret")
            node.start()
            listed = [line.split()[0] for line in node.cli("user", "list").stdout.splitlines() if "@" in line]
            self.assertCountEqual(listed, addresses)
            node.deliver(message("hello"), user=addresses[-1])
            self.assertEqual(list(node.names(addresses[-1]).values()), ["hello"])
