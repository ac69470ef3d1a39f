/* Attempts of a run with the same result and output share one row. */
#include <openssl/evp.h>

#include "state/hosts/apply/hosts_internal.h"
#include "state/problems/apply/failures.h"
#include "state/runs/warning.h"

static struct bytes last_bytes(struct bytes text, size_t most)
{
    return text.size <= most ? text : (struct bytes){(const char *)text.data + text.size - most, most};
}

static enum status add_group(struct rollout *r, struct output_group *group, const struct row_key *digest, uint32_t *ret)
{
    const size_t size = group->head.size + group->tail.size;
    if (size > ROLLOUT_OUTPUT_END_MAX && r->row.group_bytes + (int64_t)size > ROLLOUT_OUTPUT_BYTES_MAX) {
        group->tail = last_bytes(group->tail.size > 0 ? group->tail : group->head, ROLLOUT_OUTPUT_END_MAX);
        group->head.size = 0;
        group->is_truncated = 1;
    }
    r->row.group_bytes += (int64_t)(group->head.size + group->tail.size);
    *ret = (uint32_t)++r->row.groups;
    enum status status = apply_put(r->a, KEY(&output_groups_table, &r->id, *ret), group);
    if (!status)
        status = apply_put_key(r->a, KEY(&output_counts_table, &r->id, *ret));
    return status ? status : apply_put_number(r->a, digest, *ret);
}

/* The digest covers the text itself, so that no agent can put its own text in the place of another host's. */
enum status group_find(struct rollout *r, const struct host_run *run, const struct run_report *report, uint32_t *ret)
{
    struct output_group group = {.status = report->outcome,
                                 .exit_code = run->exit_code,
                                 .status_code = run->status_code,
                                 .error = {run->error, cause_is_warning(run->facts.cause) ? 0 : strlen(run->error)},
                                 .head = report->output_head,
                                 .tail = report->output_tail,
                                 .output_bytes = (int64_t)(report->output_bytes & INT64_MAX),
                                 .is_truncated = report->output_truncated,
                                 .hashes = failure_hashes_of(r->a, report)};
    struct buffer *text = apply_new_row(r->a);
    uint8_t digest[EVP_MAX_MD_SIZE];
    row_encode(&output_groups_table, &group, text);
    if (report->output_truncated)
        buffer_append(text, report->output_digest, sizeof report->output_digest);
    if (text->failed || EVP_Digest(text->data, text->size, digest, NULL, EVP_sha256(), NULL) != 1)
        return error_set(r->a->err, STATUS_NO_MEMORY, "out of memory for the digest of an output");
    const struct row_key *key = KEY(&output_digests_table, &r->id, digest);
    *ret = 0;
    enum status status = apply_get(r->a, key, ret);
    const int64_t most = has_rule(r->a, RULE_MORE_HOSTS) ? ROLLOUT_GROUPS_MAX : OLD_ROLLOUT_GROUPS_MAX;
    if (status != STATUS_NOT_FOUND || r->row.groups >= most)
        return or_absent(status);
    return add_group(r, &group, key, ret);
}

enum status group_restate(struct rollout *r, struct host_run *run)
{
    struct output_group group;
    if (run->group == 0)
        return STATUS_OK;
    enum status status = apply_get(r->a, KEY(&output_groups_table, &r->id, run->group), &group);
    if (!status)
        status = group_find(r, run,
                            &(struct run_report){.outcome = run->outcome,
                                                 .output_head = group.head,
                                                 .output_tail = group.tail,
                                                 .output_bytes = (uint64_t)group.output_bytes,
                                                 .output_truncated = group.is_truncated != 0},
                            &run->group);
    return or_absent(status);
}

enum status group_count(struct rollout *r, uint32_t group, int step)
{
    const struct row_key *key = KEY(&output_counts_table, &r->id, group);
    uint32_t count;
    if (group == 0)
        return STATUS_OK;
    enum status status = apply_get(r->a, key, &count);
    if (status)
        return or_absent(status);
    return apply_put_number(r->a, key, count + (uint32_t)step);
}
