/* Sends and receives snapshots. Chunks are read and written on libuv's thread pool, one at a time for each peer. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/fatal.h"
#include "lib/base/fd.h"
#include "lib/base/logging.h"
#include "replication/snapshot/snapshots_internal.h"

/* --- sending --- */

static void read_chunk(uv_work_t *work)
{
    struct sending *sending = work->data;
    int fd = open(sending->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return;
    sending->is_read = fd_read_full_at(fd, sending->data, sending->size, sending->offset) == (ssize_t)sending->size;
    (void)close(fd); /* only read, so nothing can be lost */
}

static void on_read(uv_work_t *work, int cancelled)
{
    struct sending *sending = work->data;
    struct snapshots *snapshots = sending->snapshots;
    (void)cancelled; /* nothing cancels it */
    sending->is_busy = false;
    if (atomic_load(&snapshots->is_stopping)) {
        free(sending->data);
        snapshots_look_for_end(snapshots);
        return;
    }
    if (!sending->is_read)
        LOG_ERROR("a snapshot cannot be read", LOG_STRING("file", sending->path));
    snapshots_tell(snapshots, &(struct snapshot_done){.event = SNAPSHOT_READ,
                                                      .is_ok = sending->is_read,
                                                      .meta = sending->meta,
                                                      .peer = sending->peer,
                                                      .offset = sending->offset,
                                                      .ctx = sending->ctx,
                                                      .chunk = {sending->data, sending->size}});
    free(sending->data);
}

static struct sending *free_place(struct snapshots *snapshots)
{
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (!snapshots->sending[i].is_busy)
            return &snapshots->sending[i];
    return NULL;
}

void snapshots_send(struct snapshots *snapshots, const struct raft_chunk_wanted *wanted)
{
    struct sending *sending = free_place(snapshots);
    if (sending == NULL || atomic_load(&snapshots->is_stopping))
        return; /* the core asks again, as for a lost chunk */
    uint64_t size = wanted->snapshot->size - wanted->offset;
    *sending = (struct sending){.snapshots = snapshots,
                                .peer = wanted->peer,
                                .offset = wanted->offset,
                                .ctx = wanted->ctx,
                                .meta = *wanted->snapshot};
    sending->size = size < SNAPSHOT_CHUNK_BYTES ? (size_t)size : SNAPSHOT_CHUNK_BYTES;
    sending->data = malloc(sending->size > 0 ? sending->size : 1);
    snapshots_path(snapshots, wanted->snapshot->last.index, sending->path);
    sending->work.data = sending;
    if (sending->data == NULL || uv_queue_work(snapshots->config.loop, &sending->work, read_chunk, on_read) != 0) {
        free(sending->data);
        return;
    }
    if (wanted->offset == 0)
        LOG_INFO("another node is behind the log: sending it a snapshot", LOG_U64("index", sending->meta.last.index),
                 LOG_U64("bytes", sending->meta.size));
    sending->is_busy = true;
}

/* --- receiving --- */

/* The file is complete: checks that it is what the leader sent, and a valid state of this cluster. */
static enum status check_whole(struct storing *storing)
{
    struct snapshots *snapshots = storing->snapshots;
    const struct snapshot_watch watch = {snapshots_go_on, snapshots};
    const struct raft_snapshot_meta *meta = &storing->meta;
    struct snapshot_info info;
    struct snapshot_summary summary;
    enum status status = snapshot_verify(snapshots->incoming, &watch, &info, &summary, &storing->err);
    if (status != STATUS_OK)
        return status;
    if (summary.size != meta->size || memcmp(summary.digest, meta->digest, sizeof meta->digest) != 0)
        return error_set(&storing->err, STATUS_CORRUPT, "the received file differs from what the leader sent");
    if (info.last.index != meta->last.index || info.last.term != meta->last.term || info.hash != meta->hash ||
        id_compare(&info.cluster_id, &storing->cluster_id) != 0)
        return error_set(&storing->err, STATUS_CORRUPT,
                         "the file is a snapshot of another cluster or index than announced");
    return STATUS_OK;
}

static enum status write_chunk(struct storing *storing, int fd)
{
    struct error *err = &storing->err;
    bool is_last = storing->offset + storing->size == storing->meta.size;
    if (storing->offset == 0 && ftruncate(fd, 0) != 0)
        return error_set_errno(err, STATUS_IO, errno, "empty it");
    if (!fd_write_all_at(fd, (struct bytes){storing->data, storing->size}, storing->offset))
        return error_set_errno(err, errno == ENOSPC ? STATUS_NO_SPACE : STATUS_IO, errno, "write it");
    if (!is_last)
        return STATUS_OK;
    if (fsync(fd) != 0)
        return error_set_errno(err, STATUS_IO, errno, "sync it");
    return check_whole(storing);
}

static void store_chunk(uv_work_t *work)
{
    struct storing *storing = work->data;
    const char *path = storing->snapshots->incoming;
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        (void)error_set_errno(&storing->err, STATUS_IO, errno, "open it"); /* is_stored stays false */
        return;
    }
    storing->is_stored = write_chunk(storing, fd) == STATUS_OK;
    if (!storing->is_stored && ftruncate(fd, 0) != 0) /* the transfer starts again; free the space until then */
        LOG_DEBUG("the incomplete file stays until the next try", LOG_INT("errno", errno));
    if (close(fd) != 0 && storing->is_stored) {
        storing->is_stored = false;
        (void)error_set_errno(&storing->err, STATUS_IO, errno, "close it");
    }
}

