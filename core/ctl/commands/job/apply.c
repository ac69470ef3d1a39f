/* job apply: files describe jobs, and calendars, locks, variables and notifiers for them; creates or replaces those
 * that differ and leaves all others alone. */
#include "ctl/commands/job/apply.h"

#include <stdio.h>
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/open_runs.h"
#include "ctl/manifest/batch.h"
#include "ctl/manifest/job_match.h"
#include "ctl/manifest/send.h"
#include "ctl/terminal/show.h"
#include "lib/base/json_get.h"

enum { APPLY_TRIES = 2 }; /* if somebody else edits the job in between, compare once more */

struct applying {
    const struct manifest *manifest;
    struct manifest_item *item;
    const char *name;
    bool dry_run;
    cJSON *plan;   /* NULL: print the result */
    bool *is_full; /* set if max_jobs of its team refuses a job */
};

static struct item_request request_of(const struct applying *applying, struct request request, bool dry_run)
{
    return (struct item_request){
        .manifest = applying->manifest, .item = applying->item, .request = request, .dry_run = dry_run};
}

/* `present` NULL: the item is new. `is_cut`: `wanted` lacks references. */
static int plan(const struct applying *applying, cJSON *present, cJSON *wanted, bool is_cut)
{
    if ((!is_cut || manifest_restore_references(applying->item, wanted)) &&
        plan_add(applying->plan, applying->item, present, wanted))
        return EXIT_CODE_OK;
    return complain_no_memory();
}

static int read_answer(struct invocation *invocation, const struct applying *applying, struct response *response,
                       cJSON **ret)
{
    static const char mark[] = " and max_jobs is ";
    const char *label = applying->item->label;
    if (response->status >= 200 && response->status <= 299)
        return rest_parse(invocation, label, response, ret);
    if (response->status == 403 && response->body.size > 0 &&
        memmem(response->body.data, response->body.size, mark, sizeof mark - 1) != NULL)
        *applying->is_full = true;
    return problem_report(&invocation->arguments, label, client_server(invocation->client), response);
}

/* Jobs are created by POST, which is sent once; the rest by PUT. */
static int create(struct invocation *invocation, const struct applying *applying, const char *path)
{
    struct manifest_item *item = applying->item;
    bool is_job = item->kind == KIND_JOB, is_cut = false;
    cJSON *answer = NULL;
    const struct request request = {.method = is_job ? "POST" : "PUT",
                                    .path = is_job ? "/api/v1/jobs" : path,
                                    .repeatable = applying->dry_run,
                                    .once = is_job && !applying->dry_run};
    const struct item_request what = request_of(applying, request, applying->dry_run);
    struct response response;
    struct error err;
    if (manifest_send(invocation, &what, &response, &is_cut, &err) != STATUS_OK)
        return complain_error(item->label, &err);
    int code = read_answer(invocation, applying, &response, &answer);
    item->is_refused = response.status == 400 || response.status == 422;
    response_deinit(&response);
    if (code != EXIT_CODE_OK)
        return code;
    item->is_new = true;
    item->is_coming = applying->dry_run;
    manifest_drop_warnings(applying->manifest, json_get(answer, "warnings"));
    show_warnings(item->label, json_get(answer, "warnings"));
    code = applying->plan != NULL
               ? plan(applying, NULL, answer, is_cut)
               : show_item_done(invocation, item->kind, answer, applying->dry_run ? "would be created" : "created");
    cJSON_Delete(answer);
    return code;
}

