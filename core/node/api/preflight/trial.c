/* POST /jobs:try makes the temporary job of a trial (state/trials/trials.h) from a definition that the caller may save.
 * A dry run says where it would run. */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json_get.h"
#include "lib/base/time_order.h"
#include "model/trial/outputs.h"
#include "node/api/cluster/consent.h"
#include "model/describe/earlier_defaults.h"
#include "model/describe/implied.h"
#include "node/api/jobs/edit.h"
#include "node/api/preflight/places.h"
#include "node/api/preflight/trial_values.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/runs/answer.h"
#include "state/homes/homes.h"
#include "state/hosts/read.h"
#include "state/jobs/selection.h"
#include "state/level.h"
#include "state/sets/sets.h"
#include "state/trials/trials.h"

enum { NAMES_MAX = COMMAND_NODES_MAX, SUFFIX_SIZE = 8, APPROVAL_WAIT_MS = 3600 * 1000, TEXT_BYTES_MAX = 16 * 1024 };

struct trial_request {
    struct edit edit;
    bool wants_all;
    char on[HOST_NAME_TEXT_SIZE]; /* "": the node chooses */
    struct trial_values values;
};

struct choice {
    bool is_at_home;
    struct buffer names; /* texts: the first ones */
    uint32_t count;
    bool is_on_hosts;
    bool has_all;   /* the definition runs on each place */
    bool takes_all; /* and so does the trial */
    bool has_sets;
    bool is_paused;        /* the saved job */
    struct buffer missing; /* texts: the values that the request must give */
};

/* --- where --- */

static enum status walk_places(const struct trial_request *trial, const struct checked_job *checked,
                               struct choice *choice, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(&trial->edit), &view, err));

    const bool takes_one = !choice->takes_all && (choice->is_on_hosts || choice->has_all);
    struct job_place place = {.host = 0};
    while (!takes_one || choice->count == 0) {
        TRY(place_next(trial->edit.change.api, &view, checked, &place, err));
        const bool is_wanted = trial->on[0] == '\0' || strcmp(trial->on, place.name) == 0;
        const bool is_usable = place.may_get_job && (place.node[0] != '\0' || choice->takes_all);
        if (!is_wanted || !is_usable)
            continue;
        if (choice->count++ < NAMES_MAX)
            texts_add(&choice->names, place.name);
    }
    return STATUS_OK;
}

/* A trial goes to the machine on which the job runs or would run, if the placement of the trial allows that. */
static enum status choose_home(const struct trial_request *trial, const struct job_current *saved,
                               const struct job_document *job, struct choice *choice, struct error *err)
{
    const bool has_choice = choice->count > 1 && job_keeps_home(&job->spec);
    if (!has_choice)
        return STATUS_OK;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_home home = {.node = ""};
    TRY(state_view_begin(edit_state(&trial->edit), &view, err));
    if (saved != NULL)
        TRY(state_get_home(&view, &saved->spec, &home, err));
    if (home.node[0] == '\0')
        memcpy(home.node, trial->edit.first_home, sizeof home.node);
    if (!texts_have(texts_of(&choice->names), home.node))
        return STATUS_OK;

    buffer_clear(&choice->names);
    texts_add(&choice->names, home.node);
    choice->count = 1;
    choice->is_at_home = true;
    return STATUS_OK;
}

/* An editor must not take the command of an allowed user to another machine than its home. */
static enum status check_choice(const struct trial_request *trial, const struct job_current *saved, struct error *err)
{
    const bool editor_chooses = trial->on[0] != '\0' && trial->edit.change.caller->role != ROLE_ADMINISTRATOR;
    if (!editor_chooses || saved == NULL)
        return STATUS_OK;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    bool is_guarded = false;
    TRY(state_view_begin(edit_state(&trial->edit), &view, err));
    TRY(or_absent(consent_guards_home(&view, saved->row.serial, &is_guarded, err)));
    if (is_guarded)
        return error_set(err, STATUS_FORBIDDEN, "only an administrator may choose the node of a job that has \"user\"");
    return STATUS_OK;
}

