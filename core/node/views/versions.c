#include "node/views/versions.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/job/masks.h"
#include "model/read_member.h"
#include "model/references.h"
#include "node/job/version.h"

void version_deinit(struct version *version)
{
    cJSON_Delete(version->document);
    cJSON_Delete(version->shown);
    *version = (struct version){.document = NULL};
}

enum status version_read(const struct plugin_registry *registry, enum plugin_reader reader, const struct job_row *row,
                         struct version *ret, struct error *err)
{
    *ret = (struct version){.row = *row};
    if (row->updated_by.size > 0 && row->updated_by.size <= sizeof ret->updated_by)
        memcpy(ret->updated_by, row->updated_by.data, row->updated_by.size);
    if (row->revision.size > 0 && row->revision.size <= sizeof ret->revision)
        memcpy(ret->revision, row->revision.data, row->revision.size);
    ret->row.document = ret->row.updated_by = ret->row.revision = (struct bytes){NULL, 0};
    enum status status = json_parse(row->document.data, row->document.size, &ret->document, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored job");
    ret->shown = cJSON_Duplicate(ret->document, true);
    if (ret->shown != NULL && masks_apply(registry, ret->shown, reader) &&
        cJSON_AddBoolToObject(ret->document, "enabled", row->enabled) != NULL &&
        cJSON_AddBoolToObject(ret->shown, "enabled", row->enabled) != NULL)
        return STATUS_OK;
    version_deinit(ret);
    return error_no_memory(err);
}

/* --- differences --- */

/* The same place in four documents: as they are, and as they are shown. */
struct place {
    const cJSON *before, *after, *before_shown, *after_shown;
};

static struct place place_in(const struct place *place, const char *name)
{
    return (struct place){json_get(place->before, name), json_get(place->after, name),
                          json_get(place->before_shown, name), json_get(place->after_shown, name)};
}

static void write_side(struct json_writer *w, const char *key, const cJSON *value)
{
    json_key(w, key);
    if (value != NULL)
        json_tree(w, value);
    else
        json_null(w);
}

/* Goes into objects that both versions have, so that each change names the smallest field. The depth of documents is
 * limited (JSON_DEPTH_MAX). */
static void write_changes(struct json_writer *w, const struct place *place, const char *pointer)
{
    const cJSON *member;
    if (cJSON_Compare(place->before, place->after, true) && (place->before == NULL) == (place->after == NULL))
        return;
    if (!cJSON_IsObject(place->before) || !cJSON_IsObject(place->after)) {
        json_object_begin(w);
        json_member_string(w, "field", pointer);
        write_side(w, "from", place->before_shown);
        write_side(w, "to", place->after_shown);
        json_object_end(w);
        return;
    }
    const cJSON *sides[] = {place->before, place->after};
    for (int side = 0; side < 2; side++) {
        cJSON_ArrayForEach(member, sides[side]) {
            char name[ERROR_FIELD_SIZE];
            struct place inside = place_in(place, member->string);
            if (side == 1 && inside.before != NULL)
                continue; /* written already */
            (void)snprintf(name, sizeof name, "%s", pointer);
            pointer_append(name, sizeof name, member->string);
            write_changes(w, &inside, name);
        }
    }
}

void version_write_changes(struct json_writer *w, const struct version *before, const struct version *after)
{
    write_changes(w, &(struct place){before->document, after->document, before->shown, after->shown}, "");
}

void version_write(struct json_writer *w, const struct version *before, const struct version *version)
{
    json_object_begin(w);
    json_member_int(w, "version", version->row.version);
    json_member_time(w, "updated_at", version->row.updated_ms);
    json_member_string(w, "updated_by", version->updated_by[0] != '\0' ? version->updated_by : NULL);
    if (version->revision[0] != '\0')
        json_member_string(w, "revision", version->revision);
    json_key(w, "changes");
    if (before->document == NULL && version->row.version > 1) {
        json_null(w);
    } else {
        json_array_begin(w);
        if (before->document != NULL)
            version_write_changes(w, before, version);
        json_array_end(w);
    }
    json_object_end(w);
}

enum status version_write_newest(const struct plugin_registry *registry, enum plugin_reader reader,
                                 struct state_view *view, const struct id *job, struct json_writer *w,
                                 struct error *err)
{
    struct version before = {.document = NULL}, newest = {.document = NULL};
    struct job_row row;
    enum status status = state_get_job(view, job, &row, err);
    if (status == STATUS_OK)
        status = version_read(registry, reader, &row, &newest, err);
    if (status != STATUS_OK)
        return status;
    if (newest.row.version > 1)
        status = job_version_get(view, job, newest.row.version - 1, &row, err);
    if (status == STATUS_OK && newest.row.version > 1)
        status = version_read(registry, reader, &row, &before, err);
    const size_t begin = w->out->size;
    if (status == STATUS_OK || status == STATUS_NOT_FOUND)
        version_write(w, &before, &newest);
    references_show_names(view, w->out, begin);
    version_deinit(&before);
    version_deinit(&newest);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
