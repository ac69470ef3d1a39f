/* Collects the documents of all files. The plan checks them, so this file checks only what the plan cannot know. */
#include "model/jobs_file/content.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/files/command_file.h"
#include "model/files/folder.h"
#include "model/holidays/in_job_file.h"
#include "model/jobs_file/labels.h"
#include "model/jobs_file/paths.h"
#include "model/ofelia/ini.h"
#include "state/rows/members.h"
#include "state/sources/jobs_file.h"

/* --- settings --- */

enum status jobs_settings_add_path(struct jobs_settings *settings, const char *path, struct error *err)
{
    if (settings->path_count == JOBS_PATHS_MAX)
        return error_set(err, STATUS_INVALID, "--jobs takes at most %d paths; name a directory", JOBS_PATHS_MAX);
    if (strcmp(path, "docker") == 0 && access(path, F_OK) != 0)
        return error_set(err, STATUS_INVALID,
                         "there is no file \"docker\"; for the labels of containers, write `--jobs " JOBS_LABELS_PREFIX
                         "`");

    if (strncmp(path, JOBS_LABELS_PREFIX, strlen(JOBS_LABELS_PREFIX)) == 0) {
        if (settings->labels != NULL)
            return error_set(err, STATUS_INVALID, "--jobs takes " JOBS_LABELS_PREFIX " only once");
        settings->labels = path;
    }
    settings->paths[settings->path_count++] = path;
    return STATUS_OK;
}

enum status jobs_settings_set_dialect(struct jobs_settings *settings, const char *name, struct error *err)
{
    if (strcmp(name, "cron") == 0)
        settings->dialect = CRON_DIALECT_CRON;
    else if (strcmp(name, "supercronic") == 0)
        settings->dialect = CRON_DIALECT_SUPERCRONIC;
    else if (strcmp(name, "busybox") == 0)
        settings->dialect = CRON_DIALECT_BUSYBOX;
    else
        return error_set(err, STATUS_INVALID, "--dialect takes cron, supercronic or busybox");
    return STATUS_OK;
}

void jobs_settings_find_zone(struct jobs_settings *settings)
{
    const char *warning = cron_process_zone(settings->zone);
    if (warning != NULL)
        settings->tell(JOBS_NOTE_WARNING, settings->paths[0], 0, warning);
}

/* --- the stamp --- */

/* stat follows links, so the swap of a ConfigMap shows as another inode. */
static uint64_t add_to_stamp(uint64_t stamp, const char *path)
{
    struct stat file = {.st_ino = 0};
    (void)stat(path, &file); /* a missing file has zeros */
    const int64_t facts[] = {(int64_t)file.st_ino, file.st_size,        file.st_mtim.tv_sec,
                             file.st_mtim.tv_nsec, file.st_ctim.tv_sec, file.st_ctim.tv_nsec};
    return hash64(hash64(stamp, path, strlen(path)), facts, sizeof facts);
}

uint64_t jobs_content_stamp(const struct jobs_settings *settings, const struct jobs_content *content)
{
    uint64_t stamp = 0;
    for (uint32_t i = 0; i < settings->path_count; i++) {
        auto_json cJSON *files = cJSON_CreateArray();
        struct error ignored; /* reading reports it */
        stamp += jobs_paths_list(settings, settings->paths[i], NULL, files, &ignored);

        const cJSON *file;
        cJSON_ArrayForEach(file, files)
            stamp = add_to_stamp(stamp, file->valuestring);
    }

    if (settings->labels_file != NULL)
        stamp = add_to_stamp(stamp, settings->labels_file);

    const struct bytes scripts = buffer_bytes(&content->scripts);
    for (const char *path = texts_next(scripts, NULL); path != NULL; path = texts_next(scripts, path))
        stamp = add_to_stamp(stamp, path);
    return stamp;
}

