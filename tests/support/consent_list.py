"""Root's list of allowed users, for a node that is no installed service."""
import re


class ConsentList:
    def __init__(self, node, jobs_user):
        """Before the start of the node."""
        self.path, self.socket = node.work / "etc" / "users", node.work / "commands"
        self.jobs_user = jobs_user
        self.path.parent.mkdir(mode=0o755)
        node.environment |= {"SERVICE_USERS_FILE": str(self.path), "SERVICE_COMMANDS_SOCKET": str(self.socket), "JOBS_USER": jobs_user}

    def write(self, *lines):
        draft = self.path.with_suffix(".new")
        draft.write_text("".join(f"{line}\n" for line in lines))
        draft.chmod(0o644)
        draft.rename(self.path)

    def follow(self, advice):
        """Does what the `chronos-setup` in this text would do."""
        inherited, user = re.search(r"sudo chronos-setup allow-user (--inherited )?([\w-]+)", advice).groups()
        self.write(f"{user} inherited" if inherited or user == self.jobs_user else user)
