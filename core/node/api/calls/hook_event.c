#include "node/api/calls/hook_event.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <openssl/sha.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/scalar.h"
#include "node/api/calls/calls_internal.h"
#include "node/api/calls/hook_senders.h"
#include "model/hook/fields.h"

enum { CALL_TEXT_MAX = 8 * CALL_PARAMS_MAX }; /* JSON writes a control character as 6 bytes */

/* The content type tells nothing: curl -d gives that of a form to any text. */
enum status hook_read_form(struct bytes body, char **ret, struct error *err)
{
    static const char form[] = "payload=";
    enum status status = STATUS_OK;
    if (body.size < strlen(form) || memcmp(body.data, form, strlen(form)) != 0)
        return STATUS_OK;
    char *text = malloc(body.size);
    if (text == NULL)
        return error_no_memory(err);
    if (!http_query_get(&(struct http_request){.query = body}, "payload", text, body.size, &status) || status) {
        free(text);
        return error_set(err, STATUS_MALFORMED, "the field \"payload\" of the form has a bad escape");
    }
    *ret = text;
    return STATUS_OK;
}

/* --- sources --- */

struct event {
    const struct http_request *request;
    const struct hook_sender *sender;
    cJSON *body;      /* parsed for the first pointer */
    bool is_repaired; /* see json_parse_foreign */
    cJSON *text;      /* the newest result of keep_text */
    struct error *err;
};

static bool is_plain_form(const struct http_request *request)
{
    static const char form[] = "application/x-www-form-urlencoded";
    const struct bytes type = http_header_get(request, "Content-Type");
    if (type.size < strlen(form) || strncasecmp(type.data, form, strlen(form)) != 0)
        return false;

    /* In JSON, a quote comes before the first "=". */
    const char *body = request->body.data, *equals = memchr(body, '=', request->body.size);
    return equals != NULL && memchr(body, '"', (size_t)(equals - body)) == NULL;
}

static enum status parse_plain_form(struct event *event)
{
    const struct http_request form = {.query = event->request->body};
    auto_json cJSON *fields = cJSON_CreateObject();
    auto_free char *value = malloc(form.query.size + 1);
    if (fields == NULL || value == NULL)
        return error_no_memory(event->err);

    char name[HOOK_TEXT_MAX + 1];
    enum status status = STATUS_OK;
    size_t cursor = 0, count = 0;
    while (http_query_next(&form, &cursor, name, sizeof name, value, form.query.size + 1, &status)) {
        if (++count > JSON_MEMBERS_MAX)
            return error_set(event->err, STATUS_TOO_LARGE, "the form has more than %d fields", JSON_MEMBERS_MAX);
        if (status != STATUS_OK || !utf8_valid(value, strlen(value), NULL))
            return error_set(event->err, STATUS_MALFORMED, "field %zu of the form cannot be read as UTF-8", count);
        if (cJSON_AddStringToObject(fields, name, value) == NULL)
            return error_no_memory(event->err);
    }
    event->body = fields;
    fields = NULL;
    return STATUS_OK;
}

static enum status parse_body(struct event *event)
{
    struct bytes body = event->request->body;
    auto_free char *payload = NULL;
    TRY(hook_read_form(body, &payload, event->err));

    if (payload != NULL)
        body = (struct bytes){payload, strlen(payload)};
    else if (is_plain_form(event->request))
        return parse_plain_form(event);
    return json_parse_foreign(body.data, body.size, &event->body, &event->is_repaired, event->err);
}

static bool has_twin(const cJSON *member)
{
    if (member == NULL || member->string == NULL)
        return false;
    for (const cJSON *later = member->next; later != NULL; later = later->next)
        if (strcmp(later->string, member->string) == 0)
            return true;
    return false;
}

