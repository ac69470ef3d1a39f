#include "node/api/request/etag.h"

#include <stdio.h>
#include <string.h>

void etag_header(uint32_t version, char out[ETAG_HEADER_SIZE])
{
    static const char begin[] = "ETag: \"";
    memcpy(out, begin, sizeof begin - 1);
    size_t size = sizeof begin - 1 + decimal_format(version, out + sizeof begin - 1);
    memcpy(out + size, "\"\r\n", sizeof "\"\r\n");
}

static const char *skip_blanks(const char *at, const char *end)
{
    while (at < end && (*at == ' ' || *at == '\t'))
        at++;
    return at;
}

/* `at` is the position after the opening quote. NULL: there is no closing quote. */
static const char *read_tag(const char *at, const char *end, uint32_t version, bool *ret_equal)
{
    char wanted[16];
    const char *quote = at < end ? memchr(at, '"', (size_t)(end - at)) : NULL;
    int size = snprintf(wanted, sizeof wanted, "%u", version);
    if (quote == NULL)
        return NULL;
    *ret_equal = quote - at == size && memcmp(at, wanted, (size_t)size) == 0;
    return quote + 1;
}

enum status etag_matches(struct bytes list, bool weak, uint32_t version, bool *ret, struct error *err)
{
    const char *at = list.data, *end = at + list.size;
    bool matches = false, more = true;
    at = skip_blanks(at, end);
    if (end - at == 1 && *at == '*') {
        *ret = true;
        return STATUS_OK;
    }
    while (more) {
        bool equal = false, is_weak = end - at > 2 && at[0] == 'W' && at[1] == '/';
        at = is_weak ? at + 2 : at;
        at = at < end && *at == '"' ? read_tag(at + 1, end, version, &equal) : NULL;
        if (at == NULL)
            return error_set(err, STATUS_MALFORMED,
                             "If-Match and If-None-Match take a version in quotes, as ETag gives it (\"3\"), or *");
        matches = matches || (equal && (weak || !is_weak));
        at = skip_blanks(at, end);
        more = at < end && *at == ',';
        at = more ? skip_blanks(at + 1, end) : at;
    }
    if (at != end)
        return error_set(err, STATUS_MALFORMED,
                         "If-Match and If-None-Match take versions in quotes, with commas between them");
    *ret = matches;
    return STATUS_OK;
}
