/* Words and order of a message. Many events must stay readable: one line each, the serious ones first. */
#include "exec/attempt/message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/attempt/attempts.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/messages/released.h"
#include "lib/base/scalar.h"
#include "lib/base/text/error_line.h"
#include "state/problems/problems.h"
#include "state/rows/record.h"
#include "state/rows/rules.h"
#include "lib/base/text/safe.h"
#include "lib/base/escape.h"

enum {
    TEXT_BYTES_MAX = 512 * 1024,
    JSON_BYTES_MAX = 4 << 20,
    ERROR_SHOWN_MAX = 200,   /* bytes of a run's error in a line of the text */
    WHOLE_ERRORS_MAX = 3,    /* with so few events, errors are not cut, because they often end with a remedy */
    WHOLE_TIMEOUTS_MAX = 10, /* their errors end with the place where the run hung */
    GROWTH_MAX = 128,        /* bytes that escapes add to one text, so that a message stays within its limits */
    SUBJECT_PART_MAX = 100,  /* bytes of an error line or of names of machines in a subject */
    WHOLE_ITEMS = 5,         /* subject, text, total, json, notifier */
};

#define CALENDAR "calendar"   /* the event `early_warning` with this reason has a heading of its own */
#define LOST_LINE "no_line"   /* the event `unusual` with this reason has a heading of its own */
#define UNWATCHED "unwatched" /* stands for `recovered` with that reason: the alert ends, but nothing has succeeded */

#define INTERRUPTED "interrupted" /* these two are in state/notices/notices.h */
#define MOVED "moved"
#define SYSTEM "system" /* these two stand for `held` and `recovered` of a system problem */
#define SYSTEM_ENDED "system_ended"
#define DISMISSED "dismissed"   /* stands for `recovered` with the reason `user` */
#define HOSTS_LEFT "hosts_left" /* stands for `recovered` with the reason `host_removed` */
#define OF_HOSTS "of_hosts"     /* stands for `held` of a problem that has no job */
#define NOTIFIER "notifier"     /* these two stand for a trouble of another notifier, and for its end */
#define NOTIFIER_ENDED "notifier_ended"
#define PRINTED "printed" /* stands for a `success` that is sent for its output */

/* In the order in which a message lists them. */
static const struct {
    const char *name;
    const char *one, *many; /* behind a number */
} kinds[] = {
    {SYSTEM, "problem of the cluster", "problems of the cluster"},
    {NOTIFIER, "notifier cannot deliver", "notifiers cannot deliver"},
    {"failed", "run failed", "runs failed"},
    {"hosts_lost", "group of hosts is lost", "groups of hosts are lost"},
    {"deadline_missed", "deadline was missed", "deadlines were missed"},
    {"deadline_at_risk", "deadline is at risk", "deadlines are at risk"},
    {"held", "job is held", "jobs are held"},
    {OF_HOSTS, "problem on hosts", "problems on hosts"},
    {"blocked", "job is blocked", "jobs are blocked"},
    {"missed", "job missed runs", "jobs missed runs"},
    {"silent", "job did no work for too long", "jobs did no work for too long"},
    {"running_too_long", "run takes too long", "runs take too long"},
    {INTERRUPTED, "run was interrupted", "runs were interrupted"},
    {MOVED, "job moved", "jobs moved"},
    {"early_warning", "job cannot start", "jobs cannot start"},
    {CALENDAR, "calendar runs out", "calendars run out"},
    {LOST_LINE, "crontab line is gone", "crontab lines are gone"},
    {"approval", "run waits for approval", "runs wait for approval"},
    {"warning", "job has a warning", "jobs have warnings"},
    {"unusual", "run was unusual", "runs were unusual"},
    {PRINTED, "job printed something", "jobs printed something"},
    {"recovered", "job recovered", "jobs recovered"},
    {SYSTEM_ENDED, "problem of the cluster is closed", "problems of the cluster are closed"},
    {NOTIFIER_ENDED, "problem of a notifier is closed", "problems of notifiers are closed"},
    {"hosts_back", "alert about lost hosts is closed", "alerts about lost hosts are closed"},
    {UNWATCHED, "failing line is no longer watched", "failing lines are no longer watched"},
    {DISMISSED, "problem was dismissed", "problems were dismissed"},
    {HOSTS_LEFT, "problem was closed without a success", "problems were closed without a success"},
    {"deleted", "job was deleted", "jobs were deleted"},
    {"success", "run succeeded", "runs succeeded"},
};
enum { KIND_COUNT = sizeof kinds / sizeof kinds[0] };

static int number_of(const cJSON *object, const char *name)
{
    const cJSON *number = json_get(object, name);
    return cJSON_IsNumber(number) ? number->valueint : 0;
}

static bool is_lost_line(const cJSON *event)
{
    return json_has_string(event, "event", "unusual") && json_has_string(event, "reason", LOST_LINE);
}

static bool is_move(const cJSON *event)
{
    return json_has_string(event, "event", "unusual") &&
           json_has_string(event, "reason", reason_name(REASON_NODE_ABSENT));
}

/* The node that the job has left; "": the event is no move. */
static const char *home_of(const cJSON *event)
{
    const char *node = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(event, "nodes"), 0));
    return is_move(event) && node != NULL ? node : "";
}

static bool is_interruption(const cJSON *event)
{
    return json_has_string(event, "event", "unusual") &&
           json_has_string(event, "status", run_status_name(RUN_PENDING)) && json_get(event, "reason") != NULL &&
           !is_lost_line(event);
}

static bool is_unwatched(const cJSON *event)
{
    return json_has_string(event, "event", "recovered") && json_has_string(event, "reason", LOST_LINE);
}

/* Its `job` is the title of the problem (state/problems/system.h). */
static bool is_about_system(const cJSON *event)
{
    return json_get(event, "system") != NULL;
}

static bool is_dismissal(const cJSON *event)
{
    return json_has_string(event, "event", "recovered") && json_has_string(event, "reason", reason_name(REASON_USER));
}

static bool have_hosts_left(const cJSON *event)
{
    return json_has_string(event, "event", "recovered") &&
           json_has_string(event, "reason", reason_name(REASON_HOST_REMOVED));
}

