#include "model/document.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/attempt/unit.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json_get.h"
#include "lib/base/lookalike.h"
#include "lib/base/names.h"
#include "lib/base/scalar.h"
#include "lib/base/text/synonyms.h"
#include "lib/plugin/absence.h"
#include "lib/plugin/descriptions.h"
#include "model/advice.h"
#include "model/autonomous.h"
#include "model/bounds.h"
#include "model/command_text.h"
#include "model/config_warnings.h"
#include "model/counting.h"
#include "model/each/only_new.h"
#include "model/each/sets.h"
#include "model/effects/conditions.h"
#include "model/effects/unused.h"
#include "model/expect.h"
#include "model/deadline.h"
#include "model/describe/defaults.h"
#include "model/describe/earlier_defaults.h"
#include "model/describe/implied.h"
#include "model/fields.h"
#include "model/hook/fields.h"
#include "model/hosts.h"
#include "model/dependencies.h"
#include "model/mistakes/mistakes.h"
#include "model/ping.h"
#include "model/pipeline.h"
#include "model/references.h"
#include "model/rules.h"
#include "model/schedule.h"
#include "model/short_forms.h"
#include "model/ssh_job.h"
#include "model/start_when.h"
#include "model/step_zone.h"
#include "model/tags.h"
#include "model/values.h"
#include "model/variables.h"
#include "model/watched/fields.h"
#include "lib/options/value_places.h"
#include "model/each/steps.h"
#include "model/questions.h"
#include "state/level.h"
#include "state/nodes/match.h"
#include "state/rounds/holds.h"

enum {
    SHORTHANDS_MAX = 64,
    QUOTED_MAX = 60,
    USUAL_SIZE = 1000,
    LISTED_MAX = 300,
};

/* Common shorthands; a plugin that is not loaded cannot name its own. */
static const struct shorthand {
    const char *key, *executor;
} own_shorthands[] = {{"command", "shell"}, {"webhook", "http"}};
enum { OWN_SHORTHANDS = sizeof own_shorthands / sizeof own_shorthands[0] };

/* --- one document --- */

struct parsing {
    struct fields fields;   /* of the whole document */
    struct json_writer out; /* writes the normalised text while the fields are read */
    cJSON *input;
    cJSON *own_config; /* created for a shorthand or a missing config; freed at the end */
    struct job_short form;
    const struct plugin_component *meant; /* if the job names no executor: the one that has the option `hint` */
    const char *hint;
    const cJSON *config; /* the accepted config */
    const cJSON *stored;
    const struct job_defaults *defaults;
    struct job_document *job;
    struct schedule *schedule; /* NULL: it was refused */
    enum status code;
    bool no_memory;
};

/* Skips the text if the job is refused: writing a large one takes long. */
static void write_tree(struct parsing *p, const char *key, const cJSON *value)
{
    if (p->fields.errors->count > 0)
        return;
    json_key(&p->out, key);
    json_tree(&p->out, value);
}

static bool is_word(const char *text, const char *const *words)
{
    while (*words != NULL && strcmp(text, *words) != 0)
        words++;
    return *words != NULL;
}

