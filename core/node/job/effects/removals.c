#include "node/job/effects/removals.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "model/dependencies.h"
#include "model/lineage.h"
#include "model/scope.h"
#include "state/problems/problems.h"
#include "state/rows/members.h"
#include "state/sets/sets.h"

enum { NAMED_MAX = 10, NAME_BYTES_MAX = 300, NAMES_BYTES_MAX = 64 * 1024 };

/* --- one warning --- */

struct removed {
    struct buffer names; /* of the first NAMED_MAX */
    uint32_t count;
};

static void removed_init(struct removed *removed)
{
    removed->count = 0;
    buffer_init(&removed->names, NAMES_BYTES_MAX);
}

/* `text` NULL: the item is this number. */
static void removed_add(struct removed *removed, const char *text, int number)
{
    if (removed->count++ >= NAMED_MAX)
        return;
    buffer_append_string(&removed->names, removed->count > 1 ? ", " : "");
    if (text != NULL)
        buffer_appendf(&removed->names, "\"%.*s\"", (int)utf8_cut(text, strlen(text), NAME_BYTES_MAX), text);
    else
        buffer_appendf(&removed->names, "%d", number);
}

/* Also frees it. */
static void removed_warn(struct removed *removed, const char *pointer, struct warnings *warnings)
{
    if (removed->count > NAMED_MAX)
        buffer_appendf(&removed->names, " and %u more", removed->count - NAMED_MAX);
    if (removed->count > 0 && removed->names.failed == STATUS_OK)
        warnings_add(warnings, "items_removed", pointer, "removed %s", removed->names.data);
    buffer_deinit(&removed->names);
}

/* --- the document --- */

struct comparing {
    const cJSON *patch;
    struct warnings *warnings;
    bool has_new_executor;
    char pointer[ERROR_FIELD_SIZE];
};

/* A single item may stand without a list. */
static bool has_item(const cJSON *list, const cJSON *item)
{
    const cJSON *other;
    cJSON_ArrayForEach(other, list)
        if (cJSON_Compare(other, item, true))
            return true;
    return cJSON_Compare(list, item, true);
}

/* An edit keeps the order of most sets, so each search begins behind the previous match. */
static void compare_sets(struct comparing *c, const cJSON *before, const cJSON *after)
{
    const cJSON *set, *next = after != NULL ? after->child : NULL;
    struct removed removed;
    struct buffer text;
    removed_init(&removed);
    buffer_init(&text, JOB_DOCUMENT_MAX);
    cJSON_ArrayForEach(set, before) {
        const cJSON *match = next;
        while (match != NULL && !cJSON_Compare(match, set, true))
            match = match->next;
        next = match != NULL ? match->next : next;
        if (match != NULL || has_item(after, set))
            continue;
        buffer_clear(&text);
        for (const cJSON *value = set->child; value != NULL; value = value->next) {
            buffer_appendf(&text, "%s%s=", text.size > 0 ? "," : "", value->string);
            if (cJSON_IsString(value))
                buffer_append_string(&text, value->valuestring);
            else
                json_print(&text, value);
        }
        removed_add(&removed, text.size > 0 ? text.data : "", 0);
    }
    buffer_deinit(&text);
    removed_warn(&removed, c->pointer, c->warnings);
}

static void compare_lists(struct comparing *c, const cJSON *before, const cJSON *after)
{
    const bool is_list = cJSON_IsArray(before);
    struct removed removed;
    if (strcmp(c->pointer, "/each") == 0) {
        compare_sets(c, before, after);
        return;
    }
    removed_init(&removed);
    for (const cJSON *item = is_list ? before->child : before; item != NULL; item = is_list ? item->next : NULL)
        if (!has_item(after, item))
            removed_add(&removed, cJSON_GetStringValue(item), item->valueint);
    removed_warn(&removed, c->pointer, c->warnings);
}

/* Options of the executor may stand at the top level of the patch. With a new executor, clients send null for each old
 * option, which their user has not named. */