static bool is_end(const cJSON *event)
{
    return json_has_string(event, "event", "recovered") || json_has_string(event, "event", "deleted");
}

/* The name of the notifier whose problem the event reports or ends; NULL: it is about something else. */
static const char *broken_notifier(const cJSON *event)
{
    const char *job = json_get_text(event, "job");
    const bool is_alert = json_get(event, "problem") != NULL || is_end(event);
    if (!is_alert || strncmp(job, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) != 0)
        return NULL;
    return job + strlen(NOTIFIER_PREFIX);
}

static bool is_report(const cJSON *event)
{
    return json_has_string(event, "event", "report");
}

static bool is_crontab_line(const cJSON *event)
{
    return json_get(event, "crontab") != NULL;
}

/* Returns where the event of a crontab line has happened, or "". Several hosts have commas between them. */
static const char *machine_of(const cJSON *event)
{
    static const char *const members[] = {"host", "machine", "node", "crontab"};
    for (size_t i = 0; is_crontab_line(event) && i < sizeof members / sizeof *members; i++)
        if (json_get_text(event, members[i])[0] != '\0')
            return json_get_text(event, members[i]);

    const char *place = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(event, "nodes"), 0));
    return is_crontab_line(event) && place != NULL ? place : "";
}

/* Under cron, output means "look at this", whatever the exit code is. So it does to a notifier with `skip_empty`. */
static bool has_only_printed(const cJSON *event)
{
    const bool is_about_output = is_crontab_line(event) || json_has_true(event, "is_for_output");
    return is_about_output && json_has_string(event, "event", "success") && json_get_text(event, "output")[0] != '\0';
}

/* The number of failed items or sets for which the event stands; 0: it is about one run. */
static int failed_parts_of(const cJSON *event)
{
    return number_of(event, "failed_items") + number_of(event, "failed_sets");
}

/* A real event has an alert. */
static bool is_test(const cJSON *event)
{
    return json_has_string(event, "job", "sample") && json_get(event, "alert_key") == NULL;
}

/* --- users' text --- */

/* Drops escape sequences, and the "\r" at the end of a line. */
static void drop_colours(char *text)
{
    enum escape_state escape = ESCAPE_NONE;
    char *to = text;
    text[escape_strip(&escape, text, strlen(text), text)] = '\0';
    for (; *text != '\0'; text++) {
        if (*text != '\r' || (text[1] != '\n' && text[1] != '\r' && text[1] != '\0'))
            *to++ = *text;
    }
    *to = '\0';
}

static bool make_text_safe(cJSON *text)
{
    const bool is_output = text->string != NULL && strcmp(text->string, "output") == 0;
    const size_t max = strlen(text->valuestring) + GROWTH_MAX;
    struct buffer safe;
    if (is_output)
        drop_colours(text->valuestring);
    buffer_init(&safe, JSON_BYTES_MAX);
    text_append_safe(&safe, text->valuestring, strlen(text->valuestring), TEXT_KEEP_LINES);
    if (safe.size > max && is_output) {
        buffer_consume(&safe, safe.size - utf8_last(buffer_bytes(&safe), max).size);
    } else if (safe.size > max) {
        safe.size = utf8_cut(safe.data, safe.size, max);
        buffer_append_string(&safe, "...");
    }
    const bool is_done = !safe.failed && (safe.size == 0 || cJSON_SetValuestring(text, safe.data) != NULL);
    buffer_deinit(&safe);
    return is_done;
}

/* Subject, text, JSON and the variables of templates are all made of the events, so no executor needs to do this. */
static bool make_safe(cJSON *value)
{
    cJSON *member;
    cJSON_ArrayForEach(member, value)
        if (!make_safe(member)) /* recursion as deep as the parser allows */
            return false;
    return !cJSON_IsString(value) || make_text_safe(value);
}

/* --- words --- */

/* One line: line ends, tabs and blanks become one blank. */
static void append_line(struct buffer *out, const char *text, size_t max)
{
    size_t size = utf8_cut(text, strlen(text), max);
    bool blank = false;
    for (size_t i = 0; i < size; i++) {
        unsigned char c = (unsigned char)text[i];
        if (c <= ' ') {
            blank = true;
            continue;
        }
        if (blank)
            buffer_append_char(out, ' ');
        blank = false;
        buffer_append_char(out, (char)c);
    }
    if (text[size] != '\0')
        buffer_append_string(out, "...");
}

/* "2026-12-24T02:00:00.000Z" as "2026-12-24 02:00:00 UTC". */
static void append_time(struct buffer *out, const char *time)
{
    if (strlen(time) < 19)
        buffer_append_string(out, time);
    else
        buffer_appendf(out, "%.10s %.8s UTC", time, time + 11);
}

/* Nodes or hosts. The subject of a crontab line begins with them instead. */
static void append_places(struct buffer *out, const cJSON *event)
{
    const char *machine = machine_of(event);
    const size_t size = strlen(machine);
    if (size > 0 && out->size > size && memcmp(out->data, machine, size) == 0 && out->data[size] == ':')
        return;

    const char *separator = " on ";
    const cJSON *node;
    cJSON_ArrayForEach(node, json_get(event, "nodes")) {
        buffer_append_string(out, separator);
        append_line(out, cJSON_IsString(node) ? node->valuestring : "", HOST_NAME_BYTES_MAX);
        separator = ", ";
    }
}

static const char *loss_words(const char *reason)
{
    if (strncmp(reason, "host_", strlen("host_")) == 0)
        return " was lost with its host";
    return strncmp(reason, "node_", strlen("node_")) == 0 ? " was lost with its node" : " was lost";
}

static void append_failure(struct buffer *out, const cJSON *event)
{
    const char *status = json_get_text(event, "status");
    int count = number_of(event, "count");
    if (strcmp(json_get_text(event, "reason"), reason_name(REASON_QUARANTINED)) == 0) {
        buffer_append_string(out, " is quarantined");
        return;
    }
    const bool is_restored = strcmp(json_get_text(event, "reason"), reason_name(REASON_RESTORED)) == 0;
    buffer_append_string(out, strcmp(status, "timeout") == 0 ? " timed out"
                              : is_restored                  ? " was lost in a restore"
                              : strcmp(status, "lost") == 0  ? loss_words(json_get_text(event, "reason"))
                                                             : " failed");
    if (json_has_true(event, "is_different") && strcmp(status, "failed") == 0)
        buffer_append_string(out, " in another way");
    append_places(out, event);
    if (count > 1)
        buffer_appendf(out, " (%d runs in a row)", count);
}

