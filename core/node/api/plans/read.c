/* Reads the request of a plan, and sorts its items. A request may be too large for one tree, so this file only finds
 * where each document begins and ends, and parses one at a time. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/base/text/json_scan.h"
#include "lib/base/scalar.h"
#include "lib/options/value_places.h"
#include "node/api/plans/renames.h"
#include "model/dependencies.h"

enum { OPTIONS_BYTES_MAX = 64 * 1024, NAMES_MAX = 4 * PLAN_DOCUMENTS_MAX };

/* --- the outer object --- */

struct cursor {
    const char *begin, *at, *end;
};

static bool is_space(char one)
{
    return one == ' ' || one == '\t' || one == '\r' || one == '\n';
}

static void skip_space(struct cursor *c)
{
    while (c->at < c->end && is_space(*c->at))
        c->at++;
}

static bool take(struct cursor *c, char wanted)
{
    skip_space(c);
    const bool is_there = c->at < c->end && *c->at == wanted;
    c->at += is_there;
    return is_there;
}

/* Returns the unchecked text of the next value; empty if the value is missing. */
static struct bytes take_value(struct cursor *c)
{
    skip_space(c);
    const char *begin = c->at, *last = c->at = json_scan_item(c->at, c->end);
    while (last > begin && is_space(last[-1]))
        last--;
    return (struct bytes){begin, (size_t)(last - begin)};
}

static struct bytes take_key(struct cursor *c)
{
    skip_space(c);
    const char *begin = c->at;
    if (c->at < c->end && *c->at == '"')
        c->at = json_scan_text(c->at, c->end);
    return (struct bytes){begin, (size_t)(c->at - begin)};
}

static enum status set_malformed(const struct cursor *c, struct error *err)
{
    return error_set(err, STATUS_MALFORMED, "the body is no JSON object with lists of documents; see byte %zu",
                     (size_t)(c->at - c->begin));
}

/* --- one document --- */

static enum status check_name(const struct plan *plan, const struct plan_item *item, struct error *err)
{
    if (item->name[0] == '\0')
        return error_set_field(err, STATUS_INVALID, "/name", "is required");
    if (strlen(item->name) > JOB_NAME_MAX)
        return error_set_field(err, STATUS_INVALID, "/name", "has more than %d bytes", JOB_NAME_MAX);
    if (strchr(item->name, '/') != NULL)
        return error_set_field(err, STATUS_INVALID, "/name", "\"/\" is not allowed; use letters, digits%s",
                               item->kind == PLAN_VARIABLE ? " and \"_\"" : ", \".\", \"_\" and \"-\"");
    if (plan_find(plan, item->kind, item->name) != item)
        return error_set_field(err, STATUS_INVALID, "/name", "an earlier %s of the plan has this name",
                               plan_kinds[item->kind].noun);
    return STATUS_OK;
}

static enum status read_previous_name(struct plan *plan, struct plan_item *item, cJSON *value, struct error *err)
{
    if (!scalar_make_text(value) || !cJSON_IsString(value) || value->valuestring[0] == '\0' ||
        strlen(value->valuestring) > JOB_NAME_MAX)
        return error_set_field(err, STATUS_INVALID, "/previous_name", "must be the name of a job");
    const struct bytes name = {value->valuestring, strlen(value->valuestring)};
    if (strcmp(name.data, item->name) == 0)
        return STATUS_OK;
    if (map_get(&plan->previous_names, name.data, name.size) != NULL)
        return error_set_field(err, STATUS_INVALID, "/previous_name", "another job of the plan has it, too");
    return plan_set_previous_name(plan, item, name.data, err);
}

/* False: out of memory. */
static bool keep_executor(const struct plan *plan, struct plan_item *item, const cJSON *json)
{
    char executor[EXECUTOR_TEXT_SIZE] = "";
    job_document_executor(json, plan->api->config.registry, executor);
    const struct runner *runner = plan->api->config.runner;
    const bool is_local = executor[0] == '\0' || runner == NULL || runner_offers(runner, executor);
    if (is_local)
        return true;

    const bool declares_values = json_get(json, "params") != NULL || json_get(json, "outputs") != NULL;
    item->has_values = declares_values || json_get(json, "each") != NULL || value_references_exist(json);
    item->executor = strdup(executor);
    return item->executor != NULL;
}

