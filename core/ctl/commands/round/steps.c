#include "ctl/commands/round/steps.h"

#include <inttypes.h>
#include <stdlib.h>

#include "ctl/commands/round/items.h"
#include "ctl/terminal/result.h"
#include "ctl/terminal/show.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { FOLD_MIN = 3, NOTABLE_MAX = 8, SIBLINGS_KEPT = 2, ENDS_KEPT = 5, CRITICAL_KEPT = 12 };

/* --- one step --- */

bool step_has_failed(const cJSON *step)
{
    return json_has_string(step, "status", "failed") || json_has_string(step, "status", "timeout") ||
           json_has_string(step, "status", "lost");
}

bool step_awaits_approval(const cJSON *step)
{
    return json_has_string(step, "status", "pending") && json_has_string(step, "reason", "approval");
}

bool step_is_deleted(const cJSON *step)
{
    return cJSON_IsNull(json_get(step, "job_id")) && json_get_string(step, "job_name") != NULL;
}

const char *step_name(const cJSON *step)
{
    const char *name = json_get_string(step, "job_name");
    return name != NULL ? name : "(hidden)";
}

const char *step_symbol(const cJSON *step)
{
    if (step_has_failed(step))
        return "✗";
    if (step_awaits_approval(step))
        return "◆";
    if (json_has_string(step, "status", "success"))
        return "●";
    if (json_has_string(step, "status", "running"))
        return "◐";
    return json_has_string(step, "status", "waiting") || json_has_string(step, "status", "pending") ? "○" : "◌";
}

void cell_step_name(struct cell *cell)
{
    buffer_append_string(cell->text, step_name(cell->object));
}

const char *deadline_words(const cJSON *deadline)
{
    return json_has_string(deadline, "state", "missed")    ? "missed"
           : json_has_string(deadline, "state", "at_risk") ? "at risk"
           : json_has_string(deadline, "state", "met")     ? "met"
                                                           : "on time";
}

void step_counts_append(const cJSON *counts, struct buffer *out)
{
    const cJSON *count;
    cJSON_ArrayForEach(count, counts)
        if (count->string != NULL)
            buffer_appendf(out, "%s%d %s", count == counts->child ? "" : ", ", count->valueint, count->string);
}

void step_value_append(const cJSON *value, struct buffer *out)
{
    buffer_appendf(out, "%s=", value->string != NULL ? value->string : "");
    if (cJSON_IsString(value))
        buffer_append_string(out, value->valuestring);
    else
        json_print(out, value);
}

void step_values_append(const cJSON *values, struct buffer *out)
{
    const cJSON *value;
    cJSON_ArrayForEach(value, values) {
        buffer_append_string(out, value == values->child ? "" : ", ");
        step_value_append(value, out);
    }
}

static void append_cause(const cJSON *step, struct buffer *out)
{
    const char *error = json_get_string(step, "error");
    const char *reason = json_get_string(step, "reason");
    if (json_get(step, "items") != NULL) {
        items_append(json_get(step, "items"), out);
        if (json_has_string(step, "status", "skipped") && reason != NULL && strcmp(reason, "parent") != 0)
            buffer_appendf(out, " (%s)", reason);
        return;
    }

    if (json_has_string(step, "status", "waiting") && json_has_true(step, "per_item")) {
        buffer_append_string(out,
                             json_has_true(step, "needs_approval") ? "for each item, with approval" : "for each item");
        return;
    }

    if (json_has_string(step, "status", "waiting")) {
        buffer_append_string(out, json_has_true(step, "needs_approval") ? "will need approval" : "");
        return;
    }

    if (json_has_string(step, "status", "not_planned") && json_has_string(step, "reason", "parent"))
        return;

    /* Other steps show the code of their reason, which scripts can look for. */
    const bool is_in_words = json_has_string(step, "status", "pending") || json_has_string(step, "status", "success") ||
                             (json_has_string(step, "status", "cancelled") && error == NULL);
    if (reason != NULL && is_in_words)
        result_append_detail(step, out);
    else
        buffer_append_string(out, error != NULL ? error : json_get_text(step, "reason"));
}

