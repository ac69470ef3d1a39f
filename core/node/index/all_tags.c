#include "node/index/all_tags.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/system_clock.h"
#include "node/index/indexes.h"
#include "model/lookup.h"
#include "model/scope.h"
#include "lib/base/text/json_slice.h"
#include "state/tables.h"

enum {
    TAG_SETS_MAX = 20000, /* different ones that are looked at */
    PAUSE_FACTOR = 10,    /* between two readings in the background, so that one thread spends a tenth of its time */
};

/* --- reading --- */

struct text {
    size_t size;
    char bytes[];
};

static enum status keep_text(struct map *texts, struct bytes text, struct error *err)
{
    if (text.size == 0 || texts->count >= TAG_SETS_MAX || map_get(texts, text.data, text.size) != NULL)
        return STATUS_OK;
    struct text *copy = malloc(sizeof *copy + text.size + 1);
    if (copy == NULL)
        return error_no_memory(err);
    copy->size = text.size;
    memcpy(copy->bytes, text.data, text.size);
    copy->bytes[text.size] = '\0';
    enum status status = map_put(texts, copy->bytes, copy->size, copy, NULL);
    if (status != STATUS_OK) {
        free(copy);
        return error_set(err, status, "out of memory");
    }
    return STATUS_OK;
}

static void free_texts(struct map *texts)
{
    struct text *text;
    uint32_t cursor = 0;
    while ((text = map_next(texts, &cursor)) != NULL)
        free(text);
    map_deinit(texts);
}

/* `texts` gets whole objects, because many jobs have the same tags. */
static enum status collect_tags(const struct scope *scope, struct state_view *view, struct map *texts,
                                struct error *err)
{
    struct rows rows = rows_of(view, KEY(&jobs_table), err);
    struct job_row row;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_borrowed(&rows, &row))
        if (!job_is_hidden(row.document) && scope_has_job(view, row.serial, scope))
            status = keep_text(texts, json_member_text(row.document, "tags"), err);
    return rows_end(&rows, status);
}

static enum status split_tags(const struct map *sets, struct map *ret_tags, struct error *err)
{
    const struct text *set;
    const cJSON *tag;
    uint32_t cursor = 0;
    enum status status = STATUS_OK;
    char text[JOB_TAG_KEY_MAX + 1 + JOB_TAG_VALUE_MAX + 1];
    while (status == STATUS_OK && (set = map_next(sets, &cursor)) != NULL) {
        cJSON *tags = cJSON_ParseWithLength(set->bytes, set->size);
        cJSON_ArrayForEach(tag, tags) {
            int size = cJSON_IsString(tag) ? snprintf(text, sizeof text, "%s=%s", tag->string, tag->valuestring) : 0;
            if (size > 0 && size < (int)sizeof text && status == STATUS_OK)
                status = keep_text(ret_tags, (struct bytes){text, (size_t)size}, err);
        }
        cJSON_Delete(tags);
    }
    return status;
}

static int by_text(const void *a, const void *b)
{
    const struct text *const *x = a, *const *y = b;
    return strcmp((*x)->bytes, (*y)->bytes);
}

static enum status write_tags(const struct map *tags, struct buffer *out, struct error *err)
{
    struct json_writer w = json_writer_on(out);
    struct text **sorted = calloc(tags->count + 1U, sizeof(struct text *)), *tag;
    uint32_t cursor = 0, count = 0;
    if (sorted == NULL)
        return error_no_memory(err);
    while ((tag = map_next(tags, &cursor)) != NULL)
        sorted[count++] = tag;
    qsort(sorted, count, sizeof sorted[0], by_text);
    json_array_begin(&w);
    for (uint32_t i = 0; i < count && i < ALL_TAGS_MAX; i++)
        json_string(&w, sorted[i]->bytes);
    json_array_end(&w);
    free(sorted);
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "out of memory");
}

enum status all_tags_read(const struct scope *scope, struct state_view *view, struct buffer *out, struct error *err)
{
    struct map texts, tags;
    map_init(&texts);
    map_init(&tags);
    enum status status = collect_tags(scope, view, &texts, err);
    if (status == STATUS_OK)
        status = split_tags(&texts, &tags, err);
    if (status == STATUS_OK)
        status = write_tags(&tags, out, err);
    free_texts(&texts);
    free_texts(&tags);
    return status;
}

/* --- what is known --- */

void all_tags_learn(struct indexes *indexes, struct buffer *text, uint64_t edits, uint64_t took_ns)
{
    struct all_tags *tags = &indexes->tags;
    buffer_deinit(&tags->text);
    tags->text = *text;
    *text = (struct buffer){.data = NULL};
    tags->edits = edits;
    tags->took_ns = took_ns;
    tags->learned_ns = clock_monotonic_ns();
}

/* A reading in the background, on the thread pool. */
struct reading {
    uv_work_t work;
    struct indexes *indexes;
    const struct state *state; /* holds a reference */
    uint64_t edits, since_ns;
    struct buffer text;
    enum status status;
};

static void read_again(uv_work_t *work)
{
    static const struct scope all;
    struct reading *reading = work->data;
    struct state_view view;
    struct error ignored; /* lists keep the known tags */
    reading->status = state_view_begin(reading->state, &view, &ignored);
    if (reading->status != STATUS_OK)
        return;
    reading->status = all_tags_read(&all, &view, &reading->text, &ignored);
    state_view_end(&view);
}

static void on_read(uv_work_t *work, int cancelled)
{
    struct reading *reading = work->data;
    struct all_tags *tags = &reading->indexes->tags;
    (void)cancelled; /* nothing cancels it */
    cluster_state_unref(reading->indexes->cluster, reading->state);
    tags->is_reading = false;
    tags->learned_ns = clock_monotonic_ns(); /* after a failure, too: the next list tries again after the pause */
    if (reading->status == STATUS_OK)
        all_tags_learn(reading->indexes, &reading->text, reading->edits, tags->learned_ns - reading->since_ns);
    buffer_deinit(&reading->text);
    free(reading);
}

static void begin_reading(struct indexes *indexes)
{
    struct all_tags *tags = &indexes->tags;
    if (tags->is_reading || clock_monotonic_ns() - tags->learned_ns < PAUSE_FACTOR * tags->took_ns)
        return;
    struct reading *reading = malloc(sizeof *reading);
    if (reading == NULL)
        return;
    *reading = (struct reading){.work.data = reading,
                                .indexes = indexes,
                                .state = cluster_state_ref(indexes->cluster),
                                .edits = indexes->jobs.edits,
                                .since_ns = clock_monotonic_ns()};
    buffer_init(&reading->text, ALL_TAGS_BYTES_MAX);
    tags->is_reading = true;
    (void)uv_queue_work(indexes->loop, &reading->work, read_again, on_read); /* fails only without a callback */
}

struct bytes all_tags_known(struct indexes *indexes)
{
    const struct all_tags *tags = &indexes->tags;
    const bool is_fresh = tags->edits == indexes->jobs.edits;
    if (tags->text.size == 0 || (!is_fresh && tags->took_ns < ALL_TAGS_SLOW_NS))
        return (struct bytes){NULL, 0};
    if (!is_fresh)
        begin_reading(indexes);
    return buffer_bytes(&tags->text);
}