static bool is_name_char(char c)
{
    bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    return is_letter || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

static bool check_name(const struct fields *fields, const char *name)
{
    size_t size = strlen(name), at = 0;
    if (size < 1 || size > JOB_NAME_MAX) {
        field_refuse(fields, "name", "must have 1 to %d bytes", JOB_NAME_MAX);
        return false;
    }
    while (at < size && is_name_char(name[at]))
        at++;
    if (at < size) {
        size_t step = utf8_sequence_size(name + at, size - at);
        bool control = (unsigned char)name[at] < 0x20 || name[at] == 0x7f;
        if (control || step == 0)
            field_refuse(fields, "name", "holds a control character; use letters, digits, \".\", \"_\" and \"-\"");
        else
            field_refuse(fields, "name", "\"%.*s\" is not allowed; use letters, digits, \".\", \"_\" and \"-\"",
                         (int)step, name + at);
        return false;
    }
    if (name[0] == '.' || name[0] == '-') {
        field_refuse(fields, "name", "must begin with a letter, a digit or \"_\"");
        return false;
    }
    if (strncmp(name, JOB_ID_PREFIX, strlen(JOB_ID_PREFIX)) == 0 ||
        strncmp(name, EXECUTION_ID_PREFIX, strlen(EXECUTION_ID_PREFIX)) == 0) {
        field_refuse(fields, "name",
                     "must not begin with \"" JOB_ID_PREFIX "\" or \"" EXECUTION_ID_PREFIX "\", as ids do");
        return false;
    }
    return true;
}

static void read_identity(struct parsing *p)
{
    const char *name = field_string(&p->fields, "name", NULL);
    const char *description = field_string(&p->fields, "description", "");
    if (name == NULL && field_get(&p->fields, "name") == NULL)
        field_refuse(&p->fields, "name", "is required");
    if (name != NULL && check_name(&p->fields, name))
        memcpy(p->job->spec.name, name, strlen(name) + 1);
    if (strlen(description) > JOB_DESCRIPTION_MAX)
        field_refuse(&p->fields, "description", "is longer than %d bytes", JOB_DESCRIPTION_MAX);
    p->job->spec.enabled = field_bool(&p->fields, "enabled", true);
    json_member_string(&p->out, "name", name != NULL ? name : "");
    watched_read(&p->fields, p->stored, p->defaults, p->job, &p->out);
    json_member_string(&p->out, "description", description);
}

/* A job whose @at has passed must still accept changes of other fields. */
static bool is_schedule_unchanged(const struct parsing *p, const struct schedule_fields *from)
{
    const cJSON *zone = json_get(p->stored, "timezone");
    return p->stored != NULL && cJSON_IsString(zone) && strcmp(zone->valuestring, from->timezone) == 0 &&
           cJSON_Compare(json_get(p->stored, "schedule"), json_get(p->input, "schedule"), true);
}

/* rules_read reports its errors. */
static int64_t peek_start(const struct parsing *p)
{
    const cJSON *start = field_get(&p->fields, "start_at");
    struct error ignored;
    int64_t ms = 0;
    if (!cJSON_IsString(start) ||
        time_parse(start->valuestring, strlen(start->valuestring), &ms, &ignored) != STATUS_OK)
        return 0;
    return ms > 0 ? ms : 0;
}

static void read_when(struct parsing *p)
{
    struct job_spec *spec = &p->job->spec;
    struct schedule_fields from;
    uint32_t before = p->fields.errors->count;
    schedule_fields_read(&p->fields, p->defaults->settings->timezone, &from);
    from.start_ms = peek_start(p);
    from.options.allows_reboot = field_get(&p->fields, "autonomous") != NULL; /* autonomous_read checks its value */
    p->schedule = schedule_fields_compile(&p->fields, &from, p->defaults, !is_schedule_unchanged(p, &from));
    if (p->schedule != NULL)
        schedule_warn(p->schedule, &from, p->defaults->now_ms, &p->job->warnings);
    if (p->fields.errors->count != before)
        return;
    memcpy(spec->timezone, from.timezone, strlen(from.timezone) + 1);
    spec->dst_gap = (uint8_t)from.options.dst_gap;
    spec->dst_overlap = (uint8_t)from.options.dst_overlap;
    spec->day_match = (uint8_t)from.options.day_match;
    spec->schedule_count = from.count;
    memcpy(spec->schedules, from.texts, sizeof spec->schedules);
    if (field_get(&p->fields, "schedule") != NULL)
        write_tree(p, "schedule", field_get(&p->fields, "schedule"));
    else
        json_member_string(&p->out, "schedule", spec->schedules[0]);
    step_zone_write(&p->fields, p->stored, p->defaults, spec, &p->out);
    json_member_string(&p->out, "dst_gap", job_field_word("dst_gap", spec->dst_gap));
    json_member_string(&p->out, "dst_overlap", job_field_word("dst_overlap", spec->dst_overlap));
    json_member_string(&p->out, "day_match", job_field_word("day_match", spec->day_match));
}

/* --- executor and config --- */

/* Also true while the executor does not work: its check then says why. */
static bool is_offered(const struct job_defaults *defaults, const struct plugin_component *component)
{
    if (defaults->takes_described && plugin_is_only_described(component))
        return true;

    char ignored[RUN_ERROR_MAX + 1];
    return defaults->runner == NULL || is_unit_component(component) ||
           runner_questions(defaults->runner)->health(defaults->runner, component->id, ignored) != NULL;
}

static void list_executors(const struct job_defaults *defaults, char out[LISTED_MAX])
{
    struct names names;
    names_init(&names);
    for (size_t i = 0; i < plugin_component_count(defaults->registry); i++) {
        const struct plugin_component *component = plugin_component_at(defaults->registry, i);
        if (component->kind == CHRONOS_KIND_EXECUTOR && is_offered(defaults, component))
            names_add(&names, component->id, strlen(component->id));
    }
    names_list(&names, ", ", out, LISTED_MAX);
}

/* Adds a config to a job that has none. NULL: out of memory. */
static cJSON *make_config(struct parsing *p)
{
    cJSON_Delete(p->own_config);
    p->own_config = cJSON_CreateObject();
    p->no_memory |= p->own_config == NULL;
    return p->own_config;
}

/* The list of known executors helps only if the name may be mistyped. */
static void refuse_executor_of_node(struct parsing *p, const char *key, const char *name, const char *known)
{
    char advice[PLUGIN_ADVICE_SIZE];
    const enum plugin_absence absence = plugin_explain_absence(p->defaults->registry, name, advice);
    const bool may_be_mistyped = absence == PLUGIN_NOT_AN_ID || absence == PLUGIN_NOT_INSTALLED;
    const char *other_way = "; or start a node that has it";
    if (job_has_hosts(p->input))
        other_way = "; a job on hosts needs it on a node too";
    if (absence == PLUGIN_NOT_AN_ID)
        other_way = "";

    field_refuse(&p->fields, key, "this node does not have the executor \"%.*s\"%s%s; %s%s",
                 (int)utf8_cut(name, strlen(name), QUOTED_MAX), name, may_be_mistyped ? "; known: " : "",
                 may_be_mistyped ? known : "", advice, other_way);
}

static void refuse_absent_executor(struct parsing *p, const char *key, const char *name)
{
    char known[LISTED_MAX];
    const int size = (int)utf8_cut(name, strlen(name), QUOTED_MAX);
    list_executors(p->defaults, known);
    if (p->defaults->files != NULL)
        field_refuse(
            &p->fields, key,
            "\"%.*s\" is no bundled executor; known: %s; name a plugin with --executor, or its file with --plugin",
            size, name, known);
    else
        refuse_executor_of_node(p, key, name, known[0] != '\0' ? known : "none");
    p->code = STATUS_EXECUTOR_UNKNOWN;
}

/* False: the job uses none of them. */
static bool refuse_absent_shorthands(struct parsing *p)
{
    bool is_used = false;
    for (size_t i = 0; i < OWN_SHORTHANDS; i++) {
        const struct shorthand *own = &own_shorthands[i];
        if (field_get(&p->fields, own->key) == NULL || plugin_find_shorthand(p->defaults->registry, own->key) != NULL)
            continue;
        refuse_absent_executor(p, own->key, own->executor);
        is_used = true;
    }
    return is_used;
}

/* A job with "cmd" is a shell job, even if another executor knows one of its other keys. */
static bool has_misnamed_command(const struct parsing *p)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, p->input)
        if (strcmp(member->string, "command") != 0 && synonym_means(SYNONYM_SETTING, member->string, "command"))
            return true;
    return false;
}

