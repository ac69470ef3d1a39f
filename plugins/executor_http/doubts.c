/* The warnings quote nothing of the response, because it may contain secrets. */
#include "doubts.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <cjson/cJSON.h>

enum { INSPECTED_BYTES_MAX = 4096, PARSED_BYTES_MAX = 16 * 1024 /* an error may have a stack trace */ };

/* `words` are in lower case, and end with NULL. Ignores the case of the data; strcasestr would be much slower. */
static bool has_any(const char *data, size_t size, const char *const *words)
{
    char text[INSPECTED_BYTES_MAX + 1];
    if (size > INSPECTED_BYTES_MAX) {
        size = INSPECTED_BYTES_MAX;
    }
    for (size_t i = 0; i < size; i++) {
        text[i] = (char)tolower((unsigned char)data[i]);
    }
    text[size] = '\0';

    for (; *words != NULL; words++) {
        if (strstr(text, *words) != NULL) {
            return true;
        }
    }
    return false;
}

static bool is_failed_status(const char *status)
{
    return status != NULL && (strcasecmp(status, "error") == 0 || strncasecmp(status, "fail", strlen("fail")) == 0);
}

static bool has_false_success(const cJSON *json)
{
    return cJSON_IsFalse(cJSON_GetObjectItem(json, "success")) || cJSON_IsFalse(cJSON_GetObjectItem(json, "ok"));
}

bool body_denies_success(const char *data, size_t size)
{
    cJSON *json = cJSON_ParseWithLength(data, size);
    const bool denies_success = has_false_success(json);
    cJSON_Delete(json);
    return denies_success;
}

static bool json_reports_failure(const char *data, size_t size)
{
    /* Most responses have none of these words, and need no parsing. */
    static const char *const words[] = {"error", "fail", "false", NULL};
    if (size > INSPECTED_BYTES_MAX || !has_any(data, size, words)) {
        return false;
    }

    cJSON *json = cJSON_ParseWithLength(data, size);
    const bool denies_success = has_false_success(json);
    const bool has_failed = is_failed_status(cJSON_GetStringValue(cJSON_GetObjectItem(json, "status")));
    cJSON_Delete(json);
    return denies_success || has_failed;
}

/* As in {"error": "database is locked"}. Many services send "error": null, "" or {} with a success. */
static bool json_has_error(const char *data, size_t size)
{
    static const char name[] = "\"error\"";
    if (size > PARSED_BYTES_MAX || memmem(data, size, name, strlen(name)) == NULL) {
        return false;
    }

    cJSON *json = cJSON_ParseWithLength(data, size);
    const cJSON *error = cJSON_GetObjectItemCaseSensitive(json, "error");
    const bool is_text = cJSON_IsString(error) && error->valuestring[0] != '\0';
    const bool is_object = cJSON_IsObject(error) && error->child != NULL;
    cJSON_Delete(json);
    return is_text || is_object;
}

/* PHP writes the first form with html_errors, and the second one without. */
static bool has_php_error(const char *data, size_t size)
{
    static const char *const forms[] = {
        "<b>Fatal error</b>: ", "\nFatal error: ", "<b>Parse error</b>: ", "\nParse error: "};
    static const char shared[] = " error";
    if (memmem(data, size, shared, strlen(shared)) == NULL) {
        return false;
    }

    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        const char *form = forms[i], *unbroken = form + (form[0] == '\n');
        const bool begins_with = size >= strlen(unbroken) && memcmp(data, unbroken, strlen(unbroken)) == 0;
        if (begins_with || memmem(data, size, form, strlen(form)) != NULL) {
            return true;
        }
    }
    return false;
}

void body_end_add(struct body_end *end, const char *data, size_t size)
{
    const size_t taken = size < BODY_END_SIZE ? size : BODY_END_SIZE;
    const size_t kept = end->size < BODY_END_SIZE - taken ? end->size : BODY_END_SIZE - taken;

    memmove(end->data, end->data + end->size - kept, kept);
    memcpy(end->data + kept, data + size - taken, taken);
    end->size = kept + taken;
}

const char *doubt_of_body_end(const struct body_end *end)
{
    if (!has_php_error(end->data, end->size)) {
        return NULL;
    }
    return "the status is good, but the body has a fatal error of PHP; use assert to check the body";
}

const char *doubt_of_body(const char *data, size_t size)
{
    static const char *const needs_browser[] = {"requires javascript", "enable javascript", NULL};
    if (size == 0) {
        return NULL;
    }

    if (data[0] == '{' && json_reports_failure(data, size)) {
        return "the status is good, but the JSON body reports a failure; with assert.json, such a run fails";
    }
    if (data[0] == '<' && has_any(data, size, needs_browser)) {
        return "the response is a page that needs JavaScript, such as a bot check, so the work may not have run; use assert to check the body";
    }
    if (json_has_error(data, size)) {
        return "the status is good, but the JSON body has an error; with assert.json, such a run fails";
    }
    return NULL;
}

const char *doubt_of_age(const char *value)
{
    if (strtol(value, NULL, 10) <= 0) {
        return NULL;
    }
    return "a cache sent the response (header Age), so the application may not have got the request; use POST, or disable the cache for this URL";
}

const char *doubt_of_target(const char *url)
{
    static const char *const words[] = {"/login", "-login", "/signin", "/sign_in", "/sign-in", "/authorize", NULL};
    if (!has_any(url, strcspn(url, "?#"), words)) {
        return NULL;
    }
    return "the redirect leads to a login page, so the job probably needs credentials, such as an Authorization header";
}
