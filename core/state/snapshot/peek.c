/* Finds the feature level of a snapshot without reading the whole file. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/fd.h"
#include "state/snapshot/format.h"

static bool read_at(int fd, void *out, size_t size, uint64_t at)
{
    return fd_read_full_at(fd, out, size, at) == (ssize_t)size;
}

struct block {
    uint64_t at; /* of the stored bytes */
    uint32_t size;
};

/* `meta` ends the file and is smaller than a block, so these two have all of it. Size 0: there is no such block. */
static void find_last_blocks(int fd, struct block ret[2])
{
    uint8_t front[SNAPSHOT_FRONT_SIZE], head[SNAPSHOT_PIECE_HEAD_SIZE];
    struct snapshot_piece piece;
    struct error ignored;
    uint32_t head_size;
    ret[0] = ret[1] = (struct block){0, 0};
    if (!read_at(fd, front, sizeof front, 0) || snapshot_front_decode(front, &head_size, &ignored) != STATUS_OK)
        return;
    uint64_t at = sizeof front + head_size;
    while (read_at(fd, head, sizeof head, at) && snapshot_piece_decode(head, &piece, &ignored) == STATUS_OK &&
           piece.rows_size > 0) {
        ret[1] = ret[0];
        ret[0] = (struct block){at + sizeof head, piece.stored_size};
        at = ret[0].at + ret[0].size;
    }
}

static uint32_t find_level(struct bytes rows)
{
    const char *name = meta_row_name(META_FEATURE_LEVEL);
    enum state_table table;
    struct bytes key, row;
    struct error ignored;
    while (rows.size > 0 && snapshot_row_decode(&rows, &table, &key, &row, &ignored) == STATUS_OK)
        if (table == STATE_META && key.size == strlen(name) && memcmp(key.data, name, key.size) == 0 &&
            row.size == META_FEATURE_LEVEL_SIZE)
            return load_le32(row.data);
    return 0;
}

uint32_t snapshot_peek_level(const char *path)
{
    struct block blocks[2];
    uint32_t level = 0;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* opening a pipe would wait for a writer */
    if (fd < 0)
        return 0;
    find_last_blocks(fd, blocks);
    uint8_t *stored = malloc(SNAPSHOT_STORED_MAX + SNAPSHOT_ROWS_MAX);
    for (int i = 0; i < 2 && level == 0 && stored != NULL && blocks[i].size > 0; i++) {
        uint8_t *rows = stored + SNAPSHOT_STORED_MAX;
        if (!read_at(fd, stored, blocks[i].size, blocks[i].at))
            break;
        const size_t size = ZSTD_decompress(rows, SNAPSHOT_ROWS_MAX, stored, blocks[i].size);
        level = ZSTD_isError(size) ? 0 : find_level((struct bytes){rows, size});
    }
    free(stored);
    (void)close(fd); /* only read, so nothing can be lost */
    return level;
}
