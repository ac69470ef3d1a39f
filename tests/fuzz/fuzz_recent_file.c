/* Any bytes as the file N.recent of a slot. The checksum is made right, so that the other fields get read. */
#include <sys/mman.h>
#include <unistd.h>

#include "agent/supervisor/recent.h"
#include "check.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"

enum { HEADER_SIZE = 56, PIECE_MAX = 10 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < HEADER_SIZE)
        return 0;

    uint8_t checksum[sizeof(uint32_t)];
    store_le32(checksum, crc32c(0, data + sizeof checksum, HEADER_SIZE - sizeof checksum));
    const int fd = memfd_create("recent", MFD_CLOEXEC);
    CHECK(pwrite(fd, data, size, 0) == (ssize_t)size);
    CHECK(pwrite(fd, checksum, sizeof checksum, 0) == (ssize_t)sizeof checksum);

    /* Each piece begins at or after the end of the one before. */
    uint64_t position = 0;
    for (int i = 0; i < 3; i++) {
        auto_buffer struct buffer piece = {.limit = PIECE_MAX};
        const uint64_t end = recent_file_read(fd, &(struct id){{0}}, 1, position, PIECE_MAX, &piece);
        CHECK(end >= position && end - position >= piece.size);
        position = end;
    }
    (void)close(fd);
    return 0;
}
