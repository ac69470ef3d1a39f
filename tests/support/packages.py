"""Packages from PyPI for tests that check Chronos with the software of others."""
import fcntl
import hashlib
import os
import subprocess
import sys
import venv
from pathlib import Path

USER_CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")


def need(*requirements):
    """Makes the packages importable. Installs them once, into a folder of the user's cache, as tests/openapi/install.sh does."""
    cache = USER_CACHE / "chronos-tests"
    place = cache / f"python-{hashlib.sha256(repr((sys.version, requirements)).encode()).hexdigest()[:12]}"
    cache.mkdir(parents=True, exist_ok=True)
    with open(f"{place}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests run at the same time
        if not (place / "complete").exists():
            venv.create(place, clear=True, with_pip=True)
            subprocess.run([place / "bin" / "pip", "install", "--quiet", "--disable-pip-version-check", *requirements], check=True)
            (place / "complete").touch()
    sys.path.insert(0, str(next(place.glob("lib/python*/site-packages"))))