/* Such a field has an error of its own, which has the advice. */
static bool has_misnamed_work(const struct parsing *p)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, p->input)
        if (!cJSON_IsNull(member) && job_advice_replaces_executor(member->string))
            return true;
    return false;
}

static void refuse_missing_executor(struct parsing *p)
{
    char known[LISTED_MAX], keys[LISTED_MAX] = "";
    if (p->meant == NULL && has_misnamed_work(p))
        return;
    if (p->meant != NULL && field_get(&p->fields, p->hint) == NULL) {
        field_refuse(&p->fields, p->hint, "is empty; give it a value");
        return;
    }
    if (p->meant != NULL) {
        field_refuse(&p->fields, "executor", "is required for \"%s\"; add executor: %s", p->hint, p->meant->id);
        return;
    }
    list_executors(p->defaults, known);
    for (size_t i = 0; keys[0] == '\0' && i < plugin_component_count(p->defaults->registry); i++) {
        const struct plugin_component *component = plugin_component_at(p->defaults->registry, i);
        if (component->shorthand != NULL && is_offered(p->defaults, component))
            (void)snprintf(keys, sizeof keys, ", or a shorthand such as \"%s\"", component->shorthand);
    }
    field_refuse(&p->fields, "executor", "is required: one of %s%s%s", known, keys,
                 p->defaults->files != NULL ? "; name another plugin with --executor" : "");
}

static const struct plugin_component *find_executor(struct parsing *p)
{
    const char *name = field_string(&p->fields, "executor", NULL);
    if (name == NULL) {
        if (field_get(&p->fields, "executor") == NULL)
            refuse_missing_executor(p);
        return NULL;
    }
    const struct plugin_component *component =
        strlen(name) < EXECUTOR_TEXT_SIZE ? plugin_find(p->defaults->registry, CHRONOS_KIND_EXECUTOR, name) : NULL;
    if (component != NULL && is_offered(p->defaults, component))
        return component;
    refuse_absent_executor(p, "executor", name);
    return NULL;
}

/* If the option is at the top level of the job, the error names it there. */
static bool is_beside(const struct job_short *form, const char *pointer)
{
    const char *name = pointer + (pointer[0] == '/');
    size_t size = strcspn(name, "/");
    for (uint32_t i = 0; i < form->beside_count; i++)
        if (strlen(form->beside[i]) == size && memcmp(form->beside[i], name, size) == 0)
            return true;
    return false;
}

static void report_config(void *arg, const char *field, const char *message)
{
    const struct parsing *p = arg;
    char pointer[ERROR_FIELD_SIZE + sizeof "/config/"], explained[ERROR_MESSAGE_SIZE];
    (void)snprintf(pointer, sizeof pointer, "%s%s%s", is_beside(&p->form, field) ? "" : "/config",
                   field[0] == '\0' || field[0] == '/' ? "" : "/", field);
    (void)snprintf(explained, sizeof explained, "%s", message);
    lookalike_explain(explained, sizeof explained, message, strlen(message));
    field_errors_add(p->fields.errors, pointer, "%s", explained);
}

static const cJSON *stored_config(const struct parsing *p, const struct plugin_component *component)
{
    const cJSON *executor = json_get(p->stored, "executor");
    if (!cJSON_IsString(executor) || strcmp(executor->valuestring, component->id) != 0)
        return NULL;
    return json_get(p->stored, "config");
}

/* A lower bound of the size of all strings as JSON. */
static size_t text_size(const cJSON *value)
{
    const char *text = cJSON_IsString(value) ? value->valuestring : "";
    size_t size = 0;
    const cJSON *member;
    for (; *text != '\0'; text++)
        size += *text == '"' || *text == '\\' || (uint8_t)*text < ' ' ? 2 : 1;
    cJSON_ArrayForEach(member, value)
        size += text_size(member);
    return size;
}

bool job_adapt_texts(cJSON *job)
{
    static const char *const texts[] = {"name", "description"}, *const maps[] = {"tags", "tags", "hosts", "for"};
    cJSON *placement = json_get(job, "placement");
    cJSON *value, *tag;
    bool done = true;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if ((value = json_get(job, texts[i])) != NULL)
            done = done && scalar_make_text(value);
    for (size_t i = 0; i < sizeof maps / sizeof *maps; i++) {
        value = json_get(i == 0 ? job : placement, maps[i]);
        cJSON_ArrayForEach(tag, value)
            done = done && scalar_make_text(tag);
    }
    return done;
}

