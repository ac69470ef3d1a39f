/* `nodes`: what each node reported when its session began. */
#include <assert.h>
#include <string.h>

#include "state/rows/record_internal.h"
#include "state/tables.h"

enum {
    NODE_FIELD_DETACHING = 1,
    NODE_FIELD_KEYS,
    NODE_FIELD_DRAINED,
    NODE_FIELD_JOBS,
    NODE_FIELD_HOST_NAME,
    NODE_FIELD_REPLACED,
    NODE_FIELD_USERS,
    NODE_FIELD_ABSENT,
    NODE_FIELD_FAILOVER_AFTER,
    NODE_FIELD_UNCONFINED = 19
};

static bool has_fields(const struct node_row *node)
{
    if (node->host_name[0] != '\0' || node->replaced[0] != '\0' || node->users[0] != '\0')
        return true;
    if (node->absent_ms != 0 || node->failover_after.is_set || node->unconfined != 0)
        return true;
    return node->detaching != 0 || node->keys[0] != '\0' || node->drained_ms != 0 || node->jobs_digest[0] != '\0';
}

static void put_time_field(struct buffer *out, uint16_t tag, int64_t ms)
{
    uint8_t bytes[8];
    store_le64(bytes, (uint64_t)ms);
    put_field(out, tag, (struct bytes){bytes, sizeof bytes});
}

static void put_node_fields(struct buffer *out, const struct node_row *node)
{
    uint8_t detaching[4], unconfined[4];
    store_le32(unconfined, node->unconfined);
    store_le32(detaching, node->detaching);

    const size_t begin = fields_begin(out);
    if (node->detaching != 0)
        put_field(out, NODE_FIELD_DETACHING, (struct bytes){detaching, sizeof detaching});
    if (node->keys[0] != '\0')
        put_field(out, NODE_FIELD_KEYS, (struct bytes){node->keys, strlen(node->keys)});
    if (node->drained_ms != 0)
        put_time_field(out, NODE_FIELD_DRAINED, node->drained_ms);
    if (node->jobs_digest[0] != '\0')
        put_field(out, NODE_FIELD_JOBS, (struct bytes){node->jobs_digest, strlen(node->jobs_digest)});
    if (node->host_name[0] != '\0')
        put_field(out, NODE_FIELD_HOST_NAME, (struct bytes){node->host_name, strlen(node->host_name)});
    if (node->replaced[0] != '\0')
        put_field(out, NODE_FIELD_REPLACED, (struct bytes){node->replaced, strlen(node->replaced)});
    if (node->users[0] != '\0')
        put_field(out, NODE_FIELD_USERS, (struct bytes){node->users, strlen(node->users)});
    if (node->absent_ms != 0)
        put_time_field(out, NODE_FIELD_ABSENT, node->absent_ms);
    if (node->failover_after.is_set)
        put_time_field(out, NODE_FIELD_FAILOVER_AFTER, node->failover_after.ms);
    if (node->unconfined != 0)
        put_field(out, NODE_FIELD_UNCONFINED, (struct bytes){unconfined, sizeof unconfined});
    fields_end(out, begin);
}

void node_row_encode(const struct node_row *node, struct buffer *out)
{
    assert(node->executor_count <= NODE_EXECUTORS_MAX && node->tag_count <= NODE_TAGS_MAX);
    put_u8(out, has_fields(node) ? ROW_FORMAT_TAGGED : ROW_FORMAT);
    put_string(out, node->name);
    put_u64(out, node->session);
    put_u32(out, node->capacity);
    put_i64(out, node->since_ms);
    put_i64(out, node->lease_ms);
    put_string(out, node->version);
    put_u8(out, (uint8_t)node->executor_count);
    for (uint32_t i = 0; i < node->executor_count; i++)
        put_string(out, node->executors[i]);
    put_u8(out, (uint8_t)node->tag_count);
    for (uint32_t i = 0; i < node->tag_count; i++)
        put_string(out, node->tags[i]);
    if (has_fields(node))
        put_node_fields(out, node);
}

static void take_tag(struct reader *r, char out[NODE_TAG_TEXT_SIZE])
{
    take_string(r, out, NODE_TAG_TEXT_SIZE);
    r->failed = r->failed || strchr(out, '=') == NULL;
}

enum status node_row_decode(struct bytes row, struct node_row *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size), fields;
    struct bytes value;
    enum status status = row_open_tagged(&r, "nodes", &fields, err);
    if (status)
        return status;
    struct node_row node = {.session = 0};
    take_string(&r, node.name, sizeof node.name);
    node.session = take_u64(&r);
    node.capacity = take_u32(&r);
    node.since_ms = take_i64(&r);
    node.lease_ms = take_i64(&r);
    take_string(&r, node.version, sizeof node.version);
    node.executor_count = take_enum(&r, NODE_EXECUTORS_MAX + 1);
    for (uint32_t i = 0; i < node.executor_count; i++)
        take_string(&r, node.executors[i], sizeof node.executors[i]);
    node.tag_count = take_enum(&r, NODE_TAGS_MAX + 1);
    for (uint32_t i = 0; i < node.tag_count; i++)
        take_tag(&r, node.tags[i]);
    for (uint16_t tag = 0; next_field(&fields, &tag, &value);)
        if (tag == NODE_FIELD_DETACHING && value.size == 4)
            node.detaching = load_le32(value.data);
        else if (tag == NODE_FIELD_KEYS && value.size > 0 && value.size < sizeof node.keys)
            memcpy(node.keys, value.data, value.size);
        else if (tag == NODE_FIELD_DRAINED && value.size == 8)
            node.drained_ms = (int64_t)(load_le64(value.data) & INT64_MAX);
        else if (tag == NODE_FIELD_JOBS && value.size == sizeof node.jobs_digest - 1)
            memcpy(node.jobs_digest, value.data, value.size);
        else if (tag == NODE_FIELD_HOST_NAME && value.size > 0 && value.size < sizeof node.host_name)
            memcpy(node.host_name, value.data, value.size);
        else if (tag == NODE_FIELD_REPLACED && value.size > 0 && value.size < sizeof node.replaced)
            memcpy(node.replaced, value.data, value.size);
        else if (tag == NODE_FIELD_USERS && value.size > 0 && value.size < sizeof node.users)
            memcpy(node.users, value.data, value.size);
        else if (tag == NODE_FIELD_ABSENT && value.size == 8)
            node.absent_ms = (int64_t)(load_le64(value.data) & INT64_MAX);
        else if (tag == NODE_FIELD_FAILOVER_AFTER && value.size == 8)
            node.failover_after = (struct failover_after){1, (int64_t)(load_le64(value.data) & INT64_MAX)};
        else if (tag == NODE_FIELD_UNCONFINED && value.size == 4)
            node.unconfined = load_le32(value.data);
    r.failed |= fields.failed;
    status = row_close(&r, "nodes", err);
    if (status)
        return status;
    *ret = node;
    return STATUS_OK;
}

CODEC_OF(node_row);

static bool is_own_node(const struct row_key *key, const void *row)
{
    const struct node_row *node = row;
    return strcmp(node->name, key_text(key, 0)) == 0;
}

/* --- tables --- */

/* Key: name of a node. */
const struct row_table nodes_table = {
    .name = "nodes",
    .store = STATE_NODES,
    .key = {KEY_NAME(1, NODE_NAME_MAX)},
    ROW_CODEC(struct node_row, node_row),
    .limit = {LIMIT_COUNT, "one for each member of the cluster", NULL},
    .is_valid = is_own_node,
};
