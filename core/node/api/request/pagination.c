/* Cursors: base64url of a kind byte and the key of the next page's first row. Writes do not invalidate a cursor. */
#include "node/api/request/pagination.h"

#include <string.h>

#include "lib/base/encoding.h"
#include "lib/base/limits.h"
#include "node/api/request/query.h"

enum status pagination_parse(const struct http_request *request, char kind, struct page *ret, struct error *err)
{
    struct page page = {.limit = PAGE_DEFAULT};
    char text[CURSOR_TEXT_SIZE];
    uint8_t raw[sizeof page.cursor];
    size_t size = 0;
    int64_t limit;
    enum status status;
    if (query_int(request, "limit", 1, PAGE_MAX, &limit, &status, err)) {
        if (status != STATUS_OK)
            return status;
        page.limit = (uint32_t)limit;
    }
    status = STATUS_OK;
    if (http_query_get(request, "cursor", text, sizeof text, &status)) {
        if (status != STATUS_OK ||
            !base64_parse(BASE64_URL, (struct bytes){text, strlen(text)}, raw, sizeof raw, &size) || size < 2 ||
            raw[0] != (uint8_t)kind)
            return error_set(err, STATUS_MALFORMED, "this cursor belongs to another list; start without a cursor");
        page.cursor_size = size - 1;
        memcpy(page.cursor, raw + 1, page.cursor_size);
    }
    *ret = page;
    return STATUS_OK;
}

bool pagination_next(char kind, struct bytes key, char out[CURSOR_TEXT_SIZE])
{
    uint8_t raw[sizeof((struct page *)0)->cursor];
    if (key.size == 0 || key.size >= sizeof raw)
        return false;
    raw[0] = (uint8_t)kind;
    memcpy(raw + 1, key.data, key.size);
    (void)base64_format(BASE64_URL, raw, key.size + 1, out);
    return true;
}

void pagination_write_next(struct json_writer *w, char kind, struct bytes key)
{
    char text[CURSOR_TEXT_SIZE];
    json_key(w, "next_cursor");
    json_string(w, pagination_next(kind, key, text) ? text : NULL);
}
