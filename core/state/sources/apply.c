/* SOURCE, and what puts, renames and deletions do to the source of a document. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/audit/apply_internal.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"
#include "state/sources/record.h"

enum { PREFIX_SIZE = sizeof NOTIFIER_PREFIX - 1 };

/* A document as the keys of this folder name it. */
struct place {
    unsigned kind;
    const char *name;
};
#define KEY_AT(table, place) KEY(table, (place).kind, (place).name)

static struct place place_of(unsigned kind, const char *name)
{
    if (kind == MANAGED_JOB && strncmp(name, NOTIFIER_PREFIX, PREFIX_SIZE) == 0 && name[PREFIX_SIZE] != '\0')
        return (struct place){MANAGED_RESOURCE(RESOURCE_NOTIFIER), name + PREFIX_SIZE};
    return (struct place){kind, name};
}

static struct bytes take_former_names(struct reader *r)
{
    const struct bytes names = take_blob(r);
    r->failed |= names.size == 0 || ((const char *)names.data)[names.size - 1] != '\0';
    if (r->failed)
        return names;

    r->failed |= texts_count(names) > SOURCE_FORMER_NAMES_MAX;
    for (const char *name = texts_next(names, NULL); name != NULL; name = texts_next(names, name))
        r->failed |= name[0] == '\0' || strlen(name) > JOB_NAME_MAX;
    return names;
}

static void take_source(const struct apply *a, struct reader *r, struct source_row *ret)
{
    *ret = (struct source_row){.writer = deployment_of(a).writer};
    take_string(r, ret->source, sizeof ret->source);
    take_string(r, ret->revision, sizeof ret->revision);
    const uint8_t flags = take_u8(r);
    ret->disables = (flags & SOURCE_DISABLES) != 0;
    if (!has_rule(a, RULE_SOURCE_RECORDS))
        return;

    ret->declares = (flags & SOURCE_DECLARES) != 0;
    ret->keeps_source = (flags & SOURCE_KEEPS_SOURCE) != 0 && has_rule(a, RULE_DISABLED_BY);
    if ((flags & SOURCE_HAS_FINGERPRINT) != 0)
        ret->fingerprint = take_i64(r);
    if ((flags & SOURCE_HAS_FORMER_NAMES) != 0)
        ret->former_names = take_former_names(r);
}

/* --- the stored document --- */

struct stored {
    int64_t version; /* 0: there is no such document */
    struct id job;
    bool has_finished;
    struct bytes document; /* borrowed until the next read or write */
};

static enum status read_stored(struct apply *a, struct place place, struct stored *ret)
{
    *ret = (struct stored){.document = {"{}", 2}};
    if (place.kind != MANAGED_JOB && place.kind != MANAGED_RESOURCE(RESOURCE_NOTIFIER)) {
        struct resource_row resource;
        const enum status status = apply_get(a, KEY(&resources_table, place.kind - 1, place.name), &resource);
        if (status == STATUS_OK)
            *ret = (struct stored){.version = resource.version, .document = resource.document};
        return or_absent(status);
    }

    char name[PREFIX_SIZE + JOB_NAME_TEXT_SIZE];
    const char *end = stpcpy(stpcpy(name, place.kind == MANAGED_JOB ? "" : NOTIFIER_PREFIX), place.name);
    struct job_row job;
    enum status status = state_find_job(&a->view, name, (size_t)(end - name), &ret->job, a->err);
    if (status == STATUS_OK)
        status = apply_get(a, KEY(&jobs_table, &ret->job), &job);
    if (status)
        return or_absent(status);

    ret->version = job.version;
    ret->document = job.document;
    ret->has_finished = job.disabled_reason == DISABLED_ENDED || job.disabled_reason == DISABLED_MAX_RUNS;
    return STATUS_OK;
}

/* The document is in the state, at `place`. The absence gets `name`. */
static enum status note_absence(struct apply *a, struct place place, const char *name, const struct source_row *of,
                                enum absence_reason reason)
{
    struct stored stored;
    TRY(read_stored(a, place, &stored));

