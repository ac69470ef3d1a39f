#include "node/daemon/jobs_file/agreement.h"

#include <stdio.h>

#include "lib/base/codec.h"
#include "state/sources/jobs_file.h"
#include "state/sources/record.h"
#include "state/tables.h"

static bool was_replaced(const struct source_head *head, const char *digest)
{
    const uint64_t hash = source_hash(digest);
    for (size_t at = 0; at + sizeof hash <= head->earlier.size; at += sizeof hash)
        if (load_le64((const uint8_t *)head->earlier.data + at) == hash)
            return strcmp(head->revision, digest) != 0;
    return false;
}

enum status jobs_agreement_find(struct state_view *view, const struct cluster_status *cluster, const char *own_name,
                                const char *digest, struct jobs_agreement *ret, struct error *err)
{
    struct source_head head;
    TRY(row_get_or_zeros(view, KEY(&source_heads_table, 0, JOBS_FILE_SOURCE), &head, err));
    const bool is_old = was_replaced(&head, digest);
    *ret = (struct jobs_agreement){.is_applied = strcmp(head.revision, digest) == 0};

    for (uint32_t i = 0; i < cluster->member_count; i++) {
        const struct cluster_member *member = &cluster->members[i];
        if (strcmp(member->name, own_name) == 0)
            continue;

        struct node_row node;
        const enum status status = state_get_node(view, member->name, &node, err);
        TRY(or_absent(status));
        const bool has_file = status == STATUS_OK && jobs_file_is_on(&node);
        const bool is_unknown = status == STATUS_NOT_FOUND || (has_file && node.jobs_digest[0] == '\0');
        ret->is_uncertain |= is_unknown;
        if (is_unknown || !has_file)
            continue;
        if (strcmp(node.jobs_digest, digest) == 0)
            continue;

        ret->is_uncertain |= !member->is_reachable;
        if (member->is_reachable)
            memcpy(ret->differing, node.name, sizeof ret->differing);
        else if (is_old)
            memcpy(ret->newer, node.name, sizeof ret->newer);
    }
    return STATUS_OK;
}
