#include "ctl/commands/round/draw.h"

#include <inttypes.h>

#include "ctl/commands/round/tracks.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/people.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"

enum {
    GAP = 2,
    NAME_WIDTH_MAX = 40,
    BAR_WIDTH = 16,
    DETAILS_WIDTH_MIN = 20,
    DETAILS_WIDTH_PIPED = 80,
    PARENTS_NAMED = 3,
    ADVICE_MAX = 3,
};

struct canvas {
    const struct round_drawing *how;
    struct drawn_steps steps;
    struct tracks tracks;
    bool has_tracks, has_bars, has_folds, has_side_steps;
    size_t graph_width, name_width, status_width, time_width, details_width;
    struct buffer text, *out;
};

/* --- text --- */

static void pad(struct canvas *c, size_t count)
{
    buffer_appendf(c->out, "%*s", (int)count, "");
}

static void end_line(struct canvas *c)
{
    while (c->out->size > 0 && c->out->data[c->out->size - 1] == ' ')
        c->out->size--;
    buffer_append_char(c->out, '\n');
}

/* Escapes the text and cuts it to `most` columns. Returns its width. */
static size_t put(struct canvas *c, enum cell_style style, const char *text, size_t most)
{
    struct buffer safe;
    size_t width = 0, at = 0;
    buffer_init(&safe, TABLE_BYTES_MAX);
    text_append_safe(&safe, text, strlen(text), TEXT_ONE_LINE);
    const bool is_cut = text_width(safe.data, safe.size) > most;
    for (size_t size; at < safe.size && (size = utf8_sequence_size(safe.data + at, safe.size - at)) > 0; at += size) {
        if (width + text_width(safe.data + at, size) > most - is_cut)
            break;
        width += text_width(safe.data + at, size);
    }
    safe.size = at;
    buffer_append_string(&safe, is_cut ? "…" : "");
    if (safe.size > 0)
        style_append(c->out, style, c->how->colour, safe.data, safe.size);
    buffer_deinit(&safe);
    return width + is_cut;
}

static void put_column(struct canvas *c, enum cell_style style, const char *text, size_t width)
{
    pad(c, width - put(c, style, text, width) + GAP);
}

/* Ends the line with what was written to `text`. */
static void put_rest(struct canvas *c, enum cell_style style, size_t most)
{
    (void)put(c, style, c->text.size > 0 ? c->text.data : "", most);
    buffer_clear(&c->text);
    end_line(c);
}

static const char *text_of(const cJSON *object, const char *name)
{
    const char *text = json_get_string(object, name);
    return text != NULL ? text : "?";
}

static const char *shown_id(const struct canvas *c, const char *id)
{
    return c->how->for_people ? people_short_id(id) : id;
}

/* --- the heading --- */

static void append_times(struct canvas *c, const cJSON *round)
{
    char text[RELATIVE_TEXT_SIZE];
    const int64_t duration_ms = json_get_int(round, "duration_ms", -1), resumes = json_get_int(round, "resumes", 0);
    int64_t at_ms;
    if (c->how->due != NULL) {
        buffer_appendf(&c->text, ", due %s", c->how->due);
    } else if (json_get_time(round, "scheduled_time", &at_ms)) {
        show_relative(at_ms, c->how->now_ms, text);
        buffer_appendf(&c->text, ", due %s (%s)", text_of(round, "scheduled_time"), text);
    }
    if (duration_ms >= 0 || json_get_time(round, "started_at", &at_ms)) {
        show_elapsed(duration_ms >= 0 ? duration_ms : c->how->now_ms - at_ms, text);
        buffer_appendf(&c->text, duration_ms >= 0 ? ", took %s" : ", %s so far", text);
    }
    if (resumes > 0)
        buffer_appendf(&c->text, ", %" PRId64 " %s", resumes, resumes > 1 ? "retries" : "retry");
}

static void append_time(struct canvas *c, const char *words, const cJSON *object, const char *name)
{
    char text[RELATIVE_TEXT_SIZE];
    int64_t at_ms;
    if (!json_get_time(object, name, &at_ms))
        return;
    show_relative(at_ms, c->how->now_ms, text);
    buffer_appendf(&c->text, "%s %s (%s)", words, text_of(object, name), text);
}