    const struct deployment deployment = deployment_of(a);
    struct source_absence absence = {
        .reason = reason, .writer = of->writer, .fingerprint = of->fingerprint, .at_ms = a->wall_ms, .job = stored.job};
    memcpy(absence.source, of->source, sizeof absence.source);
    memcpy(absence.revision, of->revision, sizeof absence.revision);
    memcpy(absence.by, a->origin.principal, sizeof absence.by);
    memcpy(absence.by_source, deployment.source, sizeof absence.by_source);
    if (reason == ABSENCE_DELETED && stored.has_finished) {
        absence.reason = ABSENCE_FINISHED;
        absence.times = source_hash_times(stored.document);
    }

    auto_buffer struct buffer kept = {.limit = ENTRY_SIZE_MAX};
    const struct bytes tags = document_member(stored.document, "tags");
    if (tags.size > 0)
        TRY(apply_keep(a, &kept, tags));
    absence.tags = buffer_bytes(&kept);
    return absence_put(a, place.kind, name, &absence);
}

/* --- former names --- */

/* Zero: the name is no former name of a job that exists. */
static enum status find_former_bearer(struct apply *a, const char *source, struct place place, struct id *ret)
{
    struct source_absence absence;
    bool exists = false;
    TRY(apply_get_or_zeros(a, KEY(&absences_table, source_hash(source), place.kind, place.name), &absence));
    if (absence.reason == ABSENCE_RENAMED)
        TRY(apply_exists(a, KEY(&jobs_table, &absence.job), &exists));

    *ret = exists ? absence.job : (struct id){{0}};
    return STATUS_OK;
}

/* The source gets a document of this name. Another job keeps it as a former name, because a revert gives it back. */
static enum status end_absence(struct apply *a, const char *source, struct place place)
{
    struct id bearer;
    TRY(find_former_bearer(a, source, place, &bearer));
    if (!id_is_zero(&bearer))
        return STATUS_OK;
    return absence_drop(a, source, place.kind, place.name);
}

static enum status note_rename(struct apply *a, struct place before, struct place after,
                               const struct source_row *source)
{
    struct stored stored;
    struct id bearer;
    TRY(read_stored(a, before, &stored));
    TRY(find_former_bearer(a, source->source, after, &bearer));

    if (id_compare(&bearer, &stored.job) == 0) {
        TRY(absence_drop(a, source->source, after.kind, after.name));

        /* The same revert may return the freed name to another job, and must still do so after an interruption. */
        TRY(find_former_bearer(a, source->source, before, &bearer));
        if (!id_is_zero(&bearer))
            return STATUS_OK;
    }
    return note_absence(a, before, before.name, source, ABSENCE_RENAMED);
}

static enum status note_former_names(struct apply *a, struct place place, struct source_row source)
{
    const struct bytes names = source.former_names;
    for (const char *name = texts_next(names, NULL); name != NULL; name = texts_next(names, name)) {
        struct source_absence earlier;
        TRY(apply_get_or_zeros(a, KEY(&absences_table, source_hash(source.source), place.kind, name), &earlier));
        source.fingerprint = earlier.fingerprint;
        TRY(note_absence(a, place, name, &source, ABSENCE_RENAMED));
    }
    return STATUS_OK;
}

/* --- another source --- */

static void write_source(struct buffer *out, const char *source)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "source", source[0] != '\0' ? source : NULL);
    json_object_end(&w);
}

/* One command may move many documents, so apply writes their entries. */
static enum status audit_move(struct apply *a, struct place place, const char *from, const char *to)
{
    auto_buffer struct buffer target = {.limit = AUDIT_CHANGE_MAX};
    auto_buffer struct buffer before = {.limit = AUDIT_CHANGE_MAX};
    auto_buffer struct buffer after = {.limit = AUDIT_CHANGE_MAX};
    char id[ID_TEXT_SIZE];
    struct stored stored;
    TRY(read_stored(a, place, &stored));
    id_format(JOB_ID_PREFIX, &stored.job, id);

    struct json_writer w = json_writer_on(&target);
    json_object_begin(&w);
    json_member_string(&w, "type", source_kind_noun(place.kind));
    if (place.kind == MANAGED_JOB)
        json_member_string(&w, "id", id);
    json_member_string(&w, "name", place.name);
    json_object_end(&w);
    write_source(&before, from);
    write_source(&after, to);
    if (target.failed || before.failed || after.failed)
        return error_no_memory(a->err);

