/* job apply --prune: deletes the jobs with a tag that are in no file. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/job/apply.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/terminal.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"

/* --- which jobs --- */

static bool has_tag(const cJSON *job, const char *tag)
{
    const char *equals = strchr(tag, '=');
    const cJSON *member;
    bool found = false;
    cJSON_ArrayForEach(member, json_get(job, "tags")) {
        if (strncmp(member->string, tag, (size_t)(equals - tag)) != 0 || member->string[equals - tag] != '\0')
            continue;
        cJSON *value = cJSON_Duplicate(member, false); /* a file may have a number */
        found = value != NULL && scalar_make_text(value) && cJSON_IsString(value) &&
                strcmp(value->valuestring, equals + 1) == 0;
        cJSON_Delete(value);
    }
    return found;
}

static bool has_all_tags(const struct arguments *arguments, const cJSON *job)
{
    size_t cursor = 0;
    const char *tag;
    while ((tag = arguments_next(arguments, "tag", &cursor)) != NULL)
        if (!has_tag(job, tag))
            return false;
    return true;
}

/* A mistyped tag, or the files of another team, would delete every job with the tag. */
static int check_files(const struct arguments *arguments, const struct manifest *manifest)
{
    size_t jobs = 0, tagged = 0;
    for (size_t i = 0; i < manifest->count; i++) {
        const struct manifest_item *item = &manifest->items[i];
        jobs += item->kind == KIND_JOB;
        tagged += item->kind == KIND_JOB && has_all_tags(arguments, item->json);
    }
    if (jobs == 0)
        return complain_usage("--prune would delete every job with this tag, because the files have no job");
    if (tagged == 0)
        return complain_usage("--prune would delete every job with this tag, because no job in the files has it; is "
                              "--tag %s right? job delete deletes single jobs",
                              arguments_text(arguments, "tag"));
    return EXIT_CODE_OK;
}

/* Removes from `rows` what is in a file, and what does not have the tags, in case that a proxy has cut the query. */
static void keep_pruned(const struct arguments *arguments, const struct manifest *manifest, cJSON *rows)
{
    for (cJSON *job = rows->child, *next; job != NULL; job = next) {
        const char *name = json_get_string(job, "name");
        next = job->next;
        if (name == NULL || json_get_string(job, "id") == NULL || !has_all_tags(arguments, job) ||
            map_get(&manifest->names[KIND_JOB], name, strlen(name)) != NULL)
            cJSON_Delete(cJSON_DetachItemViaPointer(rows, job));
    }
}

/* The list has no such fields, because an older server refuses them. */
static void add_adoption(struct invocation *invocation, cJSON *row)
{
    static const char *const names[] = {"cron_entry", "copies", "watched"};
    cJSON *job = copies_peek_at_job(invocation, json_get_string(row, "id"));
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        cJSON *member = cJSON_DetachItemFromObjectCaseSensitive(job, names[i]);
        if (!cJSON_AddItemToObject(row, names[i], member))
            cJSON_Delete(member);
    }
    cJSON_Delete(job);
}

static int list_pruned(struct invocation *invocation, const struct manifest *manifest, cJSON **ret)
{
    struct buffer path;
    cJSON *answer = NULL;
    int code = job_list_path(invocation, &path);
    query_append(&path, "fields", "id,name,tags,version");
    query_append(&path, "consistent", "true");
    if (code == EXIT_CODE_OK)
        code = rest_list(invocation, path.data, "jobs", 0, &answer);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    *ret = cJSON_DetachItemFromObjectCaseSensitive(answer, "jobs");
    cJSON_Delete(answer);
    keep_pruned(&invocation->arguments, manifest, *ret);
    for (cJSON *row = (*ret)->child, *next; row != NULL; row = next) {
        next = row->next;
        add_adoption(invocation, row);
        if (json_has_true(row, "watched")) /* no file can have it */
            cJSON_Delete(cJSON_DetachItemViaPointer(*ret, row));
    }
    return EXIT_CODE_OK;
}

/* --- the question --- */

static void show_job(struct invocation *invocation, const cJSON *job, const char *what)
{
    const char *name = json_get_string(job, "name");
    if (invocation->format != FORMAT_NAME && invocation->format != FORMAT_TABLE)
        return;
    buffer_append_string(&invocation->out, invocation->format == FORMAT_NAME ? "" : "job \"");
    text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
    if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "\" %s (%s)", what, json_get_string(job, "id"));
    buffer_append_char(&invocation->out, '\n');
}

static bool is_confirmed(int count, const char *server)
{
    return count == 1 ? prompt_confirm("Delete this job on %s, and apply the files?", server)
                      : prompt_confirm("Delete these %d jobs on %s, and apply the files?", count, server);
}