/* RFC 6901. The job's parser has checked the length and the escapes. */
static cJSON *follow(cJSON *value, const char *pointer, bool *is_ambiguous)
{
    char name[HOOK_TEXT_MAX + 1];
    while (value != NULL && *pointer++ == '/') {
        size_t size = 0;
        for (; *pointer != '\0' && *pointer != '/' && size < HOOK_TEXT_MAX; pointer++)
            name[size++] = *pointer != '~' || pointer[1] == '\0' ? *pointer : *++pointer == '1' ? '/' : '~';
        name[size] = '\0';
        const bool is_index =
            size > 0 && size < 10 && strspn(name, "0123456789") == size && (name[0] != '0' || size == 1);
        value = cJSON_IsArray(value) && is_index ? cJSON_GetArrayItem(value, (int)strtol(name, NULL, 10))
                : cJSON_IsObject(value)          ? json_get(value, name)
                                                 : NULL;
        *is_ambiguous |= has_twin(value);
    }
    return cJSON_IsNull(value) ? NULL : value;
}

static enum status keep_text(struct event *event, const char *source, struct bytes value, cJSON **ret)
{
    if (value.size == 0)
        return STATUS_OK;
    if (!utf8_valid(value.data, value.size, NULL) || memchr(value.data, '\0', value.size) != NULL)
        return error_set(event->err, STATUS_MALFORMED, "%s is not UTF-8 text", source);

    auto_free char *text = strndup(value.data, value.size);
    if (text == NULL)
        return error_no_memory(event->err);
    cJSON_Delete(event->text);
    *ret = event->text = cJSON_CreateString(text);
    return *ret != NULL ? STATUS_OK : error_no_memory(event->err);
}

/* Of a form with `payload` it gives only that field, because Gitea does not sign the rest. */
static enum status find_whole_body(struct event *event, cJSON **ret)
{
    struct bytes body = event->request->body;
    auto_free char *payload = NULL;
    TRY(hook_read_form(body, &payload, event->err));

    if (payload != NULL)
        body = (struct bytes){payload, strlen(payload)};
    return keep_text(event, "the body", body, ret);
}

/* *ret is valid until the next call; NULL: the event has no such value. */
static enum status find(struct event *event, const char *source, cJSON **ret)
{
    *ret = NULL;
    if (strcmp(source, HOOK_WHOLE_BODY) == 0)
        return find_whole_body(event, ret);
    if (source[0] != '/')
        return keep_text(event, source, http_header_get(event->request, source), ret);
    if (event->body == NULL && event->request->body.size > 0 && parse_body(event) != STATUS_OK)
        return error_wrap(event->err, "the hook reads %s, so the body must be JSON or a form", source);

    bool is_ambiguous = false;
    cJSON *value = follow(event->body, source, &is_ambiguous);
    if (is_ambiguous)
        return error_set(event->err, STATUS_MALFORMED, "the body repeats a key of %s", source);
    const char *text = event->is_repaired ? cJSON_GetStringValue(value) : NULL;
    if (text != NULL && strstr(text, JSON_REPLACEMENT) != NULL)
        return error_set(event->err, STATUS_MALFORMED, "%s has a NUL or an unpaired surrogate", source);
    *ret = value;
    return STATUS_OK;
}

/* A copy, so that a parameter still gets the number. *ret NULL: the event has no text, number or boolean there. */
static enum status find_text(struct event *event, const char *source, cJSON **ret)
{
    cJSON *value;
    const enum status status = find(event, source, &value);
    *ret = NULL;
    if (status || value == NULL || cJSON_IsObject(value) || cJSON_IsArray(value))
        return status;
    *ret = cJSON_Duplicate(value, false);
    return *ret != NULL && scalar_make_text(*ret) ? STATUS_OK : error_no_memory(event->err);
}

/* --- what the table of senders reads --- */

/* The caller frees the result. NULL also if the body cannot be read, because a hook without pointers takes any body. */
static cJSON *peek_text(struct event *event, const char *source)
{
    cJSON *text = NULL;
    if (source == NULL)
        return NULL;
    if (find_text(event, source, &text) == STATUS_OK)
        return text;
    cJSON_Delete(text);
    return NULL;
}

