/* SOURCE, and what puts, renames and deletions do to the source of a document. */
#include <string.h>

#include "state/apply/apply_internal.h"
#include "state/sources/sources.h"

enum { PREFIX_SIZE = sizeof NOTIFIER_PREFIX - 1 };

static struct row_key key_of(const struct row_table *table, unsigned kind, const char *name)
{
    if (kind == MANAGED_JOB && strncmp(name, NOTIFIER_PREFIX, PREFIX_SIZE) == 0 && name[PREFIX_SIZE] != '\0')
        return *KEY(table, MANAGED_RESOURCE(RESOURCE_NOTIFIER), name + PREFIX_SIZE);
    return *KEY(table, kind, name);
}

static void take_source(struct reader *r, struct source_row *ret)
{
    take_string(r, ret->source, sizeof ret->source);
    take_string(r, ret->revision, sizeof ret->revision);
    ret->disables = take_u8(r) != 0;
}

static enum status record(struct apply *a, unsigned kind, const char *name, const struct source_row *source)
{
    const struct row_key key = key_of(&sources_table, kind, name), drift = key_of(&drift_table, kind, name);
    const enum status status = apply_drop(a, &drift);
    if (status)
        return status;
    return source->source[0] != '\0' ? apply_put(a, &key, source) : apply_drop(a, &key);
}

enum status source_forget(struct apply *a, unsigned kind, const char *name)
{
    return has_rule(a, RULE_SOURCES) ? record(a, kind, name, &(struct source_row){.source = ""}) : STATUS_OK;
}

enum status source_follow_put(struct apply *a, unsigned kind, const char *name, bool is_edit)
{
    const int tag = kind == MANAGED_JOB ? COMMAND_FIELD_JOB_SOURCE : COMMAND_FIELD_SOURCE;
    const struct bytes field = a->own.values[tag - COMMAND_FIELD_OWN];
    if (!has_rule(a, RULE_SOURCES) || (field.data == NULL && !is_edit))
        return STATUS_OK;
    if (field.data != NULL) {
        struct reader r = reader_of(field.data, field.size);
        struct source_row source;
        take_source(&r, &source);
        return reader_done(&r) ? record(a, kind, name, &source) : apply_malformed(a);
    }
    const struct row_key key = key_of(&sources_table, kind, name), drift = key_of(&drift_table, kind, name);
    struct drift_row row = {.at_ms = a->wall_ms};
    memcpy(row.by, a->origin.principal, sizeof row.by);
    const enum status status = apply_find(a, &key);
    return status ? or_absent(status) : apply_put(a, &drift, &row);
}

enum status source_follow_rename(struct apply *a, const char *before, const char *after)
{
    struct source_row source;
    if (!has_rule(a, RULE_SOURCES))
        return STATUS_OK;
    enum status status = apply_get(a, KEY(&sources_table, MANAGED_JOB, before), &source);
    if (status)
        return or_absent(status);
    status = source_forget(a, MANAGED_JOB, before);
    return status ? status : record(a, MANAGED_JOB, after, &source);
}

/* *ret 0: there is no such document. */
static enum status read_version(struct apply *a, unsigned kind, const char *name, int64_t *ret)
{
    char job_name[PREFIX_SIZE + JOB_NAME_TEXT_SIZE];
    struct resource_row resource = {.version = 0};
    struct job_row job = {.version = 0};
    struct id id;
    enum status status;
    if (kind == MANAGED_JOB || kind == MANAGED_RESOURCE(RESOURCE_NOTIFIER)) {
        const char *end = stpcpy(stpcpy(job_name, kind == MANAGED_JOB ? "" : NOTIFIER_PREFIX), name);
        status = state_find_job(&a->view, job_name, (size_t)(end - job_name), &id, a->err);
        if (!status)
            status = apply_get(a, KEY(&jobs_table, &id), &job);
    } else {
        status = apply_get(a, KEY(&resources_table, kind - 1, name), &resource);
    }
    *ret = job.version + resource.version;
    return or_absent(status);
}

enum status apply_source(struct apply *a)
{
    for (uint32_t version; (version = take_u32(&a->body)) != 0;) {
        char name[JOB_NAME_TEXT_SIZE];
        struct source_row source;
        int64_t present = 0;
        const unsigned kind = take_u8(&a->body);
        take_string(&a->body, name, sizeof name);
        take_source(&a->body, &source);
        if (a->body.failed || name[0] == '\0' || kind > MANAGED_RESOURCE(RESOURCE_TEAM))
            return apply_malformed(a);
        enum status status = read_version(a, kind, name, &present);
        if (!status && present == version)
            status = record(a, kind, name, &source);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
