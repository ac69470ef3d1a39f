/* Pages of lists: the parameters `limit` and `cursor`. */
#ifndef CHRONOS_NODE_API_REQUEST_PAGINATION_H
#define CHRONOS_NODE_API_REQUEST_PAGINATION_H

#include "lib/base/json.h"
#include "lib/http/http.h"

enum { API_PAGE_BYTES = 4 << 20 }; /* a page of a list ends early at this size, with a cursor */

struct page {
    uint32_t limit;
    uint8_t cursor[256]; /* opaque to the client: base64url of (kind, key) */
    size_t cursor_size;  /* 0: from the beginning */
};
/* MALFORMED with field "/limit" or "/cursor". `kind` prevents the use of a cursor in another list. */
must_use enum status pagination_parse(const struct http_request *request, char kind, struct page *ret,
                                      struct error *err);
enum { CURSOR_TEXT_SIZE = 360 };
/* The cursor of the page that begins with this key. False: size 0, there is none. */
bool pagination_next(char kind, struct bytes key, char out[CURSOR_TEXT_SIZE]);
/* Writes "next_cursor": "...", or null if key.size is 0. */
void pagination_write_next(struct json_writer *w, char kind, struct bytes key);

#endif