static enum status choose_places(const struct trial_request *trial, const struct job_document *job,
                                 struct choice *choice, struct error *err)
{
    choice->is_on_hosts = job_runs_on_hosts(&job->spec.rules);
    choice->has_all = job->spec.rules.on_all_hosts || job->spec.placement == PLACEMENT_ALL;
    choice->takes_all = choice->has_all && trial->wants_all;
    if (job->spec.placement == PLACEMENT_LEADER && trial->on[0] != '\0')
        return error_set(err, STATUS_INVALID, "this job runs on the leader, so you cannot choose its node");

    __attribute__((cleanup(checked_job_deinit))) struct checked_job checked = {.spec = job->spec};
    TRY(check_job_new(&job->spec, buffer_bytes(&job->text), &checked.job, err));
    TRY(or_absent(walk_places(trial, &checked, choice, err)));
    if (choice->names.failed)
        return error_no_memory(err);
    if (choice->count == 0)
        return error_set(err, STATUS_CONFLICT, "no %s%s%s matches the placement of the job",
                         choice->is_on_hosts ? "connected host" : "node", trial->on[0] != '\0' ? " named " : "",
                         trial->on);
    return STATUS_OK;
}

/* --- the temporary job --- */

static enum status check_definition(const struct job_document *job, struct error *err)
{
    const struct job_rules *rules = &job->spec.rules;
    if (rules->watched || rules->cron_entry.size > 0)
        return error_set(err, STATUS_INVALID, "the job of a crontab line has no trial; use chronosctl job check");
    return STATUS_OK;
}

static bool narrow_to_host(cJSON *input, const char *host)
{
    cJSON *placement = json_get(input, "placement");
    cJSON_DeleteItemFromObjectCaseSensitive(input, "rollout");
    cJSON_DeleteItemFromObjectCaseSensitive(placement, "all");
    cJSON_DeleteItemFromObjectCaseSensitive(placement, "hosts");
    return cJSON_AddItemToObjectCS(placement, "hosts", cJSON_CreateStringArray(&host, 1));
}

/* Keeps the fields that decide what one run does. The caller frees *ret, also after an error. */
static enum status make_input(const struct job_document *job, const struct choice *choice, cJSON **ret,
                              struct error *err)
{
    static const char *const kept[] = {
        "name",      "tags",    "timezone", "executor",        "config",  "timeout", "concurrency",    "max_concurrent",
        "placement", "rollout", "locks",    "skip_exit_codes", "outputs", "guarded", "observe_guards", "approval",
        "expect",    "notify",  NULL};
    TRY(document_parse_members(buffer_bytes(&job->text), kept, ret, err));
    cJSON *input = *ret;
    if (job->spec.concurrency != CONCURRENCY_ALLOW) /* it limits the sets of `each` */
        cJSON_DeleteItemFromObjectCaseSensitive(input, "max_concurrent");

    /* A trial alerts nobody if it hangs, and holds the locks of its job. */
    if (job->spec.timeout_ms == 0)
        (void)cJSON_SetValuestring(json_get(input, "timeout"), "1d"); /* A shorter text needs no memory. */

    bool is_whole = defaults_spell_out(input, DEFAULTS_EARLIER, NULL); /* The definition omits only those. */
    is_whole &= implied_spell_out(input);
    is_whole &= cJSON_AddStringToObject(input, "schedule", "@manually") != NULL;
    is_whole &= cJSON_AddFalseToObject(input, "enabled") != NULL;
    is_whole &= cJSON_AddStringToObject(input, "on_node_loss", "fail") != NULL;
    is_whole &= cJSON_AddStringToObject(input, "catchup_window", "1h") != NULL;
    is_whole &= cJSON_AddNumberToObject(cJSON_AddObjectToObject(input, "retry_policy"), "max_attempts", 1) != NULL;
    if (choice->is_on_hosts && !choice->takes_all)
        is_whole &= narrow_to_host(input, choice->names.data);
    return is_whole ? STATUS_OK : error_no_memory(err);
}

