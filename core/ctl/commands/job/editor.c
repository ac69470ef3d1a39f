/* job edit: a job as YAML in an editor. A text that cannot be saved opens again, with the reasons as comments. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/manifest/job_match.h"
#include "model/files/json.h"
#include "ctl/terminal/differences.h"
#include "ctl/terminal/editor.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/yaml/read.h"

enum {
    TEXT_MAX = YAML_FILE_SIZE_MAX,
    NOTES_MAX = 8 << 20,
    TEXT_MODE = 0600,
    ROUNDS_MAX = 100,      /* a script in $EDITOR could loop forever */
    PARSE_NOTES_LINES = 2, /* above a text that is not valid YAML: lines that its message must count */
};

#define NOTE "#: " /* begins each line that is not the user's */
#define REFUSED_NOTE NOTE "Not saved. Correct the text and save it, or leave the editor without a change to stop.\n"

struct editing {
    struct invocation *invocation;
    struct editor editor;
    char reference[REFERENCE_SIZE]; /* the job's id, because the text may rename it */
    char etag[128];
    cJSON *present;            /* the version that the text began with */
    struct buffer notes, text; /* comments from here, and the text of the user */
    struct buffer reason;      /* why the text was refused, as for standard error */
    bool has_typed;            /* the server does not have this text */
};

enum next { NEXT_AGAIN, NEXT_SAVED, NEXT_STOP };

static int get_job(struct editing *editing, cJSON **ret)
{
    struct buffer path;
    api_path(&path, "jobs", editing->reference, "?consistent=true");
    int code =
        rest_json(editing->invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, editing->etag);
    buffer_deinit(&path);
    const char *id = code == EXIT_CODE_OK ? json_get_string(*ret, "id") : NULL;
    if (id != NULL && strlen(id) < sizeof editing->reference)
        (void)snprintf(editing->reference, sizeof editing->reference, "%s", id);
    return code;
}

/* --- notes --- */

/* Appends each line as a comment. */
static void append_note(struct buffer *notes, const char *text, size_t size)
{
    while (size > 0) {
        const char *end = memchr(text, '\n', size);
        size_t line = end != NULL ? (size_t)(end - text) : size;
        buffer_append_string(notes, NOTE);
        text_append_safe(notes, text, line, TEXT_ONE_LINE);
        buffer_append_char(notes, '\n');
        text += line + (end != NULL);
        size -= line + (end != NULL);
    }
}

/* Appends the text without the lines of append_note. */
static void append_own_lines(struct buffer *out, const struct buffer *text)
{
    const char *at = text->data;
    for (size_t left = text->size; left > 0;) {
        const char *end = memchr(at, '\n', left);
        size_t line = end != NULL ? (size_t)(end - at) + 1 : left;
        if (line < sizeof NOTE - 2 || memcmp(at, NOTE, sizeof NOTE - 2) != 0) /* editors cut the space at an end */
            buffer_append(out, at, line);
        at += line;
        left -= line;
    }
}

static bool is_blank(const struct buffer *text)
{
    bool in_comment = false;
    for (size_t i = 0; i < text->size; i++) {
        char c = text->data[i];
        in_comment = c == '#' || (in_comment && c != '\n');
        if (!in_comment && strchr(" \t\r\n", c) == NULL)
            return false;
    }
    return true;
}

static void write_first_notes(struct editing *editing)
{
    struct buffer places;
    buffer_init(&places, NOTES_MAX);
    buffer_append_string(&editing->notes,
                         NOTE "Save this text to change the job, or leave the editor without a change to stop.\n");
    if (job_append_masked(&places, editing->present, NULL) > 0)
        buffer_append_string(&editing->notes,
                             NOTE "\"********\" masks a secret: leave it unchanged to keep the value.\n");
    buffer_deinit(&places);
}

/* --- saving --- */

