/* job hosts and host jobs. */
#include "ctl/commands/host/copies.h"

#include <inttypes.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/name_ranges.h"
#include "lib/base/json_get.h"
#include "state/hosts/match.h"

enum { CELL_WIDTH_MAX = 70 };

/* --- for other commands --- */

void copies_append_counts(const cJSON *counts, struct buffer *out)
{
    const int64_t lagging = json_get_int(counts, "lagging", 0), handovers = json_get_int(counts, "handovers", 0);
    const cJSON *stage;
    cJSON_ArrayForEach(stage, json_get(counts, "stages"))
        if (stage->valueint > 0)
            buffer_appendf(out, "%s%d %s", out->size > 0 ? ", " : "", stage->valueint, stage->string);
    if (out->size == 0)
        buffer_append_string(out, "none");
    if (lagging > 0)
        buffer_appendf(out, "; %" PRId64 " %s", lagging, lagging == 1 ? "lags" : "lag");
    if (handovers > 0)
        buffer_appendf(out, "; %" PRId64 " %s for a handover", handovers, handovers == 1 ? "job waits" : "jobs wait");
}

void copies_append_handover(const cJSON *handover, struct buffer *out)
{
    const cJSON *names = json_get(handover, "hosts");
    const int64_t more = json_get_int(handover, "count", 0) - cJSON_GetArraySize(names);
    buffer_append_string(out, "waits for ");
    name_ranges_fold(names, out);
    if (more > 0)
        buffer_appendf(out, " and %" PRId64 " more", more);
    buffer_append_string(
        out, " to answer or to end a run; job update --force ends the wait, and a due time may then run twice");
}

static void warn_of_hosts(const cJSON *copies, const char *job)
{
    cJSON *names = cJSON_CreateArray();
    const cJSON *copy;
    struct buffer text;
    cJSON_ArrayForEach(copy, copies)
        if (names != NULL && (json_has_string(copy, "job_name", job) || json_has_string(copy, "job_id", job)))
            (void)cJSON_AddItemToArray(names, cJSON_CreateString(json_get_string(copy, "host"))); /* accepts NULL */
    buffer_init(&text, CELL_TEXT_MAX);
    if (cJSON_GetArraySize(names) > 0)
        name_ranges_fold(names, &text);
    if (text.size > 0)
        warn_user(job, "offline hosts continue to run the job until they are back: %s", text.data);
    buffer_deinit(&text);
    cJSON_Delete(names);
}

void copies_warn_of_lines(const cJSON *job, bool is_deleted)
{
    const int64_t hosts = json_get_int(json_get(job, "copies"), "all", 0);
    if (json_get_string(job, "cron_entry") == NULL || json_has_true(job, "watched") || hosts == 0)
        return;
    complain(json_get_string(job, "name"),
             "warning: its line %s back to cron on %" PRId64 " %s, and cron runs it again; %s",
             is_deleted ? "goes" : "would go", hosts, hosts == 1 ? "host" : "hosts",
             is_deleted ? "to stop it, remove the line, or adopt it again and use job disable"
                        : "job disable or job delete --keep-cron-line stops it");
}

cJSON *copies_peek_at_job(struct invocation *invocation, const char *reference)
{
    struct buffer path;
    struct response response;
    struct error ignored; /* the next request reports it */
    cJSON *job = NULL;
    api_path(&path, "jobs", reference, NULL);
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &ignored) ==
        STATUS_OK) {
        job = cJSON_ParseWithLength(response.body.data, response.body.size);
        response_deinit(&response);
    }
    buffer_deinit(&path);
    return job;
}

void copies_warn_of_deleted(struct invocation *invocation, const cJSON *jobs)
{
    const struct request request = {.method = "GET", .path = "/api/v1/host-jobs?stage=dropping&absent=true&limit=1000"};
    struct response response;
    struct error ignored; /* the jobs are deleted */
    const cJSON *job;
    if (cJSON_GetArraySize(jobs) == 0 || client_call(invocation->client, &request, &response, &ignored) != STATUS_OK)
        return;
    cJSON *answer = cJSON_ParseWithLength(response.body.data, response.body.size);
    cJSON_ArrayForEach(job, jobs)
        warn_of_hosts(json_get(answer, "copies"), job->valuestring);
    cJSON_Delete(answer);
    response_deinit(&response);
}

int copies_force_handover(struct invocation *invocation, const char *reference, cJSON **ret)
{
    struct buffer path;
    api_path(&path, "jobs", reference, "/handover");
    const struct request request = {
        .method = "POST", .path = path.data, .body = "{\"force\": true}", .repeatable = true};
    const int code = rest_json(invocation, NULL, &request, ret, NULL);
    buffer_deinit(&path);
    return code;
}

/* --- lists --- */

/* Reads the copies at `path`, filtered by the flags --stage, --unknown and --lagging. */
static int read_copies(struct invocation *invocation, struct buffer *path, struct row_list *copies)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool is_unknown = arguments_switch(arguments, "unknown", false);
    if (is_unknown && arguments_has(arguments, "stage"))
        return complain_usage("--unknown and --stage exclude each other");
    if (is_unknown || arguments_has(arguments, "stage"))
        query_append(path, "stage", is_unknown ? "unknown,newer" : arguments_text(arguments, "stage"));
    if (arguments_switch(arguments, "lagging", false))
        query_append(path, "lagging", "true");
    return row_list_read(invocation, path->data, arguments_number(arguments, "limit", 0), copies);
}

static void cell_job(struct cell *cell)
{
    const char *name = json_get_string(cell->object, "job_name");
    buffer_append_string(cell->text, name != NULL ? name : json_get_text(cell->object, "job_id"));
}

