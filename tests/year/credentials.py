"""Tokens and certificates expire, and an operator renews them."""
from dataclasses import dataclass

from support.agents import Agent
from certificates import Authority
from due_times import DAY, HOUR
from support.harness import instant, wait_for
from installation import Installation
from support.members import Member

TOKEN_DAYS, NEW_TOKEN_EVERY_DAYS = 20, 14
CERTIFICATE_DAYS = 90
WARNING_S = 14 * DAY  # of the alert ChronosCertificateExpires
FORGOTTEN, FORGOTTEN_DAYS = "chronos-3", 22  # nobody renews the first certificate of this node in time
REFUSED = 77  # the exit code of `chronos agent join`


def sign_first_certificates(authority: Authority, names: tuple[str, ...], now: int) -> None:
    for name in names:
        authority.sign(name, now, FORGOTTEN_DAYS if name == FORGOTTEN else CERTIFICATE_DAYS)


@dataclass
class Token:
    secret: str
    expires: float


class Credentials:
    def __init__(self, installation: Installation, authority: Authority) -> None:
        self.installation, self.authority, self.clock = installation, authority, installation.clock
        self.tokens: list[Token] = []
        self.host_tokens: list[Token] = []
        self.forgets = True
        self.expired = self.renewed = 0

    def look(self, day: int) -> None:
        """Once a day while a node runs."""
        if len(self.tokens) <= day // NEW_TOKEN_EVERY_DAYS:
            self.renew_tokens(f"day-{day}")
        for token in self.tokens[-3:]:
            for node in self.installation.cluster.running():
                answer = self.installation.request("GET", "/jobs?limit=1&fields=name", node=node, bearer=token.secret)
                assert answer.status == (200 if self.clock.now() < token.expires else 401), (token, answer)
        if self.host_tokens[0].expires < self.clock.now():
            self.try_host_tokens(f"guest-{day}")
        if len(self.installation.cluster.running()) == len(self.installation.nodes):
            for node in self.installation.nodes.values():
                self.look_at_certificate(node)

    # --- tokens ---

    def create(self, path: str, **fields: str) -> Token:
        """It expires hours before the daily look, so the machine's speed does not decide on which day."""
        lifetime_s = TOKEN_DAYS * DAY - 6 * HOUR
        created = self.installation.ask("POST", path, {"expires_in": f"{lifetime_s}s", **fields})
        assert abs(instant(created["expires_at"]) - self.clock.now() - lifetime_s) < HOUR, created
        return Token(created["token"], instant(created["expires_at"]))

    def renew_tokens(self, name: str) -> None:
        self.tokens.append(self.create("/tokens", name=name, role="administrator"))
        self.host_tokens.append(self.create("/host-tokens", name=name, names="guest-*"))
        self.installation.catch_up()
        self.installation.token = self.tokens[-1].secret

    def try_host_tokens(self, name: str) -> None:
        """The oldest has expired unused. A host joins with the next one instead, and is removed."""
        guest = Agent(name, clock=self.clock)
        try:
            done = guest.call("join", self.host_tokens.pop(0).secret, "--name", name)
            assert done.returncode == REFUSED, done
            guest.join(self.host_tokens[0].secret)
        finally:
            guest.close()
        self.installation.catch_up()
        self.installation.ask("DELETE", f"/hosts/{name}")
        self.expired += 1

    # --- certificates ---

    def ends_of(self, node: Member) -> set[float]:
        prefix = "chronos_tls_certificate_expiry_time_seconds{"
        ends = [float(line.split()[-1]) for line in node.get("/metrics").body.decode().splitlines() if line.startswith(prefix)]
        assert len(ends) == 2, ends
        return set(ends)

    def look_at_certificate(self, node: Member) -> None:
        """The operator knows of the end only by the metric."""
        left_s = min(self.ends_of(node)) - self.clock.now()
        if node.name == FORGOTTEN and self.forgets:
            if left_s < 0:
                self.forgets = False
                self.recover(node)
        elif left_s < WARNING_S:
            assert left_s > 0, f"the certificate of {node.name} has expired without a warning"
            self.renew(node)

    def renew(self, node: Member) -> None:
        now = int(self.clock.now())
        self.authority.sign(node.name, now, CERTIFICATE_DAYS)
        self.clock.step_until(lambda: self.ends_of(node) == {now + CERTIFICATE_DAYS * DAY}, f"{node.name} to load its certificate", step_s=0.5)
        assert self.authority.is_accepted(node.port, now + (CERTIFICATE_DAYS - 1) * DAY), f"{node.name} shows its old certificate"
        self.renewed += 1

    def recover(self, node: Member) -> None:
        """The node warns, clients and other nodes refuse it, and a new certificate is enough."""
        wait_for(lambda: "certificate for node links has expired" in node.log() and "the HTTP API has expired" in node.log(), "the warnings in the log")
        assert sum("expired" in warning for warning in node.status()["warnings"]) == 2, node.status()
        assert not self.authority.is_accepted(node.port, self.clock.now())
        self.installation.stop((node.name,), is_kill=False)  # its links are older than the end
        node.begin()
        wait_for(lambda: "certificate expired" in node.log(), "another node to refuse the link")
        assert node.status()["leader_id"] is None, node.status()
        self.renew(node)
        self.installation.await_all()
        assert not any("expired" in warning for warning in node.status()["warnings"]), node.status()
