/* A healthy check reads one row, and writes nothing. */
#include "node/api/preflight/findings.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "lib/schedule/zone.h"
#include "node/api/preflight/preflight.h"
#include "state/preflight/preflight.h"

enum { DAY_MS = 24 * 3600 * 1000 };

static enum status propose(struct api *api, const struct buffer *command, struct error *err)
{
    if (command->failed)
        return error_no_memory(err);
    return cluster_propose(api->config.cluster, PROPOSE_CLIENT, buffer_bytes(command), NO_WAITER, err);
}

static enum status propose_warning(struct api *api, uint64_t job, const struct early_warning *warning,
                                   struct error *err)
{
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    early_warning_encode(job, warning, &command);
    return propose(api, &command, err);
}

static enum status add_due_time(struct api *api, const struct job_spec *spec, struct early_warning *warning,
                                struct error *err)
{
    if (!scheduler_job_next(api->config.scheduler, spec->serial, &warning->due_ms)) {
        warning->due_ms = 0;
        return STATUS_OK;
    }

    const struct zone *zone = NULL;
    char time[TIME_TEXT_SIZE];
    TRY(scheduler_zone(api->config.scheduler, spec->timezone, &zone, err));
    const int offset_s = zone_offset(zone, warning->due_ms / 1000);
    time_format_local(warning->due_ms, offset_s, time);

    const char *clock = time + strlen("YYYY-MM-DDT");
    const char *offset = offset_s != 0 ? clock + strcspn(clock, "+-") : "";
    if (warning->due_ms - cluster_wall_ms(api->config.cluster) <= DAY_MS)
        (void)snprintf(warning->when, sizeof warning->when, "at %.5s UTC%.6s", clock, offset);
    else
        (void)snprintf(warning->when, sizeof warning->when, "at %.10s %.5s UTC%.6s", time, clock, offset);
    return STATUS_OK;
}

enum status finding_log(struct state_view *view, const struct finding *finding, const struct check_result *result,
                        struct error *err)
{
    if (result->verdict != CHECK_CANNOT_START && result->verdict != CHECK_LACKS_PROGRAM)
        return STATUS_OK;

    struct job_spec spec;
    TRY(state_get_spec(view, finding->job, &spec, err));
    LOG_WARN("a job cannot start", LOG_STRING("job", spec.name), LOG_STRING("reason", result->text),
             LOG_STRING("on", finding->place.name));
    return STATUS_OK;
}

enum status finding_settle(struct api *api, struct state_view *view, const struct finding *finding,
                           const struct check_result *result, enum finding_sequel *ret, struct error *err)
{
    struct early_warning stored, warning = {.job_version = finding->job_version, .host = finding->place.host};
    memcpy(warning.place, finding->place.name, sizeof warning.place);
    TRY(row_get_or_zeros(view, KEY(&early_warnings_table, finding->job, early_warning_place(&warning)), &stored, err));
    const bool is_open = stored.cause[0] != '\0';
    *ret = SEQUEL_NONE;
    if (stored.job_version > finding->job_version)
        return STATUS_OK;

    if (result->verdict != CHECK_CANNOT_START) {
        if (!is_open || result->verdict == CHECK_UNANSWERED)
            return STATUS_OK;
        return propose_warning(api, finding->job, &warning, err);
    }

    uint32_t count = 0;
    TRY(rows_count(view, KEY(&early_warnings_table, finding->job), EARLY_WARNINGS_OF_JOB_MAX, &count, err));
    if (!is_open && count == EARLY_WARNINGS_OF_JOB_MAX)
        return STATUS_OK;
    if (!is_open)
        *ret = finding->is_second ? SEQUEL_WATCH : SEQUEL_CONFIRM;
    if (*ret == SEQUEL_CONFIRM)
        return STATUS_OK;

    struct job_spec spec;
    TRY(state_get_spec(view, finding->job, &spec, err));
    TRY(add_due_time(api, &spec, &warning, err));
    memcpy(warning.cause, result->text, sizeof warning.cause);
    const bool is_same_run = stored.job_version == warning.job_version && stored.due_ms == warning.due_ms;
    if (is_same_run && strcmp(stored.cause, warning.cause) == 0)
        return STATUS_OK;

    if (strcmp(stored.cause, warning.cause) != 0)
        TRY(finding_log(view, finding, result, err));
    return propose_warning(api, finding->job, &warning, err);
}

