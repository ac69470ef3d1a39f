"""sdk/abi-symbols.md: each member and enumerator with the minor version that added it, according to the baselines."""
import xml.etree.ElementTree

HEAD = '''# Symbols of the plugin ABI

<!-- generated from sdk/include: python3 tests/abi/gates/renew.py -->

Each member and enumerator, with the minor version that added it. A plugin that reads a member newer than its `host_minor_min`
checks `CHRONOS_HAS` first.
'''
RULES = '''
## How the ABI changes

- Structs grow at the end, and `struct_size` says how long one is. Nothing is moved, removed or given another meaning: a changed
  meaning is a new member (`start2`). The slot of a retired function stays as `reserved_N` and is NULL.
- Structs without `struct_size`, and all structs of an extension, never grow. A changed extension is a new revision (`/2`), and the
  old one works for the whole major version.
- A new extension begins as a draft in `chronos/ext/draft/`, which `plugin.h` does not include and which can change. It keeps its id
  when it becomes stable.
- An extension without types, such as `chronos/ext/check.h`, needs no new minor version. Plugins include its header by name.
- Any other addition raises `CHRONOS_ABI_MINOR`. `renew.py` then writes the baseline of the new version, the assertions and this page, and
  refuses every other change.
- The host loads plugins of the previous major version for two years. One file can export the entry functions of both.
- The headers of ABI 1.0 are in `tests/abi/v0.2.0/`. The tests build plugins with them and run these.
'''


def members_of(baseline):
    """{type: names of its members or enumerators} of an abixml file."""
    root = xml.etree.ElementTree.parse(baseline).getroot()
    found = {}
    for struct in root.iter('class-decl'):
        if struct.get('is-declaration-only') != 'yes':
            found[struct.get('name')] = {one.get('name') for one in struct.findall('data-member/var-decl')}
    for enum in root.iter('enum-decl'):
        found[enum.get('name')] = {one.get('name') for one in enum.findall('enumerator')}
    return found


def rows_of(name, members, versions):
    added = {}
    for member in members:
        since = next((version for version, types in versions if member in types.get(name, ())), '(no baseline)')
        added.setdefault(since, []).append(f'`{member}`')
    return [f'| `{name}` | {since} | {", ".join(names)} |' for since, names in added.items()]


def generate(headers, baselines):
    """`baselines`: {(major, minor): path}"""
    versions = [(f'{major}.{minor}', members_of(path)) for (major, minor), path in sorted(baselines.items())]
    lines = [HEAD]
    for header in headers.headers:
        types = {**header.structs, **header.enums}
        if types:
            lines += [f'## chronos/{header.name}\n', '| type | since | members |', '|---|---|---|']
            lines += [row for name, members in types.items() for row in rows_of(name, members, versions)]
            lines.append('')
    return '\n'.join(lines).rstrip('\n') + '\n' + RULES