/* NEXT_STOP: *ret is the job to send, borrowed from the manifest. */
static enum next read_text(struct editing *editing, struct manifest *manifest, const cJSON **ret)
{
    struct buffer padded;
    struct error err;
    *manifest = (struct manifest){.plain = KIND_JOB};
    buffer_init(&padded, TEXT_MAX + PARSE_NOTES_LINES + 1);
    for (int i = 0; i < PARSE_NOTES_LINES; i++)
        buffer_append_char(&padded, '\n'); /* so that the lines of a message are those of the file that opens again */
    buffer_append(&padded, editing->text.data, editing->text.size);
    enum status status = padded.failed != STATUS_OK
                             ? error_set(&err, padded.failed, "the text is too long")
                             : manifest_add(manifest, padded.data, padded.size, editing->editor.path, &err);
    buffer_deinit(&padded);
    if (status == STATUS_OK && (manifest->count != 1 || manifest->items[0].kind != KIND_JOB))
        (void)error_set(&err, status = STATUS_INVALID,
                        "the text must be one job; job apply -f takes files with several");
    if (status == STATUS_OK) {
        *ret = manifest->items[0].json;
        return NEXT_STOP;
    }
    buffer_append_string(&editing->notes, REFUSED_NOTE);
    append_note(&editing->notes, err.message, strlen(err.message));
    buffer_append_string(&editing->reason, "chronosctl: ");
    text_append_safe(&editing->reason, err.message, strlen(err.message), TEXT_ONE_LINE);
    buffer_append_char(&editing->reason, '\n');
    return NEXT_AGAIN;
}

/* True if the server already has the job of the text: the answer to an earlier attempt was lost. */
static bool is_saved(struct editing *editing, const cJSON *job)
{
    struct buffer path;
    char etag[128] = "";
    cJSON *answer = NULL;
    api_path(&path, "jobs", editing->reference, "?dry_run=true");
    int code =
        send_job(editing->invocation, NULL, &(struct request){.method = "PUT", .path = path.data}, job, &answer, etag);
    buffer_deinit(&path);
    cJSON_Delete(answer);
    return code == EXIT_CODE_OK && etag[0] != '\0' && strcmp(etag, editing->etag) == 0;
}

static void write_conflict(struct editing *editing, cJSON *newer)
{
    const char *author = json_get_string(newer, "updated_by");
    struct buffer line;
    cJSON *changes = cJSON_CreateArray();
    const cJSON *change;
    buffer_init(&line, NOTES_MAX);
    buffer_appendf(&line, "Not saved: %s changed the job while you edited it:", author != NULL ? author : "somebody");
    append_note(&editing->notes, line.data, line.size);
    buffer_appendf(&editing->reason, "chronosctl: not saved, because %s changed the job\n",
                   author != NULL ? author : "somebody");
    job_strip(newer);
    job_strip(editing->present);
    (void)differences_add(changes, "", editing->present, newer);
    if (cJSON_GetArraySize(changes) == 0)
        buffer_append_string(&editing->notes, NOTE "  the value of a secret, or a change that was reverted\n");
    cJSON_ArrayForEach(change, changes) {
        buffer_clear(&line);
        buffer_appendf(&line, "  %s: ", difference_field(change));
        difference_append_value(&line, json_get(change, "from"));
        buffer_append_string(&line, " -> ");
        difference_append_value(&line, json_get(change, "to"));
        append_note(&editing->notes, line.data, line.size);
    }
    buffer_append_string(
        &editing->notes,
        NOTE "Copy the changes that you want to keep into the text, and save it. To save the text as it is, "
             "delete this line first.\n");
    cJSON_Delete(changes);
    buffer_deinit(&line);
}

static enum next meet_conflict(struct editing *editing, const cJSON *job, int *ret_code)
{
    cJSON *newer;
    *ret_code = get_job(editing, &newer);
    if (*ret_code != EXIT_CODE_OK)
        return NEXT_STOP;
    if (is_saved(editing, job)) {
        *ret_code = show_job_done(editing->invocation, newer, "updated");
        cJSON_Delete(newer);
        return NEXT_SAVED;
    }
    write_conflict(editing, newer);
    cJSON_Delete(editing->present);
    editing->present = newer;
    return NEXT_AGAIN;
}

/* A text can be corrected; a missing permission or job cannot. */
static bool is_about_text(const struct response *response)
{
    int status = response->status;
    return response->is_problem && (status == 400 || status == 409 || status == 413 || status == 422);
}