static void draw_outlook(struct canvas *c, const cJSON *round)
{
    const cJSON *deadline = json_get(round, "deadline");
    append_time(c, "expected to end", round, "expected_at");
    if (c->text.size > 0)
        put_rest(c, CELL_PLAIN, SIZE_MAX);
    if (deadline == NULL)
        return;
    append_time(c, "deadline", deadline, "at");
    buffer_appendf(&c->text, " of job \"%s\": %s", text_of(deadline, "job_name"), deadline_words(deadline));
    put_rest(c, CELL_PLAIN, SIZE_MAX);
}

static void draw_correction(struct canvas *c, const cJSON *correction)
{
    const char *by = json_get_string(correction, "by");
    if (correction == NULL)
        return;
    buffer_append_string(&c->text, "corrected to ");
    step_values_append(json_get(correction, "after"), &c->text);
    buffer_appendf(&c->text, "%s%s: %s", by != NULL ? " by " : "", by != NULL ? by : "",
                   text_of(correction, "comment"));
    put_rest(c, CELL_PLAIN, c->how->is_whole ? SIZE_MAX : 4 * DETAILS_WIDTH_PIPED);
}

static void draw_item(struct canvas *c, const cJSON *item)
{
    if (item == NULL)
        return;
    buffer_appendf(&c->text, "item %" PRId64 " of round %s", json_get_int(item, "index", 0) + 1,
                   shown_id(c, text_of(item, "parent")));
    buffer_append_string(&c->text, json_has_true(item, "skipped") ? "; a person has skipped it" : "");
    put_rest(c, CELL_PLAIN, SIZE_MAX);
}

static void draw_heading(struct canvas *c, const cJSON *round)
{
    const cJSON *params = json_get(round, "params");
    const char *status = text_of(round, "status"), *by = json_get_string(round, "triggered_by");
    buffer_appendf(&c->text, "round %s of job \"", shown_id(c, text_of(round, "id")));
    (void)put(c, CELL_PLAIN, c->text.size > 0 ? c->text.data : "", SIZE_MAX);
    (void)put(c, CELL_PLAIN, step_name(round), c->how->for_people ? NAME_WIDTH_MAX : SIZE_MAX);
    (void)put(c, CELL_PLAIN, "\": ", SIZE_MAX);
    (void)put(c, show_status_style(status), status, SIZE_MAX);
    buffer_clear(&c->text);
    buffer_append_string(&c->text, json_has_string(round, "reason", "approval") ? ", waits for approval" : "");
    put_rest(c, CELL_PLAIN, SIZE_MAX);
    buffer_appendf(&c->text, "%s%s%s", text_of(round, "trigger"), by != NULL ? " by " : "", by != NULL ? by : "");
    append_times(c, round);
    put_rest(c, CELL_PLAIN, SIZE_MAX);
    draw_item(c, json_get(round, "item"));
    draw_outlook(c, round);
    if (cJSON_GetArraySize(params) > 0) {
        buffer_append_string(&c->text, "parameters: ");
        step_values_append(params, &c->text);
        put_rest(c, CELL_PLAIN, c->how->is_whole ? SIZE_MAX : 4 * DETAILS_WIDTH_PIPED);
    }
    draw_correction(c, json_get(round, "correction"));
    end_line(c);
}

/* --- the rows --- */

static enum cell_style style_of(const struct drawn_step *step)
{
    return strcmp(step->status, "not_planned") == 0 ? CELL_FAINT : show_status_style(step->status);
}

/* `step` NULL: the row has only lines. */
static void draw_tracks(struct canvas *c, const struct track_row *row, const struct drawn_step *step)
{
    for (size_t i = 0; i < c->graph_width; i++) {
        if (step != NULL && i == (c->has_tracks ? 2 * (size_t)c->tracks.column : 0))
            (void)put(c, style_of(step), step_symbol(step->json), SIZE_MAX);
        else
            buffer_append_string(c->out, c->has_tracks && row->cells[i] != NULL ? row->cells[i] : " ");
    }
    pad(c, GAP);
}