    const char *action = to[0] != '\0' ? "source.take" : "source.disown";
    const struct audit_entry of_command = a->origin.audit;
    a->origin.audit = (struct audit_entry){
        {action, strlen(action)}, buffer_bytes(&target), buffer_bytes(&before), buffer_bytes(&after), of_command.node};
    const enum status status = write_audit(a);
    a->origin.audit = of_command;
    return status;
}

/* `to` "": the document is disowned. */
static enum status note_move(struct apply *a, struct place place, const char *to)
{
    struct source_row present;
    if (!has_rule(a, RULE_SOURCE_RECORDS))
        return STATUS_OK;
    TRY(apply_get_or_zeros(a, KEY_AT(&sources_table, place), &present));
    if (present.source[0] == '\0' || strcmp(present.source, to) == 0)
        return STATUS_OK;

    TRY(audit_move(a, place, present.source, to));
    if (to[0] == '\0')
        return STATUS_OK;
    return note_absence(a, place, place.name, &present, ABSENCE_TAKEN);
}

/* --- puts, renames and deletions --- */

static enum status erase(struct apply *a, struct place place)
{
    TRY(apply_drop(a, KEY_AT(&drift_table, place)));
    return apply_drop(a, KEY_AT(&sources_table, place));
}

static enum status record(struct apply *a, struct place place, struct source_row source)
{
    if (source.source[0] == '\0')
        return erase(a, place);

    if (has_rule(a, RULE_SOURCE_RECORDS)) {
        struct source_row present;
        TRY(apply_get_or_zeros(a, KEY_AT(&sources_table, place), &present));
        if (strcmp(present.source, source.source) != 0)
            TRY(end_absence(a, source.source, place));
        else if (source.writer == 0) /* An administrator deploys for a team. */
            source.writer = present.writer;
        TRY(note_former_names(a, place, source));
    }
    TRY(apply_drop(a, KEY_AT(&drift_table, place)));
    return apply_put(a, KEY_AT(&sources_table, place), &source);
}

static struct bytes source_field(const struct apply *a, unsigned kind)
{
    const int tag = kind == MANAGED_JOB ? COMMAND_FIELD_JOB_SOURCE : COMMAND_FIELD_SOURCE;
    return a->own.values[tag - COMMAND_FIELD_OWN];
}

struct source_row source_of_job_put(const struct apply *a)
{
    struct source_row source = {.source = ""};
    const struct bytes field = source_field(a, MANAGED_JOB);
    if (!has_rule(a, RULE_SOURCE_RECORDS) || field.data == NULL)
        return source;

    struct reader r = reader_of(field.data, field.size);
    take_source(a, &r, &source); /* source_follow_put reports a malformed field */
    return source;
}

/* Returns a positive hash of the stored document, or 0 if this command brings dependencies that the document lacks. */
static enum status hash_stored(struct apply *a, struct place place, int64_t *ret)
{
    struct stored stored;
    TRY(read_stored(a, place, &stored));

    const bool has_list = a->own.values[COMMAND_FIELD_DEPENDS - COMMAND_FIELD_OWN].data != NULL;
    const uint64_t hash = hash64(0, stored.document.data, stored.document.size);
    *ret = place.kind == MANAGED_JOB && has_list ? 0 : (int64_t)(hash >> 1) | 1;
    return STATUS_OK;
}

/* Remembers the document before its first edit by hand. */
static enum status note_deployed(struct apply *a, struct place place)
{
    struct source_row source;
    bool has_drift = false;
    TRY(apply_get_or_zeros(a, KEY_AT(&sources_table, place), &source));
    if (source.source[0] == '\0')
        return STATUS_OK;
    TRY(apply_exists(a, KEY_AT(&drift_table, place), &has_drift));
    if (has_drift)
        return STATUS_OK;

    TRY(hash_stored(a, place, &source.deployed));
    return apply_put(a, KEY_AT(&sources_table, place), &source);
}

enum status source_prepare_put(struct apply *a, unsigned kind, const char *name, struct bytes document, bool *is_edit)
{
    const struct place place = place_of(kind, name);
    const struct deployment deployment = deployment_of(a);
    if (deployment.source[0] != '\0' && source_field(a, kind).data != NULL)
        return note_move(a, place, deployment.source);
    if (*is_edit && has_rule(a, RULE_DRIFT_ENDS))
        TRY(note_deployed(a, place));
    if (!has_rule(a, RULE_SOURCE_RECORDS) || kind != MANAGED_RESOURCE(RESOURCE_VARIABLE))
        return STATUS_OK;