/* `is_final` false: only replaces the names of jobs, as the stored config has them. */
static void bind_references(struct parsing *p, const struct plugin_component *component, cJSON *config, bool is_final)
{
    struct buffer depends = {.data = NULL};
    if (!value_references_exist(config) || !depends_peek(p->input, p->defaults, &depends))
        return; /* rules_read reports the errors of depends_on */
    const struct referrer job = {.defaults = p->defaults,
                                 .document = p->input,
                                 .depends = buffer_bytes(&depends),
                                 .has_schedule = p->schedule != NULL && !schedule_is_manual(p->schedule),
                                 .schema = component->schema,
                                 .report = is_final ? report_config : NULL,
                                 .arg = p,
                                 .warnings = is_final ? &p->job->warnings : NULL,
                                 .uses = is_final ? &p->job->values.uses : NULL,
                                 .optional_uses = &p->job->values.optional_uses};
    p->no_memory |= !references_bind(&job, config);
    p->job->spec.rules.value_uses = buffer_bytes(&p->job->values.uses);
    p->job->spec.rules.optional_uses = buffer_bytes(&p->job->values.optional_uses);
    buffer_deinit(&depends);
}

/* check_text refuses a config that is too large; then this skips the masks, because finding them would take long. */
static void check_config(struct parsing *p, const struct plugin_component *component, cJSON *config)
{
    struct error err;
    enum status status = STATUS_OK;
    if (executor_is_own_ssh(component))
        p->no_memory |= !ssh_config_adapt(config);
    p->no_memory |= !plugin_schema_adapt(component->schema, PLUGIN_SCOPE_JOB, config);
    const bool fits = text_size(config) <= JOB_DOCUMENT_MAX;
    if (fits && p->stored != NULL)
        bind_references(p, component, config, false);
    if (fits && p->defaults->files == NULL)
        status = plugin_schema_unmask(component->schema, config, stored_config(p, component), &err);
    if (fits)
        bind_references(p, component, config, true);
    if (status == STATUS_NO_MEMORY)
        p->no_memory = true;
    else if (status != STATUS_OK)
        report_config(p, err.field, err.message);
    /* The number of reported errors counts, not the result. */
    (void)plugin_schema_check(component->schema, PLUGIN_SCOPE_JOB, config, report_config, p);

    if (strcmp(component->id, "smtp") == 0 && job_has_hosts(p->input))
        field_refuse(&p->fields, "executor", "\"smtp\" does not run on hosts; remove placement.hosts");
}

static void warn_of_config(struct parsing *p, const struct plugin_component *component, const cJSON *config)
{
    config_warn_references(config, job_has_hosts(p->input), &p->job->warnings);
    if (field_get(&p->fields, "params") != NULL || field_get(&p->fields, "depends_on") != NULL)
        references_warn_of_typos(config, &p->job->warnings);
    config_warn_url(config, &p->job->warnings);
    if (component->shorthand != NULL && strcmp(component->shorthand, "command") == 0) {
        config_warn_interpreter(config, &p->job->warnings);
        command_warn_of_lookalike(config, &p->job->warnings);
    }
}

/* Apply sets both rules again, but the checks of this node need them before that. */
static void note_program(struct parsing *p, const struct plugin_component *component, const cJSON *config)
{

    struct job_rules *rules = &p->job->spec.rules;
    rules->program = plugin_program_kind(component);
    if (rules->program != PROGRAM_NONE && !job_has_hosts(p->input))
        (void)snprintf(rules->user, sizeof rules->user, "%s", json_get_text(config, RUN_AS_OPTION));
}

/* During a rolling upgrade, nodes of the earlier release run the job too, so it gets none of the new defaults. Their
 * executor for pods does not know `strict` at all. */
static void add_default_options(struct parsing *p, const struct plugin_component *component, cJSON *config)
{
    if (p->defaults->feature_level >= LEVEL_STRICT_COMMANDS) {
        /* A program may read a strict job, replace its config, and write it back. */
        const bool is_written_back =
            json_get(p->input, "id") != NULL && json_has_true(json_get(p->stored, "config"), "strict");
        const bool is_current = p->defaults->is_edited || is_written_back;
        const enum defaults_era era = is_current ? DEFAULTS_CURRENT : defaults_era_of(p->input);
        p->no_memory |= !defaults_spell_out(p->input, era, p->defaults->is_edited ? NULL : p->stored);
    } else if (strcmp(component->id, "kubernetes") == 0) {
        if (json_has_true(config, "strict"))
            field_errors_add(p->fields.errors, "/config/strict", NEEDS_LEVEL, (unsigned)LEVEL_STRICT_COMMANDS);
        cJSON_DeleteItemFromObjectCaseSensitive(config, "strict");
    }
}

static void write_config(struct parsing *p, const cJSON *config)
{
    if (p->fields.errors->count > 0)
        return; /* Writing a large one takes long. */

    json_key(&p->out, "config");
    json_object_begin(&p->out);
    for (const cJSON *option = config->child; option != NULL; option = option->next) {
        if (defaults_is_implied(option, p->stored))
            continue;
        json_key(&p->out, option->string);
        json_tree(&p->out, option);
    }
    json_object_end(&p->out);
}