static void draw_bar(struct canvas *c, const struct drawn_step *step)
{
    const bool is_critical = json_has_true(step->json, "is_critical");
    const double scale = (double)BAR_WIDTH / (double)c->steps.busy_ms;
    size_t begin = 0, end = 0;
    if (step->duration_ms >= 0) {
        begin = (size_t)((double)step->offset_ms * scale + 0.5);
        end = (size_t)((double)(step->offset_ms + step->duration_ms) * scale + 0.5);
        begin = begin < BAR_WIDTH ? begin : BAR_WIDTH - 1;
        end = end > begin ? end : begin + 1;
        c->has_side_steps |= !is_critical;
    }
    pad(c, begin);
    for (size_t i = begin; i < end; i++)
        buffer_append_string(&c->text, is_critical ? "█" : "░");
    put_column(c, style_of(step), c->text.size > 0 ? c->text.data : "", BAR_WIDTH - begin);
    buffer_clear(&c->text);
}

static void append_parents(struct canvas *c, const struct step_list *parents)
{
    for (uint32_t i = 0; i < parents->count && i < PARENTS_NAMED; i++)
        buffer_appendf(&c->text, "%s%s",
                       i > 0              ? ", "
                       : c->text.size > 0 ? "; after "
                                          : "after ",
                       c->steps.items[parents->items[i]].name);
    if (parents->count > PARENTS_NAMED)
        buffer_appendf(&c->text, " and %" PRIu32 " more", parents->count - PARENTS_NAMED);
}

static void format_time(const struct drawn_step *step, char out[RELATIVE_TEXT_SIZE])
{
    out[0] = '\0';
    if (step->duration_ms >= 0)
        show_elapsed(step->duration_ms, out);
}

static void draw_step(struct canvas *c, const struct drawn_step *step)
{
    char time[RELATIVE_TEXT_SIZE];
    format_time(step, time);
    draw_tracks(c, &c->tracks.row, step);
    put_column(c, CELL_PLAIN, step->name, c->name_width);
    put_column(c, style_of(step), step->status, c->status_width);
    buffer_appendf(c->out, "%*s%*s", (int)c->time_width, time, c->time_width > 0 ? GAP : 0, "");
    if (c->has_bars)
        draw_bar(c, step);
    step_details_append(step->json, &c->text);
    if (!c->has_tracks)
        append_parents(c, &step->parents);
    put_rest(c, CELL_PLAIN, c->details_width);
    if (c->has_tracks && c->tracks.has_below) {
        draw_tracks(c, &c->tracks.below, NULL);
        end_line(c);
    }
}

static void count_status(cJSON *counts, const char *status)
{
    cJSON *count = json_get(counts, status);
    if (count != NULL)
        (void)cJSON_SetNumberHelper(count, count->valuedouble + 1);
    else
        (void)cJSON_AddNumberToObject(counts, status, 1); /* without memory, the fold lacks this count */
}

/* One row for the steps from `first` to `last`. */
static void draw_fold(struct canvas *c, uint32_t first, uint32_t last)
{
    struct track_row row = tracks_passing(&c->tracks, "┊");
    cJSON *names = cJSON_CreateArray(), *counts = cJSON_CreateObject();
    for (uint32_t i = first; i <= last && names != NULL && counts != NULL; i++) {
        (void)cJSON_AddItemToArray(names, cJSON_CreateStringReference(c->steps.items[i].name)); /* likewise */
        count_status(counts, c->steps.items[i].status);
    }
    row.cells[2 * (size_t)(c->has_tracks ? c->tracks.column : 0)] = "┊";
    draw_tracks(c, &row, NULL);
    buffer_appendf(&c->text, "%" PRIu32 " more (", last - first + 1);
    step_counts_append(counts, &c->text);
    buffer_append_string(&c->text, "): ");
    name_ranges_fold(names, &c->text);
    put_rest(c, CELL_FAINT, c->name_width + c->status_width + c->time_width + c->details_width);
    c->has_folds = true;
    cJSON_Delete(names);
    cJSON_Delete(counts);
}

