/* The lines of an agent that replaces cron (state/watched/watched.h). The node keeps one only until the state has it.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/base/logging.h"
#include "lib/crontab/entry.h"
#include "node/agent_server/checks.h"
#include "node/agent_server/server_internal.h"
#include "state/copies/read.h"
#include "state/watched/watched.h"

enum {
    LINES_AT_ONCE = 64,        /* of one agent, before the others have their turn */
    NEW_JOBS_MAX = 64,         /* in one command */
    NEW_BYTES_MAX = 48 * 1024, /* of their entries, before the last one; JSON needs up to six bytes for each */
    TRIES_MAX = 3,             /* an item is also void if the earlier one that brings its job is */
};

struct listed_line {
    struct server_place place; /* in the agent's `stale`, or in the outbox */
    struct agent *agent;
    struct line_report item; /* without spec and document */
    uint32_t proposals;      /* of these values */
    size_t entry_size;       /* 0: the agent has not listed it */
    char entry[];
};

static void line_free(struct listed_line *line)
{
    server_queue_leave(&line->place);
    free(map_remove(&line->agent->lines.by_job, &line->item.job, sizeof line->item.job));
}

void lines_forget(struct agent *agent)
{
    struct listed_line *line;
    for (uint32_t cursor = 0; (line = map_next(&agent->lines.by_job, &cursor)) != NULL;)
        line_free(line);
    map_deinit(&agent->lines.by_job);
}

/* It takes the place of one that waits in the outbox; the state has that one first if it is sent already. */
static void put_line(struct agent_server *server, struct agent *agent, struct line_report item, struct bytes entry)
{
    struct listed_line *before = map_get(&agent->lines.by_job, &item.job, sizeof item.job);
    struct listed_line *line = malloc(sizeof *line + entry.size);
    struct server_queue *queue = before != NULL ? before->place.queue : &agent->lines.stale;
    if (before != NULL)
        line_free(before);
    item.host = agent->serial;
    item.link = agent->number;
    if (line != NULL)
        *line = (struct listed_line){.agent = agent, .item = item, .entry_size = entry.size};
    if (line == NULL || map_put(&agent->lines.by_job, &line->item.job, sizeof item.job, line, NULL) != STATUS_OK) {
        free(line);
        channel_close(&server->channels, agent->channel); /* the next link lists it again */
        return;
    }
    memcpy(line->entry, entry.data, entry.size);
    server_queue_add(queue, &line->place);
    agent_wake(server, agent);
}

static bool is_line(const struct protocol_copy *said)
{
    const struct id id = cron_entry_id(said->entry);
    struct cron_entry entry;
    return cron_entry_decode(said->entry, &entry) && entry.kind == CRON_KIND_CRONTAB && entry.schedule_count == 1 &&
           id_compare(&id, &said->job) == 0 &&
           (said->stage == PROTOCOL_COPY_ACTIVE || said->stage == PROTOCOL_COPY_DROPPED);
}

void lines_take(struct agent_server *server, struct agent *agent, const struct protocol_copy *said)
{
    if (!server->welcome.watches_cron || !is_line(said))
        agent_refuse(server, agent, PROTOCOL_REFUSED_PROTOCOL, "the agent lists a line of cron that is not valid");
    else if (agent->lines.by_job.count >= PROTOCOL_LINES_MAX + HOST_LINES_MAX)
        agent_refuse(server, agent, PROTOCOL_REFUSED_PROTOCOL, "the agent lists too many lines of cron");
    else
        put_line(server, agent,
                 (struct line_report){.job = said->job,
                                      .is_gone = said->stage == PROTOCOL_COPY_DROPPED,
                                      .start_after_ms = said->start_after_ms,
                                      .last_due_ms = said->last_due_ms,
                                      .has_left = said->has_left,
                                      .is_from_takeover = said->is_from_takeover,
                                      .former = said->former,
                                      .has_results = said->has_results},
                 said->entry);
}

void lines_note_stored(struct agent_server *server, struct agent *agent, const struct id *job)
{
    if (map_get(&agent->lines.by_job, job, sizeof *job) == NULL)
        put_line(server, agent, (struct line_report){.job = *job, .is_gone = 1}, (struct bytes){"", 0});
}

/* The agent lists no line after it has given the crontabs back to cron. */
void lines_note_entry(struct agent_server *server, struct agent *agent, const struct id *entry)
{
    const struct line_report item = {.job = *entry, .is_gone = 1, .is_in_inventory = 1};
    struct copy_row copy;
    struct error ignored; /* the line stays deleted until the next inventory */
    if (map_get(&agent->lines.by_job, entry, sizeof *entry) == NULL &&
        state_get_copy(&server->view, entry, agent->serial, &copy, &ignored) == STATUS_OK &&
        line_report_is_news(&copy, &item))
        put_line(server, agent, item, (struct bytes){"", 0});
}

/* --- comparing --- */

static bool has_job(struct agent_server *server, const struct listed_line *line)
{
    struct job_row row;
    struct error ignored; /* the command then brings the job */
    return state_get_job(&server->view, &line->item.job, &row, &ignored) == STATUS_OK;
}

static void log_no_history(struct agent_server *server, const struct listed_line *line, const char *why)
{
    char entry[ID_TEXT_SIZE];
    id_format(CRON_ENTRY_PREFIX, &line->item.job, entry);
    if (agent_server_may_log(server, &server->line_logged_ms))
        LOG_WARN("a line of cron gets no job, and runs without a history",
                 LOG_STRING("host", line->agent->identity.name), LOG_STRING("entry", entry), LOG_STRING("error", why));
}