/* *ret_again: somebody else has changed the job in the meantime, and one attempt is left. */
static int replace(struct invocation *invocation, const struct applying *applying, const char *path, const char *etag,
                   bool last_try, bool *ret_again)
{
    struct response response;
    struct error err;
    cJSON *answer;
    const struct request request = {.method = "PUT", .path = path, .if_match = etag[0] != '\0' ? etag : NULL};
    const struct item_request what = request_of(applying, request, false);
    if (manifest_send(invocation, &what, &response, NULL, &err) != STATUS_OK)
        return complain_error(applying->item->label, &err);
    int code = EXIT_CODE_OK;
    *ret_again = response.status == 412 && !last_try;
    if (*ret_again) {
        response_deinit(&response);
        return EXIT_CODE_OK;
    }
    if (response.status < 200 || response.status > 299)
        code =
            problem_report(&invocation->arguments, applying->item->label, client_server(invocation->client), &response);
    else
        code = rest_parse(invocation, applying->item->label, &response, &answer);
    bool moved = strcmp(response.etag, etag) != 0;
    bool done = code == EXIT_CODE_OK;
    response_deinit(&response);
    if (!done)
        return code;
    show_warnings(applying->item->label, json_get(answer, "warnings"));
    code = show_item_done(invocation, applying->item->kind, answer, moved || etag[0] == '\0' ? "updated" : "unchanged");
    if (moved)
        open_runs_tell_of_change(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* A pipeline must not look as if such a job were running. */
static void warn_of_failed(const struct manifest_item *item, const cJSON *job)
{
    const char *reason = json_get_string(job, "disabled_reason");
    if (reason != NULL && (strcmp(reason, "failures") == 0 || strcmp(reason, "quarantined") == 0) &&
        !cJSON_IsFalse(json_get(item->json, "enabled")))
        complain(item->label, "warning: the job stays disabled (%s); enable it to start it again", reason);
}

static int replace_if_different(struct invocation *invocation, const struct applying *applying, const char *path,
                                cJSON *present, const char *etag, bool last_try, bool *ret_again)
{
    char same_as[128] = "";
    bool is_cut = false;
    cJSON *wanted = NULL, *shown = cJSON_Duplicate(present, true);
    const struct item_request trial = request_of(applying, (struct request){.method = "PUT", .path = path}, true);
    int code = shown != NULL ? manifest_send_json(invocation, &trial, &wanted, same_as, &is_cut) : EXIT_CODE_REFUSED;
    if (code != EXIT_CODE_OK) {
        cJSON_Delete(shown);
        return code;
    }
    /* The comparison must not see them. */
    cJSON *warnings = cJSON_DetachItemFromObjectCaseSensitive(wanted, "warnings");
    manifest_drop_warnings(applying->manifest, warnings);
    bool same =
        !is_cut && ((same_as[0] != '\0' && strcmp(same_as, etag) == 0) ||
                    (applying->item->kind != KIND_VARIABLE && job_is_equal(wanted, present) &&
                     !job_gives_secret(applying->item->json, wanted))); /* the server compares secret variables */
    applying->item->is_changing = !same && applying->dry_run;
    if (applying->item->is_changing)
        show_warnings(applying->item->label, warnings);
    else if (same)
        warn_of_failed(applying->item, shown);
    cJSON_Delete(warnings);
    if (applying->plan != NULL)
        code = same ? EXIT_CODE_OK : plan(applying, present, wanted, is_cut);
    else if (same || applying->dry_run)
        code = show_item_done(invocation, applying->item->kind, shown, same ? "unchanged" : "would be updated");
    else
        code = replace(invocation, applying, path, etag, last_try, ret_again);
    cJSON_Delete(wanted);
    cJSON_Delete(shown);
    return code;
}

static int apply_try(struct invocation *invocation, const struct applying *applying, bool last_try, bool *ret_again)
{
    struct buffer path;
    struct response response;
    struct error err;
    cJSON *present;
    char etag[sizeof response.etag];
    api_path(&path, kinds[applying->item->kind].list, applying->name, NULL);
    int code = EXIT_CODE_OK;
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &err) !=
        STATUS_OK) {
        buffer_deinit(&path);
        return complain_error(applying->item->label, &err);
    }
    memcpy(etag, response.etag, sizeof etag);
    if (response.status == 404 && response.is_problem)
        code = create(invocation, applying, path.data);
    else if (response.status < 200 || response.status > 299)
        code =
            problem_report(&invocation->arguments, applying->item->label, client_server(invocation->client), &response);
    else if ((code = rest_parse(invocation, applying->item->label, &response, &present)) == EXIT_CODE_OK) {
        code = replace_if_different(invocation, applying, path.data, present, etag, last_try, ret_again);
        cJSON_Delete(present);
    }
    response_deinit(&response);
    buffer_deinit(&path);
    return code;
}

