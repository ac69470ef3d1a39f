/* Sign-in settings as entries, and the changes of single entries. Pure functions.
 *
 * Entries are a JSON object with a member for each user ("auth.users.ana"), for the identity provider ("auth.oidc")
 * and the proxy ("auth.proxy"), and for each of their groups and people. Changes map the same names to {"version",
 * "value"}; a removal has no value. The newest change of each entry wins, so a node with an old file cannot undo what
 * it has not touched.
 *
 * Version 0.9.0 knows neither the proxy nor a grant with a scope. These travel under the key "level_10", which it
 * ignores. So it takes such a change for a removal, keeps no plain role in place of the grant, and passes the change
 * on.
 *
 * The caller frees each *ret, also after an error. */
#ifndef CHRONOS_NODE_TRUST_SIGN_IN_ENTRIES_H
#define CHRONOS_NODE_TRUST_SIGN_IN_ENTRIES_H

#include "lib/base/json.h"
#include "node/config/config.h"

/* `text`: of config_write_sign_in or sign_in_entries_share; may be empty. */
must_use enum status sign_in_entries_read(struct bytes text, cJSON **ret, struct error *err);
must_use enum status sign_in_entries_of(const struct config *config, cJSON **ret, struct error *err);
/* Copies the entries of `other`, which replace those with the same name. */
must_use enum status sign_in_entries_add(cJSON *entries, const cJSON *other, struct error *err);
void sign_in_entries_write(const cJSON *entries, struct buffer *out); /* for config_read_sign_in */
/* Appends the entries for other nodes; nothing if nobody may sign in. */
must_use enum status sign_in_entries_share(const cJSON *entries, struct buffer *out, struct error *err);
must_use enum status sign_in_entries_change(cJSON *entries, const cJSON *changes, struct error *err);

/* Adds what differs between two sets of entries. `only_known`: only to entries that have a change already. */
must_use enum status sign_in_changes_record(cJSON *changes, const cJSON *before, const cJSON *after, int64_t now_ms,
                                            bool only_known, struct error *err);
/* Adds the identity provider to the changes if `entries` has a grant with a scope. Version 0.9.0 drops a provider
 * without plain roles from the whole settings that it stores and publishes. */
must_use enum status sign_in_changes_keep_provider(cJSON *changes, const cJSON *entries, struct error *err);
must_use enum status sign_in_changes_merge(cJSON *changes, const cJSON *other, bool *ret_has_news, struct error *err);

/* Adds a text for each entry to the object `rights`, such as "editor". It has no password hash and no secret. */
must_use enum status sign_in_list_rights(const struct config *config, cJSON *rights, struct error *err);

#endif
