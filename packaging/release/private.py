#!/usr/bin/env python3
"""Makes libraries private: `private.py FOLDER NAME...` copies libNAME.so to libchronos-NAME.so, and points the first at the copy.

PAM modules, NSS modules and other people's plugins load the system's libraries into our processes. With the usual names of files and of
symbol versions, they would get our OpenSSL or libcrypt instead. Name a library after those that it needs."""
import os
import struct
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

SECTION = struct.Struct("<IIQQQQIIQQ")
DEFINED_VERSIONS, NEEDED_VERSIONS = 0x6FFFFFFD, 0x6FFFFFFE  # types of sections
IS_FILE_NAME = 1  # a flag of a defined version


def patchelf(*arguments: str | Path) -> list[str]:
    return subprocess.run(["patchelf", *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout.split()


def elf_hash(name: bytes) -> int:
    value = 0
    for byte in name:
        value = (value << 4) + byte
        value = (value ^ (value >> 24 & 0xF0)) & 0x0FFFFFFF
    return value


def versions(elf: bytearray) -> Iterator[tuple[int, int]]:
    """The offsets of the name and of the hash of each symbol version that a 64-bit file defines or needs."""
    def word(offset: int) -> int:
        return int.from_bytes(elf[offset:offset + 4], "little")

    def chain(offset: int, link: int) -> Iterator[int]:
        yield offset
        while step := word(offset + link):
            offset += step
            yield offset

    table, count = struct.unpack_from("<Q12xH", elf, 0x28)
    sections = [SECTION.unpack_from(elf, table + index * SECTION.size) for index in range(count)]
    for _, kind, _, _, start, _, strings, *_ in sections:
        if kind == DEFINED_VERSIONS:
            for version in chain(start, 16):
                if not elf[version + 2] & IS_FILE_NAME:
                    yield sections[strings][4] + word(version + word(version + 12)), version + 8
        elif kind == NEEDED_VERSIONS:
            for library in chain(start, 12):
                for version in chain(library + word(library + 8), 12):
                    yield sections[strings][4] + word(version + 8), version


def rename_versions(file: Path) -> None:
    """OPENSSL_3.0.0 becomes oPENSSL_3.0.0: the rest of a string can be the name of a symbol, too."""
    elf = bytearray(file.read_bytes())
    for name_at, hash_at in list(versions(elf)):
        name = bytes(elf[name_at:elf.index(0, name_at)])
        if not name.startswith((b"GLIBC_", b"GCC_")):
            elf[name_at:name_at + 1] = name[:1].lower()
            struct.pack_into("<I", elf, hash_at, elf_hash(name[:1].lower() + name[1:]))
    file.write_bytes(elf)


def main(folder: Path, names: list[str]) -> None:
    private_names: dict[str, str] = {}
    for name in names:
        usual, private = folder / f"lib{name}.so", folder / f"libchronos-{name}.so"
        private_names[patchelf("--print-soname", usual)[0]] = private.name
        subprocess.run([os.environ["STRIP"], "--strip-unneeded", "-o", private, usual], check=True)
        rename_versions(private)
        for needed in patchelf("--print-needed", private):
            if needed in private_names:
                patchelf("--replace-needed", needed, private_names[needed], private)
        patchelf("--set-soname", private.name, private)
        patchelf("--remove-rpath", private)  # the search path of the program applies
        usual.unlink()
        usual.symlink_to(private.name)


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2:])