static bool is_about_hosts(const cJSON *event)
{
    return strncmp(json_get_text(event, "event"), "hosts_", strlen("hosts_")) == 0 ||
           strcmp(json_get_text(event, "job"), HOSTS_NAME) == 0;
}

static bool is_about_deadline(const cJSON *event)
{
    return strncmp(json_get_text(event, "event"), "deadline_", strlen("deadline_")) == 0;
}

static void append_miss(struct buffer *out, const cJSON *event)
{
    const char *reason = json_get_text(event, "reason");
    const int count = number_of(event, "count");
    if (count > 1)
        buffer_appendf(out, " missed %d runs", count);
    else
        buffer_append_string(out, " missed a run");
    if (strncmp(reason, "host_", strlen("host_")) == 0 || strcmp(reason, reason_name(REASON_NOT_REPORTED)) == 0)
        append_places(out, event);
}

static bool is_about_calendar(const cJSON *event)
{
    return json_has_string(event, "event", "early_warning") && json_has_string(event, "reason", CALENDAR);
}

static bool is_about_cron(const cJSON *event)
{
    return json_has_string(event, "problem_kind", problem_kind_name(PROBLEM_CRON_DAEMON));
}

/* The error begins with the first host. */
static void append_cron_problem(struct buffer *out, const cJSON *event)
{
    const char *error = json_get_text(event, "error");
    const int others = number_of(event, "host_count") - 1;
    problem_subject("Cron has a problem", json_get_text(event, "about"), "", out);
    buffer_appendf(out, " on %.*s", (int)released_host_size(error), error);
    if (others > 0)
        buffer_appendf(out, " and %d more", others);
}

/* Appends the job and its work. A due time is in the job's time zone, as in the rest of the message. */
static void append_work(struct buffer *out, const cJSON *event)
{
    const char *about = is_about_system(event) ? "" : json_get_text(event, "about");
    const char *local = json_get_text(event, "local_time");
    auto_buffer struct buffer due = {.limit = TEXT_BYTES_MAX}, in_zone = {.limit = TEXT_BYTES_MAX};
    buffer_append_string(&due, "due ");
    append_time(&due, json_get_text(event, "scheduled_time"));
    if (strlen(local) >= 19 && !due.failed && strncmp(about, due.data, due.size) == 0)
        buffer_appendf(&in_zone, "due %.10s %.8s %s%s", local, local + 11, json_get_text(event, "timezone"),
                       about + due.size);
    problem_subject(json_get_text(event, "job"), in_zone.size > 0 ? in_zone.data : about, "", out);
}

/* Appends the event without the reason: "backup failed". */
static void append_sentence(struct buffer *out, const cJSON *event)
{
    const char *kind = json_get_text(event, "event");
    if (is_report(event)) {
        buffer_append_string(out, json_get_text(event, "headline"));
        return;
    }
    if (is_dismissal(event)) {
        append_work(out, event);
        buffer_append_string(out, ": the problem was dismissed");
        return;
    }
    if (broken_notifier(event) != NULL) {
        const char *end = strcmp(kind, "deleted") == 0 ? "was deleted" : "works again";
        buffer_appendf(out, "notifier %s %s", broken_notifier(event), is_end(event) ? end : "cannot deliver");
        return;
    }
    if (is_about_system(event)) {
        buffer_appendf(out, "%s%s", strcmp(kind, "recovered") == 0 ? "Closed: " : "", json_get_text(event, "job"));
        return;
    }
    if (strcmp(json_get_text(event, "job"), HOSTS_NAME) == 0) {
        const int hosts = number_of(event, "host_count");
        if (is_unwatched(event))
            buffer_append_string(out, "The failing cron lines are no longer watched");
        else if (strcmp(kind, "held") != 0 && strcmp(kind, "failed") != 0)
            buffer_append_string(out, "The problems of hosts have ended");
        else if (is_about_cron(event))
            append_cron_problem(out, event);
        else if (hosts > 1)
            buffer_appendf(out, "%d hosts have a problem", hosts);
        else
            problem_subject("A host has a problem", json_get_text(event, "about"), "", out);
        return;
    }
    if (is_about_hosts(event)) {
        /* The hosts may be back, or deleted. */
        buffer_append_string(
            out, strcmp(kind, "hosts_lost") == 0 ? "Hosts are lost" : "The alert about lost hosts is closed");
        return;
    }
    if (is_about_calendar(event)) {
        buffer_appendf(out, "Calendar %s of %s runs out", json_get_text(event, "about"), json_get_text(event, "job"));
        return;
    }
    if (strcmp(kind, "early_warning") == 0) {
        const char *when = json_get_text(event, "about");
        buffer_appendf(out, "%s cannot start%s%s", json_get_text(event, "job"), when[0] != '\0' ? " " : "", when);
        append_places(out, event);
        return;
    }
    append_work(out, event);
    if (failed_parts_of(event) > 0) {
        buffer_appendf(out, ": %d of %d %s failed", failed_parts_of(event), number_of(event, "out_of"),
                       json_get(event, "failed_sets") != NULL ? "sets" : "items");
    } else if (strcmp(kind, "failed") == 0) {
        append_failure(out, event);
    } else if (is_unwatched(event)) {
        buffer_append_string(out, " is no longer watched where it failed");
    } else if (have_hosts_left(event)) {
        buffer_append_string(out, ": the problem was closed without a success");
    } else if (strcmp(kind, "recovered") == 0) {
        buffer_append_string(out, json_get_text(event, "execution")[0] != '\0' ? " succeeded again" : " is ok again");
    } else if (json_get_text(event, "problem_kind")[0] != '\0') {
        buffer_append_string(out, " has a problem on a host");
    } else if (strcmp(kind, "held") == 0 || strcmp(kind, "blocked") == 0) {
        buffer_appendf(out, " is %s", kind);
    } else if (strcmp(kind, "approval") == 0) {
        buffer_append_string(out, " waits for approval");
    } else if (is_move(event)) {
        buffer_appendf(out, " moved away from %s", home_of(event));
    } else if (is_interruption(event)) {
        buffer_append_string(out, " was interrupted and starts again");
    } else if (strcmp(kind, "unusual") == 0) {
        buffer_append_string(out, is_lost_line(event) ? " has lost its crontab line" : " had an unusual run");
        append_places(out, event);
    } else if (is_about_deadline(event)) {
        buffer_appendf(out, " %s its deadline", strcmp(kind, "deadline_missed") == 0 ? "missed" : "may miss");
        const char *due = json_get_text(event, json_get(event, "local_time") != NULL ? "local_time" : "scheduled_time");
        if (due[0] != '\0')
            buffer_appendf(out, " for the run of %.10s", due);
    } else if (strcmp(kind, "warning") == 0) {
        buffer_append_string(out, is_crontab_line(event) ? " has a warning" : " succeeded with a warning");
        append_places(out, event);
        if (number_of(event, "count") > 1)
            buffer_appendf(out, " (and %d more)", number_of(event, "count") - 1);
    } else if (strcmp(kind, "success") == 0) {
        buffer_append_string(out, has_only_printed(event) ? " printed something" : " succeeded");
        append_places(out, event);
    } else if (strcmp(kind, "deleted") == 0) {
        buffer_append_string(out, " was deleted");
    } else if (strcmp(kind, "missed") == 0) {
        append_miss(out, event);
    } else if (strcmp(kind, "running_too_long") == 0) {
        buffer_append_string(out,
                             json_get_text(event, "reason")[0] != '\0' ? " is still waiting" : " is still running");
    } else if (strcmp(kind, "silent") == 0) {
        buffer_append_string(out, " has done no work since ");
        append_time(out, json_get_text(event, "scheduled_time"));
    } else {
        buffer_appendf(out, ": %s", kind);
    }
}

