/* A pattern must match from the first byte, because later parts of a line can quote a URL or a header. */
#include "stream_event.h"

#include <ctype.h>
#include <stdbool.h>

enum { DECIMAL = 10 };

/* True if the line begins with the pattern. Each # stands for a number of 31 bits, and `*ret` gets the last one. */
static bool matches(const char *pattern, const char *at, const char *end, int64_t *ret)
{
    int64_t number = 0;
    for (; *pattern != '\0'; pattern++) {
        if (at == end)
            return false;
        if (*pattern != '#') {
            if (*at++ != *pattern)
                return false;
            continue;
        }

        const char *first = at;
        for (number = 0; at < end && isdigit((unsigned char)*at); at++) {
            number = number * DECIMAL + (*at - '0');
            if (number > INT32_MAX)
                return false;
        }
        if (at == first)
            return false;
    }

    *ret = number;
    return true;
}

enum stream_event stream_event_parse(const char *line, size_t size, int64_t *ret_id)
{
    static const struct {
        const char *pattern;
        enum stream_event event;
    } wordings[] = {
        {"[HTTP/2] [#] OPENED stream for ", STREAM_OPENED},
        {"Using Stream ID: #", STREAM_OPENED}, /* before 8.3 */
        {"received GOAWAY, error=#, last_stream=#\n", STREAM_GOAWAY},
        {"recveived GOAWAY, error=#, last_stream=#\n", STREAM_GOAWAY}, /* spelled so before 8.1 */
        {"REFUSED_STREAM, retrying a fresh connect", STREAM_REFUSED},
        {"HTTP/2 stream # refused by server", STREAM_REFUSED}, /* from 8.19 */
        {"Downgrades to HTTP/1.1", STREAM_NEEDS_HTTP_1_1},
        {"Connection died, ", STREAM_ABANDONED},
        {"No connections available", STREAM_ABANDONED},
    };

    *ret_id = 0;
    for (size_t i = 0; i < sizeof wordings / sizeof *wordings; i++)
        if (matches(wordings[i].pattern, line, line + size, ret_id))
            return wordings[i].event;
    return STREAM_NO_EVENT;
}