void jobs_content_tell_skipped(const struct jobs_settings *settings, struct jobs_content *content)
{
    auto_buffer struct buffer known = content->skipped;
    content->skipped = (struct buffer){.limit = JOBS_FILE_BYTES_MAX};
    const struct jobs_skipped skipped = {.known = buffer_bytes(&known), .found = &content->skipped};
    for (uint32_t i = 0; i < settings->path_count; i++) {
        auto_json cJSON *files = cJSON_CreateArray();
        struct error ignored; /* reading reports it */
        if (jobs_paths_list(settings, settings->paths[i], &skipped, files, &ignored) != STATUS_OK)
            return;
    }
}

/* --- one file --- */

struct reading {
    struct crontab_jobs crontab; /* the first member, for its functions */
    struct jobs_content *content;
    const struct jobs_settings *settings;
    struct command_files scripts;
    const char *file;
    const struct jobs_content *previous;
    bool has_jobs;
    size_t size; /* of the files and of the jobs of their lines */
};

static enum status check_limits(const struct reading *r, struct error *err)
{
    if (r->size <= JOBS_FILE_BYTES_MAX && r->content->manifest.count <= JOBS_FILE_DOCUMENTS_MAX)
        return STATUS_OK;
    return error_set(err, STATUS_TOO_LARGE, "--jobs takes at most %d documents and %d MiB; use chronosctl job apply",
                     JOBS_FILE_DOCUMENTS_MAX, JOBS_FILE_BYTES_MAX >> 20);
}

static void warn_of_yaml(const struct file_text *file, const struct yaml_fault *warning)
{
    const struct reading *r = file->arg;
    r->settings->tell(JOBS_NOTE_WARNING, file->label, warning->line, warning->sentence);
}

static void warn_of_line(struct crontab_jobs *crontab, const char *message)
{
    const struct reading *r = (struct reading *)crontab;
    r->settings->tell(JOBS_NOTE_WARNING, r->file, crontab->line, message);
}

static enum status parse(struct reading *r, const struct buffer *text, struct error *err)
{
    const struct file_text file = {text->data, text->size, r->file, YAML_JOBS_IN_REQUEST, warn_of_yaml, r};
    TRY(manifest_parse(&r->content->manifest, &file, err));
    r->size += text->size;
    return check_limits(r, err);
}

static enum status add_of_line(struct crontab_jobs *crontab, const char *list, struct bytes document, struct error *err)
{
    struct reading *r = (struct reading *)crontab;
    auto_buffer struct buffer text = {.limit = JOBS_FILE_BYTES_MAX};
    buffer_appendf(&text, "{\"%s\":[%.*s]}", list, (int)document.size, (const char *)document.data);
    if (text.failed)
        return error_no_memory(err);
    TRY(parse(r, &text, err));

    const struct manifest *manifest = &r->content->manifest;
    yaml_set_line(manifest->items[manifest->count - 1].json, crontab->line);
    return STATUS_OK;
}

static enum status read_crontab(struct reading *r, const struct buffer *text, struct error *err)
{
    r->crontab.origin = cron_process_find_origin(r->file, r->crontab.dialect == CRON_DIALECT_BUSYBOX);
    const char *owner = r->crontab.origin.owner;
    const bool is_of_user = owner != NULL && cron_process_find_user(owner) != CRON_USER_UNKNOWN;
    const bool may_have_scripts = r->scripts.directory != NULL && !is_of_user;
    const bool is_script = may_have_scripts && strncmp(text->data, "#!", 2) == 0;
    if (is_script && strchr(strrchr(r->file, '/'), '.') == NULL) {
        if (jobs_path_reads_as_crontab(r->file))
            r->settings->tell(JOBS_NOTE_SKIPPED_JOBS, r->file, 0,
                              "this crontab is skipped because it begins with #!; remove that line");
        else
            r->settings->tell(JOBS_NOTE_SKIPPED, r->file, 0, "it is a script");
        return STATUS_OK;
    }

    /* The beginning of a command is often a valid command, too. */
    const bool may_be_cut = text->data[text->size - 1] != '\n';
    if (may_be_cut && r->previous != NULL)
        return error_set(err, STATUS_INVALID, "%s: the last line has no newline, so the file may be incomplete",
                         r->file);

