/* References between the items of a file. */
#include <stdlib.h>
#include <string.h>

#include "ctl/manifest/manifest.h"
#include "ctl/terminal/show.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/jobs/job_graph.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

enum { CYCLE_NAMES_SHOWN = 8 };

static struct manifest_item *find(const struct manifest *manifest, enum kind kind, const char *name)
{
    return name != NULL ? map_get(&manifest->names[kind], name, strlen(name)) : NULL;
}

/* --- order --- */

static bool define(struct job_graph *graph, const char *name, const cJSON *job)
{
    return job_graph_define(graph, name, json_get(job, "depends_on")) != NULL;
}

static enum status build_graph(const struct manifest *manifest, manifest_lookup lookup, void *arg,
                               struct job_graph *graph, struct error *err)
{
    bool done = true;
    for (size_t i = 0; i < manifest->count && done; i++) {
        const struct manifest_item *item = &manifest->items[i];
        done = item->kind != KIND_JOB || define(graph, json_get_string(item->json, "name"), item->json);
        if (graph->names.count > MANIFEST_NAMES_MAX)
            return error_set(err, STATUS_TOO_LARGE, "%s: with depends_on, the files name more than %d jobs",
                             item->label, MANIFEST_NAMES_MAX);
    }
    for (const struct job_node *node = graph->first; node != NULL && lookup != NULL && done; node = node->next) {
        if (node->is_defined)
            continue;
        cJSON *job = lookup(arg, node->name);
        done = define(graph, node->name, job);
        cJSON_Delete(job);
    }
    return done ? STATUS_OK : error_no_memory(err);
}

/* Each job with has_cycle has such a parent. */
static struct job_node *toward_cycle(const struct job_node *node)
{
    uint32_t at = 0;
    while (!node->parents[at]->has_cycle)
        at++;
    return node->parents[at];
}

/* As the server writes it: each job starts the next. A long path is cut. */
static void describe_cycle(const struct job_node *start, struct buffer *out)
{
    const struct job_node *above[CYCLE_NAMES_SHOWN], *node = toward_cycle(start);
    size_t count = 0;
    for (; node != start && count < CYCLE_NAMES_SHOWN; node = toward_cycle(node))
        above[count++] = node;
    buffer_appendf(out, "%.*s%s", JOB_NAME_MAX, start->name, node != start ? " -> ..." : "");
    while (count > 0)
        buffer_appendf(out, " -> %.*s", JOB_NAME_MAX, above[--count]->name);
    buffer_appendf(out, " -> %.*s", JOB_NAME_MAX, start->name);
}

/* Without memory, the jobs keep the message of the server. */
static void note_cycle(const struct manifest *manifest, const struct job_node *start)
{
    const struct job_node *node = start;
    struct buffer path;
    buffer_init(&path, SIZE_MAX / 2); /* describe_cycle limits it */
    describe_cycle(start, &path);
    do {
        struct manifest_item *item = find(manifest, KIND_JOB, node->name);
        if (item != NULL && item->cycle == NULL && path.failed == STATUS_OK)
            item->cycle = strdup(path.data);
    } while ((node = toward_cycle(node)) != start);
    buffer_deinit(&path);
}

/* Walks up from each job until it meets a job that it has seen. `level` becomes the number of the walk. */
static void note_cycles(const struct manifest *manifest, struct job_node *sorted)
{
    uint32_t walk = 0;
    for (struct job_node *node = sorted; node != NULL; node = node->next_sorted)
        node->level = 0;
    for (struct job_node *start = sorted; start != NULL; start = start->next_sorted) {
        struct job_node *node = start;
        for (walk++; node->has_cycle && node->level == 0; node = toward_cycle(node))
            node->level = walk;
        if (node->level == walk)
            note_cycle(manifest, node);
    }
}

/* The server decides whether a cycle is an error: an import may skip one of its jobs. */
static void copy_sorted(const struct manifest *manifest, struct job_graph *graph, struct manifest_item *out)
{
    for (enum kind kind = 0; kind < KIND_JOB; kind++)
        for (size_t i = 0; i < manifest->count; i++)
            if (manifest->items[i].kind == kind)
                *out++ = manifest->items[i];
    struct job_node *sorted = job_graph_sort(graph);
    note_cycles(manifest, sorted);
    for (const struct job_node *node = sorted; node != NULL; node = node->next_sorted) {
        const struct manifest_item *item = find(manifest, KIND_JOB, node->name);
        if (item == NULL)
            continue;
        *out = *item;
        out++->has_cycle = node->has_cycle;
    }
}

enum status manifest_sort(struct manifest *manifest, manifest_lookup lookup, void *arg, struct error *err)
{
    struct manifest_item *sorted = calloc(manifest->count + 1, sizeof *sorted);
    struct job_graph graph;
    job_graph_init(&graph);
    const enum status status = sorted != NULL ? build_graph(manifest, lookup, arg, &graph, err) : error_no_memory(err);
    if (sorted != NULL && status == STATUS_OK)
        copy_sorted(manifest, &graph, sorted);
    job_graph_deinit(&graph);
    if (status != STATUS_OK) {
        free(sorted);
        return status;
    }
    free(manifest->items);
    manifest->items = sorted;
    for (size_t i = 0; i < manifest->count; i++) {
        struct manifest_item *item = &manifest->items[i];
        const char *name = json_get_string(item->json, "name");
        if (map_put(&manifest->names[item->kind], name, strlen(name), item, NULL) != STATUS_OK)
            return error_no_memory(err);
    }
    return STATUS_OK;
}

