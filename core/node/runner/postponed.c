/* Runs that start in a later turn of the loop, in their order. Each has its row as the runner has seen it last: the
 * state may be ahead of the changes that the runner has followed. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/turn.h"
#include "node/runner/runner_internal.h"

struct postponed_run {
    struct postponed_run *next;
    struct id execution;
    size_t size;
    uint8_t row[];
};

static struct postponed_run *take_first(struct postponed *postponed)
{
    struct postponed_run *run = postponed->first;
    postponed->first = run->next;
    return run;
}

static void on_idle(uv_idle_t *idle)
{
    struct runner *runner = idle->data;
    struct postponed *postponed = &runner->postponed;
    const char *before = turn_switch("starts");
    for (struct turn_slice slice = turn_slice_begin(); postponed->first != NULL && !turn_slice_is_over(slice);) {
        struct postponed_run *run = take_first(postponed);
        struct open_run open;
        struct error ignored; /* the row was decoded before */
        if (map_get(&postponed->runs, &run->execution, sizeof run->execution) == run) {
            postponed_forget(runner, &run->execution);
            if (open_run_decode(&run->execution, (struct bytes){run->row, run->size}, &open, &ignored) == STATUS_OK)
                starts_follow(runner, &open);
        }
        free(run);
    }
    turn_switch(before);
    if (postponed->first == NULL)
        (void)uv_idle_stop(idle); /* always 0 */
}

bool postponed_add(struct runner *runner, const struct id *execution, struct bytes row)
{
    struct postponed *postponed = &runner->postponed;
    struct postponed_run *run = malloc(sizeof *run + row.size);
    if (run == NULL)
        return false;
    *run = (struct postponed_run){.execution = *execution, .size = row.size};
    memcpy(run->row, row.data, row.size);
    if (map_put(&postponed->runs, &run->execution, sizeof run->execution, run, NULL) != STATUS_OK) {
        free(run);
        return false;
    }
    *(postponed->first != NULL ? &postponed->last->next : &postponed->first) = run;
    postponed->last = run;
    (void)uv_idle_start(&runner->handles->postponed, on_idle); /* fails only without a callback */
    return true;
}

/* It stays in the list, where on_idle skips it. */
void postponed_forget(struct runner *runner, const struct id *execution)
{
    if (runner->postponed.runs.count > 0)
        (void)map_remove(&runner->postponed.runs, execution, sizeof *execution);
}

void postponed_clear(struct runner *runner)
{
    struct postponed *postponed = &runner->postponed;
    while (postponed->first != NULL)
        free(take_first(postponed));
    map_deinit(&postponed->runs);
    postponed->runs = (struct map){.count = 0}; /* users cannot choose the keys, so it needs no seed */
}
