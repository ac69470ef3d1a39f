/* Passes the tags and the name of a replaced node on to its heir. */
#include "state/nodes/replacement.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/apply/apply_internal.h"
#include "state/rows/members.h"
#include "state/sources/jobs_file.h"

/* If the node is an heir itself, its own heir also stands for the earlier names. *ret_count: the rows that remain. */
static enum status pass_on(struct apply *a, const char *node, const struct replacement *awaited, uint32_t *ret_count)
{
    struct rows rows = apply_rows(a, KEY(&replacements_table));
    struct replacement row;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &row)) {
        const bool has_expired = row.heir[0] == '\0' && row.until_ms <= a->now_ms;
        if (has_expired)
            status = apply_delete(a, &rows.key);
        else if (strcmp(row.heir, node) == 0)
            status = apply_put(a, &rows.key, awaited);
        *ret_count += !has_expired;
    }
    return rows_end(&rows, status);
}

static enum status list_tags(struct apply *a, const char *name, struct buffer *tags)
{
    struct node_row node;
    TRY(apply_get_or_zeros(a, KEY(&nodes_table, name), &node));

    for (uint32_t i = 0; i < node.tag_count; i++)
        if (strcmp(node.tags[i], JOBS_FILE_TAG) != 0) /* it says how the process was started */
            texts_add(tags, node.tags[i]);
    return STATUS_OK;
}

enum status replacement_begin(struct apply *a, const char *node, const struct id *token)
{
    auto_buffer struct buffer tags = {.limit = ENTRY_SIZE_MAX};
    TRY(list_tags(a, node, &tags));
    if (tags.failed)
        return apply_buffer_failed(a, &tags, "the tags of a node");

    struct replacement row = {.token = *token, .until_ms = a->now_ms + REPLACEMENT_AWAITED_MS};
    uint32_t count = 0;
    TRY(pass_on(a, node, &row, &count));
    if (count >= REPLACEMENTS_MAX)
        return STATUS_OK;

    row.tags = texts_of(&tags);
    return apply_put(a, KEY(&replacements_table, node), &row);
}

enum status replacement_admit(struct apply *a, const char *node, const struct id *token)
{
    struct rows rows = apply_rows(a, KEY(&replacements_table));

    struct replacement row;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &row)) {
        const bool has_token = row.heir[0] == '\0' && id_compare(&row.token, token) == 0;
        const bool has_name = strcmp(key_text(&rows.key, 0), node) == 0;
        if (!has_token && !has_name)
            continue;

        (void)snprintf(row.heir, sizeof row.heir, "%s", node);
        status = apply_put(a, &rows.key, &row);
    }
    return rows_end(&rows, status);
}

/* The node's own value of a key wins. */
static void add_tag(struct node_row *node, const char *tag)
{
    const char *equals = strchr(tag, '=');
    if (equals == NULL || node->tag_count == NODE_TAGS_MAX)
        return;
    for (uint32_t i = 0; i < node->tag_count; i++)
        if (strncmp(node->tags[i], tag, (size_t)(equals - tag) + 1) == 0)
            return;

    uint32_t at = node->tag_count++;
    for (; at > 0 && strcmp(node->tags[at - 1], tag) > 0; at--)
        memcpy(node->tags[at], node->tags[at - 1], sizeof node->tags[at]);
    (void)snprintf(node->tags[at], sizeof node->tags[at], "%s", tag);
}

static void add_name(struct node_row *node, const char *name)
{
    const size_t used = strlen(node->replaced);
    if (strcmp(name, node->name) != 0 && used + strlen(name) + 1 < sizeof node->replaced)
        (void)stpcpy(stpcpy(node->replaced + used, name), " ");
}

enum status replacement_inherit(struct apply *a, struct node_row *announced)
{
    struct rows rows = apply_rows(a, KEY(&replacements_table));
    struct replacement row;
    while (rows_next(&rows, &row)) {
        if (strcmp(row.heir, announced->name) != 0)
            continue;

        add_name(announced, key_text(&rows.key, 0));
        for (const char *tag = texts_next(row.tags, NULL); tag != NULL; tag = texts_next(row.tags, tag))
            add_tag(announced, tag);
    }
    return rows_end(&rows, STATUS_OK);
}

enum status replacement_forget_heir(struct apply *a, const char *node)
{
    struct rows rows = apply_rows(a, KEY(&replacements_table));
    struct replacement row;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &row))
        if (strcmp(row.heir, node) == 0)
            status = apply_delete(a, &rows.key);
    return rows_end(&rows, status);
}

enum status replacement_is_awaited(struct apply *a, const char *node, bool *ret)
{
    struct replacement row;
    TRY(apply_get_or_zeros(a, KEY(&replacements_table, node), &row));
    *ret = row.until_ms > a->now_ms;
    return STATUS_OK;
}
