/* Forecasts the crontab lines and timers of the inventory. An adopted line is a job, and counts as that. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/crontab/inventory.h"
#include "node/forecast/forecast_internal.h"
#include "state/inventory/inventory.h"

enum { COMMAND_SHOWN = 200 /* bytes */ };

struct line {
    struct forecast_model *model;
    const struct forecast_hosts *hosts;
    struct id id;
    struct buffer bytes;
    struct cron_entry entry;
    char names[PLACE_SIZE]; /* of the hosts that run it */
    uint32_t host_count;
};

static enum status or_none(enum status status)
{
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static bool is_run(const struct cron_place *place)
{
    const char *word = cron_obstacle_word(place->obstacle);
    return id_is_zero(&place->job) && (word == NULL || strcmp(word, "ignored") != 0);
}

static enum status add_host(struct line *line, const struct forecast_host *host)
{
    struct forecast_model *m = line->model;
    struct cron_place place;
    struct bytes bytes;
    enum status status = state_get_entry_places(m->view, host->serial, &line->id, &bytes, m->err);
    if (status)
        return or_none(status);
    struct reader places = reader_of(bytes.data, bytes.size);
    bool runs = false;
    while (!runs && places.at < places.end && cron_place_decode(take_blob(&places), &place))
        runs = is_run(&place);
    if (runs && line->entry.kind != CRON_KIND_TIMER &&
        !(status = state_get_inventory_notes(m->view, host->serial, &bytes, m->err)))
        runs = !cron_notes_say_stopped(bytes);
    if (runs)
        words_add_name(line->names, line->host_count++, host->name);
    return or_none(status);
}

static enum status find_hosts(struct line *line)
{
    const struct forecast_hosts *hosts = line->hosts;
    struct forecast_model *m = line->model;
    enum status status = STATUS_OK;
    line->host_count = 0;
    line->names[0] = '\0';
    for (uint32_t serial = 0, at; !status && !(status = state_next_host_of_entry(m->view, &line->id, &serial, m->err));
         m->work++) {
        BINARY_SEARCH(at, 0, hosts->count, hosts->items[at].serial >= serial);
        if (at < hosts->count && hosts->items[at].serial == serial)
            status = add_host(line, &hosts->items[at]);
    }
    return or_none(status);
}

static enum status simulate_line(struct line *line, const struct forecast_span *span)
{
    struct forecast_model *m = line->model;
    const struct cron_entry *entry = &line->entry;
    const struct zone *zone;
    struct forecast_job job;
    struct forecast_group group = {.model = m, .jobs = &job, .count = 1};
    struct error ignored; /* it counts as a line without times */
    forecast_job_init(&job);
    job.id = line->id;
    job.kind = cron_kind_word(entry->kind);
    job.exists = job.is_enabled = job.is_visible = job.is_shown = true;
    if (entry->schedule_count == 0 || zone_table_get(m->zones, entry->zone, &zone, &ignored) != STATUS_OK ||
        schedule_parse(entry->schedules, entry->schedule_count, zone, cron_entry_options(entry), m->asker->now_ms,
                       &job.schedule, &ignored) != STATUS_OK) {
        span->tally->lines_without_times++;
        return STATUS_OK;
    }
    job.name = strndup(entry->command, utf8_cut(entry->command, strlen(entry->command), COMMAND_SHOWN));
    job.place = strdup(WORDS(words_names, line->names, line->host_count));
    const enum status status =
        job.name != NULL && job.place != NULL ? forecast_simulate(&group, span) : error_no_memory(m->err);
    if (!status)
        forecast_tally_job(span->tally, &job);
    forecast_job_deinit(&job);
    return status;
}

static enum status take_line(struct line *line, const struct forecast_span *span)
{
    struct forecast_model *m = line->model;
    struct bytes bytes;
    enum status status = state_get_entry(m->view, &line->id, &bytes, m->err);
    if (status)
        return or_none(status);
    buffer_clear(&line->bytes);
    buffer_append(&line->bytes, bytes.data, bytes.size);
    if (!cron_entry_decode(buffer_bytes(&line->bytes), &line->entry) || (status = find_hosts(line)))
        return status;
    return line->host_count > 0 ? simulate_line(line, span) : STATUS_OK;
}

enum status forecast_cron_lines(struct forecast_model *m, const struct forecast_hosts *hosts,
                                const struct forecast_span *span)
{
    struct line line = {.model = m, .hosts = hosts};
    enum status status = STATUS_OK;
    buffer_init(&line.bytes, CRON_ENTRY_SIZE_MAX + 1);
    for (uint32_t ignored; !status && !(status = state_next_entry(m->view, &line.id, &ignored, m->err));)
        status = take_line(&line, span);
    buffer_deinit(&line.bytes);
    return or_none(status);
}
