/* Attempts of a run with the same result and output share one row. */
#include <openssl/evp.h>

#include "state/hosts/apply/hosts_internal.h"

static struct bytes last_bytes(struct bytes text, size_t most)
{
    return text.size <= most ? text : (struct bytes){(const char *)text.data + text.size - most, most};
}

static enum status add_group(struct rollout *r, struct output_group *group, struct fleet_key digest, uint32_t *ret)
{
    const size_t size = group->head.size + group->tail.size;
    if (size > ROLLOUT_OUTPUT_END_MAX && r->row.group_bytes + (int64_t)size > ROLLOUT_OUTPUT_BYTES_MAX) {
        group->tail = last_bytes(group->tail.size > 0 ? group->tail : group->head, ROLLOUT_OUTPUT_END_MAX);
        group->head.size = 0;
        group->is_truncated = 1;
    }
    r->row.group_bytes += (int64_t)(group->head.size + group->tail.size);
    *ret = (uint32_t)++r->row.groups;
    output_group_encode(group, apply_new_row(r->a));
    enum status status = put_new_row(r->a, STATE_ROLLOUTS, part_key(&r->id, PART_GROUP, *ret));
    if (!status)
        status = put_number(r->a, STATE_ROLLOUTS, part_key(&r->id, PART_COUNT, *ret), 0);
    return status ? status : put_number(r->a, STATE_ROLLOUTS, digest, *ret);
}

/* The digest covers the text itself, so that no agent can put its own text in the place of another host's. */
enum status group_find(struct rollout *r, const struct host_run *run, const struct run_report *report, uint32_t *ret)
{
    struct output_group group = {.status = report->outcome,
                                 .exit_code = run->exit_code,
                                 .status_code = run->status_code,
                                 .error = {run->error, strlen(run->error)},
                                 .head = report->output_head,
                                 .tail = report->output_tail,
                                 .output_bytes = (int64_t)(report->output_bytes & INT64_MAX),
                                 .is_truncated = report->output_truncated};
    struct fleet_key key = part_key(&r->id, PART_DIGEST, 0);
    struct buffer *text = apply_new_row(r->a);
    uint8_t digest[EVP_MAX_MD_SIZE];
    output_group_encode(&group, text);
    if (report->output_truncated)
        buffer_append(text, report->output_digest, sizeof report->output_digest);
    if (text->failed || EVP_Digest(text->data, text->size, digest, NULL, EVP_sha256(), NULL) != 1)
        return error_set(r->a->err, STATUS_NO_MEMORY, "out of memory for the digest of an output");
    key_add_bytes(&key, digest, 8);
    *ret = 0;
    enum status status = fleet_get_number(&r->view, STATE_ROLLOUTS, &key, ret, r->a->err);
    if (status != STATUS_NOT_FOUND || r->row.groups >= ROLLOUT_GROUPS_MAX)
        return or_absent(status);
    return add_group(r, &group, key, ret);
}

enum status group_count(struct rollout *r, uint32_t group, int step)
{
    const struct fleet_key key = part_key(&r->id, PART_COUNT, group);
    uint32_t count = 0;
    enum status status =
        group != 0 ? fleet_get_number(&r->view, STATE_ROLLOUTS, &key, &count, r->a->err) : STATUS_NOT_FOUND;
    return status ? or_absent(status) : put_number(r->a, STATE_ROLLOUTS, key, count + (uint32_t)step);
}
