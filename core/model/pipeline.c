#include "model/pipeline.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "lib/base/scalar.h"
#include "model/each/sets.h"
#include "model/fields.h"
#include "model/values.h"
#include "state/rows/members.h"
#include "state/values/outputs.h"
#include "state/values/params.h"

enum { EXIT_CODE_MAX = 255, RATE_MAX = 1000000, RATE_PERIOD_MAX_MS = 24 * 3600 * 1000 };

/* False: out of memory. */
static bool report(const struct fields *document, enum status status, const struct error *err)
{
    if (status == STATUS_INVALID)
        field_errors_add_error(document->errors, err->field, err);
    return status != STATUS_NO_MEMORY;
}

/* --- params, outputs, skip_exit_codes --- */

static bool read_params(const struct fields *document, const struct schedule *schedule, struct job_document *job,
                        struct json_writer *out)
{
    const cJSON *declarations = field_get(document, "params");
    struct params *params = NULL;
    struct error err;
    const char *name;
    const enum status status =
        cJSON_GetArraySize(declarations) > JOB_PARAMS_MAX
            ? error_set_field(&err, STATUS_INVALID, "/params", "a job can have %d", JOB_PARAMS_MAX)
            : params_compile(declarations, &params, &err);
    const bool has_schedule = schedule != NULL && (!schedule_is_manual(schedule) || schedule_has_reboot(schedule));
    if (params == NULL)
        return status ? report(document, status, &err) : sets_read(document, NULL, false, job, out);
    json_key(out, "params");
    params_write(params, out);
    buffer_append(&job->values.defaults, params_defaults(params).data, params_defaults(params).size);
    for (uint32_t i = 0; (name = params_name(params, i)) != NULL; i++)
        texts_add(&job->values.param_names, name);
    name = params_missing(params, (struct bytes){NULL, 0});
    if (name != NULL && has_schedule && field_get(document, "each") == NULL)
        field_refuse(&(struct fields){.object = declarations, .prefix = "/params", .errors = document->errors}, name,
                     "needs a default, because the job has a schedule");
    const bool has_memory = sets_read(document, params, has_schedule, job, out);
    params_free(params);
    return has_memory && job->values.defaults.failed == STATUS_OK && job->values.param_names.failed == STATUS_OK;
}

static void check_row_pointers(const struct fields *document, const cJSON *declared)
{
    bool has_other = false;
    const cJSON *pointer;
    cJSON_ArrayForEach(pointer, declared)
        has_other |= strcmp(pointer->valuestring, "/rows") != 0;

    if (has_other)
        field_refuse(document, "outputs", "must be a list of columns, or {NAME: /rows} for all rows");
}

static bool read_outputs(const struct fields *document, struct job_document *job, struct json_writer *out)
{
    const cJSON *declared = field_get(document, "outputs");
    const char *executor = job->spec.executor;
    struct error err;
    const enum status status = outputs_declare(declared, &job->values.outputs, out, &err);
    if (status != STATUS_OK || job->values.outputs.size == 0 || executor[0] == '\0')
        return report(document, status, &err);
    if (strcmp(executor, "mqtt") == 0 || strcmp(executor, "smtp") == 0)
        field_refuse(document, "outputs", "the executor \"%s\" gives none", executor);
    else if (cJSON_IsObject(declared) && strcmp(executor, "sql") == 0)
        check_row_pointers(document, declared);
    else if (cJSON_IsObject(declared) && strcmp(executor, "http") != 0)
        field_refuse(document, "outputs", "must be a list of names; only a webhook and SQL have JSON pointers");
    else if (!cJSON_IsObject(declared) && strcmp(executor, "http") == 0)
        field_refuse(document, "outputs", "a webhook needs a JSON pointer for each name, such as {id: /data/id}");
    return true;
}

static bool mark_exit_code(const cJSON *item, bool is_given[EXIT_CODE_MAX + 1])
{
    double code = cJSON_IsNumber(item) ? item->valuedouble : 0;
    if (cJSON_IsString(item))
        (void)scalar_read_number(item->valuestring, &code); /* other text leaves 0 */
    if (code < 1 || code > EXIT_CODE_MAX || code != (int)code)
        return false;
    return is_given[(int)code] = true;
}

