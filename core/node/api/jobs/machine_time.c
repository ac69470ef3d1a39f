#include "node/api/jobs/machine_time.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "lib/base/cleanup.h"
#include "lib/crontab/system.h"
#include "state/hosts/match.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"

enum { SENTENCE_MAX = 1024, DAY_S = 24 * 3600 };

/* The state has no time zones of other nodes or of hosts. */
static enum status can_run_here(const struct api *api, struct state_view *view, const struct job_spec *spec, bool *ret,
                                struct error *err)
{
    *ret = false;
    if (job_runs_on_hosts(&spec->rules) || spec->rules.ping_grace_ms > 0)
        return STATUS_OK;

    struct node_row node;
    const enum status status = state_get_node(view, cluster_node_id(api->config.cluster), &node, err);
    if (status == STATUS_OK)
        *ret = node_is_selected(&node, spec, teams_of_job(&api->indexes.teams, view, spec->serial));
    return or_absent(status);
}

/* Finds the name of the machine's zone. False: no known zone has `offset_s` at that time, as if a container has a
 * copy of another machine's /etc/localtime. */
static bool name_machine_zone(const struct api *api, int64_t at_s, long offset_s, char out[ZONE_TEXT_SIZE])
{
    const char *variable = getenv("TZ");
    if (variable != NULL)
        (void)snprintf(out, ZONE_TEXT_SIZE, "%s", variable + (variable[0] == ':'));
    else if (!cron_machine_zone("", out, ZONE_TEXT_SIZE))
        return false;

    const struct zone *zone = NULL;
    struct error ignored; /* the sentence then names no zone */
    const enum status status = scheduler_zone(api->config.scheduler, out, &zone, &ignored);
    return status == STATUS_OK && zone_offset(zone, at_s) == offset_s;
}

static void append_time_of_day(int64_t local_s, struct buffer *out)
{
    const int minutes = (int)(local_s % DAY_S / 60);
    buffer_appendf(out, "%02d:%02d", minutes / 60, minutes % 60);
}

/* Writes nothing if both clocks show the same time. */
static void describe(const struct api *api, const struct zone *zone, int64_t due_s, struct buffer *out)
{
    struct tm local;
    tzset(); /* the machine may have got another zone */
    if (localtime_r(&(time_t){(time_t)due_s}, &local) == NULL)
        return;
    if (local.tm_gmtoff == zone_offset(zone, due_s))
        return;

    buffer_append_string(out, "its next due time, ");
    append_time_of_day(due_s + zone_offset(zone, due_s), out);
    buffer_appendf(out, " %s, is ", zone_name(zone));
    append_time_of_day(due_s + local.tm_gmtoff, out);
    buffer_appendf(out, " on the clock of %s", cluster_node_id(api->config.cluster));

    char name[ZONE_TEXT_SIZE];
    if (name_machine_zone(api, due_s, local.tm_gmtoff, name))
        buffer_appendf(out, "; to follow that clock, give the job the time zone %s", name);
}

enum status machine_time_append(const struct api *api, struct state_view *view, const struct job_spec *spec,
                                const struct schedule *schedule, struct buffer *out, struct error *err)
{
    /* A stored job does not say whether its author has named the zone. */
    const bool has_default_zone = strcmp(spec->timezone, config_in_force(api->config.config)->scheduler.timezone) == 0;
    if (!has_default_zone || schedule == NULL || !schedule_names_hours(schedule))
        return STATUS_OK;

    bool is_here = false;
    TRY(can_run_here(api, view, spec, &is_here, err));
    int64_t due_ms = 0;
    if (!is_here || !schedule_next(schedule, cluster_wall_ms(api->config.cluster), &due_ms))
        return STATUS_OK;

    auto_buffer struct buffer sentence = {.limit = SENTENCE_MAX};
    describe(api, schedule_zone(schedule), due_ms / 1000, &sentence);
    if (sentence.size == 0)
        return STATUS_OK;

    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"zone_summary\":");
    json_string_bytes(&w, sentence.data, sentence.size);
    return STATUS_OK;
}