static void read_executor(struct parsing *p)
{
    if (refuse_absent_shorthands(p) || p->form.is_refused)
        return;
    const struct plugin_component *component = p->form.component;
    if (p->form.shorthand != NULL && !is_offered(p->defaults, component)) {
        refuse_absent_executor(p, component->shorthand, component->id);
        return;
    }
    if (p->form.shorthand == NULL)
        component = find_executor(p);
    cJSON *config = json_get(p->input, "config");
    if (config == NULL || cJSON_IsNull(config)) {
        config = make_config(p);
    } else if (!cJSON_IsObject(config)) {
        field_refuse(&p->fields, "config", "must be an object");
        component = NULL;
    }
    p->job->executor = component;
    if (component != NULL && config != NULL) {
        check_config(p, component, config);
        add_default_options(p, component, config);
    }
    if (component != NULL && config != NULL && strlen(component->id) < EXECUTOR_TEXT_SIZE) {
        memcpy(p->job->spec.executor, component->id, strlen(component->id) + 1);
        p->config = config;
        note_program(p, component, config);
        json_member_string(&p->out, "executor", component->id);
        write_config(p, config);
        /* A refusal has no warnings, and finding them in a job that is too large would take long. */
        if (p->fields.errors->count == 0 && p->job->text.failed == STATUS_OK)
            warn_of_config(p, component, config);
    }
}

/* The work runs elsewhere, so no node needs to be chosen for it. */
static void read_ping(struct parsing *p)
{
    static const char *const keys[] = {"executor", "config", "placement", "locks", "retry_policy"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        bool is_short = i == 0 && p->form.shorthand != NULL;
        if (field_get(&p->fields, keys[i]) != NULL && (i != 1 || p->form.shorthand == NULL))
            field_refuse(&p->fields, is_short ? p->form.shorthand : keys[i],
                         "cannot be combined with \"ping\": the work runs elsewhere");
    }
    p->job->spec.retry.max_attempts = 1;
    ping_read(&p->fields, p->defaults, p->job, &p->out);
}

/* The parameters for the executor's check, once everything else is valid. */
static void make_params(struct parsing *p)
{
    struct error err;
    enum status status = plugin_schema_params_checked(p->job->executor->schema, PLUGIN_SCOPE_JOB, p->config, NULL,
                                                      &p->job->params, &err);
    if (status == STATUS_NO_MEMORY)
        p->no_memory = true;
    else if (status != STATUS_OK)
        report_config(p, err.field, err.message);
}

/* --- retries, timeout, overlap --- */

/* A ping or a reboot that never comes ends only with the timeout. */
static bool needs_time_limit(const struct parsing *p)
{
    cJSON *reboots = json_get(json_get(p->input, "rollout"), "reboots");
    if (reboots != NULL)
        scalar_make_bool(reboots);
    return field_get(&p->fields, "ping") != NULL || cJSON_IsTrue(reboots);
}

/* Whether the job has `every_run_counts`, and `forbid` could skip one of its runs. A step waits under `forbid` too, and
 * the runs of @after or of pings do not meet. */
static bool needs_queue(const struct parsing *p)
{
    cJSON *counts = json_get(p->input, "every_run_counts");
    if (counts == NULL || p->schedule == NULL)
        return false;
    scalar_make_bool(counts);

    const bool is_step = field_get(&p->fields, "depends_on") != NULL && schedule_is_manual(p->schedule);
    const bool never_overlaps = schedule_after_ms(p->schedule) > 0 || field_get(&p->fields, "ping") != NULL;
    return cJSON_IsTrue(counts) && !is_step && !never_overlaps;
}

static void read_policies(struct parsing *p)
{
    struct job_spec *spec = &p->job->spec;
    if (needs_queue(p))
        spec->concurrency = CONCURRENCY_QUEUE_ALL;
    if (spec->timeout_ms > 0 && spec->timeout_ms < spec->rules.ping_grace_ms)
        spec->timeout_ms = spec->rules.ping_grace_ms; /* It applies after a ping to /start. */

    const bool may_be_unlimited = p->defaults->feature_level >= LEVEL_STRICT_COMMANDS && !needs_time_limit(p);
    const bool runs_process = spec->rules.program != PROGRAM_NONE || executor_runs_process(spec->executor);
    if (may_be_unlimited && runs_process && p->defaults->settings->execution_timeout_ms < 0)
        spec->timeout_ms = 0;

    const bool knows_retry_policy = p->defaults->feature_level >= LEVEL_LOSS_COUNTS;
    if (!knows_retry_policy || p->defaults->is_notifier) /* a message is better sent twice than never */
        spec->on_node_loss = NODE_LOSS_RETRY;

    for (const struct job_field *const *row = job_field_rows(JOB_ROWS_POLICIES); *row != NULL; row++)
        job_value_write(*row, job_value_read(&p->fields, *row, spec), &p->out);
    if (spec->timeout_ms == 0 && needs_time_limit(p))
        field_refuse(&p->fields, "timeout", "must be a duration, because it ends the wait for a ping or a reboot");
    else if (spec->timeout_ms == 0 && !may_be_unlimited)
        field_refuse(&p->fields, "timeout", "\"never\" " NEEDS_LEVEL, (unsigned)LEVEL_STRICT_COMMANDS);
    if (!knows_retry_policy && spec->on_node_loss == NODE_LOSS_RETRY_POLICY)
        field_refuse(&p->fields, "on_node_loss", "\"retry_policy\" " NEEDS_LEVEL, (unsigned)LEVEL_LOSS_COUNTS);
    if (p->config != NULL && spec->timeout_ms > 0)
        config_warn_timeouts(p->config, spec->timeout_ms, &p->job->warnings);
}