/* The sentence for a reason's name; a name that this version does not know stays. */
static const char *explain(const char *name)
{
    for (int reason = REASON_NONE + 1; reason < REASON_COUNT; reason++)
        if (strcmp(reason_name((enum reason)reason), name) == 0)
            return reason_sentence((enum reason)reason);
    return name;
}

/* The error of a backlog begins with the host, which the sentence may have named. */
static const char *error_of(const cJSON *event)
{
    const char *error = json_get_text(event, "error");
    const char *host = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(event, "nodes"), 0));
    if (is_about_cron(event))
        return released_after_host(error, NULL);
    return host != NULL && host[0] != '\0' ? released_after_host(error, host) : error;
}

static void append_cause(struct buffer *out, const cJSON *event, size_t size_max)
{
    const char *error = error_of(event), *reason = explain(json_get_text(event, "reason"));
    if (error[0] == '\0' && reason[0] == '\0')
        return;
    buffer_append_string(out, ": ");
    append_line(out, error[0] != '\0' ? error : reason, size_max);
}

static void append_counts(struct buffer *out, const cJSON *event)
{
    const int problems = number_of(event, "problems"), calls = number_of(event, "failed_calls");
    const int not_repeated = number_of(event, "not_repeated");
    if (calls > 0)
        buffer_appendf(out, "; %d calls have failed", calls);
    if (problems > 0)
        buffer_appendf(out, "; %s %d problems", is_about_hosts(event) ? "the hosts have" : "the job has", problems);
    if (not_repeated > 0)
        buffer_appendf(out, "; %d earlier due %s not repeated", not_repeated,
                       not_repeated == 1 ? "time was" : "times were");
}

/* "backup failed: exit code 2", as the member `summary` of each event. */
static bool add_summaries(cJSON *events)
{
    const size_t error_max = cJSON_GetArraySize(events) <= WHOLE_ERRORS_MAX ? RUN_ERROR_MAX : ERROR_SHOWN_MAX;
    struct buffer line;
    cJSON *event;
    bool is_whole = true;
    int timeouts = 0;
    buffer_init(&line, TEXT_BYTES_MAX);
    cJSON_ArrayForEach(event, events) {
        buffer_clear(&line);
        if (is_dismissal(event)) /* its cause says who has dismissed it */
            append_work(&line, event);
        else
            append_sentence(&line, event);
        const bool is_timeout = json_has_string(event, "status", "timeout");
        timeouts += is_timeout;
        append_cause(&line, event, is_timeout && timeouts <= WHOLE_TIMEOUTS_MAX ? RUN_ERROR_MAX : error_max);
        append_counts(&line, event);
        is_whole = is_whole && !line.failed && cJSON_AddStringToObject(event, "summary", line.data) != NULL;
    }
    buffer_deinit(&line);
    return is_whole;
}

/* A link to the run on the web page, or else to the job. */
static bool add_urls(cJSON *events, struct bytes base)
{
    char url[PUBLIC_URL_MAX + sizeof "/#/jobs/" + JOB_NAME_MAX];
    cJSON *event;
    cJSON_ArrayForEach(event, events) {
        const char *run = json_get_text(event, "execution");
        if (base.size == 0 || strcmp(json_get_text(event, "event"), "deleted") == 0)
            continue;
        if (is_about_system(event) || is_report(event) || broken_notifier(event) != NULL)
            (void)snprintf(url, sizeof url, "%.*s/#/", (int)base.size, (const char *)base.data);
        else if (is_about_hosts(event))
            (void)snprintf(url, sizeof url, "%.*s/#/hosts", (int)base.size, (const char *)base.data);
        else
            (void)snprintf(url, sizeof url, "%.*s/#/%s/%s", (int)base.size, (const char *)base.data,
                           run[0] != '\0' ? "runs" : "jobs",
                           run[0] != '\0' ? run : json_get_text(event, "job")); /* names need no encoding */
        if (cJSON_AddStringToObject(event, "url", url) == NULL)
            return false;
    }
    return true;
}

/* Each line after `indent`. */
static void append_lines(struct buffer *out, const char *text, const char *indent)
{
    bool begins_line = true;
    for (const char *at = text; *at != '\0'; at++) {
        if (begins_line)
            buffer_append_string(out, indent);
        begins_line = *at == '\n';
        buffer_append_char(out, *at);
    }
    if (!begins_line)
        buffer_append_char(out, '\n');
}

/* --- the subject --- */

