/* A run connects only to a host for which its job has a key. So a job whose host is a parameter must name the host of
 * each key: whoever triggers it can then send the command and its secrets to no other machine. */
#include "model/ssh_job.h"

#include <stdarg.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/jobs/ssh_target.h"
#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "lib/base/value_reference.h"
#include "model/hosts.h"
#include "model/values.h"
#include "state/jobs/selection.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"
#include "state/sets/sets.h"

enum { SSH_LEVEL = 10 }; /* An older leader would not wait for the end of a remote command. */

struct checking {
    const cJSON *config;
    plugin_problem_report report;
    void *arg;
};

bool executor_is_own_ssh(const struct plugin_component *executor)
{
    return executor != NULL && strcmp(executor->plugin_name, SSH_PLUGIN) == 0;
}

bool ssh_config_adapt(cJSON *config)
{
    const cJSON *list = json_get(config, "host_key"), *line;
    if (!cJSON_IsArray(list))
        return true;

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    cJSON_ArrayForEach(line, list) {
        if (!cJSON_IsString(line))
            return true; /* The schema refuses it. */
        buffer_appendf(&text, "%s%s", line != list->child ? "\n" : "", line->valuestring);
    }
    if (text.failed != STATUS_OK || text.size == 0)
        return text.failed != STATUS_NO_MEMORY;

    cJSON_DeleteItemFromObjectCaseSensitive(config, "host_key");
    return cJSON_AddStringToObject(config, "host_key", text.data) != NULL;
}

