/* Checks for templates and references that stay plain text, in the options of any executor and in parameters. Such
 * text is right if a shell or a template engine reads it later, so these cases are no proof of a mistake. */
#include <ctype.h>
#include <stdio.h>

#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "lib/base/value_reference.h"
#include "lib/shell/command_uses.h"
#include "model/mistakes/checks.h"
#include "model/references.h"
#include "state/rounds/values.h"
#include "state/sets/sets.h"

/* --- texts that are read again --- */

static bool has_any(const char *text, const char *const *parts)
{
    for (; *parts != NULL; parts++)
        if (strcasestr(text, *parts) != NULL)
            return true;
    return false;
}

bool mistake_names_code(const char *name)
{
    static const char *const parts[] = {"cmd",  "command", "script", "exec",  "hook", "template", "tmpl", "tpl",
                                        "expr", "pattern", "regex",  "query", "fmt",  "format",   NULL};
    return has_any(name, parts);
}

static bool has_evaluation(const cJSON *value)
{
    static const char *const parts[] = {"eval ",  "envsubst", "sh -c", "sh -lc", "sh -ec",  "| sh", "|sh",
                                        "| bash", "|bash",    "ssh ",  "su ",    "crontab", NULL};
    static const char *const copiers[] = {"rsync ", "scp ", NULL}, *const remote_paths[] = {":$", ":\"$", NULL};
    if (cJSON_IsString(value)) {
        const char *text = value->valuestring;
        const bool has_remote_path = has_any(text, copiers) && has_any(text, remote_paths);
        return has_remote_path || has_any(text, parts) || command_is_among(text, " ssh envsubst ");
    }

    const cJSON *word;
    cJSON_ArrayForEach(word, value)
        if (has_evaluation(word)) /* recursion as deep as the parser allows */
            return true;
    return false;
}

bool mistake_evaluates_values(const struct review *review)
{
    return has_evaluation(json_get(review->config, "command")) || has_evaluation(json_get(review->config, "argv")) ||
           has_evaluation(json_get(review->config, "args"));
}

/* --- the texts of the config --- */

struct config_text {
    const char *option;
    const char *name; /* its key in a map such as `env`, or else the option */
    const char *text;
};

typedef bool text_check(const struct review *review, const struct config_text *text, struct mistake *out);

static bool search_value(const struct review *review, const char *option, const cJSON *value, text_check *check,
                         struct mistake *out)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, value)
        if (search_value(review, option, member, check, out)) /* recursion as deep as the parser allows */
            return true;

    if (!cJSON_IsString(value) || strchr(value->valuestring, '{') == NULL)
        return false;
    if (review->needs_proof && mistake_is_stored_option(review, option, value))
        return false;

    const struct config_text text = {option, value->string != NULL ? value->string : option, value->valuestring};
    return check(review, &text, out);
}

/* Stops at the first text that has the mistake, and names its option. */
static bool search_config(const struct review *review, text_check *check, struct mistake *out)
{
    const cJSON *option;
    cJSON_ArrayForEach(option, review->config) {
        if (!search_value(review, option->string, option, check, out))
            continue;
        (void)snprintf(out->field, sizeof out->field, "/config/%.64s", option->string);
        return true;
    }
    return false;
}

static bool may_be_script(const struct config_text *text)
{
    return command_is_among(text->option, " command argv entrypoint args stdin ") || mistake_names_code(text->name);
}

/* --- templates --- */

/* Returns the first "{{" that one of the names follows, or NULL. A name without a final "." or "_" is a whole word. */
static const char *find_template(const char *text, const char *const *names)
{
    for (const char *at = strstr(text, "{{"); at != NULL; at = strstr(at + 1, "{{")) {
        const char *word = at + 2 + strspn(at + 2, " ");
        for (const char *const *name = names; *name != NULL; name++) {
            const size_t size = strlen(*name);
            if (strncmp(word, *name, size) != 0)
                continue;
            if (strchr("._", word[size - 1]) != NULL || script_name_size(word + size) == 0)
                return at;
        }
    }
    return NULL;
}

/* Of GitHub Actions, Argo and Airflow. */
static const char *find_foreign_template(const char *text)
{
    static const char *const names[] = {
        "params.",   "inputs.",   "secrets.",       "vars.",        "var.value.",     "dag_run.", "ds",
        "ds_nodash", "ts_nodash", "execution_date", "logical_date", "data_interval_", NULL};
    static const char *const after_dollar[] = {"env.", "github.", "matrix.", "needs.", "steps.", NULL};

    const char *at = find_template(text, names);
    if (at != NULL)
        return at;
    at = find_template(text, after_dollar);
    return at != NULL && at > text && at[-1] == '$' ? at : NULL;
}

