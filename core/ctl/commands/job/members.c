/* The members of a job or a run as lines of text. */
#include <inttypes.h>
#include <string.h>

#include "ctl/commands/host/copies.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/shown.h"
#include "ctl/commands/round/steps.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/result.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "ctl/terminal/wrap.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

bool member_is_time(const char *name)
{
    size_t size = strlen(name);
    return strcmp(name, "next_run") == 0 || strcmp(name, "last_run") == 0 || strcmp(name, "from") == 0 ||
           strcmp(name, "until") == 0 || strcmp(name, "since") == 0 ||
           (size > 3 && strcmp(name + size - 3, "_at") == 0);
}

static void append_health(const cJSON *health, struct buffer *out)
{
    const struct shown_health shown = shown_health_of(health);
    const char *run = json_get_string(health, "execution");
    buffer_append_string(out, shown.word);
    if (shown.reason[0] != '\0')
        buffer_appendf(out, ": %s", shown.reason);
    if (run != NULL)
        buffer_appendf(out, " (%s)", run);
}

/* The plain layout has these times without a distance. */
static void append_bare_time(struct invocation *invocation, const char *time, struct buffer *out)
{
    if (invocation->for_people)
        append_exact_time(invocation, time, out);
    else
        buffer_append_string(out, time);
}

/* "has b (success, 2026-12-24T02:30:00.000Z), waits for a" */
static void append_join(struct invocation *invocation, const cJSON *rounds, struct buffer *out)
{
    const cJSON *round, *item;
    cJSON_ArrayForEach(round, rounds) {
        const cJSON *has = json_get(round, "has"), *waits = json_get(round, "waits_for");
        buffer_append_string(out, round != rounds->child ? "; " : "");
        if (json_get(round, "params") != NULL) {
            step_values_append(json_get(round, "params"), out);
            buffer_append_string(out, ": ");
        }
        cJSON_ArrayForEach(item, has) {
            const char *job = json_get_string(item, "job"), *status = json_get_string(item, "status"),
                       *time = json_get_string(item, "scheduled_time");
            buffer_appendf(out, "%s%s (%s, ", item == has->child ? "has " : "", job != NULL ? job : "?",
                           status != NULL ? status : "?");
            append_bare_time(invocation, time != NULL ? time : "-", out);
            buffer_append_string(out, "), ");
        }
        cJSON_ArrayForEach(item, waits)
            buffer_appendf(out, "%s%s", item == waits->child ? "waits for " : ", ",
                           cJSON_IsString(item) ? item->valuestring : "?");
    }
}

void append_lock_wait(const cJSON *wait, struct buffer *out)
{
    const cJSON *holders = json_get(wait, "holders"), *holder;
    const char *lock = json_get_string(wait, "lock");
    buffer_appendf(out, "lock %s", lock != NULL ? lock : "?");
    cJSON_ArrayForEach(holder, holders) {
        const char *job = json_get_string(holder, "job");
        buffer_appendf(out, "%s%s", holder == holders->child ? ", held by " : ", ", job != NULL ? job : "?");
    }
}

void append_open_runs(const cJSON *counts, struct buffer *out)
{
    const int64_t waiting = json_get_int(counts, "waiting", 0), some = json_get_int(counts, "with_reason", 0);
    const char *reason = json_get_string(counts, "reason");
    const int64_t detached = json_get_int(counts, "detached", 0), held = json_get_int(counts, "waiting_in_executor", 0);
    buffer_appendf(out, "%" PRId64 " running", json_get_int(counts, "running", 0));
    if (detached > 0)
        buffer_appendf(out, " (%" PRId64 " detached)", detached);
    if (held > 0)
        buffer_appendf(out, " (%" PRId64 " waiting in the executor)", held);
    buffer_appendf(out, ", %" PRId64 " waiting", waiting);
    if (reason != NULL) {
        if (some < waiting)
            buffer_appendf(out, "; %" PRId64 " of them %s", some, some == 1 ? "waits" : "wait");
        result_append_wait(reason, out);
    }
}

/* "approved by ann: totals match", "waiting for the role operator" */
static void append_approval(struct invocation *invocation, const cJSON *approval, struct buffer *text)
{
    static const char *const parts[][2] = {{"by", " by "}, {"at", " at "}, {"comment", ": "}};
    static const char *const waits[][2] = {{"role", " for the role "}, {"expires_at", " until "}, {"", ""}};
    const char *const(*shown)[2] = json_has_string(approval, "state", "waiting") ? waits : parts;
    buffer_append_string(text, json_get_string(approval, "state"));
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        const char *value = json_get_string(approval, shown[i][0]);
        if (value == NULL)
            continue;
        buffer_append_string(text, shown[i][1]);
        if (strcmp(shown[i][0], "at") == 0 || member_is_time(shown[i][0]))
            append_bare_time(invocation, value, text);
        else
            buffer_append_string(text, value);
    }
}

/* "CPU time 1.2s, peak memory 34 MB" */
static void append_usage(const cJSON *usage, struct buffer *out)
{
    const int64_t cpu_ms = json_get_int(usage, "cpu_ms", -1), bytes = json_get_int(usage, "peak_memory_bytes", -1);
    char text[RELATIVE_TEXT_SIZE];
    if (cpu_ms >= 0) {
        show_elapsed(cpu_ms, text);
        buffer_appendf(out, "CPU time %s%s", text, bytes >= 0 ? ", " : "");
    }
    if (bytes >= 0) {
        show_bytes(bytes, text);
        buffer_appendf(out, "peak memory %s", text);
    }
}

