/* What the results of a correction (state/rounds/correction.h) mean for problems. */
#include <stdio.h>

#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/correction.h"

static void cut_error(char text[ERROR_TEXT_SIZE], const char *whole)
{
    const size_t size = utf8_cut(whole, strlen(whole), RUN_ERROR_MAX - 4);
    memcpy(text, whole, size);
    text[size] = '\0';
}

/* The jobs below run with the new values, so they owe nothing with the first ones. */
static enum status unblock_below(struct job_problems *p, const struct work *work, int64_t due_ms)
{
    struct problem cause;
    const enum status status = problem_load(p, &(struct problem_key){p->serial, work->values, PROBLEM_WORK, 0}, &cause);
    if (problem_is_new(&cause) || cause.last_ms > due_ms) /* only this time is done */
        cause.key.kind = PROBLEM_TIMES;
    cause.since_ms = cause.last_ms = due_ms;
    return status ? status : problem_unblock_below(p->a, &cause);
}

enum status correction_cover(struct job_problems *p, const struct work *work, const struct done *done)
{
    char note[CORRECTION_TEXT_SIZE];
    struct work of_run = *work;
    enum status status = correction_tell(&p->a->view, &work->round, p->serial, "a user", note, p->a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_missing(p->a, KEY(&corrections_table, &work->round)) : status;
    cut_error(p->note, note);
    p->recovery.error = texts_one(p->note);
    of_run.values = work->run_values;
    if (of_run.values != work->values)
        status = unblock_below(p, work, done->due_ms);
    if (!status && of_run.values != work->values && !work->has_hosts &&
        !work->is_on_all_nodes) /* those may run only in part */
        status = problems_cover(p, &of_run, done);
    return status ? status : problems_cover(p, work, done);
}

enum status correction_name_in(struct apply *a, const struct work *work, struct problem_part *part)
{
    char values[PROBLEM_VALUES_SIZE], error[2 * ERROR_TEXT_SIZE];
    struct correction correction;
    const enum status status = apply_need(a, KEY(&corrections_table, &work->round), &correction);
    if (status)
        return status;
    values_describe(correction.after, false, values, sizeof values);
    (void)snprintf(error, sizeof error, "also with the correction %s%s%s", values, part->error[0] != '\0' ? ": " : "",
                   part->error);
    cut_error(part->error, error);
    return STATUS_OK;
}

enum status correction_has_blocked(struct apply *a, const struct work *work, const struct gap *gap, bool *ret)
{
    struct step culprit;
    *ret = false;
    if (gap->part.culprit == 0) /* an edit has cut the step off; the key would be that of the round */
        return STATUS_OK;
    const enum status status = load_step(a, &work->round, (uint64_t)gap->part.culprit, &culprit);
    *ret = !status && culprit.row.correction == CORRECTION_OPEN && (uint64_t)culprit.row.first_values != work->values;
    return or_absent(status);
}