static void write_retry(const struct job_spec *spec, struct json_writer *out)
{
    json_key(out, "retry_policy");
    json_object_begin(out);
    for (const struct job_field *const *row = job_field_rows(JOB_ROWS_RETRY); *row != NULL; row++)
        job_value_write(*row, job_value_get(*row, spec), out);
    json_object_end(out);
}

/* A given multiplier asks for delays that grow, so the default limit yields if it would cut the second one. */
static void make_room_for_backoff(const struct fields *fields, struct job_retry *retry)
{
    const bool follows = field_get(fields, "multiplier") != NULL && field_get(fields, "max_interval") == NULL;
    const int64_t second_ms = retry->initial_interval_ms * retry->multiplier_thousandths / 1000;
    if (follows && retry->max_attempts > 2 && second_ms > retry->max_interval_ms)
        retry->max_interval_ms = job_last_retry_delay_ms(retry);
}

/* The first wait must not exceed the longest one. If only one of them is given, the default of the other follows it. */
static void align_intervals(const struct fields *fields, bool is_valid, struct job_retry *retry)
{
    if (retry->max_interval_ms >= retry->initial_interval_ms)
        return;
    if (field_get(fields, "max_interval") == NULL)
        retry->max_interval_ms = retry->initial_interval_ms;
    else if (field_get(fields, "initial_interval") == NULL)
        retry->initial_interval_ms = retry->max_interval_ms;
    else if (is_valid)
        field_refuse(fields, "max_interval", "must be at least initial_interval");
}

static void read_retry(struct parsing *p)
{
    struct job_spec *spec = &p->job->spec;
    const uint32_t before = p->fields.errors->count;
    struct fields fields;
    if (!job_group_open(&p->fields, "/retry_policy", &fields)) {
        write_retry(spec, &p->out);
        return;
    }
    for (const struct job_field *const *row = job_field_rows(JOB_ROWS_RETRY); *row != NULL; row++)
        (void)job_value_read(&fields, *row, spec);
    make_room_for_backoff(&fields, &spec->retry);
    align_intervals(&fields, p->fields.errors->count == before, &spec->retry);
    write_retry(spec, &p->out);
}

static void read_placement(struct parsing *p)
{
    struct job_placement placement;
    if (job_has_hosts(p->input)) {
        hosts_read_placement(&p->fields, p->defaults, p->job, &p->out);
        return;
    }
    if (!placement_read(&p->fields, &placement, &p->out)) {
        p->no_memory = true;
        return;
    }
    p->job->node_tags = placement.texts;
    p->job->spec.placement = placement.kind;
    p->job->spec.node_tag_count = placement.count;
    for (uint32_t i = 0; i < placement.count; i++)
        p->job->spec.node_tags[i] = placement.texts[i];
}

static void check_text(struct parsing *p)
{
    if (p->job->text.failed == STATUS_TOO_LARGE)
        field_errors_add(p->fields.errors, "", "the job is larger than %d KiB", JOB_DOCUMENT_MAX / 1024);
    else if (p->job->text.failed != STATUS_OK)
        p->no_memory = true;
}

/* "argv" beside "schedule" shows which executor was forgotten. */
static void guess_executor(struct parsing *p)
{
    const cJSON *member;
    if (p->form.component != NULL || field_get(&p->fields, "executor") != NULL || has_misnamed_command(p))
        return;
    cJSON_ArrayForEach(member, p->input)
        for (size_t i = 0; p->meant == NULL && i < plugin_component_count(p->defaults->registry); i++) {
            const struct plugin_component *component = plugin_component_at(p->defaults->registry, i);
            if (component->kind != CHRONOS_KIND_EXECUTOR || !is_offered(p->defaults, component) ||
                is_word(member->string, job_field_names(JOB_NAMES_ALL)) ||
                !plugin_schema_has_job_key(component->schema, member->string))
                continue;
            p->meant = component;
            p->hint = member->string;
        }
}

static void check_known(const struct parsing *p)
{
    const struct plugin_component *executor = p->form.component != NULL ? p->form.component : p->meant;
    if (executor == NULL && has_misnamed_command(p))
        executor = plugin_find_shorthand(p->defaults->registry, "command");

    const char *shorthands[PLUGIN_OPTIONS_MAX + SHORTHANDS_MAX + OWN_SHORTHANDS + 1];
    size_t count = executor != NULL ? plugin_schema_job_keys(executor->schema, shorthands) : 0;
    for (size_t i = 0; i < plugin_component_count(p->defaults->registry) && i < SHORTHANDS_MAX; i++) {
        const struct plugin_component *component = plugin_component_at(p->defaults->registry, i);
        if (component->shorthand != NULL)
            shorthands[count++] = component->shorthand;
    }
    for (size_t i = 0; i < OWN_SHORTHANDS; i++)
        shorthands[count++] = own_shorthands[i].key; /* a duplicate if the plugin is loaded */
    shorthands[count] = NULL;
    const struct field_names names = {.known = job_field_names(JOB_NAMES_WRITABLE),
                                      .more = shorthands,
                                      .silent = job_field_names(JOB_NAMES_READ_ONLY),
                                      .advise = job_advice};
    fields_check_names(&p->fields, &names);
}

