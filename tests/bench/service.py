"""A node that runs as the installed service, in a guest with systemd. Needs root, and namespaces for mounts and the network."""
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from servers import ROOT, Chronos

from support.guests import Guest
from support.harness import wait_for
from support.hosts import FIRST_BOOT, TOKEN, install


class Service(Chronos):
    """The client of that node. The guest shares the network of this process."""

    ports = (8080,)
    headers = {"Authorization": f"Bearer {TOKEN}"}


@contextmanager
def installed_node(work: Path) -> Iterator[tuple[Service, Guest]]:
    """The data directory is on the file system of `work`, like that of the other nodes. The rest of the guest is in memory."""
    memory, data = work / "guest", work / "guest-data"
    with ExitStack() as cleanup:
        for directory in (memory, data):
            directory.mkdir()
            cleanup.callback(shutil.rmtree, directory)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "guest", memory], check=True)
        cleanup.callback(subprocess.check_call, ["umount", "--lazy", str(memory)])

        install(memory / "layer/usr")
        guest = Guest(work.name.replace("_", "-").strip("-"), memory, ("basic.target",))
        cleanup.callback(guest.close)
        guest.path("/var/lib/chronos").mkdir(exist_ok=True)
        subprocess.run(["mount", "--bind", data, guest.path("/var/lib/chronos")], check=True)

        guest.start()
        wait_for(guest.has_booted, "the guest to boot")
        guest.shell(f"systemctl start guest.target\n{FIRST_BOOT}")
        shutil.copy(ROOT / "configs/chronos.yaml", guest.path("/etc/chronos"))
        guest.shell("systemctl start chronos")

        node = Service(work, "lmdb")
        wait_for(node.ready, "the node")
        yield node, guest