/* Begins the subject with the machines of its crontab lines, as in "box1: ". People filter cron's mail by machine. */
static void append_machines(struct buffer *subject, const cJSON *events)
{
    auto_buffer struct buffer names = {.limit = TEXT_BYTES_MAX};
    const cJSON *event;
    cJSON_ArrayForEach(event, events) {
        const char *machine = machine_of(event);
        const cJSON *same = events->child;
        while (strcmp(machine_of(same), machine) != 0)
            same = same->next;
        if (same == event && machine[0] != '\0')
            buffer_appendf(&names, "%s%s", names.size > 0 ? ", " : "", machine);
    }
    if (names.size == 0)
        return;

    append_line(subject, names.data, SUBJECT_PART_MAX);
    buffer_append_string(subject, ": ");
}

/* The subject of a crontab line, or of a run that has only printed, quotes the output that its message has. */
static void append_single_subject(struct buffer *subject, const cJSON *event)
{
    char line[ERROR_LINE_SIZE];
    const char *output = json_get_text(event, has_only_printed(event) ? "output" : "last_error");
    const bool quotes = is_crontab_line(event) || has_only_printed(event);
    error_line_find((struct bytes){output, quotes ? strlen(output) : 0}, line);

    if (is_test(event)) {
        buffer_append_string(subject, "Test of the notifier: this is a sample alert");
    } else if (has_only_printed(event) && line[0] != '\0') {
        append_work(subject, event);
        buffer_append_string(subject, " printed");
    } else {
        append_sentence(subject, event);
    }

    if (line[0] != '\0') {
        buffer_append_string(subject, ": ");
        append_line(subject, line, SUBJECT_PART_MAX);
    }
}

static int count_failures_of_job(const cJSON *events, const char *job)
{
    int count = 0;
    const cJSON *event;
    cJSON_ArrayForEach(event, events)
        count += json_has_string(event, "job", job) && json_has_string(event, "event", "failed");
    return count;
}

/* Returns how many more runs have failed than the message has events, because some events count many items. */
static int count_unlisted_failures(const cJSON *events)
{
    int count = 0;
    const cJSON *event;
    cJSON_ArrayForEach(event, events) {
        if (failed_parts_of(event) == 0)
            continue;

        /* The other events of its job are about items that it has counted. */
        const int listed = count_failures_of_job(events, json_get_text(event, "job"));
        count += failed_parts_of(event) >= listed ? failed_parts_of(event) - listed : -1;
    }
    return count;
}

/* Messages name only the first problems of a job, so their number alone would understate a large failure. */
static void append_unnamed_problems(struct buffer *subject, const cJSON *events)
{
    const cJSON *event, *worst = NULL;
    cJSON_ArrayForEach(event, events) {
        if (failed_parts_of(event) > 0)
            return;
        if (json_has_string(event, "event", "failed") && number_of(event, "problems") > number_of(worst, "problems"))
            worst = event;
    }

    const char *job = json_get_text(worst, "job");
    const int problems = number_of(worst, "problems");
    if (problems > PROBLEMS_TOLD_AT_ONCE && problems > count_failures_of_job(events, job) && !is_about_hosts(worst))
        buffer_appendf(subject, "; %s has %d problems", job, problems);
}

/* The command of one problem would concern only one of the items that an event counts. */
static bool set_commands_of_counts(cJSON *events)
{
    char command[sizeof "chronosctl problem list --job " + JOB_NAME_MAX];
    cJSON *event;
    cJSON_ArrayForEach(event, events) {
        if (failed_parts_of(event) == 0)
            continue;
        (void)snprintf(command, sizeof command, "chronosctl problem list --job %s", json_get_text(event, "job"));
        if (cJSON_AddStringToObject(event, "command", command) == NULL)
            return false;
    }
    return true;
}

/* --- one event --- */

/* Appends each error line after `label`, unless the message has it among the last lines of output. */
static void append_error_lines(struct buffer *out, const cJSON *event, const char *label)
{
    const char *lines = json_get_text(event, "last_error");
    if (strstr(json_get_text(event, "output"), lines) == NULL)
        append_lines(out, lines, label);
}

static void append_fact(struct buffer *out, const char *name, const cJSON *event, const char *member)
{
    const char *text = json_get_text(event, member);
    if (text[0] == '\0')
        return;
    buffer_append_string(out, name);
    if (strstr(member, "time") != NULL || strcmp(member, "at") == 0)
        append_time(out, text);
    else
        append_line(out, text, ERROR_SHOWN_MAX);
    buffer_append_char(out, '\n');
}

/* The details that the sending node has added (node/views/messages/details.c), each line after `indent`. */
static void append_details(struct buffer *out, const cJSON *event, const char *indent)
{
    static const char *const facts[][2] = {{"Description", "description"},
                                           {"Host", "host"},
                                           {"Node", "node"},
                                           {"Machine", "machine"},
                                           {"Errors go to", "error_file"}};
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++) {
        if (json_get_string(event, facts[i][1]) == NULL)
            continue;
        buffer_appendf(out, "%s%s: ", indent, facts[i][0]);
        append_line(out, json_get_text(event, facts[i][1]), TEXT_BYTES_MAX);
        buffer_append_char(out, '\n');
    }

    const cJSON *tags = json_get(event, "tags"), *tag;
    if (cJSON_GetArraySize(tags) > 0)
        buffer_appendf(out, "%sTags: ", indent);
    cJSON_ArrayForEach(tag, tags) {
        text_append_safe(out, tag->string, strlen(tag->string), TEXT_ONE_LINE);
        buffer_append_char(out, '=');
        append_line(out, json_get_text(tags, tag->string), ERROR_SHOWN_MAX);
        buffer_append_string(out, tag->next != NULL ? ", " : "\n");
    }
}

/* Appends the time `member` in the job's time zone, if the event has that as `local_member`. */
static void append_local_time(struct buffer *out, const char *name, const cJSON *event, const char *member,
                              const char *local_member)
{
    const char *local = json_get_text(event, local_member);
    if (strlen(local) < 19)
        append_fact(out, name, event, member);
    else
        buffer_appendf(out, "%s%.10s %.8s %s\n", name, local, local + 11, json_get_text(event, "timezone"));
}

