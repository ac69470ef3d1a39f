#include "node/runner/job_cache.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "model/fields.h"
#include "node/runner/values.h"
#include "node/runner/variables.h"
#include "state/jobs/selection.h"
#include "state/rounds/zone.h"
#include "state/sources/jobs_file.h"

void job_cache_init(struct job_cache *cache)
{
    *cache = (struct job_cache){.newest = NULL};
    map_init(&cache->jobs);
}

/* --- order of use --- */

static void unlink_job(struct job_cache *cache, struct job *job)
{
    *(job->newer != NULL ? &job->newer->older : &cache->newest) = job->older;
    *(job->older != NULL ? &job->older->newer : &cache->oldest) = job->newer;
    job->newer = job->older = NULL;
}

static void link_newest(struct job_cache *cache, struct job *job)
{
    job->older = cache->newest;
    *(cache->newest != NULL ? &cache->newest->newer : &cache->oldest) = job;
    cache->newest = job;
}

static void evict(struct job_cache *cache, struct job *job)
{
    unlink_job(cache, job);
    (void)map_remove(&cache->jobs, &job->key, sizeof job->key);
    cache->text_bytes -= job->text_bytes;
    job_unref(job);
}

void job_cache_deinit(struct job_cache *cache)
{
    while (cache->oldest != NULL)
        evict(cache, cache->oldest);
    map_deinit(&cache->jobs);
}

/* Adds the job to the cache if there is memory; otherwise it is freed with its last reference. */
static void insert(struct job_cache *cache, struct job *job)
{
    while (cache->oldest != NULL && cache->text_bytes + job->text_bytes > JOB_CACHE_BYTES_MAX)
        evict(cache, cache->oldest);
    if (map_put(&cache->jobs, &job->key, sizeof job->key, job, NULL) != STATUS_OK)
        return;
    link_newest(cache, job);
    cache->text_bytes += job->text_bytes;
    job->references++;
}

/* --- reading a document --- */

/* The smtp executor has 5 minutes to send a mail, and the server 10 to accept it (RFC 5321, section 4.5.3.2.6). */
enum { MAIL_TIMEOUT_MS = 16 * 60 * 1000 };

