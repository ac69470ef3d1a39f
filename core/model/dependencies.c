#include "model/dependencies.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "model/scope.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_members.h"
#include "lib/base/map.h"
#include "model/fields.h"
#include "state/jobs/selection.h"
#include "lib/base/codec.h"
#include "state/rounds/awaited.h"
#include "state/tables.h"

enum { PATH_SIZE = 200, LISTED_SIZE = 160, REFERENCE_MAX = JOB_NAME_MAX };
static_assert(DEPENDS_ITEM_SIZE == sizeof(struct id) + 1, "an item is an id and an enum link_on");

/* --- rows --- */

static struct found_link found_link_of(uint64_t serial, const struct link_row *link)
{
    struct found_link found = {.serial = serial,
                               .on = (uint8_t)link->on,
                               .collection = link->round,
                               .end = {(enum run_status)link->end.status, link->scheduled_ms, {{0}}}};
    if (link->end.status == RUN_PENDING) /* level 2 collected only ends that were as asked */
        found.end.status = link->on == LINK_ON_FAILED ? RUN_FAILED : RUN_SUCCESS;
    if (link->execution.size == sizeof found.end.execution)
        memcpy(&found.end.execution, link->execution.data, link->execution.size);
    return found;
}

enum status list_links(struct state_view *view, const struct row_table *table, uint64_t serial, uint32_t most,
                       struct link_list *ret, struct error *err)
{
    struct link_row link;
    *ret = (struct link_list){.items = malloc(most * sizeof *ret->items)};
    if (ret->items == NULL)
        return error_no_memory(err);
    struct rows rows = rows_of(view, KEY(table, serial), err);
    while (ret->count < most && rows_next(&rows, &link))
        ret->items[ret->count++] = found_link_of(key_number(&rows.key, 1), &link);
    return rows_end(&rows, STATUS_OK);
}

/* A job has its parents in only one of the two tables. */
static enum status list_parents(struct state_view *view, uint64_t serial, struct link_list *ret, struct error *err)
{
    TRY(list_links(view, &parents_table, serial, DEPENDS_ON_MAX, ret, err));
    if (ret->count > 0)
        return STATUS_OK;

    free(ret->items);
    return list_links(view, &awaited_parents_table, serial, AWAITED_PARENTS_MAX, ret, err);
}

/* Lists the steps below the job, and then the jobs that wait for it with `start_when: both`. */
static enum status list_children(struct state_view *view, uint64_t serial, struct link_list *ret, struct error *err)
{
    TRY(list_links(view, &children_table, serial, DEPENDS_ON_MAX, ret, err));

    struct link_row link;
    struct rows rows = rows_of(view, KEY(&awaiting_jobs_table, serial), err);
    while (ret->count < DEPENDS_ON_MAX && rows_next(&rows, &link))
        ret->items[ret->count++] = found_link_of(key_number(&rows.key, 1), &link);
    return rows_end(&rows, STATUS_OK);
}

enum status depends_load(struct state_view *view, uint64_t serial, struct buffer *out, struct error *err)
{
    struct link_list links;
    enum status status = list_parents(view, serial, &links, err);
    for (uint32_t i = 0; status == STATUS_OK && i < links.count; i++) {
        struct job_spec spec;
        status = state_get_spec(view, links.items[i].serial, &spec, err);
        buffer_append(out, spec.id.bytes, sizeof spec.id.bytes);
        buffer_append_char(out, (char)links.items[i].on);
    }
    free(links.items);
    return status == STATUS_OK && out->failed != STATUS_OK ? error_set(err, out->failed, "out of memory") : status;
}

/* --- writing --- */

/* `out` has JOB_NAME_TEXT_SIZE bytes. */
static bool read_name(struct state_view *view, const struct id *id, char *out)
{
    struct job_row row;
    struct error ignored; /* without the name there is no list */
    if (state_get_job(view, id, &row, &ignored) != STATUS_OK)
        return false;
    const struct bytes name = document_member_text(row.document, "name");
    (void)snprintf(out, JOB_NAME_TEXT_SIZE, "%.*s", (int)name.size, (const char *)name.data); /* a name fits */
    return true;
}

