/* Keeps the list of unusual runs, and adds their events. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "state/hosts/apply/hosts_internal.h"
#include "state/unusual/apply_internal.h"
#include "state/unusual/rows_internal.h"

enum { MINUTE_MS = 60000, MINUTES_BETWEEN_EVENTS = 6 * 60, NAMES_SHOWN = 5 };

/* --- hosts --- */

/* Zeros where there is no row. */
static enum status load_hosts(struct apply *a, const struct id *execution, struct unusual_hosts *ret)
{
    const struct fleet_key key = unusual_run_key(UNUSUAL_HOSTS, execution);
    struct bytes row;
    *ret = (struct unusual_hosts){.count = 0};
    enum status status = apply_get(a, STATE_UNUSUAL, FLEET_BYTES(key), &row);
    return status ? or_absent(status) : unusual_hosts_decode(row, ret, a->err);
}

static void add_name(struct unusual_hosts *hosts, const char *name)
{
    const size_t size = strlen(hosts->names);
    const bool fits = hosts->count < NAMES_SHOWN && size + strlen(name) + sizeof ", , ..." <= sizeof hosts->names;
    if (strstr(hosts->names, "...") == NULL)
        (void)snprintf(hosts->names + size, sizeof hosts->names - size, "%s%s", size > 0 ? ", " : "",
                       fits ? name : "...");
}

enum status unusual_add_host(struct apply *a, const struct id *execution, const char *host, const char *note)
{
    struct unusual_hosts hosts;
    enum status status = load_hosts(a, execution, &hosts);
    if (status || (host == NULL && hosts.count > 0))
        return status;
    if (host != NULL)
        add_name(&hosts, host);
    if (hosts.count++ == 0)
        (void)snprintf(hosts.first, sizeof hosts.first, "%s%s%s", host ? host : "", host ? " " : "", note);
    unusual_hosts_encode(&hosts, apply_new_row(a));
    return put_new_row(a, STATE_UNUSUAL, unusual_run_key(UNUSUAL_HOSTS, execution));
}

static enum status describe_hosts(struct apply *a, const struct id *execution, char ret[ERROR_TEXT_SIZE])
{
    struct unusual_hosts hosts;
    enum status status = load_hosts(a, execution, &hosts);
    if (status || hosts.count == 0)
        return status;
    const int size =
        hosts.count > 1 ? snprintf(ret, ERROR_TEXT_SIZE, "%" PRId64 " hosts (%s): ", hosts.count, hosts.names) : 0;
    const size_t rest = strnlen(hosts.first, ERROR_TEXT_SIZE - 1 - (size_t)size);
    *(char *)mempcpy(ret + size, hosts.first, rest) = '\0';
    return STATUS_OK;
}

/* --- the event --- */

static struct fleet_key told_key(uint64_t job)
{
    struct fleet_key key = {{UNUSUAL_TOLD}, 1};
    key_add_number(&key, job, SERIAL_KEY_SIZE);
    return key;
}

static enum status tell(struct apply *a, const struct open_run *run, const char *text)
{
    const struct fleet_key key = told_key(run->serial);
    const uint32_t minute = (uint32_t)(a->now_ms / MINUTE_MS);
    struct state_view view = apply_view(a);
    struct job_marks marks;
    uint32_t told = 0;
    enum status status = load_marks(a, run->serial, &marks);
    if (status || marks.deleted || a->state->work.notifier_count == 0)
        return or_absent(status);
    status = fleet_get_number(&view, STATE_UNUSUAL, &key, &told, a->err);
    if (or_absent(status) || (!status && minute - told < MINUTES_BETWEEN_EVENTS))
        return status;
    status = put_number(a, STATE_UNUSUAL, key, minute);
    return status ? status
                  : add_event(a, &(struct event_row){.kind = EVENT_UNUSUAL,
                                                     .serial = (int64_t)run->serial,
                                                     .at_ms = a->wall_ms,
                                                     .status = RUN_SUCCESS,
                                                     .scheduled_ms = run->scheduled_ms,
                                                     .attempts = run->attempt,
                                                     .count = 1,
                                                     .error = texts_one(text),
                                                     .executions = KEY_BYTES(run->execution)});
}

enum status unusual_forget_told(struct apply *a, uint64_t job)
{
    return drop_row(a, STATE_UNUSUAL, told_key(job));
}

/* --- notes --- */

/* A correction may find the note there already. */
static enum status list_run(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    const struct fleet_key key = unusual_run_key(UNUSUAL_NOTE, &run->execution);
    struct unusual_note note = {.serial = run->serial, .completed_ms = end->completed_ms};
    struct bytes ignored;
    const enum status found = apply_get(a, STATE_UNUSUAL, FLEET_BYTES(key), &ignored);
    if (or_absent(found))
        return found;
    (void)snprintf(note.text, sizeof note.text, "%s", end->unusual);
    unusual_note_encode(&note, apply_new_row(a));
    enum status status = put_new_row(a, STATE_UNUSUAL, key);
    return status || found == STATUS_OK ? status : tell(a, run, end->unusual);
}

enum status unusual_note_end(struct apply *a, const struct open_run *run, struct run_end *end, struct job_marks *marks,
                             char text[ERROR_TEXT_SIZE])
{
    enum status status = STATUS_OK;
    text[0] = '\0';
    if (!run->extras.on_hosts && marks != NULL)
        status = usual_judge_run(a, run, end, marks, text);
    else if (end->status == RUN_SUCCESS && usual_is_comparable(run->trigger, run->overrides))
        status = describe_hosts(a, &run->execution, text);
    else if (marks == NULL)
        status = drop_row(a, STATE_UNUSUAL, unusual_run_key(UNUSUAL_NOTE, &run->execution));
    if (run->extras.on_hosts && marks != NULL)
        marks->flags |= MARKS_HAS_USUAL; /* retention looks for rows of its runs */
    if (status || text[0] == '\0')
        return status;
    end->unusual = text;
    return list_run(a, run, end);
}

enum status unusual_forget_run(struct apply *a, const struct id *execution)
{
    enum status status = drop_row(a, STATE_UNUSUAL, unusual_run_key(UNUSUAL_NOTE, execution));
    return status ? status : drop_row(a, STATE_UNUSUAL, unusual_run_key(UNUSUAL_HOSTS, execution));
}