static void warn_of_spread(struct parsing *p)
{
    int64_t first_ms, second_ms;
    if (p->job->spec.rules.spread_ms > 0 && schedule_next(p->schedule, p->defaults->now_ms, &first_ms) &&
        schedule_next(p->schedule, first_ms, &second_ms) && p->job->spec.rules.spread_ms > second_ms - first_ms)
        warnings_add(&p->job->warnings, "runs_overlap", "/rollout/spread",
                     "is longer than the time between two due times, so runs will overlap");
}

/* Only the cluster can hold the handle of an attempt. */
static void check_detaching(struct parsing *p)
{
    const struct plugin_component *executor = p->job->executor;
    const struct runner *runner = p->defaults->runner;
    if (executor == NULL || !(runner != NULL ? runner_questions(runner)->detaches(runner, executor->id)
                                             : strcmp(executor->id, "kubernetes") == 0))
        return;
    if (job_has_hosts(p->input))
        field_refuse(&p->fields, "executor", "\"%s\" does not run on hosts; remove placement.hosts", executor->id);
}

static enum mistakes_answer has_parameter(void *arg, const char *name)
{
    const struct parsing *p = arg;
    return references_find_parameter(p->defaults, p->input, p->job, name);
}

/* A notifier or a trial cannot ignore advice, and a watched job cannot follow it. */
static void warn_of_mistakes(struct parsing *p)
{
    const struct job_defaults *defaults = p->defaults;
    if (defaults->is_notifier || defaults->is_trial || p->job->spec.rules.watched)
        return;

    const struct mistakes_job job = {.input = p->input,
                                     .stored = p->stored,
                                     .has_parameter = has_parameter,
                                     .arg = p,
                                     .spec = &p->job->spec,
                                     .defaults = defaults,
                                     .errors = p->fields.errors,
                                     .default_timeout_ms = job_default_time_limit_ms(defaults->settings),
                                     .is_blind = defaults->set != NULL && defaults->set->is_blind};
    mistakes_warn(&job, &p->job->warnings);
}

static enum implied_origin origin_of(const struct parsing *p)
{
    if (p->defaults->is_edited)
        return p->defaults->is_notifier ? ORIGIN_EXPORT : ORIGIN_PATCH; /* A notifier takes no patch. */
    return defaults_era_of(p->input) == DEFAULTS_EARLIER ? ORIGIN_EXPORT : ORIGIN_FILE;
}

static struct implied_context context_of(const struct parsing *p)
{
    const struct job_defaults *defaults = p->defaults;
    const bool is_job = !defaults->is_notifier && !defaults->is_trial && !defaults->is_of_line;
    return (struct implied_context){.stored = p->stored,
                                    .origin = origin_of(p),
                                    .has_rounds = is_job && defaults->feature_level >= LEVEL_ROUND_HOLDS};
}

static void parse(struct parsing *p)
{
    const struct job_target target = {p->defaults->feature_level, &p->job->spec, &p->out};
    const struct implied_context context = context_of(p);
    int64_t after_last_day_ms = 0;
    start_when_prepare(p->input, p->defaults->feature_level);
    if (!job_adapt_texts(p->input) || !bounds_normalise(p->input, p->defaults, &after_last_day_ms) ||
        !job_short_expand(p->input, p->defaults->registry, job_field_names(JOB_NAMES_ALL), p->fields.errors,
                          &p->form) ||
        !sets_prepare(p->input, p->stored, &p->job->warnings) ||
        !ping_set_schedule(p->input, &p->fields, &p->job->warnings) || !hook_prepare(p->input, p->stored) ||
        !implied_add(p->input, &context)) {
        p->no_memory = true;
        return;
    }
    fields_index(&p->fields);
    guess_executor(p);
    check_known(p);
    json_object_begin(&p->out);
    job_spec_set_defaults(&p->job->spec, p->defaults->settings);
    read_identity(p);
    read_when(p);
    bool is_elsewhere = field_get(&p->fields, "ping") != NULL;
    if (is_elsewhere)
        read_ping(p);
    else
        read_executor(p);
    read_policies(p);
    if (!is_elsewhere)
        read_retry(p);
    tags_read(&p->fields, &p->out);
    if (!is_elsewhere)
        read_placement(p);
    check_detaching(p);
    if (is_unit_component(p->job->executor))
        hosts_check_unit(&p->fields, p->config);
    hosts_read_rollout(&p->fields, p->job, &target);
    rules_read(&p->fields, p->stored, p->defaults, p->job, &p->out);
    deadline_read(&p->fields, &p->job->spec.rules, &p->out);
    autonomous_read(&p->fields, p->stored, p->schedule, p->job, &p->out);
    start_when_read(&p->fields, &context, p->defaults, p->job, &p->out);
    every_run_counts_read(&p->fields, &context, p->defaults, p->job, &target);
    const bool counts_from_end = p->schedule != NULL && schedule_after_ms(p->schedule) > 0;
    if (counts_from_end)
        schedule_check_after(&p->fields, &p->job->spec);
    p->no_memory |= !steps_read(&p->fields, p->input, p->defaults, p->job);
    only_new_read(&p->fields, &target);
    p->no_memory |= !files_job_complete(&p->fields, p->input, p->config, p->job);
    fields_index(&p->fields); /* It may have gained "outputs". */
    p->no_memory |= !pipeline_read(&p->fields, p->schedule, p->job, &target);
    hook_read(&p->fields, p->job, &target);
    expect_read(&p->fields, &target);
    json_object_end(&p->out);
    if (p->fields.errors->count == 0)
        rules_check_due_times(&p->fields, p->stored, p->defaults, &p->schedule, p->job);
    if (p->fields.errors->count == 0) {
        unused_warn(p->input, p->stored, p->defaults->settings, p->schedule, p->job);
        deadline_warn(&p->fields, p->defaults, p->schedule, p->job);
        bounds_warn_of_last_day(p->schedule, after_last_day_ms, p->job);
        if (!counts_from_end) /* its runs never overlap */
            warn_of_spread(p);
        references_warn_of_required(p->defaults, p->input, p->job);
        conditions_warn(p->defaults, p->input, p->job);
        if (!job_has_hosts(p->input))
            config_warn_sandbox(p->defaults, json_get(p->input, "tags"), p->config, p->job);
        warn_of_mistakes(p);
    }
    if (p->fields.errors->count == 0 && !p->no_memory && !is_elsewhere)
        make_params(p);
    if (p->fields.errors->count == 0 && !p->no_memory && !is_elsewhere)
        p->no_memory = !variables_read(p->defaults, p->job, report_config, p, p->fields.errors);
    if (p->fields.errors->count == 0 && executor_is_own_ssh(p->job->executor))
        ssh_job_check(&p->fields, p->defaults, p->job, report_config, p);
    if (p->fields.errors->count == 0 && !p->no_memory && job_has_hosts(p->input))
        hosts_drop_machine_options(p->job->executor, &p->job->params);
    if (p->fields.errors->count == 0 && !p->no_memory)
        check_text(p);
    if (p->fields.errors->count == 0 && !p->no_memory && p->job->spec.rules.watched)
        p->no_memory = !watched_finish(&p->fields, p->stored, p->job);
}

