/* The warnings quote nothing of the response, because it may contain secrets. */
#include "doubts.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <cjson/cJSON.h>

enum { INSPECTED_BYTES_MAX = 4096 };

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
