/* The file is a sequence of lists, and then the u32 CRC-32C of all bytes before it. A list is the id of a cluster, the
 * u64 index of its state, and a blob that has two blobs for each credential: the key and the row. */
#include "replication/snapshot/revocations.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/map.h"
#include "state/command.h"
#include "state/resources/rows.h"
#include "state/rows/members.h"
#include "state/tables.h"

#define FILE_NAME "known-tokens"

enum { FILE_BYTES_MAX = 1 << 30 }; /* ISSUED_TOKENS_MAX and SESSIONS_MAX keep a list far smaller */

static enum status walk_credentials(const struct state *state, resource_row_function take, void *arg, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(state, &view, err));
    TRY(resource_rows_load(&view, RESOURCE_TOKEN, take, arg, err));
    return resource_rows_load(&view, RESOURCE_SESSION, take, arg, err);
}

static void warn_of_damage(const struct error *err)
{
    LOG_WARN("the earlier tokens cannot be read; revoke or renew again those that you changed after the snapshot",
             LOG_ERROR_FIELD(err));
}

/* --- the file --- */

/* Reads the lists without the checksum. `out` is empty if the file is missing or damaged. */
static enum status read_lists(const char *path, struct buffer *out, struct error *err)
{
    const enum status status = file_read(path, out, err);
    if (status != STATUS_OK)
        return or_absent(status);

    if (out->size >= sizeof(uint32_t)) {
        out->size -= sizeof(uint32_t);
        if (load_le32((const uint8_t *)out->data + out->size) == crc32c(0, out->data, out->size))
            return STATUS_OK;
    }

    (void)error_set(err, STATUS_CORRUPT, "%s is damaged", path); /* logged below */
    warn_of_damage(err);
    buffer_clear(out);
    return STATUS_OK;
}

static enum status record_row(void *arg, struct bytes key, struct bytes row, struct error *err)
{
    struct buffer *out = arg;
    struct resource_row credential;
    TRY(row_decode(&resources_table, row, &credential, err)); /* a damaged row would stop each later restore */

    put_blob(out, key.data, key.size);
    put_blob(out, row.data, row.size);
    return out->failed ? error_no_memory(err) : STATUS_OK;
}

enum status revocations_record(const char *directory, const struct state *state, const struct id *cluster,
                               struct error *err)
{
    auto_buffer struct buffer rows = {.limit = FILE_BYTES_MAX};
    if (walk_credentials(state, record_row, &rows, err) != STATUS_OK) {
        warn_of_damage(err);
        return STATUS_OK; /* A partial list would end the credentials that it lacks. */
    }

    char path[FILE_PATH_SIZE];
    auto_buffer struct buffer file = {.limit = FILE_BYTES_MAX};
    TRY(path_join(path, sizeof path, directory, FILE_NAME, err));
    TRY(read_lists(path, &file, err));

    buffer_append(&file, cluster->bytes, sizeof cluster->bytes);
    put_u64(&file, state_applied(state).index);
    put_blob(&file, rows.data, rows.size);
    put_u32(&file, crc32c(0, file.data, file.size));
    if (file.failed)
        return error_no_memory(err);
    return file_write_atomic(path, file.data, file.size, 0600, err);
}

/* --- the lists in memory --- */

/* The credentials of one cluster at one index of its log. */
struct credential_list {
    struct id cluster;
    uint64_t index;
    struct bytes bytes;
    struct map rows; /* from a key to the blob of its row in `bytes` */
    bool has_it;     /* the credential that is being compared */
};

struct comparison {
    const struct snapshot_info *snapshot;
    struct credential_list *lists;
    size_t count;
    struct buffer commands; /* a blob each */
};

static void comparison_deinit(struct comparison *c)
{
    for (size_t i = 0; i < c->count; i++)
        map_deinit(&c->lists[i].rows);
    free(c->lists);
    buffer_deinit(&c->commands);
}

static enum status take_list(struct reader *file, struct credential_list *list, struct error *err)
{
    map_init(&list->rows);
    take_raw(file, list->cluster.bytes, sizeof list->cluster.bytes);
    list->index = take_u64(file);
    list->bytes = take_blob(file);

    struct reader r = reader_of(list->bytes.data, list->bytes.size);
    while (!r.failed && !reader_done(&r)) {
        const struct bytes key = take_blob(&r);
        void *row = (void *)r.at;
        (void)take_blob(&r);
        if (!r.failed && map_put(&list->rows, key.data, key.size, row, NULL) != STATUS_OK)
            return error_no_memory(err);
    }
    if (file->failed || r.failed)
        return error_set(err, STATUS_CORRUPT, "the file " FILE_NAME " in the data directory has an unknown format");
    return STATUS_OK;
}

static enum status take_lists(struct bytes file, struct comparison *c, struct error *err)
{
    for (struct reader r = reader_of(file.data, file.size); !reader_done(&r);) {
        if (!ARRAY_RESIZE(&c->lists, c->count + 1))
            return error_no_memory(err);
        TRY(take_list(&r, &c->lists[c->count++], err));
    }
    return STATUS_OK;
}

