#include "lib/base/text/phrases.h"

#include <assert.h>
#include <pthread.h>

#include "lib/base/codec.h"

/* Codes below CODE_PHRASE are the number of plain bytes that follow; with CODE_LONG a u32 has that number. */
enum { CODE_LONG = 0, CODE_PHRASE = 128, SIZE_BYTES = 4, LONG_HEAD = 1 + SIZE_BYTES };

/* --- the table --- */

#define CALENDAR "\"dst_gap\":\"fire\",\"dst_overlap\":\"first\",\"day_match\":\"any\",\"executor\":\""
#define MISSED "\"missed_run_policy\":\"execute_one\","
#define CATCHUP "\"catchup_window\":\"unlimited\",\"catchup_limit\":100,"
#define LOSS "\"on_node_loss\":\"retry\",\"on_lease_loss\":\"cancel\","
#define ATTEMPTS "\"retry_policy\":{\"max_attempts\":"
#define BACKOFF "\"initial_interval\":\"1s\",\"max_interval\":\"1m\",\"multiplier\":2,\"jitter\":0.1},\"tags\":{"
#define POLICIES "\"max_concurrent\":1000," MISSED CATCHUP LOSS ATTEMPTS
#define TARGET "\"target\":{\"type\":\"job\",\"id\":\"job_"
/* clang-format off */
#define PHRASE(text) {text, sizeof(text) - 1}
/* clang-format on */

/* Stored data has the positions: never change or move a phrase, also if a default changes. A further one needs a new
 * feature level. Each begins with a quote, and is longer than its code and the head of the plain bytes after it. */
static const struct bytes phrases[] = {
    PHRASE("\"name\":\""),
    PHRASE("\"description\":\""),
    PHRASE("\"description\":\"\",\"schedule\":"),
    PHRASE("\"schedule\":"),
    PHRASE("\"timezone\":\""),
    PHRASE("\"timezone\":\"UTC\"," CALENDAR),
    PHRASE(CALENDAR),
    PHRASE("\"config\":{"),
    PHRASE("\"config\":{\"command\":\""),
    PHRASE("\"config\":{\"url\":\"http"),
    PHRASE("\"timeout\":\""),
    PHRASE("\"timeout\":\"1h\",\"concurrency\":\"forbid\"," POLICIES "1," BACKOFF),
    PHRASE("\"concurrency\":\""),
    PHRASE("\"concurrency\":\"forbid\","),
    PHRASE("\"max_concurrent\":"),
    PHRASE(POLICIES),
    PHRASE("\"missed_run_policy\":\""),
    PHRASE(MISSED),
    PHRASE(CATCHUP),
    PHRASE(LOSS),
    PHRASE(ATTEMPTS),
    PHRASE(BACKOFF),
    PHRASE("\"placement\":"),
    PHRASE("\"placement\":\"any\""),
    PHRASE("\"principal\":\""),
    PHRASE("\"principal\":null,\"address\":"),
    PHRASE("\"address\":"),
    PHRASE("\"request_id\":\"req_"),
    PHRASE("\"node_id\":\""),
    PHRASE("\"action\":\""),
    PHRASE("\"action\":\"job.create\"," TARGET),
    PHRASE(TARGET),
    PHRASE("\"before\":null,\"after\":{\"name\":\""),
    PHRASE("\"enabled\":true},\"previous\":\""),
    PHRASE("\"previous\":\""),
};
enum { PHRASE_COUNT = sizeof phrases / sizeof phrases[0], PHRASE_SIZE_MIN = 8 };
static_assert(CODE_PHRASE + PHRASE_COUNT <= 256, "a code is one byte");

/* --- packing --- */

/* A hash table of codes by the first bytes of their phrase, the longest first; 0 ends a chain. */
static uint8_t first_code[256], next_code[256];

static uint8_t slot_of(const void *text)
{
    uint64_t front;
    static_assert(sizeof front <= PHRASE_SIZE_MIN, "each phrase has these bytes");
    memcpy(&front, text, sizeof front);
    return (uint8_t)(front * UINT64_C(0x9E3779B97F4A7C15) >> 56);
}

