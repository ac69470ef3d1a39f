"""codes_check.py ROOT: the manual lists each code of an error, a warning or a piece of advice, and the source still has each listed code.

Each row of the tables of warnings must say why the warning is neither a default nor a refusal."""
import re
import sys
from pathlib import Path

CODE = r'"([a-z_]+)"'
ERROR = re.compile(rf'\b(?:error_set_cause|field_errors_set_cause)\([^";]*,\s*{CODE}')
WARNINGS = [re.compile(pattern) for pattern in (
    rf'\b(?:warnings_add|warnings_add_about|yaml_warn|warn_if)\((?![^,]*lines,)[^";]*,\s*{CODE}',
    rf'\bwarning(?: \w+ = |\))\{{\s*\.code = {CODE}',
    rf'\bFINDING_WARNING, {CODE}',
    rf'\bforecast_effect_add\([^";]*{CODE},[^";]*EFFECT_WARNS',
    r'\{(?:CHECK|REFUSE)\w*\((?:\w+, )?(\w+)\)',
)]
HEADER = "| code | about | why it is neither a default nor a refusal |"
REASON_WORDS_MIN = 4


def main(root: Path) -> int:
    source = "".join(path.read_text() for path in (root / "core").rglob("*.c"))
    of_runs = set(re.findall(rf"X\(\w+, +{CODE}\)", (root / "core/state/warnings/kinds.h").read_text()))
    given = of_runs.union(*(pattern.findall(source) for pattern in WARNINGS))
    errors, warnings = (root / "docs/reference/codes.md").read_text().split("## Causes of errors")[1].split("\n## Advice and warnings\n")

    faults: list[str] = []
    listed: list[str] = []
    for row in warnings.splitlines():
        if not row.startswith("|") or row == HEADER or row.startswith("|---"):
            continue
        cells = row.strip("| ").split(" | ")
        listed += re.findall(r"`([a-z_]+)`", cells[0])
        if len(cells) != 3 or len(cells[2].split()) < REASON_WORDS_MIN:
            faults.append(f"the row of {cells[0]} does not say why it is neither a default nor a refusal")

    causes = {code for row in errors.splitlines() if row.startswith("| `") for code in re.findall(r"`([a-z_]+)`", row.split(" | ")[0])}
    faults += [f"docs/reference/codes.md has two rows for {code}" for code in set(listed) if listed.count(code) > 1]
    faults += [f"docs/reference/codes.md lacks the warning {code}" for code in given - set(listed) - causes]
    faults += [f"docs/reference/codes.md lacks the cause {code}" for code in set(ERROR.findall(source)) - causes - set(listed)]
    faults += [f"no source has the code {code}; remove its row, and name a released code in the changelog"
               for code in (causes | set(listed)) - given if not re.search(rf'"{code}\\?"', source)]
    print("\n".join(sorted(faults)))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
