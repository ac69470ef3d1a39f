#include "node/views/private_params.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/text/json_slice.h"
#include "model/scope.h"
#include "state/rounds/param_filter.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"

enum { PARENT_RUNS_READ_MAX = 16 };

static void filter_deinit(struct param_filter *f)
{
    (void)param_filter_end(f, NULL); /* whoever needs the rows reports their damage */
}

/* --- lists of values --- */

void visible_params_append(struct param_reader reader, struct bytes params, struct buffer *out)
{
    struct param_filter f;
    struct buffer all;
    if (params.size == 0)
        return;
    buffer_init(&all, ENTRY_SIZE_MAX);
    buffer_append(&all, params.data, params.size);
    param_filter_init(&f, reader.view, reader.scope, reader.serial);
    param_filter_append(&f, buffer_bytes(&all), out);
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

static void cut_with(void (*cut)(struct param_filter *filter, char *text), struct param_reader reader, char *text)
{
    struct param_filter f;
    if (strchr(text, '=') == NULL)
        return;
    param_filter_init(&f, reader.view, reader.scope, reader.serial);
    cut(&f, text);
    filter_deinit(&f);
}

void private_params_cut_list(struct param_reader reader, char *text)
{
    cut_with(param_filter_cut_list, reader, text);
}

void private_params_cut_text(struct param_reader reader, char *text)
{
    cut_with(param_filter_cut_text, reader, text);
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
static bool follows_outsider(struct state_view *view, const struct scope *scope, struct run_text run)
{
    cJSON *parents = parse_member(run, "parents");
    const cJSON *parent = parents != NULL ? parents->child : NULL;
    struct id id;
    bool follows = false;
    for (int i = 0; parent != NULL && !follows && i < PARENT_RUNS_READ_MAX; parent = parent->next, i++)
        follows = read_id(parent, EXECUTION_ID_PREFIX, &id) && !scope_has_run(view, &id, scope);
    cJSON_Delete(parents);
    return follows;
}

static bool hide_params(struct param_filter *f, struct run_text run)
{
    cJSON *params = parse_member(run, "params");
    bool has_private = false;
    for (cJSON *item = params != NULL ? params->child : NULL, *next; item != NULL; item = next) {
        next = item->next;
        if (!param_filter_hides(f, item->string))
            continue;
        cJSON_Delete(cJSON_DetachItemViaPointer(params, item));
        has_private = true;
    }
    if (has_private)
        replace_member(run, "params", params);
    cJSON_Delete(params);
    return has_private;
}

static void hide_inputs(struct param_filter *f, struct run_text run)
{
    cJSON *approval = parse_member(run, "approval"), *input;
    cJSON_ArrayForEach(input, json_get(approval, "inputs")) {
        if (!json_has_string(input, "kind", "param") || !param_filter_hides(f, json_get_text(input, "name")))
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

static void hide_in_error(struct param_filter *f, struct run_text run)
{
    cJSON *error = parse_member(run, "error");
    if (cJSON_IsString(error)) {
        param_filter_cut_list(f, error->valuestring);
        replace_member(run, "error", error);
    }
    cJSON_Delete(error);
}

void private_params_hide_in_run(struct state_view *view, const struct scope *scope, struct buffer *json, size_t begin)
{
    static const char unpaired[] = "\"values_differ\"";
    const struct run_text run = {json, begin};
    struct param_filter f;
    if (scope_is_all(scope) || json->failed || json->size <= begin)
        return;
    const bool is_unpaired = texts_equal(member_of(run, "reason"), (struct bytes){unpaired, sizeof unpaired - 1});
    if (!is_unpaired && member_of(run, "params").size == 0)
        return;
    param_filter_init(&f, view, scope, find_serial(view, run));
    f.has_outsider = follows_outsider(view, scope, run);
    if (hide_params(&f, run))
        hide_inputs(&f, run);
    if (is_unpaired)
        hide_in_error(&f, run);
    filter_deinit(&f);
}
