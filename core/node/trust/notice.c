#include "node/trust/notice.h"

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "state/nodes/roster.h"

void notice_encode(const struct notice *notice, struct buffer *out)
{
    auto_buffer struct buffer roster = {.limit = ROSTER_SIZE_MAX};
    roster_encode(&notice->roster, &roster);
    if (roster.failed != STATUS_OK)
        out->failed = roster.failed;

    put_blob(out, roster.data, roster.size);
    put_i64(out, notice->keys.version);
    put_u8(out, (uint8_t)notice->keys.list.count);
    buffer_append(out, notice->keys.list.keys, (size_t)notice->keys.list.count * SECRET_KEY_SIZE);
    put_u8(out, notice->has_key_file);
    put_u8(out, notice->wants_key);
    put_i64(out, notice->sign_in_version);
    put_blob(out, notice->sign_in.data, notice->sign_in.size);
    put_blob(out, notice->sign_in_changes.data, notice->sign_in_changes.size);
}

bool notice_decode(struct bytes encoded, struct notice *ret)
{
    struct reader r = reader_of(encoded.data, encoded.size);
    struct notice notice = {.wants_key = false};
    if (!roster_decode(take_blob(&r), &notice.roster))
        return false;

    notice.keys.version = take_i64(&r);
    notice.keys.list.count = take_u8(&r);
    if (notice.keys.list.count > SECRET_KEYS_MAX)
        return false;

    take_raw(&r, notice.keys.list.keys, (size_t)notice.keys.list.count * SECRET_KEY_SIZE);
    notice.has_key_file = take_u8(&r) != 0;
    notice.wants_key = take_u8(&r) != 0;
    notice.sign_in_version = take_i64(&r);
    notice.sign_in = take_blob(&r);
    notice.sign_in_changes = take_blob(&r);
    if (r.failed)
        return false;

    *ret = notice;
    return true;
}

void key_list_extend(struct key_list *list, const struct key_list *more)
{
    for (uint32_t i = 0; i < more->count && list->count < SECRET_KEYS_MAX; i++) {
        bool is_there = false;
        for (uint32_t k = 0; k < list->count; k++)
            is_there |= memcmp(list->keys[k], more->keys[i], SECRET_KEY_SIZE) == 0;
        if (!is_there)
            memcpy(list->keys[list->count++], more->keys[i], SECRET_KEY_SIZE);
    }
}

void shared_keys_merge(struct shared_keys *keys, const struct shared_keys *other)
{
    const bool wins_tie =
        other->version == keys->version && memcmp(other->list.keys[0], keys->list.keys[0], SECRET_KEY_SIZE) > 0;
    if (other->version <= keys->version && !wins_tie) {
        key_list_extend(&keys->list, &other->list);
        return;
    }

    const struct key_list older = keys->list;
    *keys = *other;
    key_list_extend(&keys->list, &older);
}