void job_document_executor(const cJSON *input, const struct plugin_registry *registry, char out[EXECUTOR_TEXT_SIZE])
{
    const char *name = json_get_string(input, "executor");
    const cJSON *member;
    cJSON_ArrayForEach(member, input) {
        const struct plugin_component *component =
            name == NULL && member->string != NULL ? plugin_find_shorthand(registry, member->string) : NULL;
        name = component != NULL ? component->id : name;
        for (size_t i = 0; name == NULL && i < OWN_SHORTHANDS; i++)
            name = strcmp(member->string, own_shorthands[i].key) == 0 ? own_shorthands[i].executor : NULL;
    }
    size_t size = name != NULL ? strnlen(name, EXECUTOR_TEXT_SIZE - 1) : 0; /* no executor has a longer name */
    if (size > 0)
        memcpy(out, name, size);
    out[size] = '\0';
}

bool job_document_lift(cJSON *patch, const struct plugin_component *component)
{
    return job_short_lift(patch, component, job_field_names(JOB_NAMES_ALL));
}

bool job_document_parse(cJSON *input, const cJSON *stored, const struct job_defaults *defaults,
                        struct job_document *ret, enum status *ret_code, struct field_errors *errors)
{
    struct job_document job = {.executor = NULL};
    struct parsing p = {.fields = {.object = input, .prefix = "", .errors = errors},
                        .out = json_writer_on(&job.text),
                        .input = input,
                        .stored = stored,
                        .defaults = defaults,
                        .job = &job,
                        .code = STATUS_INVALID};
    errors->count = 0;
    errors->is_of_state = false;
    buffer_init(&job.text, JOB_DOCUMENT_MAX);
    buffer_expect(&job.text, USUAL_SIZE);
    warnings_init(&job.warnings);
    if (!cJSON_IsObject(input))
        field_errors_add(errors, "", "a job is an object: {\"name\": ..., \"schedule\": ..., \"executor\": ...}");
    else
        parse(&p);
    cJSON_Delete(p.own_config);
    schedule_free(p.schedule);
    if (p.no_memory) {
        errors->count = 0;
        field_errors_add(errors, "", "out of memory");
        p.code = STATUS_NO_MEMORY;
    }
    if (errors->count > 0) {
        job_document_deinit(&job);
        *ret_code = p.code;
        return false;
    }
    *ret = job;
    return true;
}

void job_document_deinit(struct job_document *document)
{
    buffer_deinit(&document->text);
    plugin_params_deinit(&document->params);
    warnings_deinit(&document->warnings);
    for (int i = 0; i < JOB_LISTS_MAX; i++)
        buffer_deinit(&document->lists[i]);
    for (int i = 0; i < JOB_HOST_LISTS; i++)
        buffer_deinit(&document->hosts[i]);
    buffer_deinit(&document->variables);
    buffer_deinit(&document->depends);
    buffer_deinit(&document->awaited);
    buffer_deinit(&document->values.defaults);
    buffer_deinit(&document->values.param_names);
    buffer_deinit(&document->values.outputs);
    buffer_deinit(&document->values.uses);
    buffer_deinit(&document->values.optional_uses);
    buffer_deinit(&document->values.exit_codes);
    buffer_deinit(&document->values.sets);
    buffer_deinit(&document->values.set_names);
    buffer_deinit(&document->values.list_output);
    free(document->node_tags);
    document->node_tags = NULL;
}