static void widen(size_t *width, const char *text, size_t most)
{
    const size_t needed = text_width(text, strlen(text));
    if (needed > *width)
        *width = needed < most ? needed : most;
}

static void measure(struct canvas *c)
{
    char time[RELATIVE_TEXT_SIZE];
    c->has_tracks = true;
    for (uint32_t i = 0; i < c->steps.count; i++) {
        const struct drawn_step *step = &c->steps.items[i];
        c->has_tracks = c->has_tracks && tracks_add(&c->tracks, &c->steps, i);
        if (step->is_folded)
            continue;
        format_time(step, time);
        widen(&c->name_width, step->name, c->how->is_whole ? SIZE_MAX : NAME_WIDTH_MAX);
        widen(&c->status_width, step->status, NAME_WIDTH_MAX);
        widen(&c->time_width, time, SIZE_MAX);
    }
    c->graph_width = c->has_tracks ? c->tracks.width : 1;
    c->tracks = (struct tracks){.width = 0};
    const size_t columns = c->how->columns;
    size_t used = c->graph_width + c->name_width + c->status_width + c->time_width + 4 * (size_t)GAP;
    c->has_bars = c->steps.count > 1 && c->steps.busy_ms > 0 &&
                  (columns == 0 || used + BAR_WIDTH + GAP + DETAILS_WIDTH_MIN <= columns);
    used += c->has_bars ? BAR_WIDTH + GAP : 0;
    c->details_width = columns >= used + DETAILS_WIDTH_MIN ? columns - used : DETAILS_WIDTH_MIN;
    if (columns == 0)
        c->details_width = DETAILS_WIDTH_PIPED;
}

static void draw_graph(struct canvas *c)
{
    for (uint32_t i = 0, first_folded = 0; i < c->steps.count; i++) {
        c->has_tracks = c->has_tracks && tracks_add(&c->tracks, &c->steps, i);
        if (!c->steps.items[i].is_folded) {
            draw_step(c, &c->steps.items[i]);
            first_folded = i + 1;
        } else if (i + 1 == c->steps.count || !c->steps.items[i + 1].is_folded) {
            draw_fold(c, first_folded, i);
        }
    }
}

/* --- below the graph --- */

static void draw_legend(struct canvas *c, const cJSON *round)
{
    end_line(c);
    buffer_appendf(&c->text, "%" PRIu32 " step%s: ", c->steps.count, c->steps.count == 1 ? "" : "s");
    step_counts_append(json_get(round, "counts"), &c->text);
    buffer_append_string(&c->text, c->has_side_steps ? "; █ decided the total time" : "");
    buffer_append_string(&c->text, c->has_folds ? "; round get --all lists all" : "");
    put_rest(c, CELL_PLAIN, SIZE_MAX);
}

static void advise_on(struct canvas *c, bool (*is_meant)(const cJSON *step), const char *words, const char *verb)
{
    for (uint32_t i = 0, shown = 0; i < c->steps.count && shown < ADVICE_MAX; i++) {
        const struct drawn_step *step = &c->steps.items[i];
        const char *run = json_get_string(step->json, "execution_id");
        if (run == NULL || !is_meant(step->json))
            continue;
        buffer_appendf(&c->text, "%s %s: chronosctl run %s %s", step->name, words, verb, shown_id(c, run));
        put_rest(c, CELL_PLAIN, SIZE_MAX);
        shown++;
    }
}

/* The line of a step may be too short for the names of its failed items. */
static void advise_on_items(struct canvas *c, const cJSON *round)
{
    uint32_t shown = 0;
    for (uint32_t i = 0; i < c->steps.count; i++) {
        const cJSON *item;
        cJSON_ArrayForEach(item, json_get(json_get(c->steps.items[i].json, "items"), "failed")) {
            const char *run = json_get_string(item, "execution_id");
            if (run == NULL || shown++ >= ADVICE_MAX)
                continue;
            buffer_appendf(&c->text, "%s failed for %s: chronosctl run output %s", c->steps.items[i].name,
                           text_of(item, "name"), shown_id(c, run));
            put_rest(c, CELL_PLAIN, SIZE_MAX);
        }
    }

    const cJSON *items = json_get(round, "items");
    if (json_get_int(json_get(items, "counts"), "success", 0) == json_get_int(items, "total", 0))
        return;
    buffer_appendf(&c->text, "to list the items: chronosctl round get %s --items", shown_id(c, text_of(round, "id")));
    put_rest(c, CELL_PLAIN, SIZE_MAX);
}

