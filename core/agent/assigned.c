#include "agent/assigned.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "agent/keeper.h"
#include "agent/sockets.h"
#include "agent/supervisor/supervisor.h"
#include "agent/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/system_clock.h"
#include "lib/base/time_order.h"

/* A short run ends before the first look, and costs one report. A silent one is looked at less and less. */
enum { LOOK_FIRST_MS = 50, LOOK_MAX_MS = 1000 };

static struct supervisor_slot slot_of(const struct assigned_list *list, const struct journal_record *record)
{
    return (struct supervisor_slot){list->folder, record->slot};
}

static bool has_slot(const struct journal_record *record)
{
    return record->is_open && record->refusal[0] == '\0';
}

static void describe_closed(const struct journal_record *record, struct run_report *report)
{
    static const char text[] = "a restore has lost the error and the output of this attempt";
    report->outcome = record->outcome;
    report->exit_code = record->exit_code;
    report->duration_ms = record->duration_ms;
    report->is_output_lost = true;
    if (record->outcome != RUN_SUCCESS)
        report->error = (struct bytes){text, sizeof text - 1};
}

static void look(const struct assigned_list *list, const struct journal_record *record, struct supervisor_state *ret)
{
    if (has_slot(record)) {
        supervisor_look(slot_of(list, record), &record->execution, record->attempt, ret);
        return;
    }
    ret->stage = SUPERVISOR_FINISHED;
    ret->output_size = 0;
    ret->needs_store = false;
    ret->report = (struct run_report){
        .execution = record->execution,
        .attempt = record->attempt,
        .kind = record->outcome == RUN_SKIPPED ? REPORT_RELEASED : REPORT_FINISHED,
        .started_ms = record->taken_ms,
        .outcome = RUN_FAILED,
        .reason = record->reason,
        .exit_code = -1,
        .error = {record->refusal, strlen(record->refusal)},
    };
    if (record->refusal[0] == '\0')
        describe_closed(record, &ret->report);
}

static bool has_ended(const struct supervisor_state *state)
{
    return state->stage == SUPERVISOR_FINISHED || state->stage == SUPERVISOR_VANISHED;
}

void assigned_describe(const struct assigned_list *list, struct journal_record *record)
{
    struct supervisor_state state;
    if (!has_slot(record))
        return;
    look(list, record, &state);
    record->outcome = has_ended(&state) ? state.report.outcome : RUN_RUNNING;
    record->exit_code = has_ended(&state) ? state.report.exit_code : -1;
    record->reason = has_ended(&state) ? state.report.reason : REASON_NONE;
    record->duration_ms = has_ended(&state) ? state.report.duration_ms : 0;
}

/* --- the list --- */

struct assigned *assigned_append(struct assigned_list *list)
{
    struct assigned *assigned = list->count < PROTOCOL_OPEN_MAX ? calloc(1, sizeof *assigned) : NULL,
                    **end = &list->first;
    if (assigned == NULL)
        return NULL;
    assigned->index = assigned->watch = -1;
    assigned->look_every_ms = LOOK_FIRST_MS;
    assigned->look_ms = clock_boot_ms() + LOOK_FIRST_MS;
    while (*end != NULL)
        end = &(*end)->next;
    *end = assigned;
    list->count++;
    return assigned;
}

static void drop(struct assigned_list *list, struct assigned *assigned)
{
    struct assigned **at = &list->first;
    while (*at != assigned)
        at = &(*at)->next;
    *at = assigned->next;
    list->count--;
    fd_close(&assigned->watch);
    free(assigned);
}

struct assigned *assigned_find(const struct assigned_list *list, const struct protocol_attempt *attempt)
{
    struct assigned *assigned = list->first;
    while (assigned != NULL &&
           (assigned->record.attempt != attempt->number || id_compare(&assigned->record.execution, &attempt->run) != 0))
        assigned = assigned->next;
    return assigned;
}