static int64_t read_timeout(const cJSON *document, const struct job_spec *spec)
{
    /* Each notifier is stored with one minute, after which a slow mail server would get the mail again. */
    const bool is_notifier = strncmp(json_get_text(document, "name"), NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0;
    if (is_notifier && json_has_string(document, "executor", "smtp"))
        return MAIL_TIMEOUT_MS;

    if (json_has_string(document, "timeout", "never"))
        return 0;
    const cJSON *timeout = json_get(document, "timeout");
    struct error ignored; /* valid since the job was saved; if it is missing, the job's default applies */
    int64_t ms;
    if (cJSON_IsString(timeout) &&
        duration_parse(timeout->valuestring, strlen(timeout->valuestring), &ms, &ignored) == STATUS_OK)
        return ms;
    return spec->timeout_ms;
}

static bool read_outlives_lease(const cJSON *document)
{
    const cJSON *policy = json_get(document, "on_lease_loss");
    return cJSON_IsString(policy) && strcmp(policy->valuestring, JOB_LEASE_LOSS_CONTINUE) == 0;
}

/* Reads the text, because a tree of the policy costs as much as the rest of the document. */
static uint32_t read_max_attempts(struct bytes document, const struct job_spec *spec)
{
    const struct bytes value = document_member(document_member(document, "retry_policy"), "max_attempts");
    char digits[DECIMAL_TEXT_SIZE] = "";
    if (value.size < sizeof digits)
        memcpy(digits, value.data, value.size);

    const long most = strtol(digits, NULL, 10);
    if (most >= 1 && most <= ATTEMPTS_MAX)
        return (uint32_t)most;
    return spec->retry.max_attempts > 0 ? spec->retry.max_attempts : 1;
}

/* The other members are not used again. */
static void keep_needed(struct job *job)
{
    for (cJSON *member = job->document->child, *next; member != NULL; member = next) {
        next = member->next;
        if (strcmp(member->string, "config") == 0)
            job->config = member;
        else if (strcmp(member->string, "tags") == 0 && member->child != NULL)
            job->tags = member;
        else if (strcmp(member->string, "name") == 0 && cJSON_IsString(member))
            job->name = member->valuestring;
        else
            cJSON_Delete(cJSON_DetachItemViaPointer(job->document, member));
    }
}

enum status job_read_document(struct job *job, struct bytes text, const struct job_spec *spec, struct error *err)
{
    static const char *const needed[] = {
        "name",   "tags",          "executor",        "config",  "timeout",        "params", "outputs",
        "expect", "on_lease_loss", "skip_exit_codes", "guarded", "observe_guards", "gather", "accepted_warnings",
        NULL};
    enum status status = document_parse_members(text, needed, &job->document, err);
    if (status != STATUS_OK)
        return status == STATUS_NO_MEMORY ? status : error_set(err, STATUS_CORRUPT, "the job's document is not JSON");
    const cJSON *executor = json_get(job->document, "executor");
    if (!cJSON_IsString(executor) || strlen(executor->valuestring) >= sizeof job->executor)
        return error_set(err, STATUS_CORRUPT, "the job's document names no executor");
    memcpy(job->executor, executor->valuestring, strlen(executor->valuestring) + 1);
    job->timeout_ms = read_timeout(job->document, spec);
    const bool is_current = spec->serial != 0 && spec->version == job->key.version;
    job->max_attempts = is_current ? spec->retry.max_attempts : read_max_attempts(text, spec);
    job->outlives_lease = read_outlives_lease(job->document);
    memcpy(job->timezone, spec->timezone, sizeof job->timezone);
    job->is_of_jobs_file = jobs_file_has_placed(text);
    job->text_bytes = sizeof *job + text.size;
    job->name = "";
    if (values_read_job(job, text, err) != STATUS_OK)
        return err->code;
    keep_needed(job);
    buffer_init(&job->variables, JOB_DOCUMENT_MAX);
    if (memchr(text.data, '$', text.size) == NULL)
        return STATUS_OK;
    /* No run gets the secret of the hook. */
    return variables_find(document_member(text, "config"), &job->variables, err);
}

static enum status read_version(struct state_view *view, struct job *job, struct error *err)
{
    struct job_spec spec = {.serial = 0}; /* a deleted job has no spec; the document is enough */
    struct job_row row;
    enum status status = state_get_spec(view, job->key.serial, &spec, err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    job->is_step = spec_is_step(&spec);

    if (status == STATUS_OK && spec.version == job->key.version) { /* state_get_version would read the spec again */
        TRY(state_get_job(view, &spec.id, &row, err));
        return job_read_document(job, row.document, &spec, err);
    }

    status = state_get_version(view, job->key.serial, (uint32_t)job->key.version, &row, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, status, "version %llu of the job is no longer stored",
                         (unsigned long long)job->key.version);
    return status == STATUS_OK ? job_read_document(job, row.document, &spec, err) : status;
}

enum status job_cache_get(struct job_cache *cache, const struct state *state, uint64_t serial, uint32_t version,
                          struct job **ret, struct error *err)
{
    struct job wanted = {.key = {serial, version}};
    struct job *job = map_get(&cache->jobs, &wanted.key, sizeof wanted.key);
    if (job != NULL) {
        unlink_job(cache, job);
        link_newest(cache, job);
        job->references++;
        *ret = job;
        return STATUS_OK;
    }
    struct state_view view;
    job = calloc(1, sizeof *job);
    if (job == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a job's document");
    job->key = wanted.key;
    job->references = 1;
    enum status status = state_view_begin_without_position(state, &view, err);
    if (status == STATUS_OK) {
        status = read_version(&view, job, err);
        state_view_end(&view);
    }
    if (status != STATUS_OK) {
        job_unref(job);
        return status;
    }
    insert(cache, job);
    *ret = job;
    return STATUS_OK;
}
