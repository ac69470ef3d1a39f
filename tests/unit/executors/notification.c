#include "notification.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "exec/attempt/attempts.h"
#include "lib/base/limits.h"

static void add_event(struct json_writer *w, const char *kind, const char *prefix, int number, const char *error)
{
    char job[64], execution[64];
    (void)snprintf(job, sizeof job, "%s-%d", prefix, number);
    (void)snprintf(execution, sizeof execution, "exec_%s%d", prefix, number);
    json_object_begin(w);
    json_member_string(w, "event", kind);
    json_member_string(w, "job", job);
    json_member_time(w, "at", INT64_C(1798077791000) + number);
    json_member_time(w, "scheduled_time", INT64_C(1798077600000));
    json_member_string(w, "execution", execution);
    json_member_string(w, "status", error != NULL ? "failed" : "success");
    json_member_int(w, "attempts", 3);
    if (error != NULL)
        json_member_string(w, "error", error);
    json_object_end(w);
}

struct run_message notification(int failed, int recovered, const char *error)
{
    struct attempt attempt = {.job_name = "notifier:ops"};
    struct run_message message;
    struct buffer context;
    struct error err;
    buffer_init(&context, 1 << 20);
    struct json_writer w = json_writer_on(&context);
    json_object_begin(&w);
    json_member_int(&w, "total", failed + recovered);
    json_key(&w, "events");
    json_array_begin(&w);
    for (int i = 0; i < failed + recovered && i < EVENTS_LISTED_MAX; i++)
        add_event(&w, i < failed ? "failed" : "recovered", i < failed ? "job" : "good", i, i < failed ? error : NULL);
    json_array_end(&w);
    json_key(&w, "counts");
    json_object_begin(&w);
    json_member_int(&w, "failed", failed);
    json_member_int(&w, "recovered", recovered);
    json_object_end(&w);
    json_object_end(&w);
    attempt.context = context.data;
    attempt.context_size = context.size;
    if (run_message_init(&message, &attempt, (struct bytes){"", 0}, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    buffer_deinit(&context);
    return message;
}

void job_tell(struct job *job, const struct run_message *message)
{
    job->name = "notifier:ops";
    job->context = message->items;
    job->n_context = message->count;
}