/* A single code may stand without a list. */
static void read_exit_codes(const struct fields *document, struct job_document *job, struct json_writer *out)
{
    const cJSON *list = field_get(document, "skip_exit_codes"), *item;
    bool is_given[EXIT_CODE_MAX + 1] = {false};
    if (list == NULL || (cJSON_IsArray(list) && list->child == NULL))
        return;
    bool is_valid = cJSON_IsArray(list) || mark_exit_code(list, is_given);
    cJSON_ArrayForEach(item, list)
        is_valid = is_valid && mark_exit_code(item, is_given);
    if (!is_valid)
        field_refuse(document, "skip_exit_codes", "must be a list of whole numbers from 1 to %d", EXIT_CODE_MAX);
    json_key(out, "skip_exit_codes");
    json_array_begin(out);
    for (int code = 1; code <= EXIT_CODE_MAX; code++)
        if (is_given[code]) {
            json_int(out, code);
            buffer_append_char(&job->values.exit_codes, (char)code);
        }
    json_array_end(out);
}

/* --- approval, calls --- */

static void read_approval(const struct fields *document, const struct job_target *to)
{
    struct job_rules *rules = &to->spec->rules;
    struct fields approval;
    if (!job_group_open(document, "/approval", &approval))
        return;
    rules->approval_role = ROLE_OPERATOR + field_choice(&approval, "role", 0);

    const struct job_group_start start = job_group_begin(&approval, to->out);
    json_member_string(to->out, "role", role_name((enum role)rules->approval_role));
    (void)job_group_copy(&approval, to);
    job_group_end(&start, true, to->out);
}

/* "10/s", "100/5m" */
static bool parse_rate(const char *text, struct job_rules *rules)
{
    const size_t digits = text != NULL ? strspn(text, "0123456789") : 0;
    char period[DURATION_TEXT_SIZE];
    struct error ignored;
    if (digits == 0 || digits > 7 || text[digits] != '/' || strlen(text) >= sizeof period)
        return false;
    const char *unit = text + digits + 1;
    (void)snprintf(period, sizeof period, "%s%s", *unit >= '0' && *unit <= '9' ? "" : "1", unit);
    rules->calls_group_rate = strtol(text, NULL, 10);
    return rules->calls_group_rate >= 1 && rules->calls_group_rate <= RATE_MAX &&
           duration_parse(period, strlen(period), &rules->calls_group_period_ms, &ignored) == STATUS_OK &&
           rules->calls_group_period_ms >= 1000 && rules->calls_group_period_ms <= RATE_PERIOD_MAX_MS;
}

static void write_rate(const struct job_rules *rules, struct json_writer *out)
{
    char period[DURATION_TEXT_SIZE], text[DECIMAL_TEXT_SIZE + 1 + DURATION_TEXT_SIZE];
    duration_format(rules->calls_group_period_ms, period);
    (void)snprintf(text, sizeof text, "%d/%s", (int)rules->calls_group_rate,
                   period + (period[0] == '1' && strlen(period) == 2));
    json_member_string(out, "group_rate", text);
}

static void read_calls(const struct fields *document, const struct job_target *to)
{
    struct job_rules *rules = &to->spec->rules;
    struct fields calls;
    if (!job_group_open(document, "/calls", &calls))
        return;

    const cJSON *rate = field_get(&calls, "group_rate");
    if (rate != NULL && !parse_rate(cJSON_GetStringValue(rate), rules)) {
        field_refuse(&calls, "group_rate", "must be such as 10/s, 100/m or 5/10m: 1 to %d calls in 1s to 24h",
                     RATE_MAX);
        return;
    }

    const struct job_group_start start = job_group_begin(&calls, to->out);
    if (rate != NULL)
        write_rate(rules, to->out);
    const bool has_others = job_group_copy(&calls, to);
    job_group_end(&start, rate != NULL || has_others, to->out);
}

/* --- combinations --- */

