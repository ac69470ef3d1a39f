#include "ctl/validate/documents.h"

#include <stdio.h>
#include <string.h>

#include "ctl/validate/executors.h"
#include "ctl/validate/graph.h"
#include "ctl/validate/local_start.h"
#include "ctl/validate/shapes.h"
#include "lib/base/json_get.h"
#include "lib/base/zoneinfo.h"
#include "model/fields.h"
#include "model/jobs_file/review.h"
#include "model/notifier_document.h"
#include "model/resource_document.h"
#include "model/teams/document.h"
#include "state/level.h"
#include "lib/base/cleanup.h"

#define LONG_AGO_MS INT64_C(1000)

struct checking {
    struct job_defaults defaults;
    struct graph graph;
    struct draft *valid_jobs;
    struct findings *findings;
    struct plugin_files *plugins;
    const struct jobs_settings *jobs;
    /* Of the current item: */
    const struct manifest_item *item;
    const char *name;
    const struct plugin_component *executor; /* NULL: it names none that is known */
    struct field_errors errors;
};

/* --- findings --- */

static const char *shorthand_of(const struct checking *c)
{
    return c->executor != NULL ? c->executor->shorthand : NULL;
}

static void report_facts(const struct checking *c, enum finding_level level, const struct warning *facts,
                         const char *message)
{
    findings_add(c->findings, level, c->item, manifest_line_of(c->item, shorthand_of(c), facts->field), facts, message);
}

static void report(const struct checking *c, enum finding_level level, const char *code, const char *pointer,
                   const char *message)
{
    report_facts(c, level, &(struct warning){.code = code, .field = pointer}, message);
}

/* The refusal of an executor may begin with its option: "url: ...". */
static void report_refusal(const struct checking *c, const char *text)
{
    char pointer[ERROR_FIELD_SIZE];
    const size_t size = strcspn(text, ": \"");
    const bool has_field = size > 0 && strncmp(text + size, ": ", 2) == 0;
    (void)snprintf(pointer, sizeof pointer, "/config%s%.*s", has_field ? "/" : "", has_field ? (int)size : 0, text);
    for (char *dot = pointer; (dot = strchr(dot, '.')) != NULL;) /* an option of a group */
        *dot = '/';
    report(c, FINDING_ERROR, "invalid_value", pointer, has_field ? text + size + 2 : text);
}

static void report_errors(const struct checking *c)
{
    for (uint32_t i = 0; i < c->errors.count && i < API_FIELD_ERRORS_MAX; i++) {
        const struct message_cause *cause = &c->errors.items[i].cause;
        const struct warning facts = {
            .code = cause->code, .field = c->errors.items[i].field, .subject = cause_subject(cause)};
        report_facts(c, FINDING_ERROR, &facts, c->errors.items[i].message);
    }
    if (c->errors.count > API_FIELD_ERRORS_MAX)
        report(c, FINDING_ERROR, "more_errors", "", "has more errors; correct these first");
}

static void report_warnings(const struct checking *c, const struct warnings *warnings, bool with_advice)
{
    if (warnings_empty(warnings))
        return;

    auto_buffer struct buffer text = {.limit = OUT_BYTES_MAX};
    buffer_append_string(&text, "{}");
    warnings_append(warnings, &text);
    auto_json cJSON *json = cJSON_ParseWithLength(text.data, text.size);
    c->findings->no_memory |= json == NULL;

    for (struct warning_reader r = warnings_of(json); warnings_next(&r);)
        if (with_advice || !r.warning.is_advice)
            report_facts(c, FINDING_WARNING, &r.warning, r.message);
}

/* The environment of the container is not known yet. */
static void advise_line(const struct checking *c)
{
    __attribute__((cleanup(warnings_deinit))) struct warnings advice = {.count = 0};
    jobs_review_line(c->item->json, c->jobs->dialect, NULL, &advice);
    report_warnings(c, &advice, true);
}

/* Only a note, because a volume or a later step of the build may bring the file. */
static void note_start(const struct checking *c, const struct job_document *job)
{
    char fault[ERROR_MESSAGE_SIZE];
    const bool runs_here = c->jobs != NULL && c->item->kind == KIND_JOB && strcmp(job->spec.executor, "shell") == 0;
    if (runs_here && local_start_finds_fault(c->item->json, fault))
        report(c, FINDING_NOTE, "cannot_start_here", "", fault);
}

static void warn_of_mask(const struct checking *c, const char *pointer)
{
    report(c, FINDING_WARNING, "secret_is_masked", pointer,
           "has the mask " PLUGIN_SECRET_MASK ", so the cluster must have that secret");
}

/* --- jobs and notifiers --- */