static cJSON *make_item(const char *name, uint8_t on)
{
    if (on == LINK_ON_SUCCESS)
        return cJSON_CreateString(name);
    cJSON *item = cJSON_CreateObject();
    if (cJSON_AddStringToObject(item, "job", name) != NULL &&
        cJSON_AddStringToObject(item, "on", link_on_name(on)) != NULL)
        return item;
    cJSON_Delete(item);
    return NULL;
}

cJSON *depends_list(struct state_view *view, struct bytes items)
{
    cJSON *list = cJSON_CreateArray();
    const uint8_t *at = items.data;
    bool done = list != NULL;
    for (size_t left = items.size; done && left > 0; left -= DEPENDS_ITEM_SIZE, at += DEPENDS_ITEM_SIZE) {
        char name[JOB_NAME_TEXT_SIZE];
        struct id id;
        memcpy(id.bytes, at, sizeof id.bytes);
        if (view == NULL)
            id_format(JOB_ID_PREFIX, &id, name);
        cJSON *item = view == NULL || read_name(view, &id, name) ? make_item(name, at[sizeof id.bytes]) : NULL;
        done = item != NULL && cJSON_AddItemToArray(list, item);
    }
    if (done)
        return list;
    cJSON_Delete(list);
    return NULL;
}

enum status depends_append(struct state_view *view, uint64_t serial, struct buffer *out, struct error *err)
{
    struct link_list links;
    struct json_writer w = json_writer_on(out);
    enum status status = list_parents(view, serial, &links, err);
    if (status == STATUS_OK && links.count > 0) {
        buffer_append_string(out, ",\"depends_on\":");
        json_array_begin(&w);
        for (uint32_t i = 0; status == STATUS_OK && i < links.count; i++) {
            struct job_spec spec;
            status = state_get_spec(view, links.items[i].serial, &spec, err);
            if (status != STATUS_OK)
                break;
            if (links.items[i].on == LINK_ON_SUCCESS) {
                json_string(&w, spec.name);
                continue;
            }
            json_object_begin(&w);
            json_member_string(&w, "job", spec.name);
            json_member_string(&w, "on", link_on_name(links.items[i].on));
            json_object_end(&w);
        }
        json_array_end(&w);
    }
    free(links.items);
    return status;
}

/* Names the first ones. *ret_has_others: one of those is outside of the scope, and `names` is incomplete. */
static enum status name_children(struct state_view *view, const struct link_list *links, const struct scope *scope,
                                 char names[LISTED_SIZE], bool *ret_has_others, struct error *err)
{
    enum { SHOWN = 10 };
    size_t at = 0;
    uint32_t seen = 0;
    for (; seen < links->count && seen < SHOWN; seen++) {
        struct job_spec spec;
        if (!scope_has_job(view, links->items[seen].serial, scope)) {
            *ret_has_others = true;
            return STATUS_OK;
        }
        enum status status = state_get_spec(view, links->items[seen].serial, &spec, err);
        if (status != STATUS_OK)
            return status;
        if (at + strlen(spec.name) + sizeof ", " > LISTED_SIZE)
            break;
        at += (size_t)snprintf(names + at, LISTED_SIZE - at, "%s%s", at > 0 ? ", " : "", spec.name);
    }
    if (seen < links->count)
        (void)snprintf(names + at, LISTED_SIZE - at, "%s%u%s", at > 0 ? " and " : "", links->count - seen,
                       at > 0 ? " more" : " jobs");
    return STATUS_OK;
}

enum status depends_name_children(struct state_view *view, uint64_t serial, struct buffer *out, struct error *err)
{
    struct link_list links;
    char names[LISTED_SIZE] = "";
    bool has_others = false;
    enum status status = list_children(view, serial, &links, err);
    if (status == STATUS_OK)
        status = name_children(view, &links, &(struct scope){.tags_size = 0}, names, &has_others, err);
    free(links.items);
    buffer_append_string(out, names);
    return status;
}

