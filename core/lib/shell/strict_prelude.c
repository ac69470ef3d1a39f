/* The shell code in front of a strict script. It is one line for bash, dash, BusyBox, ksh and zsh.
 *
 * A helper that runs between the commands of the script gets $? as its first argument and returns it, so the script
 * sees no difference. The call is followed by `&& :`, which keeps that code from stopping the script. */
#include <string.h>

#include "lib/shell/strict_internal.h"

/* Without inherit_errexit, bash ignores failures inside $(...). Versions before 4.4 lack that option. An unknown option
 * ends other shells, so a subshell tries it first. An older agent would take 2>/dev/null for a part of the command. */
static const char options[] =
    "set -eu; if [ -n \"${BASH_VERSION-}\" ]; then set -o pipefail; shopt -s inherit_errexit 2>&- || :; "
    "elif (set -o pipefail) 2>&-; then set -o pipefail; fi; ";

/* Of the usual programs behind /bin/sh, only dash expands \n. */
static const char echo_of_sh[] = "[ -z \"${BASH_VERSION-}\" ] || [ ! /bin/sh -ef /bin/dash ] || shopt -s xpg_echo; ";

/* chronos_at CODE SITE precedes a pipeline, and chronos_fork CODE begins a subshell, which inherits no trap. */
static const char notices[] =
    "chronos_site=1 chronos_origin=0 chronos_fd=2; "
    "chronos_at() { chronos_site=$2; return $1; }; "
    "chronos_note() { [ $1 = 0 ] || echo \"" STRICT_NOTICE "$chronos_origin $chronos_site $1\" >&$chronos_fd || :; "
    "return $1; }; "
    "chronos_err() { case $- in *e*) chronos_note $1;; esac; return $1; }; "
    "chronos_fork() { [ $chronos_origin != 0 ] || chronos_origin=$chronos_site; trap \"$chronos_on_exit\" EXIT; "
    "return $1; }; trap \"$chronos_on_exit\" EXIT; ";

/* Programs inherit this descriptor, so only a script that needs it gets it. Other shells cannot choose a free one. */
static const char own_descriptor[] = "[ -z \"${BASH_VERSION-}\" ] || exec {chronos_fd}>&2; ";

static const char line_numbers[] = "[ -z \"${BASH_VERSION-}\" ] || trap 'chronos_site=-$LINENO' ERR; ";

/* chronos_pipe CODE SITE begins a subshell that waits for one command of a pipe, and turns 141 into 0. A trap leaves
 * `set -e` in force inside that command, unlike "||". The main shell runs the script's trap on ERR for the pipeline. */
#define PIPES(ON_START, ON_FAILURE)                                                                                    \
    "chronos_piped() { case $1 in 0|141) exit 0;; esac; " ON_FAILURE "exit $1; }; "                                    \
    "chronos_pipe() { " ON_START "trap - EXIT ${BASH_VERSION:+ERR}; [ -z \"${ZSH_VERSION-}\" ] || setopt posixtraps; " \
    "trap \"$chronos_on_pipe\" EXIT; return $1; }; "
static const char silent_pipes[] = PIPES("", "");
static const char reporting_pipes[] =
    PIPES("chronos_fork 0; chronos_site=$2; ", "[ $chronos_site = 0 ] || chronos_note $1; ");

/* These run a filter inside its redirections, whose failure has exit code 1 too. A function can be called as a
 * condition, in which the shell ignores `set -e`. So chronos_last asks a subshell whether a failure would stop it. */
static const char filters[] = "chronos_filter() { \"$@\" || return $(($? == 1 ? 0 : $?)); }; "
                              "chronos_last() { \"$@\" && return; set -- $?; [ $1 = 1 ] || return $1; "
                              "(set +e${BASH_VERSION:+E}; (set -e; false; :); [ $? != 0 ]); }; ";

/* chronos_relax CODE turns `set -e` off until chronos_resume CODE. chronos_saved is a stack of options, in which "/"
 * stands for pipefail. */
static const char relaxing[] =
    "chronos_saved=; "
    "chronos_relax() { case $- in *e*) chronos_saved=e:$chronos_saved;; *) chronos_saved=:$chronos_saved;; esac; "
    "set +e; return $1; }; "
    "chronos_resume() { case ${chronos_saved%%:*} in *e*) set -e;; esac; case ${chronos_saved%%:*} in *u*) set -u;; esac; "
    "case ${chronos_saved%%:*} in */*) set -o pipefail;; esac; chronos_saved=${chronos_saved#*:}; return $1; }; ";

