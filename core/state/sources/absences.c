/* Writes the absences of sources, and keeps one problem for the documents that a source has lost to others. A row of
 * `conflicts` exists exactly as long as `taken` has a row with its serial. */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/apply/apply_internal.h"
#include "state/problems/system.h"
#include "state/sources/record.h"

/* --- conflicts --- */

enum status conflict_forget(struct apply *a, uint64_t serial)
{
    TRY(apply_delete_all(a, KEY(&taken_table, serial)));
    return apply_drop(a, KEY(&conflicts_table, serial));
}

/* Opens, changes or ends the problem. */
static enum status report_conflict(struct apply *a, uint64_t serial)
{
    struct source_conflict conflict;
    const enum status status = apply_get(a, KEY(&conflicts_table, serial), &conflict);
    if (status)
        return or_absent(status); /* It was dismissed. */

    struct system_problem problem = {.kind = SYSTEM_SOURCE, .subject = conflict.subject};
    uint32_t count = 0;
    TRY(rows_count(&a->view, KEY(&taken_table, serial), 2, &count, a->err));
    if (count == 0) {
        TRY(conflict_forget(a, serial));
        return system_problem_set(a, &problem);
    }

    struct row_key first;
    TRY(apply_first_key(a, KEY(&taken_table, serial), &first));
    const unsigned kind = (unsigned)key_number(&first, 1);
    const struct bytes name = key_value(&first, 2);
    struct source_absence absence;
    TRY(apply_get_or_zeros(a, KEY(&absences_table, source_hash(conflict.source), kind, name), &absence));

    char cause[4 * SOURCE_NAME_MAX];
    (void)snprintf(cause, sizeof cause,
                   "the source \"%s\" has taken its %s \"%.*s\"%s; remove it from the files of one source, and deploy "
                   "this source with --prune",
                   absence.by_source, source_kind_noun(kind), (int)name.size, (const char *)name.data,
                   count > 1 ? ", and the drift lists more" : "");
    problem.cause = cause;
    return system_problem_set(a, &problem);
}

/* Appends a label with those of `tags` that the label `earlier` has, too. An empty `earlier` has all. */
static enum status write_common_tags(struct bytes earlier, struct bytes tags, struct buffer *out, struct error *err)
{
    auto_json cJSON *own = NULL;
    auto_json cJSON *label = NULL;
    if (tags.size > 0)
        TRY(json_parse(tags.data, tags.size, &own, err));
    if (earlier.size > 0)
        TRY(json_parse(earlier.data, earlier.size, &label, err));

    struct json_writer w = json_writer_on(out);
    const cJSON *tag;
    json_object_begin(&w);
    json_key(&w, "tags");
    json_object_begin(&w);
    cJSON_ArrayForEach(tag, own) {
        if (tag->string == NULL || !cJSON_IsString(tag))
            continue;
        if (label == NULL || json_has_string(json_get(label, "tags"), tag->string, tag->valuestring))
            json_member_string(&w, tag->string, tag->valuestring);
    }
    json_object_end(&w);
    json_object_end(&w);
    return out->failed ? error_no_memory(err) : STATUS_OK;
}

/* Teams may use the same name for their sources, so the subject has the writer's scope. */
static enum status name_conflict(struct apply *a, const struct source_absence *absence, struct source_conflict *ret)
{
    enum { SCOPE_SHOWN_MAX = 100 };
    struct source_head head;
    TRY(apply_get_or_zeros(a, KEY(&source_heads_table, absence->writer, absence->source), &head));

    memcpy(ret->source, absence->source, sizeof ret->source);
    if (head.scope.size == 0)
        (void)snprintf(ret->subject, sizeof ret->subject, "source %s", absence->source);
    else
        (void)snprintf(ret->subject, sizeof ret->subject, "source %s (%.*s)", absence->source,
                       (int)utf8_cut(head.scope.data, head.scope.size, SCOPE_SHOWN_MAX), (const char *)head.scope.data);
    return STATUS_OK;
}

static enum status join_conflict(struct apply *a, unsigned kind, const char *name, struct source_absence *absence)
{
    struct source_conflict conflict = {.name_prefix = ""}, before;
    TRY(name_conflict(a, absence, &conflict));
    const uint64_t serial = system_problem_key(SYSTEM_SOURCE, conflict.subject).serial;
    TRY(apply_get_or_zeros(a, KEY(&conflicts_table, serial), &before));

    const bool is_first = before.label.size == 0;
    for (size_t i = 0; kind == MANAGED_JOB && name[i] != '\0'; i++) {
        if (!is_first && name[i] != before.name_prefix[i])
            break;
        conflict.name_prefix[i] = name[i];
    }
    auto_buffer struct buffer label = {.limit = ENTRY_SIZE_MAX};
    TRY(write_common_tags(before.label, absence->tags, &label, a->err));
    conflict.label = buffer_bytes(&label);

    absence->conflict = (int64_t)serial;
    TRY(apply_put(a, KEY(&conflicts_table, serial), &conflict));
    return apply_put_key(a, KEY(&taken_table, serial, kind, name));
}

/* --- absences --- */

enum status absence_drop(struct apply *a, const char *source, unsigned kind, const char *name)
{
    const struct row_key *key = KEY(&absences_table, source_hash(source), kind, name);
    struct source_absence absence;
    const enum status status = apply_get(a, key, &absence);
    if (status)
        return or_absent(status);
    TRY(apply_delete(a, key));

    const struct row_key *counter = KEY(&absence_counts_table, absence.writer);
    uint32_t count = 0;
    TRY(apply_get_or_zeros(a, counter, &count));
    if (count > 1)
        TRY(apply_put_number(a, counter, count - 1));
    else
        TRY(apply_drop(a, counter));

    if (absence.reason != ABSENCE_TAKEN)
        return STATUS_OK;
    TRY(apply_drop(a, KEY(&taken_table, absence.conflict, kind, name)));
    return report_conflict(a, (uint64_t)absence.conflict);
}

enum status absence_put(struct apply *a, unsigned kind, const char *name, struct source_absence *absence)
{
    TRY(absence_drop(a, absence->source, kind, name));

    const struct row_key *counter = KEY(&absence_counts_table, absence->writer);
    uint32_t count = 0;
    TRY(apply_get_or_zeros(a, counter, &count));
    if (count >= SOURCE_ABSENCES_MAX)
        return STATUS_OK;
    TRY(apply_put_number(a, counter, count + 1));

    const struct row_key *key = KEY(&absences_table, source_hash(absence->source), kind, name);
    if (absence->reason != ABSENCE_TAKEN)
        return apply_put(a, key, absence);

    TRY(join_conflict(a, kind, name, absence));
    TRY(apply_put(a, key, absence));
    return report_conflict(a, (uint64_t)absence->conflict);
}