static void append_due_time(struct buffer *out, const cJSON *event, const char *name)
{
    if (json_get_text(event, "execution")[0] != '\0' || json_has_string(event, "event", "missed"))
        append_local_time(out, name, event, "scheduled_time", "local_time");
}

/* What a watched line is. */
static void append_cron_line(struct buffer *out, const cJSON *event, const char *indent)
{
    static const struct {
        const char *name, *member;
    } facts[] = {{"Command: ", "line_command"},
                 {"User: ", "line_user"},
                 {"Line: ", "line_place"},
                 {"Fails on: ", "line_hosts"},
                 {"Output, on the host: ", "line_output"},
                 {"If that is expected: ", "line_accept"}};
    for (size_t i = 0; i < sizeof facts / sizeof *facts; i++) {
        if (json_get_text(event, facts[i].member)[0] != '\0')
            buffer_append_string(out, indent);
        append_fact(out, facts[i].name, event, facts[i].member);
    }
}

/* The kind of a warning, and how to accept it. */
static void append_warning(struct buffer *out, const cJSON *event, const char *indent)
{
    if (is_about_calendar(event))
        buffer_appendf(out, "%sIf no date is missing: chronosctl calendar dismiss %s\n", indent,
                       json_get_text(event, "about"));

    const char *id = json_get_string(event, "warning_id");
    if (id == NULL)
        return;

    buffer_appendf(out, "%sKind of warning: %s\n", indent, json_get_text(event, "warning_kind"));
    buffer_appendf(out, "%sIf it is harmless: chronosctl job update %s --add-accepted-warning %s\n", indent,
                   json_get_text(event, "job"), id);
    if (strcmp(json_get_text(event, "warning_kind"), "output") == 0)
        buffer_appendf(out,
                       "%sTo accept any output of this job: chronosctl job update %s --add-accepted-warning output\n",
                       indent, json_get_text(event, "job"));
    if (strcmp(json_get_text(event, "warning_kind"), "error_word") == 0)
        buffer_appendf(out, "%sIf its text varies: chronosctl job update %s --add-accepted-warning error_word\n",
                       indent, json_get_text(event, "job"));
}

static void write_single(struct run_message *message, const cJSON *event)
{
    struct buffer *out = &message->text;
    int attempts = number_of(event, "attempts");
    append_single_subject(&message->subject, event);
    buffer_append_string(out, json_get_text(event, "summary"));
    buffer_append_string(out, "\n\n");
    if (json_get_string(event, "outage") != NULL)
        buffer_appendf(out, "%s\n\n", json_get_text(event, "outage"));
    if (is_report(event)) {
        buffer_append_string(out, json_get_text(event, "report"));
        if (json_get_text(event, "url")[0] != '\0')
            buffer_appendf(out, "\nLink: %s\n", json_get_text(event, "url"));
        return;
    }
    const bool is_about_job = !is_about_hosts(event) && !is_about_system(event) && broken_notifier(event) == NULL;
    if (is_about_job)
        append_fact(out, "Job: ", event, "job");
    append_details(out, event, "");
    append_due_time(out, event, "Scheduled: ");
    append_local_time(out, "Noticed: ", event, "at", "local_at");
    if (attempts > 0)
        buffer_appendf(out, "Attempts: %d\n", attempts);
    if (number_of(event, "exit_code") > 0)
        buffer_appendf(out, "Result: exit code %d\n", number_of(event, "exit_code"));
    append_fact(out, "Cause: ", event, "cause");
    append_error_lines(out, event, "Error: ");
    append_cron_line(out, event, "");
    append_warning(out, event, "");
    append_fact(out, "Execution: ", event, "execution");
    if (failed_parts_of(event) == 0)
        append_fact(out, "Problem: ", event, "problem");
    if (json_get_text(event, "problem_list")[0] != '\0')
        buffer_appendf(out, "Problems of the %s: %s%s\n", is_about_hosts(event) ? "hosts" : "job",
                       json_get_text(event, "problem_list"),
                       number_of(event, "problems") > PROBLEMS_TOLD_AT_ONCE ? "; ..." : "");
    if (json_get_text(event, "command")[0] != '\0')
        buffer_appendf(out, "Try: %s\n", json_get_text(event, "command"));
    if (json_get_text(event, "url")[0] != '\0')
        buffer_appendf(out, "Link: %s\n", json_get_text(event, "url"));
    if (json_get_text(event, "advice")[0] != '\0')
        buffer_append_char(out, '\n');
    append_lines(out, json_get_text(event, "advice"), "");
    if (json_get_text(event, "changes")[0] != '\0')
        buffer_append_string(out, "\nChanged since the last success:\n");
    append_lines(out, json_get_text(event, "changes"), "  ");
    if (json_get_text(event, "output")[0] != '\0')
        buffer_appendf(out, "\n%s:\n", json_has_true(event, "has_whole_output") ? "Output" : "Last lines of output");
    append_lines(out, json_get_text(event, "output"), "  ");
    if (json_get_text(event, "inputs")[0] != '\0')
        buffer_append_string(out, "\nIt will run with:\n");
    append_lines(out, json_get_text(event, "inputs"), "  ");
    const bool has_not_run =
        strcmp(json_get_text(event, "event"), "missed") == 0 || strcmp(json_get_text(event, "status"), "skipped") == 0;
    if (number_of(event, "revision") > 0)
        buffer_appendf(out, "\nAn edit has moved it. To decide: chronosctl run approve %s --revision %d (or refuse)\n",
                       json_get_text(event, "execution"), number_of(event, "revision"));
    else if (strcmp(json_get_text(event, "event"), "approval") == 0)
        buffer_appendf(out, "\nTo decide: chronosctl run approve %s (or refuse)\n", json_get_text(event, "execution"));
    else if (is_about_deadline(event) && json_get_text(event, "execution")[0] != '\0')
        buffer_appendf(out, "\nTo see the round: chronosctl round get %s\n", json_get_text(event, "execution"));
    else if (json_get_text(event, "execution")[0] != '\0')
        buffer_appendf(out, "\nTo see %s %s\n",
                       has_not_run ? "the run: chronosctl run get" : "its output: chronosctl run output",
                       json_get_text(event, "execution"));
}

/* --- several events --- */

