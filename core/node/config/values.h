/* Shared by the setters of this module. Internal to this module. */
#ifndef CHRONOS_NODE_CONFIG_VALUES_H
#define CHRONOS_NODE_CONFIG_VALUES_H

#include <string.h>

#include "node/config/loader.h"

/* The member of struct config for a key. */
static inline void *value_member(struct config *config, const struct config_key *key)
{
    return (char *)config + key->offset;
}

/* The text of a scalar without control characters, at most CONFIG_TEXT_MAX bytes; NULL after a report. */
const char *value_text(struct loader *loader, const char *key, const struct tree *value);
/* Replaces an owned string; false after a report. */
bool value_take_string(struct loader *loader, char **member, const char *text);
/* The address in the form that sockets need ("0.0.0.0:8080" for ":8080"); the caller frees it. NULL after a report. */
char *value_address(struct loader *loader, const char *key, const struct tree *value, const char *text, uint32_t flags);
/* `; did you mean "x"?`, or "". */
struct suggestion {
    char text[KEY_PATH_SIZE];
};
struct suggestion suggest(const char *word, const char *const *known);

#endif
