/* Decides what an import does with each job. */
#include "ctl/commands/job/import.h"

#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/manifest/job_match.h"
#include "ctl/manifest/send.h"
#include "ctl/terminal/show.h"
#include "lib/base/json_get.h"

enum { MASKED_TEXT_MAX = 64 * 1024 };

static bool has_masks(struct import *import, const struct manifest_item *job, const cJSON *present)
{
    struct buffer places;
    buffer_init(&places, MASKED_TEXT_MAX);
    bool found = job_append_masked(&places, job->json, present) > 0;
    if (found) {
        import_clear_progress(import);
        complain(
            job->label,
            "%s: \"********\" hides a secret that is not stored here; write its value, ${env:NAME} or ${file:/path}",
            places.size > 0 ? places.data : "?");
    }
    buffer_deinit(&places);
    return found;
}

struct trial {
    cJSON *wanted;     /* the document that the server would store; NULL: it refuses the job, and that was reported */
    char same_as[128]; /* the job's ETag if nothing would change */
    bool is_cut;       /* see manifest_send */
};

/* Asks the server whether it accepts the job; if not, the job's fate is FATE_FAIL. */
static int try_out(struct import *import, size_t at, const char *method, const char *path, struct trial *ret)
{
    const struct item_request what = {.manifest = &import->manifest,
                                      .item = &import->manifest.items[at],
                                      .request = {.method = method, .path = path, .repeatable = true},
                                      .dry_run = true,
                                      .is_restored = true};
    *ret = (struct trial){.wanted = NULL};
    import_clear_progress(import);
    int code = manifest_leave_out(&import->manifest, &import->manifest.items[at])
                   ? EXIT_CODE_REFUSED
                   : manifest_send_json(import->invocation, &what, &ret->wanted, ret->same_as, &ret->is_cut);
    if (code != EXIT_CODE_OK)
        import->items[at].fate = FATE_FAIL;
    else
        import_note_ping_url(&import->items[at], what.item, ret->wanted);
    return code == EXIT_CODE_UNREACHABLE ? code : EXIT_CODE_OK;
}

/* Prints the warnings of a job once, although it may be judged several times. */
static void warn_once(struct import *import, size_t at, cJSON *warnings)
{
    struct import_item *item = &import->items[at];
    manifest_drop_warnings(&import->manifest, warnings);
    if (item->was_warned || cJSON_GetArraySize(warnings) == 0 ||
        (item->fate != FATE_CREATE && item->fate != FATE_REPLACE))
        return;
    item->was_warned = true;
    import_clear_progress(import);
    show_warnings(import->manifest.items[at].label, warnings);
}

static int judge_absent(struct import *import, size_t at, const char *path)
{
    const struct manifest_item *job = &import->manifest.items[at];
    struct import_item *item = &import->items[at];
    struct trial trial;
    item->has_ping_url = false;
    item->fate = FATE_FAIL;
    if (has_masks(import, job, NULL))
        return EXIT_CODE_OK;
    item->fate = FATE_CREATE;
    bool is_job = job->kind == KIND_JOB;
    int code = try_out(import, at, is_job ? "POST" : "PUT", is_job ? "/api/v1/jobs" : path, &trial);
    import->manifest.items[at].is_refused = item->fate == FATE_FAIL;
    warn_once(import, at, json_get(trial.wanted, "warnings"));
    cJSON_Delete(trial.wanted);
    return code;
}

static enum import_fate judge_same(struct import *import, size_t at, const struct trial *trial, cJSON *present)
{
    const struct manifest_item *job = &import->manifest.items[at];
    cJSON *wanted = trial->wanted;
    /* The server, which knows the secrets, says that nothing changes. */
    bool same = trial->same_as[0] != '\0' && strcmp(trial->same_as, import->items[at].etag) == 0;
    bool hidden = json_has_true(wanted, "secrets_differ");
    bool equal = job_is_equal(wanted, present) && !trial->is_cut;
    bool secret = !same && (job->kind == KIND_VARIABLE || job_gives_secret(job->json, wanted));
    if (equal && (!secret || import->items[at].was_sent))
        return import->items[at].was_sent ? FATE_CREATE : FATE_UNCHANGED; /* this import created it */
    if (import->on_conflict == ON_CONFLICT_REPLACE)
        return FATE_REPLACE;
    import_clear_progress(import);
    complain(job->label, "exists already%s; --on-conflict skip leaves it as it is, replace overwrites it",
             hidden  ? ", and its secrets differ"
             : equal ? ", and its secrets may differ"
                     : " and is different");
    return FATE_FAIL;
}