static const cJSON *find_given(const struct comparing *c, struct json_finder *patch, const char *name)
{
    const cJSON *given = json_finder_get(patch, name);
    if (strcmp(c->pointer, "/config") != 0)
        return given;
    return c->has_new_executor ? NULL : given != NULL ? given : json_get(c->patch, name);
}

/* The placement {"all": true} is stored as "all". */
static bool is_short_for(const cJSON *map, const cJSON *member)
{
    return cJSON_IsString(map) && strcmp(map->valuestring, member->string) == 0;
}

/* A list in the config, such as `argv`, counts as one value. The parser limits the depth. */
static void compare_maps(struct comparing *c, const cJSON *before, const cJSON *after, const cJSON *patch)
{
    const size_t size = strlen(c->pointer);
    const bool is_config = strncmp(c->pointer, "/config", strlen("/config")) == 0;
    struct removed removed;
    struct json_finder in_after, in_patch;
    const cJSON *old;
    removed_init(&removed);
    json_finder_init(&in_after, after);
    json_finder_init(&in_patch, patch);
    cJSON_ArrayForEach(old, before) {
        const cJSON *new = json_finder_get(&in_after, old->string), *given = find_given(c, &in_patch, old->string);
        pointer_append(c->pointer, sizeof c->pointer, old->string);
        /* A name that leaves env_file_secrets loses its mask, so the user must hear of it. */
        const bool has_items = !is_config || strcmp(c->pointer, "/config/env_file_secrets") == 0;
        if (cJSON_IsObject(old) && (new != NULL || cJSON_IsObject(given)))
            compare_maps(c, old, new, given);
        else if (has_items && !cJSON_IsObject(old) && (cJSON_IsArray(old) || cJSON_IsArray(new)))
            compare_lists(c, old, new);
        else if (new == NULL && given == NULL && !is_short_for(after, old))
            removed_add(&removed, old->string, 0);
        c->pointer[size] = '\0';
    }
    json_finder_deinit(&in_after);
    json_finder_deinit(&in_patch);
    removed_warn(&removed, c->pointer, c->warnings);
}

static enum status compare_documents(const cJSON *before, const cJSON *patch, const struct job_document *job,
                                     struct warnings *warnings, struct error *err)
{
    struct comparing c = {.patch = patch,
                          .warnings = warnings,
                          .has_new_executor = !json_has_string(before, "executor", job->spec.executor)};
    cJSON *after = NULL;
    const enum status status = json_parse(job->text.data, job->text.size, &after, err);
    if (status == STATUS_OK)
        compare_maps(&c, before, after, patch);
    cJSON_Delete(after);
    return status;
}

/* --- depends_on --- */

static int by_job(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct id));
}

/* `kept` is sorted by by_job. */
static void name_parents(struct state_view *view, struct bytes before, struct bytes kept, struct removed *removed)
{
    for (size_t at = 0; at < before.size; at += DEPENDS_ITEM_SIZE) {
        const struct bytes item = {(const char *)before.data + at, DEPENDS_ITEM_SIZE};
        if (kept.size > 0 &&
            bsearch(item.data, kept.data, kept.size / DEPENDS_ITEM_SIZE, DEPENDS_ITEM_SIZE, by_job) != NULL)
            continue;
        cJSON *list = removed->count < NAMED_MAX ? depends_list(view, item) : NULL;
        const cJSON *parent = cJSON_GetArrayItem(list, 0);
        removed_add(removed, cJSON_IsString(parent) ? parent->valuestring : json_get_text(parent, "job"), 0);
        cJSON_Delete(list);
    }
}