enum status depends_check_none(const struct state *state, uint64_t serial, const struct scope *scope, struct error *err)
{
    struct state_view view;
    struct link_list links;
    char names[LISTED_SIZE] = "";
    bool has_others = false;
    enum status status = state_view_begin(state, &view, err);
    if (status != STATUS_OK)
        return status;
    status = list_children(&view, serial, &links, err);
    if (status == STATUS_OK)
        status = name_children(&view, &links, scope, names, &has_others, err);
    uint32_t count = links.count;
    free(links.items);
    state_view_end(&view);
    if (status != STATUS_OK || count == 0)
        return status;
    if (has_others)
        return error_set_cause(
            err, STATUS_CONFLICT, "in_use", NO_SUBJECT,
            "other jobs depend on this one, and some are outside of your scope; ask an administrator to "
            "take it out of their depends_on");
    return error_set_cause(err, STATUS_CONFLICT, "in_use", NO_SUBJECT,
                           "other jobs depend on this one: %s; take it out of their depends_on first", names);
}

/* --- reading --- */

struct parent {
    uint64_t serial;
    struct id id;
    uint8_t on;
    int index; /* in the list of the user */
};

struct reading {
    const struct fields *fields;
    struct state_view *view;
    const struct scope *scope; /* NULL: all jobs */
    uint64_t own;              /* serial of the job; 0: a new one */
    struct parent *parents;
    uint32_t count;
    bool has_files; /* see job_defaults.files */
};

/* Other jobs do not exist for the caller, unless the job depends on them already. */
static bool may_name(const struct reading *r, uint64_t serial)
{
    struct error ignored; /* then the job counts as missing */
    if (r->scope == NULL || scope_sees_all(r->scope))
        return true;
    if (r->own != 0 &&
        row_find(r->view, KEY(&parents_table, r->own, serial), &ignored) == STATUS_OK) /* the cheaper one */
        return true;
    if (r->own != 0 && row_find(r->view, KEY(&awaited_parents_table, r->own, serial), &ignored) == STATUS_OK)
        return true;
    return scope_has_job(r->view, serial, r->scope);
}

