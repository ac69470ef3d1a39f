#include "exec/attempt/params.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "exec/attempt/env_file.h"
#include "exec/attempt/jobs_file/inherited.h"
#include "exec/attempt/json_references.h"
#include "exec/attempt/run_values.h"
#include "exec/attempt/secret_forms.h"
#include "lib/base/codec.h"
#include "lib/base/map.h"
#include "lib/options/value_places.h"
#include "state/calls/calls.h"
#include "state/trials/names.h"

/* --- overrides --- */

/* An object to which a patch is applied. Objects of cJSON are lists, so with a large patch, looking up each name
 * would take quadratic time; then a map is used. */
struct target {
    cJSON *object;
    bool is_indexed;
    struct map members;
};

enum { SMALL_PATCH = 16 };

static bool is_small(const cJSON *object)
{
    int count = 0;
    for (const cJSON *member = object->child; member != NULL && count <= SMALL_PATCH; member = member->next)
        count++;
    return count <= SMALL_PATCH;
}

static must_use bool index_members(struct target *target)
{
    cJSON *member;
    map_init(&target->members); /* reads a seed from the kernel, so only for large objects */
    target->is_indexed = true;
    cJSON_ArrayForEach(member, target->object)
        if (map_put(&target->members, member->string, strlen(member->string), member, NULL) != STATUS_OK)
            return false;
    return true;
}

/* NULL: no such member. Members that the patch has added are not searched, because names are unique (json_parse). */
static cJSON *take_member(struct target *target, const char *name)
{
    if (!target->is_indexed)
        return cJSON_DetachItemFromObjectCaseSensitive(target->object, name);
    cJSON *member = map_remove(&target->members, name, strlen(name));
    return member != NULL ? cJSON_DetachItemViaPointer(target->object, member) : NULL;
}

static cJSON *merge(cJSON *value, const cJSON *patch);

static must_use bool merge_members(struct target *target, const cJSON *patch)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, patch) {
        cJSON *before = take_member(target, member->string);
        if (cJSON_IsNull(member)) {
            cJSON_Delete(before);
            continue;
        }
        cJSON *after = merge(before, member);
        if (after == NULL || !cJSON_AddItemToObject(target->object, member->string, after)) {
            cJSON_Delete(after);
            return false;
        }
    }
    return true;
}

/* Applies the patch to `value` (NULL: absent) and returns the result; RFC 7396, section 2. Takes ownership of
 * `value`. NULL: no memory. */
static cJSON *merge(cJSON *value, const cJSON *patch)
{
    if (!cJSON_IsObject(patch) || !cJSON_IsObject(value)) {
        cJSON_Delete(value);
        value = cJSON_IsObject(patch) ? cJSON_CreateObject() : cJSON_Duplicate(patch, true);
    }
    if (value == NULL || !cJSON_IsObject(patch))
        return value;
    struct target target = {.object = value};
    bool is_merged = (is_small(patch) || index_members(&target)) && merge_members(&target, patch);
    if (target.is_indexed)
        map_deinit(&target.members);
    if (is_merged)
        return value;
    cJSON_Delete(value);
    return NULL;
}

cJSON *config_merge(const cJSON *config, const cJSON *patch)
{
    cJSON *copy = config != NULL ? cJSON_Duplicate(config, true) : cJSON_CreateObject();
    return copy != NULL ? merge(copy, patch) : NULL;
}

static enum status overridden(const struct attempt *attempt, cJSON **ret, struct error *err)
{
    cJSON *patch = NULL;
    enum status status = json_parse(attempt->overrides, attempt->overrides_size, &patch, err);
    if (status != STATUS_OK)
        return error_wrap(err, "the overrides of this run");
    cJSON *config = cJSON_IsObject(patch) ? config_merge(attempt->job->config, patch) : NULL;
    bool is_object = cJSON_IsObject(patch);
    cJSON_Delete(patch);
    if (!is_object)
        return error_set(err, STATUS_INVALID, "the overrides of this run are not a JSON object");
    if (config == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for the overrides of a run");
    *ret = config;
    return STATUS_OK;
}

/* `*own` is the config of this run alone; NULL: the run has that of its job, which is shared and must not change. */
static enum status resolve_json(const struct plugin_schema *schema, const struct attempt *attempt,
                                const struct plugin_secret_resolver *resolver, cJSON **own, struct error *err)
{
    if (!json_references_exist(schema, *own != NULL ? *own : attempt->job->config))
        return STATUS_OK;
    if (*own == NULL && (*own = cJSON_Duplicate(attempt->job->config, true)) == NULL)
        return error_no_memory(err);
    return json_references_resolve(schema, *own, resolver, err);
}

/* --- secrets --- */

/* A resolver that notes the secrets among its values. */
struct collecting {
    struct variables variables;
    struct run_values values;
    const cJSON *config;
    struct config_files *files;
    struct text_set secrets;
    struct text_set guesses; /* of variables that are secret only by their names */
    uint32_t secret_count;   /* without the guesses */
};

static void collect(void *arg, struct bytes secret)
{
    secret_forms_add(arg, secret);
}

static enum status resolve_collecting(void *arg, const char *kind, const char *name, struct buffer *out,
                                      struct error *err)
{
    struct collecting *c = arg;
    const struct plugin_secret_resolver inner = variables_resolver(&c->variables);
    const size_t before = out->size;
    enum status status;
    if (strcmp(kind, "file") == 0)
        status = config_files_read(c->files, name, out, err);
    else if (c->files->awaited != NULL) /* on a host, both threads would change the user of the process */
        status = error_set(err, STATUS_BUSY, "a file is being read");
    else
        status = inner.resolve(inner.arg, kind, name, out, err);
    if (status != STATUS_OK || out->size <= before)
        return status;

