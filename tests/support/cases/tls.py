"""The part of integration/cluster/test_tls.py that other tests use too."""
import os
import subprocess



class Authority:
    """Signs for nodes, as the openssl command does."""

    def __init__(self, folder, days=2):
        self.folder = folder
        self.key, self.certificate = f"{folder}/ca.key", f"{folder}/ca.crt"
        self.run("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", self.key, "-out",
                 self.certificate, "-days", str(days), "-subj", "/CN=peers", "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    @staticmethod
    def run(*arguments, days_ago=0, **more):
        clock = ["faketime", "-f", f"-{days_ago}d"] if days_ago else []
        return subprocess.run([*clock, "openssl", *arguments], check=True, capture_output=True, **more).stdout

    def sign(self, name, serial, days=2, usage="serverAuth,clientAuth", names=None):
        key, request, certificate = f"{self.folder}/{name}.key", f"{self.folder}/{name}.csr", f"{self.folder}/{name}.crt"
        extensions = f"{self.folder}/{name}.ext"
        with open(extensions, "w") as f:
            f.write(f"subjectAltName={names or 'DNS:' + name}\nextendedKeyUsage={usage}\n")
        if not os.path.exists(key):
            self.run("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", key, "-out", request,
                     "-subj", f"/CN={name}")
        self.run("x509", "-req", "-in", request, "-CA", self.certificate, "-CAkey", self.key, "-set_serial", str(serial), "-days", str(abs(days)),
                 "-out", certificate, "-extfile", extensions, days_ago=max(0, -2 * days))  # OpenSSL 3.4 refuses a negative number of days
        return f"    tls: {{cert_file: {certificate}, key_file: {key}, ca_file: {self.certificate}}}"
