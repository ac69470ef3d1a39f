"""Checks that each public header compiles alone as C99, C11, C23, C++11, C++17 and C++23, drafts and helpers included.

    languages.py ROOT
"""
import os
import pathlib
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

LANGUAGES = {'c99': 'c', 'c11': 'c', 'c23': 'c', 'c++11': 'c++', 'c++17': 'c++', 'c++23': 'c++'}
WARNINGS = ['-Wall', '-Wextra', '-pedantic', '-Werror']


def compile_alone(include, header, standard):
    """The compiler's message, or nothing."""
    language = LANGUAGES[standard]
    command = ['c++' if language == 'c++' else 'cc', '-x', language, f'-std={standard}', '-D_DEFAULT_SOURCE', *WARNINGS,
               '-fsyntax-only', f'-I{include}', '-']
    done = subprocess.run(command, input=f'#include <{header}>\n', capture_output=True, text=True)
    return f'{header} is not clean {standard}:\n{done.stderr}' if done.returncode else ''


def problems(root, headers=None):
    include = pathlib.Path(root) / 'sdk/include'
    headers = headers or sorted(str(path.relative_to(include)) for path in include.rglob('*.h'))
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        found = pool.map(lambda pair: compile_alone(include, *pair),
                         [(header, standard) for header in headers for standard in LANGUAGES])
        return [text for text in found if text]


def main():
    found = problems(sys.argv[1])
    print('\n'.join(found))
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