static void cell_lags(struct cell *cell)
{
    cell_yes_no(cell);
    if (json_has_true(cell->object, cell->member))
        cell->style = CELL_BUSY;
}

static int show_copies(struct invocation *invocation, struct row_list *copies, bool has_job)
{
    static const struct column columns[] = {
        {"HOST", .member = "host"},
        {"STATUS", .member = "host_status", .write = cell_status},
        {"JOB", .write = cell_job, .shown = SHOWN_IF_WANTED},
        {"STAGE", .member = "stage", .write = cell_status},
        {"VERSION", .member = "version", .write = cell_positive},
        {"LAGS", .member = "lags", .write = cell_lags},
        {"REPORTED", .member = "last_reported", .write = cell_time},
        {"DETAIL", .member = "detail"},
        END_OF_COLUMNS,
    };
    const struct layout layout = {.columns = columns, .cell_width_max = CELL_WIDTH_MAX, .wants_optional = has_job};
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, copies, has_job ? "job_name" : "host");
    return listing_show_list(invocation, layout, copies);
}

static int list_and_show(struct invocation *invocation, struct buffer *path, bool has_job)
{
    auto_row_list struct row_list copies = {.member = "copies"};
    int code = read_copies(invocation, path, &copies);
    if (code == EXIT_CODE_OK)
        code = show_copies(invocation, &copies, has_job);
    buffer_deinit(path);
    return code;
}

static int run_host_jobs(struct invocation *invocation)
{
    struct buffer path;
    api_path(&path, "host-jobs", NULL, NULL);
    if (invocation->arguments.operand_count > 0)
        query_append(&path, "host", invocation->arguments.operands[0]);
    return list_and_show(invocation, &path, true);
}

/* --- one copy --- */

static void cell_range_status(struct cell *cell)
{
    if (json_get_string(cell->object, cell->member) != NULL)
        cell_status(cell);
    else
        buffer_appendf(cell->text, "%" PRId64 " failed, %" PRId64 " skipped", json_get_int(cell->object, "failed", 0),
                       json_get_int(cell->object, "skipped", 0));
}

static int show_ranges(struct invocation *invocation, const cJSON *copy)
{
    static const struct column columns[] = {
        {"FIRST", .member = "first"},
        {"LAST", .member = "last"},
        {"DUE TIMES", .member = "count", .write = cell_count},
        {"STATUS", .member = "status", .write = cell_range_status},
        {"REASON", .member = "reason"},
        END_OF_COLUMNS,
    };
    const cJSON *member, *ranges = json_get(copy, "ranges");
    cJSON_ArrayForEach(member, copy)
        if (member != ranges)
            append_member(invocation, member);
    if (cJSON_GetArraySize(ranges) == 0)
        return EXIT_CODE_OK;
    buffer_append_char(&invocation->out, '\n');
    return listing_show(invocation, (struct layout){.columns = columns}, ranges);
}

static int get_copy(struct invocation *invocation, struct buffer *path, const char *host)
{
    cJSON *copy = NULL;
    int code = EXIT_CODE_OK;
    buffer_appendf(path, "/%s", host);
    if (!host_name_is_valid(host))
        code = complain_usage("--host takes the name of one host");
    else
        code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path->data}, &copy, NULL);
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", host);
    else if (code == EXIT_CODE_OK)
        code = invocation->format == FORMAT_TABLE ? show_ranges(invocation, copy) : invocation_show(invocation, copy);
    cJSON_Delete(copy);
    buffer_deinit(path);
    return code;
}

static int run_job_hosts(struct invocation *invocation)
{
    const char *host = arguments_text(&invocation->arguments, "host");
    char reference[REFERENCE_SIZE];
    struct buffer path;
    const int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, "/hosts");
    return host != NULL ? get_copy(invocation, &path, host) : list_and_show(invocation, &path, false);
}

/* --- flags and help --- */

/* clang-format off */
#define COPY_FLAGS \
    {"stage", 0, FLAG_TEXT, "STAGES", "only copies at one of these stages, such as failed,stood_down"}, \
    {"lagging", 0, FLAG_SWITCH, NULL, "only hosts that have not confirmed the newest change"}, \
    {"limit", 0, FLAG_NUMBER, "N", "show at most N copies (default: all)"}, \
    WIDE_FLAG
/* clang-format on */

static const struct flag job_hosts_flags[] = {
    {"host", 0, FLAG_TEXT, "HOST", "show the copy of this host, and the results that it has reported"},
    COPY_FLAGS,
    END_OF_FLAGS,
};

const struct command command_job_hosts = {
    .group = "job",
    .name = "hosts",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = job_hosts_flags,
    .run = run_job_hosts,
    .summary = "List the hosts that have a copy of an autonomous job",
    .examples = "chronosctl job hosts rotate --lagging\n"
                "chronosctl job hosts rotate --host web-7\n",
    .details = "A host lags until it has confirmed the newest change of the job, its calendars, variables or pauses.\n",
};

static const struct flag host_jobs_flags[] = {
    {"unknown", 0, FLAG_SWITCH, NULL, "only jobs that the cluster does not know, or knows in an older form"},
    COPY_FLAGS,
    END_OF_FLAGS,
};

const struct command command_host_jobs = {
    .group = "host",
    .name = "jobs",
    .operands = "[HOST]",
    .operands_max = 1,
    .flags = host_jobs_flags,
    .run = run_host_jobs,
    .summary = "List the autonomous jobs of one host, or of all",
    .examples = "chronosctl host jobs web-7\n"
                "chronosctl host jobs --unknown\n",
};
