#!/usr/bin/env python3
import json
import os
import signal
import socket
import sys

options = json.load(sys.stdin)["options"]
signal.signal(signal.SIGTERM, lambda *_: sys.exit("cancelled; the list is unchanged"))


def read():
    line = server.readline().decode().rstrip()
    if line[0] == "-":
        sys.exit(f"Redis refused: {line[1:]}")
    if line[0] == "*":
        return [read() for _ in range(int(line[1:]))]
    return server.read(int(line[1:]) + 2)[:-2].decode() if line[0] == "$" else line[1:]


def call(*words):
    server.write(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word.encode()), word.encode()) for word in words))
    server.flush()
    return read()


try:
    server = socket.create_connection((options["host"], options["port"])).makefile("rwb")
except OSError as error:
    sys.exit(f"cannot connect to Redis: {error}")
call("AUTH", options["password"])
if "--check" in sys.argv:
    sys.exit(0)

print(f"waiting for {options['list']}")
element = call("BLPOP", options["list"], "0")[1]
print(f"took {element}")
if "CHRONOS_OUTPUTS" in os.environ:
    with open(os.environ["CHRONOS_OUTPUTS"], "a") as outputs:
        print(f"element={element}", file=outputs)
