#include "exec/agent_protocol/token.h"

#include <assert.h>
#include <ctype.h>

#include "lib/base/address.h"
#include "lib/base/codec.h"
#include "lib/base/encoding.h"

static const char prefix[] = "chronos1_";
enum {
    PREFIX_SIZE = sizeof prefix - 1,
    AT_ADDRESSES = PROTOCOL_DIGEST_SIZE + PROTOCOL_SECRET_SIZE,
    CRC_SIZE = 4,
    RAW_MAX = AT_ADDRESSES + PROTOCOL_ADDRESSES_SIZE - 1 + CRC_SIZE,
};
static_assert(PREFIX_SIZE + (RAW_MAX + 2) / 3 * 4 < PROTOCOL_TOKEN_TEXT_SIZE, "the longest token fits");

void protocol_token_format(const struct protocol_token *token, char out[PROTOCOL_TOKEN_TEXT_SIZE])
{
    uint8_t raw[RAW_MAX];
    size_t size = AT_ADDRESSES + strnlen(token->addresses, PROTOCOL_ADDRESSES_SIZE - 1);
    memcpy(raw, token->pin, PROTOCOL_DIGEST_SIZE);
    memcpy(raw + PROTOCOL_DIGEST_SIZE, token->secret, PROTOCOL_SECRET_SIZE);
    memcpy(raw + AT_ADDRESSES, token->addresses, size - AT_ADDRESSES);
    store_le32(raw + size, crc32c(0, raw, size));
    memcpy(out, prefix, PREFIX_SIZE);
    (void)base64_format(BASE64_URL, raw, size + CRC_SIZE, out + PREFIX_SIZE);
    explicit_bzero(raw, AT_ADDRESSES);
}

static bool read_raw(struct bytes text, struct protocol_token *ret)
{
    uint8_t raw[RAW_MAX];
    size_t size = 0;
    bool is_whole = base64_parse(BASE64_URL, text, raw, sizeof raw, &size) && size > AT_ADDRESSES + CRC_SIZE &&
                    load_le32(raw + size - CRC_SIZE) == crc32c(0, raw, size - CRC_SIZE) &&
                    memchr(raw + AT_ADDRESSES, 0, size - CRC_SIZE - AT_ADDRESSES) == NULL;
    if (is_whole) {
        raw[size - CRC_SIZE] = '\0';
        is_whole = protocol_addresses_valid((const char *)raw + AT_ADDRESSES);
    }
    if (is_whole) {
        memcpy(ret->pin, raw, PROTOCOL_DIGEST_SIZE);
        memcpy(ret->secret, raw + PROTOCOL_DIGEST_SIZE, PROTOCOL_SECRET_SIZE);
        memcpy(ret->addresses, raw + AT_ADDRESSES, size - CRC_SIZE - AT_ADDRESSES + 1);
    }
    explicit_bzero(raw, AT_ADDRESSES);
    return is_whole;
}

enum status protocol_token_parse(struct bytes text, struct protocol_token *ret, struct error *err)
{
    const char *at = text.data;
    size_t size = text.size;
    for (; size > 0 && isspace((unsigned char)*at); size--)
        at++;
    while (size > 0 && isspace((unsigned char)at[size - 1]))
        size--;
    if (size < PREFIX_SIZE || memcmp(at, prefix, PREFIX_SIZE) != 0)
        return error_set(err, STATUS_MALFORMED,
                         "this is not a host token, which begins with %s; `chronosctl host token create` makes one",
                         prefix);
    if (!read_raw((struct bytes){at + PREFIX_SIZE, size - PREFIX_SIZE}, ret))
        return error_set(err, STATUS_MALFORMED, "the host token is cut or changed; copy the whole word again");
    return STATUS_OK;
}

bool protocol_list_next(const char **cursor, char *out, size_t out_size)
{
    while (**cursor != '\0') {
        const char *word = *cursor;
        size_t size = strcspn(word, ",");
        *cursor += size + (word[size] == ',');
        if (size > 0 && size < out_size) {
            memcpy(out, word, size);
            out[size] = '\0';
            return true;
        }
    }
    return false;
}

bool protocol_list_has(const char *list, const char *word)
{
    for (size_t size; *list != '\0'; list += size + (list[size] == ',')) {
        size = strcspn(list, ",");
        if (size == strlen(word) && memcmp(list, word, size) == 0)
            return true;
    }
    return false;
}

bool protocol_list_add(char *list, size_t list_size, const char *word)
{
    size_t used = strlen(list), size = strlen(word);
    if (protocol_list_has(list, word))
        return true;
    if (used + (used > 0) + size >= list_size)
        return false;
    if (used > 0)
        list[used++] = ',';
    memcpy(list + used, word, size + 1);
    return true;
}

bool protocol_addresses_valid(const char *list)
{
    char word[PROTOCOL_ADDRESSES_SIZE];
    struct address address;
    bool is_valid = *list == '\0';
    while (protocol_list_next(&list, word, sizeof word)) {
        is_valid = address_split(word, &address) == NULL && address_is_callable(&address);
        if (!is_valid)
            break;
    }
    return is_valid;
}