/* The options of another plugin are unknown, so they are left out. */
static void drop_options(const struct checking *c, cJSON *json)
{
    static const char *const of_notifiers[] = {"on",         "repeat", "group_wait", "output",
                                               "skip_empty", "report", "report_at",  NULL};
    for (cJSON *member = json->child, *next; member != NULL; member = next) {
        const char *const *known = job_field_names(JOB_NAMES_ALL), *const *more = of_notifiers;
        next = member->next;
        while (*known != NULL && strcmp(*known, member->string) != 0)
            known++;
        while (*more != NULL && (c->item->kind != KIND_NOTIFIER || strcmp(*more, member->string) != 0))
            more++;
        if ((*known == NULL && *more == NULL) || strcmp(member->string, "config") == 0)
            cJSON_Delete(cJSON_DetachItemViaPointer(json, member));
    }
    if (json_get(json, "executor") == NULL)
        c->findings->no_memory |= cJSON_AddStringToObject(json, "executor", c->executor->id) == NULL;
}

/* The parsers change their input. NULL: out of memory. */
static cJSON *copy_item(const struct checking *c)
{
    cJSON *json = cJSON_Duplicate(c->item->json, true);
    c->findings->no_memory |= json == NULL;
    if (json != NULL && executor_is_other(c->executor))
        drop_options(c, json);
    return json;
}

static void ask_plugin(const struct checking *c, const struct plugin_component *executor, const struct chronos_run *run)
{
    struct error err;
    const enum status status = plugin_files_validate(c->plugins, executor, run, &err);
    if (status == STATUS_INVALID) {
        report_refusal(c, err.message);
    } else if (status != STATUS_OK) {
        (void)error_wrap(&err, "only a node can apply the plugin's own rules");
        report(c, FINDING_WARNING, "plugin_not_asked", "/config", err.message);
    }
}

static void ask_executor(const struct checking *c, const struct job_document *job)
{
    const struct chronos_run run = {.struct_size = sizeof run,
                                    .params = job->params.items,
                                    .n_params = job->params.count,
                                    .job_name = job->spec.name,
                                    .job_id = "",
                                    .execution_id = "",
                                    .node_id = "",
                                    .trigger = "",
                                    .traceparent = "",
                                    .idempotency_key = ""};
    struct chronos_error refusal = {.struct_size = sizeof refusal};
    struct error err;
    for (uint32_t i = 0; i < run.n_params; i++)
        if (memmem(run.params[i].value.data, run.params[i].value.size, PLUGIN_SECRET_MASK,
                   strlen(PLUGIN_SECRET_MASK)) != NULL) {
            warn_of_mask(c, "/config");
            return;
        }
    if (job->executor == NULL || job->executor->ops.executor.validate == NULL)
        return;

    if (job->executor->isolated != NULL)
        ask_plugin(c, job->executor, &run);
    else if (plugin_status(job->executor->ops.executor.validate(NULL, &run, &refusal), &refusal, &err) != STATUS_OK)
        report_refusal(c, err.message);
}

static void check_parsed(struct checking *c, const struct job_document *job)
{
    ask_executor(c, job);
    const bool is_line = c->jobs != NULL && jobs_item_is_line(c->item);
    report_warnings(c, &job->warnings, !is_line);
    if (is_line)
        advise_line(c);
    note_start(c, job);
    graph_check_names(&c->graph, job->spec.rules.variables, shorthand_of(c), c->findings);
    c->findings->no_memory |= c->item->kind == KIND_JOB && !graph_keep_job(&c->graph, &job->spec.rules);
    if (c->item->kind == KIND_JOB)
        shapes_add(c->valid_jobs, c->graph.manifest, c->item, job);
}

/* A job that the cluster has may keep times that have passed. False: `errors` have other causes. */
static bool accept_past_times(struct checking *c)
{
    char message[ERROR_MESSAGE_SIZE];
    struct job_defaults earlier = c->defaults;
    struct field_errors ignored;
    struct job_document job;
    enum status code;
    cJSON *json = copy_item(c);
    earlier.now_ms = LONG_AGO_MS;
    const bool is_valid = json != NULL && job_document_parse(json, NULL, &earlier, &job, &code, &ignored);
    for (uint32_t i = 0; is_valid && job.spec.enabled && i < c->errors.count && i < API_FIELD_ERRORS_MAX; i++) {
        (void)snprintf(message, sizeof message, "%s; only a job that has these times already may keep them",
                       c->errors.items[i].message);
        report(c, FINDING_WARNING, "schedule_has_ended", c->errors.items[i].field, message);
    }
    if (is_valid) {
        warnings_deinit(&job.warnings); /* they are about that time */
        check_parsed(c, &job);
        job_document_deinit(&job);
    }
    cJSON_Delete(json);
    return is_valid;
}

static void check_job(struct checking *c, cJSON *json)
{
    struct job_document job;
    enum status code;
    if (job_document_parse(json, NULL, &c->defaults, &job, &code, &c->errors)) {
        check_parsed(c, &job);
        job_document_deinit(&job);
    } else if (accept_past_times(c)) {
        c->errors.count = 0;
    } else {
        graph_check_names(&c->graph, (struct bytes){NULL, 0}, NULL, c->findings);
    }
}

