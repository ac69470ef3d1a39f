/* A record is the digest of the snapshot, and then for each token and session: blob key, i64 time of its creation, blob
 * document. The time tells a token from a later one with the same name. */
#include "replication/snapshot/revocations.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/map.h"
#include "state/command.h"
#include "state/resources/rows.h"
#include "state/restore/rows.h"
#include "state/rows/members.h"
#include "state/tables.h"

static enum status walk_credentials(struct state_view *view, resource_row_function take, void *arg, struct error *err)
{
    TRY(resource_rows_load(view, RESOURCE_TOKEN, take, arg, err));
    return resource_rows_load(view, RESOURCE_SESSION, take, arg, err);
}

/* --- the replaced state --- */

static bool is_of_cluster(const struct snapshot_info *info, const struct id *cluster)
{
    return memcmp(info->cluster_id.bytes, cluster->bytes, sizeof cluster->bytes) == 0;
}

/* Whether the state has all changes of the snapshot. After an earlier restore, its cluster has another id. */
static enum status continues_snapshot(struct state_view *view, const struct id *cluster,
                                      const struct snapshot_info *info, bool *ret, struct error *err)
{
    if (is_of_cluster(info, cluster)) {
        *ret = view->applied.index >= info->last.index;
        return STATUS_OK;
    }

    struct id origin = {};
    uint8_t digest[RESTORE_DIGEST_SIZE];
    struct restores restores;
    TRY(or_absent(state_get_restored(view, &origin, digest, err)));
    TRY(state_get_restores(view, &restores, err));

    const bool has_same_origin = restores.count > 0 && is_of_cluster(info, &origin);
    *ret = has_same_origin && restores.items[restores.count - 1].snapshot_ms >= info->created_ms;
    return STATUS_OK;
}

static enum status record_row(void *arg, struct bytes key, struct bytes row, struct error *err)
{
    struct buffer *out = arg;
    struct resource_row credential;
    TRY(row_decode(&resources_table, row, &credential, err));

    put_blob(out, key.data, key.size);
    put_i64(out, credential.created_ms);
    put_blob(out, credential.document.data, credential.document.size);
    return out->failed ? error_no_memory(err) : STATUS_OK;
}

enum status revocations_record(const struct state *replaced, const struct id *cluster,
                               struct restored_snapshot snapshot, struct buffer *out, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(replaced, &view, err));

    bool is_newer = false;
    TRY(continues_snapshot(&view, cluster, snapshot.info, &is_newer, err));
    if (!is_newer)
        return STATUS_OK;

    buffer_append(out, snapshot.digest, SNAPSHOT_DIGEST_SIZE);
    if (out->failed)
        return error_no_memory(err);
    return walk_credentials(&view, record_row, out, err);
}

/* --- the restored state --- */

struct comparison {
    struct bytes record;
    struct map recorded;    /* from a key to the bytes behind it in the record */
    struct buffer commands; /* a blob each */
};

static enum status index_record(struct comparison *c, struct error *err)
{
    struct reader r =
        reader_of((const uint8_t *)c->record.data + SNAPSHOT_DIGEST_SIZE, c->record.size - SNAPSHOT_DIGEST_SIZE);
    while (!reader_done(&r)) {
        const struct bytes key = take_blob(&r);
        void *fields = (void *)r.at;
        (void)take_i64(&r);
        (void)take_blob(&r);
        if (r.failed)
            return error_set(err, STATUS_CORRUPT, "the record of the replaced tokens is damaged");
        if (map_put(&c->recorded, key.data, key.size, fields, NULL) != STATUS_OK)
            return error_no_memory(err);
    }
    return STATUS_OK;
}

/* Returns the document that the replaced state had for this credential. It is empty if the credential was gone. */
static struct bytes find_document(const struct comparison *c, struct bytes key, int64_t created_ms)
{
    const uint8_t *fields = map_get(&c->recorded, key.data, key.size);
    if (fields == NULL)
        return (struct bytes){"", 0};

    struct reader r = reader_of(fields, c->record.size - (size_t)(fields - (const uint8_t *)c->record.data));
    const bool is_same_credential = take_i64(&r) == created_ms;
    return is_same_credential ? take_blob(&r) : (struct bytes){"", 0};
}

static enum status compare_row(void *arg, struct bytes key, struct bytes row, struct error *err)
{
    struct comparison *c = arg;
    struct resource_row credential;
    TRY(row_decode(&resources_table, row, &credential, err));

    struct resource_put put = {.document = find_document(c, key, credential.created_ms)};
    if (texts_equal(put.document, credential.document))
        return STATUS_OK;
    if (!resource_key_read(key, &put.kind, put.name))
        return error_set(err, STATUS_CORRUPT, "the key of a token or session is damaged");

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    resource_put_encode(&put, &command);
    put_blob(&c->commands, command.data, command.size);
    return command.failed || c->commands.failed ? error_no_memory(err) : STATUS_OK;
}

static enum status find_commands(const struct state *restored, struct comparison *c, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(index_record(c, err));
    TRY(state_view_begin(restored, &view, err));
    return walk_credentials(&view, compare_row, c, err);
}

static enum status apply_command(struct state *state, struct bytes command, int64_t wall_ms, struct error *err)
{
    const struct state_position last = state_applied(state);
    const struct state_entry entry = {.index = last.index + 1, .term = last.term, .command = command};
    command_stamp((void *)command.data, state_last_stamp(state));
    command_set_wall((void *)command.data, wall_ms);

    struct apply_result result;
    struct state_changes changes;
    state_changes_init(&changes);
    const enum status status = state_apply(state, &entry, 1, &result, &changes, err);
    state_changes_deinit(&changes);
    return status;
}

enum status revocations_apply(struct state *restored, struct bytes record, struct restored_snapshot snapshot,
                              int64_t wall_ms, struct error *err)
{
    if (record.size < SNAPSHOT_DIGEST_SIZE || memcmp(record.data, snapshot.digest, SNAPSHOT_DIGEST_SIZE) != 0)
        return STATUS_OK;

    struct comparison c = {.record = record, .commands.limit = REVOCATIONS_BYTES_MAX};
    map_init(&c.recorded);
    enum status status = find_commands(restored, &c, err);
    map_deinit(&c.recorded);

    struct reader r = reader_of(c.commands.data, c.commands.size);
    while (status == STATUS_OK && !reader_done(&r))
        status = apply_command(restored, take_blob(&r), wall_ms, err);
    buffer_deinit(&c.commands);
    return status;
}