static void advise_on_item_approvals(struct canvas *c)
{
    for (uint32_t i = 0; i < c->steps.count; i++) {
        const struct drawn_step *step = &c->steps.items[i];
        if (json_get_int(json_get(step->json, "items"), "approvals", 0) == 0 ||
            json_get_string(step->json, "job_name") == NULL)
            continue;
        buffer_appendf(&c->text, "%s waits for approval: chronosctl run approvals --job %s", step->name, step->name);
        put_rest(c, CELL_PLAIN, SIZE_MAX);
    }
}

/* Returns the number of steps that need a new list. Their runs have no output, so their errors are shown in full. */
static int64_t advise_on_lists(struct canvas *c, const cJSON *round)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < c->steps.count; i++) {
        const struct drawn_step *step = &c->steps.items[i];
        const char *source = json_get_string(step->json, "invalid_list_from");
        if (source == NULL)
            continue;
        buffer_appendf(&c->text, "%s failed: %s", step->name, text_of(step->json, "error"));
        put_rest(c, CELL_PLAIN, SIZE_MAX);
        buffer_appendf(&c->text, "to get a new list: chronosctl round retry %s --from %s",
                       shown_id(c, text_of(round, "id")), source);
        put_rest(c, CELL_PLAIN, SIZE_MAX);
        count++;
    }
    return count;
}

static bool has_failed_run(const cJSON *step)
{
    return step_has_failed(step) && json_get(step, "invalid_list_from") == NULL;
}

static void advise_on_retry(struct canvas *c, const cJSON *round)
{
    const char *id = shown_id(c, text_of(round, "id"));
    const int64_t lost_steps = json_get_int(json_get(round, "counts"), "lost", 0);
    int64_t lost_items = 0; /* Only the steps count them, because the item of a lost step has failed. */
    for (uint32_t i = 0; i < c->steps.count; i++)
        lost_items += json_get_int(json_get(json_get(c->steps.items[i].json, "items"), "counts"), "lost", 0);

    const char *command = json_get_string(round, "resume_command");
    if (command != NULL)
        buffer_appendf(&c->text, "to go on: %s", command);
    else if (lost_steps + lost_items > 0)
        buffer_appendf(&c->text, "to go on, if the lost work was not done: chronosctl retry %s --include-lost", id);
    else
        buffer_appendf(&c->text, "to go on: chronosctl retry %s", id);
}

static void draw_advice(struct canvas *c, const cJSON *round)
{
    advise_on(c, has_failed_run, "failed", "output");
    const int64_t lists = advise_on_lists(c, round);
    const bool needs_only_lists = lists > 0 && lists == json_get_int(json_get(round, "counts"), "failed", 0);
    advise_on_item_approvals(c);
    advise_on_items(c, round);
    advise_on(c, step_awaits_approval, "waits for approval", "approve");
    if (json_has_true(round, "lost_parts"))
        buffer_append_string(&c->text, "retention has deleted parts of this round, so it cannot be resumed");
    else if (json_has_true(round, "can_resume") && !needs_only_lists)
        advise_on_retry(c, round);
    if (c->text.size > 0)
        put_rest(c, CELL_PLAIN, SIZE_MAX);
}

void round_draw(const cJSON *round, const struct round_drawing *how, struct buffer *out)
{
    struct canvas c = {.how = how, .out = out};
    buffer_init(&c.text, TABLE_BYTES_MAX);
    if (drawn_steps_init(&c.steps, round, how->now_ms)) {
        if (!how->is_whole)
            drawn_steps_fold(&c.steps);
        measure(&c);
        draw_heading(&c, round);
        draw_graph(&c);
        draw_legend(&c, round);
        draw_advice(&c, round);
    } else {
        out->failed = STATUS_NO_MEMORY;
    }
    drawn_steps_deinit(&c.steps);
    buffer_deinit(&c.text);
}