static enum next take_answer(struct editing *editing, const cJSON *job, struct response *response, int *ret_code)
{
    struct invocation *invocation = editing->invocation;
    cJSON *answer;
    if (response->status == 412)
        return meet_conflict(editing, job, ret_code);
    if (is_about_text(response)) {
        struct buffer problem;
        const size_t program = strlen("chronosctl: ");
        buffer_init(&problem, NOTES_MAX);
        problem_text(NULL, NULL, client_server(invocation->client), response, &problem);
        buffer_append_string(&editing->notes, REFUSED_NOTE);
        if (problem.size > program)
            append_note(&editing->notes, problem.data + program, problem.size - program);
        buffer_append(&editing->reason, problem.data, problem.size);
        buffer_deinit(&problem);
        return NEXT_AGAIN;
    }
    if (response->status < 200 || response->status > 299) {
        *ret_code = problem_report(NULL, NULL, client_server(invocation->client), response);
        return NEXT_STOP;
    }
    bool moved = strcmp(response->etag, editing->etag) != 0;
    if (rest_parse(invocation, NULL, response, &answer) != EXIT_CODE_OK) {
        *ret_code = EXIT_CODE_REFUSED;
        return NEXT_STOP;
    }
    show_advice(NULL, json_get(answer, "warnings"));
    *ret_code = show_job_done(invocation, answer, moved ? "updated" : "unchanged");
    cJSON_Delete(answer);
    return NEXT_SAVED;
}

static enum next save(struct editing *editing, int *ret_code)
{
    struct manifest manifest;
    struct buffer path, body;
    struct response response;
    struct error err;
    const cJSON *job;
    buffer_clear(&editing->notes);
    buffer_clear(&editing->reason);
    enum next next = read_text(editing, &manifest, &job);
    if (next == NEXT_STOP) {
        api_path(&path, "jobs", editing->reference, NULL);
        buffer_init(&body, 2 * TEXT_MAX);
        json_print(&body, job);
        const struct request request = {
            .method = "PUT", .path = path.data, .body = body.data, .if_match = editing->etag};
        enum status status = body.failed == STATUS_OK
                                 ? client_call(editing->invocation->client, &request, &response, &err)
                                 : error_set(&err, body.failed, "the job is too large");
        buffer_deinit(&path);
        buffer_deinit(&body);
        if (status == STATUS_OK) {
            next = take_answer(editing, job, &response, ret_code);
            response_deinit(&response);
        } else {
            *ret_code = complain_error(NULL, &err);
        }
    }
    manifest_deinit(&manifest);
    return next;
}

/* --- rounds --- */

/* Says where the text is. An editor may have removed the file, or left it empty because the disk was full. */
static int keep(const struct editing *editing, int code)
{
    struct stat file;
    struct error err;
    if ((stat(editing->editor.path, &file) != 0 || file.st_size == 0) &&
        file_write_atomic(editing->editor.path, editing->text.data, editing->text.size, TEXT_MODE, &err) != STATUS_OK)
        return complain_error(NULL, &err);
    complain(NULL, "your text is in %s", editing->editor.path);
    return code;
}

static int stop_unchanged(struct editing *editing, enum editor_end end)
{
    if (editing->has_typed) {
        (void)fwrite(editing->reason.data, 1, editing->reason.size, stderr);
        return keep(editing, EXIT_CODE_REFUSED);
    }
    complain(NULL, end == EDITOR_QUICK
                       ? "nothing was changed. If the editor is still open, it does not wait: close it, and set "
                         "EDITOR to a command that waits, such as \"code --wait\""
                       : "nothing was changed");
    editor_discard(&editing->editor);
    return EXIT_CODE_OK;
}

static int stop_empty(struct editing *editing)
{
    complain(NULL, "the text is empty: nothing was changed");
    if (editing->has_typed) {
        (void)unlink(editing->editor.path); /* only comments are in it */
        return keep(editing, EXIT_CODE_REFUSED);
    }
    editor_discard(&editing->editor);
    return EXIT_CODE_REFUSED;
}

