#include "ctl/commands/job/create.h"

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/flag_advice.h"
#include "ctl/commands/job/secret_urls.h"
#include "ctl/commands/job/view.h"
#include "ctl/commands/locks.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

static void write_schedule_request(const cJSON *job, struct buffer *out)
{
    /* The id decides which values H picks. */
    static const char *const fields[][2] = {
        {"schedule", "schedule"}, {"timezone", "timezone"}, {"day_match", "day_match"}, {"id", "job"}};

    buffer_append_string(out, "{\"count\":0");
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        const cJSON *value = json_get_given(job, fields[i][0]);
        if (value == NULL)
            continue;
        buffer_appendf(out, ",\"%s\":", fields[i][1]);
        json_print(out, value);
    }
    buffer_append_char(out, '}');
}

/* NULL: the schedule needs no words, or the request has failed. */
static cJSON *describe_schedule(struct invocation *invocation, const cJSON *job)
{
    if (invocation->format != FORMAT_TABLE || json_has_string(job, "schedule", "@manually"))
        return NULL;

    auto_buffer struct buffer body = {.limit = JOB_DOCUMENT_MAX};
    write_schedule_request(job, &body);
    if (body.failed != STATUS_OK)
        return NULL;

    const struct request request = {.method = "POST", .path = "/api/v1/schedules/validate", .body = body.data};
    return rest_try(invocation, &request);
}

int show_job_with_schedule(struct invocation *invocation, const cJSON *job, const char *what, const cJSON *overview)
{
    if (invocation->format != FORMAT_TABLE)
        return show_job_done(invocation, job, what);

    auto_json cJSON *schedule = describe_schedule(invocation, job);
    job_view_change(invocation, job, what, json_get_string(schedule, "description"), overview, SHOWS_PING_URL);
    return EXIT_CODE_OK;
}

int create_job(struct invocation *invocation, const char *prefix, const cJSON *job, bool is_alone)
{
    const bool dry_run = arguments_switch(&invocation->arguments, "dry-run", false);
    const struct request request = {.method = "POST",
                                    .path = dry_run ? "/api/v1/jobs?dry_run=true" : "/api/v1/jobs",
                                    .repeatable = dry_run,
                                    .once = !dry_run,
                                    .names_machine = true};
    auto_json cJSON *created = NULL;
    int code = send_job(invocation, prefix, &request, job, &created, NULL);
    if (code != EXIT_CODE_OK)
        return code;

    const bool is_from_file = prefix != NULL;
    if (is_from_file)
        show_advice(prefix, json_get(created, "warnings"));
    else
        show_warnings_as_flags(NULL, created);
    warn_of_user_flag(invocation, prefix, created);
    locks_warn_of_typos(invocation, created);

    auto_json cJSON *overview = NULL;
    if (!dry_run && invocation->format == FORMAT_TABLE)
        overview = rest_peek(invocation, "jobs", json_get_text(created, "name"), "?overview=true&consistent=true");
    if (!is_alone && json_get(overview, "home") != NULL)
        complain(prefix, "runs on %s", json_get_text(overview, "placement_description"));
    const char *what = dry_run ? "is valid and would be created" : "created";
    if (invocation->arguments.command == &command_job_restore)
        what = dry_run ? "would be restored" : "restored";
    code = show_job_with_schedule(invocation, created, what, is_alone ? overview : NULL);
    if (is_alone)
        job_view_check_start(invocation, created);
    return code;
}