/* Whether chronos_relax has turned `set -e` off for the call of this function. ksh and zsh lack `local -`. */
static const char relaxed_calls[] =
    "chronos_is_relaxed() { case $-:${chronos_saved%%:*}${KSH_VERSION-}${ZSH_VERSION-} in *e*:*) return 1;; "
    "*:e) return 0;; esac; return 1; }; ";

/* chronos_source CODE FILE turns all three options off, unless the file is missing. The script then reads
 * $chronos_file itself, because `declare` and "$@" would have another meaning within a function. */
static const char sourcing[] = "chronos_source() { chronos_file=$2 chronos_saved=:$chronos_saved; "
                               "[ -r \"$2\" ] && [ ! -d \"$2\" ] || command -v \"$2\" >/dev/null || return $1; "
                               "chronos_saved=$-$chronos_saved; set +eu; "
                               "false | true || { chronos_saved=/$chronos_saved; set +o pipefail; }; return $1; }; ";

/* --- variables that a run may lack --- */

static const char *const optional_variables[] = {
    "CHRONOS_LAST_SUCCESS_TIME", "CHRONOS_FAILED_STEP",  "CHRONOS_FAILED_EXIT_CODE",
    "CHRONOS_FENCING_NUMBER",    "CHRONOS_EVENT_JOB",    "CHRONOS_EVENT_STATUS",
    "CHRONOS_EVENT_ERROR",       "CHRONOS_EVENT_REASON", "CHRONOS_EVENT_EXECUTION",
    "CHRONOS_EVENT_ATTEMPTS",    "CHRONOS_EVENT_COUNT",  "CHRONOS_EVENT_TIME",
    "CHRONOS_EVENT_TOTAL",       "CHRONOS_EVENT_URL",    "CHRONOS_EVENT_OUTPUT",
    "CHRONOS_EVENT_JSON",        "CHRONOS_OUTPUTS",      "TRACEPARENT",
    "CHRONOS_PREVIOUS_DATE",     "CHRONOS_PREVIOUS_TIME"};

/* Whether the command names the variable without asking whether it is set, as ${NAME-default} does. */
static bool expects_variable(const char *command, const char *name)
{
    for (const char *at = strstr(command, name); at != NULL; at = strstr(at + 1, name)) {
        const char after = at[strlen(name)];
        const bool asks = at > command && at[-1] == '{' && after != '\0' && strchr("-+=?", after) != NULL;
        if (!asks)
            return true;
    }
    return false;
}

/* Sets these variables to the empty text. They are not exported, so programs can still tell that they are missing. */
static void write_optional_variables(const char *command, struct buffer *out)
{
    for (size_t i = 0; i < sizeof optional_variables / sizeof *optional_variables; i++)
        if (expects_variable(command, optional_variables[i]))
            buffer_appendf(out, ": \"${%s=}\"; ", optional_variables[i]);
}

/* --- the whole --- */

void strict_write_call(const struct strict_plan *plan, const char *call, struct buffer *out)
{
    buffer_appendf(out, plan->has_trace ? "{ %s && :; } 2>/dev/null" : "%s && :", call);
}

static void write_handler(const struct strict_plan *plan, const char *variable, const char *call, struct buffer *out)
{
    buffer_appendf(out, "%s='", variable);
    strict_write_call(plan, call, out);
    buffer_append_string(out, "'; ");
}

void strict_write_prelude(const char *command, const struct strict_plan *plan, struct buffer *out)
{
    const unsigned needs = plan->needs;
    const bool has_notices = plan->has_notices;
    const struct {
        bool is_needed;
        const char *text;
    } parts[] = {
        {true, options},
        {!plan->names_bash && strstr(command, "echo") != NULL, echo_of_sh},
        {has_notices, notices},
        {has_notices && (plan->has_trace || (needs & NEEDS_OWN_DESCRIPTOR) != 0), own_descriptor},
        {has_notices && (needs & NEEDS_LINE_NUMBERS) != 0, line_numbers},
        {(needs & NEEDS_PIPES) != 0, has_notices ? reporting_pipes : silent_pipes},
        {(needs & NEEDS_FILTERS) != 0, filters},
        {(needs & (NEEDS_RELAXING | NEEDS_SOURCING | NEEDS_RELAXED_CALLS)) != 0, relaxing},
        {(needs & NEEDS_RELAXED_CALLS) != 0, relaxed_calls},
        {(needs & NEEDS_SOURCING) != 0, sourcing},
    };

    if (has_notices)
        write_handler(plan, "chronos_on_exit", "chronos_note $?", out);
    if ((needs & NEEDS_PIPES) != 0)
        write_handler(plan, "chronos_on_pipe", "chronos_piped $?", out);
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (parts[i].is_needed)
            buffer_append_string(out, parts[i].text);
    write_optional_variables(command, out);
}
