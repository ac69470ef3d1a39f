#include "node/daemon/condition/notifier_copies.h"

#include <stdlib.h>
#include <string.h>

#include "state/health/cluster_tag.h"
#include "state/problems/system.h"
#include "state/tables.h"

static bool wants(const struct job_spec *notifier, enum job_event event)
{
    const bool reports_it = (notifier_events_for(&notifier->rules, SYSTEM_SERIAL_FIRST) >> event & 1) != 0;
    return notifier->enabled && tags_select_cluster(notifier->rules.tells_of) && reports_it;
}

static enum status add_copy(struct notifier_copies *copies, struct state_view *view, const struct id *id,
                            struct runner *runner, struct error *err)
{
    struct job_row job;
    struct job_spec spec;
    TRY(state_get_job(view, id, &job, err));
    TRY(state_get_spec(view, job.serial, &spec, err));

    struct notifier_copy copy = {.serial = job.serial,
                                 .wants_held = wants(&spec, EVENT_HELD),
                                 .wants_recovered = wants(&spec, EVENT_RECOVERED),
                                 .timeout_ms = spec.timeout_ms};
    if (!copy.wants_held && !copy.wants_recovered)
        return STATUS_OK;

    TRY(state_get_job(view, id, &job, err)); /* the document is valid only until the next read */
    const struct trial trial = {.name = spec.name,
                                .document = job.document,
                                .timeout_ms = spec.timeout_ms,
                                .must_leave_sandbox = spec.rules.has_left_sandbox != 0};
    TRY(standby_new(runner, &trial, &copy.standby, err));
    copies->items[copies->count++] = copy;
    return STATUS_OK;
}

static enum status add_copies(struct notifier_copies *copies, const struct state *state, struct runner *runner,
                              struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(state, &view, err));

    struct rows rows = rows_of(&view, KEY(&names_table, NOTIFIER_PREFIX), err);
    struct id id;
    while (copies->count < NOTIFIERS_MAX && rows_next(&rows, &id)) {
        const enum status status = add_copy(copies, &view, &id, runner, err);
        if (status != STATUS_OK)
            return rows_end(&rows, status);
    }
    return rows_end(&rows, STATUS_OK);
}

enum status notifier_copies_new(const struct state *state, struct runner *runner, struct notifier_copies **ret,
                                struct error *err)
{
    struct notifier_copies *copies = calloc(1, sizeof *copies);
    if (copies == NULL)
        return error_no_memory(err);

    const enum status status = add_copies(copies, state, runner, err);
    if (status != STATUS_OK) {
        notifier_copies_free(copies);
        return status;
    }
    *ret = copies;
    return STATUS_OK;
}

static bool is_about_notifier(const struct state_change *change)
{
    struct job_brief job;
    struct error ignored; /* the copies are made again, which reports it */
    if (job_spec_decode_brief(change->row, &job, &ignored) != STATUS_OK)
        return true;
    return strncmp(job.name, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0;
}

bool notifier_copies_are_outdated_by(const struct state_changes *changes)
{
    for (uint32_t i = 0; i < changes->count; i++) {
        switch (changes->items[i].kind) {
        case CHANGE_JOB:
            if (is_about_notifier(&changes->items[i]))
                return true;
            break;
        case CHANGE_JOB_DELETED:
        case CHANGE_RESOURCE: /* such as a variable */
        case CHANGE_NODE:     /* its executors and allowed users */
            return true;
        default:
            break;
        }
    }
    return false;
}

void notifier_copies_free(struct notifier_copies *copies)
{
    if (copies == NULL)
        return;

    for (uint32_t i = 0; i < copies->count; i++)
        standby_free(copies->items[i].standby);
    free(copies);
}
