/* job import: restores a backup. Checks every job before it changes the first one. Leaves jobs alone that exist
 * unchanged, so that an interrupted import can be repeated. */
#include "ctl/commands/job/import.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/manifest/send.h"
#include "ctl/terminal/repeats.h"
#include "ctl/terminal/show.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum {
    IMPORT_TRIES = 3, /* attempts after edits by others, and after unknown outcomes */
};

/* --- progress --- */

static void show_progress(struct import *import, const char *what, size_t at)
{
    import->progress.what = what;
    progress_show(&import->progress, at);
}

void import_clear_progress(struct import *import)
{
    progress_clear(&import->progress);
}

/* --- changes --- */

void import_note_ping_url(struct import_item *item, const struct manifest_item *job, const cJSON *stored)
{
    const char *url = item->has_ping_url ? NULL : job_file_new_ping_url(stored, json_get_string(job->json, "ping_url"));
    free(item->new_ping_url);
    item->new_ping_url = url != NULL ? strdup(url) : NULL;
    /* A dry run shows only a ping_url that is kept. */
    item->gets_ping_url =
        url != NULL || (cJSON_HasObjectItem(stored, "ping") && !cJSON_HasObjectItem(stored, "ping_url"));
}

/* True if the job must be checked again. 409: the name was taken in the meantime, or by this very request, whose
 * response was lost. 412: edited. 404: deleted. 504: unknown outcome. */
static bool is_open(const struct response *response)
{
    return response->is_problem &&
           (response->status == 409 || response->status == 412 || response->status == 404 || response->status == 504);
}

static void note_ping_url(struct import_item *item, const struct manifest_item *job, const struct response *response)
{
    struct error ignored; /* the job is stored, and the result of the dry run stays */
    cJSON *answer = NULL;
    if (json_get(job->json, "ping") != NULL &&
        json_parse(response->body.data, response->body.size, &answer, &ignored) == STATUS_OK)
        import_note_ping_url(item, job, answer);
    cJSON_Delete(answer);
}

/* Sends one request. *ret_again: check the job again. */
static int send(struct import *import, size_t at, bool last_try, bool *ret_again)
{
    const struct manifest_item *job = &import->manifest.items[at];
    struct import_item *item = &import->items[at];
    struct invocation *invocation = import->invocation;
    struct response response;
    struct error err;
    struct buffer path;
    bool creates = item->fate == FATE_CREATE, posts = creates && job->kind == KIND_JOB;
    int code = EXIT_CODE_OK;
    api_path(&path, kinds[job->kind].list, posts ? NULL : json_get_string(job->json, "name"), NULL);
    const struct request request = {.method = posts ? "POST" : "PUT",
                                    .path = path.data,
                                    .if_match = creates || item->etag[0] == '\0' ? NULL : item->etag,
                                    .repeatable = true};
    const struct item_request what = {
        .manifest = &import->manifest, .item = job, .request = request, .is_restored = true};
    enum status status = manifest_send(invocation, &what, &response, NULL, &err);
    item->was_sent = creates;
    *ret_again = false;
    if (status != STATUS_OK) {
        import_clear_progress(import);
        item->fate = FATE_FAIL;
        code = complain_error(job->label, &err) == EXIT_CODE_UNREACHABLE ? EXIT_CODE_UNREACHABLE : EXIT_CODE_OK;
    } else if (is_open(&response) && !last_try) {
        *ret_again = true;
    } else if (response.status < 200 || response.status > 299) {
        import_clear_progress(import);
        item->fate = FATE_FAIL;
        (void)problem_report(&invocation->arguments, job->label, client_server(invocation->client), &response);
    } else {
        note_ping_url(item, job, &response);
    }
    if (status == STATUS_OK)
        response_deinit(&response);
    buffer_deinit(&path);
    return code;
}

/* Creates, replaces or skips a job according to its fate, unless a batch has done that. */
static int carry_out(struct import *import, size_t at, struct batch_result batched)
{
    struct import_item *item = &import->items[at];
    int code = EXIT_CODE_OK;
    bool again = batched.outcome == BATCH_NONE;
    if (batched.outcome == BATCH_CREATED || batched.outcome == BATCH_REPLACED) {
        item->fate = batched.outcome == BATCH_CREATED ? FATE_CREATE : FATE_REPLACE;
        import_note_ping_url(item, &import->manifest.items[at], json_get(batched.line, "job"));
    } else if (batched.outcome == BATCH_UNCHANGED) {
        item->fate = FATE_UNCHANGED;
    }
    item->was_sent = batched.is_unknown && item->fate == FATE_CREATE;
    for (int i = 1; i <= IMPORT_TRIES && again && code == EXIT_CODE_OK; i++) {
        again = false;
        if (i > 1 || batched.is_unknown)
            code = import_judge(import, at);
        if (code == EXIT_CODE_OK && !item->is_there && (item->fate == FATE_CREATE || item->fate == FATE_REPLACE))
            code = send(import, at, i == IMPORT_TRIES, &again);
    }
    return code;
}

static bool any_failed(const struct import *import)
{
    for (size_t i = 0; i < import->manifest.count; i++)
        if (import->items[i].fate == FATE_FAIL)
            return true;
    return false;
}

