#include "state/values/identity.h"

#include <openssl/evp.h>

#include "lib/base/cleanup.h"

static int compare_members(const void *left, const void *right)
{
    return strcmp((*(const cJSON *const *)left)->string, (*(const cJSON *const *)right)->string);
}

/* The parser has limited the depth. Running out of memory sets out->failed. */
static void print_sorted(const cJSON *value, struct buffer *out)
{
    const size_t count = (size_t)cJSON_GetArraySize(value);
    if (count == 0) {
        json_print(out, value);
        return;
    }

    auto_free const cJSON **members = (const cJSON **)calloc(count, sizeof *members);
    if (members == NULL) {
        out->failed = STATUS_NO_MEMORY;
        return;
    }

    const bool is_object = cJSON_IsObject(value);
    const cJSON *member = value->child;
    for (size_t i = 0; i < count; i++, member = member->next)
        members[i] = member;
    if (is_object)
        qsort((void *)members, count, sizeof *members, compare_members);

    buffer_append_char(out, is_object ? '{' : '[');
    for (size_t i = 0; i < count; i++) {
        if (i > 0)
            buffer_append_char(out, ',');
        if (is_object) {
            json_print(out, &(cJSON){.type = cJSON_String, .valuestring = members[i]->string});
            buffer_append_char(out, ':');
        }
        print_sorted(members[i], out);
    }
    buffer_append_char(out, is_object ? '}' : ']');
}

enum status text_identify(struct bytes text, uint8_t ret[IDENTITY_SIZE], struct error *err)
{
    uint8_t digest[EVP_MAX_MD_SIZE];
    if (EVP_Digest(text.data, text.size, digest, NULL, EVP_sha256(), NULL) != 1)
        return error_no_memory(err);
    memcpy(ret, digest, IDENTITY_SIZE);
    return STATUS_OK;
}

enum status item_identify(const cJSON *item, uint8_t ret[IDENTITY_SIZE], struct error *err)
{
    auto_buffer struct buffer text = {.limit = SIZE_MAX / 2};
    print_sorted(item, &text);
    if (text.failed)
        return error_no_memory(err);
    return text_identify(buffer_bytes(&text), ret, err);
}
