/* See exec_request.h. */
#include "exec_request.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "../run_params.h"

#define CARRIER "_CHRONOS_VARIABLE_"

enum { NUMBER_SIZE = 24 };

/* ---- Scripts ---- */

/* Not every runtime makes the supervising shell the leader of a process group, and setsid leaves the group. So a
 * variable also marks the command's processes. */
#define FUNCTIONS                                                                                                      \
    "_mark=_CHRONOS_RUN=$CHRONOS_EXECUTION_ID-$_shell-\n"                                                              \
    "signal_marked() {\n"                                                                                              \
    "  for _file in $(grep -ls \"$_mark\" /proc/[0-9]*/environ); do\n"                                                 \
    "    _file=${_file#/proc/}\n"                                                                                      \
    "    kill -$1 \"${_file%/*}\"\n"                                                                                   \
    "  done\n"                                                                                                         \
    "}\n"                                                                                                              \
    "stop_all() { kill -15 -$_shell || { kill -15 $_shell; signal_marked 15; }; }\n"                                   \
    "kill_all() { signal_marked 9; kill -9 -$_shell || signal_marked 9; }\n"

/* The first argument is "beat" or empty, and the others are the command.
 *
 * `env` restores the variables that a shell would drop or change. Their values arrive in other variables, because the
 * arguments of this shell are in the engine's events. Without `env`, or if `env` would take the program for a variable,
 * the command starts only if this shell passes such names on.
 *
 * The shell may kill its watcher in the middle of kill_all, so the watcher first tells it to do the same. The heartbeat
 * is not killed, because its `sleep` would become a child of the container's main program. */
static const char supervisor_script[] =
    "echo $$\n"
    "exec 3<&0 </dev/null\n"
    "_shell=$$ _beat=$1 _cancelled= _count=0\n"
    "shift\n" FUNCTIONS "case $1 in *=*) _env= ;; *) _env=$(command -v env || command -v /usr/bin/env) ;; esac\n"
    "while eval \"_pair=\\${" CARRIER "$_count-}\"; [ -n \"$_pair\" ]; do\n"
    "  unset " CARRIER "$_count\n"
    "  _count=$((_count + 1))\n"
    "  if [ -n \"$_env\" ]; then\n"
    "    set -- \"$_pair\" \"$@\"\n"
    "  elif ! grep -qsF -e \"${_pair%%=*}=\" /proc/self/environ; then\n"
    "    echo \"chronos: /bin/sh drops the variable ${_pair%%=*}, and env cannot restore it\" >&2\n"
    "    exit 127\n"
    "  fi\n"
    "done\n"
    "[ $_count = 0 ] || [ -z \"$_env\" ] || set -- \"$_env\" -- \"$@\"\n"
    "unset _pair\n"
    "trap _cancelled=1 TERM\n"
    "if [ -n \"$_beat\" ]; then\n"
    "  (trap '' TERM; trap exit USR1; while sleep 1 2>/dev/null; do printf '\\000' >&2; done) 3<&- >/dev/null &\n"
    "  _beat=$!\n"
    "fi\n"
    "(trap '' TERM; while read -r _line; do stop_all; done; kill -15 $$; kill_all) <&3 >/dev/null 2>&1 &\n"
    "(export \"$_mark\"; exec \"$@\") 3<&-\n"
    "_code=$?\n"
    "exec 2>/dev/null\n"
    "kill -9 $!\n"
    "[ -z \"$_beat\" ] || kill -USR1 $_beat\n"
    "wait\n"
    "[ -z \"$_cancelled\" ] || { kill_all; [ $_code != 0 ] || _code=143; }\n"
    "exit $_code\n";

/* The arguments are the process id of the supervising shell, and a function. */
static const char signal_script[] = "_shell=$1\n" FUNCTIONS "$2\n";

/* ---- Variables ---- */

/* Whether a shell may drop or change the variable of this NAME=VALUE. dash exports only identifiers, shells set some
 * variables themselves, and those of the script begin with an underscore and a small letter. */
static bool needs_carrier(const char *pair)
{
    static const char identifier[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
    static const char of_shells[] = "IFS LINENO OLDPWD OPTERR OPTIND PPID PS1 PS2 PS4 PWD RANDOM SECONDS SHLVL BASH ";
    char name[NUMBER_SIZE];

    const size_t size = strcspn(pair, "=");
    if (size == 0 || pair[size] != '=') {
        return false;
    }
    if (strspn(pair, identifier) < size || isdigit((unsigned char)pair[0])) {
        return true;
    }

    (void)snprintf(name, sizeof(name), "%.*s", (int)size, pair);
    return (pair[0] == '_' && !isupper((unsigned char)pair[1])) || words_have(of_shells, name);
}

/* Appends a carrier for each of the variables that needs one. Of two with the same name, the earlier carrier wins. */
static bool add_carriers(cJSON *environment, const cJSON *variables, int *count)
{
    const cJSON *variable;

    cJSON_ArrayForEach(variable, variables) {
        if (!cJSON_IsString(variable) || !needs_carrier(variable->valuestring)) {
            continue;
        }

        char *carrier = NULL;
        if (asprintf(&carrier, CARRIER "%d=%s", (*count)++, variable->valuestring) < 0) {
            return false;
        }
        const bool fits = cJSON_AddItemToArray(environment, cJSON_CreateString(carrier));
        text_free_secret(carrier);
        if (!fits) {
            return false;
        }
    }
    return true;
}

/* ---- Requests ---- */

/* Puts `sh -c SCRIPT` with one argument before the command of the request. */
static bool prepend_script(cJSON *request, const char *script, const char *argument)
{
    const char *const words[] = {"/bin/sh", "-c", script, "chronos", argument};
    cJSON *command = cJSON_GetObjectItemCaseSensitive(request, "Cmd");

    for (size_t i = sizeof(words) / sizeof(words[0]); i > 0; i--) {
        cJSON *word = cJSON_CreateString(words[i - 1]);
        if (word == NULL || !cJSON_InsertItemInArray(command, 0, word)) {
            cJSON_Delete(word);
            return false;
        }
    }
    return true;
}

char *exec_request_supervised(const char *direct, const cJSON *variables, bool has_heartbeat)
{
    cJSON *request = cJSON_Parse(direct);
    cJSON *environment = cJSON_GetObjectItemCaseSensitive(request, "Env");
    int count = 0;

    bool fits = cJSON_AddTrueToObject(request, "AttachStdin") != NULL;
    fits &= prepend_script(request, supervisor_script, has_heartbeat ? "beat" : "");
    fits &= add_carriers(environment, environment, &count); /* A carrier needs none itself. */
    fits &= add_carriers(environment, variables, &count);

    char *text = fits ? cJSON_PrintUnformatted(request) : NULL;
    cJSON_Delete(request);
    return text;
}

char *exec_request_signal(const char *direct, long supervisor, bool kills)
{
    const char *function = kills ? "kill_all" : "stop_all";
    cJSON *request = cJSON_Parse(direct);
    char id[NUMBER_SIZE];

    (void)snprintf(id, sizeof(id), "%ld", supervisor);
    cJSON_DeleteItemFromObjectCaseSensitive(request, "WorkingDir"); /* The command may have removed it. */
    cJSON_DeleteItemFromObjectCaseSensitive(request, "Cmd");
    bool fits = cJSON_AddItemToArray(cJSON_AddArrayToObject(request, "Cmd"), cJSON_CreateString(function));
    fits &= prepend_script(request, signal_script, id);

    char *text = fits ? cJSON_PrintUnformatted(request) : NULL;
    cJSON_Delete(request);
    return text;
}
