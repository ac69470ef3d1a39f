#!/usr/bin/env python3
"""A mail server on a loopback port, for test_smtp.c: `smtp_server.py FOLDER plain|starttls|implicit [PORT]`. Prints its port. With PORT it needs no login. Writes each
mail to FOLDER/mail as a reader sees it: envelope, decoded headers, text. Users: ops, ops@example.com and cram, with the password secret. Refuses the recipient
nobody@example.com, many@example.com with 552, and late@example.com the first time; never answers to slow@example.com. As Postfix does, it refuses the greeting
`short` at the recipient. The file FOLDER/offer, if there is one, has the mechanisms that it offers; CRAM-MD5 is only for the user cram."""
import asyncio
import email
import email.policy
import hmac
import logging
import pathlib
import ssl
import subprocess
import sys
import warnings

from support.libraries import SMTP, AuthResult

logging.disable()  # the test provokes errors
warnings.simplefilter("ignore")
folder, mode = pathlib.Path(sys.argv[1]), sys.argv[2]
port = int(sys.argv[3]) if sys.argv[3:] else 0


class Handler:
    has_deferred = False

    async def handle_EHLO(self, server, session, envelope, name, lines):
        session.host_name = name
        offer = folder / "offer"
        return [f"250-AUTH {offer.read_text()}" if line.startswith("250-AUTH") and offer.exists() else line for line in lines]

    async def auth_CRAM__MD5(self, server, arguments):
        answer = await server.challenge_auth(b"<1@mail.test>")
        return AuthResult(success=answer == b"cram " + hmac.new(b"secret", b"<1@mail.test>", "md5").hexdigest().encode(), handled=False)

    async def handle_RCPT(self, server, session, envelope, address, options):
        if session.host_name == "short":
            return "504 5.5.2 <short>: Helo command rejected: need fully-qualified hostname"
        if address == "slow@example.com":
            await asyncio.sleep(3600)
        if address == "nobody@example.com":
            return "550 5.1.1 nobody has no mailbox here"
        if address == "many@example.com":
            return "552 5.5.3 too many recipients"
        if address == "late@example.com" and not Handler.has_deferred:
            Handler.has_deferred = True
            return "450-4.2.0 greylisted\r\n450 4.2.0 try again later"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        raw = envelope.content
        mail = email.message_from_bytes(raw, policy=email.policy.default)
        longest = max(len(line) for line in raw.split(b"\r\n"))
        lines = [f"greeting: {session.host_name}", f"envelope: {envelope.mail_from} -> {', '.join(envelope.rcpt_tos)}",
                 f"login: {session.authenticated}; tls: {server.transport.get_extra_info('ssl_object') is not None}; ascii: {raw.isascii()}; short lines: {longest <= 320}",
                 f"headers: {' '.join(mail.keys())}", f"defects: {list(mail.defects) + [d for v in mail.values() for d in v.defects]}"]
        lines += [f"{name}: {mail[name]}" for name in ("From", "To", "Subject", "Message-ID")]
        (folder / "mail").write_text("\n".join(lines) + "\n\n" + mail.get_content().replace("\r\n", "\n"))
        return "250 2.0.0 accepted"


def login(server, session, envelope, mechanism, data):
    return AuthResult(success=data.login in (b"ops", b"ops@example.com") and data.password == b"secret", handled=False)


def context():
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2",
                    "-subj", "/CN=mail", "-addext", "subjectAltName=IP:127.0.0.1,DNS:mail.example.org", "-keyout", folder / "key.pem", "-out",
                    folder / "cert.pem"], check=True, capture_output=True)
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    made.load_cert_chain(folder / "cert.pem", folder / "key.pem")
    return made


async def main():
    tls = context() if mode != "plain" else None
    server = await asyncio.get_running_loop().create_server(
        lambda: SMTP(Handler(), hostname="mail.test", authenticator=login, auth_required=mode != "plain" and not port, auth_require_tls=mode == "starttls",
                     tls_context=tls if mode == "starttls" else None, require_starttls=mode == "starttls"),
        "127.0.0.1", port, ssl=tls if mode == "implicit" else None)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()

asyncio.run(main())
