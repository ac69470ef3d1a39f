/* Fields of a job of dkron that all executors have: nodes, retries, labels and processors. */
#include <stdlib.h>
#include <string.h>

#include "ctl/migrate/dkron_job.h"
#include "ctl/migrate/dkron_text.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

enum { ATTEMPTS_LIMIT = 100 };

/* --- nodes --- */

static bool is_node_tag(const char *key, const char *value, size_t size)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/";
    for (size_t i = 0; i < size; i++)
        if ((unsigned char)value[i] < 0x20 || value[i] == 0x7f)
            return false;
    return *key != '\0' && strlen(key) <= NODE_TAG_KEY_MAX && key[strspn(key, allowed)] == '\0' &&
           size <= NODE_TAG_VALUE_MAX;
}

/* "web:2" means two nodes with the value "web". Returns that number; INT64_MAX: all of them. */
static int64_t add_node_tag(struct dkron_job *job, cJSON *tags, const char *key, const char *text)
{
    char value[NODE_TAG_VALUE_MAX + 1] = "";
    const size_t size = strcspn(text, ":");
    int64_t count = 0; /* stays if it is no number */
    if (is_node_tag(key, text, size) && cJSON_GetArraySize(tags) < NODE_TAGS_MAX)
        (void)cJSON_AddStringToObject(tags, key, memcpy(value, text, size));
    else
        dkron_disable(job, "the tag \"%s\" is left out, as `placement` cannot have its name, value or number",
                      dkron_shown(key).text);
    if (text[size] != ':' || strchr(text + size + 1, ':') != NULL)
        return INT64_MAX;
    return go_int_read(text + size + 1, &count) ? count : 0;
}

static void add_placement(struct dkron_job *job)
{
    const cJSON *old = source_object(job->from, "tags"), *tag;
    cJSON *placement = cJSON_AddObjectToObject(job->json, "placement");
    cJSON *tags = cJSON_AddObjectToObject(placement, "tags");
    int64_t least = INT64_MAX;
    cJSON_ArrayForEach(tag, old) {
        const char *text = source_as_text(tag);
        const int64_t count = text != NULL || cJSON_IsNull(tag)
                                  ? add_node_tag(job, tags, tag->string, text != NULL ? text : "")
                                  : INT64_MAX;
        least = count < least ? count : least;
    }
    if (least == INT64_MAX) {
        (void)cJSON_AddTrueToObject(placement, "all");
        dkron_remark(job, "as in dkron, every node runs it; remove `all` from `placement` if one is enough");
    } else if (least > 1) {
        dkron_remark(job, "dkron runs it on %lld nodes at once, Chronos on one of them", (long long)least);
    } else if (least < 1) {
        dkron_disable(job, "dkron runs it on no node, as a tag has no positive number after its colon");
    }
    if (cJSON_GetArraySize(tags) > 0)
        dkron_remark(job, "the nodes need these tags: cluster.tags in their configuration");
    else
        cJSON_DeleteItemFromObjectCaseSensitive(placement, "tags");
}

/* --- policies --- */

static void add_retries(struct dkron_job *job, bool is_shell)
{
    const int64_t retries = source_number(job->from, "retries", 0, UINT32_MAX, 0);
    cJSON *policy = cJSON_AddObjectToObject(job->json, "retry_policy");
    (void)cJSON_AddNumberToObject(policy, "max_attempts",
                                  retries < ATTEMPTS_LIMIT ? (double)retries + 1 : ATTEMPTS_LIMIT);
    if (retries == 0) { /* a run must not start again on another node either */
        dkron_add_text(job, job->json, "on_node_loss", "fail");
        return;
    }
    dkron_add_text(job, policy, "initial_interval", "1s"); /* dkron waits a few seconds at most */
    dkron_add_text(job, policy, "max_interval", "1s");
    if (retries >= ATTEMPTS_LIMIT)
        dkron_remark(job, "dkron makes %lld retries, a job at most %d", (long long)retries, ATTEMPTS_LIMIT - 1);
    if (!is_shell)
        dkron_remark(job, "dkron retries after each unexpected status, Chronos only after 408, 425, 429 and 5xx");
}

static void add_policies(struct dkron_job *job, bool is_shell)
{
    static const char *const choices[] = {"allow", "forbid", NULL};
    dkron_add_text(job, job->json, "concurrency", choices[source_choice(job->from, "concurrency", choices, 0)]);
    if (!json_has_string(job->json, "schedule", "@manually"))
        dkron_add_text(job, job->json, "missed_run_policy", "ignore");
    add_retries(job, is_shell);
    if (source_bool(job->from, "disabled", false))
        (void)cJSON_AddFalseToObject(job->json, "enabled");
    if (!source_bool(job->from, "ephemeral", false))
        return;
    (void)cJSON_AddNumberToObject(job->json, "max_runs", 1);
    dkron_add_text(job, job->json, "after_last", "delete");
    dkron_remark(job, "dkron deletes it after its first success, Chronos after its first run by the schedule");
}

/* --- labels and output --- */

static void add_labels(struct dkron_job *job)
{
    const char *title = dkron_text(job->from, "displayname"), *owner = dkron_text(job->from, "owner"),
               *mail = dkron_text(job->from, "owner_email");
    const cJSON *labels = source_object(job->from, "metadata"), *label;
    cJSON *tags = cJSON_AddObjectToObject(job->json, "tags"); /* migration_fit removes an empty one */
    if (title != NULL)
        (void)cJSON_AddStringToObject(job->json, "description", title);
    cJSON_ArrayForEach(label, labels)
        if (source_as_text(label) != NULL)
            (void)cJSON_AddStringToObject(tags, label->string, label->valuestring);
    if (owner != NULL && source_peek(tags, "owner") == NULL)
        (void)cJSON_AddStringToObject(tags, "owner", owner);
    else if (owner != NULL)
        dkron_remark(job, "left out: the owner %s, as metadata has this key, too", dkron_shown(owner).text);
    if (mail != NULL)
        dkron_remark(job, "for mail to %s make a notifier with the executor smtp, and name it in `notify`",
                     dkron_shown(mail).text);
}

/* Processors only get the output. Chronos always keeps it, as dkron does with `forward`. */
static void add_processors(struct dkron_job *job, bool is_shell)
{
    const cJSON *processors = source_object(job->from, "processors"), *processor, *option;
    cJSON_ArrayForEach(processor, processors) {
        if (!is_shell || strcmp(processor->string, "syslog") != 0) {
            source_mark(processor, SOURCE_TAKEN);
            dkron_remark(job, "left out: the processor %s; `chronosctl run output` shows what the job wrote",
                         dkron_shown(processor->string).text);
            continue;
        }
        const cJSON *options = source_as_object(processor);
        (void)cJSON_AddTrueToObject(job->json, "syslog");
        cJSON_ArrayForEach(option, options)
            source_mark(option, SOURCE_LEFT_OUT);
        (void)source_text(options, "forward");
    }
}

void dkron_add_settings(struct dkron_job *job, bool is_shell)
{
    static const char *const history[] = {"id",          "status",       "next",       "success_count",
                                          "error_count", "last_success", "last_error", NULL};
    add_policies(job, is_shell);
    add_labels(job);
    add_placement(job);
    add_processors(job, is_shell);
    source_mark_members(job->from, history, SOURCE_TAKEN);
}
