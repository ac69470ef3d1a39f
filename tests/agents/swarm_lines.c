/* One host of the swarm as the cron daemon of its machine: it lists lines, and reports them each minute. */
#include "swarm.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/crontab/inventory.h"
#include "state/differences/differences.h"
#include "state/results/report.h"
#include "state/watched/decline.h"

enum { MINUTE_MS = 60000, HOUR_MS = 60 * MINUTE_MS, FILLER_SIZE = 6000, STREAM_HEADER_SIZE = 13 };

struct swarm_line {
    struct id job, former;
    char user[16], schedule[16], command[128], output[32];
    int64_t start_after_ms, last_due_ms; /* the second: the newest that is reported */
    int64_t gone_ms;                     /* 0: the host has it */
    int64_t hung_ms, hung_after_ms;      /* of the run that has only started; 0: none */
    int exit_code;                       /* below 0: it hangs until it gets another one */
    bool has_left, is_from_takeover;
    bool is_unlisted; /* the real cron has it, so only the inventory does */
};

#define EACH_LINE(line, host)                                                                                          \
    for (struct swarm_line *line = (struct swarm_line *)(void *)(host)->lines.data;                                    \
         line != NULL && (char *)line < (host)->lines.data + (host)->lines.size; line++)

static void encode_entry(const struct swarm_line *line, struct buffer *out)
{
    buffer_init(out, CRON_ENTRY_SIZE_MAX);
    cron_entry_encode(&(struct cron_entry){CRON_KIND_CRONTAB,
                                           CRON_FLAVOUR_DEBIAN,
                                           line->schedule,
                                           {line->schedule},
                                           1,
                                           .zone = "UTC",
                                           .user = line->user,
                                           .command = line->command,
                                           .input = "",
                                           .environment = {"PATH=/usr/bin:/bin", 19}},
                      out);
}

void swarm_lines_add_to_inventory(const struct swarm_host *host, struct cron_inventory_writer *writer)
{
    struct buffer entry;
    EACH_LINE(line, host)
    {
        encode_entry(line, &entry);
        if (line->gone_ms == 0)
            cron_inventory_add(writer, buffer_bytes(&entry),
                               &(struct cron_place){"/etc/cron.d/lines", writer->count + 1, .file_digest = {1}});
        buffer_deinit(&entry);
    }
}

static int64_t next_due_ms(const struct swarm_line *line, int64_t after_ms)
{
    if (line->schedule[0] == '*')
        return (after_ms / MINUTE_MS + 1) * MINUTE_MS;
    const int64_t offset_ms = atoi(line->schedule) * MINUTE_MS;
    return ((after_ms - offset_ms) / HOUR_MS + 1) * HOUR_MS + offset_ms;
}

static bool is_due(const struct swarm_line *line)
{
    return !line->is_unlisted &&
           next_due_ms(line, line->last_due_ms) <= (line->gone_ms != 0 ? line->gone_ms : clock_system.wall_ms(NULL));
}

static void tell(struct swarm_host *host, const struct swarm_line *line)
{
    struct buffer entry;
    if (line->is_unlisted)
        return;
    encode_entry(line, &entry);
    protocol_encode(PROTOCOL_COPY,
                    &(struct protocol_copy){.job = line->job,
                                            .stage = line->gone_ms != 0 ? PROTOCOL_COPY_DROPPED : PROTOCOL_COPY_ACTIVE,
                                            .start_after_ms = line->start_after_ms,
                                            .last_due_ms = line->gone_ms,
                                            .has_results = line->gone_ms != 0 && is_due(line),
                                            .has_left = line->has_left,
                                            .entry = buffer_bytes(&entry),
                                            .former = line->former,
                                            .is_from_takeover = line->is_from_takeover},
                    &host->plain);
    buffer_deinit(&entry);
}

void swarm_lines_list(struct swarm_host *host)
{
    EACH_LINE(line, host)
    tell(host, line);
}

/* --- results --- */

static size_t output_size(const struct swarm_line *line)
{
    return strlen(line->output) + (line->output[0] == '~' ? 2 * FILLER_SIZE : 0);
}

