/* Placeholders: an accepted text changes only at placeholders and escapes, and a value cannot affect the
 * text around it. */
#include <string.h>

#include "check.h"
#include "template.h"

static const struct chronos_run run = {
    .job_id = "\"&/\\", .job_name = "\"&/\\", .execution_id = "\"&/\\", .attempt = 1};

static char *expand(const char *text, size_t size, enum template_escape escape, size_t *ret_size)
{
    struct chronos_error err = {.struct_size = sizeof err};
    char *out = NULL;
    CHECK(template_expand(text, size, &run, escape, &out, ret_size, &err) == CHRONOS_OK);
    CHECK(out[*ret_size] == '\0');
    return out;
}

static size_t count(const char *text, size_t size, char c)
{
    size_t found = 0;
    for (size_t i = 0; i < size; i++)
        found += text[i] == c;
    return found;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct chronos_error err = {.struct_size = sizeof err};
    char *text = malloc(size > 0 ? size : 1); /* exactly this size, so that a sanitizer detects reads beyond it */
    size_t plain_size, url_size, json_size;
    CHECK(text != NULL);
    if (size > 0)
        memcpy(text, data, size);
    int32_t status = template_check("body", text, size, &err);
    CHECK(status == CHRONOS_OK || (status == CHRONOS_INVALID && strncmp(err.msg, "body: ", 6) == 0));
    char *plain = expand(text, size, ESCAPE_NONE, &plain_size), *url = expand(text, size, ESCAPE_URL, &url_size),
         *json = expand(text, size, ESCAPE_JSON, &json_size);
    if (memmem(text, size, "{{", 2) == NULL)
        CHECK(plain_size == size && memcmp(plain, text, size) == 0);
    CHECK(count(url, url_size, '&') <= count(text, size, '&') && count(url, url_size, '/') <= count(text, size, '/'));
    CHECK(count(json, json_size, '"') <= count(text, size, '"'));
    CHECK(template_escape_for(plain) == ESCAPE_NONE || count(plain, plain_size, '"') >= 2);
    free(plain);
    free(url);
    free(json);
    free(text);
    return 0;
}
