/* References between the items of a file. */
#include <stdlib.h>
#include <string.h>

#include "ctl/manifest/manifest.h"
#include "ctl/terminal/show.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/jobs/job_graph.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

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

/* Without memory, the jobs keep the message of the server. */
static void note_cycle(const struct manifest *manifest, const struct job_node *start)
{
    const struct job_node *node = start;
    struct buffer path;
    buffer_init(&path, SIZE_MAX / 2); /* job_graph_describe_cycle limits it */
    job_graph_describe_cycle(start, &path);
    do {
        struct manifest_item *item = find(manifest, KIND_JOB, node->name);
        if (item != NULL && item->cycle == NULL && path.failed == STATUS_OK)
            item->cycle = strdup(path.data);
    } while ((node = job_graph_toward_cycle(node)) != start);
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
        for (walk++; node->has_cycle && node->level == 0; node = job_graph_toward_cycle(node))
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

static bool has_only_independent_jobs(const struct manifest *manifest)
{
    for (size_t i = 0; i < manifest->count; i++) {
        if (manifest->items[i].kind != KIND_JOB || json_get(manifest->items[i].json, "depends_on") != NULL)
            return false;
    }
    return true;
}

enum status manifest_sort(struct manifest *manifest, manifest_lookup lookup, void *arg, struct error *err)
{
    if (has_only_independent_jobs(manifest))
        return STATUS_OK;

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
