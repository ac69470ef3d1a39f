#include "state/rounds/joined.h"

#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "state/jobs/selection.h"
#include "state/rows/record_internal.h"

/* Tags are on disk: append only. */
static const struct member_field end_fields[] = {
    ID(3, joined_end, execution),
    INT(4, joined_end, link.end.status),
    INT(5, joined_end, link.end.reason),
    INT(6, joined_end, link.end.is_planned),
    INT(7, joined_end, link.end.culprit),
    INT(8, joined_end, link.end.cause),
    ID(9, joined_end, link.of_round),
    INT(10, joined_end, link.scheduled_ms),
    INT(11, joined_end, link.source),
    INT(12, joined_end, link.times.next_ms),
    INT(13, joined_end, link.times.period_ms),
    INT(14, joined_end, link.stands_for_ms),
    BYTES(20, joined_end, params),
    INT(21, joined_end, flags),
    INT(22, joined_end, number),
    INT(23, joined_end, decided),
    INT(24, joined_end, pair_ms),
    INT(25, joined_end, used_ms),
    INT(26, joined_end, used_sum),
};

static void end_take_key(const struct row_key *key, void *row)
{
    struct joined_end *end = row;
    end->parent = key_number(key, 1);
    end->values = key_number(key, 2);
}

static bool end_is_possible(const void *row)
{
    const struct joined_end *end = row;
    return step_end_is_possible(&end->link.end) && end->link.scheduled_ms >= 0 && end->link.times.next_ms >= 0;
}

/* Key: serial of a join, serial of its parent, values_key of the parent's parameters. */
const struct row_table joined_ends_table = {
    .name = "joined_ends",
    .store = STATE_COPIES,
    .key = {KEY_KIND(180), KEY_U64, KEY_U64, KEY_U64},
    ROW_FIELDS(joined_end, end_fields),
    .take_key = end_take_key,
    .limit = {LIMIT_COUNT | LIMIT_BYTES | LIMIT_OWNER, "a maximum for each parent and each join; its row of parents",
              &parents_table},
    .is_possible = end_is_possible,
    .needs = {&parents_table, {0, 1}, "the join has no such parent"},
};

/* --- parameters --- */

static void drop_indistinct(const cJSON *declarations, struct buffer *params)
{
    size_t size = 0;
    struct value next = {.name = NULL};
    for (bool has_next = values_next(buffer_bytes(params), &next); has_next;) {
        const struct value at = next;
        const size_t value_size = (size_t)(at.text - at.name) + strlen(at.text) + 1;
        has_next = values_next(buffer_bytes(params), &next);
        if (!at.is_distinct && cJSON_IsFalse(json_get(cJSON_GetObjectItem(declarations, at.name), "distinct")))
            continue;
        memmove(params->data + size, at.name, value_size);
        size += value_size;
    }
    params->size = size;
}

static enum status drop_indistinct_of(struct state_view *view, uint64_t serial, struct buffer *params,
                                      struct error *err)
{
    static const char member[] = "\"distinct\":false";
    struct job_row job;
    const enum status status = state_get_job_by_serial(view, serial, &job, err);
    if (status)
        return or_absent(status);
    const struct bytes text = document_member(job.document, "params");
    if (text.size == 0 || memmem(text.data, text.size, member, sizeof member - 1) == NULL)
        return STATUS_OK;
    cJSON *declarations = document_member_parse(job.document, "params");
    if (declarations == NULL)
        return error_no_memory(err);
    drop_indistinct(declarations, params);
    cJSON_Delete(declarations);
    return STATUS_OK;
}

/* A step that had no run has the values of the first one. */
enum status state_get_paired_params(struct state_view *view, const struct round *round, uint64_t parent,
                                    struct buffer *ret, struct error *err)
{
    const uint64_t first = (uint64_t)round->row.first;
    enum status status = state_get_passed_params(view, &round->id, parent, ret, err);
    if (!status && ret->size == 0 && first != parent)
        status = state_get_passed_params(view, &round->id, first, ret, err);
    if (status || ret->size == 0)
        return status;
    status = drop_indistinct_of(view, parent, ret, err);
    return status || first == parent ? status : drop_indistinct_of(view, first, ret, err);
}

/* --- the runs of a backfill --- */

void joined_run_encode(const struct joined_run *run, struct buffer *out)
{
    put_i64(out, run->due_ms);
    put_blob(out, run->params.data, run->params.size);
    put_blob(out, run->sources.data, run->sources.size);
    put_blob(out, run->outputs.data, run->outputs.size);
}

bool joined_run_at(struct bytes joined, int64_t position, struct joined_run *ret)
{
    struct reader r = reader_of(joined.data, joined.size);
    for (int64_t i = 0; i <= position && !r.failed; i++) {
        ret->due_ms = take_i64(&r);
        ret->params = take_blob(&r);
        ret->sources = take_blob(&r);
        ret->outputs = take_blob(&r);
    }
    return position >= 0 && !r.failed;
}
