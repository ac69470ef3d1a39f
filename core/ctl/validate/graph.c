#include "ctl/validate/graph.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/base/nearest.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"

/* These limits keep the cost linear. */
enum {
    LINKS_SEARCHED_MAX = 1000,    /* for one reference; beyond it, the reference counts as right */
    NAMES_COMPARED_MAX = 1000000, /* beyond it, warnings suggest no name */
};

struct graph_item {
    struct calendar *calendar;
    bool is_valid_job;
    struct buffer params, outputs; /* texts */
    uint32_t search;               /* the last one that has reached it */
    /* What its own last searches have found above it. Searches from below end here, so a long chain is cheap. */
    const struct manifest_item *job_above;
    char param_above[64];
    bool has_any_above; /* a parameter or an output */
};

static const struct manifest_item *find(const struct graph *graph, enum kind kind, const char *name)
{
    return name != NULL ? map_get(&graph->manifest->names[kind], name, strlen(name)) : NULL;
}

static struct graph_item *known_of(const struct graph *graph, const struct manifest_item *item)
{
    return item != NULL ? &graph->items[item - graph->manifest->items] : NULL;
}

/* --- questions of the parser --- */

static const struct calendar *find_calendar(void *arg, const char *name)
{
    const struct graph_item *known = known_of(arg, find(arg, KIND_CALENDAR, name));
    return known != NULL ? known->calendar : NULL;
}

static bool declares(const struct graph_item *known, bool is_output, const char *name)
{
    if (name == NULL)
        return known->params.size + known->outputs.size > 0;
    return is_output ? texts_have(texts_of(&known->outputs), name) : value_names_have(texts_of(&known->params), name);
}

static bool gives_param(const struct graph_item *known, const char *name)
{
    return declares(known, false, name) ||
           (name != NULL ? strcmp(known->param_above, name) == 0 : known->has_any_above);
}

static bool search_above(struct graph *graph, const char *job, const char *name)
{
    const struct manifest_item *queue[LINKS_SEARCHED_MAX + 1] = {graph->current}, *source = find(graph, KIND_JOB, job);
    size_t count = 1, links = 0;
    if (source != NULL && known_of(graph, source)->is_valid_job && !declares(known_of(graph, source), true, name))
        return false;
    graph->search++;
    for (size_t i = 0; i < count; i++) {
        const cJSON *parents = json_get_given(queue[i]->json, "depends_on"), *reference;
        JOB_FILE_EACH_REFERENCE(reference, parents) {
            const struct manifest_item *parent = find(graph, KIND_JOB, job_file_reference_name(reference));
            struct graph_item *known = known_of(graph, parent);
            if (known == NULL || !known->is_valid_job || ++links > LINKS_SEARCHED_MAX ||
                (job == NULL ? gives_param(known, name)
                             : source != NULL && (parent == source || known->job_above == source)))
                return true;
            if (known->search != graph->search)
                queue[count++] = parent;
            known->search = graph->search;
        }
    }
    return false;
}

static bool may_declare(void *arg, const char *job, const char *name)
{
    struct graph *graph = arg;
    struct graph_item *known = known_of(graph, graph->current);
    if (!search_above(graph, job, name))
        return false;
    if (job != NULL)
        known->job_above = find(graph, KIND_JOB, job);
    else if (name == NULL)
        known->has_any_above = true;
    else if (strlen(name) < sizeof known->param_above)
        memcpy(known->param_above, name, strlen(name) + 1);
    return true;
}

/* --- the items --- */

bool graph_init(struct graph *graph, const struct manifest *manifest)
{
    size_t counts[KIND_IN_FILES] = {0};
    *graph = (struct graph){.manifest = manifest,
                            .files = {find_calendar, may_declare, graph},
                            .items = calloc(manifest->count + 1, sizeof *graph->items)};
    for (int kind = 0; kind < KIND_IN_FILES; kind++)
        if ((graph->names[kind] = calloc(manifest->names[kind].count + 1, sizeof *graph->names[kind])) == NULL)
            return false;
    for (size_t i = 0; i < manifest->count; i++) {
        const struct manifest_item *item = &manifest->items[i];
        graph->names[item->kind][counts[item->kind]++] = json_get_string(item->json, "name");
    }
    return graph->items != NULL;
}

