/* Any bytes as a packed form, which stays within its buffer; and as plain ones, which come back. */
#include <string.h>

#include "check.h"
#include "lib/base/codec.h"
#include "lib/base/text/phrases.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buffer packed, unpacked;
    buffer_init(&packed, size + PHRASES_GROWTH_MAX);
    buffer_init(&unpacked, size + (1 << 16));
    const bool is_whole = phrases_unpack((struct bytes){data, size}, &unpacked) == STATUS_OK;
    CHECK(unpacked.size == (is_whole ? load_le32(data) : 0));
    phrases_pack((struct bytes){data, size}, &packed);
    CHECK(!packed.failed);
    CHECK(phrases_unpack(buffer_bytes(&packed), &unpacked) == STATUS_OK);
    CHECK(unpacked.size == size && (size == 0 || memcmp(unpacked.data, data, size) == 0));
    buffer_deinit(&packed);
    buffer_deinit(&unpacked);
    return 0;
}
