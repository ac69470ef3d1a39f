/* A node of 0.3.0 has no list of problems. Its overview has jobs, notifiers, deadlines and lost hosts instead. */
#include <inttypes.h>

#include "ctl/commands/problem/problems.h"
#include "ctl/terminal/name_ranges.h"
#include "lib/base/json_get.h"

enum { TEXT_MAX = 64 * 1024 };

struct words {
    struct buffer subject, cause, command;
};

static void describe_loss(const cJSON *loss, struct words *words)
{
    const int64_t more = json_get_int(loss, "count", 0) - cJSON_GetArraySize(json_get(loss, "hosts"));
    name_ranges_fold(json_get(loss, "hosts"), &words->subject);
    if (more > 0)
        buffer_appendf(&words->subject, " and %" PRId64 " more", more);
    buffer_append_string(&words->cause, "lost");
    buffer_append_string(&words->command, "chronosctl host list --status lost");
}

static void describe_job(const cJSON *item, struct words *words)
{
    const char *reason = json_get_string(json_get(item, "health"), "reason");
    buffer_append_string(&words->subject, json_get_text(item, "job_name"));
    buffer_append_string(&words->cause, reason != NULL ? reason : json_get_text(item, "kind"));
    buffer_appendf(&words->command, "chronosctl job get %s", json_get_text(item, "job_name"));
}

static void describe_notifier(const cJSON *notifier, struct words *words)
{
    buffer_appendf(&words->subject, "notifier %s", json_get_text(notifier, "name"));
    buffer_appendf(&words->cause, "can't deliver: %s", json_get_text(json_get(notifier, "health"), "reason"));
    buffer_appendf(&words->command, "chronosctl notifier test %s", json_get_text(notifier, "name"));
}

static void describe_deadline(const cJSON *deadline, struct words *words)
{
    if (json_get_string(deadline, "completed_at") != NULL)
        return;
    buffer_append_string(&words->subject, json_get_text(deadline, "job_name"));
    buffer_appendf(&words->cause, "its deadline of %s %s", json_get_text(deadline, "at"),
                   json_has_string(deadline, "state", "missed") ? "was missed" : "is at risk");
    if (json_get_string(deadline, "cause") != NULL)
        buffer_appendf(&words->cause, ": %s", json_get_text(deadline, "cause"));
    buffer_appendf(&words->command, "chronosctl round get %s", json_get_text(deadline, "round"));
}

/* An item that gets no subject is no problem. */
static void add_problem(const cJSON *item, void (*describe)(const cJSON *item, struct words *words), cJSON *problems)
{
    struct words words;
    buffer_init(&words.subject, TEXT_MAX);
    buffer_init(&words.cause, TEXT_MAX);
    buffer_init(&words.command, TEXT_MAX);
    describe(item, &words);
    cJSON *problem = words.subject.size > 0 ? cJSON_CreateObject() : NULL;
    if (cJSON_AddItemToArray(problems, problem)) { /* without memory, members are missing */
        (void)cJSON_AddStringToObject(problem, "job_name", json_get_string(item, "job_name"));
        (void)cJSON_AddStringToObject(problem, "subject", words.subject.data);
        (void)cJSON_AddStringToObject(problem, "cause", words.cause.data);
        (void)cJSON_AddStringToObject(problem, "since", json_get_string(item, "since"));
        (void)cJSON_AddStringToObject(problem, "output", json_get_string(item, "last_error"));
        (void)cJSON_AddStringToObject(problem, "command", words.command.data);
    }
    buffer_deinit(&words.subject);
    buffer_deinit(&words.cause);
    buffer_deinit(&words.command);
}

cJSON *problems_of_old_node(const cJSON *attention)
{
    static const struct {
        const char *member;
        void (*describe)(const cJSON *item, struct words *words);
    } lists[] = {{"lost_hosts", describe_loss},
                 {"attention", describe_job},
                 {"notifiers", describe_notifier},
                 {"deadlines", describe_deadline}};
    const int64_t unlisted = json_get_int(json_get(attention, "counts"), "attention", 0) -
                             cJSON_GetArraySize(json_get(attention, "attention"));
    cJSON *page = cJSON_CreateObject(), *problems = cJSON_AddArrayToObject(page, "problems");
    const cJSON *item;
    for (size_t i = 0; i < sizeof lists / sizeof *lists && problems != NULL; i++)
        cJSON_ArrayForEach(item, json_get(attention, lists[i].member))
            add_problem(item, lists[i].describe, problems);
    const int64_t total = cJSON_GetArraySize(problems) + (unlisted > 0 ? unlisted : 0);
    if (problems != NULL && cJSON_AddNumberToObject(page, "total", (double)total) != NULL)
        return page;
    cJSON_Delete(page);
    return NULL;
}
