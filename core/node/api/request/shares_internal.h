/* Between shares.c and share_counts.c. */
#ifndef CHRONOS_NODE_API_REQUEST_SHARES_INTERNAL_H
#define CHRONOS_NODE_API_REQUEST_SHARES_INTERNAL_H

#include "lib/base/map.h"
#include "node/api/request/share_use.h"
#include "node/api/request/shares.h"

/* What requests of this node have added to the state since its start. */
struct growth {
    int64_t own, unscoped, all;
};

struct count {
    bool is_there;
    struct share_tally tally;
    uint64_t index, at_ns; /* it has this entry; monotonic */
    struct growth growth;  /* before it began */
};

struct share_account {
    struct scope scope; /* the key: with sorted tags, and zeros behind the texts */
    struct shares *shares;
    uint32_t users;              /* holds, and counts under way */
    share_principal *principals; /* that have asked this node */
    uint32_t principal_count;
    struct balance {
        int64_t held, spent;
        bool is_counting;
        struct error *failure; /* of the newest count, for the next request; NULL: none */
        struct count count;
    } of[SHARE_COUNT];
};

struct shares {
    struct api *api;
    struct map accounts;
    struct share_account unscoped;
    int64_t held[SHARE_COUNT], spent[SHARE_COUNT]; /* of all accounts */
    uint64_t unrecorded_log_ns;                    /* monotonic: share_note_unrecorded is silent until then */
};

/* A request of a caller with a scope. */
struct claim {
    struct share_account *account;
    struct balance *balance;
    const struct team *team; /* NULL: the scope is in none */
    struct share share;
    int64_t amount;
};
/* False: out of memory. */
must_use bool claim_init(struct api *api, const struct caller *caller, enum share_kind kind, int64_t amount,
                         struct claim *ret);
enum status claim_refuse(const struct claim *claim, struct share_use use, struct error *err);
enum status share_grant(struct share_account *account, enum share_kind kind, int64_t amount,
                        struct share_hold *ret); /* OK */

#endif
