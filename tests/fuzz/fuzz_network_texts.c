/* Any text as a line of libcurl's trace, and as the name of a mail server, which must be safe in a URL. */
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "executor_http/stream_event.h"
#include "executor_smtp/server_name.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int64_t id = -1;
    (void)stream_event_parse((const char *)data, size, &id);
    CHECK(id >= 0 && id <= INT32_MAX);

    struct server_name name;
    char *text = strndup((const char *)data, size);
    CHECK(text != NULL);
    if (server_name_parse(text, &name)) {
        CHECK(name.host[0] != '\0' && strpbrk(name.host, "@/?#% \r\n") == NULL);
        CHECK(name.port >= 0 && name.port <= UINT16_MAX);
    }
    free(text);
    return 0;
}