    const enum secrecy secrecy = strcmp(kind, "var") == 0 ? variables_secrecy(&c->variables, name) : SECRECY_FULL;
    if (secrecy != SECRECY_NONE)
        plugin_secret_parts(c->config, out->data + before, collect,
                            secrecy == SECRECY_FULL ? &c->secrets : &c->guesses);
    c->secret_count += secrecy == SECRECY_FULL;
    return STATUS_OK;
}

static const char *find_value(void *arg, const struct value_reference *reference, bool *ret_is_json)
{
    return run_values_find(&((struct collecting *)arg)->values, reference, ret_is_json);
}

static void keep_problem(void *err, const char *field, const char *message)
{
    (void)error_set(err, STATUS_INVALID, "%s: %s", field + 1, message);
}

/* The job may have been saved before its references became live. */
static enum status check_places(const struct plugin_schema *schema, const cJSON *config, struct error *err)
{
    return plugin_schema_check_places(schema, config, keep_problem, NULL, err) == 0 ? STATUS_OK : STATUS_INVALID;
}

static void wipe_texts(cJSON *value)
{
    cJSON *member;
    if (cJSON_IsString(value))
        explicit_bzero(value->valuestring, strlen(value->valuestring));
    cJSON_ArrayForEach(member, value)
        wipe_texts(member);
}

static enum status resolve_all(const struct plugin_schema *schema, const struct attempt *attempt, struct collecting *c,
                               struct plugin_params *ret, struct error *err)
{
    const struct plugin_secret_resolver resolver = {.resolve = resolve_collecting,
                                                    .arg = c,
                                                    .find_value = c->values.are_references_live ? find_value : NULL,
                                                    .secret_count = &c->secret_count};
    cJSON *merged = NULL;
    if (attempt->overrides != NULL && overridden(attempt, &merged, err) != STATUS_OK)
        return err->code;
    c->config = merged != NULL ? merged : attempt->job->config;
    plugin_schema_secrets(schema, c->config, collect, &c->secrets);
    enum status status = resolver.find_value != NULL ? check_places(schema, c->config, err)
                                                     : resolve_json(schema, attempt, &resolver, &merged, err);
    if (status == STATUS_OK)
        status = plugin_schema_params(schema, PLUGIN_SCOPE_JOB, merged != NULL ? merged : attempt->job->config,
                                      &resolver, ret, err);
    wipe_texts(merged);
    cJSON_Delete(merged);
    return status;
}

enum status run_params(const struct plugin_instance *instance, struct attempt *attempt, const struct keyring *keys,
                       struct plugin_params *ret, struct dotenv **ret_env_file, struct error *err)
{
    const struct plugin_component *component = instance->component;
    struct collecting c = {.variables = {.rows = buffer_bytes(&attempt->variables), .keys = keys},
                           .files = &attempt->files,
                           .values = run_values_of(buffer_bytes(&attempt->values))};
    if (c.values.apart_size > 0)
        c.values.used = buffer_bytes(&attempt->inputs);