enum status finding_is_open(struct state_view *view, const struct finding *finding, const struct check_result *result,
                            bool *ret, struct error *err)
{
    struct early_warning stored, wanted = {.host = finding->place.host};
    memcpy(wanted.place, finding->place.name, sizeof wanted.place);
    TRY(row_get_or_zeros(view, KEY(&early_warnings_table, finding->job, early_warning_place(&wanted)), &stored, err));
    *ret = stored.cause[0] != '\0' && strcmp(stored.cause, result->text) == 0;
    return STATUS_OK;
}

enum status finding_find_room(struct state_view *view, uint64_t job, uint32_t host, struct error *err)
{
    bool is_open = false;
    uint32_t count = 0;
    TRY(row_exists(view, KEY(&early_warnings_table, job, host), &is_open, err));
    TRY(rows_count(view, KEY(&early_warnings_table, job), EARLY_WARNINGS_OF_JOB_MAX, &count, err));
    return is_open || count == EARLY_WARNINGS_OF_JOB_MAX ? STATUS_TOO_MANY : STATUS_OK;
}

enum status findings_prune(struct api *api, struct state_view *view, uint64_t job, const struct checked_job *checked,
                           struct error *err)
{
    struct rows rows = rows_of(view, KEY(&early_warnings_table, job), err);
    struct early_warning warning;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next(&rows, &warning)) {
        if (warning.kind != EARLY_WARNING_CANNOT_START)
            continue;

        struct job_place place = {.host = (uint32_t)warning.host};
        memcpy(place.name, warning.place, sizeof place.name);
        if (checked != NULL)
            status = place_read(api, view, checked, &place, err);

        warning.cause[0] = '\0';
        const bool is_obsolete = !place.may_get_job || place.is_lost;
        if (status == STATUS_OK && is_obsolete)
            status = propose_warning(api, job, &warning, err);
    }
    return rows_end(&rows, status);
}

/* The sign that the probe gives each kind of time (lib/sandbox/probe.h). */
enum file_time { TIME_OF_CONTENT = 1, TIME_OF_INODE = -1 };

static void keep_newest_file(const char *times, enum file_time kind, int64_t now_ms, struct script_change *newest)
{
    static const char separator[] = " // ";
    for (const char *entry = times; entry != NULL;) {
        char *path;
        const double modified_ms = strtod(entry, &path) * 1000 * (double)kind;
        if (*path++ != ' ')
            break;

        const char *end = strstr(path, separator);
        const bool is_cut = end == NULL && entry != times; /* an agent of 0.5 sends one entry without a separator */
        if (!is_cut && modified_ms > (double)newest->modified_ms && modified_ms <= (double)now_ms) {
            const size_t size = end != NULL ? (size_t)(end - path) : strlen(path);
            newest->modified_ms = (int64_t)modified_ms;
            (void)snprintf(newest->path, sizeof newest->path, "%.*s", (int)size, path);
        }
        entry = end != NULL ? end + strlen(separator) : NULL;
    }
}

enum status finding_note_script(struct api *api, struct state_view *view, uint64_t job, const char *times,
                                struct error *err)
{
    struct job_marks marks;
    TRY(state_get_marks(view, job, &marks, err));

    const int64_t now_ms = cluster_wall_ms(api->config.cluster);
    struct script_change newest = {.modified_ms = marks.success_ms};
    keep_newest_file(times, TIME_OF_CONTENT, now_ms, &newest);
    if (newest.path[0] == '\0') /* rsync and tar keep the old modification time */
        keep_newest_file(times, TIME_OF_INODE, now_ms, &newest);
    if (newest.path[0] == '\0')
        return STATUS_OK;

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    script_change_encode(job, &newest, &command);
    return propose(api, &command, err);
}
