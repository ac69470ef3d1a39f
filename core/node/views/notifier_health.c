#include "node/views/notifier_health.h"

#include <stdio.h>
#include <string.h>

#include "model/notifier_scope.h"
#include "node/views/messages/last_delivery.h"
#include "node/views/shown_state.h"
#include "state/homes/homes.h"
#include "state/tables.h"

enum { PREFIX_SIZE = sizeof NOTIFIER_PREFIX - 1 };

/* No pause covers a notifier, and a message that takes long is about to fail or to succeed: the time stays 0. */
static enum status read_stored_health(struct state_view *view, uint64_t serial, struct job_health *ret,
                                      struct error *err)
{
    static const struct scope all;
    return job_health_read(&(struct health_reader){.scope = &all}, view, serial, ret, err);
}

/* Lets the notifier fail if none of its permitted nodes can start it (node/api/preflight/fitness.h). */
static enum status read_refusal(struct state_view *view, uint64_t serial, struct job_health *health, struct error *err)
{
    bool is_unfit_somewhere = false;
    TRY(row_exists(view, KEY(&unfit_nodes_table, serial), &is_unfit_somewhere, err));
    if (!is_unfit_somewhere)
        return STATUS_OK;

    struct permitted_nodes nodes;
    struct unfit_nodes unfit;
    TRY(permitted_nodes_of(view, serial, &nodes, err));
    TRY(row_get(view, KEY(&unfit_nodes_table, serial), &unfit, err));

    const char *cause = NULL;
    for (uint32_t i = 0; i < nodes.count; i++) {
        cause = node_pairs_find(unfit.causes, nodes.items[i].name);
        if (cause == NULL)
            return STATUS_OK;
    }

    if (cause != NULL) {
        health->state = HEALTH_FAILING;
        (void)snprintf(health->reason, sizeof health->reason, "%s", cause);
    }
    return STATUS_OK;
}

/* Finds whether the notifier is shown as failing because of its last attempt, although a retry may follow. */
static enum status read_last_failure(struct state_view *view, const struct job_spec *notifier, bool *ret,
                                     struct error *err)
{
    struct job_marks marks;
    TRY(state_get_marks(view, notifier->serial, &marks, err));
    *ret = false;
    if (marks.active == 0 && !run_status_is_failure(marks.last_status))
        return STATUS_OK; /* This saves reading the messages of each working notifier. */

    struct job_row row;
    struct last_delivery last;
    TRY(state_get_job(view, &notifier->id, &row, err));
    TRY(last_delivery_read(view, &row, &last, err));
    *ret = last.result == LAST_DELIVERY_FAILED;
    return STATUS_OK;
}

enum status notifier_can_send(struct state_view *view, const struct job_spec *notifier,
                              const struct permitted_nodes *nodes, bool *ret, struct error *err)
{
    struct unfit_nodes unfit;
    TRY(row_get_or_zeros(view, KEY(&unfit_nodes_table, notifier->serial), &unfit, err));

    bool has_node = false;
    for (uint32_t i = 0; i < nodes->count; i++)
        has_node |= !nodes->items[i].is_away && node_pairs_find(unfit.causes, nodes->items[i].name) == NULL;

    bool has_trouble = false;
    struct job_health health = {.state = HEALTH_OK};
    TRY(row_exists(view, KEY(&health_table, notifier->serial), &has_trouble, err));
    if (has_trouble)
        TRY(read_stored_health(view, notifier->serial, &health, err));

    bool has_failed = false;
    TRY(read_last_failure(view, notifier, &has_failed, err));

    const bool is_failing = health.state != HEALTH_OK || has_failed;
    *ret = notifier->enabled && has_node && !is_failing;
    return STATUS_OK;
}

enum status notifier_health_read(struct state_view *view, const char *name, struct job_health *ret, struct error *err)
{
    struct job_row row;
    struct id id;
    TRY(notifier_get(view, name, &id, &row, err));
    TRY(read_stored_health(view, row.serial, ret, err));
    if (ret->state == HEALTH_OK)
        TRY(read_refusal(view, row.serial, ret, err));
    if (ret->state != HEALTH_OK)
        return STATUS_OK;

    /* A message without a node makes no attempt, so it never fails. */
    struct shown_job shown;
    TRY(shown_wait_read(view, row.serial, &shown, err));
    if (shown.lacks_machine) {
        ret->state = HEALTH_HELD;
        (void)stpcpy(ret->reason, "a message waits, because no node that may send it is up");
    }
    return STATUS_OK;
}

static void write_shown(const char *name, const struct job_health *health, const struct last_delivery *last,
                        struct json_writer *w)
{
    char reason[HEALTH_REASON_SIZE] = "";
    const char *state = health_name(health->state), *tone = "good";
    if (health->state != HEALTH_OK) {
        tone = "bad";
        (void)stpcpy(reason, health->reason);
    } else if (last->result == LAST_DELIVERY_FAILED) {
        state = health_name(HEALTH_FAILING);
        tone = "bad";
        (void)snprintf(reason, sizeof reason, "its last delivery failed%s%s", last->error[0] != '\0' ? ": " : "",
                       last->error);
    } else if (last->result == LAST_DELIVERY_NONE) {
        state = "untested";
        tone = "neutral";
        (void)snprintf(reason, sizeof reason, "no delivery with these settings yet; try: chronosctl notifier test %s",
                       name);
    }

    json_key(w, "shown");
    json_object_begin(w);
    json_member_string(w, "state", state);
    json_member_string(w, "reason", reason);
    json_member_string(w, "tone", tone);
    if (health_needs_attention(health->state))
        json_member_bool(w, "needs_attention", true);
    json_object_end(w);
}

enum status notifier_health_write(struct state_view *view, const char *name, struct json_writer *w, struct error *err)
{
    struct job_health health;
    TRY(notifier_health_read(view, name, &health, err));

    struct job_row row;
    struct id id;
    struct last_delivery last;
    TRY(notifier_get(view, name, &id, &row, err));
    TRY(last_delivery_read(view, &row, &last, err));

    json_key(w, "health");
    json_object_begin(w);
    job_health_write_fields(&health, w);
    write_shown(name, &health, &last, w);
    json_object_end(w);
    return STATUS_OK;
}

enum status notifiers_walk_health(struct state_view *view,
                                  void (*take)(void *arg, const char *name, const struct job_health *health), void *arg,
                                  struct error *err)
{
    struct rows rows = rows_of(view, KEY(&names_table, NOTIFIER_PREFIX), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows)) {
        const char *name = key_text(&rows.key, 0) + PREFIX_SIZE;
        struct job_health health;
        status = notifier_health_read(view, name, &health, err);
        if (status == STATUS_OK)
            take(arg, name, &health);
    }
    return rows_end(&rows, status);
}
