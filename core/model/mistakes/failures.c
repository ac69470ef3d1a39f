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

static const char remedy_for_file[] =
    "a script file needs its own set -e, because strict does not reach into it; to count its exit code, set";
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

const struct script_command *mistake_find_filter(const struct script *script, const struct script_command *command)
{
    const struct script_command *last = script_end_of_pipe(script, command);
    for (command++; command <= last; command++)
        if (is_grep(command) && command->end->kind != WORD_ELSE)
            return command;
    return NULL;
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

const struct script_command *mistake_find_hidden_by_pipe(const struct review *review)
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

bool mistake_is_in_pipe(const struct script *script, const struct script_command *command, const char *pipe)
{
    if (pipe == NULL || command->first->begin < pipe)
        return false;
    return script_next(script, script_end_of_pipe(script, command)) == NULL;
}

static bool is_status_handled(const struct script *script, const struct script_command *command);

static void fix_filter(const struct review *review, const struct script_command *filter, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    const struct script_command *last = script_end_of_pipe(script, filter);
    const bool is_dropped = last->is_status_dropped && !last->is_condition && !review->shell.has_errexit;
    if (is_dropped && !is_status_handled(script, last)) {
        mistake_only_explain(
            "later commands must still run, so write the output to a file, save the exit code in a variable, and exit with it at the end",
            out);
        return;
    }

    const char *begin = filter->first->begin, *end = filter->end[-1].end;
    auto_buffer struct buffer tolerant = {.limit = SCRIPT_BYTES_MAX};
    buffer_appendf(&tolerant, "{ %.*s || [ $? = 1 ]; }", (int)(end - begin), begin);
    mistake_fix_line(review, begin, end, tolerant.data, out);
    out->general_fix = "COMMAND | { grep ... || [ $? = 1 ]; }";
}

void mistake_weigh_pipefail(const struct review *review, const struct script_command *command, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (script_runs(script, " yes head ")) {
        mistake_only_explain(
            "pipefail could fail a good run because of yes or head, so write the output to a file instead of the pipe",
            out);
        return;
    }

    const struct script_command *last = script_end_of_pipe(script, command);
    if (review->shell.has_errexit && script_next(script, last) != NULL) {
        mistake_name_skipped(review, last, out);
        return;
    }

    bool follows_pipe = false;
    for (const struct script_token *token = script->tokens; token->kind != WORD_END; token++) {
        follows_pipe |= token->kind == WORD_PIPE;
        if (follows_pipe && script_token_is(token, " && || then do ")) {
            buffer_append_string(
                &out->effect,
                "; a failure in a pipe then skips the commands after && or then, and starts those after ||");
            return;
        }
    }
}

/* Whether `set -e` could keep a command from running. */
static bool may_continue_after_failure(const struct script *script)
{
    for (const struct script_token *token = script->tokens; token->kind != WORD_END; token++) {
        if (!script_token_is(token, " ; \n ") || token < script->commands[0].first)
            continue;
        const struct script_token *next = script_skip_newlines(token + 1);
        if (next->kind != WORD_END && !script_token_is(next, " } ) "))
            return true;
    }
    return false;
}

#define BEFORE_COMMAND "begin the command with"
#define BEFORE_FILTER BEFORE_COMMAND " `set -o pipefail;` and, because grep fails if it prints no line, write"
#define BASH_FOR_LINE "put `SHELL=/bin/bash` " PLACE_OF_SHELL_LINE "; then "
#define BASH_FOR_ARGV "begin argv with /bin/bash; then "
#define BASH_FOR_COMMAND "make `#!/bin/bash` the first line; then "

static const char *remedy_with_pipefail(const struct job_shell *shell, bool needs_bash, bool has_filter)
{
    if (!needs_bash)
        return has_filter ? BEFORE_FILTER : BEFORE_COMMAND;
    if (shell->is_line)
        return has_filter ? BASH_FOR_LINE BEFORE_FILTER : BASH_FOR_LINE BEFORE_COMMAND;
    if (shell->is_argv)
        return has_filter ? BASH_FOR_ARGV BEFORE_FILTER : BASH_FOR_ARGV BEFORE_COMMAND;
    return has_filter ? BASH_FOR_COMMAND BEFORE_FILTER : BASH_FOR_COMMAND BEFORE_COMMAND;
}

bool finds_pipe_hides_failure(const struct review *review, struct mistake *out)
{
    const struct job_shell *shell = &review->shell;
    const struct script_command *command = mistake_find_hidden_by_pipe(review);
    if (command == NULL || mistake_is_in_pipe(&shell->script, command, mistake_find_observed_pipe(review)))
        return false;

    mistake_name_command(review, command, out);
    const enum mistakes_shells shells = mistake_find_shells(review);
    if (shells == MISTAKES_ONLY_SH && !shell->is_bash) {
        mistake_only_explain(REMEDY_WITHOUT_PIPEFAIL, out);
        return true;
    }

    const struct script_command *filter = mistake_find_filter(&shell->script, command);
    const bool has_setting = !shell->is_line && !shell->is_argv;
    const bool would_strict_skip = !shell->has_errexit && may_continue_after_failure(&shell->script);
    if (!has_setting || would_strict_skip) {
        out->remedy = remedy_with_pipefail(shell, !shell->is_bash && shells == MISTAKES_HAS_BASH, filter != NULL);
        out->general_fix = "set -o pipefail;";
    } else if (filter != NULL) {
        out->remedy = "set `strict: true` and, because grep fails if it prints no line, write";
    } else if (mistake_is_script_file(command)) {
        out->remedy = remedy_for_file;
    }

    if (filter != NULL)
        fix_filter(review, filter, out);
    mistake_weigh_pipefail(review, command, out);
    return true;
}

bool finds_filter_fails_run(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (!review->shell.has_pipefail)
        return false;

    SCRIPT_EACH_COMMAND(command, script) {
        if (!mistake_matters(review, command))
            continue;

        const struct script_command *filter = mistake_find_filter(script, command);
        command = script_end_of_pipe(script, command);
        if (filter == NULL || script_find_option(filter, 'v') == NULL || script_find_option(filter, 'q') != NULL)
            continue;

        const bool stops_script = review->shell.has_errexit && command->is_status_dropped;
        if (stops_script || script_next(script, command) == NULL) {
            fix_filter(review, filter, out);
            return true;
        }
    }
    return false;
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

/* Whether "|| failed=$?" after `last` changes no other command, and the variable reaches the end of the script. */
static bool can_save_status(const struct script *script, const struct script_command *last)
{
    for (const struct script_token *token = script->tokens; token < last->first; token++) {
        if (token->closing == NULL || token->closing < last->end)
            continue;
        const bool reads_pipe = token > script->tokens && token[-1].kind == WORD_PIPE;
        const bool runs_beside = token->after != NULL && script_token_is(token->after, " | |& & ");
        const bool is_subshell = token->kind == WORD_GROUP || reads_pipe || runs_beside;
        if (is_subshell)
            return false;
    }

    const struct script_command *next = script_next(script, last);
    if (script_token_has(&(struct script_token){.begin = last->end->begin, .end = next->end->begin}, "$?"))
        return false;
    for (; next != NULL; next = script_next(script, next)) {
        const bool exits_with_failure = next->is_fallback && script_find_argument(next, " 0 ") == NULL;
        if (script_token_is(next->first, " exec ") || (script_command_is(next, " exit ") && !exits_with_failure))
            return false;
    }
    return true;
}

/* Appends the script from *copied up to `place`, and then the text. */
static void insert_text(const char **copied, const char *place, const char *text, struct buffer *out)
{
    buffer_append(out, *copied, (size_t)(place - *copied));
    buffer_append_string(out, text);
    *copied = place;
}

/* A guard or a filter is observed only if it ends the line, so no `exit` may follow it. The code is not the command's
 * own, because 1 would count as the answer of that guard or filter. */
#define FAIL_AT_END " || trap \"exit 2\" EXIT"

void mistake_advise_trap(const struct script *script, struct mistake *out)
{
    out->remedy = "to change only the exit code, write each earlier command that must succeed as";
    out->general_fix = "{ COMMAND" FAIL_AT_END "; }";
    if (script_runs(script, " trap "))
        mistake_only_explain("let the script's own trap on EXIT end with code 2 if this command has failed", out);
}

/* Turns "a; b" into "a || failed=$?; b; exit ${failed:-$?}". Other scripts than one plain line get the general form. */
static void fix_dropped(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    const struct script_command *final = &script->commands[script->command_count - 1], *last = NULL;
    bool is_plain = strchr(script->text, '\n') == NULL && !final->is_nested && !script_token_is(final->end, " & ");

    const char *observed_shell = find_observed_shell(review);
    const bool is_observed = observed_shell != NULL && guard_script_has_notices(script->text, observed_shell);
    if (is_observed)
        mistake_advise_trap(script, out);

    auto_buffer struct buffer line = {.limit = (size_t)2 * SCRIPT_BYTES_MAX};
    const char *copied = script->text;
    for (const struct script_command *work = find_dropped(review, is_work_of_line, &last); work != NULL;
         work = find_dropped(review, is_work_of_line, &last)) {
        if (!can_save_status(script, last)) {
            mistake_only_explain(remedy_by_hand, out);
            return;
        }

        while (work > script->commands && work[-1].end->kind == WORD_PIPE)
            work--;
        const bool is_guarded = follows_guard(script, work);
        is_plain &= !work->is_nested && !last->is_nested && !work->is_negated;
        if (is_guarded && !is_observed)
            out->general_fix = "{ COMMAND || failed=$?; }";
        insert_text(&copied, work->first->begin, is_guarded ? "{ " : "", &line);
        insert_text(&copied, last->end[-1].end, is_observed ? FAIL_AT_END : " || failed=$?", &line);
        buffer_append_string(&line, is_guarded ? "; }" : "");
    }
    if (out->has_no_fix)
        return;
    if (!is_plain || review->config == NULL) /* the text after "sh -c" is no line of the job */
        return;

    insert_text(&copied, final->end[-1].end, is_observed ? "" : "; exit ${failed:-$?}", &line);
    mistake_fix_line(review, script->text, copied, line.data, out);
    if (mistake_has_own_fix(review, out))
        out->remedy = "to change only the exit code, write";
}

bool finds_line_hides_failure(const struct review *review, struct mistake *out)
{
    if (review->shell.has_errexit)
        return false;

    const struct script_command *last = NULL;
    const struct script_command *command = find_dropped(review, is_work_of_line, &last);
    if (command == NULL)
        return false;

    mistake_name_command(review, command, out);
    fix_dropped(review, out);
    return true;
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

/* Most other programs fail in the wrong directory, and do no harm. */
static bool works_on_directory(const struct script_command *command)
{
    if (script_command_is(command, " find "))
        return strchr("/~$\"", command->program[1].text[0]) == NULL;
    if (!script_command_is(command, " rm mv chmod chown rsync tar gzip "))
        return false;

    const bool removes = script_command_is(command, " rm ");
    for (const struct script_token *token = command->program + 1; token < command->end; token++)
        if (token->text[0] == '*' || token->text[0] == '.' || (removes && isalpha((unsigned char)token->text[0])))
            return true;
    return false;
}

bool finds_unchecked_cd(const struct review *review, struct mistake *out)
{
    if (review->shell.has_errexit)
        return false;

    const struct script *script = &review->shell.script;
    const struct script_command *cd = NULL;
    SCRIPT_EACH_COMMAND(command, script) {
        if (script_command_is(command, " cd "))
            cd = command->is_status_dropped && !is_status_handled(script, command) ? command : NULL;
        if (cd == NULL || !works_on_directory(command))
            continue;

        mistake_name_command(review, command, out);
        mistake_name_skipped(review, cd, out);
        mistake_fix_line(review, cd->end[-1].end, cd->end[-1].end, " || exit", out);
        return true;
    }
    return false;
}

/* Returns the first word from `token` on that is no redirection, or the end of the command. */
static const struct script_token *skip_redirections(const struct script_command *command,
                                                    const struct script_token *token)
{
    while (token < command->end && script_is_redirection(token))
        token++;
    return token;
}

/* Dash ignores these words, and bash refuses them. */
bool finds_words_after_cd(const struct review *review, struct mistake *out)
{
    SCRIPT_EACH_COMMAND(command, &review->shell.script) {
        if (!script_command_is(command, " cd "))
            continue;

        const struct script_token *directory = skip_redirections(command, command->program + 1);
        while (directory < command->end && directory->text[0] == '-' && directory->text[1] != '\0')
            directory = skip_redirections(command, directory + 1);
        if (directory == command->end)
            continue;

        const struct script_token *further = skip_redirections(command, directory + 1);
        if (further == command->end)
            continue;

        mistake_name_command(review, command, out);
        if (review->shell.is_line)
            out->remedy = "quote a directory that has spaces; otherwise write";
        mistake_fix_line(review, further[-1].end, further[-1].end, " &&", out);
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
