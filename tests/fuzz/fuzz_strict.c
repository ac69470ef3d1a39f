/* Any bytes as a strict command, and after the first NUL as its output. */
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "lib/shell/strict.h"
#include "lib/shell/strict_failure.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *command = strndup((const char *)data, size);
    CHECK(command != NULL);
    const size_t length = strlen(command), skipped = length < size ? length + 1 : size;

    for (enum strict_reporting reporting = STRICT_SILENT; reporting <= STRICT_WITH_NOTICES; reporting++) {
        struct buffer form = {.limit = 1 << 24};
        const bool has_form = strict_write(command, reporting, &form);
        CHECK(form.failed || has_form == (form.size > length));
        buffer_deinit(&form);
    }

    struct strict_notices notices = {.of_main.code = 0};
    for (const uint8_t *at = data + skipped, *end = data + size; at < end;) {
        const struct bytes notice = strict_notices_take(&notices, (struct bytes){at, (size_t)(end - at)});
        const uint8_t *next = (const uint8_t *)notice.data + notice.size;
        CHECK(next > at && next <= end);
        at = next;
    }

    char *output = strndup((const char *)data + skipped, size - skipped);
    CHECK(output != NULL);
    const struct strict_failure failure = {command, &notices, notices.of_main.code > 0 ? notices.of_main.code : 1,
                                           output};
    struct buffer error = {.limit = 1 << 16};
    const bool has_text = strict_failure_describe(&failure, &error);
    CHECK(error.failed || has_text == (error.size > 0));

    buffer_deinit(&error);
    free(output);
    free(command);
    return 0;
}
