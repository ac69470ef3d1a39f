/* The autonomous jobs and the inventory of one host of the swarm. They last as long as the process. */
#include "swarm.h"

#include <stdio.h>
#include <stdlib.h>

#include "exec/attempt/job_copy.h"
#include "lib/base/clock.h"
#include "lib/crontab/inventory.h"
#include "state/results/report.h"

struct swarm_copy {
    struct protocol_copy said;
    /* The backlog: a range of `ranged` due times from next_ms on, then `singles`. */
    int64_t next_ms, step_ms;
    uint32_t ranged, singles;
};

static struct swarm_copy *copies_of(const struct swarm_host *host, size_t *ret_count)
{
    *ret_count = host->copies.size / sizeof(struct swarm_copy);
    return (struct swarm_copy *)(void *)host->copies.data;
}

static struct swarm_copy *copy_need(struct swarm_host *host, const struct id *job)
{
    size_t count;
    struct swarm_copy *copies = copies_of(host, &count), fresh = {.said = {*job, .stage = PROTOCOL_COPY_DROPPED}};
    for (size_t i = 0; i < count; i++)
        if (id_compare(&copies[i].said.job, job) == 0)
            return &copies[i];
    buffer_append(&host->copies, &fresh, sizeof fresh);
    if (host->copies.failed != STATUS_OK)
        abort();
    return &copies_of(host, &count)[count - 1];
}

/* --- results --- */

static void report(const struct swarm *swarm, struct swarm_host *host, struct protocol_report message)
{
    struct run_report *result = &message.report;
    result->execution = due_run_id(&message.job, message.due_ms);
    result->attempt = 1;
    result->started_ms = message.due_ms;
    result->exit_code = -1;
    if (result->kind == REPORT_FINISHED) {
        result->outcome = swarm->exit_code == 0 ? RUN_SUCCESS : RUN_FAILED;
        result->exit_code = (int32_t)swarm->exit_code;
        result->output_head = (struct bytes){"ok\n", 3};
        result->output_bytes = 3;
        protocol_digest("ok\n", 3, result->output_digest);
    }
    protocol_encode(PROTOCOL_REPORT, &message, &host->plain);
}

static void send_oldest(const struct swarm *swarm, struct swarm_host *host, struct swarm_copy *copy)
{
    const int64_t due_ms = copy->next_ms, after_ms = due_ms - copy->step_ms;
    copy->next_ms += copy->step_ms * (copy->ranged > 0 ? copy->ranged : 1);
    if (copy->ranged > 0)
        protocol_encode(PROTOCOL_RANGE,
                        &(struct protocol_range){copy->said.job, ++host->ranges, due_ms, copy->next_ms - copy->step_ms,
                                                 copy->ranged, RUN_SUCCESS, .has_more = copy->singles > 0,
                                                 .after_ms = after_ms, .job_version = copy->said.version},
                        &host->plain);
    else
        report(swarm, host,
               (struct protocol_report){.report.kind = REPORT_FINISHED,
                                        .job = copy->said.job,
                                        .due_ms = due_ms,
                                        .after_ms = after_ms,
                                        .job_version = copy->said.version,
                                        .is_backlog = true,
                                        .has_more = --copy->singles > 0});
    copy->ranged = 0;
}

/* Unlike an agent, it does not repeat what a broken link has lost. */
static void send_backlog(const struct swarm *swarm, struct swarm_host *host)
{
    size_t count;
    struct swarm_copy *copies = copies_of(host, &count);
    for (size_t i = 0; i < count && host->is_up; i++)
        for (; copies[i].ranged + copies[i].singles > 0 && host->unanswered < PROTOCOL_BACKLOG_WINDOW;
             host->unanswered++)
            send_oldest(swarm, host, &copies[i]);
}

static void make_backlog(struct swarm_host *host, uint32_t ranged, uint32_t singles, int64_t step_ms, int64_t last_ms)
{
    size_t count;
    struct swarm_copy *copies = copies_of(host, &count);
    for (size_t i = 0; i < count; i++)
        copies[i] = (struct swarm_copy){copies[i].said, last_ms - step_ms * ((int64_t)ranged + singles - 1), step_ms,
                                        ranged, singles};
}

/* --- the inventory --- */

