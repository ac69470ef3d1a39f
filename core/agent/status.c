#include "agent/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/control.h"
#include "agent/exit.h"
#include "agent/identity.h"
#include "agent/journal.h"
#include "agent/settings.h"
#include "agent/sockets.h"
#include "agent/takeover/output_users.h"
#include "agent/text.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/crontab/entry.h"

enum { CLOCK_SKEW_SHOWN_MS = 5000 };

#define LINES_ARE_NOT_PAUSED "The pause does not apply to the crontab lines: they keep running until you stop cron."

static int64_t number(const cJSON *object, const char *key)
{
    return cJSON_IsNumber(json_get(object, key)) ? (int64_t)json_get(object, key)->valuedouble : 0;
}

static const char *in_seconds(int64_t ms, char out[DURATION_TEXT_SIZE])
{
    duration_format(ms < 1000 ? 1000 : ms / 1000 * 1000, out);
    return out;
}

static void print_link(const cJSON *answer)
{
    char time[DURATION_TEXT_SIZE];
    const char *name = json_get_text(answer, "name"), *since = json_get_text(answer, "since");
    if (json_get(answer, "node") != NULL)
        (void)printf("%s is connected to %s (%s) since %.19sZ.\n", name, json_get_text(answer, "node"),
                     json_get_text(answer, "address"), since);
    else if (json_get(answer, "message") != NULL)
        (void)printf("%s has no link since %.19sZ.\n  %s\n", name, since, json_get_text(answer, "message"));
    else
        (void)printf("%s is connecting.\n", name);
    if (json_get(answer, "next_try_ms") != NULL)
        (void)printf("The agent tries again in %s.\n", in_seconds(number(answer, "next_try_ms"), time));
    int64_t ahead_ms = number(answer, "clock_ahead_ms");
    if (llabs(ahead_ms) >= CLOCK_SKEW_SHOWN_MS)
        (void)printf("This host's clock was %s %s the cluster's when it connected; check NTP. %s\n",
                     in_seconds(llabs(ahead_ms), time), ahead_ms > 0 ? "ahead of" : "behind",
                     json_get(answer, "autonomous") != NULL ? "Autonomous jobs follow the host's clock."
                                                            : "Runs still start on time.");
}

static void print_names(const char *label, const cJSON *names)
{
    const cJSON *name;
    (void)printf("%s:%s", label, cJSON_GetArraySize(names) == 0 ? " none" : "");
    cJSON_ArrayForEach(name, names)
        (void)printf("%s %s", name != names->child ? "," : "", cJSON_IsString(name) ? name->valuestring : "");
    (void)putchar('\n');
}

static void print_run(const cJSON *run)
{
    const char *status = json_get_text(run, "status");
    char job[JOURNAL_JOB_SIZE];
    TEXT_COPY(job, json_get_text(run, "job"));
    text_make_printable(job);
    (void)printf("%.19sZ  %-31s  %-9s  %s", json_get_text(run, "started_at"), json_get_text(run, "id"), status, job);
    if (number(run, "attempt") > 1)
        (void)printf(", attempt %d", (int)number(run, "attempt"));
    if (number(run, "exit_code") > 0)
        (void)printf(", exit code %d", (int)number(run, "exit_code"));
    if (json_get(run, "error") != NULL)
        (void)printf(", %s", json_get_text(run, "error"));
    (void)puts(json_has_true(run, "reported") || strcmp(status, "running") == 0 ? "" : ", not reported yet");
}

static void print_copy(const cJSON *copy)
{
    char name[JOURNAL_JOB_SIZE], message[ERROR_MESSAGE_SIZE];
    const char *next = json_get_text(copy, "next_due_at");
    TEXT_COPY(name, json_get_text(copy, "name"));
    TEXT_COPY(message, json_get_text(copy, "message"));
    text_make_printable(name);
    text_make_printable(message);
    (void)printf("%-19.19s%c  %-10s  %7d  %7lld  %s%s%s\n", next[0] != '\0' ? next : "-", next[0] != '\0' ? 'Z' : ' ',
                 json_get_text(copy, "stage"), (int)number(copy, "running"), (long long)number(copy, "backlog"), name,
                 message[0] != '\0' ? ": " : "", message);
}

static void print_copies(const cJSON *autonomous)
{
    const cJSON *copy, *copies = json_get(autonomous, "jobs");
    const int hidden = (int)number(autonomous, "count") - cJSON_GetArraySize(copies);
    (void)printf("Autonomous jobs: %d. Due times that are not reported yet: %lld.\n", (int)number(autonomous, "count"),
                 (long long)number(autonomous, "backlog"));
    if (json_get(autonomous, "problem") != NULL)
        (void)printf("None of them starts: %s.\n", json_get_text(autonomous, "problem"));
    (void)printf("\n%-20s  %-10s  %7s  %7s  %s\n", "NEXT", "STAGE", "RUNNING", "BACKLOG", "JOB");
    cJSON_ArrayForEach(copy, copies)
        print_copy(copy);
    if (hidden > 0)
        (void)printf("... and %d more\n", hidden);
}