static void report(struct swarm_host *host, const struct swarm_line *line, int64_t due_ms, int64_t after_ms)
{
    const bool is_long = line->output[0] == '~';
    char error[32] = "";
    if (line->exit_code != 0)
        (void)snprintf(error, sizeof error, "exit code %d", line->exit_code);
    struct protocol_report message = {.report = {.execution = due_run_id(&line->job, due_ms),
                                                 .attempt = 1,
                                                 .kind = REPORT_FINISHED,
                                                 .started_ms = due_ms,
                                                 .outcome = line->exit_code == 0 ? RUN_SUCCESS : RUN_FAILED,
                                                 .exit_code = line->exit_code,
                                                 .error = {error, strlen(error)},
                                                 .output_bytes = output_size(line)},
                                      .job = line->job,
                                      .due_ms = due_ms,
                                      .after_ms = after_ms,
                                      .is_backlog = clock_system.wall_ms(NULL) - due_ms > MINUTE_MS / 2,
                                      .has_more = is_due(line),
                                      .keeps_output = !host->sends_output};
    if (host->sends_output) {
        message.report.output_head =
            is_long ? (struct bytes){"...", 3} : (struct bytes){line->output, strlen(line->output)};
        message.report.output_truncated = is_long;
        message.stream_bytes = is_long ? STREAM_HEADER_SIZE + output_size(line) : 0;
    }
    if (strcmp(line->output, "declined") == 0) {
        message.report.outcome = RUN_SUCCESS;
        message.report.reason = REASON_SKIPS_REST;
        message.report.error.size = message.report.output_bytes = 0;
        message.report.cause = (struct bytes){WATCHED_CAUSE_DECLINED, strlen(WATCHED_CAUSE_DECLINED)};
    }
    if (line->exit_code < 0)
        message.report = (struct run_report){
            .execution = message.report.execution, .attempt = 1, .kind = REPORT_STARTED, .started_ms = due_ms};
    protocol_encode(PROTOCOL_REPORT, &message, &host->plain);
}

void swarm_lines_repeat_starts(struct swarm_host *host)
{
    EACH_LINE(line, host)
    if (line->hung_ms != 0 && host->cron == CRON_IS_AGENT)
        report(host, line, line->hung_ms, line->hung_after_ms);
}

void swarm_lines_run(struct swarm_host *host)
{
    EACH_LINE(line, host)
    while (host->is_up && host->cron != CRON_IS_SILENT && is_due(line)) {
        const int64_t after_ms = line->last_due_ms, due_ms = line->last_due_ms = next_due_ms(line, after_ms);
        host->unanswered += line->exit_code >= 0;
        line->hung_ms = line->exit_code < 0 ? due_ms : 0;
        line->hung_after_ms = after_ms;
        if (strcmp(line->output, "range of declines") == 0)
            protocol_encode(PROTOCOL_RANGE,
                            &(struct protocol_range){line->job, ++host->ranges, due_ms, due_ms, 1, RUN_SUCCESS,
                                                     REASON_DECLINED, is_due(line), .after_ms = after_ms},
                            &host->plain);
        else if (host->cron == CRON_IS_AGENT)
            report(host, line, due_ms, after_ms);
        else
            protocol_encode(PROTOCOL_RANGE,
                            &(struct protocol_range){line->job, ++host->ranges, due_ms, due_ms, 1, RUN_SKIPPED,
                                                     REASON_WITH_CRON, is_due(line), .after_ms = after_ms},
                            &host->plain);
    }
}

static void send_long_output(struct swarm_host *host, const struct swarm_line *line, struct protocol_attempt attempt)
{
    struct buffer stream;
    buffer_init(&stream, PROTOCOL_OUTPUT_PIECE_MAX);
    put_u32(&stream, (uint32_t)output_size(line));
    put_i64(&stream, id_time_ms(&attempt.run));
    put_u8(&stream, 1);
    buffer_appendf(&stream, "%*s%s%*s", FILLER_SIZE, "", line->output, FILLER_SIZE, "");
    protocol_encode(PROTOCOL_OUTPUT, &(struct protocol_output){attempt, 0, buffer_bytes(&stream)}, &host->plain);
    buffer_deinit(&stream);
}

static void remove_line(struct swarm_host *host, const struct id *job)
{
    EACH_LINE(line, host)
    if (id_compare(&line->job, job) == 0) {
        host->lines.size -= sizeof *line;
        memmove(line, line + 1, (size_t)(host->lines.data + host->lines.size - (char *)line));
    }
}

/* No node may give an order for a line. */
void swarm_lines_receive(struct swarm_host *host, const struct protocol_message *m)
{
    const bool is_order = m->type == PROTOCOL_JOB || m->type == PROTOCOL_DROP || m->type == PROTOCOL_KEEP;
    const bool is_of_run = m->type == PROTOCOL_RESEND || m->type == PROTOCOL_CANCEL;
    if (!is_order && !is_of_run && m->type != PROTOCOL_FORGET)
        return;
    EACH_LINE(line, host)
    {
        const struct protocol_attempt *attempt = m->type == PROTOCOL_RESEND ? &m->output.attempt : &m->cancel.attempt;
        const struct id named = is_of_run ? due_run_id(&line->job, id_time_ms(&attempt->run)) : line->job;
        if (id_compare(&named, is_of_run ? &attempt->run : &m->order.job) != 0)
            continue;
        if (m->type == PROTOCOL_RESEND)
            send_long_output(host, line, *attempt);
        else if (m->type != PROTOCOL_FORGET)
            abort();
        else if (line->gone_ms != 0)
            remove_line(host, &named);
        return;
    }
}

/* --- orders --- */