void step_details_append(const cJSON *step, struct buffer *out)
{
    const cJSON *outputs = json_get(step, "outputs");
    const cJSON *conditions = json_get(step, "conditions");
    const cJSON *deadline = json_get(step, "deadline");
    const char *on = conditions != NULL ? cJSON_GetStringValue(conditions->child) : NULL;
    const int64_t attempts = json_get_int(step, "attempts", 0), others = json_get_int(step, "other_parents", 0);
    const char *earlier = json_get_string(step, "earlier_execution_id");
    const size_t begin = out->size;
    append_cause(step, out);
    if (deadline != NULL)
        buffer_appendf(out, "%sdeadline %s", out->size > begin ? "; " : "", deadline_words(deadline));
    if (step_is_deleted(step))
        buffer_appendf(out, "%sthe job is deleted", out->size > begin ? "; " : "");
    if (earlier != NULL)
        buffer_appendf(out, "%sran before the resume: %s", out->size > begin ? "; " : "", earlier);
    if (cJSON_HasObjectItem(step, "superseded_by"))
        buffer_appendf(out, "%ssuperseded by round %s", out->size > begin ? "; " : "",
                       json_get_text(step, "superseded_by"));
    if (cJSON_HasObjectItem(step, "warning"))
        buffer_appendf(out, "%swarning: %s", out->size > begin ? "; " : "", json_get_text(step, "warning"));
    if (attempts > 1)
        buffer_appendf(out, "%s%" PRId64 " attempts", out->size > begin ? "; " : "", attempts);
    if (on != NULL)
        buffer_appendf(out, "%son: %s", out->size > begin ? "; " : "", on);
    if (others > 0)
        buffer_appendf(out, "%s%" PRId64 " more parent%s outside this round", out->size > begin ? "; " : "", others,
                       others > 1 ? "s" : "");
    if (cJSON_GetArraySize(outputs) > 0) {
        buffer_append_string(out, out->size > begin ? "; " : "");
        step_values_append(outputs, out);
    }
}

/* --- the graph --- */

