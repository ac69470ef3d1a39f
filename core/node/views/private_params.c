#include "node/views/private_params.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/value_reference.h"
#include "node/job/json_slice.h"
#include "node/job/lineage.h"
#include "node/job/scope.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"

enum { JOBS_READ_MAX = 1000, PARENT_RUNS_READ_MAX = 16 };

/* --- names --- */

/* It reads the jobs above only as far as the questions need. */
struct filter {
    struct param_reader reader;
    struct lineage above;
    const struct relative *at;
    uint32_t jobs_read;
    bool is_complete, has_outsider;
    struct buffer visible, foreign; /* texts: names; `foreign` are declared outside of the scope */
};

static void add_names(struct buffer *names, struct bytes added)
{
    for (const char *name = NULL; (name = texts_next(added, name)) != NULL;)
        if (!value_names_have(texts_of(names), name))
            texts_add(names, name);
}

static void filter_init(struct filter *f, struct param_reader reader)
{
    struct job_spec spec;
    struct error ignored; /* a deleted job names nothing */
    *f = (struct filter){.reader = reader};
    buffer_init(&f->visible, RUN_PARAMS_BYTES_MAX);
    buffer_init(&f->foreign, RUN_PARAMS_BYTES_MAX);
    lineage_init(&f->above, reader.view, &parents_table);
    if (scope_is_all(reader.scope) || state_get_spec(reader.view, reader.serial, &spec, &ignored) != STATUS_OK)
        return;
    buffer_append(&f->visible, spec.rules.param_names.data, spec.rules.param_names.size);
    buffer_append(&f->visible, spec.rules.value_uses.data, spec.rules.value_uses.size);
    if (spec.rules.depends_count > 0)
        lineage_add_links(&f->above, reader.serial);
}

static void filter_deinit(struct filter *f)
{
    lineage_deinit(&f->above);
    buffer_deinit(&f->visible);
    buffer_deinit(&f->foreign);
}

static void read_next_job(struct filter *f)
{
    struct job_spec spec;
    f->at = lineage_next(&f->above, f->at);
    f->is_complete = f->at == NULL || f->jobs_read++ == JOBS_READ_MAX;
    if (f->is_complete) {
        f->has_outsider |= f->at != NULL || f->above.status != STATUS_OK;
        return;
    }
    const bool is_in_scope = scope_has_job(f->reader.view, f->at->serial, f->reader.scope);
    f->has_outsider |= !is_in_scope;
    if (lineage_read(&f->above, f->at->serial, &spec))
        add_names(is_in_scope ? &f->visible : &f->foreign, spec.rules.param_names);
}

static bool is_private(struct filter *f, const char *name)
{
    while (!value_names_have(texts_of(&f->visible), name)) {
        if (f->is_complete)
            return f->has_outsider;
        read_next_job(f);
    }
    return false;
}

/* --- lists of values --- */

void visible_params_append(struct param_reader reader, struct bytes params, struct buffer *out)
{
    struct filter f;
    struct buffer all;
    if (params.size == 0)
        return;
    buffer_init(&all, ENTRY_SIZE_MAX);
    buffer_append(&all, params.data, params.size);
    filter_init(&f, reader);
    for (struct value value = {.name = NULL}; values_next(buffer_bytes(&all), &value);) {
        const struct bytes one = value_as_list(&value);
        if (!is_private(&f, value.name))
            buffer_append(out, one.data, one.size);
    }
    filter_deinit(&f);
    buffer_deinit(&all);
}

void visible_params_write(struct param_reader reader, struct json_writer *w, const char *key, struct bytes params)
{
    struct buffer visible;
    buffer_init(&visible, ENTRY_SIZE_MAX);
    visible_params_append(reader, params, &visible);
    values_write(w, key, buffer_bytes(&visible));
    buffer_deinit(&visible);
}

void visible_params_describe(struct param_reader reader, struct bytes params, char *ret, size_t size)
{
    struct buffer visible;
    buffer_init(&visible, ENTRY_SIZE_MAX);
    visible_params_append(reader, params, &visible);
    values_describe(buffer_bytes(&visible), false, ret, size);
    buffer_deinit(&visible);
}

/* --- texts --- */

/* The first private "NAME=" in the text, or NULL. */
static char *find_private(struct filter *f, char *text, bool needs_declaration)
{
    char name[VALUE_REFERENCE_NAME_MAX + 1];
    for (char *word = text; *word != '\0'; word += strspn(word, " (")) {
        const size_t size = strcspn(word, " =");
        if (word[size] == '=' && value_reference_is_name((struct bytes){word, size})) {
            memcpy(name, word, size);
            name[size] = '\0';
            if (is_private(f, name) && (!needs_declaration || value_names_have(texts_of(&f->foreign), name)))
                return word;
        }
        word += strcspn(word, " ");
    }
    return NULL;
}

static char *find_cut(struct param_reader reader, char *text, bool needs_declaration)
{
    struct filter f;
    if (scope_is_all(reader.scope) || strchr(text, '=') == NULL)
        return NULL;
    filter_init(&f, reader);
    char *cut = find_private(&f, text, needs_declaration);
    filter_deinit(&f);
    return cut;
}

static void end_with_dots(char *cut)
{
    if (cut != NULL && strlen(cut) >= strlen("...")) /* a shorter rest has no value */
        memcpy(cut, "...", sizeof "...");
}