void graph_deinit(struct graph *graph)
{
    for (size_t i = 0; graph->items != NULL && i < graph->manifest->count; i++) {
        calendar_free(graph->items[i].calendar);
        buffer_deinit(&graph->items[i].params);
        buffer_deinit(&graph->items[i].outputs);
    }
    for (int kind = 0; kind < KIND_IN_FILES; kind++)
        free(graph->names[kind]);
    free(graph->items);
}

void graph_keep_calendar(struct graph *graph, struct calendar *calendar)
{
    known_of(graph, graph->current)->calendar = calendar;
}

static bool copy_texts(struct bytes texts, struct buffer *out)
{
    buffer_init(out, JOB_DOCUMENT_MAX);
    for (const char *text = NULL; (text = texts_next(texts, text)) != NULL;)
        texts_add(out, text);
    return out->failed == STATUS_OK;
}

bool graph_keep_job(struct graph *graph, const struct job_rules *rules)
{
    struct graph_item *known = known_of(graph, graph->current);
    known->is_valid_job = true;
    return copy_texts(rules->param_names, &known->params) && copy_texts(rules->outputs, &known->outputs);
}

/* --- names --- */

struct naming {
    struct graph *graph;
    const char *shorthand;
    struct findings *findings;
};

/* For a lock, which needs no document. */
static const char *find_mistyped(const char *name, const char *const *known)
{
    while (*known != NULL && !is_typo_of(name, *known))
        known++;
    return *known;
}

static void check_name(const struct naming *n, enum kind kind, const char *name, const char *pointer)
{
    struct graph *graph = n->graph;
    char message[ERROR_MESSAGE_SIZE];
    if (name == NULL || find(graph, kind, name) != NULL)
        return;
    graph->compared += graph->manifest->names[kind].count;
    const bool is_implied = kinds[kind].is_implied;
    const char *near = graph->compared > NAMES_COMPARED_MAX
                           ? NULL
                           : (is_implied ? find_mistyped : nearest_word)(name, graph->names[kind]);
    if (is_implied && near == NULL)
        return;
    (void)snprintf(message, sizeof message, "no file has the %s \"%.128s\"%s%s%.128s%s", kinds[kind].noun, name,
                   is_implied ? "" : ", so the cluster must have it", near != NULL ? "; did you mean \"" : "",
                   near != NULL ? near : "", near != NULL ? "\"?" : "");

    /* A correct job often names a secret or a notifier of the cluster. Only a similar name suggests a typo. */
    const struct warning facts = {
        .code = "not_in_files", .field = pointer, .subject = {kinds[kind].noun, name}, .is_advice = near == NULL};
    findings_add(n->findings, FINDING_WARNING, graph->current, manifest_line_of(graph->current, n->shorthand, pointer),
                 &facts, message);
}

static void check_field(const struct naming *n, enum kind kind, const char *field)
{
    const cJSON *member = json_get(n->graph->current->json, field), *reference;
    char pointer[ERROR_FIELD_SIZE];
    int index = 0;
    JOB_FILE_EACH_REFERENCE(reference, member) {
        (void)snprintf(pointer, sizeof pointer, cJSON_IsArray(member) ? "/%s/%d" : "/%s", field, index++);
        check_name(n, kind, job_file_reference_name(reference), pointer);
    }
}

void graph_check_names(struct graph *graph, struct bytes variables, const char *shorthand, struct findings *findings)
{
    const struct naming naming = {graph, shorthand, findings};
    const struct manifest_item *item = graph->current;
    char message[2048];
    for (enum kind kind = 0; kind < KIND_IN_FILES && item->kind == KIND_JOB; kind++)
        for (const char *const *field = kinds[kind].job_fields; *field != NULL; field++)
            check_field(&naming, kind, *field);
    for (const char *name = NULL; (name = texts_next(variables, name)) != NULL;)
        check_name(&naming, KIND_VARIABLE, name, "/config");
    if (item->cycle == NULL)
        return;
    (void)snprintf(message, sizeof message, JOB_FILE_CYCLE ": %s", item->cycle); /* a long one is cut */
    findings_add(findings, FINDING_ERROR, item, manifest_line_of(item, NULL, "/depends_on"),
                 &(struct warning){.code = "dependency_cycle", .field = "/depends_on"}, message);
}
