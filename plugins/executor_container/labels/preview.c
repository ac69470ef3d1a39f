/* See preview.h. Chronos takes over the container of ofelia with its labels, so that container counts as the node's
 * own.
 */
#include "preview.h"

#include <stdio.h>

#include "collect.h"
#include "container.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/jobs_file/labels.h"

struct preview {
    const cJSON *containers, *images;
    const char *filter, *zone;
    cJSON *result;
    cJSON *scheduled; /* its keys are the Compose projects in which an ofelia reads labels */
};

bool preview_is_ofelia(const cJSON *container)
{
    return json_has_string(container, "State", "running") &&
           strstr(json_get_text(container, "Command"), "ofelia daemon") != NULL;
}

static void add_key(cJSON *set, const char *key, int size)
{
    char text[TARGET_NAME_SIZE];
    (void)snprintf(text, sizeof text, "%.*s", size, key);
    if (json_get(set, text) == NULL)
        (void)cJSON_AddTrueToObject(set, text);
}

/* --- the jobs --- */

static bool has_equal(const cJSON *list, const cJSON *item, const char *field)
{
    const cJSON *other;
    cJSON_ArrayForEach(other, list)
        if (cJSON_Compare(field != NULL ? json_get(other, field) : other, field != NULL ? json_get(item, field) : item,
                          true))
            return true;
    return false;
}

/* Copies the elements of a list that the result lacks. `field` identifies an element; NULL: its whole value does. */
static void merge_list(const struct preview *p, const cJSON *file, const char *list, const char *field)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, json_get(file, list))
        if (!has_equal(json_get(p->result, list), item, field))
            (void)cJSON_AddItemToArray(json_get(p->result, list), cJSON_Duplicate(item, true));
}

static void merge(const struct preview *p, const cJSON *file)
{
    /* The labels of a job or a container need a correction if they have a command. */
    cJSON *problem;
    cJSON_ArrayForEach(problem, json_get(file, "problems"))
        if (json_get(json_get(file, "commands"), json_get_text(problem, "subject")) != NULL)
            (void)cJSON_AddTrueToObject(problem, "stops_job");

    merge_list(p, file, "jobs", "name");
    merge_list(p, file, "problems", "subject");
    merge_list(p, file, "notes", NULL);

    const cJSON *source, *reading;
    cJSON_ArrayForEach(source, json_get(file, "sources"))
        cJSON_ArrayForEach(reading, json_get(source, "readings"))
            (void)cJSON_AddItemToObject(json_get(p->result, "readings"), reading->string,
                                        cJSON_Duplicate(reading, true));
}

/* --- the recipe --- */

static void add_advice(const struct preview *p, const struct buffer *text)
{
    if (text->size > 0)
        (void)cJSON_AddItemToArray(json_get(p->result, "advice"), cJSON_CreateString(text->data));
}

/* Returns an object whose keys are the projects and other containers that need this scheduler for their jobs. */
static cJSON *list_served(const struct preview *p, const cJSON *file, const struct container *scheduler)
{
    cJSON *served = cJSON_CreateObject();
    if (scheduler != NULL && strchr(scheduler->target, '/') != NULL)
        add_key(served, scheduler->target, target_project_size(scheduler->target));

    const cJSON *source;
    cJSON_ArrayForEach(source, json_get(file, "sources")) {
        char project[TARGET_NAME_SIZE];
        (void)snprintf(project, sizeof project, "%.*s", target_project_size(source->string), source->string);
        if (scheduler == NULL || json_get(p->scheduled, project) == NULL)
            add_key(served, project, TARGET_NAME_SIZE);
    }
    return served;
}

/* The recipe for one project fits if the scheduler belongs to that project, or if there is no scheduler yet. */
static void advise_recipe(const struct preview *p, const cJSON *file, const struct container *scheduler,
                          const char *filter)
{
    auto_json cJSON *served = list_served(p, file, scheduler);
    const cJSON *first = json_get(file, "sources")->child;
    if (first == NULL)
        return;
    const char *member = scheduler != NULL ? scheduler->target : first->string;
    const bool has_one_project = strchr(member, '/') != NULL && cJSON_GetArraySize(served) == 1;

    auto_buffer struct buffer text = {.limit = LABELS_FILE_BYTES_MAX};
    if (scheduler != NULL)
        buffer_appendf(&text, "ofelia in %s serves", container_name(scheduler));
    else
        buffer_append_string(&text, "no ofelia reads labels, and there are jobs in");
    const cJSON *one;
    cJSON_ArrayForEach(one, served)
        buffer_appendf(&text, "%s %s", one == served->child ? "" : ",", one->string);

    buffer_appendf(&text, "; use %s: `--jobs " JOBS_LABELS_PREFIX "%s",
                   has_one_project ? "the recipe for one project" : "one scheduler for all projects", filter);
    if (has_one_project && !filter_has_key(filter, COMPOSE_PROJECT))
        buffer_appendf(&text, "%slabel=" COMPOSE_PROJECT "=%s", filter[0] != '\0' ? "," : "", served->child->string);
    buffer_append_char(&text, '`');
    add_advice(p, &text);
}