    r->crontab.has_column_by_root = r->previous != NULL && json_get(r->previous->column_files, r->file) != NULL;
    if (crontab_jobs_read(&r->crontab, buffer_bytes(text), err) != STATUS_OK)
        return error_wrap(err, "%s:%u", r->file, r->crontab.line);
    if (r->crontab.has_column_by_root && cJSON_AddTrueToObject(r->content->column_files, r->file) == NULL)
        return error_no_memory(err);
    if (may_be_cut)
        warn_of_line(&r->crontab, "the last line has no newline; a reload refuses such a file");
    return STATUS_OK;
}

static enum status read_file(struct reading *r, struct error *err)
{
    struct stat facts;
    if (stat(r->file, &facts) != 0)
        return error_set_errno(err, STATUS_INVALID, errno, "%s", r->file);
    if (!S_ISREG(facts.st_mode))
        return error_set(err, STATUS_INVALID, "%s is not a regular file", r->file);

    auto_buffer struct buffer text = {.limit = JOBS_FILE_BYTES_MAX};
    TRY(file_read(r->file, &text, err));
    if (text.size == 0 || strspn(text.data, " \t\r\n") == text.size)
        return error_set(err, STATUS_INVALID,
                         "%s is empty; to run no jobs, write a comment in a crontab, or \"jobs: []\" in YAML", r->file);
    if (folder_is_file_of_jobs(r->file))
        return parse(r, &text, err);

    const char *advice = ofelia_ini_advice(buffer_bytes(&text));
    if (advice != NULL)
        return error_set(err, STATUS_INVALID, "%s: %s", r->file, advice);
    return read_crontab(r, &text, err);
}

/* --- one document --- */

/* `script` is the name of a file beside the job file. */
static void watch_file(const struct manifest_item *item, const char *script, struct jobs_content *content)
{
    const char *slash = strrchr(item->file, '/');
    if (script[0] == '\0')
        return;

    const size_t begin = content->scripts.size;
    if (script[0] != '/' && slash != NULL)
        buffer_append(&content->scripts, item->file, (size_t)(slash + 1 - item->file));
    texts_add(&content->scripts, script);
    if (content->scripts.failed)
        content->scripts.size = begin;
    else
        content->stamp = add_to_stamp(content->stamp, content->scripts.data + begin);
}

bool jobs_item_is_line(const struct manifest_item *item)
{
    return item->kind == KIND_JOB && !folder_is_file_of_jobs(item->file);
}

static enum status complete_calendar(struct reading *r, const struct manifest_item *item, struct error *err)
{
    const char *name = NULL;
    for (int i = 0; (name = calendar_text_at(item->json, "file", i)) != NULL; i++)
        watch_file(item, name, r->content);
    return calendar_inline_files(&r->scripts, HOLIDAYS_IN_DAEMON, item->json, err);
}

static enum status complete_item(struct reading *r, const struct manifest_item *item, struct error *err)
{
    r->scripts.job_file = item->file;
    if (item->kind == KIND_CALENDAR)
        return complete_calendar(r, item, err);
    if (item->kind != KIND_JOB && item->kind != KIND_NOTIFIER)
        return STATUS_OK;
    r->content->has_containers |= json_get(item->json, "container") != NULL;
    r->content->has_containers |= json_has_string(item->json, "executor", "container");

    watch_file(item, json_get_text(item->json, "command_file"), r->content);
    if (command_file_inline(&r->scripts, item->json, err) != STATUS_OK)
        return error_wrap(err, "command_file");
    if (item->kind != KIND_JOB)
        return STATUS_OK;

    r->has_jobs = true;
    return jobs_file_place(item->json, err);
}

/* --- all files --- */

/* The field keeps its place, because the digest depends on the order. */
static enum status use_old_guard(cJSON *job, struct error *err)
{
    cJSON *guarded = cJSON_AddTrueToObject(job, "guarded");
    if (guarded == NULL)
        return error_no_memory(err);

