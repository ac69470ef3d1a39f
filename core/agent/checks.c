/* One check runs at a time. A check that hangs keeps its slot, so the slots limit the processes on a hung mount. */
#include "agent/checks.h"

#include <unistd.h>

#include "agent/autonomous/line_checks.h"
#include "agent/keeper.h"
#include "agent/supervisor/supervisor.h"
#include "agent/takeover/launch.h"
#include "agent/text.h"
#include "exec/attempt/check/check.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/system_clock.h"

enum { FIRST_SLOT = 900000, SLOT_COUNT = 4, WAITING_BYTES_MAX = 2 << 20, WAITING_MAX = 256, MARGIN_MS = 2000 };
enum { OWN_CHECKS_APART_MS = 1000 };

struct waiting_check {
    struct waiting_check *next;
    struct protocol_check message;
    char assignment[];
};

static void send_result(struct keeper *keeper, struct protocol_checked checked, struct check_result result)
{
    if (keeper->connection.stage != CONNECTION_UP)
        return;

    checked.verdict = result.verdict;
    TEXT_COPY(checked.text, result.text);
    uplink_send(&keeper->connection.uplink, PROTOCOL_CHECKED, &checked);
    uplink_flush(&keeper->connection.uplink);
}

static void respond(struct keeper *keeper, const struct id *id, struct check_result result)
{
    send_result(keeper, (struct protocol_checked){.id = *id}, result);
}

static void enqueue(struct keeper *keeper, const struct protocol_check *check)
{
    struct checks *checks = &keeper->checks;
    struct waiting_check **place = &checks->waiting;
    uint32_t count = 0;
    for (; *place != NULL; place = &(*place)->next)
        count++;

    const size_t size = check->assignment.size;
    struct waiting_check *waiting = NULL;
    if (count < WAITING_MAX && checks->waiting_bytes + size <= WAITING_BYTES_MAX)
        waiting = malloc(sizeof *waiting + size);
    if (waiting == NULL) {
        respond(keeper, &check->id, check_result_make(CHECK_UNANSWERED, "too many checks wait on this host"));
        return;
    }

    waiting->message = *check;
    waiting->message.assignment.data = waiting->assignment;
    if (size > 0)
        memcpy(waiting->assignment, check->assignment.data, size);
    checks->waiting_bytes += size;

    if ((check->flags & CHECK_EXPLICIT) != 0)
        place = &checks->waiting;
    waiting->next = *place;
    *place = waiting;
}

void checks_take(struct keeper *keeper, const struct protocol_message *message)
{
    if (message->type == PROTOCOL_WELCOME)
        keeper->checks.own_from_ms = clock_boot_ms() + LINE_CHECK_SETTLE_MS;
    if (keeper->connection.stage != CONNECTION_UP)
        return;

    if (message->type == PROTOCOL_EXEMPT)
        line_checks_plan(keeper->takeover.lines, &message->order.job, LINE_CHECK_EXEMPT_MS);
    if (message->type != PROTOCOL_CHECK)
        return;

    /* An automatic check replaces the agent's own check, and ends an exemption. */
    if ((message->check.flags & (CHECK_EXPLICIT | CHECK_SCRIPT_TIME)) == 0)
        line_checks_plan(keeper->takeover.lines, &message->check.line, LINE_CHECK_EVERY_MS);
    enqueue(keeper, &message->check);
}

static void drop_first(struct checks *checks)
{
    struct waiting_check *first = checks->waiting;
    checks->waiting = first->next;
    checks->waiting_bytes -= first->message.assignment.size;
    explicit_bzero(first->assignment, first->message.assignment.size);
    free(first);
}

static enum status find_slot(struct supervisor_slot *slot, struct error *err)
{
    for (slot->number = FIRST_SLOT; slot->number < FIRST_SLOT + SLOT_COUNT; slot->number++) {
        const int watch = supervisor_watch(*slot);
        if (watch < 0)
            return supervisor_slot_prepare(*slot, err);
        (void)close(watch);
    }
    return error_set(err, STATUS_BUSY, "earlier checks have not ended; a mount may hang");
}

/* An automatic check opens no login session, so it cannot know that such a variable is missing in a run. */
static bool may_need_session(const struct run_assignment *assignment)
{
    if ((assignment->check & CHECK_EXPLICIT) != 0 || assignment->config.size == 0)
        return false;
    return memmem(assignment->config.data, assignment->config.size, "${env:", strlen("${env:")) != NULL;
}

static enum status start(struct keeper *keeper, const struct protocol_check *check, struct error *err)
{
    struct checks *checks = &keeper->checks;
    if (keeper->journal.is_paused)
        return error_set(err, STATUS_BUSY, "the agent is paused");

