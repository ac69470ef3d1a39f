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

/* --- values of the run --- */

static bool begins_with(const char *text, const char *begin)
{
    return strncmp(text, begin, strlen(begin)) == 0;
}

const char *mistake_find_run_value(const char *text)
{
    for (const char *at = strpbrk(text, "$`"); at != NULL; at = strpbrk(at + 1, "$`")) {
        const bool is_date = begins_with(at, "$(date") || begins_with(at, "`date");
        const bool is_variable = begins_with(at, "$CHRONOS_") || begins_with(at, "${CHRONOS_");
        if ((is_date || is_variable) && (at == text || at[-1] != '$'))
            return at;
    }
    return NULL;
}

const char *mistake_placeholder_for(const char *run_value)
{
    static const char *const pairs[][2] = {{"date", "{{.ScheduledTime}}"},
                                           {"CHRONOS_SCHEDULED_", "{{.ScheduledTime}}"},
                                           {"CHRONOS_PARAM_", "${param:NAME}"},
                                           {"CHRONOS_JOB_NAME", "{{.JobName}}"},
                                           {"CHRONOS_JOB_ID", "{{.JobID}}"},
                                           {"CHRONOS_EXECUTION_ID", "{{.ExecutionID}}"},
                                           {"CHRONOS_ATTEMPT", "{{.Attempt}}"},
                                           {"CHRONOS_FENCING_NUMBER", "{{.FencingNumber}}"},
                                           {"CHRONOS_ORIGINAL_DATE", "{{.OriginalDate}}"},
                                           {"CHRONOS_ORIGINAL_TIME", "{{.OriginalTime}}"},
                                           {"CHRONOS_PREVIOUS_DATE", "{{.PreviousDate}}"},
                                           {"CHRONOS_PREVIOUS_TIME", "{{.PreviousTime}}"}};

    const char *name = run_value + strspn(run_value, "$`({");
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++)
        if (begins_with(name, pairs[i][0]))
            return pairs[i][1];
    return NULL;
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

static bool is_mail_text(const struct review *review, const char *option)
{
    return strcmp(review->job->spec->executor, "smtp") == 0 && command_is_among(option, " subject body ");
}

/* --- templates --- */

/* Returns the first "{{" that one of the names follows, or NULL. A name without a final ".", "_" or "[" is a whole
 * word. */
static const char *find_template(const char *text, const char *const *names)
{
    for (const char *at = strstr(text, "{{"); at != NULL; at = strstr(at + 1, "{{")) {
        const char *word = at + 2 + strspn(at + 2, " ");
        for (const char *const *name = names; *name != NULL; name++) {
            const size_t size = strlen(*name);
            if (strncmp(word, *name, size) != 0)
                continue;
            if (strchr("._[", word[size - 1]) != NULL || script_name_size(word + size) == 0)
                return at;
        }
    }
    return NULL;
}

#define DATE_NAMES "ds", "ds_nodash", "ts_nodash", "execution_date", "logical_date", "data_interval_"

/* Of GitHub Actions, Argo and Airflow. */
static const char *find_foreign_template(const char *text)
{
    static const char *const names[] = {"params.", "inputs.",  "secrets.", "vars.",    "var.value.", "params[",
                                        "inputs[", "secrets[", "vars[",    "dag_run.", DATE_NAMES,   NULL};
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
    static const char *const names[] = {
        ".ScheduledTime", ".JobID",        ".JobName",      ".ExecutionID",  ".Attempt", ".FencingNumber",
        ".OriginalDate",  ".OriginalTime", ".PreviousDate", ".PreviousTime", NULL};
    return find_template(text, names);
}

/* Such as {{.Date}}. The executor for webhooks refuses these itself. */
static const char *find_unknown_placeholder(const char *text)
{
    static const char *const any[] = {".", NULL};
    for (const char *at = find_template(text, any); at != NULL; at = find_template(at + 2, any)) {
        const char *name = strchr(at, '.') + 1;
        if (script_name_size(name) > 0 && !begins_with(name, "Event") && find_placeholder(at) != at)
            return at;
    }
    return NULL;
}

