/* job restore: creates a deleted job again from the audit log, as "Create it again" on the web page does. */
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/create.h"
#include "ctl/commands/resources.h"
#include "ctl/manifest/job_match.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

/* Reads the entry of the audit log. The caller frees *ret. */
static int read_deletion(struct invocation *invocation, const char *name, cJSON **ret)
{
    /* After this consistent read, the node also knows a deletion that another node has just accepted. */
    auto_json cJSON *present = rest_peek(invocation, "jobs", name, "?consistent=true");
    if (present != NULL) {
        complain(
            NULL,
            "job \"%s\" already exists, so there is nothing to restore; to undo its last edit: chronosctl job rollback %s",
            name, name);
        return EXIT_CODE_REFUSED;
    }

    auto_buffer struct buffer path = {.data = NULL};
    auto_json cJSON *log = NULL;
    api_path(&path, "audit", NULL, "?action=job.delete");
    query_append(&path, "job", name);
    const int code = rest_list(invocation, path.data, "entries", 1, &log);
    if (code == EXIT_CODE_REFUSED)
        complain(NULL, "job restore needs the audit log, which only an administrator may read");
    if (code != EXIT_CODE_OK)
        return code;

    *ret = cJSON_DetachItemFromArray(json_get(log, "entries"), 0);
    if (json_get(*ret, "before") != NULL)
        return EXIT_CODE_OK;
    complain(NULL, "the audit log has no deleted job \"%s\"; see chronosctl audit list --action job.delete", name);
    return EXIT_CODE_NOT_FOUND;
}

/* The log has only the size and the digest of a large value. NULL: the job is complete. */
static const char *find_missing_field(const cJSON *job)
{
    const cJSON *field;
    cJSON_ArrayForEach(field, job)
        if (json_get_string(field, "sha256") != NULL && cJSON_IsNumber(json_get(field, "bytes")))
            return field->string;
    return json_get_string(job, "name") == NULL ? "settings" : NULL;
}

static int check_deleted(const char *name, const cJSON *job)
{
    if (job_is_of_crontab(job)) {
        complain(NULL,
                 "job \"%s\" was adopted from a crontab line or watched one, so a new job could do the work twice; "
                 "to find the line: chronosctl cron list",
                 name);
        return EXIT_CODE_REFUSED;
    }

    const char *missing = find_missing_field(job);
    if (missing == NULL)
        return EXIT_CODE_OK;
    complain(NULL,
             "the audit log lacks the %s of job \"%s\", because it keeps no large values; use an export: "
             "chronosctl job import -f FILE --on-conflict skip",
             missing, name);
    return EXIT_CODE_REFUSED;
}

/* A pause ends at the moment when its last job is deleted, and keeps the name of that job. */
static bool was_ended_by(const cJSON *pause, const cJSON *deletion)
{
    const cJSON *name = json_get(json_get(deletion, "before"), "name");
    if (!cJSON_Compare(cJSON_GetArrayItem(json_get(pause, "jobs"), 0), name, true))
        return false;

    int64_t ended_ms, deleted_ms;
    if (!json_get_time(pause, "until", &ended_ms) || !json_get_time(deletion, "at", &deleted_ms))
        return false;
    return ended_ms >= deleted_ms;
}

/* The reason for the pause may still hold, so the job must not start unasked. */
static int disable_if_paused(struct invocation *invocation, cJSON *deletion, bool *ret_was_paused)
{
    auto_json cJSON *list = NULL;
    const int code = resource_get_list(invocation, KIND_PAUSE, &list);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *pause;
    *ret_was_paused = false;
    cJSON_ArrayForEach(pause, json_get(list, "pauses"))
        *ret_was_paused |= was_ended_by(pause, deletion);
    if (!*ret_was_paused)
        return EXIT_CODE_OK;

    cJSON *job = json_get(deletion, "before");
    cJSON_DeleteItemFromObjectCaseSensitive(job, "enabled");
    return cJSON_AddFalseToObject(job, "enabled") != NULL ? EXIT_CODE_OK : complain_no_memory();
}

static int run_job_restore(struct invocation *invocation)
{
    const char *name = invocation->arguments.operands[0];
    auto_json cJSON *deletion = NULL;
    int code = read_deletion(invocation, name, &deletion);
    cJSON *job = json_get(deletion, "before");
    bool was_paused = false;
    if (code == EXIT_CODE_OK)
        code = check_deleted(name, job);
    if (code == EXIT_CODE_OK)
        code = job_fill_secrets(&invocation->arguments, job);
    if (code == EXIT_CODE_OK)
        code = disable_if_paused(invocation, deletion, &was_paused);
    if (code != EXIT_CODE_OK)
        return code;

    job_strip(job);
    code = create_job(invocation, NULL, job, true);
    if (code != EXIT_CODE_OK)
        return code;

    code = invocation_print(invocation);
    const bool has_hook = json_get_given(job, "hook") != NULL;
    if (has_hook || json_get_given(job, "ping") != NULL)
        warn_user(NULL, "a restored job has a new %s URL; give it to each sender, because the old URL fails",
                  has_hook ? "hook" : "ping");
    inform("a restored job has none of its earlier runs, versions or pauses");
    if (cJSON_IsFalse(json_get(job, "enabled")))
        inform("the job is disabled, %s; to start it: chronosctl job enable %s",
               was_paused ? "because it had a pause" : "as it was before", json_get_text(job, "name"));
    return code;
}

static const struct flag restore_flags[] = {
    {"env", 0, FLAG_LIST, "KEY=VALUE", "value of a masked environment variable; repeatable"},
    {"header", 0, FLAG_LIST, "'NAME: VALUE'", "value of a masked HTTP header; repeatable"},
    {"webhook", 0, FLAG_TEXT, "URL", "the URL, if it is masked"},
    {"config", 0, FLAG_TEXT, "JSON", "other masked options of the executor"},
    DRY_RUN_FLAG,
    END_OF_FLAGS,
};

const struct command command_job_restore = {
    .group = "job",
    .name = "restore",
    .operands = "NAME",
    .operands_min = 1,
    .operands_max = 1,
    .flags = restore_flags,
    .run = run_job_restore,
    .summary = "Create a deleted job again, from the audit log",
    .examples = "chronosctl job restore nightly\n",
    .details = "Only an administrator may do this. The new job has the last settings of the deleted job, but not its\n"
               "id, runs, versions, pauses, or ping or hook URL. The audit log masks secrets: give their values with\n"
               "flags. A job that was adopted from a crontab line, or that watched one, cannot be restored.\n",
};