static enum status read_job(struct plan *plan, struct plan_item *item, cJSON *json, struct error *err)
{
    cJSON *enabled = json_get(json, "enabled"), *previous = json_get_given(json, "previous_name");
    scalar_make_bool(enabled);
    item->has_enabled = enabled != NULL;
    item->disables = cJSON_IsFalse(enabled);
    item->node = job_graph_define(&plan->graph, item->name, json_get(json, "depends_on"));
    if (item->node == NULL || !keep_executor(plan, item, json))
        return error_no_memory(err);
    return previous != NULL ? read_previous_name(plan, item, previous, err) : STATUS_OK;
}

static enum status parse_item(const struct plan *plan, struct bytes text, cJSON **ret, struct error *err)
{
    if (text.size > (size_t)plan->api->config.config->server.max_body_bytes)
        return error_set(err, STATUS_TOO_LARGE, "the document is larger than server.http.max_body_bytes");
    const enum status status = json_parse_request(text.data, text.size, ret, err);
    if (status == STATUS_OK && !cJSON_IsObject(*ret))
        return error_set(err, STATUS_MALFORMED, "a document must be a JSON object");
    if (status == STATUS_OK && json_get(*ret, "name") != NULL && !scalar_make_text(json_get(*ret, "name")))
        return error_no_memory(err);
    return status;
}

static enum status read_item(struct plan *plan, enum plan_kind kind, uint32_t index, struct bytes text,
                             struct error *err)
{
    struct error refusal = {.code = STATUS_OK};
    cJSON *json = NULL;
    if (plan->count == PLAN_DOCUMENTS_MAX || plan->graph.names.count > NAMES_MAX)
        return error_set(err, STATUS_TOO_LARGE, "a plan has at most %d documents, which name at most %d jobs",
                         PLAN_DOCUMENTS_MAX, NAMES_MAX);
    enum status status = parse_item(plan, text, &json, &refusal);
    struct plan_item *item = plan_add(plan, kind, json_get_text(json, "name"));
    if (item != NULL) {
        item->index = index;
        item->text = text;
        item->has_tags = json_get_given(json, "tags") != NULL;
        item->declares = kind == PLAN_VARIABLE &&
                         (json_get_given(json, "value") == NULL || json_has_string(json, "value", PLUGIN_SECRET_MASK));
        if (status == STATUS_OK)
            status = check_name(plan, item, &refusal);
        if (status == STATUS_OK && kind == PLAN_JOB)
            status = read_job(plan, item, json, &refusal);
        if (status)
            plan_refuse(plan, item, &refusal);
    }
    cJSON_Delete(json);
    return item == NULL || status == STATUS_NO_MEMORY ? error_no_memory(err) : STATUS_OK;
}

static enum status read_stamp(struct plan *plan, struct bytes text, struct error *err)
{
    const char *quoted = text.data;
    uint8_t bytes[8];
    if (text.size < 2 || quoted[0] != '"' || quoted[text.size - 1] != '"' ||
        !hex_parse((struct bytes){quoted + 1, text.size - 2}, bytes, sizeof bytes))
        return error_set_field(err, STATUS_INVALID, "/stamps", "must be the list of this name from a plan");
    if (!ARRAY_RESERVE(&plan->stamps, &plan->stamp_capacity, plan->stamp_count + 1))
        return error_no_memory(err);
    plan->stamps[plan->stamp_count++] = load_le64(bytes);
    return STATUS_OK;
}

/* PLAN_KIND_COUNT: the stamps. */
static enum status read_list(struct plan *plan, enum plan_kind kind, struct cursor *c, struct error *err)
{
    uint32_t index = 0;
    if (!take(c, '['))
        return set_malformed(c, err);
    plan->has_stamps |= kind == PLAN_KIND_COUNT;
    if (take(c, ']'))
        return STATUS_OK;
    do {
        const struct bytes text = take_value(c);
        if (text.size == 0)
            return set_malformed(c, err);
        const enum status status =
            kind == PLAN_KIND_COUNT ? read_stamp(plan, text, err) : read_item(plan, kind, index++, text, err);
        if (status)
            return status;
    } while (take(c, ','));
    return take(c, ']') ? STATUS_OK : set_malformed(c, err);
}