static void print_cron(const cJSON *cron)
{
    const int count = (int)number(cron, "lines");
    const cJSON *file;
    if (json_has_string(cron, "runner", "none"))
        (void)puts("Cron is stopped, so no crontab line runs.");
    else if (json_has_string(cron, "runner", "agent"))
        (void)printf("The agent runs %d crontab line%s in place of cron.\n", count, count == 1 ? "" : "s");
    else if (json_get(cron, "cron_until") != NULL)
        (void)puts("The real cron runs the hour that the clock repeats. The agent takes over after it.");
    else if (json_get(cron, "cause") == NULL)
        (void)puts("The real cron runs. The agent takes over soon, or after five healthy minutes if it has failed.");
    if (number(cron, "stand_in") > 0)
        (void)printf("The real cron does not run. Process %d has its name, and starts it if the agent fails.\n",
                     (int)number(cron, "stand_in"));
    if (json_get(cron, "cause") != NULL)
        (void)printf("The agent takes no minute from cron: %s.\n", json_get_text(cron, "message"));
    cJSON_ArrayForEach(file, json_get(cron, "ignored"))
        (void)printf("%s.\n", cJSON_IsString(file) ? file->valuestring : "");
}

static void print_lines(const cJSON *cron)
{
    const cJSON *line, *lines = json_get(cron, "list");
    if (cJSON_GetArraySize(lines) == 0)
        return;

    (void)printf("\n%-8s  %-8s  %-17s  %-10s  %s\n", "LINE", "STATUS", "DUE", "USER", "COMMAND");
    cJSON_ArrayForEach(line, lines) {
        char row[ERROR_MESSAGE_SIZE];
        const char *id = json_get_text(line, "id");
        (void)snprintf(row, sizeof row, "%-8.8s  %-8s  %-16.16sZ  %-10s  %s",
                       id + strnlen(id, strlen(CRON_ENTRY_PREFIX)), json_get_text(line, "status"),
                       json_get_text(line, "due_at"), json_get_text(line, "user"), json_get_text(line, "command"));
        text_make_printable(row);
        (void)puts(row);
    }

    if (number(cron, "unlisted") > 0)
        (void)printf("... and %d more\n", (int)number(cron, "unlisted"));
    (void)puts(
        "`chronos agent output LINE` shows the last failure, and `chronos agent run-line LINE` runs a line now.");
}

static void print_answer(const cJSON *answer)
{
    const cJSON *run, *runs = json_get(answer, "runs");
    print_link(answer);
    if (json_has_true(answer, "paused"))
        (void)puts("The host is paused, so no run starts. `chronos agent resume` ends that.");
    if (json_has_true(answer, "paused") && json_get(answer, "cron") != NULL)
        (void)puts(LINES_ARE_NOT_PAUSED);
    if (json_get(answer, "reload_error") != NULL)
        (void)printf("The last reload failed, so the previous settings apply, also after a restart.\n  %s\n",
                     json_get_text(answer, "reload_error"));
    if (json_get(answer, "cron") != NULL)
        print_cron(json_get(answer, "cron"));
    print_names("Users", json_get(answer, "users"));
    print_names("Executors", json_get(answer, "executors"));
    if (cJSON_GetArraySize(json_get(answer, "units")) > 0)
        print_names("Units", json_get(answer, "units"));
    if (json_has_true(answer, "allow_crontab_users"))
        (void)puts("Jobs may also run as each user who has a crontab, except root.");
    if (json_get(answer, "autonomous") != NULL)
        print_copies(json_get(answer, "autonomous"));
    else if (cJSON_GetArraySize(runs) == 0 && json_get(answer, "cron") == NULL)
        (void)puts("No runs yet.");
    if (cJSON_GetArraySize(runs) > 0)
        (void)printf("\n%-20s  %-31s  %-9s  %s\n", "STARTED", "RUN", "STATUS", "JOB");
    cJSON_ArrayForEach(run, runs)
        print_run(run);
    print_lines(json_get(answer, "cron"));
}

static void print_json(const cJSON *answer)
{
    struct buffer out;
    buffer_init(&out, SETTINGS_SIZE_MAX);
    json_print(&out, answer);
    (void)puts(out.failed ? "{}" : out.data);
    buffer_deinit(&out);
}