static enum status needs_proposal(struct agent_server *server, const struct listed_line *line, bool *ret)
{
    struct copy_census census;
    struct copy_row row;
    struct error ignored; /* the caller tries again */
    enum status status = state_get_copy(&server->view, &line->item.job, line->agent->serial, &row, &ignored);
    *ret = line->proposals < TRIES_MAX && line_report_is_news(status == STATUS_OK ? &row : NULL, &line->item);
    if (status != STATUS_NOT_FOUND || !*ret)
        return or_absent(status);
    status = state_get_copy_census(&server->view, &census, &ignored);
    if (!status)
        status = state_find_room_for_line(&server->view, &census, line->agent->serial, has_job(server, line), &ignored);
    if (status != STATUS_TOO_MANY)
        return status;
    log_no_history(server, line, "the host or the cluster has as many watched lines as it can have");
    *ret = false;
    return STATUS_OK;
}

/* The walk through the copies of the host needs all lines that the agent has listed. */
void lines_work(struct agent_server *server, struct agent *agent)
{
    struct server_queue *stale = &agent->lines.stale;
    if (stale->first == NULL || !agent->copies.is_listed || agent->copies.needs_walk)
        return;
    for (int i = 0; i < LINES_AT_ONCE && stale->first != NULL; i++) {
        struct listed_line *line = OWNER_OF(stale->first, listed_line, place);
        const struct protocol_order forget = {.job = line->item.job};
        const bool is_over = line->item.is_gone && !line->item.has_results && line->entry_size > 0;
        bool is_news = false;
        if (needs_proposal(server, line, &is_news) != STATUS_OK || (is_news && !copies_may_confirm(server, agent))) {
            agent->has_waiting = true;
            return;
        }
        if (is_news) {
            outbox_add(server, OUTBOX_LINES, &line->place);
            continue;
        }
        line_free(line);
        if (is_over)
            agent_send(server, agent, PROTOCOL_FORGET, &forget);
        else
            agent_checks_follow_line(server, agent->serial, &forget.job);
    }
    agent_wake(server, agent); /* also for the results that have waited */
}

/* --- the command --- */

struct batch {
    struct listed_line *lines[HOST_BATCH_MAX];
    struct line_report items[HOST_BATCH_MAX];
    struct buffer specs[NEW_JOBS_MAX], documents[NEW_JOBS_MAX];
    uint32_t count, job_count;
};

static void take_lines(struct agent_server *server, struct outbox *outbox, struct batch *batch)
{
    struct server_place *place;
    uint32_t new_jobs = 0;
    size_t new_bytes = 0;
    while (new_jobs < NEW_JOBS_MAX && new_bytes < NEW_BYTES_MAX && (place = outbox_take(outbox)) != NULL) {
        struct listed_line *line = batch->lines[batch->count++] = OWNER_OF(place, listed_line, place);
        line->proposals++;
        if (has_job(server, line))
            continue;
        new_jobs++;
        new_bytes += line->entry_size;
    }
}

/* Lines that are gone come first, so that a changed one finds its former job. */
static int by_job(const void *left, const void *right)
{
    const struct line_report *a = &(*(struct listed_line *const *)left)->item,
                             *b = &(*(struct listed_line *const *)right)->item;
    const int order = a->is_gone != b->is_gone ? (int)(b->is_gone - a->is_gone) : id_compare(&a->job, &b->job);
    return order != 0 ? order : (a->host > b->host) - (a->host < b->host);
}

static void add_job(struct agent_server *server, struct batch *batch, struct listed_line *line,
                    struct line_report *item)
{
    struct buffer *spec = &batch->specs[batch->job_count], *document = &batch->documents[batch->job_count++];
    struct error err;
    buffer_init(spec, ENTRY_SIZE_MAX);
    buffer_init(document, JOB_DOCUMENT_MAX);
    if (line_job_make(server, (struct bytes){line->entry, line->entry_size}, spec, document, &err) != STATUS_OK) {
        log_no_history(server, line, err.message);
        line->proposals = TRIES_MAX;
        return;
    }
    item->spec = buffer_bytes(spec);
    item->document = buffer_bytes(document);
}

void lines_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    struct batch *batch = malloc(sizeof *batch);
    if (batch == NULL)
        return;
    batch->count = batch->job_count = 0;
    take_lines(server, outbox, batch);
    qsort(batch->lines, batch->count, sizeof *batch->lines, by_job);
    for (uint32_t i = 0; i < batch->count; i++) {
        struct listed_line *line = batch->lines[i];
        const bool is_first = i == 0 || id_compare(&batch->items[i - 1].job, &line->item.job) != 0;
        batch->items[i] = line->item;
        if (is_first && line->entry_size > 0 && batch->job_count < NEW_JOBS_MAX && !has_job(server, line))
            add_job(server, batch, line, &batch->items[i]);
    }
    host_lines_encode(batch->items, batch->count, out);
    for (uint32_t i = 0; i < batch->job_count; i++) {
        buffer_deinit(&batch->specs[i]);
        buffer_deinit(&batch->documents[i]);
    }
    free(batch);
}

void lines_settle(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct listed_line *line = OWNER_OF(place, listed_line, place);
    line->proposals = has_failed ? 0 : line->proposals;
    server_queue_add(&line->agent->lines.stale, place);
    agent_wake(server, line->agent);
}
