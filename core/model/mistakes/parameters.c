/* Checks for scripts that read a parameter under a name that Chronos does not set. */
#include <ctype.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/mistakes/checks.h"
#include "state/rows/members.h"

#define PREFIX "CHRONOS_PARAM_"

enum {
    VARIABLE_SIZE = sizeof PREFIX + 64,
    READS_JUDGED_MAX = 64, /* each one may need a search of the pipeline, and one of the script */
    USES_JUDGED_MAX = 64,  /* a name that occurs more often counts as set */
    STATEMENT_BYTES_MAX = 80,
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
    return strncmp(variable, PREFIX, strlen(PREFIX)) == 0;
}

static bool has_small_letters(const char *name)
{
    return strpbrk(name, "abcdefghijklmnopqrstuvwxyz") != NULL;
}

/* Cuts a name that is too long. */
static void copy_in_lower_case(const char *name, char out[VARIABLE_SIZE])
{
    const size_t size = strnlen(name, VARIABLE_SIZE - 1);
    for (size_t i = 0; i < size; i++)
        out[i] = (char)tolower((unsigned char)name[i]);
    out[size] = '\0';
}

enum mistakes_answer mistake_has_parameter(const struct review *review, const char *name)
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
    buffer_append_string(out, "$" PREFIX);
    for (; *parameter != '\0'; parameter++)
        buffer_append_char(out, (char)toupper((unsigned char)*parameter));
}

/* --- whether the script sets a variable --- */

static bool is_name_byte(char byte)
{
    return isalnum((unsigned char)byte) || byte == '_';
}

/* In `curl -d customer=$customer`, the value is as empty as before. */
static bool is_assigned_itself(const char *name, size_t size)
{
    const char *value = name + size + strlen("=");
    value += *value == '"';
    if (*value != '$')
        return false;

    value += 1 + (value[1] == '{');
    return script_name_size(value) == size && memcmp(value, name, size) == 0 && value[size] != ':';
}

/* Whether the word at this place follows a command that sets its arguments, such as read. */
static bool follows_setter(const char *text, const char *at)
{
    static const char *const setters[] = {"read ",      "for ",     "select ",    "getopts ", "mapfile ",
                                          "readarray ", "declare ", "printf -v ", "local "};
    struct script_token before = {.begin = at, .end = at};
    while (before.begin > text && at - before.begin < STATEMENT_BYTES_MAX && !strchr("\n;&|(", before.begin[-1]))
        before.begin--;

    for (size_t i = 0; i < sizeof setters / sizeof *setters; i++)
        if (script_token_has(&before, setters[i]))
            return true;
    return false;
}

/* Judges one occurrence of a name. It reads the text, because the script has no tokens for the inside of $(...). */
static bool sets_variable_at(const char *text, const char *at, size_t size)
{
    const char before = at > text ? at[-1] : '\n';
    const char *after = at + size;
    if (is_name_byte(*after) || strchr(" \t\n;&|({", before) == NULL)
        return false;
    if (before == '{')
        return after[0] == '=' || strncmp(after, ":=", 2) == 0;
    if (after[0] == '=')
        return !is_assigned_itself(at, size);
    return strncmp(after, "+=", 2) == 0 || follows_setter(text, at);
}

static bool is_set(const struct review *review, const char *name)
{
    if (json_get(json_get(review->config, "env"), name) != NULL || mistake_is_always_set(name))
        return true;

    const char *text = review->shell.script.text;
    int uses = 0;
    for (const char *at = strstr(text, name); at != NULL; at = strstr(at + 1, name))
        if (++uses > USES_JUDGED_MAX || sets_variable_at(text, at, strlen(name)))
            return true;
    return false;
}

/* --- the checks --- */

