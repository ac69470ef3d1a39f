"""An authority that signs at the time of the stepped clock."""
import subprocess
from pathlib import Path

from due_times import utc

NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")


class Authority:
    def __init__(self, folder: Path, now: int) -> None:
        self.folder, self.certificate = folder, folder / "ca.crt"
        self.openssl(now, "req", "-x509", *NEW_KEY, "-days", "3650", "-subj", "/CN=year", "-addext", "keyUsage=critical,keyCertSign",
                     "-keyout", "ca.key", "-out", "ca.crt")

    def openssl(self, now: int, *arguments: str) -> None:
        subprocess.run(["env", "TZ=UTC", "faketime", "-f", f"{utc(now):%Y-%m-%d %H:%M:%S}", "openssl", *arguments],
                       cwd=self.folder, check=True, capture_output=True)

    def sign(self, name: str, now: int, days: int) -> None:
        """Replaces NAME.key and NAME.crt, which serve the API and the links of a node."""
        self.openssl(now, "req", "-x509", *NEW_KEY, "-CA", "ca.crt", "-CAkey", "ca.key", "-days", str(days), "-subj", f"/CN={name}",
                     "-addext", f"subjectAltName=DNS:{name},IP:127.0.0.1", "-addext", "basicConstraints=CA:false", "-keyout", "new.key", "-out", "new.crt")
        for suffix in ("key", "crt"):
            (self.folder / f"new.{suffix}").rename(self.folder / f"{name}.{suffix}")

    def is_accepted(self, port: int, now: float) -> bool:
        """By a client of the API whose clock shows `now`."""
        client = ["openssl", "s_client", "-connect", f"127.0.0.1:{port}", "-CAfile", str(self.certificate), "-attime", str(int(now)), "-verify_return_error"]
        return subprocess.run(client, stdin=subprocess.DEVNULL, capture_output=True, check=False).returncode == 0
