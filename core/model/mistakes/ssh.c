/* Finds the scripts that a job runs through ssh, and checks for the mistake that only ssh has. */
#include <inttypes.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/shell/calls.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/ssh.h"
#include "model/mistakes/checks.h"

#define OPERATORS ";&|<>\n" /* of a shell */

enum { MS_PER_SECOND = 1000 };

/* --- the script after ssh --- */

/* Returns the first word of the remote command of `argv: [ssh, ...]`, or NULL. */
static const cJSON *find_remote_argument(const struct review *review, struct ssh_arguments *ret)
{
    *ret = (struct ssh_arguments){.has_destination = false};
    const cJSON *word = cJSON_GetArrayItem(json_get(review->config, "argv"), 0);
    if (!cJSON_IsString(word) || strcmp(command_base_name(word->valuestring), "ssh") != 0)
        return NULL;

    for (word = word->next; cJSON_IsString(word); word = word->next)
        if (ssh_take_argument(ret, word->valuestring))
            return word;
    return NULL;
}

static void add_remote_script(struct remote_scripts *scripts, const struct review *local, struct remote_script script,
                              const struct ssh_arguments *arguments)
{
    if (script.text == NULL)
        return; /* Without memory, there is no advice. */

    script.review = (struct review){
        .job = local->job,
        .shell = {.is_argv = true, .place = SCRIPT_BEHIND_SSH, .has_terminal = !ssh_leaves_command(arguments)}};
    job_shell_read_text(script.text, &script.review.shell);
    scripts->items[scripts->count++] = script;
}

void remote_scripts_read(const struct review *local, struct remote_scripts *ret)
{
    ret->count = 0;
    struct ssh_arguments arguments;
    const cJSON *argument = find_remote_argument(local, &arguments);
    if (argument != NULL && argument->next == NULL)
        add_remote_script(ret, local, (struct remote_script){.text = strdup(argument->valuestring)}, &arguments);
    if (local->shell.script.state != SCRIPT_VALID)
        return;

    SCRIPT_EACH_COMMAND(command, &local->shell.script) {
        const struct script_token *word = ssh_find_remote_command(command, &arguments);
        if (word == NULL || ret->count == REMOTE_SCRIPTS_MAX)
            continue;
        if (script_next_word(command, word) != NULL || !mistake_is_quoted(word))
            continue;

        /* The local shell removes some backslashes between double quotes. */
        const size_t size = (size_t)(word->end - word->begin) - 2;
        if (word->begin[0] == '"' && memchr(word->begin, '\\', size + 1) != NULL)
            continue;
        const struct remote_script script = {
            .text = strndup(word->begin + 1, size), .at = word->begin, .quote = word->begin[0]};
        add_remote_script(ret, local, script, &arguments);
    }
}

void remote_scripts_deinit(struct remote_scripts *scripts)
{
    for (size_t i = 0; i < scripts->count; i++) {
        script_deinit(&scripts->items[i].review.shell.script);
        free(scripts->items[i].text);
    }
}

void remote_script_adapt_advice(const struct remote_script *script, const char *remedy, const char *fix,
                                struct mistake *out)
{
    out->at = script->at;
    if (out->has_no_fix || script->quote == '\0')
        return;

    /* These would end the quotes, or the local shell would expand them. */
    const char *special = script->quote == '"' ? "\"$" : "'";
    const bool has_special = strpbrk(fix, special) != NULL || (script->quote == '"' && strchr(remedy, '$') != NULL);
    if (has_special)
        mistake_only_explain("move the remote command into a script file on that machine, and correct it there", out);
}

/* --- a remote command that outlives its attempt --- */

static bool limits_itself(const char *remote_word)
{
    return strstr(remote_word, "timeout") != NULL || strstr(remote_word, "flock") != NULL;
}

static bool argv_leaves_command(const struct review *review)
{
    struct ssh_arguments arguments;
    for (const cJSON *word = find_remote_argument(review, &arguments); cJSON_IsString(word); word = word->next)
        if (limits_itself(word->valuestring))
            return false;
    return ssh_leaves_command(&arguments);
}

static bool command_leaves_command(const struct script_command *command)
{
    struct ssh_arguments arguments;
    const struct script_token *word = ssh_find_remote_command(command, &arguments);
    if (arguments.has_destination) {
        const struct script_token remote = {.begin = word != NULL ? word->begin : command->end->begin,
                                            .end = command->end->begin};
        const bool is_limited = script_token_has(&remote, "timeout ") || script_token_has(&remote, "flock ");
        return !is_limited && ssh_leaves_command(&arguments);
    }

    struct script_call call;
    if (!script_find_inner_shell(command, &call))
        return false;
    const char *inner_ssh = strstr(call.text->value, "ssh ");
    return inner_ssh != NULL && !limits_itself(inner_ssh) && ssh_script_leaves_command(call.text->value);
}