static int ask(const struct invocation *invocation, const cJSON *jobs)
{
    const cJSON *job;
    int count = cJSON_GetArraySize(jobs);
    cJSON_ArrayForEach(job, jobs) {
        complain(NULL, "job \"%s\" is in no file and would be deleted", json_get_string(job, "name"));
        copies_warn_of_lines(job, false);
    }
    if (isatty(STDIN_FILENO) != 1)
        return complain_usage("nothing was changed: without a terminal to ask on, --yes deletes %s",
                              count == 1 ? "this job" : "these jobs");
    if (is_confirmed(count, client_server(invocation->client)))
        return EXIT_CODE_OK;
    complain(NULL, "nothing was changed");
    return EXIT_CODE_REFUSED;
}

int prune_choose(struct invocation *invocation, const struct manifest *manifest, cJSON **ret)
{
    const struct arguments *arguments = &invocation->arguments;
    size_t cursor = 0;
    const char *tag;
    if (!arguments_has(arguments, "tag"))
        return complain_usage("--prune needs --tag KEY=VALUE: it deletes only jobs with this tag");
    while ((tag = arguments_next(arguments, "tag", &cursor)) != NULL)
        if (strchr(tag, '=') == NULL || *tag == '=')
            return complain_usage("--tag %s: write --tag key=value", tag);
    int code = check_files(arguments, manifest);
    if (code == EXIT_CODE_OK)
        code = list_pruned(invocation, manifest, ret);
    if (code != EXIT_CODE_OK)
        return code;
    if ((*ret)->child != NULL && !arguments_switch(arguments, "yes", false) &&
        !arguments_switch(arguments, "dry-run", false))
        code = ask(invocation, *ret);
    if (code != EXIT_CODE_OK)
        cJSON_Delete(*ret);
    return code;
}

/* --- deletion --- */

/* *ret_again: other jobs depend on this one, which may be deleted next. */
static int delete_one(struct invocation *invocation, const cJSON *job, bool last_try, bool *ret_again)
{
    char prefix[MANIFEST_LABEL_SIZE], etag[32];
    struct buffer path;
    struct response response;
    struct error err;
    (void)snprintf(prefix, sizeof prefix, "job \"%.128s\"", json_get_string(job, "name"));
    (void)snprintf(etag, sizeof etag, "\"%" PRId64 "\"", json_get_int(job, "version", 0));
    api_path(&path, "jobs", json_get_string(job, "id"), NULL);
    const struct request request = {.method = "DELETE", .path = path.data, .if_match = etag};
    enum status status = client_call(invocation->client, &request, &response, &err);
    buffer_deinit(&path);
    if (status != STATUS_OK)
        return complain_error(prefix, &err);
    int code = EXIT_CODE_OK;
    *ret_again = response.status == 409 && !last_try;
    if (response.status == 412) {
        complain(prefix, "not deleted, because it was changed in the meantime");
        code = EXIT_CODE_REFUSED;
    } else if (response.status != 404 && !*ret_again && (response.status < 200 || response.status > 299)) {
        code = problem_report(&invocation->arguments, prefix, client_server(invocation->client), &response);
    } else if (!*ret_again) { /* 404: the response to an earlier attempt was lost, or somebody else was faster */
        show_job(invocation, job, "deleted");
        copies_warn_of_lines(job, true);
    }
    response_deinit(&response);
    return code;
}

static int delete_all(struct invocation *invocation, cJSON *rest)
{
    int code = EXIT_CODE_OK;
    for (bool progress = true, last_try = false; rest->child != NULL; last_try = !progress) {
        progress = false;
        for (cJSON *job = rest->child, *next; job != NULL; job = next) {
            bool again = false;
            next = job->next;
            int one = delete_one(invocation, job, last_try, &again);
            if (one == EXIT_CODE_UNREACHABLE)
                return one;
            code = code == EXIT_CODE_OK ? one : code;
            if (again)
                continue;
            progress = true;
            cJSON_Delete(cJSON_DetachItemViaPointer(rest, job));
        }
    }
    return code;
}

static void warn_of_absent_hosts(struct invocation *invocation, const cJSON *jobs)
{
    cJSON *names = cJSON_CreateArray();
    const cJSON *job;
    cJSON_ArrayForEach(job, jobs)
        if (names != NULL)
            (void)cJSON_AddItemToArray(names, cJSON_CreateString(json_get_string(job, "name"))); /* accepts NULL */
    copies_warn_of_deleted(invocation, names);
    cJSON_Delete(names);
}

int prune_delete(struct invocation *invocation, const cJSON *jobs)
{
    const cJSON *job;
    if (arguments_switch(&invocation->arguments, "dry-run", false)) {
        cJSON_ArrayForEach(job, jobs) {
            show_job(invocation, job, "would be deleted");
            copies_warn_of_lines(job, false);
        }
        return EXIT_CODE_OK;
    }
    cJSON *rest = cJSON_Duplicate(jobs, true);
    if (rest == NULL)
        return complain_no_memory();
    int code = delete_all(invocation, rest);
    cJSON_Delete(rest);
    if (code != EXIT_CODE_UNREACHABLE)
        warn_of_absent_hosts(invocation, jobs);
    return code;
}
