#include "node/backup/job.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json.h"
#include "lib/base/logging.h"
#include "state/tables.h"

enum {
    LOOK_MS = 10000,
    WAIT_MS = 500, /* for a proposal in flight */
    TIMEOUT_MS = 6 * 60 * 60 * 1000,
    ATTEMPTS = 3,
    RETRY_MS = 60000,
    RETRY_FACTOR = 5,
    RETRY_MS_MAX = 10 * 60000,
    CATCHUP = 1,
};

void backup_job_init(struct backup_job *job, const struct backup_config *config, struct cluster *cluster,
                     struct scheduler *scheduler)
{
    *job = (struct backup_job){
        .schedule = config->schedule, .timezone = config->timezone, .cluster = cluster, .scheduler = scheduler};
}

void backup_job_set_schedule(struct backup_job *job, const char *schedule, const char *timezone)
{
    job->schedule = schedule;
    job->timezone = timezone;
    backup_job_nodes_changed(job);
}

void backup_job_lead(struct backup_job *job)
{
    backup_job_nodes_changed(job);
    job->was_told_of_dependents = false;
}

void backup_job_nodes_changed(struct backup_job *job)
{
    job->look_ms = 0;
    job->is_settled = false;
}

/* --- the wanted job --- */

static void fill_spec(const struct backup_job *job, struct job_spec *ret)
{
    *ret = (struct job_spec){.name = BACKUP_JOB,
                             .executor = BACKUP_EXECUTOR,
                             .enabled = true,
                             .concurrency = CONCURRENCY_FORBID,
                             .missed_policy = MISSED_POLICY_EXECUTE_ONE,
                             .on_node_loss = NODE_LOSS_RETRY,
                             .max_concurrent = 1,
                             .catchup_limit = CATCHUP,
                             .timeout_ms = TIMEOUT_MS,
                             .retry = {.max_attempts = ATTEMPTS,
                                       .initial_interval_ms = RETRY_MS,
                                       .max_interval_ms = RETRY_MS_MAX,
                                       .multiplier_thousandths = RETRY_FACTOR * 1000},
                             .placement = PLACEMENT_LEADER,
                             .schedule_count = 1,
                             .schedules = {job->schedule}};
    (void)snprintf(ret->timezone, sizeof ret->timezone, "%s", job->timezone); /* the configuration limits it */
}

/* The members that every job has, in the same order (model/document.c). */
static void write_document(const struct job_spec *spec, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "name", spec->name);
    json_member_string(&w, "description", "Backup of the cluster, as the configuration of the leader says");
    json_member_string(&w, "schedule", spec->schedules[0]);
    json_member_string(&w, "timezone", spec->timezone);
    json_member_string(&w, "dst_gap", "fire");
    json_member_string(&w, "dst_overlap", "first");
    json_member_string(&w, "day_match", "any");
    json_member_string(&w, "executor", spec->executor);
    json_key(&w, "config");
    json_object_begin(&w);
    json_object_end(&w);
    json_member_duration(&w, "timeout", spec->timeout_ms);
    json_member_string(&w, "concurrency", concurrency_name(spec->concurrency));
    json_member_int(&w, "max_concurrent", spec->max_concurrent);
    json_member_string(&w, "missed_run_policy", missed_policy_name(spec->missed_policy));
    json_member_string(&w, "catchup_window", "unlimited");
    json_member_int(&w, "catchup_limit", spec->catchup_limit);
    json_member_string(&w, "on_node_loss", node_loss_name(spec->on_node_loss));
    json_member_string(&w, "on_lease_loss", "cancel");
    json_key(&w, "retry_policy");
    json_object_begin(&w);
    json_member_int(&w, "max_attempts", spec->retry.max_attempts);
    json_member_duration(&w, "initial_interval", spec->retry.initial_interval_ms);
    json_member_duration(&w, "max_interval", spec->retry.max_interval_ms);
    json_member_int(&w, "multiplier", RETRY_FACTOR);
    json_member_int(&w, "jitter", 0);
    json_object_end(&w);
    json_key(&w, "tags");
    json_object_begin(&w);
    json_object_end(&w);
    json_member_string(&w, "placement", placement_name(spec->placement));
    json_object_end(&w);
}

/* --- commands --- */

static void on_done(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct backup_job *job = arg;
    (void)token;
    const char *what = job->in_flight;
    job->in_flight = NULL; /* if it was refused, the next look tries again */
    if (outcome->status != STATUS_OK)
        return;
    if (outcome->result.status == STATUS_OK)
        LOG_INFO(what, LOG_STRING("job", BACKUP_JOB));
    else if (outcome->result.status == STATUS_CONFLICT && !job->was_told_of_dependents) {
        LOG_WARN("no node makes backups any more, and their job stays, because other jobs depend on it",
                 LOG_STRING("job", BACKUP_JOB), LOG_HINT("change depends_on of these jobs"));
        job->was_told_of_dependents = true;
    }
}

static void propose(struct backup_job *job, const struct buffer *command, const char *what)
{
    struct error err;
    enum status status = command->failed != STATUS_OK
                             ? error_set(&err, command->failed, "out of memory")
                             : cluster_propose(job->cluster, PROPOSE_DECISION, buffer_bytes(command),
                                               (struct waiter){on_done, job, 0}, &err);
    job->in_flight = status == STATUS_OK ? what : NULL;
    if (status != STATUS_OK)
        LOG_DEBUG("the job of the backups is not changed yet", LOG_ERROR_FIELD(&err));
}