/* One entry is this host's own; all hosts share the others. */
static void make_inventory(const struct swarm *swarm, const struct swarm_host *host, struct buffer *out,
                           struct protocol_piece *ret)
{
    struct cron_inventory_writer writer;
    struct buffer entry;
    char command[PROTOCOL_NAME_SIZE + 100];
    cron_inventory_writer_init(&writer);
    buffer_init(&entry, CRON_ENTRY_SIZE_MAX);
    buffer_init(out, PROTOCOL_INVENTORY_MAX);
    for (uint32_t i = 0; i < swarm->entries; i++) {
        (void)snprintf(command, sizeof command, "/usr/local/bin/task-%u --quiet %s >>/var/log/tasks.log 2>&1",
                       i == 0 ? swarm->edition : i, i == 0 ? host->name : "--all");
        buffer_clear(&entry);
        cron_entry_encode(&(struct cron_entry){CRON_KIND_CRONTAB,
                                               CRON_FLAVOUR_DEBIAN,
                                               "17 3 * * *",
                                               {"17 3 * * *"},
                                               1,
                                               .zone = "UTC",
                                               .user = "root",
                                               .command = command,
                                               .input = "",
                                               .environment = {"PATH=/usr/bin:/bin", 19}},
                          &entry);
        cron_inventory_add(&writer, buffer_bytes(&entry),
                           &(struct cron_place){"/etc/cron.d/tasks", i + 1, .file_digest = {1}});
    }
    buffer_deinit(&entry);
    swarm_lines_add_to_inventory(host, &writer);
    if (!cron_inventory_finish(&writer, out))
        abort();
    if (swarm->is_inventory_damaged)
        buffer_append_string(out, "damage");
    *ret = (struct protocol_piece){.size = (uint32_t)out->size};
    if (out->size > 0)
        protocol_digest(out->data, out->size, ret->digest);
}

void swarm_offer_inventory(const struct swarm *swarm, struct swarm_host *host)
{
    struct buffer whole;
    struct protocol_piece piece;
    make_inventory(swarm, host, &whole, &piece);
    protocol_encode(PROTOCOL_INVENTORY, &piece, &host->plain);
    buffer_deinit(&whole);
}

static void make_document(const struct swarm_host *host, const struct protocol_copy *copy, struct buffer *out,
                          struct protocol_piece *ret)
{
    buffer_init(out, JOB_DOCUMENT_MAX);
    put_i64(out, copy->changed_ms);
    put_u8(out, true);
    buffer_appendf(out,
                   "{\"name\":\"%s\",\"schedule\":\"@daily\",\"executor\":\"shell\",\"config\":{\"command\":\"true\"},"
                   "\"autonomous\":true,\"placement\":{\"hosts\":[\"%s\"]}}",
                   copy->name, host->name);
    *ret = (struct protocol_piece){copy->job, .size = (uint32_t)out->size};
    protocol_digest(out->data, out->size, ret->digest);
}

static void on_ask(struct swarm *swarm, struct swarm_host *host, const struct protocol_piece *ask)
{
    struct buffer whole;
    struct protocol_piece piece;
    if (id_is_zero(&ask->job))
        make_inventory(swarm, host, &whole, &piece);
    else
        make_document(host, &copy_need(host, &ask->job)->said, &whole, &piece);
    const size_t rest = ask->offset < whole.size ? whole.size - ask->offset : 0;
    piece.offset = ask->offset;
    if (rest > 0)
        piece.data = (struct bytes){whole.data + ask->offset, rest < PROTOCOL_PIECE_MAX ? rest : PROTOCOL_PIECE_MAX};
    protocol_encode(PROTOCOL_PIECE, &piece, &host->plain);
    swarm->counts.pieces++;
    buffer_deinit(&whole);
}

/* --- copies --- */

static void print_job(const struct swarm_host *host, const struct job_copy *job)
{
    const struct bytes variables = job->assignment.variables; /* the first: name, NUL, kind, value */
    int64_t until_ms;
    (void)printf("{\"event\":\"job\",\"host\":\"%s\",\"name\":\"%s\",\"version\":%u,\"enabled\":%d,\"paused\":%d,"
                 "\"drained\":%d,\"calendar_bytes\":%zu,\"team\":\"%s\",\"variable\":\"%s\"}\n",
                 host->name, job->spec.name, job->spec.version, job->spec.enabled,
                 job_copy_is_paused(job->pauses, clock_system.wall_ms(NULL), &until_ms), job->is_draining,
                 job->calendars.size, job->assignment.team, variables.size > 0 ? strchr(variables.data, '\0') + 2 : "");
}

static void on_job(struct swarm *swarm, struct swarm_host *host, const struct protocol_order *order)
{
    struct protocol_copy *said = &copy_need(host, &order->job)->said;
    struct job_copy job;
    struct error err;
    if (job_copy_decode(order->copy, &job, &err) != STATUS_OK || job.stamp != order->stamp)
        abort();
    *said = (struct protocol_copy){order->job,
                                   order->stamp,
                                   job.spec.version,
                                   job.updated_ms,
                                   PROTOCOL_COPY_ACTIVE,
                                   job.start_after_ms,
                                   .is_adopted = job.cron_entry.size > 0,
                                   .start_after_ms = job.start_after_ms};
    if (swarm->gives_back)
        *said = (struct protocol_copy){order->job, order->stamp, .stage = PROTOCOL_COPY_DROPPED,
                                       .last_due_ms = said->last_due_ms + 86400000};
    memcpy(said->name, job.spec.name, sizeof said->name);
    protocol_encode(PROTOCOL_COPY, said, &host->plain);
    swarm->counts.jobs++;
    if (swarm->is_verbose)
        print_job(host, &job);
}