/* --- references that the server cannot validate in a dry run --- */

/* The fields of a job that name items of this kind which must exist; NULL ends them. */
static const char *const *references_to(enum kind kind)
{
    static const char *const none[] = {NULL};
    return kinds[kind].is_implied ? none : kinds[kind].job_fields;
}

struct cutting {
    const struct manifest *manifest;
    enum kind kind; /* that the references name */
    unsigned cuts;
};

static bool is_cut(const void *arg, const char *name)
{
    const struct cutting *cutting = arg;
    const struct manifest_item *item = find(cutting->manifest, cutting->kind, name);
    if ((cutting->cuts & MANIFEST_CUT_PARENTS) != 0 && cutting->kind == KIND_JOB)
        return true;
    if (item == NULL)
        return false;
    return ((cutting->cuts & MANIFEST_CUT_COMING) != 0 && item->is_coming) ||
           ((cutting->cuts & MANIFEST_CUT_REFUSED) != 0 && item->is_refused) ||
           ((cutting->cuts & MANIFEST_CUT_CHANGING) != 0 && item->is_changing && item->kind == KIND_CALENDAR);
}

/* The first reference of the item that is cut; NULL: none. Then `cutting->kind` is what it names. */
static const cJSON *find_cut(struct cutting *cutting, const struct manifest_item *item)
{
    for (cutting->kind = 0; cutting->kind < KIND_IN_FILES && item->kind == KIND_JOB; cutting->kind++)
        for (const char *const *field = references_to(cutting->kind); *field != NULL; field++) {
            const cJSON *reference, *member = json_get(item->json, *field);
            JOB_FILE_EACH_REFERENCE(reference, member)
                if (is_cut(cutting, job_file_reference_name(reference)))
                    return reference;
        }
    return NULL;
}

bool manifest_refers_to(const struct manifest *manifest, const struct manifest_item *item, unsigned cuts)
{
    return find_cut(&(struct cutting){.manifest = manifest, .cuts = cuts}, item) != NULL;
}

const struct manifest_item *manifest_find_refused(const struct manifest *manifest, const struct manifest_item *item)
{
    struct cutting cutting = {.manifest = manifest, .cuts = MANIFEST_CUT_REFUSED};
    const cJSON *reference = find_cut(&cutting, item);
    return reference != NULL ? find(manifest, cutting.kind, job_file_reference_name(reference)) : NULL;
}

enum status manifest_cut_references(const struct manifest *manifest, const struct manifest_item *item, unsigned cuts,
                                    cJSON **ret, struct error *err)
{
    *ret = NULL;
    if (!manifest_refers_to(manifest, item, cuts))
        return STATUS_OK;
    cJSON *job = cJSON_Duplicate(item->json, true);
    bool done = job != NULL, is_changed = false;
    for (enum kind kind = 0; kind < KIND_IN_FILES; kind++)
        for (const char *const *field = references_to(kind); *field != NULL && done; field++)
            done = job_file_cut(job, *field, is_cut, &(struct cutting){manifest, kind, cuts}, &is_changed);
    if (done && is_changed)
        *ret = job;
    else
        cJSON_Delete(job);
    return done ? STATUS_OK : error_no_memory(err);
}

/* The server stores a single reference as a list. */
static bool restore_member(const cJSON *written, cJSON *stored)
{
    cJSON_DeleteItemFromObjectCaseSensitive(stored, written->string);
    cJSON *list = cJSON_AddArrayToObject(stored, written->string);
    const cJSON *reference;
    bool done = list != NULL;
    JOB_FILE_EACH_REFERENCE(reference, written)
        done = done && cJSON_AddItemToArray(list, cJSON_Duplicate(reference, true));
    return done;
}

bool manifest_restore_references(const struct manifest_item *item, cJSON *stored)
{
    const char *match = json_get_string(item->json, "depends_match");
    for (enum kind kind = 0; kind < KIND_IN_FILES; kind++)
        for (const char *const *field = references_to(kind); *field != NULL; field++) {
            const cJSON *written = json_get(item->json, *field);
            if (written != NULL && (cJSON_IsString(written) || written->child != NULL) &&
                !restore_member(written, stored))
                return false;
        }
    /* The server has dropped it with the last parent. */
    const bool lacks_match = match != NULL && strcmp(match, "any") == 0 && cJSON_HasObjectItem(stored, "depends_on") &&
                             !cJSON_HasObjectItem(stored, "depends_match");
    return !lacks_match || cJSON_AddStringToObject(stored, "depends_match", match) != NULL;
}

void manifest_drop_warnings(const struct manifest *manifest, cJSON *warnings)
{
    static const char mark[] = "there is no variable \"";
    for (cJSON *warning = warnings != NULL ? warnings->child : NULL, *next; warning != NULL; warning = next) {
        const char *at = cJSON_IsString(warning) ? strstr(warning->valuestring, mark) : NULL;
        const char *name = at != NULL ? at + sizeof mark - 1 : "";
        const struct manifest_item *item = map_get(&manifest->names[KIND_VARIABLE], name, strcspn(name, "\""));
        next = warning->next;
        if (item != NULL && item->is_coming)
            cJSON_Delete(cJSON_DetachItemViaPointer(warnings, warning));
    }
}
