/* Settings that a node has from its cluster, and not from chronos.yaml. node/trust/ writes them into the data
 * directory, because the service cannot write to /etc, and a container keeps only its volume. */
#ifndef CHRONOS_NODE_CONFIG_MEMBER_H
#define CHRONOS_NODE_CONFIG_MEMBER_H

#include "lib/base/buffer.h"
#include "lib/base/data_dir.h"
#include "node/config/config.h"

#define MEMBER_FILE KEYS_DIRECTORY "/member.json"
enum { SIGN_IN_SIZE_MAX = 1 << 20, MEMBER_FILE_MAX = 4 << 20 };

/* Appends auth.users, auth.oidc and auth.proxy as a configuration, with their secrets; nothing if none is set. */
void config_write_sign_in(const struct config *config, struct buffer *out);
/* Reads such a text. All other keys of *ret have their defaults. */
must_use enum status config_read_sign_in(struct bytes text, struct config **ret, struct error *err);

#endif
