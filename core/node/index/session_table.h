/* The sessions of people who signed in, and the one-time codes that an identity provider or a proxy gives a page. Rows
 * of the replicated state; each node keeps them in memory and follows the changes. Loop thread. */
#ifndef CHRONOS_NODE_INDEX_SESSION_TABLE_H
#define CHRONOS_NODE_INDEX_SESSION_TABLE_H

#include <cjson/cJSON.h>

#include "lib/auth/token.h"
#include "lib/base/limits.h"
#include "lib/base/map.h"
#include "lib/base/scope.h"
#include "state/state.h"

enum session_kind {
    SESSION_PASSWORD, /* of a person in auth.users */
    SESSION_PROVIDER, /* of an account of auth.oidc.issuer */
    SESSION_CODE,     /* a one-time code, which becomes such a session */
    SESSION_FIRST,    /* from the link of auth.first_sign_in */
    SESSION_PROXY,    /* of a person whom auth.proxy has named; from LEVEL_GRANTS on */
    SESSION_KIND_COUNT
};

#define SESSION_MS (INT64_C(12) * 3600000)
#define SESSION_UNUSED_MS INT64_C(3600000) /* a session that long without use has ended */
#define SESSION_NOTE_MS INT64_C(300000)    /* uses closer together are not written, so the end can be that much later */
#define SESSION_CODE_MS INT64_C(60000)
enum { SESSION_MARK_SIZE = 17 };

struct session {
    uint8_t digest[TOKEN_DIGEST_SIZE]; /* of the token or the code; as text it is the name of the row */
    enum session_kind kind;
    char name[TOKEN_NAME_MAX + 1];
    char mark[SESSION_MARK_SIZE]; /* a digest of the password's hash or of the proxy's secret, whose change ends it */
    cJSON *account;               /* as in lib/auth/grants.h; NULL: none */
    bool has_choice;
    struct scope choice; /* of the grant with which the person works */
    int64_t version, created_ms, end_ms;
    int64_t used_ms;   /* last use that the state knows */
    uint64_t noted_ms; /* monotonic: when this node last proposed to write the use, or the end; 0: never */
    bool is_judged;    /* this node has compared it with its configuration */
    bool is_refused;   /* and has found no role for it: it is invalid for good, and its row is to be deleted */
};
bool session_is_over(const struct session *session, int64_t now_ms);

struct session_table {
    struct map by_digest;
    bool has_work; /* a session is not judged, or is refused */
};
void session_table_init(struct session_table *table);
void session_table_deinit(struct session_table *table);
/* As the functions of token_table.h. */
must_use enum status session_table_load(struct session_table *table, struct state_view *view, struct error *err);
must_use enum status session_table_change(struct session_table *table, struct bytes change, struct error *err);
void session_table_reopen(struct session_table *table); /* no session is judged any more */
/* NULL: there is none. The caller compares the end. */
struct session *session_table_find(const struct session_table *table, const uint8_t digest[TOKEN_DIGEST_SIZE]);
/* The session of this person that was unused longest; NULL: the person has fewer than SESSIONS_OF_ONE_MAX. */
const struct session *session_table_excess(const struct session_table *table, const char *name);

/* Reads a row's document; free `account`. */
must_use enum status session_read(struct bytes text, struct session *ret, struct error *err);
/* Appends the row's document. */
void session_write(const struct session *session, struct buffer *out);
/* The command that stores it, or deletes it if `document` is empty. `expected_version` as in struct resource_put. */
void session_put(const struct session *session, int64_t expected_version, struct bytes document,
                 struct buffer *command);

#endif
