#include "agent/held.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "agent/keeper.h"
#include "agent/sockets.h"
#include "agent/supervisor/supervisor.h"
#include "lib/base/system_clock.h"

/* A short run ends before the first look, and costs one report. A silent one is looked at less and less. */
enum { LOOK_FIRST_MS = 50, LOOK_MAX_MS = 1000 };

static struct supervisor_slot slot_of(const struct held_list *list, const struct journal_record *record)
{
    return (struct supervisor_slot){list->folder, record->slot};
}

static void look(const struct held_list *list, const struct journal_record *record, struct supervisor_state *ret)
{
    if (record->refusal[0] == '\0') {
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
}

static bool has_ended(const struct supervisor_state *state)
{
    return state->stage == SUPERVISOR_FINISHED || state->stage == SUPERVISOR_VANISHED;
}

void held_describe(const struct held_list *list, struct journal_record *record)
{
    struct supervisor_state state;
    if (record->refusal[0] != '\0')
        return;
    look(list, record, &state);
    record->outcome = has_ended(&state) ? state.report.outcome : RUN_RUNNING;
    record->exit_code = has_ended(&state) ? state.report.exit_code : -1;
}

/* --- the list --- */

struct held *held_append(struct held_list *list)
{
    struct held *held = list->count < LINK_OPEN_MAX ? calloc(1, sizeof *held) : NULL, **end = &list->first;
    if (held == NULL)
        return NULL;
    held->index = held->watch = -1;
    held->look_every_ms = LOOK_FIRST_MS;
    held->look_ms = clock_boot_ms() + LOOK_FIRST_MS;
    while (*end != NULL)
        end = &(*end)->next;
    *end = held;
    list->count++;
    return held;
}

static void drop(struct held_list *list, struct held *held)
{
    struct held **at = &list->first;
    while (*at != held)
        at = &(*at)->next;
    *at = held->next;
    list->count--;
    fd_close(&held->watch);
    free(held);
}

struct held *held_find(const struct held_list *list, const struct link_attempt *attempt)
{
    struct held *held = list->first;
    while (held != NULL &&
           (held->record.attempt != attempt->number || id_compare(&held->record.execution, &attempt->run) != 0))
        held = held->next;
    return held;
}

enum status held_open(struct keeper *keeper, struct error *err)
{
    struct held_list *list = &keeper->held;
    if (directory_make(keeper->paths->runs, 0700, err) != STATUS_OK)
        return err->code;
    if ((list->folder = open(keeper->paths->runs, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
        return error_set_errno(err, STATUS_IO, errno, "open %s", keeper->paths->runs);
    for (int index = 0; index < JOURNAL_RECORDS; index++) {
        if (!keeper->journal.entries[index].is_open)
            continue;
        struct held *held = held_append(list);
        if (held == NULL || !journal_read(&keeper->journal, index, &held->record))
            return error_set(err, STATUS_IO, "cannot read %s", keeper->paths->journal);
        held->index = index;
        if (held->record.refusal[0] == '\0')
            held->watch = supervisor_watch(slot_of(list, &held->record));
    }
    held_prepare_slots(list);
    return STATUS_OK;
}

void held_close(struct held_list *list)
{
    while (list->first != NULL)
        drop(list, list->first);
    fd_close(&list->folder);
}

uint32_t held_running(const struct held_list *list)
{
    uint32_t count = 0;
    for (const struct held *held = list->first; held != NULL; held = held->next)
        count += held->watch >= 0;
    return count;
}

/* Also after its end: the run moves unless the result arrives in time. */
bool held_has_lease(const struct held_list *list)
{
    for (const struct held *held = list->first; held != NULL; held = held->next)
        if (held->record.has_lease && (held->watch >= 0 || clock_boot_ms() < held->look_ms + LINK_SILENCE_MS))
            return true;
    return false;
}

void held_list_open(const struct held_list *list, struct buffer *open)
{
    for (const struct held *held = list->first; held != NULL; held = held->next)
        link_open_add(open, &(struct link_attempt){held->record.execution, held->record.attempt});
}

void held_relink(struct held_list *list)
{
    for (struct held *held = list->first; held != NULL; held = held->next) {
        held->is_start_sent = held->is_result_sent = false;
        held->sent_bytes = held->wanted_bytes = 0;
    }
}

/* --- the messages of a node --- */

void held_extend(const struct held_list *list, int64_t until_ms)
{
    for (const struct held *held = list->first; held != NULL; held = held->next)
        if (held->record.has_lease && held->watch >= 0)
            supervisor_extend(held->watch, until_ms);
}

void held_cancel(const struct held_list *list, const struct link_cancel *cancel)
{
    const struct held *held = held_find(list, &cancel->attempt);
    if (held != NULL && held->watch >= 0)
        supervisor_cancel(held->watch, cancel->reason < REASON_COUNT ? cancel->reason : REASON_USER);
}

void held_resend(const struct held_list *list, const struct link_output *from)
{
    struct supervisor_state state;
    struct held *held = held_find(list, &from->attempt);
    if (held == NULL)
        return;
    look(list, &held->record, &state);
    held->sent_bytes = from->offset;
    held->wanted_bytes = state.output_size;
}

void held_probe(struct keeper *keeper, const struct link_attempt *attempt)
{
    static const char text[] = "the host no longer has this attempt; the command may have run";
    const struct link_report message = {.report = {.execution = attempt->run,
                                                   .attempt = attempt->number,
                                                   .kind = REPORT_FINISHED,
                                                   .outcome = RUN_LOST,
                                                   .reason = REASON_HOST_LOST,
                                                   .exit_code = -1,
                                                   .error = {text, sizeof text - 1}}};
    if (held_find(&keeper->held, attempt) == NULL)
        uplink_send(&keeper->connection.uplink, LINK_REPORT, &message);
}

void held_acknowledge(struct keeper *keeper, const struct link_attempt *attempt)
{
    struct held *held = held_find(&keeper->held, attempt);
    struct error err;
    if (held == NULL || held->watch >= 0)
        return;
    held_describe(&keeper->held, &held->record);
    held->record.is_open = false;
    if (held->index >= 0 && journal_update(&keeper->journal, held->index, &held->record, &err) != STATUS_OK)
        LOG_WARN("cannot close an attempt; the next start reports it again", LOG_ERROR_FIELD(&err));
    if (held->record.refusal[0] == '\0')
        supervisor_slot_clear(slot_of(&keeper->held, &held->record));
    drop(&keeper->held, held);
}

/* --- supervisors --- */

uint32_t held_pollfds(const struct held_list *list, struct pollfd *fds)
{
    uint32_t count = 0;
    for (const struct held *held = list->first; held != NULL; held = held->next)
        if (held->watch >= 0)
            fds[count++] = (struct pollfd){.fd = held->watch};
    return count;
}

static void take_end(const struct held_list *list, struct held *held)
{
    char run[ID_TEXT_SIZE];
    struct journal_record record = held->record;
    fd_close(&held->watch);
    held->look_ms = clock_boot_ms();
    held_describe(list, &record);
    id_format("exec_", &record.execution, run);
    LOG_INFO("run ended", LOG_STRING("job", record.job), LOG_STRING("run", run), LOG_U64("attempt", record.attempt),
             LOG_STRING("status", run_status_name(record.outcome)), LOG_INT("exit_code", record.exit_code));
}

void held_handle(struct keeper *keeper, const struct pollfd *fds, uint32_t count)
{
    uint32_t index = 0;
    for (struct held *held = keeper->held.first; held != NULL && index < count; held = held->next)
        if (held->watch >= 0 && fds[index++].revents != 0)
            take_end(&keeper->held, held);
}

/* --- reports --- */

/* False: the supervisor has not ended after all. */
static bool send_result(struct keeper *keeper, struct held *held)
{
    struct supervisor_state state;
    look(&keeper->held, &held->record, &state);
    if (!has_ended(&state))
        return false;
    if (held->reported_ms == 0)
        held->reported_ms = clock_boot_ms();
    uplink_send(&keeper->connection.uplink, LINK_REPORT,
                &(struct link_report){.report = state.report,
                                      .stream_bytes = state.needs_store ? state.output_size : 0,
                                      .waited_ms = clock_boot_ms() - held->reported_ms});
    held->is_result_sent = true;
    held->wanted_bytes = held->sent_bytes;
    return true;
}

static void follow(struct keeper *keeper, struct held *held)
{
    struct supervisor_state state;
    look(&keeper->held, &held->record, &state);
    held->look_every_ms = held->look_every_ms < LOOK_MAX_MS / 2 ? held->look_every_ms * 2 : LOOK_MAX_MS;
    if (state.stage == SUPERVISOR_RUNNING && !held->is_start_sent) {
        uplink_send(&keeper->connection.uplink, LINK_REPORT, &(struct link_report){.report = state.report});
        held->is_start_sent = true;
    }
    if (state.stage == SUPERVISOR_RUNNING && state.output_size > held->wanted_bytes) {
        held->wanted_bytes = state.output_size;
        held->look_every_ms = SUPERVISOR_OUTPUT_EVERY_MS;
    }
    held->look_ms = clock_boot_ms() + held->look_every_ms;
}

static void send_piece(struct keeper *keeper, struct held *held)
{
    struct buffer piece;
    struct error err;
    uint64_t left = held->wanted_bytes - held->sent_bytes;
    buffer_init(&piece, LINK_OUTPUT_PIECE_MAX);
    if (supervisor_read_output(slot_of(&keeper->held, &held->record), held->sent_bytes,
                               left < LINK_OUTPUT_PIECE_MAX ? left : LINK_OUTPUT_PIECE_MAX, &piece,
                               &err) == STATUS_OK &&
        piece.size > 0) {
        struct link_output output = {
            {held->record.execution, held->record.attempt}, held->sent_bytes, buffer_bytes(&piece)};
        uplink_send(&keeper->connection.uplink, LINK_OUTPUT, &output);
        held->sent_bytes += piece.size;
    } else {
        held->wanted_bytes = held->sent_bytes; /* the node stops waiting, and stores what it has */
    }
    buffer_deinit(&piece);
}

static bool can_send(struct keeper *keeper)
{
    return keeper->connection.stage == CONNECTION_UP && uplink_has_room(&keeper->connection.uplink);
}

/* Returns when the attempt needs another look. */
static int64_t report(struct keeper *keeper, struct held *held)
{
    if (held->watch < 0 && !held->is_result_sent && !send_result(keeper, held)) {
        held->watch = supervisor_watch(slot_of(&keeper->held, &held->record));
        return clock_boot_ms() + LOOK_MAX_MS;
    }
    if (held->watch >= 0 && clock_boot_ms() >= held->look_ms)
        follow(keeper, held);
    return held->watch >= 0 ? held->look_ms : INT64_MAX;
}

/* Results go before output, and each attempt gets one piece of output in a turn. Without room, the uplink wakes the
 * loop when it can write. */
int64_t held_work(struct keeper *keeper)
{
    int64_t next_ms = INT64_MAX;
    bool has_more = false;
    for (struct held *held = keeper->held.first; held != NULL && can_send(keeper); held = held->next) {
        int64_t look_ms = report(keeper, held);
        next_ms = look_ms < next_ms ? look_ms : next_ms;
    }
    for (struct held *held = keeper->held.first; held != NULL; held = held->next) {
        if (held->sent_bytes < held->wanted_bytes && can_send(keeper))
            send_piece(keeper, held);
        has_more |= held->sent_bytes < held->wanted_bytes;
    }
    if (uplink_has_room(&keeper->connection.uplink))
        uplink_flush(&keeper->connection.uplink);
    if (keeper->held.needs_upkeep) {
        journal_flush(&keeper->journal);
        held_prepare_slots(&keeper->held);
        keeper->held.needs_upkeep = false;
    }
    return has_more && can_send(keeper) ? 0 : next_ms;
}