static int by_index(const void *a, const void *b)
{
    const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void read_parents(struct drawn_steps *steps, uint32_t index, uint32_t *space)
{
    struct step_list *parents = &steps->items[index].parents;
    const cJSON *parent;
    uint32_t count = 0;
    cJSON_ArrayForEach(parent, json_get(steps->items[index].json, "parents"))
        if (cJSON_IsNumber(parent) && parent->valueint >= 0 && (uint32_t)parent->valueint < index)
            space[count++] = (uint32_t)parent->valueint;
    qsort(space, count, sizeof *space, by_index);
    parents->items = space;
    for (uint32_t i = 0; i < count; i++)
        if (i == 0 || space[i] != space[i - 1]) {
            space[parents->count++] = space[i];
            steps->items[space[i]].children.count++;
        }
}

static void link_steps(struct drawn_steps *steps)
{
    uint32_t *space = steps->edges;
    for (uint32_t i = 0; i < steps->count; i++) {
        read_parents(steps, i, space);
        space += steps->items[i].parents.count;
    }
    for (uint32_t i = 0; i < steps->count; i++) {
        struct drawn_step *step = &steps->items[i];
        step->children.items = space;
        space += step->children.count;
        step->children.count = 0;
        for (uint32_t k = 0; k < step->parents.count; k++) {
            struct step_list *children = &steps->items[step->parents.items[k]].children;
            children->items[children->count++] = i;
        }
    }
}

static bool lists_equal(const struct step_list *a, const struct step_list *b)
{
    return a->count == b->count && memcmp(a->items, b->items, a->count * sizeof *a->items) == 0;
}

static void find_siblings(struct drawn_steps *steps)
{
    for (uint32_t first = 0, last = 0; first < steps->count; first = ++last) {
        const struct drawn_step *head = &steps->items[first];
        while (last + 1 < steps->count && head->parents.count > 0 &&
               lists_equal(&head->parents, &steps->items[last + 1].parents) &&
               lists_equal(&head->children, &steps->items[last + 1].children))
            last++;
        for (uint32_t i = first; i <= last; i++) {
            steps->items[i].first_sibling = first;
            steps->items[i].last_sibling = last;
        }
    }
}

/* --- times --- */

static int by_start(const void *a, const void *b)
{
    const struct drawn_step *x = *(struct drawn_step *const *)a, *y = *(struct drawn_step *const *)b;
    return (x->offset_ms > y->offset_ms) - (x->offset_ms < y->offset_ms);
}

static void read_times(struct drawn_step *step, int64_t now_ms)
{
    step->duration_ms = -1;
    if (!json_get_time(step->json, "started_at", &step->offset_ms))
        return;
    step->duration_ms = json_get_int(step->json, "duration_ms", -1);
    if (step->duration_ms < 0 && json_get_string(step->json, "completed_at") == NULL)
        step->duration_ms = now_ms > step->offset_ms ? now_ms - step->offset_ms : 0;
}

/* Hours can pass before an approval or a resume, which would leave no space for the steps. */
static bool remove_idle_times(struct drawn_steps *steps)
{
    struct drawn_step **started = calloc(steps->count + 1, sizeof(struct drawn_step *));
    uint32_t count = 0;
    if (started == NULL)
        return false;
    for (uint32_t i = 0; i < steps->count; i++)
        if (steps->items[i].duration_ms >= 0)
            started[count++] = &steps->items[i];
    qsort(started, count, sizeof(struct drawn_step *), by_start);
    int64_t idle_ms = count > 0 ? started[0]->offset_ms : 0;
    for (uint32_t i = 0; i < count; i++) {
        struct drawn_step *step = started[i];
        if (step->offset_ms - idle_ms > steps->busy_ms)
            idle_ms = step->offset_ms - steps->busy_ms;
        step->offset_ms -= idle_ms;
        if (step->offset_ms + step->duration_ms > steps->busy_ms)
            steps->busy_ms = step->offset_ms + step->duration_ms;
    }
    free(started);
    return true;
}

bool drawn_steps_init(struct drawn_steps *steps, const cJSON *round, int64_t now_ms)
{
    const cJSON *list = json_get(round, "steps"), *json;
    size_t edge_count = 0;
    cJSON_ArrayForEach(json, list)
        edge_count += (size_t)cJSON_GetArraySize(json_get(json, "parents"));
    *steps = (struct drawn_steps){.items = calloc((size_t)cJSON_GetArraySize(list) + 1, sizeof *steps->items),
                                  .edges = calloc(2 * edge_count + 1, sizeof *steps->edges)};
    if (steps->items == NULL || steps->edges == NULL)
        return false;
    cJSON_ArrayForEach(json, list) {
        struct drawn_step *step = &steps->items[steps->count++];
        const char *status = json_get_string(json, "status");
        *step = (struct drawn_step){.json = json, .name = step_name(json), .status = status != NULL ? status : "?"};
        read_times(step, now_ms);
    }
    link_steps(steps);
    find_siblings(steps);
    return remove_idle_times(steps);
}

void drawn_steps_deinit(struct drawn_steps *steps)
{
    free(steps->items);
    free(steps->edges);
}

/* --- folding --- */

/* Shows the first steps of each kind that a reader looks for. */
static void unfold_notable(struct drawn_steps *steps)
{
    uint32_t failed = 0, asking = 0, running = 0, cancelled = 0, critical = 0;
    for (uint32_t i = 0; i < steps->count; i++) {
        struct drawn_step *step = &steps->items[i];
        if ((step_has_failed(step->json) && failed++ < NOTABLE_MAX) ||
            (step_awaits_approval(step->json) && asking++ < NOTABLE_MAX) ||
            (strcmp(step->status, "running") == 0 && running++ < NOTABLE_MAX) ||
            (strcmp(step->status, "cancelled") == 0 && cancelled++ < SIBLINGS_KEPT) ||
            (json_has_true(step->json, "is_critical") && critical++ < CRITICAL_KEPT))
            step->is_folded = false;
    }
}

/* A row for a fold of one or two steps would save nothing. Returns the number of rows. */
static uint32_t unfold_short(struct drawn_steps *steps)
{
    uint32_t rows = 0;
    for (uint32_t first = 0, end; first < steps->count; first = end) {
        for (end = first + 1; end < steps->count && steps->items[first].is_folded && steps->items[end].is_folded;)
            end++;
        for (uint32_t i = first; i < end && end - first < FOLD_MIN; i++)
            steps->items[i].is_folded = false;
        rows += end - first < FOLD_MIN ? end - first : 1;
    }
    return rows;
}

/* Folds of siblings keep the shape of the graph, so they come first. */
void drawn_steps_fold(struct drawn_steps *steps)
{
    if (steps->count <= STEPS_SHOWN_MAX)
        return;
    for (uint32_t i = 0; i < steps->count; i++)
        steps->items[i].is_folded =
            i >= steps->items[i].first_sibling + SIBLINGS_KEPT && i < steps->items[i].last_sibling;
    unfold_notable(steps);
    if (unfold_short(steps) <= 2 * STEPS_SHOWN_MAX)
        return;
    for (uint32_t i = 0; i < steps->count; i++)
        steps->items[i].is_folded = i >= ENDS_KEPT && i + ENDS_KEPT < steps->count;
    unfold_notable(steps);
    (void)unfold_short(steps);
}