static int kind_of(const cJSON *event)
{
    const char *name = is_lost_line(event)   ? LOST_LINE
                       : is_unwatched(event) ? UNWATCHED
                                             : json_get_text(event, "event");
    if (is_about_system(event))
        name = json_has_string(event, "event", "recovered") ? SYSTEM_ENDED : SYSTEM;
    if (broken_notifier(event) != NULL)
        name = is_end(event) ? NOTIFIER_ENDED : NOTIFIER;
    if (is_interruption(event))
        name = is_move(event) ? MOVED : INTERRUPTED;
    if (is_about_calendar(event))
        name = CALENDAR;
    if (has_only_printed(event))
        name = PRINTED;
    if (is_dismissal(event))
        name = DISMISSED;
    if (have_hosts_left(event))
        name = HOSTS_LEFT;
    if (json_has_string(event, "event", "held") && is_about_hosts(event))
        name = OF_HOSTS;
    int kind = 0;
    while (kind < KIND_COUNT && strcmp(kinds[kind].name, name) != 0)
        kind++;
    return kind;
}

static void append_heading(struct buffer *out, int kind, const char *home, int count)
{
    buffer_appendf(out, "%d %s", count, count == 1 ? kinds[kind].one : kinds[kind].many);
    if (home[0] != '\0')
        buffer_appendf(out, " away from %s", home);
}

static void write_group(struct run_message *message, const cJSON *events, int kind, const char *home, int count)
{
    const cJSON *event, *advised = NULL;
    if (message->subject.size > 0 && message->subject.data[message->subject.size - 1] != ' ')
        buffer_append_string(&message->subject, ", ");
    append_heading(&message->subject, kind, home, count);
    if (message->text.size > 0)
        buffer_append_char(&message->text, '\n');
    append_heading(&message->text, kind, home, count);
    buffer_append_string(&message->text, ":\n");
    cJSON_ArrayForEach(event, events) {
        if (kind_of(event) != kind || strcmp(home_of(event), home) != 0)
            continue;
        buffer_append_string(&message->text, "- ");
        buffer_append_string(&message->text, json_get_text(event, "summary"));
        buffer_append_char(&message->text, '\n');
        if (json_get_text(event, "url")[0] != '\0')
            buffer_appendf(&message->text, "  %s\n", json_get_text(event, "url"));
        append_cron_line(&message->text, event, "  ");
        append_warning(&message->text, event, "  ");
        append_error_lines(&message->text, event, "  Error: ");
        append_lines(&message->text, json_get_text(event, "output"), "    ");
        append_lines(&message->text, json_get_text(event, "inputs"), "    ");
        append_lines(&message->text, json_get_text(event, "changes"), "  Since the last success: ");
        if (json_get_string(event, "command") != NULL) { /* the others need no action */
            append_details(&message->text, event, "  ");
            append_due_time(&message->text, event, "  Scheduled: ");
            buffer_appendf(&message->text, "  Try: %s\n", json_get_text(event, "command"));
        }

        /* All jobs that wait for one machine have the same error, and the same advice but for their names. */
        if (json_get(event, "advice") != NULL && !json_has_string(advised, "error", json_get_text(event, "error"))) {
            append_lines(&message->text, json_get_text(event, "advice"), "  ");
            advised = event;
        }
    }
}

static int count_moves_from(const cJSON *first, const char *home)
{
    int count = 0;
    for (const cJSON *event = first; event != NULL; event = event->next)
        count += strcmp(home_of(event), home) == 0;
    return count;
}

/* One group for each node, at its first event. */
static void write_moves(struct run_message *message, const cJSON *events, int kind)
{
    const cJSON *event;
    cJSON_ArrayForEach(event, events) {
        if (!is_move(event))
            continue;

        const int count = count_moves_from(event, home_of(event));
        if (count == count_moves_from(events->child, home_of(event)))
            write_group(message, events, kind, home_of(event), count);
    }
}

/* "3 runs failed: backup, load, report". A longer list would hide the beginning in a list of mails. */
static void name_few_jobs(struct buffer *subject, const cJSON *events)
{
    enum { NAMED_MAX = 3 };
    const cJSON *event, *first = cJSON_GetArrayItem(events, 0);
    int counted = 0; /* A job with a count of items is named once, however many events it has. */
    cJSON_ArrayForEach(event, events)
        if (failed_parts_of(event) > 0)
            counted += count_failures_of_job(events, json_get_text(event, "job")) - 1;
    if (cJSON_GetArraySize(events) - counted > NAMED_MAX)
        return;
    cJSON_ArrayForEach(event, events)
        if (kind_of(event) != kind_of(first) || is_about_hosts(event) || json_has_string(event, "job", HOSTS_NAME))
            return;
    cJSON_ArrayForEach(event, events) {
        const char *job = json_get_text(event, "job");
        const cJSON *same = first;
        while (same != event && !json_has_string(same, "job", job))
            same = same->next;
        if (same == event)
            buffer_appendf(subject, "%s%s", event == first ? ": " : ", ", job);
    }
}

/* `counts` has all events, `events` only the listed ones. */
static void write_several(struct run_message *message, const cJSON *events, const cJSON *counts, int total)
{
    const cJSON *event;
    const int listed = cJSON_GetArraySize(events);
    append_lines(&message->text, json_get_text(events->child, "outage"), "");
    for (int kind = 0; kind < KIND_COUNT; kind++) {
        int count = number_of(counts, kinds[kind].name);
        cJSON_ArrayForEach(event, events) /* some stand under another heading than that of their event */
            count += (kind_of(event) == kind) - json_has_string(event, "event", kinds[kind].name);
        if (strcmp(kinds[kind].name, "failed") == 0)
            count += count_unlisted_failures(events);
        if (strcmp(kinds[kind].name, MOVED) == 0)
            write_moves(message, events, kind);
        else if (count > 0)
            write_group(message, events, kind, "", count);
    }
    if (total == listed)
        name_few_jobs(&message->subject, events);
    if (total > listed)
        buffer_appendf(&message->text, "\n%d more are not listed.\n", total - listed);
    if (number_of(counts, "approval") > 0)
        buffer_append_string(&message->text, "\nTo see what waits for approval: chronosctl run approvals\n");
    buffer_append_string(&message->text, "\nTo see the runs of a job: chronosctl run list --job NAME\n");
}