void private_params_cut_list(struct param_reader reader, char *text)
{
    char *cut = find_cut(reader, text, false);
    if (cut == text)
        text[0] = '\0';
    else
        end_with_dots(cut);
}

void private_params_cut_text(struct param_reader reader, char *text)
{
    end_with_dots(find_cut(reader, text, true));
}

/* --- runs --- */

/* The object begins at `begin` of `json`, and other text may follow it. */
struct run_text {
    struct buffer *json;
    size_t begin;
};

static struct bytes member_of(struct run_text run, const char *name)
{
    return json_member_text((struct bytes){run.json->data + run.begin, run.json->size - run.begin}, name);
}

/* NULL: it is absent, or `json` has failed. */
static cJSON *parse_member(struct run_text run, const char *name)
{
    const struct bytes text = run.json->failed ? (struct bytes){NULL, 0} : member_of(run, name);
    cJSON *value = NULL;
    struct error ignored; /* the state has written the text, so only memory can lack */
    if (text.size > 0 && json_parse(text.data, text.size, &value, &ignored) != STATUS_OK)
        run.json->failed = STATUS_NO_MEMORY;
    return value;
}

static void replace_member(struct run_text run, const char *name, const cJSON *value)
{
    const struct bytes old = member_of(run, name);
    const size_t at = (size_t)((const char *)old.data - run.json->data);
    char *rest = strndup(run.json->data + at + old.size, run.json->size - at - old.size);
    run.json->size = at;
    json_print(run.json, value);
    if (rest != NULL)
        buffer_append_string(run.json, rest);
    else
        run.json->failed = STATUS_NO_MEMORY;
    free(rest);
}

static bool read_id(const cJSON *text, const char *prefix, struct id *ret)
{
    return cJSON_IsString(text) && id_parse(prefix, text->valuestring, strlen(text->valuestring), ret);
}

/* 0: the job is deleted. */
static uint64_t find_serial(struct state_view *view, struct run_text run)
{
    cJSON *text = parse_member(run, "job_id");
    struct job_row job;
    struct error ignored;
    struct id id;
    const bool is_there = read_id(text, JOB_ID_PREFIX, &id) && state_get_job(view, &id, &job, &ignored) == STATUS_OK;
    cJSON_Delete(text);
    return is_there ? job.serial : 0;
}

/* The job may have lost its parents since. */
static bool follows_outsider(const struct filter *f, struct run_text run)
{
    cJSON *parents = parse_member(run, "parents");
    const cJSON *parent = parents != NULL ? parents->child : NULL;
    struct id id;
    bool follows = false;
    for (int i = 0; parent != NULL && !follows && i < PARENT_RUNS_READ_MAX; parent = parent->next, i++)
        follows = read_id(parent, EXECUTION_ID_PREFIX, &id) && !scope_has_run(f->reader.view, &id, f->reader.scope);
    cJSON_Delete(parents);
    return follows;
}

static bool hide_params(struct filter *f, struct run_text run)
{
    cJSON *params = parse_member(run, "params");
    bool has_private = false;
    for (cJSON *item = params != NULL ? params->child : NULL, *next; item != NULL; item = next) {
        next = item->next;
        if (!is_private(f, item->string))
            continue;
        cJSON_Delete(cJSON_DetachItemViaPointer(params, item));
        has_private = true;
    }
    if (has_private)
        replace_member(run, "params", params);
    cJSON_Delete(params);
    return has_private;
}

static void hide_inputs(struct filter *f, struct run_text run)
{
    cJSON *approval = parse_member(run, "approval"), *input;
    cJSON_ArrayForEach(input, json_get(approval, "inputs")) {
        if (!json_has_string(input, "kind", "param") || !is_private(f, json_get_text(input, "name")))
            continue;
        cJSON_DeleteItemFromObjectCaseSensitive(input, "value");
        cJSON_DeleteItemFromObjectCaseSensitive(input, "job");
        if (cJSON_AddNullToObject(input, "job") == NULL)
            run.json->failed = STATUS_NO_MEMORY;
    }
    if (approval != NULL)
        replace_member(run, "approval", approval);
    cJSON_Delete(approval);
}

static void hide_in_error(struct filter *f, struct run_text run)
{
    cJSON *error = parse_member(run, "error");
    if (cJSON_IsString(error)) {
        end_with_dots(find_private(f, error->valuestring, false));
        replace_member(run, "error", error);
    }
    cJSON_Delete(error);
}

void private_params_hide_in_run(struct state_view *view, const struct scope *scope, struct buffer *json, size_t begin)
{
    static const char unpaired[] = "\"values_differ\"";
    const struct run_text run = {json, begin};
    struct filter f;
    if (scope_is_all(scope) || json->failed || json->size <= begin)
        return;
    const bool is_unpaired = texts_equal(member_of(run, "reason"), (struct bytes){unpaired, sizeof unpaired - 1});
    if (!is_unpaired && member_of(run, "params").size == 0)
        return;
    filter_init(&f, (struct param_reader){view, scope, find_serial(view, run)});
    f.has_outsider = follows_outsider(&f, run);
    if (hide_params(&f, run))
        hide_inputs(&f, run);
    if (is_unpaired)
        hide_in_error(&f, run);
    filter_deinit(&f);
}