/* The first id counts. It may have any length and any bytes, and a key may not. */
static enum status take_id(struct event *event, const char *source, struct hook_call *call)
{
    if (source == NULL || call->id_hash[0] != '\0')
        return STATUS_OK;
    auto_json cJSON *text = source[0] == '/' ? peek_text(event, source) : NULL;
    struct bytes id = http_header_get(event->request, source);
    if (text != NULL)
        id = (struct bytes){text->valuestring, strlen(text->valuestring)};
    if (id.size == 0)
        return STATUS_OK;

    uint8_t digest[SHA256_DIGEST_LENGTH];
    if (SHA256(id.data, id.size, digest) == NULL)
        return error_no_memory(event->err);
    hex_format(digest, sizeof digest, call->id_hash);
    struct error ignored; /* The call then gets a new key. */
    if (call_name_read(id, CALL_KEY_MAX, "", call->id, &ignored) != STATUS_OK)
        call->id[0] = '\0';
    return STATUS_OK;
}

static enum status read_delivery_id(struct event *event, struct hook_call *call)
{
    for (size_t i = 0; !event->sender->signs_id && hook_common_ids[i] != NULL; i++)
        TRY(take_id(event, hook_common_ids[i], call));
    for (size_t i = 0; i < SENDER_SOURCES_MAX; i++)
        TRY(take_id(event, event->sender->ids[i], call));
    return STATUS_OK;
}

static enum status check_test(struct event *event, const struct hook_test *test, struct hook_call *call)
{
    auto_json cJSON *text = peek_text(event, test->source);
    if (text == NULL || strcmp(text->valuestring, test->value) != 0)
        return STATUS_OK;

    call->challenge = peek_text(event, test->challenge);
    return error_set(event->err, STATUS_CANCELLED, "the event \"%s\" only tests the hook", test->value);
}

/* --- the filter --- */

static bool matches(const cJSON *allowed, const char *text)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, allowed)
        if (matches(item, text))
            return true;
    if (!cJSON_IsString(allowed))
        return false;
    const size_t size = strcspn(allowed->valuestring, "*");
    return strncmp(allowed->valuestring, text, size) == 0 && (allowed->valuestring[size] == '*' || text[size] == '\0');
}

static enum status check_entry(struct event *event, const cJSON *entry)
{
    auto_json cJSON *text = NULL;
    TRY(find_text(event, entry->string, &text));

    const cJSON *excluded = hook_filter_excluded(entry);
    if (text == NULL && excluded != NULL)
        return STATUS_OK;
    if (text == NULL)
        return error_set(event->err, STATUS_CANCELLED, "%s is missing, and the filter needs it", entry->string);
    const bool passes = excluded != NULL ? !matches(excluded, text->valuestring) : matches(entry, text->valuestring);
    if (!passes)
        return error_set(event->err, STATUS_CANCELLED, "%s does not match the filter", entry->string);
    return STATUS_OK;
}

static enum status check_filter(struct event *event, const cJSON *hook, bool of_body)
{
    const cJSON *entry;
    cJSON_ArrayForEach(entry, json_get(hook, "filter"))
        if ((entry->string[0] == '/') == of_body)
            TRY(check_entry(event, entry));
    return STATUS_OK;
}

/* Headers come first, because an event of another kind may have another kind of body. */
static enum status read_head(struct event *event, const cJSON *hook, struct hook_call *call)
{
    TRY(read_delivery_id(event, call));
    for (size_t i = 0; i < SENDER_SOURCES_MAX; i++)
        TRY(check_test(event, &event->sender->tests[i], call));
    return check_filter(event, hook, false);
}

/* --- the call --- */

