/* The shell functions that a probe calls. */
#include <assert.h>

#include "lib/sandbox/probe/reading.h"

/* Only built-in commands, because the job may set PATH. `code` is the exit code for the next finding, and `doubt`
 * says why that finding is not certain. An unsure finding waits in `first`, and after it no finding is certain.
 * `say` takes a fact, and for a denial also the advice and the enum probe_denial. */
const char probe_functions[] =
    "set -f\n"
    "first=; kind=\n"
    "report() { printf %s \"$1\"; [ -z \"$kind\" ] || printf '\\0%s' \"$kind$fact\"; echo; exit $code; }\n"
    "say() {\n"
    "  [ -n \"$first\" ] && [ $code = 10 ] && code=$later\n"
    "  [ -n \"$first\" ] && [ $code = 11 ] || { fact=$1$doubt; kind=$3; }\n"
    "  if [ $code = 11 ]; then first=${first:-$1$2$doubt}; else report \"$1$2$doubt\"; fi\n"
    "}\n"
    "whole() { case $1 in /*) path=$1 ;; *) path=${PWD%/}/${1#./} ;; esac; }\n"
    "exists() {\n"
    "  whole \"$1\"; [ -e \"$path\" ] && return\n"
    "  [ -L \"$path\" ] && say \"$path is a broken link; restore its target\"\n"
    "  up=${path%/*}; while [ -n \"$up\" ] && [ ! -e \"$up\" ]; do up=${up%/*}; done\n"
    "  [ -d \"$up\" ] && [ ! -x \"$up\" ] && say \"the user $USER may not enter $up\" '; change its permissions' e\n"
    "  say \"$path does not exist; restore it, or correct the path\"\n"
    "}\n"
    "search() {\n"
    "  case $2 in */*) path=$2; [ -e \"$2\" ]; return ;; esac\n"
    "  rest=$PATH:\n"
    "  while [ -n \"$rest\" ]; do\n"
    "    path=${rest%%:*}; rest=${rest#*:}; case $path in \\~/*) path=$HOME${path#?} ;; esac\n"
    "    path=${path:-.}/$2; [ -f \"$path\" ] && [ $1 \"$path\" ] && return\n"
    "  done; return 1\n"
    "}\n"
    "has_fallback() { code=11; doubt=' (unless the command after || does its work)'; }\n"
    "stamp() { :; }\n"
    "guard() { :; }\n"
    "enter() { whole \"$1\"; cd $2 \"$path\" 2>/dev/null && return\n"
    "  exists \"$1\"; say \"the user $USER cannot enter $path\" '; change its permissions' e; PWD=$path\n"
    "}\n"
    "enter_as_bash() { whole \"$1\"; cd \"$path\" 2>/dev/null || enter \"$1\" -P; }\n"
    "start_in() { exists \"$1\"; enter \"$1\"; }\n"
    "foreign() {\n"
    "  whole \"$1\"; up=$path; while [ -n \"$up\" ] && [ ! -e \"$up\" ] && [ ! -L \"$up\" ]; do up=${up%/*}; done\n"
    "  if [ -e \"$path\" ] || [ -x \"$up/\" ]; then exists \"$1\"; stamp \"$path\"; return; fi\n"
    "  code=11; doubt=; say \"the check runs as $USER, who cannot see $path\"\n"
    "}\n"
    "input() { exists \"$1\"; [ -r \"$path\" ] || say \"the user $USER may not read $path; change its permissions\"; }\n"
    "script() { input \"$1\"; guard \"$path\"; stamp \"$path\"; }\n"
    "shell_script() { [ ! -e \"$1\" ] && search -r \"$1\" || script \"$1\"\n"
    /* Such a script does start, and some of its commands may work. */
    "  line=; [ -f \"$path\" ] && [ -r \"$path\" ] && IFS= read -r line <\"$path\"\n"
    "  case $line in *'\r') [ $code = 11 ] || code=12; lacks \"$path\" \"$line\" ;; esac\n"
    "}\n"
    "node_script() { [ ! -e \"$1\" ] && [ -e \"$1.js\" ] && set -- \"$1.js\"; script \"$1\"; }\n"
    "output() {\n"
    "  whole \"$1\"; up=$path; [ -L \"$path\" ] && return; [ -e \"$path\" ] || up=${path%/*}/\n"
    "  [ -e \"$up\" ] || say \"cannot write to $path; create the directory $up for the user $USER\"\n"
    "  [ -w \"$up\" ] || say \"cannot write to $path\" \"; make $up writable for the user $USER\" w\n"
    "}\n"
    "lacks() {\n"
    "  case $2 in *'\r') say \"$1 has Windows line endings (CRLF); convert it with dos2unix\" ;; esac\n"
    "  say \"$1 needs $2, which is missing; install it, or correct the #! line\"\n"
    "}\n"
    "interpreter() {\n"
    "  line=; [ -f \"$1\" ] && [ -r \"$1\" ] && IFS= read -r line <\"$1\"\n"
    "  case $line in '#!'*) stamp \"$1\"; set -- \"$1\" ${line#??} ;; *) return ;; esac\n"
    "  [ $# = 1 ] || [ -x \"$2\" ] || lacks \"$1\" \"$2\"\n"
    "  case $#:$2:$3 in *=*) ;; 3:*/env:[!-]*) search -x \"$3\" || lacks \"$1\" \"$3\" ;;\n"
    "    3:*/sh:-*'\r' | 3:*/bash:-*'\r') lacks \"$1\" \"$3\" ;; esac\n"
    "}\n"
    "program() {\n"
    "  case $1 in\n"
    "  */*) exists \"$1\"; [ -f \"$path\" ] || say \"$path is not a file; correct the path\"\n"
    "    [ -x \"$path\" ] || say \"$path is not executable for the user $USER; use chmod +x, on a mount without noexec\" ;;\n"
    "  *) search -x \"$1\" || say \"$1 is not in PATH; install it, or write its full path\" ;;\n"
    "  esac; guard \"$path\"; interpreter \"$path\"\n"
    "}\n"
    "has_source() { command -v source >/dev/null || say \"$1 has no command source; write . instead, or use bash\"; }\n"
    "syntax() {\n"
    "  for shell in $1; do [ -x $shell ] || continue; why=$($shell -n -c -- \"$2\" 2>&1); [ $? = 2 ] || return; done\n"
    "  [ -z \"$why\" ] || say \"correct the syntax of the command: ${why%%'\n'*}\"\n"
    "}\n";

