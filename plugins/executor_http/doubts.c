/* The warnings quote nothing of the response, because it may contain secrets. Users accept a hash of a warning, so
 * neither its wording nor its checksum may change. */
#include "doubts.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <cjson/cJSON.h>

enum { INSPECTED_BYTES_MAX = 4096, PARSED_BYTES_MAX = 16 * 1024 /* an error may have a stack trace */ };
enum { CHECKSUM_LETTERS = 7, CHECKSUM_SIZE = CHECKSUM_LETTERS + 1, ALPHABET_SIZE = 26 };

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

/* FNV-1a. The id of a warning ignores digits, so the checksum ignores them too, and has only letters. */
static void write_checksum(const char *text, size_t size, char ret[CHECKSUM_SIZE])
{
    uint32_t hash = UINT32_C(2166136261);
    for (size_t i = 0; i < size; i++) {
        if (!isdigit((unsigned char)text[i])) {
            hash = (hash ^ (unsigned char)text[i]) * UINT32_C(16777619);
        }
    }

    for (size_t i = 0; i < CHECKSUM_LETTERS; i++) {
        ret[i] = (char)('a' + hash % ALPHABET_SIZE);
        hash /= ALPHABET_SIZE;
    }
    ret[CHECKSUM_LETTERS] = '\0';
}

static bool says_no_error(const char *text)
{
    static const char *const texts[] = {"", "0", "none", "null", "false", "no error", "ok", "success"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (strcasecmp(text, texts[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether the value has anything but null, false, 0 and texts such as "none". The parser limits the depth. */
static bool has_content(const cJSON *value)
{
    for (const cJSON *member = value->child; member != NULL; member = member->next) {
        if (has_content(member)) {
            return true;
        }
    }
    if (cJSON_IsString(value)) {
        return !says_no_error(value->valuestring);
    }
    return cJSON_IsTrue(value) || (cJSON_IsNumber(value) && value->valueint != 0);
}

/* As in {"error": "database is locked"}. Many services send "error": null, "" or {"code": 0} with a success. */
static bool json_has_error(const char *data, size_t size, char ret_checksum[CHECKSUM_SIZE])
{
    static const char name[] = "\"error\"";
    if (size > PARSED_BYTES_MAX || memmem(data, size, name, strlen(name)) == NULL) {
        return false;
    }

    cJSON *json = cJSON_ParseWithLength(data, size);
    const cJSON *error = cJSON_GetObjectItemCaseSensitive(json, "error");
    const bool has_error = (cJSON_IsString(error) || cJSON_IsObject(error)) && has_content(error);
    if (has_error) {
        char *text = cJSON_PrintUnformatted(error);
        write_checksum(text, text != NULL ? strlen(text) : 0, ret_checksum);
        cJSON_free(text);
    }
    cJSON_Delete(json);
    return has_error;
}

/* Returns the beginning of a fatal error, or NULL. PHP writes the first form with html_errors, and the second one
 * without. */
static const char *find_php_error(const char *data, size_t size)
{
    static const char *const forms[] = {
        "<b>Fatal error</b>: ", "\nFatal error: ", "<b>Parse error</b>: ", "\nParse error: "};
    static const char shared[] = " error";
    if (memmem(data, size, shared, strlen(shared)) == NULL) {
        return NULL;
    }

    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        const char *form = forms[i], *unbroken = form + (form[0] == '\n');
        if (size >= strlen(unbroken) && memcmp(data, unbroken, strlen(unbroken)) == 0) {
            return data;
        }
        const char *found = memmem(data, size, form, strlen(form));
        if (found != NULL) {
            return found + (unbroken - form);
        }
    }
    return NULL;
}

/* Returns the size of the error's message and file. The arguments in a stack trace and the rest of the page vary. */
static size_t php_error_size(const char *error, size_t size)
{
    static const char *const ends[] = {"\nStack trace:", " on line "};
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        const char *end = memmem(error, size, ends[i], strlen(ends[i]));
        if (end != NULL) {
            size = (size_t)(end - error);
        }
    }
    return size;
}

void body_end_add(struct body_end *end, const char *data, size_t size)
{
    const size_t taken = size < BODY_END_SIZE ? size : BODY_END_SIZE;
    const size_t kept = end->size < BODY_END_SIZE - taken ? end->size : BODY_END_SIZE - taken;

    memmove(end->data, end->data + end->size - kept, kept);
    memcpy(end->data + kept, data + size - taken, taken);
    end->size = kept + taken;
}

const char *doubt_of_body_end(const struct body_end *end, char room[DOUBT_SIZE])
{
    const char *error = find_php_error(end->data, end->size);
    if (error == NULL) {
        return NULL;
    }

    char checksum[CHECKSUM_SIZE];
    write_checksum(error, php_error_size(error, (size_t)(end->data + end->size - error)), checksum);
    (void)snprintf(
        room, DOUBT_SIZE,
        "the status is good, but the body has a fatal error of PHP (checksum %s); use assert to check the body",
        checksum);
    return room;
}

const char *doubt_of_body(const char *data, size_t size, char room[DOUBT_SIZE])
{
    static const char *const needs_browser[] = {"requires javascript", "enable javascript", NULL};
    if (size == 0) {
        return NULL;
    }

    if (data[0] == '{' && json_reports_failure(data, size)) {
        return DOUBT_OF_REPORTED_FAILURE;
    }
    if (data[0] == '<' && has_any(data, size, needs_browser)) {
        return "the response is a page that needs JavaScript, such as a bot check, so the work may not have run; use assert to check the body";
    }

    char checksum[CHECKSUM_SIZE];
    if (!json_has_error(data, size, checksum)) {
        return NULL;
    }
    (void)snprintf(
        room, DOUBT_SIZE,
        "the status is good, but the JSON body has an error (checksum %s); with assert.json, such a run fails",
        checksum);
    return room;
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
