#include "node/api/request/output_rights.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/json_members.h"
#include "lib/base/loop/budget.h"
#include "lib/base/value_reference.h"
#include "node/api/request/job_rights.h"
#include "model/dependencies.h"
#include "model/scope.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"
#include "state/sets/items.h"

struct output_key {
    uint64_t serial;
    char name[VALUE_REFERENCE_NAME_MAX + 1]; /* "": stands for the producer */
};

struct protected_output {
    struct output_key key;
    struct guarded_job producer;
    struct protected_output *next;
};

void output_rights_init(struct output_rights *rights, const struct api *api, const struct caller *caller,
                        struct state_view *view)
{
    *rights = (struct output_rights){.api = api, .caller = caller};
    lineage_init(&rights->jobs, view, &children_table);
    map_init(&rights->outputs);
}

void output_rights_deinit(struct output_rights *rights)
{
    for (struct protected_output *at = rights->first, *next; at != NULL; at = next) {
        next = at->next;
        free(at);
    }
    map_deinit(&rights->outputs);
    lineage_deinit(&rights->jobs);
}

void output_rights_add(struct output_rights *rights, uint64_t serial)
{
    uint8_t item[DEPENDS_ITEM_SIZE] = {0};
    struct job_spec spec;
    struct error ignored; /* a deleted job has no readers */
    if (state_get_spec(rights->jobs.view, serial, &spec, &ignored) == STATUS_NOT_FOUND ||
        !lineage_read(&rights->jobs, serial, &spec))
        return;
    memcpy(item, spec.id.bytes, sizeof spec.id.bytes);
    lineage_add_depends(&rights->jobs, (struct bytes){item, sizeof item});
}

/* Returns the size that counts. */
static size_t make_key(uint64_t serial, const char *name, struct output_key *ret)
{
    ret->serial = serial;
    (void)snprintf(ret->name, sizeof ret->name, "%s", name);
    for (char *at = ret->name; *at != '\0'; at++)
        *at |= 0x20; /* case does not count */
    return sizeof ret->serial + strlen(ret->name);
}

const struct guarded_job *output_rights_get(const struct output_rights *rights, uint64_t serial, const char *name)
{
    struct output_key key;
    const size_t size = make_key(serial, name, &key);
    return map_get(&rights->outputs, &key, size);
}

/* --- the search --- */

enum status job_read_restricted_option(const struct api *api, struct state_view *view, const struct id *job,
                                       const char **ret, struct error *err)
{
    static const char *const members[] = {"executor", "config"};
    struct job_row row;
    *ret = NULL;
    enum status status = state_get_job(view, job, &row, err);
    if (status)
        return status;
    cJSON *document = cJSON_CreateObject();
    for (size_t i = 0; i < sizeof members / sizeof *members && !status; i++) {
        cJSON *member = document_member_parse(row.document, members[i]);
        if (document_member(row.document, members[i]).size > 0 &&
            !cJSON_AddItemToObject(document, members[i], member)) {
            cJSON_Delete(member);
            status = error_no_memory(err);
        }
    }
    *ret = status ? NULL : job_restricted_option(api, document);
    cJSON_Delete(document);
    return status;
}

static enum status protect(struct output_rights *rights, const struct guarded_job *producer, const char *name,
                           struct error *err)
{
    if (output_rights_get(rights, producer->serial, name) != NULL)
        return STATUS_OK;
    struct protected_output *output = calloc(1, sizeof *output);
    if (output == NULL)
        return error_no_memory(err);
    const size_t size = make_key(producer->serial, name, &output->key);
    output->producer = *producer;
    *(rights->last != NULL ? &rights->last->next : &rights->first) = output;
    rights->last = output;
    return map_put(&rights->outputs, &output->key, size, &output->producer, NULL) ? error_no_memory(err) : STATUS_OK;
}

/* `use`: "JOBID.NAME". NOT_FOUND: the job is deleted, or `use` is a parameter. */
static enum status find_producer(struct state_view *view, const char *use, uint64_t *ret_serial, const char **ret_name,
                                 struct error *err)
{
    const char *dot = strrchr(use, '.');
    struct job_row row;
    struct id id;
    if (dot == NULL || !id_parse(JOB_ID_PREFIX, use, (size_t)(dot - use), &id))
        return STATUS_NOT_FOUND;
    const enum status status = state_get_job(view, &id, &row, err);
    *ret_serial = status ? 0 : row.serial;
    *ret_name = dot + 1;
    return status;
}

static enum status protect_use(struct output_rights *rights, const struct guarded_job *user, const char *use,
                               struct error *err)
{
    struct guarded_job producer = *user;
    const char *name = "";
    enum status status = find_producer(rights->jobs.view, use, &producer.serial, &name, err);
    if (status || (status = protect(rights, &producer, "", err)))
        return or_absent(status);
    return protect(rights, &producer, name, err);
}