/* For arguments.c. */
const char probe_argument_functions[] =
    "unchecked=\n"
    "parts() { code=12; set +f; set -- \"${1%/}\"/*; set -f\n"
    "  for part do line=; [ -f \"$part\" ] && [ -r \"$part\" ] && IFS= read -r line <\"$part\"\n"
    "    case $line in '#!'*) program \"$part\" ;; esac\n"
    "  done\n"
    "}\n"
    "note() { unchecked=${unchecked:-$1}; }\n"
    "argument() { whole \"$2\"; [ -e \"$path\" ] || note \"the check did not find $path, which $1 may need\"\n"
    "  [ \"$1\" = run-parts ] || return 0\n"
    "  set +f; set -- \"$path\" \"$path\"/*; set -f; for file do guard \"$file\"; done\n"
    "}\n";

const char probe_stamp_functions[] =
    "stamp() { printf %s \"$(command -p stat -L -c '%.3Y %n // -%.3Z %n // ' \"$1\" 2>/dev/null)\"; }\n"
    "say() { exit 0; }\n";

/* `guard` walks down the path of a file, as written and without links. It notes in `open` the first part that the user
 * `lesser` owns or may write to. In a sticky directory, that user can replace only its own files. */
const char probe_rewrite_functions[] =
    "open=; groups=\" $(command -p id -G -- \"$lesser\") \"; uid=$(command -p id -u -- \"$lesser\")\n"
    "rights() { set -- $(command -p stat -L -c '%u %g %A' \"$part\" 2>/dev/null); mode=; [ $# = 3 ] || return\n"
    "  case $groups in *\" $2 \"*) mode=${3#????}; mode=${mode%???} ;; *) mode=${3#???????} ;; esac\n"
    "  case $3 in ?????w*) acl=$(command -p getfacl -acpn \"$part\" 2>/dev/null)\n"
    "    case $acl in *user:$uid:?w*) mode=wx ;; esac ;; esac\n"
    "  case $3 in d*[tT]) mode=x ;; esac; [ \"$1\" != \"$uid\" ] || mode=wx\n"
    "}\n"
    "guard() { [ -z \"$open\" ] && [ -e \"$1\" ] || return 0\n"
    "  case $1 in /*) ;; *) set -- \"${PWD%/}/$1\" ;; esac\n"
    "  for left in \"$1/\" \"$(command -p readlink -f \"$1\")/\"; do part=; left=${left#/}\n"
    "    while [ -n \"$left\" ]; do part=$part/${left%%/*}; left=${left#*/}; rights\n"
    "      case $mode in *w*) open=\"the user $lesser can change $part, so each editor can make $1 run other commands as "
    "$USER; move the file to a directory of root, such as /usr/local/bin, and let only root write to it\"; return ;;\n"
    "      *[xst]) ;; *) break ;; esac\n"
    "    done\n"
    "  done\n"
    "}\n";

const char probe_screening_functions[] = "report() { printf %s \"$number\"; number=; }\n"
                                         "start=$PWD\n";
static_assert(PROBE_EXIT_CERTAIN == 10 && PROBE_EXIT_UNSURE == 11 && PROBE_EXIT_NOT_SUPPLIED == 12,
              "the scripts above have these numbers");
