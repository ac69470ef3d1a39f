/* job restore: creates a deleted job again from the audit log, as "Create it again" on the web page does. */
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/create.h"
#include "ctl/manifest/job_match.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

/* The caller frees *ret. */
static int read_deleted(struct invocation *invocation, const char *name, cJSON **ret)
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

    *ret = cJSON_DetachItemFromObjectCaseSensitive(cJSON_GetArrayItem(json_get(log, "entries"), 0), "before");
    if (*ret != NULL)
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

static int run_job_restore(struct invocation *invocation)
{
    const char *name = invocation->arguments.operands[0];
    auto_json cJSON *job = NULL;
    int code = read_deleted(invocation, name, &job);
    if (code == EXIT_CODE_OK)
        code = check_deleted(name, job);
    if (code == EXIT_CODE_OK)
        code = job_fill_secrets(&invocation->arguments, job);
    if (code != EXIT_CODE_OK)
        return code;

    job_strip(job);
    code = create_job(invocation, NULL, job, true);
    if (code != EXIT_CODE_OK)
        return code;

    code = invocation_print(invocation);
    const bool has_hook = json_get_given(job, "hook") != NULL;
    if (has_hook || json_get_given(job, "ping") != NULL)
        complain(NULL, "warning: a restored job has a new %s URL; give it to each sender, because the old URL fails",
                 has_hook ? "hook" : "ping");
    if (cJSON_IsFalse(json_get(job, "enabled")))
        inform("the job is disabled, as it was before; to start it: chronosctl job enable %s",
               json_get_text(job, "name"));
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