static void obey_saved_job(const struct job_current *saved, struct job_rules *rules)
{
    rules->trial_of = (int64_t)saved->row.serial;
    rules->approval_role = later(rules->approval_role, saved->spec.rules.approval_role);
    rules->approval_others_only |= saved->spec.rules.approval_others_only;
    if (saved->spec.rules.approval_timeout_ms != 0)
        rules->approval_timeout_ms = saved->spec.rules.approval_timeout_ms;
}

static enum status write_command(struct edit *edit, const struct job_current *saved, struct job_document *job,
                                 const struct choice *choice, struct error *err)
{
    struct change *change = &edit->change;
    struct job_spec *spec = &job->spec;
    char id[ID_TEXT_SIZE];
    spec->id = scheduler_new_id(change->api->config.scheduler, change->now_ms);
    id_format("", &spec->id, id);

    const size_t name_size = strnlen(spec->name, JOB_NAME_MAX - strlen(TRIAL_INFIX) - SUFFIX_SIZE);
    memcpy(stpcpy(spec->name + name_size, TRIAL_INFIX), id + strlen(id) - SUFFIX_SIZE, SUFFIX_SIZE + 1);
    const struct bytes rest = document_behind_name(buffer_bytes(&job->text));
    auto_buffer struct buffer document = {.limit = JOB_DOCUMENT_MAX};
    buffer_appendf(&document, "{\"name\":\"%s\"%.*s", spec->name, (int)rest.size, (const char *)rest.data);
    if (document.failed)
        return error_set(err, document.failed, "the job is too large for a trial");

    const struct bytes nodes = {choice->names.data, spec->placement == PLACEMENT_ALL ? choice->names.size : 0};
    trial_encode(spec, buffer_bytes(&document), nodes, change->command);
    if (saved != NULL)
        change_use(change, SHARE_JOBS, 1);

    const struct job_change audited = edit_audited(edit, edit->name);
    const struct job_after after = {.document = buffer_bytes(&job->text), .enabled = true};
    change->audit = job_audit_document(&audited, NULL, &after);
    return STATUS_OK;
}

/* --- the dry run --- */

static void append_names(struct buffer *out, struct bytes names)
{
    for (const char *name = texts_next(names, NULL); name != NULL; name = texts_next(names, name))
        buffer_appendf(out, "%s%s", name != names.data ? ", " : "", name);
}

static void summarize(const struct job_spec *spec, const char *user, const struct choice *choice, struct buffer *out)
{
    const char *kind = choice->is_on_hosts ? "host" : "node";
    buffer_append_string(out, "The trial is a real run on ");
    if (choice->count == 1)
        buffer_appendf(out, "the %s ", kind);
    else if (choice->takes_all)
        buffer_appendf(out, "%u %ss: ", choice->count, kind);
    else
        buffer_appendf(out, "%s of the nodes ", spec->placement == PLACEMENT_LEADER ? "the leader" : "one");
    append_names(out, buffer_bytes(&choice->names));
    buffer_append_string(out, choice->count > NAMES_MAX ? " and others" : "");
    if (user != NULL)
        buffer_appendf(out, ", as %.64s", user);

    char timeout[DURATION_TEXT_SIZE];
    duration_format(spec->timeout_ms, timeout);
    if (spec->timeout_ms > 0)
        buffer_appendf(out, ", for at most %s", timeout);
    buffer_append_string(out, choice->has_sets ? ", with the first set of values." : ".");
    if (spec->rules.locks.size > 0) {
        buffer_append_string(out, " It waits for its locks: ");
        append_names(out, spec->rules.locks);
        buffer_append_char(out, '.');
    }
    buffer_append_string(out, spec->rules.approval_role != 0 ? " It waits for approval." : "");
    if (choice->is_paused)
        buffer_append_string(out, " The job is paused, but the pause does not stop a trial.");
}

