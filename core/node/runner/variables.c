#include "node/runner/variables.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "model/notifier_scope.h"
#include "model/resource_scope.h"
#include "state/rows/members.h"
#include "state/runs/inputs.h"

/* --- names --- */

static size_t name_size(const char *at, const char *end)
{
    const char *begin = at;
    while (at < end && ((*at >= '0' && *at <= '9') || ((*at | 0x20) >= 'a' && (*at | 0x20) <= 'z') || *at == '_'))
        at++;
    return at < end && *at == '}' ? (size_t)(at - begin) : 0;
}

enum status variables_find(struct bytes json, struct buffer *names, struct error *err)
{
    static const char mark[] = "${var:";
    if (json.size == 0)
        return STATUS_OK;
    const char *at = json.data, *end = at + json.size;
    char name[JOB_NAME_TEXT_SIZE];
    while (at < end && (at = memmem(at, (size_t)(end - at), mark, sizeof mark - 1)) != NULL) {
        at += sizeof mark - 1;
        size_t size = name_size(at, end);
        if (size == 0 || size >= sizeof name)
            continue;
        memcpy(name, at, size);
        name[size] = '\0';
        if (texts_have(texts_of(names), name))
            continue;
        if (texts_count(texts_of(names)) == JOB_VARIABLES_MAX)
            return error_set(err, STATUS_TOO_MANY, "it names more than %d variables", JOB_VARIABLES_MAX);
        texts_add(names, name);
    }
    return names->failed == STATUS_OK ? STATUS_OK : error_set(err, names->failed, "out of memory");
}

/* --- rows: texts, a name and its document in turn --- */

static enum status take_row(struct state_view *view, const char *name, struct bytes record, bool has_started,
                            struct buffer *rows, struct error *err)
{
    char key[VARIABLE_KEY_SIZE];
    struct resource_row row;
    struct input bound = {.key = "", .value = ""};
    enum status status = state_get_resource(view, RESOURCE_VARIABLE, name, &row, err);
    if (status == STATUS_NOT_FOUND) /* the dispatcher says so, if it is needed */
        return STATUS_OK;
    if (status != STATUS_OK)
        return status;
    (void)inputs_find(record, INPUT_VARIABLE, name, &bound);
    variable_value_key(&row, key);
    if (bound.value[0] != '\0')
        row.document = (struct bytes){bound.value, strlen(bound.value)};
    else if (bound.key[0] != '\0' && !has_started && strcmp(bound.key, key) != 0)
        return error_set(err, STATUS_CONFLICT,
                         "the variable \"%s\" has changed since the run asked for approval; retry the job", name);
    texts_add(rows, name);
    buffer_append(rows, row.document.data, row.document.size);
    buffer_append_char(rows, '\0');
    return rows->failed == STATUS_OK ? STATUS_OK : error_set(err, rows->failed, "its variables do not fit");
}

enum status variables_take(const struct state *state, struct bytes names, struct bytes more, struct bytes record,
                           bool has_started, struct buffer *ret_rows, struct error *err)
{
    struct buffer all;
    struct state_view view;
    buffer_init(&all, PLUGIN_PARAMS_BYTES_MAX);
    buffer_init(ret_rows, PLUGIN_PARAMS_BYTES_MAX);
    buffer_append(&all, names.data, names.size);
    enum status status = variables_find(more, &all, err);
    if (status == STATUS_OK && all.size > 0 && (status = state_view_begin(state, &view, err)) == STATUS_OK) {
        for (const char *name = NULL; status == STATUS_OK && (name = texts_next(texts_of(&all), name)) != NULL;)
            status = take_row(&view, name, record, has_started, ret_rows, err);
        state_view_end(&view);
    }
    buffer_deinit(&all);
    return status;
}

/* --- scopes --- */

static const char withheld[] = {ASSIGNED_WITHHELD, '\0'}; /* in place of a document */

/* The present tags count, also for a run of an older version. A deleted job has those of its run's version. */
static bool job_has_tags(const struct state *state, const struct job *job, struct bytes tags)
{
    struct state_view view;
    struct job_spec spec;
    struct job_row row;
    struct error ignored; /* the run gets no value */
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return false;
    const bool has =
        state_get_spec(&view, job->key.serial, &spec, &ignored) != STATUS_NOT_FOUND
            ? state_selects_job(&view, job->key.serial, (struct bytes){NULL, 0}, tags)
            : state_get_version(&view, job->key.serial, (uint32_t)job->key.version, &row, &ignored) == STATUS_OK &&
                  state_document_has_tags(row.document, tags);
    state_view_end(&view);
    return has;
}

static bool serves_as_shared_notifier(const struct variables_user *user, const cJSON *tags)
{
    struct state_view view;
    struct error ignored; /* the run gets no value */
    if (state_view_begin(user->state, &view, &ignored) != STATUS_OK)
        return false;

    struct job_spec spec;
    const enum status status = state_get_spec(&view, user->job->key.serial, &spec, &ignored);
    const bool is_notifier = status == STATUS_OK && strncmp(spec.name, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0;
    const bool is_served = is_notifier && spec.rules.tells_of.size == 0 && variable_is_for_notifiers(tags);
    state_view_end(&view);
    return is_served;
}

static bool serves(const char *document, const struct variables_user *user)
{
    struct scope scope;
    if (strstr(document, ",\"tags\":{") == NULL) /* quotes in the value are escaped */
        return true;

    auto_json cJSON *json = cJSON_Parse(document);
    if (json == NULL)
        return false;
    if (!scope_read(json, &scope))
        return false;

    if (user->caller != NULL)
        return scopes_are_nested(user->caller, &scope);
    if (user->job->key.serial == 0) /* the check of a definition that need not be saved */
        return scope_matches(&scope, user->job->name, user->job->tags);
    if (job_has_tags(user->state, user->job, (struct bytes){scope.tags, scope.tags_size}))
        return true;
    return serves_as_shared_notifier(user, resource_tags(json));
}

void variables_withhold(struct buffer *rows, const struct variables_user *user)
{
    for (size_t at = 0; at < rows->size; at += strlen(rows->data + at) + 1) {
        at += strlen(rows->data + at) + 1; /* the name */
        char *document = rows->data + at;
        const size_t size = strlen(document) + 1;
        if (serves(document, user))
            continue;
        memcpy(document, withheld, sizeof withheld);
        memmove(document + sizeof withheld, document + size, rows->size - at - size);
        rows->size -= size - sizeof withheld;
    }
}
