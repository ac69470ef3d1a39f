/* Checks for scripts that succeed although their work has failed.
 *
 * Any later command may undo an earlier one, as in "open; work; close". So a correction changes only the exit code, or
 * else its message says which commands a failure will skip. */
#include <ctype.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/crontab/standalone/jobs.h"
#include "lib/shell/guard_script.h"
#include "model/mistakes/checks.h"

static const char remedy_by_hand[] =
    "later commands must still run, so save the exit code in a variable, and exit with it at the end";

/* --- pipes --- */

/* Also for the last command of a group: { a; b; } 2>&1 | c. */
static bool writes_to_pipe(const struct script_command *command)
{
    const struct script_token *token = command->end;
    while (script_token_is(token, " ; \n ) } done fi 2>&1 "))
        token++;
    return token->kind == WORD_PIPE;
}

static bool is_grep(const struct script_command *command)
{
    return script_command_is(command, " grep egrep fgrep ");
}

/* grep without -v fails by itself without input, and with pipefail, head would make a good run fail. */
static bool needs_pipefail(const struct script *script, const struct script_command *command)
{
    const struct script_command *last = script_end_of_pipe(script, command), *next = script_next(script, last);
    for (; command <= last; command++)
        if (script_command_is(command, " head less more vim "))
            return false;

    const bool is_forgiven = last->end->kind == WORD_ELSE && next != NULL && script_command_is(next, " true : ");
    if (is_forgiven && last->first > script->tokens && last->first[-1].kind == WORD_PIPE)
        return false;
    return !is_grep(last) || (script_find_option(last, 'v') != NULL && script_find_option(last, 'q') == NULL);
}

static const struct script_command *find_hidden_by_pipe(const struct review *review)
{
    const struct script *script = &review->shell.script;
    if (review->shell.has_pipefail || strstr(script->text, "PIPESTATUS") != NULL)
        return NULL;

    SCRIPT_EACH_COMMAND(command, script) {
        if (!writes_to_pipe(command) || !mistake_matters(review, command))
            continue;
        if (needs_pipefail(script, command))
            return command;
        command = script_end_of_pipe(script, command);
    }
    return NULL;
}

/* Returns the name of the shell for guard_script.h, or NULL if nothing observes the job's guards. */
static const char *find_observed_shell(const struct review *review)
{
    const struct job_shell *shell = &review->shell;
    if (!json_has_true(review->job->input, "observe_guards"))
        return NULL;

    /* Only the plain form of argv is observed (exec/attempt/guard_notice.c). */
    const cJSON *argv = json_get(review->config, "argv");
    const char *option = cJSON_GetStringValue(cJSON_GetArrayItem(argv, 1));
    const bool is_plain_argv = cJSON_GetArraySize(argv) == 3 && option != NULL && strcmp(option, "-c") == 0;
    if (shell->is_argv && !is_plain_argv)
        return NULL;
    return shell->is_argv && shell->is_bash ? "bash" : "sh";
}

const char *mistake_find_observed_pipe(const struct review *review)
{
    const char *shell = find_observed_shell(review);
    return shell != NULL ? guard_script_find_filtered(review->shell.script.text, shell) : NULL;
}

/* Whether the command is a part of the script's last pipeline, which begins at `pipe`. False if that is NULL. */
static bool is_in_pipe(const struct script *script, const struct script_command *command, const char *pipe)
{
    if (pipe == NULL || command->first->begin < pipe)
        return false;
    return script_next(script, script_end_of_pipe(script, command)) == NULL;
}

/* --- lines --- */

/* Whether the author has seen to the exit code of the line that ends with this command. */
static bool is_status_handled(const struct script *script, const struct script_command *command)
{
    const struct script_command *next = script_next(script, command);
    if (next == NULL)
        return true;

    const struct script_token following = {.begin = command->end->begin, .end = next->end->begin};
    if (script_token_has(&following, "$?") || script_token_has(&following, "PIPESTATUS"))
        return !script_command_is(next, " echo printf logger ");
    if (script_command_is(next, " exit return "))
        return script_find_argument(next, " 0 ") == NULL;
    return script_command_is(next, " true : false ") && !next->is_condition && script_next(script, next) == NULL;
}

/* These fail on a day without changes. */
static bool fails_if_idle(const struct script_command *command)
{
    if (script_find_argument(command, " --allow-empty ") != NULL)
        return false;
    return script_command_is(command, " git hg etckeeper ") &&
           script_find_argument(command, " commit diff pop ") != NULL;
}

/* The first command for which `matters` is true, in a line whose exit code is lost. *last ends that line.
 * The search begins after *last, unless that is NULL. */
static const struct script_command *find_dropped(const struct review *review,
                                                 bool (*matters)(const struct review *, const struct script_command *),
                                                 const struct script_command **last)
{
    const struct script *script = &review->shell.script;
    const struct script_command *found = NULL;
    if (strpbrk(script->text, ";\n") == NULL)
        return NULL;

    for (const struct script_command *command = script_next(script, *last); command != NULL;
         command = script_next(script, command)) {
        if (found == NULL && matters(review, command))
            found = command;
        if (script_token_is(command->end, " && | |& "))
            continue;

        const bool is_retried = script_command_is(command, " break continue exit return ");
        const bool has_status =
            command->is_status_dropped && !is_grep(command) && !script_token_is(command->end, " & ");
        const bool is_lost = has_status && !is_retried && !is_status_handled(script, command);
        const bool is_mistake = found != NULL && is_lost && !fails_if_idle(command);
        if (is_mistake) {
            *last = command;
            return found;
        }
        found = NULL;
    }
    return NULL;
}

static bool is_work_of_line(const struct review *review, const struct script_command *command)
{
    const bool replaces_shell = script_token_is(command->first, " exec ");
    return !replaces_shell && mistake_matters(review, command);
}