/* Of Chronos. Other templates of Go, such as the {{.Names}} of Docker, are meant as text. */
static const char *find_placeholder(const char *text)
{
    static const char *const names[] = {".ScheduledTime", ".JobID",         ".JobName", ".ExecutionID",
                                        ".Attempt",       ".FencingNumber", NULL};
    return find_template(text, names);
}

/* Whether the template at `at` is the whole text, all that a pair of quotes has, or the value after "=". */
static bool stands_alone(const char *text, const char *at)
{
    const char *end = strstr(at, "}}");
    if (end == NULL)
        return false;

    at -= at > text && at[-1] == '$';
    if (at == text || at[-1] == '=')
        return strchr("\"' ", end[2]) != NULL;
    return strchr("\"'", at[-1]) != NULL && end[2] == at[-1];
}

/* Programs that search for templates, write them, or expand them. */
static bool handles_templates(const char *script)
{
    static const char *const parts[] = {"sed ",  "grep",     "awk ",     "perl ",   "rg ",      "ansible", "salt",
                                        "helm ", "argo ",    "airflow",  "gh ",     "git ",     "j2",      "jinja",
                                        "nomad", "mustache", "templat",  "gomplat", "--format", "render",  "tmpl",
                                        ".tpl",  "replace",  "workflow", NULL};
    return has_any(script, parts);
}

/* Whether the template at `at` is an argument of a program, and no comment, here-document or text for a file. */
static bool is_argument(const struct script *script, const char *at)
{
    for (uint32_t i = 0; i < script->dollar_count; i++)
        if (script->dollars[i] + 1 == at)
            return true; /* The shell stops with "bad substitution". */
    if (handles_templates(script->text))
        return false;

    SCRIPT_EACH_COMMAND(command, script) {
        if (at < command->first->begin || at >= command->end[-1].end)
            continue;

        const struct script_token whole = {.begin = command->first->begin, .end = command->end[-1].end};
        const bool has_target = script_token_has(&whole, ">") || command->end->kind == WORD_PIPE;
        return !(has_target && script_command_is(command, " echo printf "));
    }
    return false;
}

static bool is_certain_template(const struct review *review, const struct config_text *text, const char *at)
{
    const struct script *script = &review->shell.script;
    if (script->state == SCRIPT_VALID && script->text == text->text)
        return is_argument(script, at);
    if (strchr(text->text, '\n') != NULL && strcmp(text->option, "statement") != 0)
        return false;
    if (command_is_among(text->option, " auth env environment headers url password statement "))
        return !mistake_names_code(text->name);
    if (!stands_alone(text->text, at))
        return false;

    const cJSON *word;
    cJSON_ArrayForEach(word, json_get(review->config, text->option))
        if (cJSON_IsString(word) && handles_templates(word->valuestring))
            return false;
    return !handles_templates(text->text) && !command_is_among(text->option, " command stdin ");
}

static bool has_foreign_template(const struct review *review, const struct config_text *text, struct mistake *out)
{
    const bool is_command = strcmp(text->option, "command") == 0;
    if (review->job->is_blind && !is_command)
        return false;

    const char *executor = review->job->spec->executor;
    const char *at = find_foreign_template(text->text);
    const bool is_placeholder = at == NULL && command_is_among(executor, " shell container ");
    if (is_placeholder)
        at = find_placeholder(text->text);
    if (at == NULL)
        return false;

    /* In a body or an input, a template is often the content. */
    const bool gets_advice = command_is_among(text->option, " command env environment ") && !is_placeholder;
    if ((review->needs_proof || !gets_advice) && !is_certain_template(review, text, at))
        return false;

    if (is_command)
        buffer_append_string(&out->subject, "{{ ... }} in the command");
    else
        buffer_appendf(&out->subject, "{{ ... }} in the value of %.40s", text->name);

    if (is_placeholder) {
        out->consequence = "stays text, because this executor has no placeholders";
        out->remedy = "read a variable of the run, such as";
        out->general_fix = "$CHRONOS_SCHEDULED_TIME";
    } else if (find_template(at, (const char *const[]){"params.", "inputs.", "secrets.", "vars.", NULL}) == at) {
        out->remedy = is_command ? NULL : "write `${param:NAME}` for a parameter, and for a secret";
        out->general_fix = is_command ? NULL : "${var:NAME}";
    } else {
        const bool has_variables = command_is_among(executor, " shell container kubernetes ");
        out->remedy = "write `${param:NAME}` for a value, and for the date";
        out->general_fix = has_variables ? "$CHRONOS_SCHEDULED_DATE" : "{{.ScheduledTime}}";
        if (has_variables)
            out->remedy = "for the date of the run, let the command read";
    }
    return true;
}