/* Returns the exit code; `err` has the words. */
static int find_why_stopped(const struct paths *paths, struct error *err)
{
    struct identity identity;
    struct settings settings;
    if (identity_load(paths->identity, &identity, err) != STATUS_OK ||
        (settings_load(paths->settings, &settings, err) != STATUS_OK &&
         !settings_load_last_good(paths->good_settings, &settings)))
        return AGENT_EXIT_CONFIG;
    (void)error_set(err, STATUS_NOT_FOUND, "the agent of %s is not running; start it with `%s%s`", identity.name,
                    paths->is_default ? "systemctl start chronos-agent" : "chronos agent run --data-dir ",
                    paths->is_default ? "" : paths->data);
    return AGENT_EXIT_NOT_RUNNING;
}

static int print_stopped(const struct paths *paths, bool as_json)
{
    struct error err;
    int code = find_why_stopped(paths, &err);
    cJSON *answer = as_json ? cJSON_CreateObject() : NULL;
    if (answer != NULL) {
        (void)cJSON_AddStringToObject(answer, "state", "stopped");
        (void)cJSON_AddStringToObject(answer, "message", err.message);
        print_json(answer);
    } else {
        (void)puts(err.message);
    }
    cJSON_Delete(answer);
    return code;
}

int status_main(const struct paths *paths, bool as_json)
{
    struct error err;
    cJSON *answer;
    enum status status = control_ask(paths, CONTROL_STATUS, &answer, &err);
    if (status == STATUS_NOT_FOUND)
        return print_stopped(paths, as_json);
    if (status != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);
    (as_json ? print_json : print_answer)(answer);
    struct settings settings;
    if (!as_json && settings_load_last_good(paths->good_settings, &settings))
        output_users_warn(&settings);
    const char *state = json_get_text(answer, "state");
    int code = strcmp(state, "connected") == 0 ? AGENT_EXIT_OK
               : strcmp(state, "refused") == 0 ? AGENT_EXIT_REFUSED
                                               : AGENT_EXIT_UNREACHABLE;
    cJSON_Delete(answer);
    return code;
}

int reload_main(const struct paths *paths)
{
    struct error err;
    cJSON *answer;
    const enum status status = control_ask(paths, CONTROL_RELOAD, &answer, &err);
    if (status == STATUS_NOT_FOUND)
        return print_stopped(paths, false);
    if (status != STATUS_OK)
        return complain(AGENT_EXIT_FAILED, "%s", err.message);
    struct settings settings;
    const char *mistake = json_get_string(answer, "reload_error");
    if (mistake == NULL && settings_load(paths->settings, &settings, &err) != STATUS_OK)
        mistake = err.message; /* a keeper of 0.3.0 only logs it */
    if (mistake == NULL)
        output_users_warn(&settings);
    const int code =
        mistake != NULL ? complain(AGENT_EXIT_CONFIG, "%s; the previous settings stay in use", mistake) : AGENT_EXIT_OK;
    cJSON_Delete(answer);
    return code;
}

static enum status pause_stopped(const struct paths *paths, bool is_paused, struct error *err)
{
    static struct journal journal;
    struct identity identity;
    int lock = -1;
    if (identity_load(paths->identity, &identity, err) != STATUS_OK || paths_lock(paths, &lock, err) != STATUS_OK)
        return err->code;
    enum status status = journal_open(paths->journal, &journal, err);
    if (status == STATUS_OK)
        status = journal_set_paused(&journal, is_paused, err);
    journal_close(&journal);
    fd_close(&lock);
    return status;
}

int pause_main(const struct paths *paths, bool is_paused)
{
    struct error err;
    cJSON *answer = NULL;
    enum status status = control_ask(paths, is_paused ? CONTROL_PAUSE : CONTROL_RESUME, &answer, &err);
    if (status == STATUS_NOT_FOUND)
        status = pause_stopped(paths, is_paused, &err);
    else if (json_get(answer, "error") != NULL)
        status = error_set(&err, STATUS_IO, "%s", json_get_text(answer, "error"));
    int running = (int)number(answer, "running");
    bool is_stopped = answer == NULL;
    cJSON_Delete(answer);
    if (status != STATUS_OK)
        return complain(status == STATUS_NOT_FOUND ? AGENT_EXIT_CONFIG : AGENT_EXIT_FAILED, "%s", err.message);
    (void)fputs(is_paused ? "Paused: no run starts until `chronos agent resume`." : "Resumed.", stdout);
    if (is_paused && running > 0)
        (void)printf(" %d running command%s.", running, running == 1 ? " continues" : "s continue");
    (void)puts(is_stopped ? " The agent is not running." : "");
    if (is_paused && access(paths->replace_cron, F_OK) == 0)
        (void)puts(LINES_ARE_NOT_PAUSED);
    return AGENT_EXIT_OK;
}
