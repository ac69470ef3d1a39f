/* The files with a node's tokens, keys and certificates. Reading them is separate from using them, so that another
 * thread can read. */
#ifndef CHRONOS_NODE_DAEMON_KEY_FILES_H
#define CHRONOS_NODE_DAEMON_KEY_FILES_H

#include <stdint.h>

#include "lib/base/error.h"

struct config;
struct node;

/* The files of one kind are read together: all of them take effect, or none. */
enum key_files_kind {
    KEY_FILES_TOKENS,
    KEY_FILES_SECRET_KEYS,
    KEY_FILES_LINK_TLS,
    KEY_FILES_HTTP_TLS,
    KEY_FILES_KINDS,
};

struct key_files {
    enum status status;
    struct error err;
    struct tokens *tokens; /* after OK, the member of its kind is set */
    struct keyring *keys;
    struct tls_context *tls;
};

/* A number that changes when a file of this kind is written, replaced, deleted or given other rights. Follows
 * symbolic links. 0: the node has no such files. Any thread; blocks. */
uint64_t key_files_stamp(const struct config *config, enum key_files_kind kind);
/* Only for a kind whose stamp is not 0. Warns of a key that every user can read. Any thread; blocks. */
void key_files_read(const struct config *config, enum key_files_kind kind, struct key_files *ret);
/* The node uses what was read with OK, and logs that. Loop thread, while the node is not stopping. */
void key_files_use(struct node *node, enum key_files_kind kind, struct key_files *read);
/* The log message for a failed read. */
const char *key_files_failure(enum key_files_kind kind);
void key_files_deinit(struct key_files *read); /* also after key_files_use */

#endif