/* "at risk: extract is due 2027-01-01T06:00:00.000Z (in 2h), expected 2027-01-01T06:20:00.000Z (in 2h)" */
static void append_deadline(struct invocation *invocation, const cJSON *deadline, struct buffer *out)
{
    static const char *const times[][2] = {
        {"at", " is due "}, {"expected_at", ", expected "}, {"completed_at", ", done "}};
    const char *job = json_get_string(deadline, "job_name");
    for (const char *at = json_get_string(deadline, "state"); *at != '\0'; at++)
        buffer_append_char(out, *at == '_' ? ' ' : *at);
    buffer_appendf(out, ": %s", job != NULL ? job : "it");
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
        if (json_get_string(deadline, times[i][0]) == NULL)
            continue;
        buffer_append_string(out, times[i][1]);
        append_exact_time(invocation, json_get_string(deadline, times[i][0]), out);
    }
}

/* "infra at 4f2a9c1; edited by ana 2027-01-01T06:00:00.000Z (2h ago)" */
static void append_managed_by(struct invocation *invocation, const cJSON *managed, struct buffer *out)
{
    const char *revision = json_get_string(managed, "revision"), *by = json_get_string(managed, "edited_by");
    buffer_appendf(out, "%s%s%s", json_get_text(managed, "source"), revision != NULL ? " at " : "",
                   revision != NULL ? revision : "");
    if (json_get_string(managed, "edited_at") == NULL)
        return;
    buffer_appendf(out, "; edited by %s ", by != NULL ? by : "hand");
    append_exact_time(invocation, json_get_string(managed, "edited_at"), out);
}

void append_member(struct invocation *invocation, const cJSON *member)
{
    struct buffer text, *out = &invocation->out;
    const char *string = cJSON_IsString(member) ? member->valuestring : NULL;
    size_t name_size = strlen(member->string);
    bool is_status = strcmp(member->string, "last_status") == 0 || strcmp(member->string, "status") == 0;
    buffer_init(&text, OUT_BYTES_MAX);
    if (member_is_time(member->string))
        append_exact_time(invocation, string, &text);
    else if (strcmp(member->string, "schedule") == 0)
        append_schedule(member, &text);
    else if (strcmp(member->string, "tags") == 0 || strcmp(member->string, "for") == 0)
        append_tags(member, &text);
    else if (strcmp(member->string, "hosts") == 0 && cJSON_HasObjectItem(member, "total"))
        rollout_append_counts(member, &text);
    else if (strcmp(member->string, "health") == 0 && cJSON_IsObject(member))
        append_health(member, &text);
    else if (strcmp(member->string, "open_runs") == 0)
        append_open_runs(member, &text);
    else if (strcmp(member->string, "copies") == 0)
        copies_append_counts(member, &text);
    else if (strcmp(member->string, "handover") == 0)
        copies_append_handover(member, &text);
    else if (strcmp(member->string, "join") == 0)
        append_join(invocation, member, &text);
    else if (strcmp(member->string, "approval") == 0 && json_get_string(member, "state") != NULL)
        append_approval(invocation, member, &text);
    else if (strcmp(member->string, "usage") == 0 &&
             (cJSON_HasObjectItem(member, "cpu_ms") || cJSON_HasObjectItem(member, "peak_memory_bytes")))
        append_usage(member, &text);
    else if (strcmp(member->string, "deadline") == 0 && json_get_string(member, "state") != NULL)
        append_deadline(invocation, member, &text);
    else if (strcmp(member->string, "managed_by") == 0)
        append_managed_by(invocation, member, &text);
    else if (strcmp(member->string, "waits_for") == 0)
        append_lock_wait(member, &text);
    else if (strcmp(member->string, "quarantined") == 0)
        buffer_append_string(&text, json_get_text(member, "detail"));
    else if (string != NULL)
        buffer_append_string(&text, string);
    else if (!cJSON_IsNull(member))
        json_print(&text, member);
    if (text.size == 0)
        buffer_append_char(&text, '-');
    if (invocation->card != NULL) {
        card_add(invocation, strcmp(member->string, "open_runs") == 0 ? "right_now" : member->string, CELL_PLAIN,
                 text.data);
        buffer_deinit(&text);
        return;
    }
    const size_t begin = out->size;
    text_append_safe(out, member->string, name_size, TEXT_ONE_LINE);
    buffer_appendf(out, ":%*s", name_size < MEMBER_NAME_WIDTH ? (int)(MEMBER_NAME_WIDTH - name_size) : 1, "");
    struct buffer safe;
    buffer_init(&safe, OUT_BYTES_MAX);
    text_append_safe(&safe, text.data, text.size, TEXT_ONE_LINE);
    if (invocation->for_people && !is_status) {
        wrap_append(out, buffer_bytes(&safe), out->size - begin, MEMBER_NAME_WIDTH + 1, people_width());
    } else {
        style_append(out, is_status ? show_status_style(string) : CELL_PLAIN, invocation->colour, safe.data, safe.size);
        buffer_append_char(out, '\n');
    }
    buffer_deinit(&safe);
    buffer_deinit(&text);
}

void append_member_line(struct invocation *invocation, char *name, bool is_first, char *text)
{
    char no_name[] = "";
    const size_t begin = invocation->out.size;
    append_member(invocation, &(cJSON){.type = cJSON_String, .valuestring = text, .string = is_first ? name : no_name});
    if (!is_first && invocation->out.size > begin)
        invocation->out.data[begin] = ' '; /* in place of the colon */
}