static void write_preview(const struct job_spec *spec, const cJSON *input, const struct choice *choice,
                          struct buffer *out)
{
    auto_buffer struct buffer summary = {.limit = TEXT_BYTES_MAX};
    const char *user = json_get_string(json_get(input, "config"), user_option_of(spec->executor));
    summarize(spec, user, choice, &summary);

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "summary", summary.failed ? "" : summary.data);
    json_member_int(&w, "runs", choice->takes_all ? choice->count : 1);
    if (!choice->takes_all && (choice->is_on_hosts || spec->placement == PLACEMENT_ALL))
        json_member_string(&w, "on", choice->names.data);
    json_member_bool(&w, "has_all", choice->has_all);

    const struct bytes missing = buffer_bytes(&choice->missing);
    json_key(&w, "needs");
    json_array_begin(&w);
    for (const char *name = texts_next(missing, NULL); name != NULL; name = texts_next(missing, name))
        json_string(&w, name);
    json_array_end(&w);
    json_object_end(&w);
}

/* --- the route --- */

static void choice_deinit(struct choice *choice)
{
    buffer_deinit(&choice->names);
    buffer_deinit(&choice->missing);
}

/* A new node is ready a moment before the state has it. */
static enum status read_is_registered(const struct edit *edit, bool *ret, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(edit), &view, err));

    struct node_row node;
    const enum status status = state_get_node(&view, cluster_node_id(edit->change.api->config.cluster), &node, err);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

static bool is_paused(const struct change *change, const struct job_current *saved)
{
    int64_t until_ms;
    if (saved == NULL)
        return false;
    return scheduler_job_is_paused(change->api->config.scheduler, saved->spec.serial, change->now_ms, &until_ms);
}

static enum status build_trial(struct edit *edit, const struct job_current *saved,
                               const struct job_document *definition, struct error *err)
{
    const struct trial_request *trial = (const struct trial_request *)edit;
    __attribute__((cleanup(choice_deinit))) struct choice choice = {
        .names = {.limit = TEXT_BYTES_MAX},
        .missing = {.limit = JOB_DOCUMENT_MAX},
        .is_paused = is_paused(&edit->change, saved),
        .has_sets = definition->spec.rules.set_count > 0 && cJSON_GetArraySize(trial->values.params) == 0};
    auto_json cJSON *input = NULL;
    TRY(check_definition(definition, err));
    TRY(check_choice(trial, saved, err));

    bool is_registered = false;
    TRY(read_is_registered(edit, &is_registered, err));
    if (!is_registered)
        return change_wait(&edit->change, err);

    TRY(choose_places(trial, definition, &choice, err));
    TRY(choose_home(trial, saved, definition, &choice, err));
    TRY(make_input(definition, &choice, &input, err));
    TRY(trial_values_apply(edit, &trial->values, definition, input, &choice.missing, err));
    if (choice.missing.size > 0 && !edit->change.is_dry_run)
        return error_set(err, STATUS_INVALID, "the trial lacks a value; add the query parameter %s",
                         choice.missing.data);

    struct job_defaults defaults = edit_defaults(edit);
    defaults.keeps_mistakes = true; /* The definition has passed that check. */
    struct job_document job;
    enum status status = STATUS_NO_MEMORY;
    if (!job_document_parse(input, NULL, &defaults, &job, &status, edit->change.body.errors))
        return edit_reject_fields(edit, false, status, err);

    struct job_rules *rules = &job.spec.rules;
    rules->has_left_sandbox = definition->spec.rules.has_left_sandbox;
    rules->sandboxed_on = definition->spec.rules.sandboxed_on;
    if (saved != NULL)
        obey_saved_job(saved, rules);
    if (rules->approval_role != 0 && rules->approval_timeout_ms == 0)
        rules->approval_timeout_ms = APPROVAL_WAIT_MS;
    const bool names_place = trial->on[0] != '\0' || choice.is_at_home;
    if (!choice.is_on_hosts && names_place)
        job.spec.placement = PLACEMENT_ALL; /* only such a run is pinned to a node */

    status = STATUS_OK;
    if (edit->change.is_dry_run)
        write_preview(&job.spec, input, &choice, edit->change.out);
    else
        status = write_command(edit, saved, &job, &choice, err);
    job_document_deinit(&job);
    return status;
}