/* `member`: "" or "/on". */
static void refuse_item(const struct reading *r, int index, const char *member, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
static void refuse_item(const struct reading *r, int index, const char *member, const char *format, ...)
{
    char pointer[ERROR_FIELD_SIZE], message[ERROR_MESSAGE_SIZE];
    va_list args;
    (void)snprintf(pointer, sizeof pointer, "/depends_on/%d%s", index, member);
    va_start(args, format);
    (void)vsnprintf(message, sizeof message, format, args);
    va_end(args);
    field_errors_add(r->fields->errors, pointer, "%s", message);
}

/* 0: it was refused. */
static uint8_t read_on(const struct reading *r, const cJSON *item, int index)
{
    const cJSON *on = json_get(item, "on"), *member;
    cJSON_ArrayForEach(member, item)
        if (cJSON_IsObject(item) && strcmp(member->string, "job") != 0 && strcmp(member->string, "on") != 0) {
            refuse_item(r, index, "", "unknown field \"%.60s\"; there are \"job\" and \"on\"", member->string);
            return 0;
        }
    if (on == NULL || cJSON_IsNull(on))
        return LINK_ON_SUCCESS;
    for (uint8_t word = LINK_ON_SUCCESS; cJSON_IsString(on) && word <= LINK_ON_NOT_FAILED; word++)
        if (strcmp(on->valuestring, link_on_name(word)) == 0)
            return word;
    refuse_item(r, index, "/on", "must be \"success\", \"failed\", \"any\", \"always\" or \"not_failed\"");
    return 0;
}

static void read_item(struct reading *r, const cJSON *item, int index)
{
    const cJSON *job = cJSON_IsObject(item) ? json_get(item, "job") : item;
    struct parent parent = {.on = read_on(r, item, index), .index = index};
    struct job_row row;
    struct error err;
    enum status status = STATUS_NOT_FOUND;
    if (!cJSON_IsString(job)) {
        refuse_item(r, index, "", "must be the name of a job, or {\"job\": name, \"on\": \"any\"}");
        return;
    }
    const char *text = job->valuestring;
    if (strncmp(text, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) != 0 && r->view != NULL)
        status = job_lookup(r->view, (struct bytes){text, strlen(text)}, &parent.id, &err);
    if (status == STATUS_OK)
        status = state_get_job(r->view, &parent.id, &row, &err);
    if (r->has_files) {
        row.serial = hash64(0, text, strlen(text)); /* finds a job that is given twice */
        status = STATUS_OK;
    }
    if (status != STATUS_OK || !may_name(r, row.serial)) {
        refuse_item(r, index, "", "there is no job \"%.128s\"", text);
        field_errors_set_cause(r->fields->errors, "reference_missing", SUBJECT("job", text));
        r->fields->errors->is_of_state = true;
        return;
    }
    parent.serial = row.serial;
    if (!r->has_files && document_is_watched(row.document))
        refuse_item(r, index, "",
                    "the cluster only watches \"%.128s\", so no job can follow it; "
                    "adopt the line after chronos agent replace-cron --undo",
                    text);
    else if (parent.on != 0)
        r->parents[r->count++] = parent;
}

static int compare_parents(const void *a, const void *b)
{
    const struct parent *x = a, *y = b;
    return x->serial != y->serial ? (x->serial > y->serial ? 1 : -1) : x->index - y->index;
}

static void refuse_doubles(const struct reading *r)
{
    for (uint32_t i = 1; i < r->count; i++)
        if (r->parents[i].serial == r->parents[i - 1].serial)
            refuse_item(r, r->parents[i].index, "", "this job is given twice");
}

/* --- cycles --- */

/* A breadth-first search along what each job depends on. */
struct search {
    struct map seen;
    struct step {
        uint64_t serial;
        uint32_t from; /* the step that led here */
    } * steps;
    uint32_t count, followed;
};

/* False: too many links, or no memory. */
static bool visit(struct search *search, uint64_t serial, uint32_t from)
{
    if (search->followed++ == LINKS_FOLLOWED_MAX)
        return false;
    if (map_get(&search->seen, &serial, sizeof serial) != NULL)
        return true;
    struct step *step = &search->steps[search->count++];
    *step = (struct step){serial, from};
    return map_put(&search->seen, &step->serial, sizeof step->serial, step, NULL) == STATUS_OK;
}

static bool name_of(struct state_view *view, uint64_t serial, char *out)
{
    struct job_spec spec;
    struct error ignored;
    bool found = state_get_spec(view, serial, &spec, &ignored) == STATUS_OK;
    (void)snprintf(out, JOB_NAME_TEXT_SIZE, "%s", found ? spec.name : "?");
    return found;
}

/* "a -> b -> a": each job starts the next. A long path is cut in its middle. */
static void describe_cycle(struct state_view *view, const struct search *search, uint32_t last, char out[PATH_SIZE])
{
    char name[JOB_NAME_TEXT_SIZE], own[JOB_NAME_TEXT_SIZE];
    (void)name_of(view, search->steps[last].serial, own); /* it has a name for the case of an error */
    size_t at = (size_t)snprintf(out, PATH_SIZE, "%s", own);
    for (uint32_t i = search->steps[last].from; i != UINT32_MAX; i = search->steps[i].from) {
        (void)name_of(view, search->steps[i].serial, name);
        if (at + strlen(name) + strlen(own) + sizeof " -> ... -> " > PATH_SIZE) {
            at += (size_t)snprintf(out + at, PATH_SIZE - at, " -> ...");
            break;
        }
        at += (size_t)snprintf(out + at, PATH_SIZE - at, " -> %s", name);
    }
    if (at < PATH_SIZE)
        (void)snprintf(out + at, PATH_SIZE - at, " -> %s", own);
}

static bool follow(struct state_view *view, const struct row_table *table, struct search *search, uint32_t at)
{
    struct error ignored; /* apply searches again */
    struct rows rows = rows_of(view, KEY(table, search->steps[at].serial), &ignored);
    bool fits = true;
    while (fits && rows_next_key(&rows))
        fits = visit(search, key_number(&rows.key, 1), at);
    return rows_end(&rows, STATUS_OK) == STATUS_OK && fits;
}

static void check_cycle(const struct reading *r)
{
    struct search search = {.steps = calloc(LINKS_FOLLOWED_MAX, sizeof *search.steps)};
    char path[PATH_SIZE];
    const bool names = r->scope == NULL || scope_is_all(r->scope);
    bool fits = search.steps != NULL, found = false;
    map_init(&search.seen);
    for (uint32_t i = 0; fits && i < r->count; i++)
        fits = visit(&search, r->parents[i].serial, UINT32_MAX);
    for (uint32_t at = 0; fits && !found && at < search.count; at++) {
        found = search.steps[at].serial == r->own;
        if (found)
            describe_cycle(r->view, &search, at, path);
        else
            fits = follow(r->view, &parents_table, &search, at) && follow(r->view, &awaited_parents_table, &search, at);
    }
    map_deinit(&search.seen);
    free(search.steps);
    if (found) {
        field_refuse(r->fields, "depends_on", JOB_FILE_CYCLE "%s%s", names ? ": " : "", names ? path : "");
        field_errors_set_cause(r->fields->errors, "dependency_cycle", NO_SUBJECT);
    } else if (!fits) {
        field_refuse(r->fields, "depends_on", "the jobs before this one have more than %d dependencies in all",
                     LINKS_FOLLOWED_MAX);
    }
    r->fields->errors->is_of_state |= found || !fits;
}

/* 0: a new job; it closes no cycle. */
static uint64_t find_own(struct state_view *view, const struct id *job)
{
    struct job_row row;
    struct error ignored;
    return job != NULL && state_get_job(view, job, &row, &ignored) == STATUS_OK ? row.serial : 0;
}

/* --- the fields --- */

static void read_list(struct reading *r, const cJSON *list, struct buffer *out)
{
    const cJSON *item;
    int index = 0;
    r->parents = calloc((size_t)cJSON_GetArraySize(list), sizeof *r->parents);
    if (r->parents == NULL) {
        field_refuse(r->fields, "depends_on", "out of memory");
        return;
    }
    cJSON_ArrayForEach(item, list)
        read_item(r, item, index++);
    qsort(r->parents, r->count, sizeof *r->parents, compare_parents);
    refuse_doubles(r);
    if (r->own != 0 && r->fields->errors->count == 0)
        check_cycle(r);
    for (uint32_t i = 0; i < r->count; i++) {
        buffer_append(out, r->parents[i].id.bytes, sizeof r->parents[i].id.bytes);
        buffer_append_char(out, (char)r->parents[i].on);
    }
    free(r->parents);
}

void long_depends_forget(struct long_depends *depends)
{
    cJSON_Delete(depends->list);
    free(depends->errors);
    buffer_deinit(&depends->depends);
    *depends = (struct long_depends){.list = NULL};
}

enum status long_depends_read(struct long_depends *depends, struct state_view *view, const struct scope *scope,
                              struct error *err)
{
    depends->is_wanted = false;
    if (depends->list == NULL || (depends->errors = calloc(1, sizeof *depends->errors)) == NULL)
        return error_no_memory(err);
    const struct fields fields = {.prefix = "", .errors = depends->errors};
    buffer_init(&depends->depends, DEPENDS_BYTES_MAX);
    read_list(&(struct reading){.fields = &fields, .view = view, .scope = scope, .own = depends->own}, depends->list,
              &depends->depends);
    return depends->depends.failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

static void take_long_list(const struct reading *r, struct long_depends *depends, const cJSON *list, struct buffer *out)
{
    const struct field_errors *found = depends->errors;
    if (found == NULL || depends->own != r->own || !json_equal(depends->list, list)) {
        long_depends_forget(depends);
        *depends = (struct long_depends){.is_wanted = true, .list = cJSON_Duplicate(list, true), .own = r->own};
        field_refuse(r->fields, "depends_on", "is not read yet");
        return;
    }
    for (uint32_t i = 0; i < found->count && i < API_FIELD_ERRORS_MAX; i++)
        field_errors_add(r->fields->errors, found->items[i].field, "%s", found->items[i].message);
    if (found->count > API_FIELD_ERRORS_MAX)
        r->fields->errors->count += found->count - API_FIELD_ERRORS_MAX;
    r->fields->errors->is_of_state |= found->is_of_state;
    buffer_append(out, depends->depends.data, depends->depends.size);
}

static void read_conditions(const struct fields *document, struct job_document *job)
{
    struct job_rules *rules = &job->spec.rules;
    for (size_t at = sizeof(struct id); at < job->depends.size; at += DEPENDS_ITEM_SIZE) {
        rules->is_cleanup |= job->depends.data[at] == LINK_ON_ALWAYS;
        rules->has_not_failed |= job->depends.data[at] == LINK_ON_NOT_FAILED;
    }
    if (rules->is_cleanup && rules->depends_any && rules->depends_count > 1)
        field_refuse(document, "depends_match",
                     "\"any\" cannot be combined with on: always, which waits for all steps above the job");
}

void depends_read(const struct fields *document, const struct job_defaults *defaults, struct job_document *job,
                  struct json_writer *out)
{
    const cJSON *list = field_get(document, "depends_on");
    cJSON single, wrapped = {.type = cJSON_Array, .child = &single}; /* one job may stand without a list */
    struct reading reading = {.fields = document, .scope = defaults->scope, .has_files = defaults->files != NULL};
    struct state_view view;
    struct error ignored;
    uint32_t any = field_choice(document, "depends_match", 0);
    buffer_init(&job->depends, DEPENDS_BYTES_MAX);
    if (cJSON_IsString(list) || cJSON_IsObject(list)) {
        single = *list;
        single.next = single.prev = NULL;
        list = &wrapped;
    }
    int count = cJSON_IsArray(list) ? cJSON_GetArraySize(list) : 0;
    if (list != NULL && (!cJSON_IsArray(list) || count > DEPENDS_ON_MAX)) {
        field_refuse(document, "depends_on", "must be a list of at most %d jobs", DEPENDS_ON_MAX);
        return;
    }
    if (count == 0)
        return; /* depends_match alone means nothing */
    if (defaults->state != NULL && state_view_begin(defaults->state, &view, &ignored) == STATUS_OK) {
        reading.view = &view;
        reading.own = find_own(&view, defaults->job);
    }
    if (count > DEPENDS_INLINE_MAX && defaults->long_depends != NULL)
        take_long_list(&reading, defaults->long_depends, list, &job->depends);
    else
        read_list(&reading, list, &job->depends);
    if (reading.view != NULL)
        state_view_end(&view);
    job->spec.rules.depends_count = (int64_t)(job->depends.size / DEPENDS_ITEM_SIZE);
    job->spec.rules.depends_any = any;
    read_conditions(document, job);
    if (any != 0)
        json_member_string(out, "depends_match", job_field_word("depends_match", any));
}

bool depends_peek(const cJSON *document, const struct job_defaults *defaults, struct buffer *ret)
{
    struct field_errors errors = {.count = 0};
    struct job_document job = {.executor = NULL};
    struct json_writer ignored = json_writer_on(&job.text); /* its buffer takes nothing */
    json_object_begin(&ignored);
    depends_read(&(struct fields){.object = document, .prefix = "", .errors = &errors}, defaults, &job, &ignored);
    if (errors.count == 0)
        *ret = job.depends;
    else
        buffer_deinit(&job.depends);
    return errors.count == 0;
}
