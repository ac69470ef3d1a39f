/* The plan checks the jobs of labels as it checks all others, so the rules of this node apply, and exist only once. */
#include "model/jobs_file/labels.h"

#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "state/sources/jobs_file.h"

enum status jobs_labels_read_docker_host(const char **ret, struct error *err)
{
    const char *host = getenv("DOCKER_HOST"), *verifies = getenv("DOCKER_TLS_VERIFY");
    *ret = NULL;
    if (host == NULL || host[0] == '\0')
        return STATUS_OK;

    const bool needs_tls = verifies != NULL && verifies[0] != '\0';
    const bool is_plain_tcp = strncmp(host, "tcp://", strlen("tcp://")) == 0 && !needs_tls && strchr(host, '@') == NULL;
    if (strncmp(host, "unix:///", strlen("unix:///")) == 0)
        *ret = host + strlen("unix://");
    else if (is_plain_tcp)
        *ret = host;
    else /* The message omits the value, which may have a password. */
        return error_set(err, STATUS_INVALID,
                         "DOCKER_HOST must be unix:///PATH, or tcp://HOST:PORT without a login and TLS; in Compose, "
                         "remove DOCKER_HOST, and add `/var/run/docker.sock:/var/run/docker.sock` to the volumes of "
                         "this service");
    return STATUS_OK;
}

/* The subject equals that of the program's own problems with this job, so a job has one problem. False: no memory. */
static bool add_problem(struct jobs_content *content, const char *job, struct error *cause)
{
    (void)error_wrap(cause, "the job %s does not run", job);
    cJSON *problem = cJSON_CreateObject();
    bool is_whole = cJSON_AddStringToObject(problem, "subject", job) != NULL;
    is_whole &= cJSON_AddStringToObject(problem, "cause", cause->message) != NULL;
    if (is_whole && cJSON_InsertItemInArray(content->label_problems, 0, problem))
        return true;

    cJSON_Delete(problem);
    return false;
}

static const struct manifest_item *find_job(const struct manifest *manifest, const char *name)
{
    for (size_t i = 0; i < manifest->count; i++)
        if (manifest->items[i].kind == KIND_JOB && json_has_string(manifest->items[i].json, "name", name))
            return &manifest->items[i];
    return NULL;
}

/* Writes a job file with the jobs whose names no other file has. */
static enum status write_jobs(struct jobs_content *content, const cJSON *jobs, struct buffer *out, struct error *err)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_key(&w, "jobs");
    json_array_begin(&w);

    cJSON *job;
    cJSON_ArrayForEach(job, jobs) {
        const char *name = json_get_text(job, "name");
        const struct manifest_item *other = find_job(&content->manifest, name);
        if (other == NULL) {
            TRY(jobs_file_place(job, err));
            json_tree(&w, job);
            continue;
        }

        struct error cause;
        (void)error_set(&cause, STATUS_CONFLICT, "%s has a job of this name, which runs instead", other->file);
        if (!add_problem(content, name, &cause))
            return error_no_memory(err);
    }

    json_array_end(&w);
    json_object_end(&w);
    return out->failed ? error_no_memory(err) : STATUS_OK;
}

enum status jobs_labels_read(const struct jobs_settings *settings, struct jobs_content *content, struct error *err)
{
    content->last_path = settings->labels;
    content->has_containers = true;
    if (settings->labels_file == NULL)
        return error_set(err, STATUS_INVALID, "only a node reads labels; it reports their mistakes as problems");

    auto_buffer struct buffer text = {.limit = LABELS_FILE_BYTES_MAX};
    auto_json cJSON *file = NULL;
    TRY(file_read(settings->labels_file, &text, err));
    if (json_parse(text.size > 0 ? text.data : "", text.size, &file, err) != STATUS_OK)
        return error_wrap(err, "%s", settings->labels_file);
    content->label_problems = cJSON_DetachItemFromObjectCaseSensitive(file, "problems");
    content->label_commands = cJSON_DetachItemFromObjectCaseSensitive(file, "commands");
    if (!cJSON_IsArray(content->label_problems))
        return error_set(err, STATUS_INVALID, "%s is damaged; restart Chronos", settings->labels_file);

    const cJSON *note;
    cJSON_ArrayForEach(note, json_get(file, "notes"))
        if (cJSON_IsString(note))
            settings->tell(JOBS_NOTE_WARNING, settings->labels, 0, note->valuestring);

    buffer_clear(&text);
    TRY(write_jobs(content, json_get(file, "jobs"), &text, err));
    const struct file_text jobs = {text.data, text.size, settings->labels_file, YAML_JOBS_IN_REQUEST, NULL, NULL};
    return manifest_parse(&content->manifest, &jobs, err);
}

static void read_cause(const cJSON *refusal, struct error *ret)
{
    const cJSON *problem = json_get(refusal, "problem"), *first = cJSON_GetArrayItem(json_get(problem, "errors"), 0);
    const char *field = json_get_text(first, "field");
    (void)error_set(ret, STATUS_INVALID, "%s",
                    first != NULL ? json_get_text(first, "message") : json_get_text(problem, "detail"));
    if (field[0] != '\0')
        (void)error_wrap(ret, "%s", field + 1);
}

bool jobs_labels_drop_refused(const struct jobs_settings *settings, struct jobs_content *content, const cJSON *refused)
{
    struct manifest *manifest = &content->manifest;
    const size_t count = manifest->count;
    const cJSON *refusal;
    cJSON_ArrayForEach(refusal, refused) {
        const char *name = json_get_text(refusal, "name");
        const struct manifest_item *found = json_has_string(refusal, "kind", "job") ? find_job(manifest, name) : NULL;
        if (found == NULL || found->file != settings->labels_file)
            continue;

        struct error cause;
        read_cause(refusal, &cause);
        if (!add_problem(content, name, &cause))
            continue; /* The job stays, so the whole plan fails, and that is reported. */

        struct manifest_item *item = &manifest->items[found - manifest->items];
        free(item->label);
        manifest->count--;
        memmove(item, item + 1, (size_t)(manifest->items + manifest->count - item) * sizeof *item);
    }
    return manifest->count < count;
}
