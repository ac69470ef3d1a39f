/* Whether an assigned attempt starts. The order is what makes it start at most once: the journal, then the supervisor.
 */
#include "agent/assigned.h"

#include <stdlib.h>
#include <unistd.h>

#include "agent/autonomous/repeats.h"
#include "agent/autonomous/trials.h"
#include "agent/keeper.h"
#include "agent/supervisor/supervisor.h"
#include "agent/text.h"
#include "exec/attempt/run_values.h"
#include "exec/attempt/unit.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"
#include "state/restore/strays.h"
#include "state/trials/names.h"

/* Slots are made ahead of need, so that so many runs start on a full disk. */
enum { SPARE_SLOTS = 8, SLOTS_MAX = 2 * PROTOCOL_OPEN_MAX };

static bool is_slot_assigned(const struct assigned_list *list, uint32_t number)
{
    for (const struct assigned *assigned = list->first; assigned != NULL; assigned = assigned->next)
        if (assigned->index >= 0 && assigned->record.refusal[0] == '\0' && assigned->record.slot == number)
            return true;
    return false;
}

void assigned_prepare_slots(struct assigned_list *list)
{
    struct error err;
    uint32_t wanted = SPARE_SLOTS;
    for (const struct assigned *assigned = list->first; assigned != NULL; assigned = assigned->next)
        wanted += assigned->record.is_open;
    for (; list->prepared < wanted; list->prepared++)
        if (supervisor_slot_prepare((struct supervisor_slot){list->folder, list->prepared}, &err) != STATUS_OK)
            return;
}

/* A slot that the journal lacks may still have a supervisor: after the loss of the journal. */
static enum status find_slot(const struct assigned_list *list, uint32_t *ret, struct error *err)
{
    for (struct supervisor_slot slot = {list->folder, 0}; slot.number < SLOTS_MAX; slot.number++) {
        if (is_slot_assigned(list, slot.number))
            continue;
        int watch = supervisor_watch(slot);
        if (watch < 0) {
            *ret = slot.number;
            return supervisor_slot_prepare(slot, err);
        }
        (void)close(watch);
    }
    return error_set(err, STATUS_TOO_MANY, "all %d slots are in use", SLOTS_MAX);
}

static struct supervisor_executor describe_executor(const char *name, const cJSON *options, const cJSON *plugins)
{
    const cJSON *plugin = json_get(plugins, name);
    return (struct supervisor_executor){
        .name = name,
        .options = json_get(options, name),
        .file = json_get_string(plugin, "path"),
        .sha256 = json_get_string(plugin, "sha256"),
        .is_unconfined = cJSON_IsFalse(json_get(plugin, "confine")),
    };
}

enum status assigned_launch(struct keeper *keeper, struct supervisor_slot slot, const struct run_assignment *assignment,
                            int64_t lease_ms, int *ret_watch, struct error *err)
{
    const struct settings *settings = &keeper->settings;
    struct supervisor_executor executors[ALLOWED_MAX];
    const char *users[ALLOWED_MAX];
    if (settings->users.count == 0 && !settings->allows_crontab_users &&
        strcmp(assignment->executor, UNIT_EXECUTOR) != 0)
        return error_set(err, STATUS_FORBIDDEN, "%s allows no user", keeper->paths->settings);
    cJSON *options = cJSON_Parse(settings->options), *plugins = cJSON_Parse(settings->plugins);
    for (uint32_t i = 0; i < settings->executors.count; i++)
        executors[i] = describe_executor(settings->executors.names[i], options, plugins);
    for (uint32_t i = 0; i < settings->users.count; i++)
        users[i] = settings->users.names[i];
    struct supervisor_host host = {
        .name = keeper->identity.name,
        .config_path = keeper->paths->settings,
        .plugin_directory = keeper->paths->plugins,
        .data_dir = keeper->paths->data,
        .executors = executors,
        .executor_count = settings->executors.count,
        .units = settings->units,
        .default_user = settings->users.count > 0 ? settings->users.names[0] : "",
        .users = users,
        .user_count = settings->users.count,
        .crontabs_root = settings->allows_crontab_users ? settings->cron_root : NULL,
        .uses_pam = keeper->paths->is_default,
        .cgroup = getenv("CHRONOS_RUNS_CGROUP"),
        .umask = keeper->umask,
    };
    struct adopted_start start = {0};
    enum status status = options == NULL || plugins == NULL
                             ? error_no_memory(err)
                             : adoptions_prepare(keeper->adoptions, assignment, &start, err);
    host.acts_as_cron = start.is_adopted;
    host.is_system_line = start.is_system_line;
    if (status == STATUS_OK)
        status = supervisor_start(slot, &host, &start.assignment, lease_ms, ret_watch, err);
    adopted_start_deinit(&start);
    cJSON_Delete(options);
    cJSON_Delete(plugins);
    return status;
}

/* Why the cluster gets the attempt back, to place it again; NULL: it does not. */
static const char *give_back_cause(const struct keeper *keeper, const struct protocol_assign *assign)
{
    int64_t now_ms = clock_boot_ms();
    if (keeper->journal.is_paused)
        return "the host is paused";
    if (now_ms > assign->latest_start_boot_ms)
        return "the assignment came after its latest start";
    if (assign->lease_boot_ms != 0 && now_ms >= assign->lease_boot_ms)
        return "the assignment came after the end of its lease";
    return NULL;
}