/* Protects the output that has the list of a job with `each`. */
static enum status protect_list(struct output_rights *rights, const struct guarded_job *user, uint64_t fan_out,
                                struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(rights->jobs.view, fan_out, &spec, err));
    const char *list = texts_next(spec.rules.list_output, NULL);
    return list != NULL ? protect_use(rights, user, list, err) : STATUS_OK;
}

/* Protects the outputs that the job reads, and the list for whose items it runs. Without an option in `user`, only if
 * the job has one. */
static enum status protect_uses(struct output_rights *rights, struct guarded_job user, struct error *err)
{
    if (budget_is_spent())
        return budget_refusal(err);

    struct job_spec spec;
    uint64_t fan_out = 0;
    enum status status = state_get_spec(rights->jobs.view, user.serial, &spec, err);
    if (status)
        return or_absent(status);
    TRY(state_find_fan_out(rights->jobs.view, user.serial, &fan_out, err));
    if (user.option == NULL && (spec.rules.value_uses.size > 0 || fan_out != 0))
        TRY(or_absent(job_read_restricted_option(rights->api, rights->jobs.view, &spec.id, &user.option, err)));
    if (user.option == NULL)
        return STATUS_OK;

    for (const char *use = NULL; !status && (use = texts_next(spec.rules.value_uses, use)) != NULL;)
        status = protect_use(rights, &user, use, err);
    if (!status && fan_out != 0)
        status = protect_list(rights, &user, fan_out, err);
    return or_absent(status);
}

enum status output_rights_find(struct output_rights *rights, struct error *err)
{
    enum status status = STATUS_OK;
    if (rights->caller->role == ROLE_ADMINISTRATOR)
        return STATUS_OK;
    for (const struct relative *at = NULL; !status && (at = lineage_next(&rights->jobs, at)) != NULL;)
        status = protect_uses(rights, (struct guarded_job){at->serial, at->serial, NULL}, err);
    for (const struct protected_output *at = rights->first; !status && at != NULL; at = at->next) /* the list grows */
        if (at->key.name[0] == '\0')
            status = protect_uses(rights, at->producer, err);
    return !status && rights->jobs.status ? lineage_error(&rights->jobs, err) : status;
}

/* --- refusals --- */

enum status output_rights_refuse(const struct output_rights *rights, const struct guarded_job *producer,
                                 const char *field, const char *action, struct error *err)
{
    struct job_spec spec;
    char reader[JOB_NAME_TEXT_SIZE + sizeof "the job \"\""] = "a job outside of your scope";
    if (scope_has_job(rights->jobs.view, producer->reader, &rights->caller->scope) &&
        state_get_spec(rights->jobs.view, producer->reader, &spec, err) == STATUS_OK)
        (void)snprintf(reader, sizeof reader, "the job \"%.100s\"", spec.name);
    return error_set_field(err, STATUS_FORBIDDEN, field,
                           "only an administrator may %s, because the output reaches %s, which has \"%s\"", action,
                           reader, producer->option);
}

enum status output_rights_check_config(const struct api *api, const struct caller *caller, struct state_view *view,
                                       uint64_t serial, struct error *err)
{
    struct output_rights rights;
    output_rights_init(&rights, api, caller, view);
    output_rights_add(&rights, serial);
    enum status status = output_rights_find(&rights, err);
    const struct guarded_job *producer = output_rights_get(&rights, serial, "");
    if (!status && producer != NULL)
        status = output_rights_refuse(&rights, producer, "", "produce this job's output with another config", err);
    output_rights_deinit(&rights);
    return status;
}

enum status output_rights_check_one(const struct output_rights *rights, uint64_t serial, const char *name,
                                    struct error *err)
{
    const struct guarded_job *producer = output_rights_get(rights, serial, name);
    char action[sizeof "give the output \"\"" + VALUE_REFERENCE_NAME_MAX];
    (void)snprintf(action, sizeof action, "give the output \"%s\"", name);
    return producer != NULL ? output_rights_refuse(rights, producer, "/outputs", action, err) : STATUS_OK;
}

enum status output_rights_check_given(const struct api *api, const struct caller *caller, struct state_view *view,
                                      struct bytes outputs, struct error *err)
{
    struct output_rights rights;
    enum status status = STATUS_OK;
    const char *name = "";
    uint64_t serial = 0;
    output_rights_init(&rights, api, caller, view);
    for (struct value value = {.name = NULL}; !status && values_next(outputs, &value);)
        if (!(status = find_producer(view, value.name, &serial, &name, err)))
            output_rights_add(&rights, serial);
    if (!status)
        status = output_rights_find(&rights, err);
    for (struct value value = {.name = NULL}; !status && values_next(outputs, &value);)
        if (!(status = find_producer(view, value.name, &serial, &name, err)))
            status = output_rights_check_one(&rights, serial, name, err);
    output_rights_deinit(&rights);
    return status;
}
