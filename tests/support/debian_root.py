"""A small Debian 12 with systemd and cron, whose cache of apt has the packages for an upgrade to Debian 13. Needs root and a mirror."""
import shutil
import subprocess

MIRROR = "http://deb.debian.org/debian"
PACKAGES = "systemd,cron,procps,libcjson1,libyaml-0-2,libssl3,libuv1"


def make_debian_12(root):
    """Keeps a root that an earlier call has finished."""
    if (root / "finished").exists():
        return
    shutil.rmtree(root, ignore_errors=True)
    subprocess.run(["debootstrap", "--variant=minbase", f"--include={PACKAGES}", "bookworm", root, MIRROR], check=True, stdout=subprocess.DEVNULL)
    (root / "etc/apt/sources.list").write_text(f"deb {MIRROR} trixie main\n")
    apt = ["apt-get", "-qq", f"-oDir={root}", f"-oDir::State::status={root}/var/lib/dpkg/status", "-oAPT::Sandbox::User=root",
           "-oAcquire::Languages=none", "-oAcquire::GzipIndexes=false", "--no-install-recommends"]
    subprocess.run([*apt, "update"], check=True)
    subprocess.run([*apt, "--download-only", "dist-upgrade"], check=True)
    subprocess.run([*apt, "--download-only", "install", "libc6"], check=True)
    (root / "finished").touch()
