"""A node with a token for each role."""
import hashlib

from support.harness import Node


class NodeWithTokens(Node):
    """After the start, `tokens` has the token of each role, and so has the file `work` / ROLE."""

    def start(self):
        self.tokens = {"administrator": "test-token-" + 30 * "x"}
        self.save("tokens", f"root:{hashlib.sha256(self.tokens['administrator'].encode()).hexdigest()}\n")
        self.config = f"auth: {{tokens_file: {self.work}/tokens}}\n{self.config or ''}"
        self.headers = {"Authorization": f"Bearer {self.tokens['administrator']}"}
        super().start()
        for role in "viewer", "operator", "editor":
            self.tokens[role] = self.post("/api/v1/tokens", {"name": f"{role}-ana", "role": role}).json["token"]
            self.save(role, self.tokens[role])
        return self

    def save(self, name, secret):
        path = self.work / name
        path.write_text(secret)
        path.chmod(0o600)
        return str(path)