    (void)cJSON_DetachItemViaPointer(job, guarded);
    (void)cJSON_ReplaceItemViaPointer(job, json_get(job, "observe_guards"), guarded);
    return STATUS_OK;
}

static enum status write_item(struct json_writer *w, const struct manifest_item *item, const cJSON *renames,
                              bool is_for_digest, struct error *err)
{
    const char *name = json_get_text(renames, json_get_text(item->json, "name"));
    const bool is_renamed = item->kind == KIND_JOB && name[0] != '\0';
    const bool needs_old_form = is_for_digest && jobs_item_is_line(item); /* Nodes of all releases compare it. */
    if (!is_renamed && !needs_old_form) {
        json_tree(w, item->json);
        return STATUS_OK;
    }

    auto_json cJSON *job = cJSON_Duplicate(item->json, true);
    if (needs_old_form)
        cJSON_DeleteItemFromObjectCaseSensitive(job, "strict");
    if (needs_old_form && json_has_true(job, "observe_guards"))
        TRY(use_old_guard(job, err));
    if (is_renamed) {
        cJSON_DeleteItemFromObjectCaseSensitive(job, "name");
        if (cJSON_AddStringToObject(job, "name", name) == NULL)
            return error_no_memory(err);
    }
    json_tree(w, job);
    return STATUS_OK;
}

enum status jobs_content_write_request(struct jobs_content *content, const cJSON *renames, struct error *err)
{
    const bool is_for_digest = content->digest[0] == '\0';
    buffer_clear(&content->request);
    struct json_writer w = json_writer_on(&content->request);
    json_object_begin(&w);
    for (enum kind kind = 0; kind < KIND_IN_FILES; kind++) {
        json_key(&w, kinds[kind].list);
        json_array_begin(&w);
        for (size_t i = 0; i < content->manifest.count; i++)
            if (content->manifest.items[i].kind == kind)
                TRY(write_item(&w, &content->manifest.items[i], renames, is_for_digest, err));
        json_array_end(&w);
    }

    if (is_for_digest)
        (void)snprintf(content->digest, sizeof content->digest, "%016llx",
                       (unsigned long long)hash64(0, content->request.data, content->request.size));
    json_member_string(&w, "source", JOBS_FILE_SOURCE);
    json_member_string(&w, "revision", content->digest);
    json_member_bool(&w, "prune", true);
    json_member_bool(&w, "allow_past", true);
    json_object_end(&w);
    if (content->request.failed || content->scripts.failed)
        return error_set(err, STATUS_TOO_LARGE, "the jobs are too large for --jobs; use chronosctl job apply");
    return STATUS_OK;
}

static enum status read_path(struct reading *r, const char *path, struct error *err)
{
    struct manifest *manifest = &r->content->manifest;
    const int first_file = cJSON_GetArraySize(manifest->paths);
    r->content->last_path = path;
    r->scripts.directory = jobs_path_is_directory(path) ? path : NULL;
    TRY(jobs_paths_list(r->settings, path, &(struct jobs_skipped){.found = &r->content->skipped}, manifest->paths,
                        err));

    for (const cJSON *file = cJSON_GetArrayItem(manifest->paths, first_file); file != NULL; file = file->next) {
        const size_t first_item = manifest->count;
        r->file = r->content->last_path = file->valuestring;
        TRY(read_file(r, err));

        for (size_t i = first_item; i < manifest->count; i++)
            if (complete_item(r, &manifest->items[i], err) != STATUS_OK)
                return error_wrap(err, "%s", manifest->items[i].label);
    }
    return STATUS_OK;
}

