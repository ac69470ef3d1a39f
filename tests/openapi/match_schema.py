"""match_schema.py SCHEMA: for each line of JSON on standard input, prints a line with the first error, or an empty one. It runs with the
Python of install.sh."""
import json
import sys
from pathlib import Path

import jsonschema_rs

schema = json.loads(Path(sys.argv[1]).read_text())
jsonschema_rs.meta.validate(schema)
validator = jsonschema_rs.validator_for(schema)
for line in sys.stdin:
    error = next(iter(validator.iter_errors(json.loads(line))), None)
    print("" if error is None else json.dumps(f"{'/'.join(map(str, error.instance_path))}: {error.message:.200}"))
