/* The wrapper is one { } block, so the shell has read all of it before it runs anything. It is for dash, bash and
 * BusyBox, and writes no file. Its times are hundredths of a second since the boot, which nobody can set. */
#include "script.h"

#include <stdio.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/id.h"
#include "lib/base/jobs/ssh_target.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/strict.h"

enum { SCRIPT_BYTES_MAX = 32 << 20, MS_PER_UNIT = 10 };

static const char read_clock[] =
    "chronos_clock() { read -r chronos_now chronos_rest </proc/uptime; chronos_now=${chronos_now%.*}${chronos_now#*.}; }\n";

/* Sets `found` to the living processes of the command: those in its sessions, their children, and daemons that still
 * have its variable. The session of each one counts from then on. A child may precede its parent, so it repeats.
 * With -F, the grep of BusyBox would see only the first variable. */
static const char scan[] =
    "chronos_scan() {\n"
    "  marked=$(grep -ls \"CHRONOS_SSH_ATTEMPT=$chronos_word\" /proc/[0-9]*/environ) again=1\n"
    "  while [ \"$again\" ]; do\n"
    "    parents=$found found=' ' again=\n"
    "    for file in /proc/[0-9]*/stat; do\n"
    "      read -r stat <\"$file\" || continue\n"
    "      pid=${stat%% *}; set -- ${stat##*) }\n"
    "      [ \"$1\" != Z ] || continue\n"
    "      case $sessions in *\" $4 \"*) found=\"$found$pid \"; continue;; esac\n"
    "      if [ \"$4\" = \"$chronos_session\" ]; then [ \"$pid\" != \"$chronos_pid\" ] || found=\"$found$pid \"; continue; fi\n"
    "      case $parents$marked in *\" $2 \"*|*\"/$pid/\"*) sessions=\"$sessions$4 \" again=1;; esac\n"
    "    done\n"
    "  done\n"
    "}\n";

/* Reads the client's lines and a tick each second, and ends when the command has no process left, or has ended by
 * itself. SIGUSR1 makes the shell that waits for the command write `silent` in place of `exit`. */
static const char watch[] =
    "chronos_watch() {\n"
    "  trap '' HUP PIPE\n"
    "  { while sleep 1 && echo tick; do :; done &\n"
    "    while read -r line && echo \"$line\"; do :; done; echo end; } <&3 | {\n"
    "    chronos_clock; heard=$chronos_now sessions=\" $chronos_pid \" found=' ' kill_at= has_ended= scan_at=0\n"
    "    while read -r order grace; do\n"
    "      chronos_clock\n"
    "      [ \"$kill_at\" ] || [ -d \"/proc/$chronos_pid\" ] || has_ended=1\n"
    "      [ \"$order\" = tick ] || heard=$chronos_now\n"
    "      [ $((chronos_now - heard)) -lt \"$chronos_silence\" ] || order=end\n"
    "      [ \"$order\" != end ] || grace=$chronos_grace\n"
    "      if [ \"$grace\" ] && [ -z \"$kill_at\" ]; then\n"
    "        [ -z \"$has_ended\" ] || break\n"
    "        [ \"$order\" = stop ] || kill -s USR1 \"$chronos_waiter\"\n"
    "        kill_at=$((chronos_now + grace))\n"
    "        chronos_scan; chronos_scan; kill -s TERM $found; kill -s CONT $found\n"
    "      elif [ \"$grace\" ] && [ $((chronos_now + grace)) -lt \"$kill_at\" ]; then\n"
    "        kill_at=$((chronos_now + grace))\n"
    "      fi\n"
    "      [ \"$kill_at\" ] && [ \"$chronos_now\" -ge \"$scan_at\" ] || continue\n"
    "      chronos_scan\n"
    "      [ \"$found\" != ' ' ] || break\n"
    "      chronos_clock; scan_at=$((chronos_now + 10))\n"
    "      [ \"$chronos_now\" -lt \"$kill_at\" ] || kill -s KILL $found\n"
    "    done && [ \"$order\" ] && echo \"${chronos_mark}stopped\"\n"
    "  }\n"
    "}\n";

static const char find_tools[] =
    "chronos_setsid=$(command -v setsid) && command -v sleep >/dev/null && command -v cat >/dev/null &&\n"
    "  [ -r /proc/self/stat ] && [ -r /proc/uptime ] || { echo \"${chronos_mark}lacks\"; exit; }\n";

static const char find_pipefail[] =
    "for chronos_shell in " STRICT_BASH_PATHS " /bin/sh; do [ ! -x $chronos_shell ] || break; done\n"
    "$chronos_shell -c 'set -o pipefail' 2>/dev/null || chronos_state=lenient\n";

/* The line `go` can arrive long after the client has given up. */
static const char await_start[] =
    "chronos_clock; chronos_since=$chronos_now\n"
    "echo \"$chronos_mark$chronos_state\"\n"
    "read -r chronos_order && [ \"$chronos_order\" = go ] || exit\n"
    "chronos_clock; [ $((chronos_now - chronos_since)) -lt \"$chronos_silence\" ] || exit\n";

/* The command runs in the foreground, because a shell makes its background programs ignore SIGINT. With a low
 * SHLVL, the bash of a strict command would take itself for the login shell, and read ~/.bashrc again. */