/* Returns the parameter that the author means with this variable, although the variable is empty; or NULL. */
static const char *find_meant_parameter(const struct review *review, const char *variable)
{
    const bool is_remote = review->shell.place == SCRIPT_BEHIND_SSH;
    if (has_prefix(variable)) {
        const char *name = variable + strlen(PREFIX);
        const bool is_empty = has_small_letters(name) || is_remote;
        return is_empty && mistake_has_parameter(review, name) == MISTAKES_YES ? name : NULL;
    }

    /* A file that the script loads may well turn the parameter into a variable in capitals. */
    const bool may_be_loaded = !has_small_letters(variable) && script_runs(&review->shell.script, " . source eval ");
    if (may_be_loaded || mistake_has_parameter(review, variable) != MISTAKES_YES)
        return NULL;
    return is_set(review, variable) ? NULL : variable;
}

bool finds_parameter_by_name(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (review->shell.is_expanded_locally)
        return false;

    for (uint32_t i = 0; i < script->dollar_count && i < READS_JUDGED_MAX; i++) {
        char variable[VARIABLE_SIZE];
        if (!read_name(script->dollars[i], variable))
            continue;
        const char *parameter = find_meant_parameter(review, variable);
        if (parameter == NULL)
            continue;

        out->at = script->dollars[i];
        buffer_appendf(&out->subject, "$%s", variable);
        if (review->shell.place != SCRIPT_BEHIND_SSH) {
            append_variable_of(parameter, &out->fix);
            return true;
        }

        /* Within the text of the remote command, a value could become code. */
        out->consequence = "is empty, because ssh passes on no variable of the job";
        buffer_append_string(&out->effect, "send the value as input: pipe `printf '%s\\n' \"");
        append_variable_of(parameter, &out->effect);
        buffer_append_string(&out->effect, "\"` into ssh, and get it there with `read -r`");
        mistake_only_explain(out->effect.failed == STATUS_OK ? out->effect.data : "send the value as input", out);
        return true;
    }
    return false;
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

bool finds_unknown_parameter(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    for (uint32_t i = 0; i < script->dollar_count && i < READS_JUDGED_MAX; i++) {
        char variable[VARIABLE_SIZE];
        if (!read_name(script->dollars[i], variable) || !has_prefix(variable))
            continue;

        const char *name = variable + strlen(PREFIX);
        const char *after = strstr(script->dollars[i], variable) + strlen(variable);
        const bool has_default = script->dollars[i][1] == '{' && *after != '}';
        if (has_default || mistake_has_parameter(review, name) != MISTAKES_NO)
            continue;
        if (json_get(json_get(review->config, "env"), variable) != NULL)
            continue;

        out->at = script->dollars[i];
        buffer_appendf(&out->subject, "$%s", variable);
        advise_declared_name(review, name, out);
        return true;
    }
    return false;
}

/* Whether the text has a template such as "${{ secrets.KEY }}" or "{{ params.day }}". */
static bool has_foreign_template(const char *text)
{
    static const char *const roots[] = {"params.", "inputs.", "secrets.", "vars."};
    for (const char *at = strstr(text, "{{"); at != NULL; at = strstr(at + 1, "{{")) {
        const char *name = at + 2 + strspn(at + 2, " ");
        for (size_t i = 0; i < sizeof roots / sizeof *roots; i++)
            if (strncmp(name, roots[i], strlen(roots[i])) == 0)
                return true;
    }
    return false;
}

bool finds_foreign_template(const struct review *review, struct mistake *out)
{
    if (review->shell.is_line)
        return false;
    if (has_foreign_template(json_get_text(review->config, "command"))) {
        buffer_append_string(&out->subject, "{{ ... }} in the command");
        return true;
    }
    if (review->job->is_blind)
        return false;

    const cJSON *variable;
    cJSON_ArrayForEach(variable, json_get(review->config, "env")) {
        if (!cJSON_IsString(variable) || !has_foreign_template(variable->valuestring))
            continue;
        buffer_appendf(&out->subject, "{{ ... }} in the value of %s", variable->string);
        out->remedy = "write `${param:NAME}` for a parameter, and for a secret";
        out->general_fix = "${var:NAME}";
        return true;
    }
    return false;
}