static void on_stored(uv_work_t *work, int cancelled)
{
    struct storing *storing = work->data;
    struct snapshots *snapshots = storing->snapshots;
    (void)cancelled; /* nothing cancels it */
    storing->is_busy = false;
    free(storing->data);
    if (atomic_load(&snapshots->is_stopping)) {
        snapshots_look_for_end(snapshots);
        return;
    }
    if (!storing->is_stored && storing->err.code == STATUS_NOT_IMPLEMENTED)
        fatal("a snapshot that was received is of a newer version of Chronos",
              &storing->err); /* every snapshot of this cluster would have that version */
    if (!storing->is_stored)
        LOG_ERROR("a snapshot that is being received cannot be stored; the transfer restarts",
                  LOG_STRING("file", snapshots->incoming), LOG_ERROR_FIELD(&storing->err));
    snapshots_tell(snapshots, &(struct snapshot_done){.event = SNAPSHOT_STORED,
                                                      .is_ok = storing->is_stored,
                                                      .meta = storing->meta,
                                                      .next = storing->offset + storing->size});
}

/* The core hands out the next chunk only after this one's result. */
void snapshots_store(struct snapshots *snapshots, const struct raft_chunk *chunk)
{
    struct storing *storing = &snapshots->storing;
    if (storing->is_busy || atomic_load(&snapshots->is_stopping))
        return;
    if (chunk->offset == 0)
        LOG_INFO("this node is behind the log: receiving a snapshot", LOG_U64("index", chunk->snapshot->last.index),
                 LOG_U64("bytes", chunk->snapshot->size));
    *storing = (struct storing){.snapshots = snapshots,
                                .meta = *chunk->snapshot,
                                .cluster_id = *snapshots->config.cluster_id,
                                .offset = chunk->offset,
                                .size = chunk->data.size};
    storing->work.data = storing;
    storing->data = malloc(chunk->data.size > 0 ? chunk->data.size : 1);
    if (storing->data == NULL)
        fatal("out of memory for a chunk of a snapshot", NULL);
    if (chunk->data.size > 0)
        memcpy(storing->data, chunk->data.data, chunk->data.size);
    storing->is_busy =
        uv_queue_work(snapshots->config.loop, &storing->work, store_chunk, on_stored) == 0; /* cannot fail */
}