/* Finds a credential. The time of its creation tells a token from another one with the same name. */
static enum status find_row(const struct credential_list *list, struct bytes key, int64_t created_ms,
                            struct resource_row *ret, struct error *err)
{
    const uint8_t *blob = map_get(&list->rows, key.data, key.size);
    if (blob == NULL)
        return STATUS_NOT_FOUND;

    struct reader r = reader_of(blob, list->bytes.size - (size_t)(blob - (const uint8_t *)list->bytes.data));
    TRY(row_decode(&resources_table, take_blob(&r), ret, err));
    return ret->created_ms == created_ms ? STATUS_OK : STATUS_NOT_FOUND;
}

/* --- the restored state --- */

/* Returns when the secret last changed: INT64_MAX if it is revoked, and 0 if it is still the first one. */
static int64_t secret_changed_ms(const struct resource_row *credential)
{
    auto_json cJSON *document = NULL;
    struct error ignored; /* a damaged document loses against each revocation and renewal */
    if (json_parse(credential->document.data, credential->document.size, &document, &ignored) != STATUS_OK)
        return 0;
    if (json_get_string(document, "withdrawn_at") != NULL)
        return INT64_MAX;

    int64_t renewed_ms = 0;
    return json_get_time(document, "renewed_at", &renewed_ms) ? renewed_ms : 0;
}

/* The version alone cannot decide, because each cluster counts on by itself, also for a mere use of a token. */
static bool is_newer(const struct resource_row *a, const struct resource_row *b)
{
    const int64_t a_ms = secret_changed_ms(a), b_ms = secret_changed_ms(b);
    return a_ms != b_ms ? a_ms > b_ms : a->version > b->version;
}

static bool continues(const struct credential_list *list, const struct id *cluster, uint64_t index)
{
    return id_compare(&list->cluster, cluster) == 0 && list->index >= index;
}

/* Whether the cluster of `list` had the credential earlier, according to the snapshot or to another list. */
static bool had_it_before(const struct comparison *c, const struct credential_list *list)
{
    for (size_t i = 0; i < c->count; i++)
        if (c->lists[i].has_it && continues(list, &c->lists[i].cluster, c->lists[i].index))
            return true;
    return continues(list, &c->snapshot->cluster_id, c->snapshot->last.index);
}

/* Finds the document that a credential of the snapshot must have. It is empty if the credential has been deleted. */
static enum status find_document(struct comparison *c, struct bytes key, struct resource_row newest, struct bytes *ret,
                                 struct error *err)
{
    for (size_t i = 0; i < c->count; i++) {
        struct resource_row listed;
        const enum status status = find_row(&c->lists[i], key, newest.created_ms, &listed, err);
        TRY(or_absent(status));
        c->lists[i].has_it = status == STATUS_OK;
        if (status == STATUS_OK && is_newer(&listed, &newest))
            newest = listed;
    }

    *ret = newest.document;
    for (size_t i = 0; i < c->count; i++)
        if (!c->lists[i].has_it && had_it_before(c, &c->lists[i]))
            *ret = (struct bytes){"", 0};
    return STATUS_OK;
}

static enum status compare_row(void *arg, struct bytes key, struct bytes row, struct error *err)
{
    struct comparison *c = arg;
    struct resource_row credential;
    struct resource_put put = {};
    TRY(row_decode(&resources_table, row, &credential, err));
    TRY(find_document(c, key, credential, &put.document, err));
    if (texts_equal(put.document, credential.document))
        return STATUS_OK;
    if (!resource_key_read(key, &put.kind, put.name))
        return error_set(err, STATUS_CORRUPT, "the key of a token or session is damaged");

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    resource_put_encode(&put, &command);
    put_blob(&c->commands, command.data, command.size);
    return command.failed || c->commands.failed ? error_no_memory(err) : STATUS_OK;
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

enum status revocations_apply(const char *directory, struct state *restored, const struct snapshot_info *snapshot,
                              int64_t wall_ms, struct error *err)
{
    char path[FILE_PATH_SIZE];
    auto_buffer struct buffer file = {.limit = FILE_BYTES_MAX};
    TRY(path_join(path, sizeof path, directory, FILE_NAME, err));
    TRY(read_lists(path, &file, err));
    if (file.size == 0)
        return STATUS_OK;

    __attribute__((cleanup(comparison_deinit))) struct comparison c = {.snapshot = snapshot,
                                                                       .commands.limit = FILE_BYTES_MAX};
    TRY(take_lists(buffer_bytes(&file), &c, err));
    TRY(walk_credentials(restored, compare_row, &c, err));

    for (struct reader r = reader_of(c.commands.data, c.commands.size); !reader_done(&r);)
        TRY(apply_command(restored, take_blob(&r), wall_ms, err));
    return STATUS_OK;
}
