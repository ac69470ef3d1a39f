/* Checks for scripts that read a parameter under a name that Chronos does not set. */
#include <ctype.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/shell/calls.h"
#include "model/mistakes/checks.h"
#include "state/rows/members.h"

#define PREFIX "CHRONOS_PARAM_"

enum {
    VARIABLE_SIZE = sizeof PREFIX + 64,
    READS_JUDGED_MAX = 64, /* each one may need a search of the pipeline, and one of the script */
    USES_JUDGED_MAX = 64,  /* a name that occurs more often counts as set */
    STATEMENT_BYTES_MAX = 80,
    INNER_SCRIPTS_MAX = 16,
};

/* The script of the job, or one that it gives to another shell, as in `sh -c 'SCRIPT'`. */
struct scope {
    const struct script *script;
    const struct scope *outer; /* NULL: it is the script of the job */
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

static bool script_sets(const char *text, const char *name)
{
    int uses = 0;
    for (const char *at = strstr(text, name); at != NULL; at = strstr(at + 1, name))
        if (++uses > USES_JUDGED_MAX || sets_variable_at(text, at, strlen(name)))
            return true;
    return false;
}

static bool is_set(const struct review *review, const struct scope *scope, const char *name)
{
    for (; scope != NULL; scope = scope->outer)
        if (script_sets(scope->script->text, name))
            return true;
    return json_get(json_get(review->config, "env"), name) != NULL || mistake_is_always_set(name);
}

static bool loads_files(const struct scope *scope)
{
    for (; scope != NULL; scope = scope->outer)
        if (script_runs(scope->script, " . source eval "))
            return true;
    return false;
}

/* --- the variables that a script reads --- */

/* Judges the variable that is read at `dollar`, and fills in all but the place of its mistake. */
typedef bool read_check(const struct review *review, const struct scope *scope, const char *dollar,
                        struct mistake *out);

struct search {
    const struct review *review;
    read_check *check;
    int reads, inner_scripts; /* so far */
};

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

/* Whether the check finds its mistake in the script, or in an inner one. */
static bool search_reads(struct search *search, const struct scope *scope, struct mistake *out)
{
    const struct script *script = scope->script;
    for (uint32_t i = 0; i < script->dollar_count && search->reads < READS_JUDGED_MAX; i++) {
        search->reads++;
        if (search->check(search->review, scope, script->dollars[i], out)) {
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
        if (inner.state == SCRIPT_VALID && search_reads(search, &(struct scope){&inner, scope}, out)) {
            out->at = word->begin;
            return true;
        }
    }
    return false;
}

static bool check_reads(const struct review *review, read_check *check, struct mistake *out)
{
    struct search search = {.review = review, .check = check};
    return search_reads(&search, &(struct scope){.script = &review->shell.script}, out);
}

/* --- the checks --- */

/* Returns the parameter that the author means with this variable, although the variable is empty; or NULL. */
static const char *find_meant_parameter(const struct review *review, const struct scope *scope, const char *variable)
{
    const bool is_remote = review->shell.place == SCRIPT_BEHIND_SSH;
    if (has_prefix(variable)) {
        const char *name = variable + strlen(PREFIX);
        const bool is_empty = has_small_letters(name) || is_remote;
        return is_empty && mistake_has_parameter(review, name) == MISTAKES_YES ? name : NULL;
    }

    /* A file that the script loads may well turn the parameter into a variable in capitals. */
    const bool may_be_loaded = !has_small_letters(variable) && loads_files(scope);
    if (may_be_loaded || mistake_has_parameter(review, variable) != MISTAKES_YES)
        return NULL;
    return is_set(review, scope, variable) ? NULL : variable;
}

static bool reads_parameter_by_name(const struct review *review, const struct scope *scope, const char *dollar,
                                    struct mistake *out)
{
    char variable[VARIABLE_SIZE];
    if (!read_name(dollar, variable))
        return false;
    const char *parameter = find_meant_parameter(review, scope, variable);
    if (parameter == NULL)
        return false;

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

bool finds_parameter_by_name(const struct review *review, struct mistake *out)
{
    return !review->shell.is_expanded_locally && check_reads(review, reads_parameter_by_name, out);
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

static bool reads_unknown_parameter(const struct review *review, const struct scope *scope, const char *dollar,
                                    struct mistake *out)
{
    (void)scope;
    char variable[VARIABLE_SIZE];
    if (!read_name(dollar, variable) || !has_prefix(variable))
        return false;

    const char *name = variable + strlen(PREFIX);
    const char *after = strstr(dollar, variable) + strlen(variable);
    const bool has_default = dollar[1] == '{' && *after != '}';
    if (has_default || mistake_has_parameter(review, name) != MISTAKES_NO)
        return false;
    if (json_get(json_get(review->config, "env"), variable) != NULL)
        return false;

    buffer_appendf(&out->subject, "$%s", variable);
    advise_declared_name(review, name, out);
    return true;
}

bool finds_unknown_parameter(const struct review *review, struct mistake *out)
{
    return check_reads(review, reads_unknown_parameter, out);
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
