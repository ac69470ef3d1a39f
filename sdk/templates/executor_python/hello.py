#!/usr/bin/env python3
"""An executor for Chronos. hello.yaml declares its options."""
import json
import os
import signal
import sys
import time

options = json.load(sys.stdin)["options"]

# A cancellation or a timeout sends SIGTERM. With this handler, `finally` and `with` can clean up.
signal.signal(signal.SIGTERM, lambda *_: sys.exit("cancelled"))

if not options["name"].strip():
    sys.exit("the name is blank; set the option name")  # a failure, with this text as its error

if "--check" in sys.argv:  # Test here whether the work could start, and change nothing.
    sys.exit(0)

print(f"Hello, {options['name']}! This is run {os.environ['CHRONOS_EXECUTION_ID']}.")
time.sleep(options["delay"] / 1000)  # durations arrive in milliseconds

if "CHRONOS_OUTPUTS" in os.environ:  # only if the job declares outputs
    with open(os.environ["CHRONOS_OUTPUTS"], "a") as outputs:
        print(f"letters={len(options['name'])}", file=outputs)
