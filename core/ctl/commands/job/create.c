#include "ctl/commands/job/create.h"

#include "ctl/client/rest.h"
#include "ctl/commands/job/flag_advice.h"
#include "ctl/commands/job/secret_urls.h"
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

void show_schedule_in_words(struct invocation *invocation, const char *prefix, const cJSON *job)
{
    if (invocation->format != FORMAT_TABLE || json_has_string(job, "schedule", "@manually"))
        return;

    auto_buffer struct buffer body = {.limit = JOB_DOCUMENT_MAX};
    write_schedule_request(job, &body);
    if (body.failed != STATUS_OK)
        return;

    const struct request request = {.method = "POST", .path = "/api/v1/schedules/validate", .body = body.data};
    struct response response;
    struct error ignored;
    if (client_call(invocation->client, &request, &response, &ignored) != STATUS_OK)
        return;
    auto_json cJSON *result = cJSON_ParseWithLength(response.body.data, response.body.size);
    response_deinit(&response);

    const char *words = json_get_string(result, "description");
    if (words != NULL)
        complain(prefix, "schedule: %s (%s)", words, json_get_text(job, "timezone"));
}

void show_job_summary(struct invocation *invocation, const cJSON *job)
{
    if (invocation->format != FORMAT_TABLE || arguments_switch(&invocation->arguments, "dry-run", false))
        return;

    auto_buffer struct buffer path = {.data = NULL};
    api_path(&path, "jobs", json_get_text(job, "name"), "?overview=true&consistent=true");
    struct response response;
    struct error ignored;
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &ignored) !=
        STATUS_OK)
        return;
    auto_json cJSON *overview = cJSON_ParseWithLength(response.body.data, response.body.size);
    response_deinit(&response);

    const cJSON *sentence;
    cJSON_ArrayForEach(sentence, json_get(overview, "summary"))
        if (cJSON_IsString(sentence))
            complain(NULL, "summary: %s", sentence->valuestring);
    if (json_get_string(overview, "sandbox_summary") != NULL)
        complain(NULL, "summary: %s", json_get_string(overview, "sandbox_summary"));
}

int create_job(struct invocation *invocation, const char *prefix, const cJSON *job)
{
    const bool dry_run = arguments_switch(&invocation->arguments, "dry-run", false);
    const struct request request = {.method = "POST",
                                    .path = dry_run ? "/api/v1/jobs?dry_run=true" : "/api/v1/jobs",
                                    .repeatable = dry_run,
                                    .once = !dry_run};
    auto_json cJSON *created = NULL;
    const int code = send_job(invocation, prefix, &request, job, &created, NULL);
    if (code != EXIT_CODE_OK)
        return code;

    const bool is_from_file = prefix != NULL;
    if (is_from_file)
        show_warnings(prefix, json_get(created, "warnings"));
    else
        show_warnings_as_flags(created);
    locks_warn_of_typos(invocation, created);
    show_schedule_in_words(invocation, prefix, created);
    if (!is_from_file)
        show_job_summary(invocation, created);
    return show_job_done_with_urls(invocation, created, dry_run ? "is valid and would be created" : "created",
                                   SHOWS_PING_URL);
}
