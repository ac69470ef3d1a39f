/* The items of a search as server-sent events. */
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/json.h"
#include "node/search/search_internal.h"

#include "lib/base/text/json_slice.h"

static struct json_writer begin_item(const char *type, struct buffer *out)
{
    buffer_append_string(out, "data: ");
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "type", type);
    return w;
}

static void end_item(struct json_writer *w)
{
    json_object_end(w);
    buffer_append_string(w->out, "\n\n");
}

static void member_text(struct json_writer *w, const char *key, const char *text)
{
    json_member_string(w, key, text[0] != '\0' ? text : NULL);
}

/* Writes the parameters of the run that the caller may see. */
static void write_params(struct search *search, struct state_view *view, const struct id *execution,
                         struct json_writer *w)
{
    enum { PARAMS_TEXT_MAX = SEARCH_STEP_MAX / 8 };
    struct error ignored; /* retention may have deleted the run since the walk */
    if (search_read_run(search, view, execution, &ignored) != STATUS_OK)
        return;

    const struct bytes params = json_member_text(buffer_bytes(&search->run), "params");
    if (params.size == 0 || params.size > PARAMS_TEXT_MAX)
        return;
    json_key(w, "params");
    json_raw(w, params.data, params.size);
}

void stream_write_match(struct search *search, struct state_view *view, const struct search_match *match,
                        struct buffer *out)
{
    const struct target *target = &search->targets[search->current];
    char id[ID_TEXT_SIZE];
    struct json_writer w = begin_item("match", out);
    id_format(EXECUTION_ID_PREFIX, &target->execution, id);
    json_member_string(&w, "execution_id", id);
    json_member_string(&w, "job_id", target->job_id);
    json_member_string(&w, "job_name", target->job_name);
    write_params(search, view, &target->execution, &w);
    member_text(&w, "node", target->node);
    member_text(&w, "host", target->host_name);
    json_member_int(&w, "attempt", target->attempt);
    json_member_string(&w, "status", host_status_name(target->status));
    json_member_time(&w, "time", target->scheduled_ms);
    if (target->source == IN_ERROR)
        json_member_bool(&w, "in_error", true);
    json_member_int(&w, "line", match->line);
    json_key(&w, "text");
    json_string_bytes(&w, match->text.data, match->text.size);
    json_member_int(&w, "match_start", match->start);
    json_member_int(&w, "match_length", match->length);
    end_item(&w);
}

static struct json_writer begin_counts(const struct search *search, const char *type, struct buffer *out)
{
    struct json_writer w = begin_item(type, out);
    json_member_int(&w, "runs", (int64_t)search->runs);
    json_member_int(&w, "outputs", (int64_t)search->outputs);
    json_member_int(&w, "bytes", (int64_t)search->bytes);
    json_member_int(&w, "matches", (int64_t)search->matches);
    return w;
}

void stream_write_progress(const struct search *search, struct buffer *out)
{
    struct json_writer w = begin_counts(search, "progress", out);
    json_member_time(&w, "time", search->time_ms);
    end_item(&w);
}

/* The sentence is `before`, the count with its noun, and `after`. */
struct gap_text {
    const char *reason, *before, *after;
};

static void write_gap(struct json_writer *w, const struct gap_text *text, const char *node, uint64_t count)
{
    char message[256 + NODE_TEXT_SIZE];
    (void)snprintf(message, sizeof message, "%s%s%s%" PRIu64 " output%s%s", node != NULL ? "Node " : "",
                   node != NULL ? node : "", text->before, count, count == 1 ? "" : "s", text->after); /* fits */
    json_object_begin(w);
    json_member_string(w, "reason", text->reason);
    json_member_string(w, "node", node);
    json_member_int(w, "outputs", text->before[0] != '\0' ? (int64_t)count : 0);
    json_member_string(w, "message", text->before[0] != '\0' ? message : text->after);
    json_object_end(w);
}

static void write_deleted_runs(const struct search *search, struct json_writer *w)
{
    char time[TIME_TEXT_SIZE], text[TIME_TEXT_SIZE + 192];
    time_format(search->complete_since_ms, time);
    (void)snprintf(text, sizeof text,
                   "The search is complete only from %.10s %.8s UTC on. Retention has deleted earlier runs%s "
                   "(storage.executions_per_job, storage.execution_retention).",
                   time, time + 11, search->query.serial != 0 ? "" : " of some jobs"); /* fits */
    write_gap(w, &(struct gap_text){"retention", "", text}, NULL, 0);
}

#define ONLY_ENDS ", at most the beginning and the end were searched."

void stream_write_end(const struct search *search, struct buffer *out)
{
    char time[TIME_TEXT_SIZE], kept[TIME_TEXT_SIZE + 96];
    time_format(search->query.kept_since_ms, time);
    (void)snprintf(kept, sizeof kept, "The search covers whole outputs back to %s (output.retention). Before that, of ",
                   time); /* fits */
    const struct gap_text gaps[GAP_COUNT] = {
        [GAP_LIMIT] = {"limit", "", "The search stopped at its limit of matches; there may be more."},
        [GAP_PER_OUTPUT] = {"per_output", "Further matches of ", " are not shown."},
        [GAP_EXPIRED] = {"retention", kept, ONLY_ENDS},
        [GAP_DELETED] = {"deleted", "Output was lost, or dropped by a restore: of ", ONLY_ENDS},
        [GAP_CUT] = {"cut", "Output was longer than a node keeps or shows: a part of ", " was not searched."},
        [GAP_KEPT] = {"on_host", "Hosts have kept ",
                      " of cron lines, because cron_output in agent.yaml does not name the user."},
        [GAP_ERROR] = {"error", "An error ended the reading of ", "."},
    };
    static const struct gap_text node_away = {"node_away", " did not answer: of ", ONLY_ENDS};
    struct json_writer w = begin_counts(search, "end", out);
    json_key(&w, "gaps");
    json_array_begin(&w);
    const size_t before = out->size;
    for (int i = 0; i < GAP_COUNT; i++)
        if (search->gaps[i] > 0)
            write_gap(&w, &gaps[i], NULL, search->gaps[i]);
    for (const struct source *source = search->sources; source < search->sources + SEARCH_NODES_MAX; source++)
        if (source->missed > 0)
            write_gap(&w, &node_away, source->node, source->missed);
    if (search->complete_since_ms != 0)
        write_deleted_runs(search, &w);
    const bool is_complete = out->size == before;
    json_array_end(&w);
    if (search->complete_since_ms != 0)
        json_member_time(&w, "complete_since", search->complete_since_ms);
    json_member_bool(&w, "complete", is_complete);
    end_item(&w);
}
