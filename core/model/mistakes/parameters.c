/* Checks for scripts that read a parameter under a name that Chronos does not set. */
#include <ctype.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/shell/calls.h"
#include "model/mistakes/checks.h"
#include "model/mistakes/lost_parameter.h"
#include "state/rows/members.h"

enum {
    VARIABLE_SIZE = sizeof PARAMETER_PREFIX + 64,
    READS_JUDGED_MAX = 64, /* each one may need a search of the pipeline */
    INNER_SCRIPTS_MAX = 16,
};

/* Copies the name of $NAME or ${NAME...}. False: the "$" begins something else. */
static bool read_name(const char *dollar, char out[VARIABLE_SIZE])
{
    const char *name = dollar + 1 + (dollar[1] == '{');
    const size_t size = script_name_size(name);
    if (size == 0 || size >= VARIABLE_SIZE || isdigit((unsigned char)name[0]))
        return false;

    memcpy(out, name, size);
    out[size] = '\0';
    return true;
}

static bool has_prefix(const char *variable)
{
    return strncmp(variable, PARAMETER_PREFIX, strlen(PARAMETER_PREFIX)) == 0;
}

/* Cuts a name that is too long. */
static void copy_in_lower_case(const char *name, char out[VARIABLE_SIZE])
{
    const size_t size = strnlen(name, VARIABLE_SIZE - 1);
    for (size_t i = 0; i < size; i++)
        out[i] = (char)tolower((unsigned char)name[i]);
    out[size] = '\0';
}

static enum mistakes_answer has_parameter(const struct review *review, const char *name)
{
    const struct mistakes_job *job = review->job;
    if (job->has_parameter == NULL)
        return MISTAKES_UNKNOWN;

    char lower[VARIABLE_SIZE];
    copy_in_lower_case(name, lower);
    return job->has_parameter(job->arg, lower);
}

static void append_variable_of(const char *parameter, struct buffer *out)
{
    buffer_append_string(out, "$" PARAMETER_PREFIX);
    for (; *parameter != '\0'; parameter++)
        buffer_append_char(out, (char)toupper((unsigned char)*parameter));
}

/* Proposes the job's own parameter with a similar name, if it has one. */
static void advise_declared_name(const struct review *review, const char *unknown, struct mistake *out)
{
    char wanted[VARIABLE_SIZE];
    copy_in_lower_case(unknown, wanted);

    const struct bytes declared = review->job->spec->rules.param_names;
    for (const char *name = texts_next(declared, NULL); name != NULL; name = texts_next(declared, name)) {
        char candidate[VARIABLE_SIZE];
        copy_in_lower_case(name, candidate);
        if (nearest_word(wanted, (const char *const[]){candidate, NULL}) != NULL) {
            append_variable_of(name, &out->fix);
            return;
        }
    }
    mistake_only_explain("correct the name, or add the parameter to the job", out);
}

/* Whether the script may set the variable itself, or tests whether it is set. */
static bool may_provide(const struct review *review, const char *variable)
{
    const struct script *script = &review->shell.script;
    if (json_get_given(review->config, "env_file") != NULL || script_runs(script, " . source eval "))
        return true;

    for (const char *at = strstr(script->text, variable); at != NULL; at = strstr(at + 1, variable)) {
        const char *before = at - (at > script->text && at[-1] == '{');
        const bool is_read = before > script->text && before[-1] == '$';
        const bool has_operator = before < at && at[script_name_size(at)] != '}';
        if (!is_read || has_operator)
            return true;
    }

    SCRIPT_EACH_COMMAND(command, script) {
        const struct script_token whole = {.begin = command->first->begin, .end = command->end->begin};
        if (script_command_is(command, " [ [[ test ") && script_token_has(&whole, variable))
            return script_find_argument(command, " -n -z ") != NULL;
    }
    return false;
}

static bool reads_unknown_parameter(const struct review *review, const char *dollar, struct mistake *out)
{
    char variable[VARIABLE_SIZE];
    if (!read_name(dollar, variable) || !has_prefix(variable))
        return false;

    const char *name = variable + strlen(PARAMETER_PREFIX);
    const char *after = strstr(dollar, variable) + strlen(variable);
    const bool has_default = dollar[1] == '{' && *after != '}';
    if (has_default)
        return false;

    const enum mistakes_answer answer = has_parameter(review, name);
    const bool has_wrong_case = answer == MISTAKES_YES && strpbrk(name, "abcdefghijklmnopqrstuvwxyz") != NULL;
    if (answer != MISTAKES_NO && !has_wrong_case)
        return false;
    if (json_get(json_get(review->config, "env"), variable) != NULL)
        return false;
    if (json_get(json_get(review->config, "environment"), variable) != NULL)
        return false;
    if (review->needs_proof && may_provide(review, variable))
        return false;

    buffer_appendf(&out->subject, "$%s", variable);
    if (has_wrong_case) {
        out->consequence = "is not set, because the variable of a parameter has only capitals";
        append_variable_of(name, &out->fix);
    } else {
        advise_declared_name(review, name, out);
    }
    return true;
}

/* Returns the script that the command gives to a shell with the job's variables, or NULL. The shell behind sudo or
 * `docker exec` has other variables. */
static const struct script_token *find_inner_script(const struct script_command *command)
{
    SCRIPT_EACH_CALL(call, command) {
        if ((call.wrapping.traits & WRAPPER_CHANGES_USER) != 0)
            return NULL;
        if (call.text != NULL)
            return call.text;
    }
    return NULL;
}

struct search {
    const struct review *review;
    int reads, inner_scripts; /* so far */
};

/* Whether the script, or an inner one, reads an unknown parameter. */
static bool search_reads(struct search *search, const struct script *script, struct mistake *out)
{
    for (uint32_t i = 0; i < script->dollar_count && search->reads < READS_JUDGED_MAX; i++) {
        search->reads++;
        if (reads_unknown_parameter(search->review, script->dollars[i], out)) {
            out->at = script->dollars[i];
            return true;
        }
    }

    SCRIPT_EACH_COMMAND(command, script) {
        const struct script_token *word = find_inner_script(command);
        if (word == NULL || !script_token_has(word, "$") || search->inner_scripts == INNER_SCRIPTS_MAX)
            continue;

        search->inner_scripts++;
        auto_script struct script inner;
        script_read_word(word, &inner);
        if (inner.state == SCRIPT_VALID && search_reads(search, &inner, out)) {
            out->at = word->begin;
            return true;
        }
    }
    return false;
}

bool finds_unknown_parameter(const struct review *review, struct mistake *out)
{
    return search_reads(&(struct search){.review = review}, &review->shell.script, out);
}
