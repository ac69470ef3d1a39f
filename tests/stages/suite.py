"""Runs ctest, prints each result at once, and appends "PASSED FAILED SKIPPED" to a file.

    suite.py COUNTS_FILE BUILD [ARGUMENT OF CTEST]...

For ctest, a program that skips cases has passed. So this script finds the skipped cases in the output of cmocka and unittest, and counts
each of them. With TESTS_STRICT=1, a skip is a failure unless the test declares it. TESTS_CHOSEN can name a file
with the only tests to run, one on each line. The exit code is 0 if the counts were written.
"""
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from fnmatch import fnmatchcase
from pathlib import Path
from xml.etree import ElementTree

from catalog import Test, read_tests

OUTPUT_BYTES_MAX = 64 << 20  # by default ctest keeps 1 KiB, without the skips
TESTS_WITH_SUMMARY = "sim.full*"


def run_ctest(arguments: list[str], report: Path) -> int:
    command = ["ctest", "--output-on-failure", "--no-label-summary", "--no-tests=error", "--output-junit", str(report),
               "--test-output-size-passed", str(OUTPUT_BYTES_MAX), "--test-dir", *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace") as ctest:
        for line in ctest.stdout or ():
            if not re.match(r" *Start +\d+: ", line):
                print(line, end="", flush=True)
    return ctest.returncode


def skipped_cases(output: str) -> list[str]:
    """For each skipped case, its reason (unittest) or its name (cmocka)."""
    reasons = re.findall(r"(?:^|\.\.\. )skipped ['\"](.*)['\"]$", output, re.MULTILINE)
    total = sum(map(int, re.findall(r"^(?:OK|NO TESTS RAN) \(skipped=(\d+)", output, re.MULTILINE)))
    reasons += ["no reason was printed"] * (total - len(reasons))

    names = set(re.findall(r"^\[  SKIPPED \] (\w+)$", output, re.MULTILINE))  # cmocka prints each name twice
    return reasons + sorted(names)


def has_passed_case(output: str) -> bool:
    return re.search(r"(^|\.\.\. )ok$|^\[ +OK \]", output, re.MULTILINE) is not None


def count_skips(test: Test, reasons: list[str]) -> Counter[str]:
    counts: Counter[str] = Counter()
    for reason, number in Counter(reasons).items():
        if os.environ.get("TESTS_STRICT") == "1" and reason.replace(";", ",") not in test.values("skip"):
            print(f"FAILED: {test.name} has a skip that it does not declare: {reason}")
            counts["failed"] += number
        else:
            print(f"SKIPPED: {number} in {test.name}: {reason}")
            counts["skipped"] += number
    return counts


def count_test(test: Test, result: ElementTree.Element) -> Counter[str]:
    output = result.findtext("system-out", "")

    # A missing program has an element `skipped`, too, with another message.
    if result.find("skipped[@message='SKIP_RETURN_CODE=77']") is not None:
        return count_skips(test, [output.strip().removeprefix("SKIPPED: ")])
    if result.attrib["status"] != "run":
        return Counter(failed=1)

    if fnmatchcase(test.name, TESTS_WITH_SUMMARY):
        print(f"{test.name}:\n{output}")

    reasons = skipped_cases(output)
    counts = count_skips(test, reasons)
    if not reasons or has_passed_case(output):
        counts["passed"] += 1
    return counts


def chosen_positions(arguments: list[str], chosen: set[str]) -> dict[str, int]:
    """The chosen tests among those that the arguments select. `ctest -I` counts only the selected tests."""
    listing = subprocess.check_output(["ctest", "-N", "--test-dir", *arguments], text=True)
    names = re.findall(r"Test +#\d+: (\S+)", listing)
    return {name: position for position, name in enumerate(names, 1) if name in chosen}


def main() -> None:
    arguments = sys.argv[2:]
    # The tests do not inherit the variable, because some run this script themselves.
    chosen_file = os.environ.pop("TESTS_CHOSEN", "")
    awaited: dict[str, int] = {}
    if chosen_file:
        awaited = chosen_positions(arguments, set(Path(chosen_file).read_text().split()))
        if not awaited:
            return
        arguments += ["-I", ",".join(map(str, [0, 0, 0, *awaited.values()]))]

    tests = {test.name: test for test in read_tests(Path(arguments[0]))}
    counts: Counter[str] = Counter()
    with tempfile.TemporaryDirectory() as directory:
        report = Path(directory) / "report.xml"
        code = run_ctest(arguments, report)
        if report.exists():
            for result in ElementTree.parse(report).iter("testcase"):
                counts += count_test(tests[result.attrib["name"]], result)
                awaited.pop(result.attrib["name"], None)

    for name in awaited:
        print(f"FAILED: {name} was chosen, but has not run")
        counts["failed"] += 1

    if code != 0 or not counts:
        counts["failed"] = max(counts["failed"], 1)

    with open(sys.argv[1], "a") as file:
        print(counts["passed"], counts["failed"], counts["skipped"], file=file)


if __name__ == "__main__":
    main()