/* Due times of the old schedule that are due must not get lost. False: they are being decided now. */
static bool find_due(const struct backup_job *job, uint64_t serial, int64_t now_ms, struct decision *decision,
                     const struct decision **ret)
{
    bool any = false;
    enum status status = scheduler_due(job->scheduler, serial, now_ms, decision, &any);
    *ret = any ? decision : NULL;
    return status == STATUS_OK || status == STATUS_NOT_FOUND;
}

struct present {
    struct id id;
    struct job_row row;
    struct job_spec spec;
    bool is_there;
    const char *own; /* name of this node, whose row may be of an earlier start */
    bool has_node;   /* another node has the executor */
};

static void put(struct backup_job *job, const struct present *present, const struct job_spec *spec,
                const struct buffer *document, int64_t now_ms)
{
    struct decision decision;
    struct buffer command;
    struct job_put put = {.id = present->is_there ? present->id : scheduler_new_id(job->scheduler, now_ms),
                          .expected_version = present->is_there ? present->row.version : 0,
                          .mark_ms = now_ms,
                          .spec = *spec,
                          .document = buffer_bytes(document)};
    put.spec.id = put.id;
    put.resets_mark = present->is_there && (strcmp(present->spec.schedules[0], spec->schedules[0]) != 0 ||
                                            strcmp(present->spec.timezone, spec->timezone) != 0);
    if (put.resets_mark && !find_due(job, present->row.serial, now_ms, &decision, &put.due))
        return;
    buffer_init(&command, ENTRY_SIZE_MAX);
    job_put_encode(&put, &command);
    propose(job, &command,
            present->is_there ? "the schedule of the backups follows this leader's configuration"
                              : "scheduled backups begin");
    buffer_deinit(&command);
}

static void delete (struct backup_job *job, const struct present *present, int64_t now_ms)
{
    struct decision decision;
    struct buffer command;
    struct job_delete delete = {.id = present->id, .expected_version = present->row.version};
    if (!find_due(job, present->row.serial, now_ms, &decision, &delete.due))
        return;
    buffer_init(&command, ENTRY_SIZE_MAX);
    job_delete_encode(&delete, &command);
    propose(job, &command, "scheduled backups end: no node has them in its configuration");
    buffer_deinit(&command);
}

/* --- the present job --- */

static enum status look_at_nodes(struct state_view *view, struct present *present, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    struct node_row node;
    while (rows_next(&rows, &node))
        for (uint32_t i = 0; i < node.executor_count && strcmp(node.name, present->own) != 0; i++)
            present->has_node |= strcmp(node.executors[i], BACKUP_EXECUTOR) == 0;
    return rows_end(&rows, STATUS_OK);
}

static enum status read_job(struct state_view *view, struct present *present, struct error *err)
{
    enum status status = state_find_job(view, BACKUP_JOB, strlen(BACKUP_JOB), &present->id, err);
    if (status == STATUS_OK)
        status = state_get_job(view, &present->id, &present->row, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    present->is_there = true;
    return state_get_spec(view, present->row.serial, &present->spec, err);
}

static void compare(struct backup_job *job, const struct present *present, int64_t now_ms)
{
    struct job_spec spec;
    struct buffer document;
    fill_spec(job, &spec);
    buffer_init(&document, JOB_DOCUMENT_MAX);
    write_document(&spec, &document);
    bool is_same = present->is_there && present->row.enabled && present->row.document.size == document.size &&
                   memcmp(present->row.document.data, document.data, document.size) == 0;
    if (!is_same && document.failed == STATUS_OK)
        put(job, present, &spec, &document, now_ms);
    buffer_deinit(&document);
}

static void look(struct backup_job *job, int64_t now_ms)
{
    struct present present = {.own = cluster_node_id(job->cluster)};
    struct state_view view;
    struct error err;
    if (state_view_begin(cluster_state(job->cluster), &view, &err) != STATUS_OK)
        return; /* the next read or write of the state reports it */
    enum status status = read_job(&view, &present, &err);
    if (status == STATUS_OK && job->schedule == NULL)
        status = look_at_nodes(&view, &present, &err);
    if (status != STATUS_OK)
        LOG_ERROR("the job of the backups cannot be read", LOG_ERROR_FIELD(&err));
    else if (job->schedule != NULL)
        compare(job, &present, now_ms);
    else if (present.is_there && !present.has_node)
        delete (job, &present, now_ms);
    job->is_settled = status == STATUS_OK && job->schedule == NULL && (present.has_node || !present.is_there);
    state_view_end(&view);
}

int64_t backup_job_step(struct backup_job *job, int64_t now_ms)
{
    if (job->is_settled)
        return INT64_MAX;
    bool is_due = now_ms >= job->look_ms || job->look_ms > now_ms + LOOK_MS; /* the clock may be set back */
    if (!is_due)
        return job->look_ms;
    bool is_ready = job->in_flight == NULL;
    job->look_ms = now_ms + (is_ready ? LOOK_MS : WAIT_MS);
    if (is_ready)
        look(job, now_ms);
    return job->is_settled ? INT64_MAX : job->look_ms;
}
