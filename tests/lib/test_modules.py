"""lint.modules notices each difference between the folders of core/state or plugins/ and the source map."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CHECK = Path(__file__).with_name("modules_check.py")
SOURCE_MAP = """## `state`

| `state` | a module | |
| `scheduler` | a module within it | state |

| `apply/` | shared | |
| `policy/` | shared | |
| `jobs/` | a feature | runs |
| `runs/` | a feature | |

## `node`

| `elsewhere/` | no folder of state | |
"""
FILES = {
    "CMakeLists.txt": "",
    "level.h": "enum { LEVEL_FLOOR = 9 };\nenum { LEVEL_ROUNDS = 3 };\n",
    "policy/old_rules.h": "enum rule { RULE_OLD = 9, RULE_NEW = 10 };\n",
    "apply/apply_internal.h": "int apply_put(void);\n",
    "apply/rows.c": "int apply_put(void)\n{\n    return 0;\n}\n",
    "jobs/jobs.h": "int job_edit(void);\nstatic inline int job_is_new(void)\n{\n    return 1;\n}\n",
    "jobs/apply/jobs.c": '#include "state/runs/runs.h"\nint job_edit(void)\n{\n    return run_begin();\n}\n',
    "runs/runs.h": "must_use enum status run_begin(void);\n",
    "runs/apply.c": '#include "state/apply/apply_internal.h"\nenum status run_begin(void)\n{\n    return apply_put();\n}\n',
    "scheduler/CMakeLists.txt": "",
    "scheduler/decide.c": '#include "state/jobs/jobs.h"\n',
}
RUNS_USE_JOBS = ["core/README.md does not let state/runs/ use jobs: state/runs/new.c"]


def check(files=None, source_map=SOURCE_MAP):
    """The complaints about a small tree, in which `files` are added or replaced."""
    with tempfile.TemporaryDirectory() as root:
        for name, text in {**FILES, **(files or {}), "../README.md": source_map}.items():
            path = Path(root, "core/state", name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        done = subprocess.run([sys.executable, "-B", CHECK, root], capture_output=True, text=True, check=False)
    return (done.stdout + done.stderr).splitlines() if done.returncode else []


class StateFolders(unittest.TestCase):
    def test_accepts_listed_pairs_and_shared_folders(self):
        self.assertEqual(check(), [])

    def test_refuses_a_new_include(self):
        self.assertEqual(check({"runs/new.c": '#include "state/jobs/jobs.h"\n'}), RUNS_USE_JOBS)

    def test_refuses_a_new_call_without_an_include(self):
        for function in ("job_edit", "job_is_new"):
            self.assertEqual(check({"runs/new.c": f"void run_end(void)\n{{\n    {function}();\n}}\n"}), RUNS_USE_JOBS)

    def test_ignores_comments_texts_and_members(self):
        self.assertEqual(check({"runs/new.c": 'void run_end(void)\n{\n    p->job_edit("job_edit()"); /* job_edit() */\n}\n'}), [])

    def test_ignores_a_static_function_of_the_same_name(self):
        self.assertEqual(check({"runs/new.c": "static int job_edit(void)\n{\n    return job_edit();\n}\n"}), [])

    def test_refuses_a_listed_pair_that_is_not_used(self):
        lines = check({"jobs/apply/jobs.c": ""})
        self.assertEqual(lines, ["core/README.md lists runs for state/jobs/, which does not use it"])

    def test_refuses_a_folder_without_a_row(self):
        self.assertEqual(check({"hosts/rows.c": ""}), ["core/README.md has no row for state/hosts/"])

    def test_refuses_a_row_without_a_folder(self):
        lines = check(source_map=SOURCE_MAP.replace("| `runs/`", "| `hosts/` | gone | |\n| `runs/`"))
        self.assertEqual(lines, ["core/README.md has a row for state/hosts/, which does not exist"])

    def test_refuses_a_declaration_outside_its_feature(self):
        lines = check({"apply/apply_internal.h": "must_use enum status run_begin(void);\n"})
        self.assertEqual(lines, ["state/apply/apply_internal.h declares run_begin: move that to a header of state/runs/"])


class Levels(unittest.TestCase):
    def test_only_apply_asks_for_old_levels(self):
        self.assertEqual(check({"apply/old.c": "RULE_OLD LEVEL_ROUNDS", "scheduler/new.c": "RULE_NEW LEVEL_FLOOR feature_level >= 10"}), [])
        for text in ("RULE_OLD", "LEVEL_ROUNDS", "cluster_feature_level(cluster) < 3"):
            self.assertIn("works only from feature level 9", check({"scheduler/old.c": text})[0])


class Plugins(unittest.TestCase):
    def includes(self, header, row=""):
        return check({"../../plugins/one/main.c": f'#include "{header}"\n'}, SOURCE_MAP + row)

    def test_refuses_a_module_unless_its_row_lists_it(self):
        refused = ["core/README.md does not let plugins/one/ include state: plugins/one/main.c"]
        self.assertEqual(self.includes("own.h"), [])
        self.assertEqual(self.includes("state/jobs/jobs.h"), refused)
        self.assertEqual(self.includes("state/jobs/jobs.h", "| `../plugins/one/` | a program | scheduler |\n"), refused)
        self.assertEqual(self.includes("state/jobs/jobs.h", "| `../plugins/one/` | a program | state |\n"), [])

    def test_refuses_a_private_header(self):
        lines = self.includes("state/apply/apply_internal.h", "| `../plugins/one/` | a program | state |\n")
        self.assertEqual(lines, ["plugins/one/main.c includes state/apply/apply_internal.h, which is private to state"])


if __name__ == "__main__":
    unittest.main()
