/* Keeps the list of unusual runs, and adds their events. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "state/unusual/apply_internal.h"
#include "state/unusual/rows_internal.h"

enum { MINUTE_MS = 60000, MINUTES_BETWEEN_EVENTS = 6 * 60, NAMES_SHOWN = 5 };

/* --- hosts --- */

/* Zeros where there is no row. */
static enum status load_hosts(struct apply *a, const struct id *execution, struct unusual_hosts *ret)
{
    return apply_get_or_zeros(a, KEY(&unusual_hosts_table, execution), ret);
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
    return apply_put(a, KEY(&unusual_hosts_table, execution), &hosts);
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

static enum status tell(struct apply *a, const struct open_run *run, const char *text)
{
    const struct row_key *key = KEY(&unusual_events_table, run->serial);
    const uint32_t minute = (uint32_t)(a->now_ms / MINUTE_MS);
    struct job_marks marks;
    uint32_t told = 0;
    enum status status = load_marks(a, run->serial, &marks);
    if (status || marks.deleted || a->state->work.notifier_count == 0)
        return or_absent(status);
    status = apply_get(a, key, &told);
    if (or_absent(status) || (!status && minute - told < MINUTES_BETWEEN_EVENTS))
        return status;
    status = apply_put_number(a, key, minute);
    return status ? status
                  : add_event(a, &(struct event_row){.kind = EVENT_UNUSUAL,
                                                     .serial = (int64_t)run->serial,
                                                     .at_ms = a->wall_ms,
                                                     .status = RUN_SUCCESS,
                                                     .scheduled_ms = run->scheduled_ms,
                                                     .attempts = run->attempt,
                                                     .count = 1,
                                                     .error = texts_one(text),
                                                     .executions = ID_BYTES(run->execution)});
}

enum status unusual_forget_told(struct apply *a, uint64_t job)
{
    return apply_drop(a, KEY(&unusual_events_table, job));
}

/* --- notes --- */

/* A correction may find the note there already. */
static enum status list_run(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    const struct row_key *key = KEY(&unusual_notes_table, &run->execution);
    struct unusual_note note = {.serial = run->serial, .completed_ms = end->completed_ms};
    const enum status found = apply_find(a, key);
    if (or_absent(found))
        return found;
    (void)snprintf(note.text, sizeof note.text, "%s", end->unusual);
    enum status status = apply_put(a, key, &note);
    return status || found == STATUS_OK ? status : tell(a, run, end->unusual);
}

enum status unusual_note_end(struct apply *a, const struct open_run *run, struct run_end *end, struct job_marks *marks,
                             char text[ERROR_TEXT_SIZE])
{
    enum status status = STATUS_OK;
    text[0] = '\0';
    if (!run->extras.on_hosts && marks != NULL)
        status = usual_judge_run(a, run, end, marks, text);
    else if (end->status == RUN_SUCCESS && usual_is_comparable(run->trigger, run_has_own_work(run)))
        status = describe_hosts(a, &run->execution, text);
    else if (marks == NULL)
        status = apply_drop(a, KEY(&unusual_notes_table, &run->execution));
    if (run->extras.on_hosts && marks != NULL)
        marks->flags |= MARKS_HAS_USUAL; /* retention looks for rows of its runs */
    if (status || text[0] == '\0')
        return status;
    end->unusual = text;
    return list_run(a, run, end);
}

enum status unusual_forget_run(struct apply *a, const struct id *execution)
{
    enum status status = apply_drop(a, KEY(&unusual_notes_table, execution));
    return status ? status : apply_drop(a, KEY(&unusual_hosts_table, execution));
}