static void refuse(const struct checking *c, const char *field, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void refuse(const struct checking *c, const char *field, const char *format, ...)
{
    char message[ERROR_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments); /* a longer one is cut */
    va_end(arguments);
    c->report(c->arg, field, message);
}

/* --- hosts and their keys --- */

/* Returns false if it has refused a line. */
static bool check_key_lines(const struct checking *c, bool needs_hosts)
{
    struct ssh_host_key key;
    for (const char *at = json_get_text(c->config, "host_key"); ssh_host_key_next(&at, &key);) {
        if (!key.is_valid) {
            refuse(c, "/host_key", "each line must be [HOST] TYPE KEY, as from: ssh-keyscan HOST");
            return false;
        }
        if (needs_hosts && key.hosts.size == 0) {
            refuse(c, "/host_key", "each line must begin with its host, because host has a parameter");
            return false;
        }
    }
    return true;
}

/* Returns false if it has refused the host. */
static bool check_host(const struct checking *c, const char *host)
{
    if (!ssh_name_is_valid(host)) {
        refuse(c, "/host", SSH_NAME_RULE);
        return false;
    }

    const char *at = json_get_text(c->config, "host_key");
    if (secret_text_has_reference(at))
        return true; /* Only the run knows these keys. */
    for (struct ssh_host_key key; ssh_host_key_next(&at, &key);)
        if (key.hosts.size == 0 || ssh_host_key_names(&key, host))
            return true;

    refuse(c, "/host_key", "has no key for %.64s; add a line from: ssh-keyscan %.64s", host, host);
    return false;
}

/* Checks the host that the option `host` gives with this value in place of `reference`. */
static bool check_value(const struct checking *c, const struct value_reference *reference, const char *value)
{
    const char *text = json_get_text(c->config, "host"), *begin = reference->whole.data;
    char host[SSH_NAME_MAX + 2]; /* a longer one is cut, and still too long */
    (void)snprintf(host, sizeof host, "%.*s%s%s", (int)(begin - text), text, value, begin + reference->whole.size);
    return check_host(c, host);
}

static void check_choices(const struct checking *c, const struct value_reference *reference, const cJSON *choices)
{
    const cJSON *choice;
    cJSON_ArrayForEach(choice, choices) {
        auto_free char *number = cJSON_IsNumber(choice) ? cJSON_PrintUnformatted(choice) : NULL;
        const char *value = cJSON_IsString(choice) ? choice->valuestring : number;
        if (!check_value(c, reference, value != NULL ? value : ""))
            return;
    }
}

static void check_parameter(const struct checking *c, const struct fields *document, const struct job_rules *rules,
                            const struct value_reference *reference)
{
    char name[VALUE_REFERENCE_NAME_MAX + 1];
    (void)snprintf(name, sizeof name, "%.*s", (int)reference->name.size, (const char *)reference->name.data);
    const cJSON *choices = json_get_given(json_get(field_get(document, "params"), name), "choices");
    if (choices != NULL) {
        check_choices(c, reference, choices);
        return;
    }

    const struct bytes sets = rules->fans_out ? rules->list : rules->sets;
    bool is_listed = sets.size > 0;
    for (struct value_set set = {.key = 0}; is_listed && sets_next(sets, &set);) {
        struct value value;
        is_listed = values_find(set.values, name, &value) || values_find(rules->params, name, &value);
        if (is_listed && !check_value(c, reference, value.text))
            return;
    }
    if (!is_listed)
        refuse(c, "/host",
               "the job must list the hosts; give the parameter \"%s\" choices, or a value in each set of each", name);
}

static void check_hosts(const struct checking *c, const struct fields *document, const struct job_rules *rules)
{
    const char *host = json_get_text(c->config, "host");
    const bool has_stored_keys = secret_text_has_reference(json_get_text(c->config, "host_key"));
    struct bytes rest = {host, strlen(host)};
    struct value_reference reference;
    if (!value_reference_next(&rest, &reference)) {
        const bool has_valid_keys = has_stored_keys || check_key_lines(c, false);
        if (has_valid_keys && !secret_text_has_reference(host))
            (void)check_host(c, host);
        return;
    }

    const bool has_other_reference = value_reference_is_in(rest) || secret_text_has_reference(host);
    if (reference.job.size > 0 || has_other_reference)
        refuse(c, "/host", "can have one parameter, and then no other reference; an output cannot choose the host");
    else if (has_stored_keys)
        refuse(c, "/host_key", "must list the keys in the job itself, because host has a parameter");
    else if (check_key_lines(c, true))
        check_parameter(c, document, rules, &reference);
}

/* --- other options --- */

/* A variable that is missing has its own error. */
static bool is_plain_variable(const struct job_defaults *defaults, const char *reference)
{
    const struct secret_piece piece = secret_next(&reference);
    if (defaults->state == NULL || strcmp(piece.reference, "var") != 0)
        return false;

    auto_free char *name = strndup(piece.text, piece.size);
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct error ignored; /* variables_read reports it */
    if (name == NULL || state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return false;

    struct resource_row row;
    if (state_get_resource(&view, RESOURCE_VARIABLE, name, &row, &ignored) != STATUS_OK)
        return false;
    return !texts_equal(document_member(row.document, "secret"), (struct bytes){"true", strlen("true")});
}

static void check_key(const struct checking *c, const struct job_defaults *defaults)
{
    const char *key = json_get_text(c->config, "key");
    if (!secret_text_is_reference(key) || is_plain_variable(defaults, key))
        refuse(c, "/key",
               "would be stored unencrypted; store it with \"chronosctl variable set NAME --secret <FILE\", and write "
               "${var:NAME}");
}

static void check_command(const struct checking *c)
{
    const char *command = string_without_mark(json_get_text(c->config, "command"));
    if (command[strspn(command, " \t\r\n")] == '\0')
        refuse(c, "/command", "is empty");
    else if (strncmp(command, "#!", 2) == 0)
        refuse(c, "/command",
               "cannot begin with \"#!\", because no file is written on the other machine; remove that line, or call "
               "the interpreter, as in python3 - <<'END'");
    else if (secret_text_has_reference(command))
        refuse(c, "/command",
               "a secret here would be visible in the process list; put it into env, as {\"TOKEN\": \"${var:NAME}\"}, "
               "and use $TOKEN; the text itself is written $${...}");
}

/* Each executor that is a program has these options, but they apply to that program on the node. */
static void check_limits(const struct checking *c)
{
    if (cJSON_GetArraySize(json_get(c->config, "limits")) > 0)
        refuse(c, "/limits", "do not reach the other machine; call ulimit in the command, as in: ulimit -n 1024");
}

static void check_names(const struct checking *c)
{
    const char *user = json_get_string(c->config, "user");
    if (user != NULL && !secret_text_has_reference(user) && !ssh_name_is_valid(user))
        refuse(c, "/user", SSH_NAME_RULE);

    const cJSON *variable;
    cJSON_ArrayForEach(variable, json_get(c->config, "env"))
        if (!ssh_variable_is_valid(variable->string))
            refuse(c, "/env", "\"%.64s\" cannot be the name of a variable", variable->string);
}

void ssh_job_check(const struct fields *document, const struct job_defaults *defaults, const struct job_document *job,
                   plugin_problem_report report, void *arg)
{
    if (defaults->feature_level < SSH_LEVEL)
        field_refuse(document, "executor", NEEDS_LEVEL, (unsigned)SSH_LEVEL);
    if (job_has_hosts(document->object))
        field_refuse(document, "executor", "\"" SSH_EXECUTOR "\" does not run on hosts; remove placement.hosts");
    if (job->values.outputs.size > 0)
        field_refuse(document, "outputs", "the executor \"" SSH_EXECUTOR "\" gives none");
    if (cJSON_IsTrue(field_get(document, "observe_guards")))
        field_refuse(document, "observe_guards", "does not see into a remote command; use skip_exit_codes");

    const struct checking c = {.config = json_get(document->object, "config"), .report = report, .arg = arg};
    check_hosts(&c, document, &job->spec.rules);
    check_key(&c, defaults);
    check_command(&c);
    check_limits(&c);
    check_names(&c);
}
