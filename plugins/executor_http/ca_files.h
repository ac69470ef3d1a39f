/* A cache of parsed CA files. Parsing 150 CAs takes as long as 30 handshakes, and libcurl's own cache has room for only
 * one file, which it knows only by its path.
 *
 * Each call reads the file, and finds its entry by the content, so a change counts for the next connection.
 * Engine thread only. */
#ifndef EXECUTOR_HTTP_CA_FILES_H
#define EXECUTOR_HTTP_CA_FILES_H

#include <stddef.h>

#include <openssl/types.h>

enum {
    CA_FILE_BYTES_MAX = 16 << 20,
    /* Beyond these limits, the cache drops the files that it has not used for the longest time. */
    CA_FILES_KEPT = 64,
    CA_FILES_KEPT_BYTES = 4 << 20,
};

/* Begins zeroed. */
struct ca_files {
    struct ca_file *first; /* the most recently used */
    /* The last file that was read. The buffer is reused, because mapping new pages takes far longer than reading. */
    char *text;
    size_t size, room;
};

void ca_files_deinit(struct ca_files *files);
/* Returns the CAs of a PEM file, borrowed until the next call. NULL: *ret_reason says why the file is not usable. */
X509_STORE *ca_files_get(struct ca_files *files, const char *path, const char **ret_reason);

#endif