static bool is_key(struct bytes key, const char *name)
{
    return key.size == strlen(name) + 2 && *(const char *)key.data == '"' &&
           memcmp((const char *)key.data + 1, name, key.size - 2) == 0;
}

/* `options` gets all members, with an empty list in place of each long one. So the parser checks the keys. */
static enum status read_member(struct plan *plan, struct cursor *c, struct buffer *options, struct error *err)
{
    const struct bytes key = take_key(c);
    enum plan_kind kind = 0;
    if (!take(c, ':'))
        return set_malformed(c, err);
    while (kind < PLAN_KIND_COUNT && !is_key(key, plan_kinds[kind].list))
        kind++;
    buffer_append_string(options, options->size > 1 ? "," : "");
    buffer_append(options, key.data, key.size);
    buffer_append_char(options, ':');
    skip_space(c);
    if ((kind < PLAN_KIND_COUNT || is_key(key, "stamps")) && c->at < c->end && *c->at == '[') {
        buffer_append_string(options, "[]");
        return read_list(plan, kind, c, err);
    }
    const struct bytes value = take_value(c);
    buffer_append(options, value.data, value.size);
    return STATUS_OK;
}

static enum status split_request(struct plan *plan, struct buffer *options, struct error *err)
{
    const struct bytes text = text_without_mark(plan->text, plan->size);
    struct cursor c = {plan->text, text.data, (const char *)text.data + text.size};
    enum status status = take(&c, '{') ? STATUS_OK : set_malformed(&c, err);
    buffer_append_char(options, '{');
    if (status == STATUS_OK && !take(&c, '}')) {
        do
            status = read_member(plan, &c, options, err);
        while (status == STATUS_OK && take(&c, ','));
        if (status == STATUS_OK && !take(&c, '}'))
            status = set_malformed(&c, err);
    }
    buffer_append_char(options, '}');
    skip_space(&c);
    return status == STATUS_OK && (c.at < c.end || options->failed) ? set_malformed(&c, err) : status;
}

/* --- options --- */

static void read_source_text(const struct fields *fields, const char *key, char out[SOURCE_NAME_MAX + 1])
{
    const char *text = field_string(fields, key, NULL);
    const size_t size = text != NULL ? strlen(text) : 0;
    bool is_plain = size > 0 && size <= SOURCE_NAME_MAX;
    for (size_t i = 0; is_plain && i < size; i++)
        is_plain = text[i] > ' ' && text[i] <= '~';
    if (is_plain)
        memcpy(out, text, size + 1);
    else if (text != NULL)
        field_refuse(fields, key, "must have 1 to %d ASCII characters, and no space", SOURCE_NAME_MAX);
}

static int read_word(const struct fields *fields, const char *key, const char *const words[3])
{
    const char *text = field_string(fields, key, words[0]);
    for (int i = 0; i < 3; i++)
        if (strcmp(text, words[i]) == 0)
            return i;
    field_refuse(fields, key, "must be \"%s\", \"%s\" or \"%s\"", words[0], words[1], words[2]);
    return 0;
}

static void read_prune(struct plan *plan, const struct fields *fields)
{
    const cJSON *tags = field_get(fields, "prune_tags"), *tag;
    bool is_valid = tags == NULL || (cJSON_IsObject(tags) && tags->child != NULL);
    plan->prunes = field_bool(fields, "prune", false);
    cJSON_ArrayForEach(tag, tags)
        is_valid = is_valid && cJSON_IsString(tag) && scope_add_tag(&plan->prune_tags, tag->string, tag->valuestring);
    if (!is_valid)
        field_refuse(fields, "prune_tags", "must be an object of texts, such as {\"team\": \"backend\"}");
    else if (tags != NULL && !plan->prunes)
        field_refuse(fields, "prune_tags", "has no meaning without \"prune\"");
    else if (plan->prunes && tags == NULL && field_get(fields, "source") == NULL)
        field_refuse(fields, "prune", "needs \"source\" or \"prune_tags\", which say what it may delete");
}

