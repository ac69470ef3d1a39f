/* Any text as a URL and as content: masking the restored text hides the same places as before, or restoring was
 * refused. */
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "lib/options/secret_text.h"

enum { SHOWN_MAX = 64 << 20 };

static void check(const char *text, enum secret_form form)
{
    struct buffer shown, back;
    struct error err;
    buffer_init(&shown, SHOWN_MAX);
    buffer_init(&back, SHOWN_MAX);
    bool hides = secret_text_mask(text, form, &shown);
    CHECK(shown.failed == STATUS_OK);
    CHECK(hides || text[0] == '\0' || strcmp(shown.data, text) == 0);
    if (hides && secret_text_restore(shown.data, text, form, &back, &err) == STATUS_OK) {
        struct buffer again, twice;
        buffer_init(&again, SHOWN_MAX);
        buffer_init(&twice, SHOWN_MAX);
        (void)secret_text_mask(back.data, form, &again);
        (void)secret_text_mask(shown.data, form, &twice);
        CHECK(strcmp(again.data, twice.data) == 0);
        buffer_deinit(&again);
        buffer_deinit(&twice);
    }
    buffer_deinit(&shown);
    buffer_deinit(&back);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    if (text != NULL) {
        check(text, SECRET_IN_URL);
        check(text, SECRET_IN_CONTENT);
        (void)secret_text_has_credentials(text);
        CHECK(secret_url_same_server(text, text));
    }
    free(text);
    return 0;
}