static enum status read_all(const struct jobs_settings *settings, const struct jobs_content *previous,
                            struct jobs_content *content, struct error *err)
{
    auto_json cJSON *names = cJSON_CreateObject();
    struct reading r = {.crontab = {.dialect = settings->dialect,
                                    .zone = settings->zone,
                                    .names = names,
                                    .add = add_of_line,
                                    .warn = warn_of_line,
                                    .has_user_column = settings->has_user_column,
                                    .has_default_user = settings->has_default_user,
                                    .find_user = cron_process_find_user,
                                    .has_program = cron_process_has_program,
                                    .remark_on_entry = cron_process_remark_on_entry},
                        .content = content,
                        .settings = settings,
                        .previous = previous};
    content->stamp = jobs_content_stamp(settings, content);
    for (uint32_t i = 0; i < settings->path_count; i++)
        TRY(read_path(&r, settings->paths[i], err));

    /* The labels come last, so that the jobs of the files keep their names. */
    const size_t file_items = content->manifest.count;
    if (settings->labels != NULL)
        TRY(jobs_labels_read(settings, content, err));

    if (!r.has_jobs && content->manifest.count == file_items)
        settings->tell(JOBS_NOTE_WARNING, settings->paths[0], 0, "the files have no jobs, so nothing runs");
    return jobs_content_write_request(content, NULL, err);
}

void jobs_content_read(const struct jobs_settings *settings, const struct jobs_content *previous,
                       struct jobs_content *ret)
{
    /* Without is_in_directory, each YAML file needs a document or `jobs: []`: it may be cut after its comments. */
    *ret = (struct jobs_content){.manifest = {.plain = KIND_JOB, .may_be_empty = true, .paths = cJSON_CreateArray()},
                                 .request = {.limit = (size_t)2 * JOBS_FILE_BYTES_MAX},
                                 .scripts = {.limit = JOBS_FILE_BYTES_MAX},
                                 .skipped = {.limit = JOBS_FILE_BYTES_MAX},
                                 .column_files = cJSON_CreateObject()};
    ret->mistake.code = read_all(settings, previous, ret, &ret->mistake);
    if (ret->mistake.code == STATUS_OK || previous == NULL)
        return;

    cJSON_Delete(ret->column_files);
    ret->column_files = cJSON_Duplicate(previous->column_files, true);
}

void jobs_content_deinit(struct jobs_content *content)
{
    manifest_deinit(&content->manifest);
    buffer_deinit(&content->request);
    buffer_deinit(&content->scripts);
    buffer_deinit(&content->skipped);
    cJSON_Delete(content->column_files);
    cJSON_Delete(content->label_problems);
    cJSON_Delete(content->label_commands);
    *content = (struct jobs_content){.stamp = 0};
}

/* --- the response of the plan --- */

const struct manifest_item *jobs_content_find(const struct manifest *manifest, const cJSON *entry)
{
    int64_t index = json_get_int(entry, "index", -1);
    for (size_t i = 0; i < manifest->count; i++)
        if (json_has_string(entry, "kind", kinds[manifest->items[i].kind].noun) && index-- == 0)
            return &manifest->items[i];
    return NULL;
}

bool jobs_content_explain(const struct jobs_content *content, const cJSON *refused, struct error *ret)
{
    const cJSON *problem = json_get(refused, "problem"), *first = cJSON_GetArrayItem(json_get(problem, "errors"), 0);
    const char *field = json_get_text(first, "field");
    (void)error_set(ret, STATUS_INVALID, "%s",
                    first != NULL ? json_get_text(first, "message") : json_get_text(problem, "detail"));
    if (field[0] != '\0')
        (void)error_wrap(ret, "%s", field + 1);
    (void)error_wrap(ret, "%s \"%s\"", json_get_text(refused, "kind"), json_get_text(refused, "name"));

    const struct manifest_item *item = jobs_content_find(&content->manifest, refused);
    if (item == NULL) {
        (void)error_wrap(ret, "cannot remove what the file no longer has");
        return false;
    }
    const uint32_t line = manifest_line_of(item, NULL, field);
    if (line > 0)
        (void)error_wrap(ret, "%s:%u", item->file, line);
    else
        (void)error_wrap(ret, "%s", item->file);
    return true;
}
