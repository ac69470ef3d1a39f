/* Renews an API token: it gets a new secret and a new end, and keeps everything else. */
#ifndef CHRONOS_NODE_API_ACCESS_TOKEN_RENEWAL_H
#define CHRONOS_NODE_API_ACCESS_TOKEN_RENEWAL_H

#include "node/api/resources/resource.h"

/* Writes the document of the renewed token to edit->written. `digest`: of the new secret, as text. CONFLICT or
 * NOT_FOUND with a message: the token cannot be renewed. */
must_use enum status token_write_renewed(struct resource_edit *edit, const struct resource_row *present,
                                         const char *digest, struct error *err);

#endif