static bool is_in_comment(const struct script *script, const char *at)
{
    const char *mark = at;
    while (mark > script->text && *mark != '#' && *mark != '\n')
        mark--;
    if (*mark != '#')
        return false;

    for (const struct script_token *token = script->tokens; token->kind != WORD_END && token->begin <= at; token++)
        if (at < token->end && (token->kind == WORD_PLAIN || script_is_redirection(token)))
            return false;
    return true;
}

static bool is_script(const struct review *review, const struct config_text *text)
{
    return review->shell.script.state == SCRIPT_VALID && review->shell.script.text == text->text;
}

static const char *find_outside_comments(const struct review *review, const struct config_text *text,
                                         const char *(*find)(const char *))
{
    const char *at = find(text->text);
    while (at != NULL && is_script(review, text) && is_in_comment(&review->shell.script, at))
        at = find(at + strcspn(at, "\n"));
    return at;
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
    static const char *const parts[] = {
        "sed ",     "grep",   "awk ", "perl ", "rg ",     "ansible",  "salt",       "helm ",        "argo ",
        "airflow",  "gh ",    "git ", "j2",    "jinja",   "nomad",    "mustache",   "templat",      "gomplat",
        "--format", "render", "tmpl", ".tpl",  "replace", "workflow", "chronosctl", "/api/v1/jobs", NULL};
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
    if (is_script(review, text))
        return is_argument(&review->shell.script, at);
    if (is_mail_text(review, text->option))
        return !handles_templates(text->text);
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

/* A receiver such as Elasticsearch expands {{params.q}} itself. */
static bool may_be_for_receiver(const struct review *review, const struct config_text *text, const char *at)
{
    static const char *const names[] = {"params.", "inputs.", "vars.", "params[", "inputs[", "vars[", NULL};
    if (!command_is_among(text->option, " body payload ") || is_mail_text(review, text->option))
        return false;

    const bool has_dollar = at > text->text && at[-1] == '$';
    return !has_dollar && review->job->spec->rules.param_names.size == 0 && find_template(at, names) == at;
}

static void advise_on_template(const struct review *review, const struct config_text *text, const char *at,
                               struct mistake *out)
{
    const bool is_date = find_template(at, (const char *const[]){DATE_NAMES, "dag_run.logical_date", NULL}) == at;
    const bool is_command = strcmp(text->option, "command") == 0 || is_script(review, text);
    const bool is_argv = !is_command && strcmp(text->option, "argv") == 0;

    if (is_date && command_is_among(review->job->spec->executor, " shell container kubernetes ")) {
        out->remedy = is_argv ? "use command in place of argv, and for the date of the run write"
                              : "for the date of the run, let the command read";
        out->general_fix = "$CHRONOS_SCHEDULED_DATE";
    } else if (is_date) {
        out->remedy = "write `${param:NAME}` for a value, and for the date";
        out->general_fix = "{{.ScheduledTime}}";
    } else if (is_argv) {
        out->remedy = "use command in place of argv, put a secret into env, and for a parameter write";
    } else if (is_mail_text(review, text->option)) {
        out->remedy = "for a parameter, write";
        out->general_fix = "${param:NAME}";
    } else if (!is_command) {
        out->remedy = "write `${param:NAME}` for a parameter, and for a variable or secret";
        out->general_fix = "${var:NAME}";
    }
}

static bool has_foreign_template(const struct review *review, const struct config_text *text, struct mistake *out)
{
    const bool is_command = strcmp(text->option, "command") == 0;
    if (review->job->is_blind && !is_command)
        return false;

    const char *executor = review->job->spec->executor;
    const bool is_mail = is_mail_text(review, text->option);
    const char *at = find_outside_comments(review, text, find_foreign_template);
    const bool is_placeholder = at == NULL && (is_mail || command_is_among(executor, " shell container "));
    if (is_placeholder)
        at = find_outside_comments(review, text, is_mail ? find_unknown_placeholder : find_placeholder);
    if (at == NULL || (review->needs_proof && may_be_for_receiver(review, text, at)))
        return false;

    /* In a body or an input, a template is often the content. */
    const bool gets_advice =
        is_mail || (command_is_among(text->option, " command env environment ") && !is_placeholder);
    if ((review->needs_proof || !gets_advice) && !is_certain_template(review, text, at))
        return false;

    if (is_command)
        buffer_append_string(&out->subject, "{{ ... }} in the command");
    else
        buffer_appendf(&out->subject, "{{ ... }} in the value of %.40s", text->name);

    if (is_placeholder && is_mail) {
        out->consequence = "is no placeholder of Chronos, and stays text";
        out->remedy = "write `${param:NAME}` for a value, or a placeholder such as";
        out->general_fix = "{{.ScheduledTime}}";
    } else if (is_placeholder) {
        const bool is_argv = strcmp(text->option, "argv") == 0 && !is_script(review, text);
        out->consequence = "stays text, because this executor has no placeholders";
        out->remedy = is_argv ? "use command in place of argv, and read a variable of the run, such as"
                              : "read a variable of the run, such as";
        out->general_fix = "$CHRONOS_SCHEDULED_TIME";
    } else {
        advise_on_template(review, text, at, out);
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
        const bool is_secret = begins_with(at, "${secret:") || begins_with(at, "${secrets:");
        const size_t size = is_secret ? strcspn(at, "}") : secret_other_store_size(at);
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

/* Whether a text that begins like a reference of this kind is none. */
static bool has_bad_name(const char *text, const char *begin)
{
    for (const char *at = strstr(text, begin); at != NULL; at = strstr(at + 1, begin))
        if (secret_reference_size(at) == 0 && (at == text || at[-1] != '$'))
            return true;
    return false;
}

static bool has_broken_reference(const struct review *review, const struct config_text *text, struct mistake *out)
{
    /* For bash, "${file:start:3}" and "${op:n}" are parts of a variable. */
    const bool is_code = may_be_script(text);
    if (names_known_store(text->text, is_code)) {
        out->consequence = "names another store of secrets, and stays plain text";
        out->remedy = "let that store write a file and use `${file:/path}`, or write";
    } else if (!is_code && references_has_typo(text->text)) {
        out->remedy = "write `${output:JOB.NAME}` or";
        out->general_fix = "${param:NAME}";
    } else if (!is_code && uses_value_without_source(review, text->text)) {
        out->consequence = "stays plain text, because neither this job nor one before it declares params or outputs";
        mistake_only_explain("declare the value", out);
    } else if (is_code || !secret_text_has_near_miss(text->text)) {
        return false;
    } else if (has_bad_name(text->text, "${file:")) {
        out->remedy = "write an absolute path, as in";
        out->general_fix = "${file:/path}";
    } else if (!has_bad_name(text->text, "${var:") && !has_bad_name(text->text, "${env:")) {
        out->remedy = "begin it with exactly var:, env: or file:, as in";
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

/* --- defaults, sets and e-mail --- */

static bool has_unexpanded_value(const struct review *review, struct bytes values, const char *field,
                                 struct mistake *out)
{
    for (struct value value = {.name = NULL}; values_next(values, &value);) {
        const bool is_placeholder = find_placeholder(value.text) != NULL;
        if (!is_placeholder && mistake_find_run_value(value.text) == NULL)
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

/* A body can quote a command for its reader, so only the subject gives proof. */
static bool has_unexpanded_mail_text(const struct review *review, const char *option, struct mistake *out)
{
    if (!is_mail_text(review, option) || review->job->is_blind)
        return false;
    const char *at = mistake_find_run_value(json_get_text(review->config, option));
    if (at == NULL)
        return false;
    if (review->needs_proof &&
        (strcmp(option, "body") == 0 || mistake_is_stored_option(review, option, json_get(review->config, option))))
        return false;

    (void)snprintf(out->field, sizeof out->field, "/config/%s", option);
    buffer_appendf(&out->subject, "$NAME or $(...) in the %s", option);
    out->consequence = "is sent as it is written, because no shell expands it";
    out->remedy = "use a placeholder or a parameter, as in";
    const char *placeholder = mistake_placeholder_for(at);
    out->general_fix = placeholder != NULL ? placeholder : "{{.JobName}}";
    return true;
}

bool finds_value_not_expanded(const struct review *review, struct mistake *out)
{
    const struct job_rules *rules = &review->job->spec->rules;
    if (has_unexpanded_value(review, rules->params, "params", out))
        return true;

    for (struct value_set set = {.key = 0}; sets_next(rules->sets, &set);)
        if (has_unexpanded_value(review, set.values, "each", out))
            return true;
    return has_unexpanded_mail_text(review, "subject", out) || has_unexpanded_mail_text(review, "body", out);
}
