/* Notices, rosters and node tokens. The input also becomes a token with a correct checksum. */
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/encoding.h"
#include "node/trust/notice.h"
#include "node/trust/token.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct notice notice;
    auto_buffer struct buffer raw = {.limit = TRANSPORT_FRAME_MAX};
    if (notice_decode((struct bytes){data, size}, &notice)) {
        notice_encode(&notice, &raw);
        if (!notice_decode(buffer_bytes(&raw), &notice))
            abort();
    }

    auto_buffer struct buffer text = {.limit = TRANSPORT_FRAME_MAX};
    buffer_clear(&raw);
    buffer_append(&raw, data, size);
    put_u32(&raw, crc32c(0, data, size));
    buffer_append_string(&text, "chronosnode1_");
    base64_append(BASE64_URL, &text, raw.data, raw.size);

    struct node_token token;
    struct error err;
    char again[NODE_TOKEN_TEXT_SIZE];
    if (node_token_parse(text.data, &token, &err) != STATUS_OK)
        return 0;
    const enum status status = node_token_format(&token, again, &err);
    if (status != STATUS_OK || strcmp(again, text.data) != 0)
        abort();
    return 0;
}
