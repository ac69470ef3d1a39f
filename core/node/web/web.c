#include "node/web/web.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include <zlib.h>

enum { GZIP_WINDOW_BITS = 15 + 16 }; /* the largest window, and a gzip header instead of that of zlib */

const struct web_file *web_find(struct bytes path)
{
    for (const struct web_file *file = web_files; file->path != NULL; file++)
        if (path.size == strlen(file->path) && memcmp(path.data, file->path, path.size) == 0)
            return file;
    return NULL;
}

char *web_unpack(struct bytes packed, size_t size)
{
    char *out = malloc(size);
    z_stream stream = {
        .next_in = (Bytef *)(uintptr_t)packed.data, /* zlib does not write there */
        .avail_in = (uInt)packed.size,
        .next_out = (Bytef *)out,
        .avail_out = (uInt)size,
    };
    if (out == NULL || inflateInit2(&stream, GZIP_WINDOW_BITS) != Z_OK) {
        free(out);
        return NULL;
    }
    int result = inflate(&stream, Z_FINISH);
    assert(result == Z_STREAM_END && stream.total_out == size); /* the build has made it */
    (void)result;
    (void)inflateEnd(&stream);
    return out;
}