static bool is_as_shown(const struct manifest_item *item, cJSON *present)
{
    cJSON *copy = cJSON_Duplicate(item->json, true);
    const bool is_equal = copy != NULL && job_is_equal(copy, present);
    cJSON_Delete(copy);
    return is_equal;
}

static int judge_present(struct import *import, size_t at, const char *path, cJSON *present)
{
    const struct manifest_item *job = &import->manifest.items[at];
    struct import_item *item = &import->items[at];
    struct trial trial;
    item->has_ping_url = !item->was_sent && cJSON_HasObjectItem(present, "ping_url");
    item->fate = FATE_SKIP;
    if (import->on_conflict == ON_CONFLICT_SKIP && !item->was_sent)
        return EXIT_CODE_OK;
    item->fate = FATE_UNCHANGED;
    if (job->kind != KIND_JOB && job->kind != KIND_VARIABLE && !item->was_sent && is_as_shown(job, present))
        return EXIT_CODE_OK; /* a token for some jobs exports these, and may not write them */
    item->fate = FATE_FAIL;
    if (has_masks(import, job, present))
        return EXIT_CODE_OK;
    item->fate = FATE_REPLACE;
    int code = try_out(import, at, "PUT", path, &trial);
    /* The comparison must not see them. */
    cJSON *warnings = cJSON_DetachItemFromObjectCaseSensitive(trial.wanted, "warnings");
    if (trial.wanted != NULL)
        item->fate = judge_same(import, at, &trial, present);
    item->is_there = item->was_sent && item->fate == FATE_CREATE;
    warn_once(import, at, warnings);
    cJSON_Delete(warnings);
    cJSON_Delete(trial.wanted);
    return code;
}

static bool has_any_mask(const struct manifest_item *job)
{
    struct buffer places;
    buffer_init(&places, MASKED_TEXT_MAX);
    const bool found = job_append_masked(&places, job->json, NULL) > 0;
    buffer_deinit(&places);
    return found;
}

bool import_judge_batched(struct import *import, size_t at, struct batch_result result)
{
    static const enum import_fate fates[] = {[BATCH_CREATED] = FATE_CREATE,
                                             [BATCH_REPLACED] = FATE_REPLACE,
                                             [BATCH_UNCHANGED] = FATE_UNCHANGED,
                                             [BATCH_SKIPPED] = FATE_SKIP};
    const struct manifest_item *job = &import->manifest.items[at];
    const bool is_written = result.outcome == BATCH_CREATED || result.outcome == BATCH_REPLACED;
    if (result.outcome == BATCH_NONE || (is_written && has_any_mask(job)))
        return false;
    if (result.outcome == BATCH_REPLACED &&
        (import->on_conflict != ON_CONFLICT_REPLACE || cJSON_HasObjectItem(job->json, "ping")))
        return false; /* the message, or the news about its ping_url, need the stored job */
    import->items[at].fate = fates[result.outcome];
    if (result.outcome == BATCH_CREATED)
        import_note_ping_url(&import->items[at], job, json_get(result.line, "job"));
    warn_once(import, at, json_get(result.line, "warnings"));
    return true;
}

int import_judge(struct import *import, size_t at)
{
    const struct manifest_item *job = &import->manifest.items[at];
    struct invocation *invocation = import->invocation;
    struct buffer path, look;
    struct response response = {.status = 0};
    struct error err;
    cJSON *present;
    int code = EXIT_CODE_OK;
    api_path(&path, kinds[job->kind].list, json_get_string(job->json, "name"), NULL);
    buffer_init(&look, PATH_BYTES_MAX);
    buffer_append_string(&look, path.data);
    query_append(&look, "consistent", "true");
    import->items[at].fate = FATE_FAIL;
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = look.data}, &response, &err) !=
        STATUS_OK) {
        import_clear_progress(import);
        code = complain_error(job->label, &err);
        import->items[at].fate = code == EXIT_CODE_UNREACHABLE ? FATE_NOT_DONE : FATE_FAIL;
        code = code == EXIT_CODE_UNREACHABLE ? code : EXIT_CODE_OK;
    } else if (response.status == 404 && response.is_problem) {
        code = judge_absent(import, at, path.data);
    } else if (response.status < 200 || response.status > 299) {
        import_clear_progress(import);
        (void)problem_report(&invocation->arguments, job->label, client_server(invocation->client), &response);
    } else if (rest_parse(invocation, job->label, &response, &present) == EXIT_CODE_OK) {
        memcpy(import->items[at].etag, response.etag, sizeof response.etag);
        code = judge_present(import, at, path.data, present);
        cJSON_Delete(present);
    }
    response_deinit(&response);
    buffer_deinit(&look);
    buffer_deinit(&path);
    return code;
}