/* --- the schedulers --- */

/* Returns the file of a node with this filter in the container `own`, which may be NULL. */
static cJSON *collect_in(const struct preview *p, const cJSON *own, const char *filter)
{
    /* Each other ofelia has a turn of its own. */
    auto_json cJSON *containers = cJSON_CreateArray();
    cJSON *json;
    cJSON_ArrayForEach(json, p->containers)
        if (json == own || !preview_is_ofelia(json))
            (void)cJSON_AddItemReferenceToArray(containers, json);

    const char *zone = p->zone[0] != '\0' ? p->zone : json_get_text(own, PREVIEW_ZONE_FIELD);
    return labels_collect(&(struct collect_input){.containers = containers,
                                                  .images = p->images,
                                                  .filter = filter,
                                                  .zone = zone[0] != '\0' ? zone : "UTC",
                                                  .mounted_id = json_get_text(own, "Id")});
}

static const char *filter_of(const struct buffer *terms)
{
    return terms->size > 0 ? terms->data + 1 : "";
}

/* Adds the jobs that Chronos would have in the place of `scheduler`, or without one if that is NULL. */
static void add_scheduler(const struct preview *p, const struct container *scheduler)
{
    const cJSON *own = scheduler != NULL ? scheduler->json : NULL;
    auto_buffer struct buffer terms = {.limit = LABELS_FILE_BYTES_MAX};
    filter_append_terms(p->filter, &terms);
    filter_append_terms(json_get_text(own, "Command"), &terms);
    auto_json cJSON *file = collect_in(p, own, filter_of(&terms));
    merge(p, file);

    const bool may_hide_jobs = scheduler != NULL && p->filter[0] != '\0';
    if (!may_hide_jobs || json_get(file, "sources")->child == NULL) {
        advise_recipe(p, file, scheduler, filter_of(&terms));
        return;
    }

    /* The swap ends all jobs of this ofelia, so the recipe must also cover the jobs that the caller's filter hides. */
    buffer_clear(&terms);
    filter_append_terms(json_get_text(own, "Command"), &terms);
    auto_json cJSON *whole = collect_in(p, own, filter_of(&terms));
    advise_recipe(p, whole, scheduler, filter_of(&terms));
}

static void advise_ini(const struct preview *p, const struct container *scheduler)
{
    auto_buffer struct buffer text = {.limit = LABELS_FILE_BYTES_MAX};
    buffer_appendf(&text, "ofelia in %s reads an ini file; convert that with `chronosctl migrate ofelia FILE`",
                   container_name(scheduler));
    add_advice(p, &text);
}

cJSON *labels_preview(const cJSON *containers, const cJSON *images, const char *filter, const char *zone)
{
    auto_json cJSON *scheduled = cJSON_CreateObject();
    cJSON *result = cJSON_Parse("{\"jobs\":[],\"problems\":[],\"notes\":[],\"readings\":{},\"advice\":[]}");
    const struct preview p = {containers, images, filter, zone, result, scheduled};

    const cJSON *json;
    cJSON_ArrayForEach(json, containers) {
        const struct container one = container_read(json, images);
        if (container_reader(&one) == READER_OFELIA && strchr(one.target, '/') != NULL)
            add_key(scheduled, one.target, target_project_size(one.target));
    }

    bool has_scheduler = false;
    cJSON_ArrayForEach(json, containers) {
        const struct container one = container_read(json, images);
        if (!preview_is_ofelia(json))
            continue;
        if (container_reader(&one) != READER_OFELIA) {
            advise_ini(&p, &one);
            continue;
        }
        add_scheduler(&p, &one);
        if (container_is_fork(&one) && strstr(json_get_text(json, "Command"), " --config") != NULL)
            advise_ini(&p, &one); /* Only the fork reads both labels and a file. */
        has_scheduler = true;
    }

    if (!has_scheduler)
        add_scheduler(&p, NULL);
    return result;
}