void swarm_copies_receive(struct swarm *swarm, struct swarm_host *host, const struct protocol_message *m)
{
    size_t count;
    const struct swarm_copy *copies = copies_of(host, &count);
    swarm_lines_receive(host, m);
    if (m->type == PROTOCOL_WELCOME) {
        swarm_lines_list(host);
        for (size_t i = 0; i < count; i++)
            protocol_encode(PROTOCOL_COPY, &copies[i].said, &host->plain);
        protocol_encode(PROTOCOL_LISTED, NULL, &host->plain);
        swarm_offer_inventory(swarm, host);
        host->unanswered = 0;
        swarm_lines_repeat_starts(host);
        swarm_lines_run(host);
        send_backlog(swarm, host);
    } else if (m->type == PROTOCOL_JOB) {
        on_job(swarm, host, &m->order);
    } else if (m->type == PROTOCOL_DROP) {
        struct protocol_copy *said = &copy_need(host, &m->order.job)->said;
        said->stage = PROTOCOL_COPY_DROPPED;
        protocol_encode(PROTOCOL_COPY, said, &host->plain);
        swarm->counts.drops++;
    } else if (m->type == PROTOCOL_FORGET) {
        struct swarm_copy *copy = copy_need(host, &m->order.job);
        copies = copies_of(host, &count);
        *copy = copies[count - 1];
        host->copies.size -= sizeof *copy;
        swarm->counts.forgotten++;
    } else if (m->type == PROTOCOL_KEEP) {
        swarm->counts.kept++;
    } else if (m->type == PROTOCOL_ASK) {
        on_ask(swarm, host, &m->piece);
    } else if (m->type == PROTOCOL_ACK && host->unanswered > 0) {
        host->unanswered--;
        swarm->counts.results++;
        send_backlog(swarm, host);
    }
}

/* Copies of jobs that the cluster does not know. */
static void invent(struct swarm_host *host, uint32_t count)
{
    for (uint32_t i = 1; i <= count; i++) {
        struct protocol_copy said = {.stamp = 1, .version = 1, .changed_ms = 1000, .stage = PROTOCOL_COPY_ACTIVE};
        uint8_t digest[PROTOCOL_DIGEST_SIZE];
        protocol_digest(said.name, (size_t)snprintf(said.name, sizeof said.name, "%.40s-own-%u", host->name, i),
                        digest);
        memcpy(&said.job, digest, sizeof said.job);
        copy_need(host, &said.job)->said = said;
        protocol_encode(PROTOCOL_COPY, &said, &host->plain);
    }
}

void swarm_copies_flood(struct swarm *swarm, struct swarm_host *host, uint64_t number)
{
    size_t count;
    struct protocol_copy said =
        host->copies.size > 0 ? copies_of(host, &count)->said : (struct protocol_copy){.stage = 1};
    if (swarm->flood == PROTOCOL_INVENTORY) {
        swarm->edition++;
        swarm_offer_inventory(swarm, host);
    } else if (swarm->flood == PROTOCOL_RANGE) {
        host->unanswered++;
        protocol_encode(PROTOCOL_RANGE,
                        &(struct protocol_range){said.job, (uint32_t)number, 1000, 2000, 2, .outcome = RUN_SUCCESS},
                        &host->plain);
    } else {
        said.stage = PROTOCOL_COPY_STOOD_DOWN;
        (void)snprintf(said.text, sizeof said.text, "%llu", (unsigned long long)number);
        protocol_encode(PROTOCOL_COPY, &said, &host->plain);
    }
}

bool swarm_copies_obey(struct swarm *swarm, struct swarm_host *host, const char *line)
{
    char word[8], id[ID_TEXT_SIZE];
    struct protocol_report message = {.job_version = 1};
    unsigned count, singles;
    long long step_ms, at_ms;
    if (sscanf(line, "backlog %u %u %lld %lld", &count, &singles, &step_ms, &at_ms) == 4) {
        make_backlog(host, count, singles, step_ms, at_ms);
        send_backlog(swarm, host);
    } else if (!host->is_up) {
        return false;
    } else if (sscanf(line, "due %7s %39s %lld", word, id, &at_ms) == 3 &&
               id_parse("job_", id, strlen(id), &message.job)) {
        message.report.kind = strcmp(word, "start") == 0 ? REPORT_STARTED : REPORT_FINISHED;
        message.due_ms = at_ms;
        host->unanswered += message.report.kind == REPORT_FINISHED;
        report(swarm, host, message);
    } else if (sscanf(line, "claim %39s", id) == 1 && id_parse("job_", id, strlen(id), &message.job)) {
        struct protocol_copy *said = &copy_need(host, &message.job)->said;
        *said = (struct protocol_copy){message.job, .stamp = 1, .version = 1, .changed_ms = 1000,
                                       .stage = PROTOCOL_COPY_ACTIVE};
        protocol_encode(PROTOCOL_COPY, said, &host->plain);
    } else if (strncmp(line, "give back", 9) == 0) {
        swarm->gives_back = true;
    } else if (sscanf(line, "invent %u", &count) == 1) {
        invent(host, count);
    } else if (sscanf(line, "inventory %u %7s", &swarm->entries, word) == 2) {
        swarm->is_inventory_damaged = strcmp(word, "damaged") == 0;
        swarm_offer_inventory(swarm, host);
    } else {
        return false;
    }
    return true;
}