    struct source_row source;
    struct stored stored;
    TRY(apply_get_or_zeros(a, KEY_AT(&sources_table, place), &source));
    TRY(read_stored(a, place, &stored));
    if (source_allows_edit(&source, stored.document, document))
        *is_edit = false;
    return STATUS_OK;
}

enum status source_follow_put(struct apply *a, unsigned kind, const char *name, bool is_edit)
{
    const struct place place = place_of(kind, name);
    const struct bytes field = source_field(a, kind);
    if (!has_rule(a, RULE_SOURCES) || (field.data == NULL && !is_edit))
        return STATUS_OK;
    if (field.data != NULL) {
        struct reader r = reader_of(field.data, field.size);
        struct source_row source;
        take_source(a, &r, &source);
        return reader_done(&r) ? record(a, place, source) : apply_malformed(a);
    }

    struct source_row source;
    const enum status status = apply_get(a, KEY_AT(&sources_table, place), &source);
    if (status)
        return or_absent(status);

    int64_t hash = 0;
    if (source.deployed != 0)
        TRY(hash_stored(a, place, &hash));
    if (hash != 0 && hash == source.deployed)
        return apply_drop(a, KEY_AT(&drift_table, place));

    struct drift_row row = {.at_ms = a->wall_ms};
    memcpy(row.by, a->origin.principal, sizeof row.by);
    return apply_put(a, KEY_AT(&drift_table, place), &row);
}

enum status source_follow_rename(struct apply *a, const char *before, const char *after)
{
    struct source_row source;
    TRY(apply_get_or_zeros(a, KEY(&sources_table, MANAGED_JOB, before), &source));

    /* A deployment may take and rename a job at once. The former name then belongs to the new source. */
    const struct deployment deployment = deployment_of(a);
    const bool takes = deployment.source[0] != '\0' && source_field(a, MANAGED_JOB).data != NULL &&
                       strcmp(source.source, deployment.source) != 0;
    if (takes) {
        source = (struct source_row){.writer = deployment.writer};
        memcpy(source.source, deployment.source, sizeof source.source);
    }
    if (source.source[0] == '\0')
        return STATUS_OK;

    if (has_rule(a, RULE_SOURCE_RECORDS))
        TRY(note_rename(a, place_of(MANAGED_JOB, before), place_of(MANAGED_JOB, after), &source));
    TRY(erase(a, place_of(MANAGED_JOB, before)));
    return record(a, place_of(MANAGED_JOB, after), source);
}

enum status source_forget(struct apply *a, unsigned kind, const char *name)
{
    const struct place place = place_of(kind, name);
    struct source_row source;
    const enum status status = apply_get(a, KEY_AT(&sources_table, place), &source);
    if (status)
        return or_absent(status);

    const struct deployment deployment = deployment_of(a);
    if (has_rule(a, RULE_SOURCE_RECORDS) && strcmp(source.source, deployment.source) != 0)
        TRY(note_absence(a, place, place.name, &source, ABSENCE_DELETED));
    return erase(a, place);
}

static enum status note_disabled_by_file(struct apply *a, const struct id *id)
{
    struct job_row job;
    const enum status status = apply_get(a, KEY(&jobs_table, id), &job);
    if (status || job.enabled)
        return or_absent(status);

    job.disabled_by = DISABLED_BY_FILE;
    return apply_put(a, KEY(&jobs_table, id), &job);
}

enum status apply_source(struct apply *a)
{
    for (uint32_t version; (version = take_u32(&a->body)) != 0;) {
        char name[JOB_NAME_TEXT_SIZE];
        struct source_row source;
        const unsigned kind = take_u8(&a->body);
        take_string(&a->body, name, sizeof name);
        take_source(a, &a->body, &source);
        if (a->body.failed || name[0] == '\0' || kind > MANAGED_RESOURCE(RESOURCE_TEAM))
            return apply_malformed(a);

        const struct place place = place_of(kind, name);
        struct stored stored;
        TRY(read_stored(a, place, &stored));
        if (stored.version != version)
            continue;
        if (source.keeps_source) {
            TRY(note_disabled_by_file(a, &stored.job));
            continue;
        }
        TRY(note_move(a, place, source.source));
        TRY(record(a, place, source));
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
