/* The web page, as files in the program. page/ has their source. */
#ifndef CHRONOS_NODE_WEB_WEB_H
#define CHRONOS_NODE_WEB_WEB_H

#include "lib/base/buffer.h"

/* Allows the script inside page/index.html in a content security policy. test_web_proxy.py prints the right value. */
#define WEB_INLINE_SCRIPT_HASH "'sha256-scFGamDhy7pSWXkiWaIDjTBvVPZj0Wx5IKQSXDlaPhU='"

struct web_file {
    const char *path; /* "/" or "/web/app.js" */
    const char *content_type;
    const char *digest;  /* hexadecimal, of `packed` */
    struct bytes packed; /* gzip, RFC 1952 */
    size_t size;         /* without compression */
};
/* Ends with a path that is NULL. Only that one: the program was built without the page. */
extern const struct web_file web_files[];

/* NULL: the page has no such file. */
const struct web_file *web_find(struct bytes path);
/* Unpacks a file that the build has compressed with gzip. Returns its `size` bytes for free(); NULL: no memory. */
char *web_unpack(struct bytes packed, size_t size);

#endif
