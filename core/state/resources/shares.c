#include "state/resources/shares.h"

#define X(symbol, name, words, limit, flags) {name, words, limit, flags},
const struct share_type share_types[SHARE_COUNT] = {SHARE_TABLE(X)};
#undef X

struct share share_of(enum share_kind kind, int64_t given, int64_t free_bytes)
{
    const int64_t space = free_bytes > SHARED_DISK_BYTES_MIN ? free_bytes : SHARED_DISK_BYTES_MIN;
    struct share share = {.kind = kind, .limit = share_types[kind].limit, .most = given, .is_given = given > 0};
    if (!share_has(kind, SHARE_OF_DISK))
        share.reserve = (share.limit + SCOPE_SHARES - 1) / SCOPE_SHARES;
    else if (space < share.limit)
        share.limit = space;
    if (!share.is_given)
        share.most = share.limit / (share_has(kind, SHARE_OF_NODE) ? SCOPE_SHARES_OF_NODE : SCOPE_SHARES);
    if (!share.is_given && kind == SHARE_DOCUMENT_BYTES) /* old versions take up to JOB_VERSIONS_KEPT times as much */
        share.most /= SCOPE_SHARES;
    return share;
}

enum share_verdict share_judge(const struct share *share, struct share_use use, int64_t amount)
{
    if (share_binds_late(share) && use.all + amount <= share->limit / 2)
        return SHARE_FITS;
    if (use.own + amount > share->most)
        return SHARE_IS_USED_UP;
    return share->reserve > 0 && use.all + amount > share->limit - share->reserve ? SHARE_IS_RESERVED : SHARE_FITS;
}