static void build_index(void)
{
    for (unsigned i = 0; i < PHRASE_COUNT; i++) {
        assert(phrases[i].size >= PHRASE_SIZE_MIN && *(const char *)phrases[i].data == '"');
        uint8_t *link = &first_code[slot_of(phrases[i].data)];
        while (*link != 0 && phrases[*link - CODE_PHRASE].size > phrases[i].size)
            link = &next_code[*link];
        next_code[CODE_PHRASE + i] = *link;
        *link = (uint8_t)(CODE_PHRASE + i);
    }
}

/* The longest phrase at the front of at least PHRASE_SIZE_MIN bytes; 0: none. */
static uint8_t find_code(const char *at, size_t left)
{
    uint8_t code = first_code[slot_of(at)];
    for (; code != 0; code = next_code[code]) {
        const struct bytes *phrase = &phrases[code - CODE_PHRASE];
        if (phrase->size <= left && memcmp(at, phrase->data, phrase->size) == 0)
            break;
    }
    return code;
}

static uint8_t *put_plain(uint8_t *to, const char *from, size_t size)
{
    if (size == 0)
        return to;
    if (size < CODE_PHRASE) {
        *to++ = (uint8_t)size;
    } else {
        *to = CODE_LONG;
        store_le32(to + 1, (uint32_t)size);
        to += LONG_HEAD;
    }
    memcpy(to, from, size);
    return to + size;
}

void phrases_pack(struct bytes plain, struct buffer *out)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    static_assert(PHRASES_GROWTH_MAX == SIZE_BYTES + LONG_HEAD && PHRASE_SIZE_MIN > 1 + LONG_HEAD, "it has space");
    assert(plain.size <= UINT32_MAX);
    (void)pthread_once(&once, build_index); /* fails only for a bad control block */
    uint8_t *const begin = buffer_reserve(out, plain.size + PHRASES_GROWTH_MAX);
    if (begin == NULL)
        return;
    store_le32(begin, (uint32_t)plain.size);
    uint8_t *to = begin + SIZE_BYTES;
    const char *done = plain.size > 0 ? plain.data : "", *at = done, *const end = done + plain.size;
    while ((at = memchr(at, '"', (size_t)(end - at))) != NULL && end - at >= PHRASE_SIZE_MIN) {
        const uint8_t code = find_code(at, (size_t)(end - at));
        if (code == 0) {
            at++;
            continue;
        }
        to = put_plain(to, done, (size_t)(at - done));
        *to++ = code;
        done = at += phrases[code - CODE_PHRASE].size;
    }
    to = put_plain(to, done, (size_t)(end - done));
    buffer_commit(out, (size_t)(to - begin));
}

/* --- unpacking --- */

/* False: the pieces do not fill exactly `left` bytes. */
static bool expand(const uint8_t *at, const uint8_t *end, char *to, size_t left)
{
    while (at < end) {
        const uint8_t code = *at++;
        struct bytes piece = {at, code};
        if (code >= CODE_PHRASE + PHRASE_COUNT || (code == CODE_LONG && end - at < SIZE_BYTES))
            return false;
        if (code >= CODE_PHRASE) {
            piece = phrases[code - CODE_PHRASE];
        } else {
            if (code == CODE_LONG) {
                piece = (struct bytes){at + SIZE_BYTES, load_le32(at)};
                at += SIZE_BYTES;
            }
            if (piece.size > (size_t)(end - at))
                return false;
            at += piece.size;
        }
        if (piece.size > left)
            return false;
        memcpy(to, piece.data, piece.size);
        to += piece.size;
        left -= piece.size;
    }
    return left == 0;
}

enum status phrases_unpack(struct bytes packed, struct buffer *out)
{
    const uint8_t *data = packed.data;
    buffer_clear(out);
    if (packed.size < SIZE_BYTES || load_le32(data) > out->limit)
        return STATUS_CORRUPT;
    const size_t size = load_le32(data);
    char *to = buffer_reserve(out, size);
    if (to == NULL)
        return STATUS_NO_MEMORY;
    const bool is_whole = expand(data + SIZE_BYTES, data + packed.size, to, size);
    buffer_commit(out, is_whole ? size : 0);
    return is_whole ? STATUS_OK : STATUS_CORRUPT;
}
