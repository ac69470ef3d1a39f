/* Checks for failures that `strict` does not reach: in another shell, and behind export, wait or `guarded`. */
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/shell/calls.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/guard_script.h"
#include "model/mistakes/checks.h"

/* --- sh -c --- */

bool mistake_is_quoted(const struct script_token *token)
{
    const char quote = token->text[0];
    if (quote != '\'' && quote != '"')
        return false;
    return strchr(token->begin + 1, quote) == token->end - 1;
}

/* Returns whether the script after `sh -c` hides a failure, and names its program. */
static bool inner_shell_hides_failure(const struct review *review, const struct script_command *command,
                                      struct mistake *out)
{
    struct script_call call;
    if (!mistake_is_work(command) || !script_find_inner_shell(command, &call))
        return false;
    if (command_is_among(call.name, " ash ksh zsh ") || !mistake_is_quoted(call.text))
        return false;
    auto_free char *text = strndup(call.text->begin + 1, (size_t)(call.text->end - call.text->begin) - 2);
    if (text == NULL)
        return false;

    struct review inner = {
        .job = review->job,
        .shell = {.has_errexit = call.options.has_errexit, .has_pipefail = call.options.has_pipefail}};
    job_shell_read_text(text, &inner.shell);
    const char *observed = mistake_find_observed_pipe(review);
    const bool is_inside = observed != NULL && observed > call.text->begin && observed < call.text->end;
    observed = is_inside ? text + (observed - call.text->begin - 1) : NULL;

    const bool is_valid = inner.shell.script.state == SCRIPT_VALID;
    const struct script_command *hidden = is_valid ? mistake_find_hidden(&inner, observed) : NULL;
    if (hidden != NULL) {
        mistake_name_command(&inner, hidden, out);
        out->at = call.text->begin;
    }
    script_deinit(&inner.shell.script);
    return hidden != NULL;
}

bool finds_shell_hides_failure(const struct review *review, struct mistake *out)
{
    const struct job_shell *shell = &review->shell;
    const struct script_command *hidden =
        shell->script.command_count > 1 ? mistake_find_hidden(review, mistake_find_observed_pipe(review)) : NULL;
    if (hidden != NULL) {
        mistake_name_command(review, hidden, out);
        if (!shell->is_argv && !shell->is_line) {
            out->remedy = "to stop at the first error, set";
            out->general_fix = "strict: true";
        }
        return true;
    }

    if (strpbrk(shell->script.text, "'\"") == NULL || strstr(shell->script.text, "SHELLOPTS") != NULL)
        return false;
    SCRIPT_EACH_COMMAND(command, &shell->script) {
        if (inner_shell_hides_failure(review, command, out))
            return true;
    }
    return false;
}

/* --- export --- */

/* Whether the word is NAME=$(COMMAND), with a command that is not expected to fail. */
static bool assigns_output_of_work(const struct script *outer, const struct script_token *word)
{
    if (!word->is_assignment || word->first_expansion == word->expansion_end)
        return false;
    const struct expansion *value = &outer->expansions[word->first_expansion];
    if (value->kind != EXPANSION_COMMAND || strcmp(word->value + script_name_size(word->value), "=") != 0)
        return false;
    if (script_token_has(word, "||") || script_token_has(word, "/dev/null"))
        return false;

    struct script script;
    script_read_range(value->begin, value->end, &script);
    const struct script_command *first = script.state == SCRIPT_VALID ? script_next(&script, NULL) : NULL;
    const bool is_work = first != NULL && (mistake_is_work(first) || script_command_is(first, " cat "));
    const bool may_fail = script_runs(&script, " grep egrep fgrep head ");
    script_deinit(&script);
    return is_work && !may_fail;
}

bool finds_export_hides_failure(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (!review->shell.has_errexit)
        return false;

    SCRIPT_EACH_COMMAND(command, script) {
        if (!script_command_is(command, " export readonly local "))
            continue;
        const struct script_command *next = script_next(script, command);
        if (next != NULL && script_command_is(next, " [ [[ test : ")) /* the script checks the value */
            continue;

        for (const struct script_token *word = command->program + 1; word < command->end; word++) {
            if (!assigns_output_of_work(script, word))
                continue;

            const int size = (int)script_name_size(word->begin);
            mistake_name_command(review, command, out);
            mistake_name_skipped(review, command, out);
            if (script_command_is(command, " local "))
                buffer_appendf(&out->fix, "local %.*s; %.*s=$(...)", size, word->begin, size, word->begin);
            else
                buffer_appendf(&out->fix, "%.*s=$(...); %s %.*s", size, word->begin, command->name, size, word->begin);
            return true;
        }
    }
    return false;
}

/* --- wait --- */

bool finds_wait_hides_failure(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (!script_runs(script, " wait "))
        return false;
    if (strstr(script->text, "$!") != NULL || script_runs(script, " kill pkill "))
        return false;

    const struct script_command *started = NULL;
    SCRIPT_EACH_COMMAND(command, script) {
        if (started == NULL && mistake_matters(review, command)) {
            const struct script_command *last = script_end_of_pipe(script, command);
            started = script_find_ampersand(last) != NULL ? command : NULL;
            command = last;
        }
        if (started == NULL || !script_command_is(command, " wait "))
            continue;
        if (command->program[1].kind == WORD_PLAIN)
            return false;

        mistake_name_command(review, started, out);
        return true;
    }
    return false;
}

/* Whether exit code 1 of the script can come from another command than a test or a filter. */
static bool has_work_with_status(const struct script *script, bool has_guards, bool has_pipefail)
{
    if (script->state != SCRIPT_VALID)
        return true;

    SCRIPT_EACH_COMMAND(command, script) {
        const bool is_filter = has_guards && script_command_is(command, " grep egrep fgrep zgrep ") &&
                               script_find_option(command, 'q') == NULL;
        const bool is_harmless = is_filter || script_command_is(command, " test [ [[ echo cd exit true : pkill ");
        if (!is_harmless && (has_pipefail || command->end->kind != WORD_PIPE))
            return true;
    }
    return false;
}

bool finds_guard_hides_failure(const struct review *review, struct mistake *out)
{
    if (!json_has_true(review->job->input, "guarded") || review->shell.is_line)
        return false;

    const struct script *script = &review->shell.script;
    const char *shell = review->shell.is_argv && review->shell.is_bash ? "bash" : "sh";
    const bool has_guards = script->state == SCRIPT_VALID && guard_script_has_notices(script->text, shell);
    if (!has_work_with_status(script, has_guards, review->shell.has_pipefail))
        return false;

    if (has_guards) {
        out->remedy = "replace guarded with";
        out->general_fix = "observe_guards: true";
    }
    return true;
}