/* NEXT_STOP: the file stays if it has a text that somebody typed. */
static enum next edit_once(struct editing *editing, int *ret_code)
{
    struct buffer whole, written, own;
    struct error err;
    enum editor_end end;
    enum next next = NEXT_STOP;
    buffer_init(&whole, TEXT_MAX + NOTES_MAX);
    buffer_init(&written, TEXT_MAX + NOTES_MAX);
    buffer_init(&own, TEXT_MAX + NOTES_MAX);
    buffer_append(&whole, editing->notes.data, editing->notes.size);
    buffer_append(&whole, editing->text.data, editing->text.size);
    if (editor_run(&editing->editor, &whole, &written, &end, &err) != STATUS_OK) {
        *ret_code = complain_usage("%s", err.message);
        if (editing->has_typed)
            (void)keep(editing, *ret_code);
        else if (written.size == 0)
            editor_discard(&editing->editor);
        goto done;
    }
    append_own_lines(&own, &written);
    if (end == EDITOR_QUICK || end == EDITOR_UNCHANGED) {
        *ret_code = stop_unchanged(editing, end);
        goto done;
    }
    if (is_blank(&own)) {
        *ret_code = stop_empty(editing);
        goto done;
    }
    editing->has_typed =
        editing->has_typed || own.size != editing->text.size || memcmp(own.data, editing->text.data, own.size) != 0;
    buffer_clear(&editing->text);
    buffer_append(&editing->text, own.data, own.size);
    if (end == EDITOR_FAILED) {
        complain(NULL, "the editor ended with an error");
        *ret_code = EXIT_CODE_REFUSED;
        if (editing->has_typed)
            (void)keep(editing, *ret_code);
        else
            editor_discard(&editing->editor);
        goto done;
    }
    next = save(editing, ret_code);
    if (next == NEXT_SAVED)
        editor_discard(&editing->editor);
    else if (next == NEXT_STOP)
        (void)keep(editing, *ret_code);
done:
    buffer_deinit(&whole);
    buffer_deinit(&written);
    buffer_deinit(&own);
    return next;
}

static int edit(struct editing *editing)
{
    struct error err;
    int code = EXIT_CODE_REFUSED;
    cJSON *shown = cJSON_Duplicate(editing->present, true);
    job_strip(shown);
    enum status status = json_to_yaml(shown, &editing->text, &err);
    cJSON_Delete(shown);
    write_first_notes(editing);
    if (status != STATUS_OK || editor_create(&editing->editor, &err) != STATUS_OK)
        return complain_error(NULL, &err);
    for (int i = 0; i < ROUNDS_MAX; i++)
        if (edit_once(editing, &code) != NEXT_AGAIN)
            return code;
    complain(NULL, "the text was refused %d times", ROUNDS_MAX);
    return keep(editing, EXIT_CODE_REFUSED);
}

/* Checks the token's rights first, so that the user does not edit a text that the server will refuse. */
static int check_rights(struct editing *editing)
{
    struct buffer path;
    struct response response;
    struct error err;
    api_path(&path, "jobs", editing->reference, "?dry_run=true");
    const struct request request = {.method = "PATCH", .path = path.data, .body = "{}"};
    enum status status = client_call(editing->invocation->client, &request, &response, &err);
    buffer_deinit(&path);
    if (status != STATUS_OK)
        return complain_error(NULL, &err);
    int code = response.status == 403 || response.status == 409 /* the job of the backups */
                   ? problem_report(NULL, NULL, client_server(editing->invocation->client), &response)
                   : EXIT_CODE_OK;
    response_deinit(&response);
    return code;
}

static int run_job_edit(struct invocation *invocation)
{
    struct editing editing = {.invocation = invocation};
    int code = resolve_job(invocation, invocation->arguments.operands[0], editing.reference);
    if (code == EXIT_CODE_OK)
        code = get_job(&editing, &editing.present);
    if (code != EXIT_CODE_OK)
        return code;
    buffer_init(&editing.notes, NOTES_MAX);
    buffer_init(&editing.text, TEXT_MAX);
    buffer_init(&editing.reason, NOTES_MAX);
    code = check_rights(&editing);
    if (code == EXIT_CODE_OK)
        code = edit(&editing);
    buffer_deinit(&editing.reason);
    buffer_deinit(&editing.notes);
    buffer_deinit(&editing.text);
    cJSON_Delete(editing.present);
    return code;
}

/* --- flags and help --- */

const struct command command_job_edit = {
    .group = "job",
    .name = "edit",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_job_edit,
    .summary = "Change a job in an editor, as YAML",
    .examples = "chronosctl job edit nightly\n"
                "EDITOR=\"code --wait\" chronosctl job edit nightly\n",
    .details =
        "Runs $VISUAL, $EDITOR or vi, and saves the job when you quit it. If the server refuses the text, or another user has\n"
        "changed the job, the editor reopens with the reasons as comments. To stop, quit without a change; your text is kept\n"
        "in a file.\n",
};