/* The first item goes alone: its consistent read makes the server's state current for the batches. */
static int check_all(struct import *import)
{
    const struct batch_options options = {.on_conflict = import->on_conflict == ON_CONFLICT_SKIP ? "skip" : "replace",
                                          .dry_run = true,
                                          .is_restored = true};
    struct batch *batch = batch_new(import->invocation, &import->manifest, &options);
    int code = EXIT_CODE_OK;
    repeats_begin();
    for (size_t i = 0; i < import->manifest.count && code == EXIT_CODE_OK; i++) {
        show_progress(import, "checking", i);
        if (i == 0 || !import_judge_batched(import, i, batch_take(batch, i)))
            code = import_judge(import, i);
        import->manifest.items[i].is_coming = import->items[i].fate == FATE_CREATE;
        import->manifest.items[i].is_changing = import->items[i].fate == FATE_REPLACE;
    }
    import_clear_progress(import);
    repeats_end();
    batch_free(batch);
    return code;
}

static bool is_to_write(const void *arg, size_t at)
{
    const struct import *import = arg;
    return import->items[at].fate == FATE_CREATE || import->items[at].fate == FATE_REPLACE;
}

static int write_all(struct import *import)
{
    const struct batch_options options = {
        .on_conflict = import->on_conflict == ON_CONFLICT_REPLACE ? "replace" : "fail",
        .is_restored = true,
        .wants = is_to_write,
        .arg = import};
    struct batch *batch = batch_new(import->invocation, &import->manifest, &options);
    size_t count = import->manifest.count, done = 0;
    int code = EXIT_CODE_OK;
    for (; done < count && code == EXIT_CODE_OK; done++) {
        show_progress(import, "importing", done);
        code = carry_out(import, done, batch_take(batch, done));
        import->manifest.items[done].is_coming = import->manifest.items[done].is_changing = false;
        import_show_item(import, done, code == EXIT_CODE_OK && batch_has(batch, done + 1));
    }
    import_clear_progress(import);
    for (; done < count; done++)
        import->items[done].fate = FATE_NOT_DONE;
    batch_free(batch);
    return code;
}

/* Runs both passes; returns an exit code. */
static int import_all(struct import *import)
{
    int code = manifest_sort_for_server(import->invocation, &import->manifest);
    if (code == EXIT_CODE_OK)
        code = check_all(import);
    import->would = code != EXIT_CODE_OK || any_failed(import) ||
                    arguments_switch(&import->invocation->arguments, "dry-run", false);
    if (!import->would)
        code = write_all(import);
    return code == EXIT_CODE_OK && any_failed(import) ? EXIT_CODE_REFUSED : code;
}

static bool parse_conflict(const char *text, enum on_conflict *ret)
{
    static const char *const words[] = {"fail", "skip", "replace", NULL};
    for (int i = 0; text != NULL && words[i] != NULL; i++)
        if (strcmp(text, words[i]) == 0) {
            *ret = (enum on_conflict)i;
            return true;
        }
    return text == NULL; /* the default stays */
}

static int run_job_import(struct invocation *invocation)
{
    struct import import = {.invocation = invocation, .on_conflict = ON_CONFLICT_FAIL};
    struct error err;
    int code;
    const char *conflict = arguments_text(&invocation->arguments, "on-conflict");
    arguments_take_operands(&invocation->arguments, "file");
    if (!parse_conflict(conflict, &import.on_conflict))
        return complain_usage("--on-conflict %s: it is fail, skip or replace", conflict);
    if (!arguments_has(&invocation->arguments, "file"))
        return complain_usage("job import needs -f FILE (-f - for standard input)");
    if (manifest_read_export(&invocation->arguments, &import.manifest, &err) != STATUS_OK) {
        complain(NULL, "%s", err.message);
        return err.code == STATUS_NO_MEMORY ? EXIT_CODE_REFUSED : EXIT_CODE_USAGE;
    }
    if (import.manifest.count == 0)
        complain(NULL, "there are no jobs to import");
    progress_init(&import.progress, "", import.manifest.count, PROGRESS_ITEMS);
    import.items = calloc(import.manifest.count + 1, sizeof *import.items);
    if (import.items != NULL) {
        code = import_all(&import);
        int shown = import_show_end(&import);
        code = code == EXIT_CODE_OK ? shown : code;
    } else
        code = complain_no_memory();
    for (size_t i = 0; import.items != NULL && i < import.manifest.count; i++)
        free(import.items[i].new_ping_url);
    free(import.items);
    manifest_deinit(&import.manifest);
    return code;
}

/* --- flags and help --- */

static const struct flag import_flags[] = {
    JOB_FILES_FLAG,
    {"on-conflict", 0, FLAG_TEXT, "POLICY", "a job exists and is different: fail (default), skip or replace"},
    {"dry-run", 0, FLAG_SWITCH, NULL, "print what would be done, change nothing"},
    END_OF_FLAGS,
};

const struct command command_job_import = {
    .group = "job",
    .name = "import",
    .operands = "-f FILE...",
    .operands_max = ARGUMENTS_MAX,
    .flags = import_flags,
    .run = run_job_import,
    .summary = "Create the jobs of an export",
    .details =
        "The server checks all jobs first. If it refuses one, no job is created. You can repeat an import that was\n"
        "interrupted: jobs that already match the file are unchanged.\n"
        "\n"
        "Examples:\n"
        "  chronosctl job import -f jobs-backup.yaml\n"
        "  chronosctl job import -f jobs.ndjson --on-conflict replace --dry-run\n",
};