bool finds_foreign_template(const struct review *review, struct mistake *out)
{
    return !review->shell.is_line && search_config(review, has_foreign_template, out);
}

/* --- references --- */

/* "${date:yyyy/MM}" has the same form, but is the syntax of a logger. */
static bool names_known_store(const char *text, bool needs_path)
{
    for (const char *at = strstr(text, "${"); at != NULL; at = strstr(at + 2, "${")) {
        const bool is_escaped = at > text && at[-1] == '$';
        const size_t size = strncmp(at, "${secret:", 9) == 0 ? strcspn(at, "}") : secret_other_store_size(at);
        if (size > 0 && !is_escaped && (!needs_path || memchr(at, '/', size) != NULL))
            return secret_text_names_other_store(text);
    }
    return false;
}

/* The parser refuses an unknown name itself, unless the job and the jobs before it have no values at all. */
static bool uses_value_without_source(const struct review *review, const char *text)
{
    const bool may_have_source =
        review->job->spec->rules.value_uses.size > 0 || json_get(review->job->input, "changing") != NULL;
    return !may_have_source && value_reference_is_in((struct bytes){text, strlen(text)});
}

static bool has_broken_reference(const struct review *review, const struct config_text *text, struct mistake *out)
{
    /* For bash, "${file:start:3}" and "${op:n}" are parts of a variable. */
    const bool is_script = may_be_script(text);
    if (names_known_store(text->text, is_script)) {
        out->consequence = "names another store of secrets, and stays plain text";
        out->remedy = "let that store write a file and use `${file:/path}`, or write";
    } else if (!is_script && references_has_typo(text->text)) {
        out->remedy = "write `${output:JOB.NAME}` or";
        out->general_fix = "${param:NAME}";
    } else if (!is_script && uses_value_without_source(review, text->text)) {
        out->consequence = "stays plain text, because neither this job nor one before it declares params or outputs";
        mistake_only_explain("declare the value", out);
    } else if (is_script || !secret_text_has_near_miss(text->text)) {
        return false;
    }

    buffer_appendf(&out->subject, "the value of %.40s", text->name);
    return true;
}

bool finds_reference_stays_text(const struct review *review, struct mistake *out)
{
    if (search_config(review, has_broken_reference, out))
        return true;

    for (struct value value = {.name = NULL}; values_next(review->job->spec->rules.params, &value);) {
        const bool has_reference = secret_text_has_reference(value.text) ||
                                   value_reference_is_in((struct bytes){value.text, strlen(value.text)});
        if (!has_reference || mistake_names_code(value.name) || mistake_is_stored_text(review, "params", value.text))
            continue;

        (void)snprintf(out->field, sizeof out->field, "/params/%.64s", value.name);
        out->consequence = "a reference in a default stays plain text";
        mistake_only_explain("put it into the config, for example into env", out);
        return true;
    }
    return false;
}

/* --- defaults and sets --- */

static bool has_unexpanded_value(const struct review *review, struct bytes values, const char *field,
                                 struct mistake *out)
{
    static const char *const shell_forms[] = {"$(date", "`date", "$CHRONOS_", "${CHRONOS_", NULL};

    for (struct value value = {.name = NULL}; values_next(values, &value);) {
        const bool is_placeholder = find_placeholder(value.text) != NULL;
        if (!is_placeholder && !has_any(value.text, shell_forms))
            continue;

        const bool is_read_again =
            mistake_names_code(value.name) || (!is_placeholder && mistake_evaluates_values(review));
        if (review->needs_proof && (is_read_again || mistake_is_stored_text(review, field, value.text)))
            continue;

        (void)snprintf(out->field, sizeof out->field, "/%s", field);
        buffer_appendf(&out->subject, "the %s in %.40s", is_placeholder ? "placeholder" : "shell syntax", value.name);
        mistake_only_explain(is_placeholder ? "put it into the URL or body, or use a CHRONOS_ variable in a command"
                                            : "compute the value in the command",
                             out);
        return true;
    }
    return false;
}

bool finds_value_not_expanded(const struct review *review, struct mistake *out)
{
    const struct job_rules *rules = &review->job->spec->rules;
    if (has_unexpanded_value(review, rules->params, "params", out))
        return true;

    for (struct value_set set = {.key = 0}; sets_next(rules->sets, &set);)
        if (has_unexpanded_value(review, set.values, "each", out))
            return true;
    return false;
}