/* How the advice puts the remote command behind flock and timeout, which start only one program. */
enum remote_form {
    FORM_PLAIN,
    FORM_SHELL,         /* sh -c, between double quotes */
    FORM_LITERAL_SHELL, /* the same for a text that double quotes would change */
    FORM_SCRIPT_FILE,   /* no quotes are safe */
};

static bool has_any(const char *text, size_t size, const char *bytes)
{
    return strcspn(text, bytes) < size;
}

/* Whether a remote command is more than one program with its arguments. */
static bool needs_shell(const char *text, size_t size)
{
    return has_any(text, size, OPERATORS) || text[0] == '(' || text[script_name_size(text)] == '=';
}

/* `is_literal`: the local shell expands nothing in the text. */
static enum remote_form form_of_text(const char *text, size_t size, bool is_literal)
{
    if (!needs_shell(text, size))
        return FORM_PLAIN;
    if (has_any(text, size, "'"))
        return FORM_SCRIPT_FILE;
    return is_literal && has_any(text, size, "\"$`\\") ? FORM_LITERAL_SHELL : FORM_SHELL;
}

static enum remote_form form_of_argv(const struct review *review)
{
    struct ssh_arguments arguments;
    const cJSON *first = find_remote_argument(review, &arguments);
    if (first != NULL && first->next == NULL)
        return form_of_text(first->valuestring, strlen(first->valuestring), true);

    for (const cJSON *word = first; word != NULL && cJSON_IsString(word); word = word->next)
        if (has_any(word->valuestring, strlen(word->valuestring), OPERATORS))
            return FORM_SCRIPT_FILE;
    return FORM_PLAIN;
}

static enum remote_form form_of_command(const struct script_command *command)
{
    struct ssh_arguments arguments;
    const struct script_token *first = ssh_find_remote_command(command, &arguments);
    if (first != NULL && script_next_word(command, first) == NULL && mistake_is_quoted(first))
        return form_of_text(first->begin + 1, (size_t)(first->end - first->begin) - 2, first->begin[0] == '\'');

    /* The call of ssh may itself stand between quotes, as after `flock -c`. */
    struct script_call call;
    if (!arguments.has_destination && script_find_inner_shell(command, &call))
        return strpbrk(strstr(call.text->value, "ssh "), OPERATORS) != NULL ? FORM_SCRIPT_FILE : FORM_PLAIN;

    for (const struct script_token *word = first; word != NULL; word = script_next_word(command, word))
        if (has_any(word->begin, (size_t)(word->end - word->begin), OPERATORS))
            return FORM_SCRIPT_FILE;
    return FORM_PLAIN;
}

static void advise_lock(enum remote_form form, int64_t timeout_ms, struct mistake *out)
{
    buffer_appendf(&out->fix, "ssh HOST %sflock -n LOCK_FILE ", form == FORM_SHELL ? "\"" : "");
    if (timeout_ms > 0 && timeout_ms < LONG_TIMEOUT_MS)
        buffer_appendf(&out->fix, "timeout %" PRId64 " ", (timeout_ms + MS_PER_SECOND - 1) / MS_PER_SECOND);

    static const char *const ends[] = {[FORM_PLAIN] = "COMMAND",
                                       [FORM_SHELL] = "sh -c 'COMMAND'\"",
                                       [FORM_LITERAL_SHELL] = "sh -c \\''COMMAND'\\'",
                                       [FORM_SCRIPT_FILE] = "SCRIPT"};
    buffer_append_string(&out->fix, ends[form]);
    if (form == FORM_SCRIPT_FILE)
        out->remedy = "use the executor ssh, or move it into a script file there, lock it and limit its time, as in";
}

bool finds_ssh_outlives_attempt(const struct review *review, struct mistake *out)
{
    const struct job_spec *spec = review->job->spec;
    if (spec->retry.max_attempts <= 1)
        return false;

    if (argv_leaves_command(review)) {
        advise_lock(form_of_argv(review), spec->timeout_ms, out);
        return true;
    }

    SCRIPT_EACH_COMMAND(command, &review->shell.script) {
        if (!command_leaves_command(command))
            continue;
        out->at = command->first->begin;
        advise_lock(form_of_command(command), spec->timeout_ms, out);
        return true;
    }
    return false;
}
