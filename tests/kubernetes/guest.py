"""The only node of the test cluster: a kubelet, containerd and runc in a user-mode Linux. It has one processor and pulls no images."""
import hashlib
import io
import json
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

OUTSIDE, ADDRESS, PODS = "10.99.0.1", "10.99.0.2", "10.99.1.0/24"  # guest-init.sh repeats the addresses and ports
DNS_PORT = 31905
IMAGE = "localhost/busybox:1"  # also the sandbox of each pod
VOLUMES = 8

KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "port": 31903, "healthzPort": 0,
    "tlsCertFile": "/run/work/tls.crt", "tlsPrivateKeyFile": "/run/work/tls.key",
    "authentication": {"x509": {"clientCAFile": "/run/work/tls.crt"}, "webhook": {"enabled": False}}, "authorization": {"mode": "AlwaysAllow"},
    "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock", "volumePluginDir": "/run/volume-plugins", "resolvConf": "",
    "makeIPTablesUtilChains": False, "localStorageCapacityIsolation": False, "enforceNodeAllocatable": [], "clusterDomain": "cluster.local",
    "runtimeRequestTimeout": "10m"}
CONTAINERD = """version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{image}"
stream_server_port = "31904"
cni = {{bin_dir = "{tools}/debian/usr/lib/cni", conf_dir = "/run/work/cni"}}
"""
NETWORK = {"cniVersion": "1.0.0", "name": "pods",
           "plugins": [{"type": "ptp", "ipam": {"type": "host-local", "subnet": PODS, "routes": [{"dst": "0.0.0.0/0"}]}}]}


def add_busybox(root):
    """Puts busybox, its commands and /tmp into the root folder of an image."""
    (root / "bin").mkdir(parents=True, exist_ok=True)
    (root / "tmp").mkdir(exist_ok=True)
    (root / "tmp").chmod(0o1777)
    shutil.copy(shutil.which("busybox"), root / "bin")
    for name in subprocess.check_output(["busybox", "--list"], text=True).split():
        if not os.path.lexists(root / "bin" / name):
            (root / "bin" / name).symlink_to("busybox")


def write_image(path, name, root, config):
    layer = subprocess.check_output(["tar", "-C", root, "-c", "."])
    description = {"architecture": "amd64", "os": "linux", "config": {"Env": ["PATH=/usr/bin:/bin"], **config},
                   "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}}
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
    with tarfile.open(path, "w") as archive:
        for file, content in (("manifest.json", json.dumps(manifest).encode()), ("config.json", json.dumps(description).encode()),
                              ("layer.tar", layer)):
            entry = tarfile.TarInfo(file)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))


def write_images(work, images):
    add_busybox(work / "busybox")
    (work / "images").mkdir()
    images = {IMAGE: (work / "busybox", {"Cmd": ["sleep", "2147483647"]}),
              "localhost/nobody:1": (work / "busybox", {"User": "65534:65534"}), **images}
    for index, (name, (root, config)) in enumerate(images.items()):
        write_image(work / "images" / f"{index}.tar", name, root, config)


def prepare(work, tools, has_services, images):
    """Writes the files of the guest, and returns the command that boots it."""
    write_images(work, images)
    (work / "cni").mkdir()
    (work / "cni" / "pods.conflist").write_text(json.dumps(NETWORK))
    (work / "containerd.toml").write_text(CONTAINERD.format(image=IMAGE, tools=tools))
    (work / "kubelet.json").write_text(json.dumps({**KUBELET, "clusterDNS": ["10.96.0.10"] if has_services else []}))
    # On one processor, since each system call of the guest is a switch between two processes.
    processors = sorted(os.sched_getaffinity(0))
    return ["taskset", "-c", str(processors[int.from_bytes(os.urandom(2), "big") % len(processors)]),
            "linux.uml", "mem=2G", "rootfstype=hostfs", "rootflags=/", "ro", f"init={Path(__file__).resolve().with_name('guest-init.sh')}",
            "con=null", "con0=null,fd:1", f"uml_dir={work}", "vec0:transport=tap,ifname=tap0,gro=1", "sysctl.kernel.io_uring_disabled=2",
            f"WORK={work}", f"TOOLS={tools}", f"SERVICES={'yes' if has_services else 'no'}"]


def service_objects():
    """The Service of the DNS server, which runs outside the guest, and the volumes, which are in the guest's memory."""
    dns = {"name": "dns", "namespace": "kube-system", "labels": {"kubernetes.io/service-name": "dns"}}
    yield {"apiVersion": "v1", "kind": "Service", "metadata": dns, "spec": {"clusterIP": "10.96.0.10", "ports": [{"port": 53, "protocol": "UDP"}]}}
    yield {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": dns, "addressType": "IPv4",
           "endpoints": [{"addresses": [OUTSIDE]}], "ports": [{"port": DNS_PORT, "protocol": "UDP"}]}
    anywhere = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}
    for number in range(VOLUMES):
        yield {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume-{number}"},
               "spec": {"capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": f"/var/lib/volumes/{number}"},
                        "nodeAffinity": anywhere}}