static enum status compare_parents(const struct state *state, struct bytes before, struct bytes after,
                                   struct warnings *warnings, struct error *err)
{
    struct state_view view;
    struct removed removed;
    struct buffer kept;
    if (before.size == 0 || (before.size == after.size && memcmp(before.data, after.data, after.size) == 0))
        return STATUS_OK;
    buffer_init(&kept, DEPENDS_BYTES_MAX);
    buffer_append(&kept, after.data, after.size);
    const enum status status = kept.failed ? error_no_memory(err) : state_view_begin(state, &view, err);
    if (status == STATUS_OK) {
        if (kept.size > 0)
            qsort(kept.data, kept.size / DEPENDS_ITEM_SIZE, DEPENDS_ITEM_SIZE, by_job);
        removed_init(&removed);
        name_parents(&view, before, buffer_bytes(&kept), &removed);
        removed_warn(&removed, "/depends_on", warnings);
        state_view_end(&view);
    }
    buffer_deinit(&kept);
    return status;
}

enum status removals_warn(const struct state *state, const struct job_before *before, const cJSON *patch,
                          const struct job_document *after, struct warnings *warnings, struct error *err)
{
    const enum status status = compare_documents(before->document, patch, after, warnings, err);
    return status ? status : compare_parents(state, before->depends, job_document_links(after), warnings, err);
}

/* --- the problems of removed sets (state/problems/apply/sets.c closes them) --- */

struct closing {
    struct state_view *view;
    const struct scope *scope;
    struct bytes before, after; /* the sets */
    struct warnings *warnings;
    uint32_t named, others;
};

static bool is_closed(const struct closing *c, const struct problem *problem)
{
    const struct problem_key *key = &problem->key;
    struct error ignored; /* then the problem is named */
    bool is_effect = false;
    if ((key->kind > PROBLEM_TIMES && key->kind != PROBLEM_DEADLINE) || problem->is_dismissed ||
        !sets_find(c->before, key->values, NULL) || sets_find(c->after, key->values, NULL) ||
        (c->after.size == 0 && key->values == 0))
        return false;
    return state_problem_is_effect(c->view, problem, &is_effect, &ignored) != STATUS_OK || !is_effect;
}

static bool name_if_closed(void *arg, const struct problem *problem)
{
    struct closing *c = arg;
    char id[ID_TEXT_SIZE];
    struct job_spec spec;
    struct error ignored; /* then the problem is counted */
    if (!is_closed(c, problem))
        return true;
    if (c->named == NAMED_MAX || !scope_has_job(c->view, problem->key.serial, c->scope) ||
        state_get_spec(c->view, problem->key.serial, &spec, &ignored) != STATUS_OK) {
        c->others++;
        return true;
    }
    c->named++;
    id_format(PROBLEM_ID_PREFIX, &problem->id, id);
    warnings_add(c->warnings, "closes_problem", "/each",
                 "closes the problem %s of %s (%s), because no set has exactly these values%s", id, spec.name,
                 problem->values,
                 problem->key.kind == PROBLEM_DEADLINE ? "" : "; if you need that work, trigger or backfill it");
    return true;
}

static enum status name_closed(struct closing *c, uint64_t serial, struct error *err)
{
    struct lineage below;
    lineage_init(&below, c->view, &children_table);
    lineage_add_links(&below, serial);
    enum status status = state_walk_problems(c->view, serial, name_if_closed, c, err);
    for (const struct relative *at = NULL; !status && (at = lineage_next(&below, at)) != NULL;)
        status = state_walk_problems(c->view, at->serial, name_if_closed, c, err);
    lineage_deinit(&below);
    if (c->others > 0)
        warnings_add(c->warnings, "closes_problem", "/each", "closes %u %sproblem%s of removed sets", c->others,
                     c->named > 0 ? "more " : "", c->others == 1 ? "" : "s");
    return status;
}

enum status removals_warn_of_problems(const struct state *state, uint64_t serial, const struct scope *scope,
                                      const struct job_document *after, struct warnings *warnings, struct error *err)
{
    struct state_view view;
    struct job_spec spec;
    enum status status = state_view_begin(state, &view, err);
    if (status)
        return status;
    struct closing c = {.view = &view, .scope = scope, .after = after->spec.rules.sets, .warnings = warnings};
    status = state_get_spec(&view, serial, &spec, err);
    if (!status && !texts_equal(c.before = spec.rules.sets, c.after))
        status = name_closed(&c, serial, err);
    state_view_end(&view);
    return or_absent(status);
}
