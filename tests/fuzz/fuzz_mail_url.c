/* Any text as the URL of a mail server. What is accepted has a plain host, and no password. */
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "ctl/commands/notifier/mail_url.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mail_url url;
    struct error err;
    char *text = strndup((const char *)data, size);
    CHECK(text != NULL);
    if (mail_url_parse(text, &url, &err) == STATUS_OK) {
        CHECK(url.host[0] != '\0' && strpbrk(url.host, "@/ \r\n") == NULL);
        CHECK(url.port >= 0 && url.port <= 65535);
        CHECK(strchr(url.user, ':') == NULL || strchr(text, '%') != NULL);
    }
    free(text);
    return 0;
}
