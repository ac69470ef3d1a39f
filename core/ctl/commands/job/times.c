#include "ctl/commands/job/times.h"

#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/clock.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"

enum { LINE_MAX_SIZE = 64 * 1024 };

int job_zone_open(struct invocation *invocation, const char *reference, struct when_zone *ret)
{
    struct buffer path;
    cJSON *job;
    api_path(&path, "jobs", reference, NULL); /* Version 0.9.0 refuses `fields` with round_timezone. */
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &job, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    const char *name = job_file_zone(job);
    when_zone_open(name != NULL ? name : "UTC", ret);
    cJSON_Delete(job);
    return EXIT_CODE_OK;
}

/* Writes "2026-11-30 02:00:00 +01:00 Europe/Berlin" for the server's "2026-11-30T02:00:00.000+01:00". Writes nothing
 * for UTC, which stands beside it, or if the server does not send it. */
static void append_local(struct buffer *out, const char *text, const char *zone)
{
    enum { TIME_AT = 11, FRACTION_AT = 19, OFFSET_AT = 23, LOCAL_SIZE = 29 };
    if (text == NULL || zone == NULL || strcmp(zone, "UTC") == 0 || strcmp(zone, "Etc/UTC") == 0 ||
        strlen(text) != LOCAL_SIZE)
        return;
    const char *fraction = strncmp(text + FRACTION_AT, ".000", 4) == 0 ? "" : ".";
    buffer_appendf(out, "%.*s %.*s%s%.*s %s %s  ", TIME_AT - 1, text, FRACTION_AT - TIME_AT, text + TIME_AT, fraction,
                   *fraction != '\0' ? OFFSET_AT - FRACTION_AT - 1 : 0, text + FRACTION_AT + 1, text + OFFSET_AT, zone);
}

void append_instants(struct invocation *invocation, const cJSON *answer, const char *member)
{
    const cJSON *instants = json_get(answer, member), *instant;
    const char *zone = json_get_string(answer, "timezone");
    char local_member[32];
    struct buffer line;
    (void)snprintf(local_member, sizeof local_member, "%s_local", member);
    const cJSON *local = json_get(answer, local_member);
    local = cJSON_IsArray(local) ? local->child : NULL;
    buffer_init(&line, LINE_MAX_SIZE);
    cJSON_ArrayForEach(instant, instants) {
        char exact[TIME_TEXT_SIZE], relative[RELATIVE_TEXT_SIZE];
        int64_t at_ms;
        struct error err;
        const cJSON *beside = local;
        local = local != NULL ? local->next : NULL;
        if (!cJSON_IsString(instant) ||
            time_parse(instant->valuestring, strlen(instant->valuestring), &at_ms, &err) != STATUS_OK)
            continue;
        if (invocation->for_people) {
            buffer_clear(&line);
            say_time(invocation, at_ms, zone, &line);
            say_line(invocation, "  %s", line.size > 0 ? line.data : "");
            continue;
        }
        time_format(at_ms, exact);
        show_relative(at_ms, invocation->now_ms, relative);
        buffer_clear(&line);
        buffer_appendf(&line, "%s  ", exact);
        append_local(&line, cJSON_GetStringValue(beside), zone);
        buffer_append_string(&line, relative);
        buffer_append_string(&invocation->out, "  ");
        text_append_safe(&invocation->out, line.data, line.size, TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
    buffer_deinit(&line);
}

/* `local` as the server writes it. */
static void append_both(struct invocation *invocation, int64_t at_ms, const char *local, const char *zone,
                        struct buffer *out)
{
    char exact[TIME_TEXT_SIZE], relative[RELATIVE_TEXT_SIZE];
    size_t before = out->size;
    if (invocation->for_people) {
        say_time(invocation, at_ms, zone != NULL ? zone : "UTC", out);
        return;
    }
    append_local(out, local, zone);
    time_format(at_ms, exact);
    if (out->size == before)
        buffer_appendf(out, "%s ", exact);
    else if (out->failed == STATUS_OK)
        out->data[--out->size] = '\0'; /* one of two spaces */
    show_relative(at_ms, invocation->now_ms, relative);
    buffer_appendf(out, "(%s)", relative);
}

void append_job_time(struct invocation *invocation, const cJSON *object, const char *member, const char *timezone,
                     struct buffer *out)
{
    char local_member[32];
    int64_t at_ms;
    (void)snprintf(local_member, sizeof local_member, "%s_local", member);
    if (json_get_time(object, member, &at_ms))
        append_both(invocation, at_ms, json_get_string(object, local_member), timezone, out);
    else
        buffer_append_char(out, '-');
}

void append_zone_time(struct invocation *invocation, int64_t at_ms, const struct zone *zone, struct buffer *out)
{
    char local[TIME_TEXT_SIZE];
    if (zone != NULL)
        time_format_local(at_ms, zone_offset(zone, at_ms / 1000), local);
    append_both(invocation, at_ms, zone != NULL ? local : NULL, zone != NULL ? zone_name(zone) : NULL, out);
}