static int apply_item(struct invocation *invocation, const struct manifest *manifest, struct manifest_item *item,
                      cJSON *plan, bool *is_full)
{
    struct applying applying = {.manifest = manifest,
                                .item = item,
                                .name = json_get_string(item->json, "name"),
                                .dry_run = plan != NULL || arguments_switch(&invocation->arguments, "dry-run", false),
                                .plan = plan,
                                .is_full = is_full};
    int code = EXIT_CODE_OK;
    bool again = true;
    if (applying.name != NULL &&
        strchr(applying.name, '/') != NULL) { /* the server would refuse the path, not the name */
        complain(item->label, "name: \"/\" is not allowed; use letters, digits%s",
                 item->kind == KIND_VARIABLE ? " and \"_\"" : ", \".\", \"_\" and \"-\"");
        return EXIT_CODE_REFUSED;
    }
    if (manifest_leave_out(manifest, item))
        return EXIT_CODE_REFUSED;
    for (int i = 1; i <= APPLY_TRIES && again && code == EXIT_CODE_OK; i++) {
        again = false;
        code = apply_try(invocation, &applying, i == APPLY_TRIES, &again);
    }
    return code;
}

static struct batch *begin_batches(struct invocation *invocation, const struct manifest *manifest, const cJSON *plan)
{
    static const char *const for_text[] = {"name",      "id",         "next_run",        "ping_url",
                                           "placement", "autonomous", "disabled_reason", NULL};
    const bool is_whole = plan == NULL && (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML);
    const struct batch_options options = {
        .on_conflict = "replace",
        .dry_run = plan != NULL || arguments_switch(&invocation->arguments, "dry-run", false),
        .shows_jobs = true,
        .members = is_whole ? NULL : for_text};
    return batch_new(invocation, manifest, &options);
}

/* Prints what a batch has done with the job. False: the job needs requests of its own. */
static bool show_batched(struct invocation *invocation, const struct manifest *manifest, struct manifest_item *item,
                         struct batch_result result, const cJSON *plan, int *ret_code)
{
    static const char *const words[2][BATCH_SKIPPED] = {{"", "created", "updated", "unchanged"},
                                                        {"", "would be created", "would be updated", "unchanged"}};
    const bool dry_run = arguments_switch(&invocation->arguments, "dry-run", false);
    cJSON *job = json_get(result.line, "job");
    cJSON *warnings = json_get(result.line, "warnings");
    if (job == NULL || result.outcome == BATCH_SKIPPED || (plan != NULL && result.outcome != BATCH_UNCHANGED))
        return false;
    item->is_new = result.outcome == BATCH_CREATED;
    item->is_coming = dry_run && item->is_new;
    item->is_changing = dry_run && result.outcome == BATCH_REPLACED;
    manifest_drop_warnings(manifest, warnings);
    manifest_drop_warnings(manifest, json_get(job, "warnings"));
    show_warnings(item->label, warnings);
    if (result.outcome == BATCH_UNCHANGED)
        warn_of_failed(item, job);
    *ret_code = plan != NULL ? EXIT_CODE_OK : show_item_done(invocation, KIND_JOB, job, words[dry_run][result.outcome]);
    if (result.outcome == BATCH_REPLACED && !dry_run)
        open_runs_tell_of_change(invocation, job);
    return true;
}

static int apply_items(struct invocation *invocation, struct manifest *manifest, cJSON *plan, bool *is_full)
{
    int code = manifest_sort_for_server(invocation, manifest);
    if (code != EXIT_CODE_OK)
        return code;
    struct batch *batch = begin_batches(invocation, manifest, plan);
    for (size_t i = 0; i < manifest->count && code != EXIT_CODE_UNREACHABLE; i++) {
        int one = EXIT_CODE_OK;
        if (!show_batched(invocation, manifest, &manifest->items[i], batch_take(batch, i), plan, &one))
            one = apply_item(invocation, manifest, &manifest->items[i], plan, is_full);
        code = one == EXIT_CODE_UNREACHABLE || code == EXIT_CODE_OK ? one : code;
        if (batch_has(batch, i + 1) && code != EXIT_CODE_UNREACHABLE)
            continue;
        int printed = invocation_print(invocation); /* shows the result at once, even if a later job takes long */
        code = code == EXIT_CODE_OK ? printed : code;
    }
    batch_free(batch);
    return code;
}

