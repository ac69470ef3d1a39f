/* The caller's thread walks the tables, and another one compresses and writes the blocks. */
#include <openssl/evp.h>
#include <pthread.h>
#include <stdio.h>

#include "lib/base/file.h"
#include "lib/base/relay.h"
#include "state/snapshot/format.h"

enum { FILE_MODE = 0600 }; /* the file has the same secrets as the data directory */

struct writer {
    struct buffer rows;     /* rows of the current block */
    enum state_table table; /* the current table */
    struct snapshot_summary summary;
    enum status status;
    struct error *err;
    struct relay relay;
    /* The file; while the tables are walked, only the other thread uses these, and `size` of the summary. */
    struct file_draft draft;
    EVP_MD_CTX *digest;
    ZSTD_CCtx *zstd;
    struct buffer stored; /* encoded bytes for the file */
    uint32_t crc;
    const struct snapshot_watch *watch;
    enum status stored_status;
    struct error stored_err;
};

static enum status write_stored(struct writer *w, struct error *err)
{
    if (w->stored.failed != STATUS_OK)
        return error_set(err, w->stored.failed, "no memory for a block of rows");
    if (EVP_DigestUpdate(w->digest, w->stored.data, w->stored.size) != 1)
        return error_set(err, STATUS_INTERNAL, "SHA-256 fails");
    enum status status = file_draft_write(&w->draft, w->stored.data, w->stored.size, err);
    w->summary.size += w->stored.size;
    buffer_clear(&w->stored);
    return status;
}

static enum status write_block(struct writer *w, struct bytes rows, struct error *err)
{
    if (w->watch != NULL && !w->watch->go_on(w->watch->arg, w->summary.size))
        return error_set(err, STATUS_CANCELLED, "it was cancelled");
    enum status status = snapshot_block_encode(w->zstd, rows, &w->crc, &w->stored, err);
    return status == STATUS_OK ? write_stored(w, err) : status;
}

static void *write_blocks(void *arg)
{
    struct writer *w = arg;
    struct buffer block;
    buffer_init(&block, SNAPSHOT_ROWS_MAX);
    while (w->stored_status == STATUS_OK && relay_receive(&w->relay, &block))
        w->stored_status = write_block(w, buffer_bytes(&block), &w->stored_err);
    relay_stop(&w->relay);
    buffer_deinit(&block);
    return NULL;
}

static enum status flush_block(struct writer *w)
{
    return w->rows.size == 0 || relay_send(&w->relay, &w->rows)
               ? STATUS_OK
               : error_set(w->err, STATUS_CANCELLED, "the file cannot be written"); /* stored_err says why */
}

static bool add_row(void *arg, struct bytes key, struct bytes row)
{
    struct writer *w = arg;
    if (key.size > STORE_KEY_MIN || row.size > STORE_VALUE_MIN) {
        (void)error_set(w->err, STATUS_TOO_LARGE, "a row of %zu bytes is larger than a snapshot can hold", row.size);
        w->status = state_wrap_row(w->err, w->table, key);
        return false;
    }
    snapshot_row_encode(w->table, key, row, &w->rows);
    if (w->rows.failed != STATUS_OK) {
        w->status = error_set(w->err, w->rows.failed, "no memory for a block of rows");
        return false;
    }
    w->summary.rows++;
    w->summary.row_bytes += key.size + row.size;
    w->summary.table_rows[w->table]++;
    if (w->rows.size >= SNAPSHOT_BLOCK_BYTES)
        w->status = flush_block(w);
    return w->status == STATUS_OK;
}

static enum status write_tables(struct writer *w, struct state_view *view)
{
    for (unsigned place = 0; place < STATE_TABLE_COUNT; place++) {
        w->table = snapshot_table_at(place);
        enum status status = state_walk_table(view, w->table, (struct bytes){NULL, 0}, false, add_row, w, w->err);
        if (w->status != STATUS_OK)
            return w->status;
        if (status != STATUS_OK)
            return status;
    }
    return flush_block(w);
}

static enum status write_rows(struct writer *w, struct state_view *view)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, write_blocks, w) != 0)
        return error_set(w->err, STATUS_NO_MEMORY, "the system cannot start another thread");
    enum status status = write_tables(w, view);
    relay_close(&w->relay);
    (void)pthread_join(thread, NULL); /* cannot fail: it was started and is joined once */
    if (w->stored_status == STATUS_OK)
        return status;
    *w->err = w->stored_err;
    return w->stored_status;
}

static enum status write_all(struct writer *w, const struct snapshot_info *info, struct state_view *view)
{
    if (w->digest == NULL || w->zstd == NULL)
        return error_no_memory(w->err);
    if (EVP_DigestInit_ex(w->digest, EVP_sha256(), NULL) != 1)
        return error_set(w->err, STATUS_INTERNAL, "SHA-256 is not available");
    snapshot_head_encode(info, &w->stored, &w->crc);
    enum status status = write_stored(w, w->err);
    if (status == STATUS_OK)
        status = write_rows(w, view);
    if (status != STATUS_OK)
        return status;
    snapshot_end_encode(&w->summary, &w->crc, &w->stored);
    status = write_stored(w, w->err);
    if (status == STATUS_OK && EVP_DigestFinal_ex(w->digest, w->summary.digest, NULL) != 1)
        status = error_set(w->err, STATUS_INTERNAL, "SHA-256 fails");
    return status;
}

/* Adds what the view and the program know to the caller's info. */
static struct snapshot_info complete(const struct snapshot_info *info, const struct state_view *view)
{
    struct snapshot_info complete = *info;
    complete.last = view->applied;
    complete.state_format = STATE_FORMAT;
    (void)snprintf(complete.version, sizeof complete.version, "%s", CHRONOS_VERSION); /* always fits */
    return complete;
}

enum status snapshot_write(struct state_view *view, const struct snapshot_info *info, const char *path,
                           const struct snapshot_watch *watch, struct snapshot_info *ret_info,
                           struct snapshot_summary *ret, struct error *err)
{
    struct writer w = {.watch = watch, .err = err, .digest = EVP_MD_CTX_new(), .zstd = ZSTD_createCCtx()};
    struct snapshot_info written = complete(info, view);
    relay_init(&w.relay, SNAPSHOT_ROWS_MAX);
    buffer_init(&w.rows, SNAPSHOT_ROWS_MAX);
    buffer_init(&w.stored, SNAPSHOT_PIECE_HEAD_SIZE + SNAPSHOT_STORED_MAX);
    enum status status = file_draft_open(path, &w.draft, err);
    if (status == STATUS_OK) {
        status = write_all(&w, &written, view);
        if (status == STATUS_OK)
            status = file_draft_publish(&w.draft, FILE_MODE, err);
        else
            file_draft_discard(&w.draft);
    }
    relay_deinit(&w.relay);
    buffer_deinit(&w.rows);
    buffer_deinit(&w.stored);
    ZSTD_freeCCtx(w.zstd);
    EVP_MD_CTX_free(w.digest);
    if (status != STATUS_OK)
        return error_wrap(err, "write the snapshot %s", path);
    if (ret_info != NULL)
        *ret_info = written;
    w.summary.last_stamp_ms = view->stamp_ms;
    *ret = w.summary;
    return STATUS_OK;
}