static enum status read_trial(struct change *change, const struct http_request *request, struct error *err)
{
    struct trial_request *trial = (struct trial_request *)change;
    enum status status = STATUS_OK;
    (void)query_bool(request, "all", &trial->wants_all, &status, err);
    TRY(status);
    TRY(query_text(request, "on", trial->on, sizeof trial->on, err));
    if (trial->wants_all && trial->on[0] != '\0')
        return error_set(err, STATUS_MALFORMED, "the query parameters all and on exclude each other");

    TRY(trial_values_read(request, &trial->values, err));
    trial->edit.instead = build_trial;
    return edit_read_unsaved(change, request, err);
}

static void deinit_trial(struct change *change)
{
    trial_values_deinit(&((struct trial_request *)change)->values);
    edit_deinit(change);
}

static enum status judge_trial(struct change *change, struct state_view *view, struct error *err)
{
    const enum status status = change->result.status;
    (void)view;
    if (status == STATUS_OK)
        return STATUS_OK;
    if (status == STATUS_CONFLICT)
        return error_set(err, status, "the saved job has as many runs as its concurrency allows; try again later");
    if (status == STATUS_TOO_MANY)
        return error_set(err, status, "a job can have %d open trials, and a cluster %d jobs", TRIALS_OF_JOB_MAX,
                         JOBS_MAX);
    return change_retry(change, err);
}

static enum status answer_trial(struct change *change, struct state_view *unused, struct error *err)
{
    (void)unused;
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(change_state(change), &view, err));
    TRY(run_answer(change, &view, &change->result.id, err));
    if (change->out->failed)
        return STATUS_OK;

    change->out->size--; /* removes the closing brace */
    buffer_append_string(change->out, ",\"executions\":[");
    for (uint32_t i = 0; i < COMMAND_NODES_MAX; i++) {
        const struct id run = set_run_id(&change->result.id, i);
        bool is_open = false, has_ended = false;
        TRY(row_exists(&view, KEY(&open_table, &run), &is_open, err));
        TRY(row_exists(&view, KEY(&executions_table, &run), &has_ended, err));
        if (!is_open && !has_ended)
            break;

        char id[ID_TEXT_SIZE];
        id_format(EXECUTION_ID_PREFIX, &run, id);
        buffer_appendf(change->out, "%s\"%s\"", i > 0 ? "," : "", id);
        if (i == 0)
            change_set_location(change, "executions", id);
    }
    buffer_append_string(change->out, "]}");
    return STATUS_OK;
}

static const struct change_type trial_type = {
    EDIT_TYPE_UNSAVED,
    .size = sizeof(struct trial_request),
    .action = "job.try",
    .query = CHANGE_NAMES("dry_run", "job", "on", "all", TRIAL_PARAM_PREFIX, TRIAL_OUTPUT_PREFIX),
    .http_status = 202,
    .read = read_trial,
    .deinit = deinit_trial,
    .applied = judge_trial,
    .answer = answer_trial,
};

const struct route trial_routes[] = {
    {METHOD_POST, "/api/v1/jobs:try", change_handle, ROLE_EDITOR, &trial_type},
    {.pattern = NULL},
};