/* --- the items --- */

static struct chronos_bytes bytes_of(const char *text)
{
    return (struct chronos_bytes){text, strlen(text)};
}

static void add(struct run_message *message, const char *key, const char *value)
{
    message->items[message->count++] = (struct chronos_kv){bytes_of(key), bytes_of(value)};
}

static bool is_followed(const cJSON *event)
{
    const char *key = json_get_text(event, "alert_key");
    for (const cJSON *later = event->next; later != NULL && key[0] != '\0'; later = later->next)
        if (strcmp(json_get_text(later, "alert_key"), key) == 0)
            return true;
    return false;
}

static void count_down(cJSON *object, const char *name)
{
    cJSON *number = json_get(object, name);
    if (cJSON_IsNumber(number))
        (void)cJSON_SetNumberHelper(number, number->valuedouble - 1); /* returns the number */
}

/* Recoveries are listed last, so one would have the last word about a job that has failed again since. */
static void drop_outdated(cJSON *tree, cJSON *events)
{
    for (cJSON *event = events->child, *next; event != NULL; event = next) {
        next = event->next;
        if (strcmp(json_get_text(event, "event"), "recovered") != 0 || !is_followed(event))
            continue;
        cJSON_Delete(cJSON_DetachItemViaPointer(events, event));
        count_down(tree, "total");
        count_down(json_get(tree, "counts"), "recovered");
    }
}

/* The most serious ones first. */
static bool sort_events(cJSON *events)
{
    cJSON *sorted = cJSON_CreateArray(), *event, *next;
    for (int kind = 0; sorted != NULL && kind <= KIND_COUNT; kind++)
        for (event = events->child; event != NULL; event = next) {
            next = event->next;
            if (kind_of(event) == kind)
                (void)cJSON_AddItemToArray(sorted, cJSON_DetachItemViaPointer(events, event)); /* neither is NULL */
        }
    if (sorted == NULL)
        return false;
    events->child = sorted->child;
    sorted->child = NULL;
    cJSON_Delete(sorted);
    return true;
}

static void write_json(struct run_message *message, const char *notifier, const cJSON *events, int total)
{
    struct json_writer w = json_writer_on(&message->json);
    json_object_begin(&w);
    json_member_string(&w, "notifier", notifier);
    json_member_string(&w, "subject", message->subject.data);
    json_member_string(&w, "text", message->text.data);
    json_member_int(&w, "total", total);
    json_key(&w, "events");
    json_tree(&w, events);
    json_object_end(&w);
}

static bool list_items(struct run_message *message, const char *notifier, cJSON *events)
{
    size_t count = WHOLE_ITEMS;
    cJSON *event, *member, *total = json_get(message->tree, "total");
    cJSON_ArrayForEach(event, events)
        count += (size_t)cJSON_GetArraySize(event) + 1; /* with its severity */
    message->items = calloc(count, sizeof *message->items);
    if (message->items == NULL || !scalar_make_text(total))
        return false;
    add(message, "subject", message->subject.data);
    add(message, "text", message->text.data);
    add(message, "total", total->valuestring);
    add(message, "json", message->json.data);
    add(message, "notifier", notifier);
    cJSON_ArrayForEach(event, events) {
        cJSON_ArrayForEach(member, event) {
            if (!scalar_make_text(member))
                return false;
            if (cJSON_IsString(member))
                add(message, member->string, member->valuestring);
        }
        const char *severity = job_event_type(job_event_parse(json_get_text(event, "event")))->severity;
        if (severity != NULL)
            add(message, "severity", severity);
    }
    return true;
}

static enum status fill(struct run_message *message, const struct attempt *attempt, const char *notifier,
                        struct bytes public_url, struct error *err)
{
    cJSON *events = json_get(message->tree, "events");
    if (!cJSON_IsArray(events) || events->child == NULL || number_of(message->tree, "total") <= 0)
        return error_set(err, STATUS_CORRUPT, "the message of this run has no events");
    drop_outdated(message->tree, events);
    const int total = number_of(message->tree, "total");
    if (!sort_events(events))
        return error_no_memory(err);
    if (!set_commands_of_counts(events))
        return error_no_memory(err);
    if (attempt->complete_message != NULL)
        TRY(attempt->complete_message(attempt->message_source, events, err));
    bool is_whole = make_safe(events) && add_summaries(events) && add_urls(events, public_url);
    append_machines(&message->subject, events);
    if (is_whole && total <= 1)
        write_single(message, events->child);
    else if (is_whole)
        write_several(message, events, json_get(message->tree, "counts"), total);
    append_unnamed_problems(&message->subject, events);
    if (is_whole && !message->subject.failed && !message->text.failed)
        write_json(message, notifier, events, total);
    is_whole = is_whole && message->json.size > 0 && !message->json.failed && list_items(message, notifier, events);
    return is_whole ? STATUS_OK : error_set(err, STATUS_NO_MEMORY, "out of memory for a message");
}

enum status run_message_init(struct run_message *message, const struct attempt *attempt, struct bytes public_url,
                             struct error *err)
{
    size_t prefix = sizeof NOTIFIER_PREFIX - 1;
    bool is_notifier = strncmp(attempt->job_name, NOTIFIER_PREFIX, prefix) == 0;
    *message = (struct run_message){.items = NULL};
    if (attempt->context == NULL)
        return STATUS_OK;
    buffer_init(&message->subject, TEXT_BYTES_MAX);
    buffer_init(&message->text, TEXT_BYTES_MAX);
    buffer_init(&message->json, JSON_BYTES_MAX);
    enum status status = json_parse(attempt->context, attempt->context_size, &message->tree, err);
    if (status == STATUS_OK)
        status = fill(message, attempt, attempt->job_name + (is_notifier ? prefix : 0), public_url, err);
    if (status != STATUS_OK)
        run_message_deinit(message);
    return status == STATUS_OK ? status : error_wrap(err, "the message of this run");
}

void run_message_deinit(struct run_message *message)
{
    free(message->items);
    cJSON_Delete(message->tree);
    buffer_deinit(&message->subject);
    buffer_deinit(&message->text);
    buffer_deinit(&message->json);
    *message = (struct run_message){.items = NULL};
}