static bool is_absent_or_read(const cJSON *list)
{
    return list == NULL || (cJSON_IsArray(list) && list->child == NULL);
}

static enum status read_options(struct plan *plan, const cJSON *json, struct error *err)
{
    static const char *const lists[] = {"jobs",      "calendars", "locks",  "variables",
                                        "notifiers", "teams",     "stamps", NULL};
    static const char *const options[] = {"source",      "revision",   "disown",  "prune", "prune_tags",
                                          "on_conflict", "allow_past", "recheck", "show",  NULL};
    struct field_errors errors = {.count = 0};
    const struct fields fields = {.object = json, .prefix = "", .errors = &errors};
    fields_check_known(&fields, lists, options);
    for (const char *const *list = lists; *list != NULL; list++)
        if (!is_absent_or_read(field_get(&fields, *list)))
            field_refuse(&fields, *list, "must be a list");
    if (caller_is_jobs_file(plan_caller(plan)))
        memcpy(plan->source.source, JOBS_FILE_SOURCE, sizeof JOBS_FILE_SOURCE);
    else
        read_source_text(&fields, "source", plan->source.source);
    read_source_text(&fields, "revision", plan->source.revision);
    read_prune(plan, &fields);
    plan->disowns = field_bool(&fields, "disown", false);
    plan->allows_past = field_bool(&fields, "allow_past", false);
    plan->rechecks = field_bool(&fields, "recheck", false);
    plan->on_conflict = (enum plan_conflict)read_word(&fields, "on_conflict", CHANGE_NAMES("replace", "skip", "fail"));
    plan->show = (enum plan_show)read_word(&fields, "show", CHANGE_NAMES("changes", "all", "documents"));
    if (plan->source.revision[0] != '\0' && field_get(&fields, "source") == NULL)
        field_refuse(&fields, "revision", "has no meaning without \"source\"");
    if (plan->disowns && plan->source.source[0] != '\0')
        field_refuse(&fields, "disown", "cannot be combined with \"source\"");
    if (errors.count > 0) {
        (void)error_set_field(err, STATUS_INVALID, errors.items[0].field, "%s", errors.items[0].message);
        err->cause = errors.items[0].cause;
        return STATUS_INVALID;
    }
    if (plan->set.is_blind && plan->show == SHOW_DOCUMENTS)
        return error_set(err, STATUS_FORBIDDEN, "a plan with whole documents needs the role editor; yours is %s",
                         role_name(plan_caller(plan)->role));
    return STATUS_OK;
}

/* --- order --- */

/* The parents that the state has for a job that no document describes. */
static enum status define_stored(struct plan *plan, struct state_view *view, const char *name, struct error *err)
{
    const struct plan_item *renamed = plan_find_renamed(plan, name);
    struct buffer depends;
    struct job_row row;
    struct id id;
    cJSON *parents = NULL;
    buffer_init(&depends, DEPENDS_BYTES_MAX);
    enum status status =
        strlen(name) <= JOB_NAME_MAX ? state_find_job(view, name, strlen(name), &id, err) : STATUS_NOT_FOUND;
    if (status == STATUS_OK && (status = state_get_job(view, &id, &row, err)) == STATUS_OK)
        status = depends_load(view, row.serial, &depends, err);
    if (renamed != NULL && plan_find(plan, PLAN_JOB, name) == NULL) /* a job that has this parent follows the rename */
        parents = cJSON_CreateString(renamed->name);
    else if (status == STATUS_OK)
        parents = depends_list(view, buffer_bytes(&depends));
    if (or_absent(status) == STATUS_OK && job_graph_define(&plan->graph, name, parents) == NULL)
        status = error_no_memory(err);
    cJSON_Delete(parents);
    buffer_deinit(&depends);
    return or_absent(status);
}