static void end_line(struct swarm_host *host, struct swarm_line *line, bool has_left)
{
    line->gone_ms = clock_system.wall_ms(NULL);
    line->has_left = has_left;
    if (host->is_up)
        tell(host, line);
}

static void add_line(struct swarm_host *host, const char *kind, struct swarm_line line)
{
    struct swarm_line *newest = NULL;
    struct buffer entry;
    encode_entry(&line, &entry);
    line.job = cron_entry_id(buffer_bytes(&entry));
    buffer_deinit(&entry);
    line.start_after_ms = line.last_due_ms = clock_system.wall_ms(NULL);
    line.is_from_takeover = strcmp(kind, "old") == 0;
    line.is_unlisted = strcmp(kind, "unlisted") == 0;
    EACH_LINE(other, host)
    {
        if (other->gone_ms == 0 && id_compare(&other->job, &line.job) == 0)
            return;
        newest = other->gone_ms == 0 ? other : newest;
    }
    if (strcmp(kind, "changed") == 0 && newest != NULL) {
        line.former = newest->job;
        end_line(host, newest, false);
    }
    remove_line(host, &line.job);
    buffer_append(&host->lines, &line, sizeof line);
    if (host->is_up)
        tell(host, &line);
}

static void tell_cause(struct swarm_host *host, const char *word)
{
    struct differences set = {.items = NULL};
    struct buffer list;
    buffer_init(&list, DIFFERENCES_LIST_MAX);
    if (word[0] != '\0')
        differences_put(&set, DIFFERENCE_CRON_DAEMON, NULL, word, NULL, "cron is %s", word);
    differences_encode(&set, DIFFERENCE_CRON_DAEMON, &list);
    protocol_encode(PROTOCOL_DIFFERENCES, &(struct protocol_differences){DIFFERENCE_CRON_DAEMON, buffer_bytes(&list)},
                    &host->plain);
    buffer_deinit(&list);
    differences_deinit(&set);
}

/* Returns the text up to the next semicolon. */
static const char *next_part(char **rest)
{
    return *rest != NULL ? strsep(rest, ";") : "";
}

static void read_command(const struct swarm_host *host, const char *text, struct swarm_line *ret)
{
    const char *name = text != NULL ? strstr(text, "%h") : NULL;
    if (name != NULL)
        (void)snprintf(ret->command, sizeof ret->command, "%.*s%.60s%s", (int)(name - text), text, host->name,
                       name + 2);
    else
        (void)snprintf(ret->command, sizeof ret->command, "%s", text != NULL ? text : "");
}

static bool change_lines(struct swarm_host *host, const char *verb, const char *kind, char *rest)
{
    struct swarm_line given = {.exit_code = atoi(kind)};
    const bool adds = strcmp(verb, "line") == 0, is_result = strcmp(verb, "result") == 0;
    if (adds) {
        (void)snprintf(given.user, sizeof given.user, "%s", next_part(&rest));
        (void)snprintf(given.schedule, sizeof given.schedule, "%s", next_part(&rest));
    } else if (is_result) {
        (void)snprintf(given.output, sizeof given.output, "%s", next_part(&rest));
    } else if (strcmp(verb, "gone") != 0) {
        return false;
    }
    read_command(host, rest, &given);
    if (adds)
        add_line(host, kind, given);
    EACH_LINE(line, host)
    {
        if (adds || line->gone_ms != 0 || strcmp(line->command, given.command) != 0)
            continue;
        if (!is_result) {
            end_line(host, line, strcmp(kind, "deleted") == 0);
            continue;
        }
        line->exit_code = given.exit_code;
        memcpy(line->output, given.output, sizeof line->output);
        if (line->hung_ms != 0 && line->exit_code >= 0) {
            host->unanswered++;
            report(host, line, line->hung_ms, line->hung_after_ms);
            line->hung_ms = 0;
        }
    }
    return true;
}

bool swarm_lines_obey(struct swarm *swarm, struct swarm_host *host, const char *order)
{
    char copy[256], *rest = copy;
    (void)snprintf(copy, sizeof copy, "%s", order);
    const char *verb = strsep(&rest, " "), *word = next_part(&rest);
    if (strcmp(verb, "output") == 0) {
        host->sends_output = strcmp(word, "sent") == 0;
    } else if (strcmp(verb, "cron") == 0) {
        host->cron = strcmp(word, "real") == 0     ? CRON_IS_REAL
                     : strcmp(word, "silent") == 0 ? CRON_IS_SILENT
                                                   : CRON_IS_AGENT;
        swarm_lines_run(host);
    } else if (strcmp(verb, "cause") == 0 && host->is_up) {
        tell_cause(host, word);
    } else if (!change_lines(host, verb, word, rest)) {
        return false;
    } else if (host->is_up && strcmp(verb, "result") != 0) {
        swarm_offer_inventory(swarm, host);
    }
    swarm->has_lines = true;
    return true;
}