enum status assigned_open(struct keeper *keeper, struct error *err)
{
    struct assigned_list *list = &keeper->assigned;
    if (directory_make(keeper->paths->runs, 0700, err) != STATUS_OK)
        return err->code;
    if ((list->folder = open(keeper->paths->runs, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
        return error_set_errno(err, STATUS_IO, errno, "open %s", keeper->paths->runs);
    for (int index = 0; index < JOURNAL_RECORDS; index++) {
        if (!keeper->journal.entries[index].is_open)
            continue;
        struct assigned *assigned = assigned_append(list);
        if (assigned == NULL || !journal_read(&keeper->journal, index, &assigned->record))
            return error_set(err, STATUS_IO, "cannot read %s", keeper->paths->journal);
        assigned->index = index;
        if (assigned->record.refusal[0] == '\0')
            assigned->watch = supervisor_watch(slot_of(list, &assigned->record));
    }
    assigned_prepare_slots(list);
    return STATUS_OK;
}

void assigned_close(struct assigned_list *list)
{
    while (list->first != NULL)
        drop(list, list->first);
    fd_close(&list->folder);
}

uint32_t assigned_running(const struct assigned_list *list)
{
    uint32_t count = 0;
    for (const struct assigned *assigned = list->first; assigned != NULL; assigned = assigned->next)
        count += assigned->watch >= 0;
    return count;
}

/* Also after its end: the run moves unless the result arrives in time. */
bool assigned_has_lease(const struct assigned_list *list)
{
    for (const struct assigned *assigned = list->first; assigned != NULL; assigned = assigned->next)
        if (assigned->record.has_lease &&
            (assigned->watch >= 0 || clock_boot_ms() < assigned->look_ms + PROTOCOL_SILENCE_MS))
            return true;
    return false;
}

void assigned_list_open(const struct assigned_list *list, struct buffer *open)
{
    for (const struct assigned *assigned = list->first; assigned != NULL; assigned = assigned->next)
        protocol_open_add(open, &(struct protocol_attempt){assigned->record.execution, assigned->record.attempt});
}

void assigned_relink(struct assigned_list *list)
{
    for (struct assigned *assigned = list->first; assigned != NULL; assigned = assigned->next) {
        assigned->is_start_sent = assigned->is_result_sent = false;
        assigned->sent_bytes = assigned->wanted_bytes = assigned->sent_position = 0;
    }
}

/* --- the messages of a node --- */

void assigned_extend(const struct assigned_list *list, int64_t until_ms)
{
    for (const struct assigned *assigned = list->first; assigned != NULL; assigned = assigned->next)
        if (assigned->record.has_lease && assigned->watch >= 0)
            supervisor_extend(assigned->watch, until_ms);
}

void assigned_cancel(const struct assigned_list *list, const struct protocol_cancel *cancel)
{
    const struct assigned *assigned = assigned_find(list, &cancel->attempt);
    if (assigned != NULL && assigned->watch >= 0)
        supervisor_cancel(assigned->watch, cancel->reason < REASON_COUNT ? cancel->reason : REASON_USER);
}

void assigned_resend(const struct assigned_list *list, const struct protocol_output *from)
{
    struct supervisor_state state;
    struct assigned *assigned = assigned_find(list, &from->attempt);
    if (assigned == NULL)
        return;
    look(list, &assigned->record, &state);
    assigned->sent_bytes = from->offset;
    assigned->wanted_bytes = state.output_size;
}

void assigned_probe(struct keeper *keeper, const struct protocol_attempt *attempt)
{
    static const char text[] = "the host no longer has this attempt; the command may have run";
    const struct protocol_report message = {.report = {.execution = attempt->run,
                                                       .attempt = attempt->number,
                                                       .kind = REPORT_FINISHED,
                                                       .outcome = RUN_LOST,
                                                       .reason = REASON_HOST_LOST,
                                                       .exit_code = -1,
                                                       .error = {text, sizeof text - 1}}};
    if (assigned_find(&keeper->assigned, attempt) == NULL)
        uplink_send(&keeper->connection.uplink, PROTOCOL_REPORT, &message);
}

void assigned_acknowledge(struct keeper *keeper, const struct protocol_attempt *attempt)
{
    struct assigned *assigned = assigned_find(&keeper->assigned, attempt);
    struct error err;
    if (assigned == NULL || assigned->watch >= 0)
        return;
    assigned_describe(&keeper->assigned, &assigned->record);
    const bool had_slot = has_slot(&assigned->record);
    assigned->record.is_open = false;
    assigned->record.closed_ms = clock_wall_ms() - keeper->connection.clock_ahead_ms;
    if (assigned->index >= 0 && journal_update(&keeper->journal, assigned->index, &assigned->record, &err) != STATUS_OK)
        LOG_WARN("cannot close an attempt; the next start reports it again", LOG_ERROR_FIELD(&err));
    if (had_slot)
        supervisor_slot_clear(slot_of(&keeper->assigned, &assigned->record));
    drop(&keeper->assigned, assigned);
}

/* --- supervisors --- */

uint32_t assigned_pollfds(const struct assigned_list *list, struct pollfd *fds)
{
    uint32_t count = 0;
    for (const struct assigned *assigned = list->first; assigned != NULL; assigned = assigned->next)
        if (assigned->watch >= 0)
            fds[count++] = (struct pollfd){.fd = assigned->watch};
    return count;
}

static void take_end(const struct assigned_list *list, struct assigned *assigned)
{
    char run[ID_TEXT_SIZE];
    struct journal_record record = assigned->record;
    fd_close(&assigned->watch);
    assigned->look_ms = clock_boot_ms();
    assigned_describe(list, &record);
    id_format("exec_", &record.execution, run);
    LOG_INFO("run ended", LOG_STRING("job", record.job), LOG_STRING("run", run), LOG_U64("attempt", record.attempt),
             LOG_STRING("status", run_status_name(record.outcome)), LOG_INT("exit_code", record.exit_code));
}

void assigned_handle(struct keeper *keeper, const struct pollfd *fds, uint32_t count)
{
    uint32_t index = 0;
    for (struct assigned *assigned = keeper->assigned.first; assigned != NULL && index < count;
         assigned = assigned->next)
        if (assigned->watch >= 0 && fds[index++].revents != 0)
            take_end(&keeper->assigned, assigned);
}

/* --- reports --- */

static void send_report(struct keeper *keeper, const struct assigned *assigned, struct protocol_report *message)
{
    TEXT_COPY(message->job_name, assigned->record.job);
    message->work = assigned->record.work;
    message->assigned_due_ms = assigned->record.due_ms;
    message->is_recalled = !assigned->record.is_open;
    uplink_send(&keeper->connection.uplink, PROTOCOL_REPORT, message);
}

/* False: the supervisor has not ended after all. */
static bool send_result(struct keeper *keeper, struct assigned *assigned)
{
    struct supervisor_state state;
    look(&keeper->assigned, &assigned->record, &state);
    if (!has_ended(&state))
        return false;
    if (assigned->reported_ms == 0)
        assigned->reported_ms = clock_boot_ms();

    auto_buffer struct buffer long_values = {.size = 0};
    if (has_slot(&assigned->record))
        supervisor_read_long_values(slot_of(&keeper->assigned, &assigned->record), &state.report, &long_values);
    send_report(keeper, assigned,
                &(struct protocol_report){.report = state.report,
                                          .stream_bytes = state.needs_store ? state.output_size : 0,
                                          .waited_ms = clock_boot_ms() - assigned->reported_ms});
    assigned->is_result_sent = true;
    assigned->wanted_bytes = assigned->sent_bytes;
    return true;
}

/* Sends one piece of the recent output, if there is a new one, and then sets the time of the next look. */
static void send_recent(struct keeper *keeper, struct assigned *assigned)
{
    const struct protocol_attempt attempt = {assigned->record.execution, assigned->record.attempt};
    auto_buffer struct buffer piece = {.limit = PROTOCOL_OUTPUT_PIECE_MAX};
    const uint64_t end = supervisor_read_recent(slot_of(&keeper->assigned, &assigned->record), &attempt.run,
                                                attempt.number, assigned->sent_position, piece.limit, &piece);
    if (piece.size == 0)
        return;

    uplink_send(&keeper->connection.uplink, PROTOCOL_RECENT,
                &(struct protocol_output){attempt, end - piece.size, buffer_bytes(&piece)});
    assigned->sent_position = end;

    const int64_t now_ms = clock_boot_ms();
    const int64_t turn_ms = recent_pace_count(&keeper->assigned.pace, now_ms, piece.size, RECENT_BYTES_PER_MS_ON_HOST);
    assigned->look_every_ms = SUPERVISOR_OUTPUT_EVERY_MS;
    assigned->look_ms = later(now_ms + SUPERVISOR_OUTPUT_EVERY_MS, turn_ms);
}

static void follow(struct keeper *keeper, struct assigned *assigned)
{
    struct supervisor_state state;
    look(&keeper->assigned, &assigned->record, &state);
    assigned->look_every_ms = assigned->look_every_ms < LOOK_MAX_MS / 2 ? assigned->look_every_ms * 2 : LOOK_MAX_MS;
    if (state.stage == SUPERVISOR_RUNNING && !assigned->is_start_sent) {
        send_report(keeper, assigned, &(struct protocol_report){.report = state.report});
        assigned->is_start_sent = true;
    }
    if (state.stage == SUPERVISOR_RUNNING && state.output_size > assigned->wanted_bytes) {
        assigned->wanted_bytes = state.output_size;
        assigned->look_every_ms = SUPERVISOR_OUTPUT_EVERY_MS;
    }
    assigned->look_ms = clock_boot_ms() + assigned->look_every_ms;

    const bool has_sent_text = assigned->sent_bytes > 0 && assigned->sent_bytes >= state.output_size;
    if (state.stage == SUPERVISOR_RUNNING && has_sent_text)
        send_recent(keeper, assigned);
}

static void send_piece(struct keeper *keeper, struct assigned *assigned)
{
    struct buffer piece;
    struct error err;
    uint64_t left = assigned->wanted_bytes - assigned->sent_bytes;
    buffer_init(&piece, PROTOCOL_OUTPUT_PIECE_MAX);
    if (supervisor_read_output(slot_of(&keeper->assigned, &assigned->record), assigned->sent_bytes,
                               left < PROTOCOL_OUTPUT_PIECE_MAX ? left : PROTOCOL_OUTPUT_PIECE_MAX, &piece,
                               &err) == STATUS_OK &&
        piece.size > 0) {
        struct protocol_output output = {
            {assigned->record.execution, assigned->record.attempt}, assigned->sent_bytes, buffer_bytes(&piece)};
        uplink_send(&keeper->connection.uplink, PROTOCOL_OUTPUT, &output);
        assigned->sent_bytes += piece.size;
    } else {
        assigned->wanted_bytes = assigned->sent_bytes; /* the node stops waiting, and stores what it has */
    }
    buffer_deinit(&piece);
}

static bool can_send(struct keeper *keeper)
{
    return keeper->connection.stage == CONNECTION_UP && uplink_has_room(&keeper->connection.uplink);
}

/* Returns when the attempt needs another look. */
static int64_t report(struct keeper *keeper, struct assigned *assigned)
{
    if (assigned->watch < 0 && !assigned->is_result_sent && !send_result(keeper, assigned)) {
        assigned->watch = supervisor_watch(slot_of(&keeper->assigned, &assigned->record));
        return clock_boot_ms() + LOOK_MAX_MS;
    }
    if (assigned->watch >= 0 && clock_boot_ms() >= assigned->look_ms)
        follow(keeper, assigned);
    return assigned->watch >= 0 ? assigned->look_ms : INT64_MAX;
}

/* Results go before output, and each attempt gets one piece of output in a turn. Without room, the uplink wakes the
 * loop when it can write. */
int64_t assigned_work(struct keeper *keeper)
{
    int64_t next_ms = INT64_MAX;
    bool has_more = false;
    for (struct assigned *assigned = keeper->assigned.first; assigned != NULL && can_send(keeper);
         assigned = assigned->next) {
        int64_t look_ms = report(keeper, assigned);
        next_ms = look_ms < next_ms ? look_ms : next_ms;
    }
    for (struct assigned *assigned = keeper->assigned.first; assigned != NULL; assigned = assigned->next) {
        if (assigned->sent_bytes < assigned->wanted_bytes && can_send(keeper))
            send_piece(keeper, assigned);
        has_more |= assigned->sent_bytes < assigned->wanted_bytes;
    }
    if (uplink_has_room(&keeper->connection.uplink))
        uplink_flush(&keeper->connection.uplink);
    if (keeper->assigned.needs_upkeep) {
        journal_flush(&keeper->journal);
        assigned_prepare_slots(&keeper->assigned);
        keeper->assigned.needs_upkeep = false;
    }
    return has_more && can_send(keeper) ? 0 : next_ms;
}