/* Text that is no valid key keeps its beginning, with "_" for other bytes. A hash tells such texts apart. */
static enum status write_as_key(const char *text, struct json_writer *w, struct error *err)
{
    enum { HASH_SIZE = 8, KEPT_MAX = CALL_KEY_MAX - 1 - 2 * HASH_SIZE };
    char key[CALL_KEY_MAX + 1], one[2];
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct error ignored; /* it only asks whether the text is valid */
    size_t at = 0;
    if (call_name_read((struct bytes){text, strlen(text)}, CALL_KEY_MAX, "", key, &ignored) != STATUS_OK) {
        if (SHA256((const uint8_t *)text, strlen(text), digest) == NULL)
            return error_no_memory(err);
        for (; at < KEPT_MAX && text[at] != '\0'; at++) {
            const bool is_valid = (at > 0 && text[at] == '.') ||
                                  call_name_read((struct bytes){text + at, 1}, 1, "", one, &ignored) == STATUS_OK;
            key[at] = is_valid ? text[at] : '_';
        }
        key[at] = '-';
        hex_format(digest, HASH_SIZE, key + at + 1);
    }
    json_member_string(w, "key", key);
    return STATUS_OK;
}

/* By default the delivery id, so that the sender's log leads to the run. */
static enum status write_key(struct event *event, const char *source, const char *id, struct json_writer *w)
{
    cJSON *text;
    if (source == NULL && id[0] == '\0')
        return STATUS_OK;
    if (source == NULL)
        return write_as_key(id, w, event->err);
    const bool is_header = strchr(source, '-') != NULL && http_header_get(event->request, source).size > 0;
    if (source[0] != '/' && !is_header)
        return write_as_key(source, w, event->err);
    enum status status = find_text(event, source, &text);
    if (status == STATUS_OK && text == NULL)
        status = error_set_field(event->err, STATUS_INVALID, "/key", "the body has no text or number at %s", source);
    if (status == STATUS_OK)
        status = write_as_key(text->valuestring, w, event->err);
    cJSON_Delete(text);
    return status;
}

static enum status write_params(struct event *event, const cJSON *params, struct json_writer *w)
{
    const cJSON *source;
    cJSON *value;
    json_key(w, "params");
    json_object_begin(w);
    cJSON_ArrayForEach(source, params) {
        const enum status status = find(event, source->valuestring, &value);
        if (status)
            return status;
        if (value == NULL)
            continue;
        json_key(w, source->string);
        json_tree(w, value);
        if (w->out->failed == STATUS_TOO_LARGE)
            return error_set(event->err, STATUS_TOO_LARGE, "a call has at most %d bytes of parameters",
                             CALL_PARAMS_MAX);
    }
    json_object_end(w);
    return STATUS_OK;
}

static enum status write_call(struct event *event, const cJSON *hook, struct hook_call *call)
{
    TRY(read_head(event, hook, call));
    TRY(check_filter(event, hook, true));

    buffer_init(&call->body, CALL_TEXT_MAX);
    struct json_writer w = json_writer_on(&call->body);
    json_object_begin(&w);
    if (json_has_true(hook, "in_order"))
        json_member_string(&w, "group", HOOK_GROUP);
    TRY(write_key(event, json_get_string(hook, "key"), call->id, &w));
    TRY(write_params(event, json_get(hook, "params"), &w));
    json_object_end(&w);
    if (call->body.failed)
        return error_set(event->err, call->body.failed, "the values do not fit into a call");
    return STATUS_OK;
}

enum status hook_write_call(const cJSON *hook, const struct http_request *request, struct hook_call *call,
                            struct error *err)
{
    struct event event = {.request = request, .sender = hook_sender_of(request), .err = err};
    const enum status status = write_call(&event, hook, call);
    cJSON_Delete(event.body);
    cJSON_Delete(event.text);
    return status;
}

enum status hook_read_headers(const cJSON *hook, const struct http_request *request, struct hook_call *call,
                              struct error *err)
{
    struct http_request head = *request;
    head.body = (struct bytes){NULL, 0};
    struct event event = {.request = &head, .sender = hook_sender_of(request), .err = err};
    const enum status status = read_head(&event, hook, call);
    cJSON_Delete(event.text);
    return status;
}

void hook_call_deinit(struct hook_call *call)
{
    buffer_deinit(&call->body);
    cJSON_Delete(call->challenge);
}