/* Whether a test decides if the command runs, as in "test -e new && import". That test fails in a good run. */
static bool follows_guard(const struct script *script, const struct script_command *command)
{
    for (; command > script->commands && script_token_is(command[-1].end, " && | |& "); command--)
        if (command[-1].is_negated ||
            script_command_is(command - 1, " [ [[ test grep pgrep pidof ping cmp diff which type command "))
            return true;
    return false;
}

const struct script_command *mistake_find_hidden(const struct review *review, const char *observed_pipe)
{
    const struct script_command *command = find_hidden_by_pipe(review);
    if (command != NULL && !is_in_pipe(&review->shell.script, command, observed_pipe))
        return command;

    const struct script_command *last = NULL;
    return review->shell.has_errexit ? NULL : find_dropped(review, is_work_of_line, &last);
}

/* An unknown program before && may be a test, so only these and dumps of databases count. */
static bool is_work_before_and(const struct review *review, const struct script_command *command)
{
    (void)review;
    static const char programs[] = " cd cp mv tar zip gzip rsync scp rclone restic borg make apt apt-get ";
    const bool is_known = script_command_is(command, programs) || strstr(command->name, "dump") != NULL;
    return !command->is_condition && script_token_is(command->end, " && ") && is_known;
}

bool finds_and_hides_failure(const struct review *review, struct mistake *out)
{
    if (!review->shell.has_errexit)
        return false;

    const struct script_command *last = NULL;
    const struct script_command *command = find_dropped(review, is_work_before_and, &last);
    if (command == NULL || last->end->kind == WORD_GROUP) /* a subshell that fails does stop the script */
        return false;

    mistake_name_command(review, command, out);
    mistake_name_skipped(review, last, out);
    mistake_fix_line(review, last->end[-1].end, last->end[-1].end, " || exit", out);
    return true;
}

/* After any other program, a request is the ping of a monitoring service, and not a second try. */
static bool only_reports(const struct script_command *report, const struct script_command *work)
{
    if (script_command_is(report, " curl wget "))
        return !script_command_is(work, " curl wget ");
    return script_command_is(report, " echo printf logger mail mailx ");
}

bool finds_or_hides_failure(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    SCRIPT_EACH_COMMAND(command, script) {
        if (!mistake_is_work(command))
            continue;

        /* As in "work && echo ok || echo failed". */
        const struct script_command *report = script_next(script, command);
        if (report != NULL && script_token_is(command->end, " && ") && only_reports(report, command))
            report = script_next(script, report);
        if (report == NULL || report[-1].end->kind != WORD_ELSE)
            continue;

        const struct script_command *last = script_end_of_pipe(script, report);
        if (!only_reports(report, command) || script_next(script, last) != NULL)
            continue;
        if (command->is_nested) /* exit would end a loop */
            mistake_only_explain(remedy_by_hand, out);
        if (follows_guard(script, command))
            buffer_append_string(&out->effect, "; the run then also fails if the test before && is false");

        const char *begin = report->first->begin, *end = last->end[-1].end;
        auto_buffer struct buffer failing = {.limit = SCRIPT_BYTES_MAX};
        buffer_appendf(&failing, "{ %.*s; exit 1; }", (int)(end - begin), begin);
        mistake_name_command(review, command, out);
        mistake_fix_line(review, begin, end, failing.data, out);
        return true;
    }
    return false;
}

/* --- & --- */

static bool is_cut_url(const struct script_token *token)
{
    const bool continues = token->end[0] == '&' && isalpha((unsigned char)token->end[1]);
    return continues && script_token_has(token, "/") && script_token_has(token, "?");
}

static const struct script_token *find_cut_url(const struct script *script)
{
    for (const struct script_token *token = script->tokens; token->kind != WORD_END; token++)
        if (is_cut_url(token))
            return token;
    return NULL;
}

/* A query often has a key under a name that says nothing, so the advice does not quote it. */
bool finds_unquoted_url(const struct review *review, struct mistake *out)
{
    const struct script_token *url = find_cut_url(&review->shell.script);
    if (url == NULL || url == review->shell.script.tokens) /* quotes do not make a URL a program */
        return false;

    /* In "curl URL?a=1&wait" and "curl URL?a=1&pid=$!", the & is meant. */
    const struct script_token *rest = url + 2;
    if (review->needs_proof && (!script_token_has(rest, "=") || script_token_has(rest, "$!")))
        return false;

    out->at = url->begin;
    const bool has_expansion = strcspn(url->begin, "$`") < strcspn(url->begin, " \t\n");
    if (has_expansion && review->shell.is_line)
        mistake_only_explain("put the URL in double quotes", out);
    else if (has_expansion)
        out->general_fix = "\"https://HOST/PATH?a=1&b=2\"";
    return true;
}

bool finds_background_command(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (strchr(script->text, '&') == NULL)
        return false;

    const bool is_supervised =
        script_runs(script, " wait kill pkill pgrep pidof ps ") || strstr(script->text, "$!") != NULL;
    const bool starts_service = strncmp(json_get_text(review->job->input, "schedule"), "@reboot", 7) == 0 ||
                                crontab_job_is_at_start(review->job->input);
    if (is_supervised || starts_service || find_cut_url(script) != NULL)
        return false;

    SCRIPT_EACH_COMMAND(command, script) {
        const struct script_token *token = script_find_ampersand(command);
        if (token == NULL || command->is_fallback)
            continue;
        if (mistake_lacks_arrow(token - 1))
            continue;

        const bool ends_line = token[1].kind == WORD_END || script_token_is(token + 1, " \n ) ");
        mistake_fix_line(review, token[-1].end, token->end, ends_line ? "" : ";", out);
        return true;
    }
    return false;
}