static void check_combinations(const struct fields *document, struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    const bool is_ping = rules->ping_grace_ms > 0, has_outputs = rules->outputs.size > 0;
    const bool has_calls = rules->calls_group_rate + rules->calls_group_max_concurrent + rules->calls_dependents > 0;
    const bool is_on_all = job->spec.placement == PLACEMENT_ALL || rules->on_all_hosts;
    const struct {
        const char *key;
        bool is_used, needs_cluster;
    } fields[] = {{"each", job_runs_sets(rules), true},
                  {"params", rules->param_names.size > 0 && !job_runs_sets(rules), false},
                  {"outputs", has_outputs, true},
                  {"skip_exit_codes", rules->skip_exit_codes.size > 0, false},
                  {"approval", rules->approval_role != 0, true},
                  {"one_round_at_a_time", rules->one_round_at_a_time != 0, true},
                  {"calls", has_calls, true}};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        if (fields[i].is_used && is_ping)
            field_refuse(document, fields[i].key, "cannot be combined with \"ping\": the work runs elsewhere");
        else if (fields[i].is_used && fields[i].needs_cluster && rules->is_autonomous)
            field_refuse(document, fields[i].key,
                         "needs the cluster, and an autonomous job runs without it; turn off \"autonomous\"");
    }
    if (rules->one_round_at_a_time && rules->depends_count > 0)
        field_refuse(document, "one_round_at_a_time",
                     "cannot be combined with \"depends_on\"; set it on the first job of the pipeline");
    if (has_outputs && is_on_all)
        field_refuse(document, "outputs", "cannot be combined with \"all\" in placement: each run would have its own");
    if (has_calls && (rules->approval_role != 0 || is_on_all))
        field_refuse(document, "calls", "a job with \"approval\", or with \"all\" in placement, takes no calls");
    if (rules->approval_role != 0 && job->spec.concurrency == CONCURRENCY_REPLACE)
        warnings_add(&job->warnings, "no_effect", "/concurrency",
                     "approved runs wait for each other; none is replaced");
}

/* Third-party executors may have exit codes. */
static void need_exit_codes(const struct fields *document, const char *key, const struct job_document *job)
{
    static const char *const without[] = {"http", "sql", "mqtt", "smtp"};
    for (size_t i = 0; i < sizeof without / sizeof *without; i++)
        if (strcmp(job->spec.executor, without[i]) == 0)
            field_refuse(document, key, "the executor \"%s\" has no exit codes", without[i]);
}

static void check_guarded(const struct fields *document, const char *key, const struct job_document *job)
{
    if (job->spec.rules.ping_grace_ms > 0)
        field_refuse(document, key, "cannot be combined with \"ping\": the work runs elsewhere");
    else
        need_exit_codes(document, key, job);
}

static void check_changing(const struct fields *document)
{
    const cJSON *list = field_get(document, "changing");
    if (list != NULL && !cJSON_IsArray(list))
        field_refuse(document, "changing", "must be a list of names");
}

bool pipeline_read(const struct fields *document, const struct schedule *schedule, struct job_document *job,
                   const struct job_target *to)
{
    struct json_writer *out = to->out;
    struct job_rules *rules = &job->spec.rules;
    buffer_init(&job->values.defaults, RUN_PARAMS_BYTES_MAX);
    buffer_init(&job->values.param_names, JOB_DOCUMENT_MAX);
    buffer_init(&job->values.outputs, JOB_DOCUMENT_MAX);
    buffer_init(&job->values.exit_codes, EXIT_CODE_MAX);
    const bool done = read_params(document, schedule, job, out) && read_outputs(document, job, out);
    read_exit_codes(document, job, out);
    if (job->values.exit_codes.size > 0)
        need_exit_codes(document, "skip_exit_codes", job);
    if (job_value_copy_named(document, "guarded", to))
        check_guarded(document, "guarded", job);
    if (job_value_copy_named(document, "observe_guards", to))
        check_guarded(document, "observe_guards", job);
    read_approval(document, to);
    read_calls(document, to);
    rules->params = buffer_bytes(&job->values.defaults);
    rules->param_names = texts_of(&job->values.param_names);
    rules->outputs = texts_of(&job->values.outputs);
    rules->skip_exit_codes = buffer_bytes(&job->values.exit_codes);
    check_combinations(document, job);
    check_changing(document);
    return done && job->values.exit_codes.failed == STATUS_OK;
}