    struct run_assignment assignment = {.job_id = check->line};
    if (id_is_zero(&check->line))
        TRY(run_assignment_decode(check->assignment, &assignment, err));
    assignment.check = (check->flags & ~(uint32_t)CHECK_TELLS_PROGRAMS) | CHECK_LOCAL; /* it has four bits */
    if (may_need_session(&assignment))
        assignment.check |= CHECK_FILES_MAY_APPEAR;
    assignment.execution = check->id;
    assignment.attempt = 1;
    assignment.timeout_ms = CHECK_TIMEOUT_MS;

    struct supervisor_slot slot = {.folder = keeper->assigned.folder};
    TRY(find_slot(&slot, err));
    if (id_is_zero(&check->line))
        TRY(assigned_launch(keeper, slot, &assignment, 0, &checks->watch, err));
    else
        TRY(line_launch(keeper, buffer_bytes(&keeper->takeover.errands.lines), slot, &assignment, &checks->watch, err));

    checks->is_running = true;
    checks->id = check->id;
    checks->line = check->line;
    checks->flags = check->flags;
    checks->own_line = (struct id){{0}};
    checks->slot = slot.number;
    checks->deadline_ms = clock_boot_ms() + CHECK_TIMEOUT_MS + MARGIN_MS;
    return STATUS_OK;
}

static void judge(struct checks *checks, struct check_result *result)
{
    const bool is_line = !id_is_zero(&checks->line);
    const bool is_plain = (checks->flags & (CHECK_FILES_MAY_APPEAR | CHECK_SCRIPT_TIME)) == 0;
    if (is_line && is_plain)
        sightings_judge(&checks->sightings, hash64(0, &checks->line, sizeof checks->line), result);

    const bool node_judges = !is_line && (checks->flags & CHECK_TELLS_PROGRAMS) != 0;
    if (result->verdict > CHECK_UNKNOWN && !node_judges)
        result->verdict = CHECK_UNKNOWN;
}

static void follow(struct keeper *keeper)
{
    struct checks *checks = &keeper->checks;
    const struct supervisor_slot slot = {keeper->assigned.folder, checks->slot};
    struct supervisor_state state;
    supervisor_look(slot, &checks->id, 1, &state);
    const bool has_ended = state.stage == SUPERVISOR_FINISHED || state.stage == SUPERVISOR_VANISHED;
    if (!has_ended && clock_boot_ms() < checks->deadline_ms)
        return;

    struct check_result result = check_result_of(has_ended ? &state.report : &(struct run_report){.attempt = 1});
    judge(checks, &result);
    if (id_is_zero(&checks->own_line)) {
        respond(keeper, &checks->id, result);
    } else if (result.verdict == CHECK_CANNOT_START) {
        send_result(keeper, (struct protocol_checked){.line = checks->own_line}, result);
        line_checks_plan(keeper->takeover.lines, &checks->own_line, LINE_CHECK_UNHEARD_MS);
    }

    supervisor_slot_clear(slot);
    (void)close(checks->watch);
    checks->is_running = false;
}

/* Returns when to look again. Without a link, nobody would learn the result. */
static int64_t start_own(struct keeper *keeper)
{
    struct checks *checks = &keeper->checks;
    if (keeper->takeover.lines == NULL || keeper->connection.stage != CONNECTION_UP)
        return INT64_MAX;
    if (clock_boot_ms() < checks->own_from_ms)
        return checks->own_from_ms;

    struct protocol_check check = {.flags = CHECK_LOCAL};
    int64_t next_ms;
    if (!line_checks_take_due(keeper->takeover.lines, &check.line, &next_ms))
        return next_ms;

    struct error ignored; /* the result is "unknown" */
    store_be64(check.id.bytes, (uint64_t)clock_wall_ms() << 16);
    checks->own_from_ms = clock_boot_ms() + OWN_CHECKS_APART_MS;
    if (start(keeper, &check, &ignored) == STATUS_OK)
        checks->own_line = check.line;
    return checks->own_from_ms;
}

int64_t checks_work(struct keeper *keeper)
{
    struct checks *checks = &keeper->checks;
    if (checks->is_running)
        follow(keeper);

    while (!checks->is_running && checks->waiting != NULL) {
        struct error err;
        const struct protocol_check *check = &checks->waiting->message;
        const enum status status = start(keeper, check, &err);
        const bool is_refused = status == STATUS_FORBIDDEN;
        if (status != STATUS_OK)
            respond(keeper, &check->id,
                    check_result_make(is_refused ? CHECK_CANNOT_START : CHECK_UNANSWERED, err.message));
        drop_first(checks);
    }
    if (checks->is_running)
        return checks->deadline_ms;
    return start_own(keeper);
}

struct pollfd checks_pollfd(const struct checks *checks)
{
    return (struct pollfd){.fd = checks->is_running ? checks->watch : -1};
}

void checks_close(struct checks *checks)
{
    sightings_deinit(&checks->sightings);
    while (checks->waiting != NULL)
        drop_first(checks);
    if (checks->is_running)
        (void)close(checks->watch);
}