static enum status check(const struct keeper *keeper, const struct protocol_assign *assign,
                         const struct run_assignment *assignment, struct error *err)
{
    if (assignment->attempt != assign->attempt.number || id_compare(&assignment->execution, &assign->attempt.run) != 0)
        return error_set(err, STATUS_INVALID, "the assignment is for another attempt");
    if (takeover_has_line(&keeper->takeover, &assignment->job_id))
        return error_set(err, STATUS_FORBIDDEN, "only its crontab starts this line");
    if (keeper_running(keeper) >= keeper->settings.max_runs)
        return error_set(err, STATUS_TOO_MANY, "the host has %u runs, as many as max_runs of %s allows",
                         keeper->settings.max_runs, keeper->paths->settings);
    return STATUS_OK;
}

/* CANCELLED: the attempt waits for another run of its autonomous job. OVERLAP makes the cluster ask less often. */
static enum status check_own_runs(struct keeper *keeper, struct journal_record *record,
                                  const struct run_assignment *assignment, struct error *err)
{
    const enum repeat_obstacle obstacle = repeats_make_way(keeper->autonomy.copies, &assignment->job_id, assignment);
    if (obstacle == OBSTACLE_OWN_RESULT)
        return error_set(err, STATUS_CANCELLED, "the agent first reports its own result for this due time");
    if (obstacle == OBSTACLE_OWN_RUN) {
        record->reason = REASON_OVERLAP;
        return error_set(err, STATUS_CANCELLED, "the agent has its own run for this due time");
    }

    if (!trials_would_overlap(keeper, record))
        return STATUS_OK;
    record->reason = REASON_OVERLAP;
    return error_set(err, STATUS_CANCELLED, "a trial and another run of its job wait for each other");
}

/* CANCELLED: released. */
static enum status start(struct keeper *keeper, struct assigned *assigned, const struct protocol_assign *assign,
                         struct error *err)
{
    struct run_assignment assignment;
    if (run_assignment_decode(assign->assignment, &assignment, err) != STATUS_OK)
        return err->code;
    TEXT_COPY(assigned->record.job, assignment.job_name);
    assigned->record.counts_for = id_is_zero(&assignment.saved_job) ? assignment.job_id : assignment.saved_job;
    assigned->record.work = stray_work_digest(run_values_of(assignment.values).params, assignment.overrides);
    if (assignment.trigger == TRIGGER_SCHEDULE || assignment.trigger == TRIGGER_CATCHUP)
        assigned->record.due_ms = assignment.scheduled_ms;
    assigned->is_plain = assignment.trigger != TRIGGER_BACKFILL && assignment.overrides.size == 0 &&
                         run_values_of(assignment.values).params.size == 0 && !job_name_is_trial(assignment.job_name);
    const char *cause = give_back_cause(keeper, assign);
    if (cause != NULL)
        return error_set(err, STATUS_CANCELLED, "%s", cause);
    TRY(check_own_runs(keeper, &assigned->record, &assignment, err));
    if (check(keeper, assign, &assignment, err) != STATUS_OK ||
        find_slot(&keeper->assigned, &assigned->record.slot, err) != STATUS_OK ||
        journal_add(&keeper->journal, &assigned->record, &assigned->index, err) != STATUS_OK)
        return err->code;
    if (!assigned->record.has_lease)
        TRY(journal_sync(&keeper->journal, err));
    return assigned_launch(keeper, (struct supervisor_slot){keeper->assigned.folder, assigned->record.slot},
                           &assignment, assign->lease_boot_ms, &assigned->watch, err);
}

static void record_not_started(struct keeper *keeper, struct assigned *assigned, struct error *err)
{
    assigned->record.outcome = err->code == STATUS_CANCELLED ? RUN_SKIPPED : RUN_FAILED;
    assigned->record.has_lease = false;
    (void)error_wrap(err, "not started");
    TEXT_COPY(assigned->record.refusal, err->message);
    if ((assigned->index >= 0 ? journal_update(&keeper->journal, assigned->index, &assigned->record, err)
                              : journal_add(&keeper->journal, &assigned->record, &assigned->index, err)) != STATUS_OK)
        LOG_ERROR("cannot write the journal", LOG_ERROR_FIELD(err));
}

void assigned_assign(struct keeper *keeper, const struct protocol_assign *assign)
{
    char run[ID_TEXT_SIZE];
    struct error err;
    if (assigned_find(&keeper->assigned, &assign->attempt) != NULL ||
        journal_find(&keeper->journal, &assign->attempt.run, assign->attempt.number) >= 0) {
        assigned_probe(keeper, &assign->attempt);
        return;
    }
    struct assigned *assigned = assigned_append(&keeper->assigned);
    if (assigned == NULL) {
        LOG_ERROR("cannot hold another attempt; the next link asks for it again");
        connection_restart(keeper);
        return;
    }
    assigned->record = (struct journal_record){
        .execution = assign->attempt.run,
        .attempt = assign->attempt.number,
        .is_open = true,
        .has_lease = assign->lease_boot_ms != 0,
        .taken_ms = clock_wall_ms(),
        .exit_code = -1,
    };
    keeper->assigned.needs_upkeep = true;
    id_format("exec_", &assign->attempt.run, run);
    if (start(keeper, assigned, assign, &err) == STATUS_OK) {
        LOG_INFO("run started", LOG_STRING("job", assigned->record.job), LOG_STRING("run", run),
                 LOG_U64("attempt", assigned->record.attempt));
        return;
    }
    const enum log_level level = assigned->record.reason == REASON_OVERLAP ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN;
    LOG_EVENT(level, "run not started", LOG_STRING("job", assigned->record.job), LOG_STRING("run", run),
              LOG_ERROR_FIELD(&err));
    record_not_started(keeper, assigned, &err);
}