static const char before_variables[] =
    "exec 3<&0 2>/dev/null\n"
    "{ chronos_end=exit; trap chronos_end=silent USR1\n"
    "  ( read -r chronos_pid chronos_rest </proc/self/stat; set -- ${chronos_rest##*) }\n"
    "    chronos_waiter=$2 chronos_session=$4\n"
    "    (chronos_watch &)\n"
    "    export SHLVL=2; exec </dev/null 2>&1 3<&-\n";

/* The second cat lets programs in the background write after the end of the connection. */
static const char after_command[] = " )\n"
                                    "  echo \"$chronos_mark$chronos_end $?\"\n"
                                    "} | { cat; exec cat >/dev/null; }\n";

static void write_directory(const char *cwd, struct buffer *out)
{
    if (cwd == NULL || strcmp(cwd, "~") == 0)
        return;

    /* The shell starts in the user's home. "./" keeps it from searching CDPATH. */
    buffer_append_string(out, cwd[0] == '/' ? "cd " : "cd ./");
    command_append_quoted(out, strncmp(cwd, "~/", 2) == 0 ? cwd + 2 : cwd);
    buffer_append_string(out, " || { echo \"${chronos_mark}cwd\"; exit; }\n");
}

/* The variables of the run come last, so the job cannot replace them. */
static enum status write_variables(const cJSON *env, struct buffer *out, struct error *err)
{
    const cJSON *variable;
    cJSON_ArrayForEach(variable, env) {
        if (!ssh_variable_is_valid(variable->string) || !cJSON_IsString(variable))
            return error_set(err, STATUS_INVALID, "env: \"%.64s\" cannot be the name of a variable", variable->string);
        buffer_appendf(out, "export %s=", variable->string);
        command_append_quoted(out, variable->valuestring);
        buffer_append_char(out, '\n');
    }

    for (char **entry = environ; *entry != NULL; entry++) {
        const bool is_of_run = strncmp(*entry, "CHRONOS_", strlen("CHRONOS_")) == 0 ||
                               strncmp(*entry, "TRACEPARENT=", strlen("TRACEPARENT=")) == 0;
        if (!is_of_run)
            continue;
        buffer_append_string(out, "export ");
        command_append_quoted(out, *entry);
        buffer_append_char(out, '\n');
    }
    buffer_append_string(out, "export CHRONOS_SSH_ATTEMPT=\"$chronos_word\"\n");
    return STATUS_OK;
}

static enum status write_command(const cJSON *options, struct buffer *out, struct error *err)
{
    auto_buffer struct buffer command = {.limit = SCRIPT_BYTES_MAX}, strict = {.limit = SCRIPT_BYTES_MAX};
    command_append_clean(&command, json_get_text(options, "command"));
    if (command.failed != STATUS_OK || command.size == 0)
        return error_set(err, STATUS_INVALID, "command: is empty");

    const bool has_strict_form =
        json_has_true(options, "strict") && strict_write_argument(command.data, STRICT_WITH_NOTICES, &strict);
    if (strict.failed != STATUS_OK)
        return error_set(err, STATUS_INVALID, "command: is too long to be strict; move it into a file");

    buffer_append_string(out, "exec \"$chronos_setsid\" /bin/sh -c ");
    command_append_quoted(out, has_strict_form ? strict.data : command.data);
    return STATUS_OK;
}

static enum status write_run(const cJSON *options, struct buffer *out, struct error *err)
{
    buffer_append_string(out, scan);
    buffer_append_string(out, watch);
    buffer_append_string(out, before_variables);
    TRY(write_variables(json_get(options, "env"), out, err));
    TRY(write_command(options, out, err));
    buffer_append_string(out, after_command);
    return STATUS_OK;
}

enum status script_text_init(struct script_text *ret, const cJSON *options, bool is_check, struct error *err)
{
    uint8_t random[SCRIPT_WORD_SIZE / 2];
    random_bytes_secure(random, sizeof random);
    *ret = (struct script_text){.text = {.limit = SCRIPT_BYTES_MAX}};
    hex_format(random, sizeof random, ret->word);
    (void)snprintf(ret->mark, sizeof ret->mark, MARK_START "ssh %s ", ret->word);

    struct buffer *out = &ret->text;
    buffer_appendf(out, "{\nchronos_word=%s chronos_state=ready chronos_silence=%d chronos_grace=%d\n", ret->word,
                   SSH_SILENCE_MS / MS_PER_UNIT, SSH_SILENCE_GRACE_MS / MS_PER_UNIT);
    buffer_append_string(out, "chronos_mark=\"" MARK_START "ssh $chronos_word \"\n");
    buffer_append_string(out, read_clock);
    buffer_append_string(out, find_tools);
    write_directory(json_get_string(options, "cwd"), out);
    const bool has_pipe = strchr(json_get_text(options, "command"), '|') != NULL;
    if (is_check && has_pipe && json_has_true(options, "strict"))
        buffer_append_string(out, find_pipefail);

    buffer_append_string(out, await_start);
    if (!is_check)
        TRY(write_run(options, out, err));
    buffer_append_string(out, "exit\n}\n");
    return out->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

void script_text_deinit(struct script_text *script)
{
    buffer_wipe(&script->text);
}
