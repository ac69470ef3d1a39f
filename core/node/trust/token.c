#include "node/trust/token.h"

#include <assert.h>

#include "lib/base/address.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/encoding.h"

static const char prefix[] = "chronosnode1_", blanks[] = " \t\r\n";
enum { PREFIX_SIZE = sizeof prefix - 1, CRC_SIZE = 4, RAW_MAX = sizeof(struct node_token) + 32 };
static_assert(PREFIX_SIZE + (RAW_MAX + 2) / 3 * 4 < NODE_TOKEN_TEXT_SIZE, "the longest token fits");

enum status node_token_format(const struct node_token *token, char out[NODE_TOKEN_TEXT_SIZE], struct error *err)
{
    auto_buffer struct buffer raw = {.limit = RAW_MAX};
    buffer_append(&raw, token->secret, sizeof token->secret);
    put_u32(&raw, token->roster_version);
    for (uint32_t i = 0; i < token->contact_count; i++) {
        buffer_append(&raw, token->contacts[i].key, TLS_KEY_SIZE);
        put_string(&raw, token->contacts[i].address);
    }
    put_u32(&raw, crc32c(0, raw.data, raw.size));
    if (raw.failed != STATUS_OK)
        return error_no_memory(err);

    (void)base64_format(BASE64_URL, raw.data, raw.size, stpcpy(out, prefix));
    return STATUS_OK;
}

static bool decode(struct bytes text, struct node_token *token)
{
    uint8_t raw[RAW_MAX];
    size_t size = 0;
    if (!base64_parse(BASE64_URL, text, raw, sizeof raw, &size))
        return false;
    if (size < CRC_SIZE || load_le32(raw + size - CRC_SIZE) != crc32c(0, raw, size - CRC_SIZE))
        return false;

    struct reader r = reader_of(raw, size - CRC_SIZE);
    take_raw(&r, token->secret, sizeof token->secret);
    token->roster_version = take_u32(&r);
    do {
        struct contact_node *contact = &token->contacts[token->contact_count++];
        struct address address;
        take_raw(&r, contact->key, sizeof contact->key);
        take_string(&r, contact->address, sizeof contact->address);
        const char *wrong = address_split(contact->address, &address);
        if (wrong != NULL || !address_is_callable(&address))
            return false;
    } while (r.at != r.end && token->contact_count < NODE_TOKEN_CONTACTS_MAX);
    return reader_done(&r);
}

enum status node_token_parse(const char *text, struct node_token *ret, struct error *err)
{
    text += strspn(text, blanks);
    if (strncmp(text, prefix, PREFIX_SIZE) != 0)
        return error_set(err, STATUS_INVALID,
                         "this is not a node token, which begins with %s; `chronosctl node token create` makes one",
                         prefix);

    struct node_token token = {.contact_count = 0};
    const size_t size = strcspn(text, blanks);
    const bool is_one_word = text[size + strspn(text + size, blanks)] == '\0';
    const bool is_whole = decode((struct bytes){text + PREFIX_SIZE, size - PREFIX_SIZE}, &token);
    if (!is_one_word || !is_whole)
        return error_set(err, STATUS_INVALID, "the node token is cut or changed; copy the whole word again");

    *ret = token;
    return STATUS_OK;
}
