/* Finds work that waits for a person, and work that is behind its deadline. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "node/views/approval_decision.h"
#include "node/views/deadlines.h"
#include "node/views/findings/kinds.h"
#include "state/hosts/read.h"
#include "state/runs/approval.h"
#include "state/tables.h"

/* --- approvals --- */

static enum status add_approval(struct finding_list *list, const struct id *execution)
{
    struct open_run run;
    TRY(approval_read_decision(list->view, execution, &run, list->err));

    const struct finding finding = {.kind = FINDING_APPROVAL,
                                    .job = run.serial,
                                    .run = *execution,
                                    .params = run.extras.params,
                                    .at_ms = id_time_ms(execution)};
    struct listed_finding *listed = finding_add(list, &finding);
    if (listed == NULL)
        return STATUS_OK;

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, execution, id);
    buffer_appendf(&listed->advice, "chronosctl run approve %s", id);
    return STATUS_OK;
}

enum status find_approvals(struct finding_list *list)
{
    struct id run = {{0}};
    for (int read = 0; read < SCAN_ROWS_MAX && finding_list_wants_more(list, FINDING_APPROVAL); read++) {
        uint64_t job = 0;
        const enum status status = state_next_approval(list->view, &run, &run, &job, list->err);
        if (status != STATUS_OK)
            return or_absent(status);
        if (finding_list_has_job(list, job))
            TRY(or_absent(add_approval(list, &run)));
    }
    return STATUS_OK;
}

/* --- rollouts --- */

/* NOT_FOUND: the run is no rollout. */
static enum status add_if_paused_rollout(struct finding_list *list, const struct id *execution)
{
    struct rollout_row rollout;
    TRY(state_get_rollout(list->view, execution, &rollout, list->err));
    const int64_t pending = rollout.counts[RUN_PENDING];
    if (!rollout.is_paused || pending == 0)
        return STATUS_OK;

    struct open_run run;
    TRY(state_get_open(list->view, execution, &run, list->err));

    char words[96];
    (void)snprintf(words, sizeof words, "has a paused rollout, and %" PRId64 " %s", pending,
                   pending == 1 ? "host waits" : "hosts wait");
    struct listed_finding *listed = finding_add(
        list, &(struct finding){.kind = FINDING_PAUSED_ROLLOUT, .job = run.serial, .run = *execution, .words = words});
    if (listed == NULL)
        return STATUS_OK;

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, execution, id);
    buffer_appendf(&listed->advice, "chronosctl run resume %s", id);
    return STATUS_OK;
}

enum status find_paused_rollouts(struct finding_list *list)
{
    struct host_census census;
    TRY(state_get_census(list->view, &census, list->err));
    if (census.open_runs == 0)
        return STATUS_OK;

    struct rows rows = rows_of(list->view, KEY(&open_table), list->err);
    enum status status = STATUS_OK;
    for (int read = 0; status == STATUS_OK && read < SCAN_ROWS_MAX && rows_next_key(&rows); read++) {
        if (!finding_list_wants_more(list, FINDING_PAUSED_ROLLOUT))
            break;
        const struct id execution = key_id(&rows.key, 0);
        status = or_absent(add_if_paused_rollout(list, &execution));
    }
    return rows_end(&rows, status);
}

/* --- deadlines --- */

static void link_round(const struct shown_deadline *deadline, struct listed_finding *listed)
{
    if (listed == NULL || !deadline->has_round)
        return;

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &deadline->key.round, id);
    listed->run = deadline->key.round;
    buffer_appendf(&listed->link, "#/rounds/%s", id);
}

/* Work that was done after its deadline is no problem any more, but people ask for it in the morning. */
static void add_late_work(struct finding_list *list, const struct shown_deadline *deadline)
{
    const int64_t late_s = (deadline->done_ms - deadline->at_ms + 999) / 1000;
    char late[DURATION_TEXT_SIZE], words[DURATION_TEXT_SIZE + 32];
    duration_format((late_s < 60 ? late_s : late_s / 60 * 60) * 1000, late);
    (void)snprintf(words, sizeof words, "missed its deadline by %s", late);

    const struct finding finding = {
        .kind = FINDING_LATE_WORK, .job = deadline->key.serial, .at_ms = deadline->done_ms, .words = words};
    link_round(deadline, finding_add(list, &finding));
}

static void add_risk(struct finding_list *list, struct deadline_reader *reader, const struct shown_deadline *deadline)
{
    char cause[ERROR_TEXT_SIZE];
    const struct finding finding = {.kind = FINDING_DEADLINE_AT_RISK,
                                    .job = deadline->key.serial,
                                    .at_ms = deadline->at_ms,
                                    .words = deadline->state == DEADLINE_MISSED ? "has missed its deadline" : NULL,
                                    .quote = deadline_describe_cause(reader, deadline, cause)};
    link_round(deadline, finding_add(list, &finding));
}

/* The rounds of a job's sets would all have the same words. */
static bool repeats_earlier_risk(const struct deadline_alarms *alarms, uint32_t index)
{
    const struct shown_deadline *own = &alarms->items[index];
    for (uint32_t i = 0; i < index; i++) {
        const struct shown_deadline *other = &alarms->items[i];
        const bool is_same_deadline = other->key.serial == own->key.serial && other->at_ms == own->at_ms;
        const bool is_same_cause = other->culprit == own->culprit && other->cause == own->cause;
        if (is_same_deadline && is_same_cause && !other->is_problem)
            return true;
    }
    return false;
}

/* If a failure puts a deadline at risk, the list of problems has only the failure. */
enum status find_deadlines(struct finding_list *list)
{
    struct deadline_reader reader;
    struct deadline_alarms alarms;
    deadline_reader_init(&reader, list->view, list->reader->scope, list->reader->now_ms, list->err);
    TRY(deadline_alarms_read(&reader, &alarms));

    for (uint32_t i = 0; i < alarms.count; i++) {
        const struct shown_deadline *deadline = &alarms.items[i];
        if (deadline->done_ms != 0)
            add_late_work(list, deadline);
        else if (!deadline->is_problem && !repeats_earlier_risk(&alarms, i))
            add_risk(list, &reader, deadline);
    }
    return STATUS_OK;
}
