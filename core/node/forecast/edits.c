/* Keeps the edits of a plan, and the effects of each. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "node/forecast/forecast_internal.h"
#include "state/jobs/selection.h"
#include "state/rounds/holds.h"

enum { EFFECT_TEXT_MAX = 2048 };

struct forecast_edits *forecast_edits_new(void)
{
    struct forecast_edits *edits = calloc(1, sizeof *edits);
    if (edits != NULL)
        map_init(&edits->by_key);
    return edits;
}

void forecast_edits_free(struct forecast_edits *edits)
{
    if (edits == NULL)
        return;
    for (uint32_t i = 0; i < edits->count; i++) {
        struct forecast_edit *edit = edits->items[i];
        for (uint32_t k = 0; k < edit->effect_count; k++)
            free((char *)edit->effects[k].text);
        free(edit->effects);
        free(edit->name);
        free(edit->stored_name);
        buffer_deinit(&edit->spec);
        buffer_deinit(&edit->document);
        cJSON_Delete(edit->depends_on);
        free(edit);
    }
    map_deinit(&edits->by_key);
    free(edits->items);
    free(edits);
}

/* NULL: out of memory. */
static struct forecast_edit *add_edit(struct forecast_edits *edits, uint32_t key, const char *name,
                                      struct bytes document)
{
    struct forecast_edit *edit =
        ARRAY_RESERVE(&edits->items, &edits->capacity, edits->count + 1) ? malloc(sizeof *edit) : NULL;
    if (edit == NULL)
        return NULL;
    edits->items[edits->count++] = edit;
    *edit = (struct forecast_edit){.key = key, .name = strdup(name), .reach.first_ms = NEVER};
    buffer_init(&edit->spec, ENTRY_SIZE_MAX);
    buffer_init(&edit->document, document.size + 1);
    buffer_append(&edit->document, document.data, document.size);
    return edit->name != NULL && !edit->document.failed && !map_put(&edits->by_key, &edit->key, sizeof key, edit, NULL)
               ? edit
               : NULL;
}

enum status forecast_edit_job(struct forecast_edits *edits, uint32_t key, const struct forecast_job_edit *given)
{
    assert(given->spec != NULL || given->stored_name != NULL);
    struct forecast_edit *edit = add_edit(edits, key, given->spec != NULL ? given->spec->name : given->stored_name,
                                          document_member(given->document, "tags"));
    if (edit == NULL)
        return STATUS_NO_MEMORY;
    edit->is_job = true;
    edit->is_deleted = given->spec == NULL;
    if (given->spec != NULL) {
        struct job_spec spec = *given->spec;
        spec.version = 1; /* as in each stored spec, it is not 0 */
        job_spec_encode(&spec, &edit->spec);
        edit->covers_rounds = job_covers_rounds(&spec, given->document);
        edit->awaits_parents = spec.rules.awaited_count > 0;
    }
    if ((given->stored_name != NULL && (edit->stored_name = strdup(given->stored_name)) == NULL) ||
        (given->depends_on != NULL && (edit->depends_on = cJSON_Duplicate(given->depends_on, true)) == NULL))
        return STATUS_NO_MEMORY;
    return edit->spec.failed;
}

enum status forecast_edit_resource(struct forecast_edits *edits, uint32_t key, enum resource_kind kind,
                                   const char *name, struct bytes document)
{
    if (kind != RESOURCE_CALENDAR && kind != RESOURCE_LOCK)
        return STATUS_OK;
    struct forecast_edit *edit = add_edit(edits, key, name, document);
    if (edit == NULL)
        return STATUS_NO_MEMORY;
    edit->kind = kind;
    edit->is_deleted = document.size == 0;
    return STATUS_OK;
}

/* --- effects --- */

static const char more_kind[] = "more";

void forecast_effect_add(struct forecast_edits *edits, struct forecast_edit *edit, const char *kind, unsigned flags,
                         const char *format, ...)
{
    struct buffer text;
    va_list arguments;
    if (edit->effect_count == FORECAST_EFFECTS_MAX - 1 && kind != more_kind) {
        edit->omitted++;
        edit->omits_warning |= (flags & EFFECT_WARNS) != 0;
        return;
    }
    buffer_init(&text, EFFECT_TEXT_MAX);
    va_start(arguments, format);
    buffer_vappendf(&text, format, arguments);
    va_end(arguments);
    char *kept = buffer_steal(&text, NULL);
    if (kept != NULL && ARRAY_RESERVE(&edit->effects, &edit->effect_capacity, edit->effect_count + 1)) {
        edit->effects[edit->effect_count++] =
            (struct forecast_effect){kind, (flags & EFFECT_WARNS) != 0, (flags & EFFECT_ESTIMATES) != 0, kept};
        return;
    }
    free(kept);
    edits->lacks_memory = true;
}

/* Causes come before their consequences. */
static size_t rank_of(const struct forecast_effect *effect)
{
    static const char *const kinds[] = {"runs", "calendar", "never", "steps", "overlap", "timeout", "lock", "deadline"};
    size_t rank = 0;
    while (rank < sizeof kinds / sizeof *kinds && strcmp(kinds[rank], effect->kind) != 0)
        rank++;
    return rank;
}

void forecast_effects_finish(struct forecast_edits *edits)
{
    for (uint32_t i = 0; i < edits->count; i++) {
        struct forecast_edit *edit = edits->items[i];
        for (uint32_t sorted = 1; sorted < edit->effect_count; sorted++) {
            const struct forecast_effect effect = edit->effects[sorted];
            uint32_t at = sorted;
            for (; at > 0 && rank_of(&edit->effects[at - 1]) > rank_of(&effect); at--)
                edit->effects[at] = edit->effects[at - 1];
            edit->effects[at] = effect;
        }
        if (edit->omitted > 0)
            forecast_effect_add(edits, edit, more_kind, edit->omits_warning ? EFFECT_WARNS : 0, "And %s.",
                                WORDS(words_count, edit->omitted, "further effect"));
    }
}

uint32_t forecast_effects_left_out(const struct forecast_edits *edits)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < edits->count; i++)
        count += edits->items[i]->is_left_out;
    return count;
}

uint32_t forecast_effects_of(const struct forecast_edits *edits, uint32_t key, const struct forecast_effect **ret)
{
    const struct forecast_edit *edit = map_get(&edits->by_key, &key, sizeof key);
    *ret = edit != NULL ? edit->effects : NULL;
    return edit != NULL ? edit->effect_count : 0;
}

void forecast_effects_write(const struct forecast_edits *edits, uint32_t key, struct json_writer *w)
{
    const struct forecast_effect *effects;
    const uint32_t count = forecast_effects_of(edits, key, &effects);
    json_array_begin(w);
    for (uint32_t i = 0; i < count; i++) {
        json_object_begin(w);
        json_member_string(w, "kind", effects[i].kind);
        json_member_string(w, "level", effects[i].is_warning ? "warning" : "info");
        json_member_bool(w, "estimate", effects[i].is_estimate);
        json_member_string(w, "text", effects[i].text);
        json_object_end(w);
    }
    json_array_end(w);
}