int apply_manifest(struct invocation *invocation, struct manifest *manifest, cJSON *plan)
{
    bool is_full = false;
    const int code = apply_items(invocation, manifest, plan, &is_full);
    if (code != EXIT_CODE_UNREACHABLE)
        renames_warn(invocation, manifest, NULL);
    return code;
}

/* The user decides, because the server may refuse the new jobs for another reason once the old ones are gone. */
static void explain_kept(const cJSON *jobs, bool is_full)
{
    const cJSON *job;
    complain(NULL, "no job was deleted, because not every job of the files could be applied");
    if (!is_full)
        return;
    cJSON_ArrayForEach(job, jobs)
        complain(NULL, "job \"%s\" is in no file and stays beside the new jobs", json_get_string(job, "name"));
    complain(NULL, "these jobs count for max_jobs: delete them with chronosctl job delete JOB..., then apply again");
}

/* The list of jobs to delete is made first, so that a "no" changes nothing. */
static int apply_and_prune(struct invocation *invocation, struct manifest *manifest)
{
    cJSON *jobs;
    int code = prune_choose(invocation, manifest, &jobs);
    if (code != EXIT_CODE_OK)
        return code;
    bool is_full = false;
    code = apply_items(invocation, manifest, NULL, &is_full);
    if (code == EXIT_CODE_OK)
        renames_warn(invocation, manifest, jobs);
    if (code == EXIT_CODE_OK)
        code = prune_delete(invocation, jobs);
    else if (jobs->child != NULL)
        explain_kept(jobs, is_full);
    cJSON_Delete(jobs);
    return code;
}

static int run_job_apply(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    struct manifest manifest;
    arguments_take_operands(arguments, "file");
    bool prunes = arguments_switch(arguments, "prune", false);
    if (!arguments_has(arguments, "file"))
        return complain_usage("job apply needs -f FILE (-f - for standard input)");
    if (!prunes && (arguments_has(arguments, "tag") || arguments_has(arguments, "yes")))
        return complain_usage("--%s has no meaning without --prune", arguments_has(arguments, "tag") ? "tag" : "yes");
    int code = read_manifest(invocation, KIND_JOB, true, &manifest);
    if (code != EXIT_CODE_OK)
        return code;
    code = prunes ? apply_and_prune(invocation, &manifest) : apply_manifest(invocation, &manifest, NULL);
    manifest_deinit(&manifest);
    return code;
}

static const struct flag apply_flags[] = {
    JOB_FILES_FLAG,
    {"dry-run", 0, FLAG_SWITCH, NULL, "print what would be done, change nothing"},
    {"prune", 0, FLAG_SWITCH, NULL, "delete the jobs with the tag of --tag that are in no file; asks first"},
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "with --prune: only jobs with this tag; repeatable, all must match"},
    {"yes", 0, FLAG_SWITCH, NULL, "with --prune: delete without asking"},
    END_OF_FLAGS,
};

const struct command command_job_apply = {
    .group = "job",
    .name = "apply",
    .operands = "-f FILE...",
    .operands_max = ARGUMENTS_MAX,
    .flags = apply_flags,
    .run = run_job_apply,
    .summary = "Create or replace jobs from files, by name",
    .details =
        "Prints for each job whether it was created, updated or unchanged. Fields that are missing in a file get their\n"
        "defaults. Jobs that are in no file stay as they are, except with --prune. A file may also have calendars, locks,\n"
        "variables and notifiers:\n"
        "  calendars: [{name: holidays, days: [12-25]}]\n"
        "  jobs: [{name: nightly, schedule: \"0 2 * * *\", command: make report, exclude: [holidays]}]\n"
        "\n"
        "Examples:\n"
        "  chronosctl job apply -f jobs.yaml\n"
        "  chronosctl job apply -f jobs.yaml --prune --tag team=backend --dry-run\n"
        "  chronosctl job get nightly -o yaml | sed s/02:00/03:00/ | chronosctl job apply -f -\n",
};