static enum status complete_graph(struct plan *plan, struct state_view *view, struct error *err)
{
    enum status status = STATUS_OK;
    for (const struct job_node *node = plan->graph.first; node != NULL && status == STATUS_OK; node = node->next) {
        if (!node->is_defined)
            status = define_stored(plan, view, node->name, err);
        for (uint32_t i = 0; i < node->parent_count; i++) {
            struct plan_item *parent = plan_find(plan, PLAN_JOB, node->parents[i]->name);
            if (parent != NULL)
                parent->is_linked = true;
        }
    }
    return status;
}

/* Deletions come last, and in the opposite order. Each team is checked against those before it. */
static uint32_t rank_of(const struct plan_item *item)
{
    if (item->frees_name)
        return PLAN_DOCUMENTS_MAX + PLAN_NOTIFIER;
    const uint32_t level = item->node != NULL ? item->node->level : 0;
    const uint32_t rank = item->kind == PLAN_TEAM ? item->index : PLAN_DOCUMENTS_MAX + item->kind + level;
    return item->text.size > 0 ? rank : UINT32_MAX - rank;
}

/* Jobs keep the order of the request as far as possible, so that the export of an import is the same. A rank has no job
 * with a higher level than an earlier one of it, and so none together with a job above it. */
static void rank_jobs(struct plan *plan, const struct job_node *node)
{
    uint32_t rank = PLAN_DOCUMENTS_MAX + PLAN_JOB, level = UINT32_MAX, position = 0;
    for (; node != NULL; node = node->next_sorted) {
        struct plan_item *item = plan_find(plan, PLAN_JOB, node->name);
        if (item == NULL || item->text.size == 0)
            continue;
        rank += node->level > level;
        level = node->level;
        item->rank = rank;
        item->position = position++;
    }
}

static int compare_items(const void *a, const void *b)
{
    const struct plan_item *x = *(struct plan_item *const *)a, *y = *(struct plan_item *const *)b;
    if (x->rank != y->rank)
        return x->rank < y->rank ? -1 : 1;
    return x->position != y->position ? (x->position < y->position ? -1 : 1) : strcmp(x->name, y->name);
}

static void sort_items(struct plan *plan)
{
    const struct job_node *first = job_graph_sort(&plan->graph);
    for (uint32_t i = 0; i < plan->count; i++) {
        struct plan_item *item = plan->items[i];
        item->rank = rank_of(item);
        item->position = item->index;
        item->is_linked |= item->previous_name != NULL || (item->node != NULL && item->node->parent_count > 0);
    }
    plan_unlink_reusers(plan);
    rank_jobs(plan, first);
    if (plan->count > 0)
        qsort(plan->items, plan->count, sizeof *plan->items, compare_items);
}

enum status plan_read(struct plan *plan, struct error *err)
{
    struct buffer options;
    cJSON *json = NULL;
    buffer_init(&options, OPTIONS_BYTES_MAX);
    enum status status = split_request(plan, &options, err);
    if (status == STATUS_OK)
        status = json_parse_request(options.data, options.size, &json, err);
    if (status == STATUS_OK)
        status = read_options(plan, json, err);
    cJSON_Delete(json);
    buffer_deinit(&options);
    return status;
}

enum status plan_arrange(struct plan *plan, struct state_view *view, struct error *err)
{
    plan->has_teams = plan->names[PLAN_TEAM].count > 0;
    if (plan->has_teams || plan->prunes)
        TRY(teams_load(&plan->teams, view, err));

    enum status status = STATUS_OK;
    if (plan->has_record)
        status = plan_read_record(plan, view, err);
    else
        status = plan_resolve_reused_names(plan, view, err);
    if (status == STATUS_OK && plan->prunes)
        status = plan_add_pruned(plan, view, err);
    if (status == STATUS_OK && caller_is_jobs_file(plan_caller(plan)))
        status = plan_retire_pruned(plan, view, err);
    if (status == STATUS_OK)
        status = complete_graph(plan, view, err);
    if (status == STATUS_OK)
        status = plan_link_reusers(plan, err);
    if (status == STATUS_OK)
        sort_items(plan);
    return status;
}
