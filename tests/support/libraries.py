"""The libraries from PyPI that many tests use. tests/run.sh imports this first, so that the tests need no network."""
from support.packages import need

need("aiosmtpd==1.4.6", "PyYAML==6.0.5")

import yaml
from aiosmtpd.controller import Controller
from aiosmtpd.handlers import Mailbox
from aiosmtpd.smtp import SMTP, AuthResult

__all__ = ["SMTP", "AuthResult", "Controller", "Mailbox", "yaml"]
