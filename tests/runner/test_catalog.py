"""No test is in the tree without being run."""

import re
import unittest

from runner import standard
from runner.catalog import ROOT, TESTS, Cost, Costs, files, find, in_turn, read_lists, read_rows


class Catalog(unittest.TestCase):
    def test_meson_lists_every_transcript_unit_test_and_fuzzer(self):
        kinds = [("unit", "test_", ".c"), ("fuzz", "fuzz_", ".c")]
        for folder, prefix, suffix in kinds + [(protocol, "", ".t") for protocol in ("http", "imap", "pop", "smtp")]:
            listed = (TESTS / folder / "meson.build").read_text().replace("/", "'")
            names = [path.stem.removeprefix(prefix) for path in (TESTS / folder).rglob(f"{prefix}*{suffix}")]
            self.assertTrue(names, folder)
            self.assertEqual([name for name in names if f"'{name}'" not in listed], [], folder)

    def test_every_file_of_process_tests_is_found(self):
        paths = [path for path in TESTS.glob("*/test_*.py") if path.parent.name != "vm"]  # tests/vm/run has those
        self.assertCountEqual([f"{path.parent.name}/{path.stem}" for path in paths], files())

    def test_each_name_comes_first_at_some_commit(self):
        self.assertEqual(["".join(in_turn("abc", commit)) for commit in ("0c", "0d", "0e")], ["abc", "bca", "cab"])

    def test_the_whole_run_has_the_ranges_of_seeds(self):
        self.assertIn("seeds/thin", find())


class StandardRun(unittest.TestCase):
    def test_every_guide_of_the_manual_has_a_test(self):
        index = (ROOT / "docs" / "README.md").read_text().partition("\n## Reference")[0]
        rows = [feature for feature, *names in read_rows(standard.FEATURES) if names and feature.endswith(".md")]
        self.assertCountEqual(rows, re.findall(r"\]\((\S+\.md)\)", index),
                              "each guide needs one row in tests/runner/features.txt")

    def test_no_row_replaces_another(self):
        self.assertEqual([feature for feature, *_ in read_rows(standard.FEATURES)], list(read_lists(standard.FEATURES)))

    def test_its_tests_exist(self):
        for file, _, word in (name.partition(":") for name in standard.files()):
            self.assertTrue(file in files() and word in (TESTS / f"{file}.py").read_text(),
                            f"tests/runner/features.txt names {file}:{word}, which does not exist; leave out `test_`")

    def test_given_files_stay_whatever_they_cost(self):
        self.assertEqual(standard.cover("a", "b", {"x.c": ["b"]}, Costs(a=Cost(90, 90), b=Cost(1, 1)), budget_s=10), {"a"})

    def test_the_budget_goes_to_the_source_that_is_not_covered_yet(self):
        coverage = {"x.c": ["a", "b"], "y.c": ["slow", "c"]}
        costs = Costs(Costs.fromkeys("abc", Cost(10, 10)), slow=Cost(90, 90))
        self.assertEqual(standard.cover("a", ["b", "c", "slow"], coverage, costs, budget_s=20), {"a", "c"})

    def test_cheap_files_come_before_a_dear_one_that_covers_less_for_its_time(self):
        coverage = {"x.c": ["dear", "a"], "y.c": ["dear", "b"]}
        costs = Costs(a=Cost(2, 2), b=Cost(2, 2), dear=Cost(20, 20))
        self.assertEqual(standard.cover([], costs, coverage, costs, budget_s=20), {"a", "b"})