    struct plugin_params params = {.count = 0};
    struct masker *masker = NULL;
    struct dotenv *env_file = NULL;
    attempt->files.team_users = attempt->team_users.data;
    enum status status = resolve_all(component->schema, attempt, &c, &params, err);
    if (status == STATUS_OK)
        status = plugin_params_check_files(&params, config_files_check, &attempt->files, err);
    const bool has_env_file = strcmp(component->id, "shell") == 0 || strcmp(component->id, "container") == 0;
    if (status == STATUS_OK && component->isolated == NULL && has_env_file)
        status = env_file_read(&params, &instance->host, inherited_of(attempt->job), &attempt->files, collect,
                               &c.secrets, &env_file, err);
    if (status == STATUS_OK)
        status = inherited_find_secrets(attempt->job, collect, &c.secrets, err);
    if (status == STATUS_OK)
        status = masker_new(&c.secrets, &masker, err);
    if (status == STATUS_OK)
        status = masker_add_guesses(&masker, &c.guesses, err);
    if (status != STATUS_OK) {
        masker_unref(masker);
        text_set_deinit(&c.guesses);
        text_set_deinit(&c.secrets);
        dotenv_free(env_file);
        plugin_params_deinit(&params);
        return error_wrap(err, "config");
    }
    masker_unref(attempt->masker);
    attempt->masker = masker;
    *ret = params;
    *ret_env_file = env_file;
    return STATUS_OK;
}

/* --- the environment --- */

/* A key that is the same for every attempt on every node: the slot if there is one, and the node if each node has
 * its own run. A backfill with other parameters than the defaults is other work, so its key has their digest. */
static void write_idempotency_key(struct run_environment *env, const struct attempt *attempt, const char *node_id)
{
    const uint64_t params_digest = run_values_of(buffer_bytes(&attempt->values)).params_digest;
    char slot[TIME_TEXT_SIZE], digest[RUN_DIGEST_TEXT_SIZE] = "";
    if (!id_is_zero(&attempt->call_id)) {
        id_format(CALL_ID_PREFIX, &attempt->call_id, env->idempotency_key);
        return;
    }
    switch (attempt->trigger) {
    case TRIGGER_SCHEDULE:
    case TRIGGER_CATCHUP:
    case TRIGGER_BACKFILL:
        time_format(attempt->scheduled_ms, slot);
        if (params_digest == 0 && !attempt->pinned) { /* snprintf would take 1 % of the instructions of a run */
            (void)stpcpy(stpcpy(stpcpy(env->idempotency_key, env->job_id), ":"), slot);
            return;
        }
        if (params_digest != 0)
            (void)snprintf(digest, sizeof digest, ":%016" PRIx64, params_digest);
        (void)snprintf(env->idempotency_key, sizeof env->idempotency_key, "%s:%s%s%s%s", env->job_id, slot, digest,
                       attempt->pinned ? ":" : "", attempt->pinned ? node_id : "");
        return;
    default:
        (void)snprintf(env->idempotency_key, sizeof env->idempotency_key, "%s%s%s", env->execution_id,
                       attempt->shares_id ? ":" : "", attempt->shares_id ? node_id : "");
    }
}

static uint64_t time_left_ns(const struct attempt *attempt)
{
    const int64_t timeout_ms = attempt->job->timeout_ms;
    const int64_t left_ms = timeout_ms - (attempt->detaching != NULL ? attempt->detaching->before_ms : 0);
    return left_ms > 0 ? (uint64_t)left_ms * 1000000 : timeout_ms > 0;
}

void run_environment_fill(struct run_environment *ret, const struct attempt *attempt,
                          const struct plugin_params *params, const struct run_message *message, const char *node_id,
                          uint64_t output_limit, uint32_t sample_rate)
{
    id_format(JOB_ID_PREFIX, &attempt->job_id, ret->job_id);
    id_format(EXECUTION_ID_PREFIX, &attempt->execution, ret->execution_id);
    *(char *)mempcpy(ret->job_name, attempt->job_name, job_name_plain_size(attempt->job_name)) = '\0';
    write_idempotency_key(ret, attempt, node_id);
    const struct id *round = id_is_zero(&attempt->round) ? &attempt->execution : &attempt->round;
    trace_parent_write(round, &attempt->execution, attempt->number, trace_is_sampled(round, sample_rate),
                       ret->traceparent);
    ret->run = (struct chronos_run){
        .struct_size = sizeof ret->run,
        .attempt = attempt->number,
        .max_attempts = attempt->job->max_attempts,
        .n_params = params->count,
        .run_token = attempt->token,
        .scheduled_unix_ns = attempt->scheduled_ms * 1000000,
        .timeout_ns = time_left_ns(attempt),
        .job_version = attempt->job_version,
        .job_id = ret->job_id,
        .job_name = ret->job_name,
        .execution_id = ret->execution_id,
        .node_id = node_id,
        .trigger = run_trigger_name(attempt->trigger),
        .traceparent = ret->traceparent,
        .idempotency_key = ret->idempotency_key,
        .params = params->items,
        .output_limit = output_limit,
        .context = message->items,
        .n_context = message->count,
        .fencing_number = attempt->fencing_number,
        .inserted = params->inserted,
        .n_inserted = params->inserted_count,
        .group = attempt->call_group,
        .holds_secret = params->holds_secret,
        .cluster_id = attempt->cluster_id,
    };
}