static void check_notifier(struct checking *c, cJSON *json)
{
    struct notifier_document notifier;
    enum status code;
    if (!notifier_document_parse(json, c->name, NULL, &c->defaults, &notifier, &code, &c->errors))
        return;
    check_parsed(c, &notifier.job);
    notifier_document_deinit(&notifier);
}

/* --- other documents --- */

static void check_calendar(struct checking *c, cJSON *json, struct buffer *out)
{
    const char *zone_name = json_get_string(json, "timezone");
    const struct zone *zone = NULL;
    struct calendar *calendar;
    struct error ignored; /* calendar_document has reported the same */
    if (calendar_document(json, c->name, c->defaults.scheduler, out, &c->errors) &&
        (zone_name == NULL || scheduler_zone(c->defaults.scheduler, zone_name, &zone, &ignored) == STATUS_OK) &&
        calendar_parse(json, zone, &calendar, &ignored) == STATUS_OK)
        graph_keep_calendar(&c->graph, calendar);
}

static void check_variable(struct checking *c, cJSON *json)
{
    struct variable_wanted wanted;
    variable_document_read(json, c->name, true, &wanted, &c->errors);
    if (c->errors.count == 0 && wanted.keeps_value)
        warn_of_mask(c, "/value");
}

static void check_resource(struct checking *c, cJSON *json)
{
    const enum kind kind = c->item->kind;
    struct buffer unused;
    buffer_init(&unused, JOB_DOCUMENT_MAX);
    if (kind == KIND_CALENDAR)
        check_calendar(c, json, &unused);
    else if (kind == KIND_LOCK)
        (void)lock_document(json, c->name, &unused, &c->errors); /* it reports its errors */
    else if (kind == KIND_VARIABLE)
        check_variable(c, json);
    else
        team_document(json, c->name, &(struct teams){.count = 0}, &unused, &c->errors);
    if (kind != KIND_TEAM)
        resource_check_tags(&(struct fields){.object = json, .prefix = "", .errors = &c->errors}, false);
    if (strlen(c->name) > JOB_NAME_MAX && kind != KIND_VARIABLE) /* the node finds that in the path */
        field_errors_add(&c->errors, "/name", "has at most %d bytes", JOB_NAME_MAX);
    buffer_deinit(&unused);
}

/* --- all --- */

static void guess_other_executor(struct checking *c)
{
    const char *shorthand = executor_guess_shorthand(c->defaults.registry, c->item->json, &c->executor);
    if (shorthand == NULL)
        return;

    char pointer[ERROR_FIELD_SIZE] = "";
    pointer_append(pointer, sizeof pointer, shorthand);
    report(c, FINDING_WARNING, "shorthand_assumed", pointer,
           "is taken for the shorthand of a plugin; name the shorthand with --executor, too");
}

static void check_item(struct checking *c, const struct manifest_item *item)
{
    char executor[EXECUTOR_TEXT_SIZE] = "";
    if (item->kind == KIND_JOB || item->kind == KIND_NOTIFIER)
        job_document_executor(item->json, c->defaults.registry, executor);
    c->graph.current = c->item = item;
    c->name = json_get_string(item->json, "name");
    c->executor = plugin_find(c->defaults.registry, CHRONOS_KIND_EXECUTOR, executor);
    if (item->kind == KIND_JOB)
        guess_other_executor(c);
    c->errors.count = 0;
    cJSON *json = copy_item(c);
    if (json == NULL)
        return;
    if (item->kind == KIND_JOB)
        check_job(c, json);
    else if (item->kind == KIND_NOTIFIER)
        check_notifier(c, json);
    else
        check_resource(c, json);
    report_errors(c);
    cJSON_Delete(json);
}

/* Sets the defaults and the time zones of a node without a configuration. Free the scheduler afterwards. */
static enum status open_defaults(struct job_defaults *defaults, struct error *err)
{
    const struct scheduler_config zones = {.zones = {.load = zoneinfo_load, .nearest = zoneinfo_nearest}, .seed = 1};
    defaults->settings = &built_in_settings;
    return scheduler_new(&zones, &defaults->scheduler, err);
}

enum status documents_check(const struct manifest *manifest, const struct plugin_registry *registry,
                            struct plugin_files *plugins, const struct jobs_settings *jobs, int64_t now_ms,
                            struct findings *findings, struct error *err)
{
    struct checking c = {
        .defaults = {.registry = registry, .feature_level = FEATURE_LEVEL, .now_ms = now_ms, .files = &c.graph.files},
        .valid_jobs = draft_new(),
        .findings = findings,
        .plugins = plugins,
        .jobs = jobs};
    const bool has_memory = graph_init(&c.graph, manifest) && c.valid_jobs != NULL;
    enum status status = has_memory ? open_defaults(&c.defaults, err) : error_no_memory(err);
    for (size_t i = 0; status == STATUS_OK && i < manifest->count; i++)
        check_item(&c, &manifest->items[i]);
    if (status == STATUS_OK)
        status = shapes_check(c.valid_jobs, manifest, findings, err);

    draft_free(c.valid_jobs);
    graph_deinit(&c.graph);
    scheduler_free(c.defaults.scheduler);
    return status;
}
