/* Versions as entity tags. Any thread. */
#ifndef CHRONOS_NODE_API_REQUEST_ETAG_H
#define CHRONOS_NODE_API_REQUEST_ETAG_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

/* True if a list of entity tags ("\"3\", W/\"4\"" or "*") contains this version. `weak`: weak tags count too
 * (If-None-Match). MALFORMED if it is not such a list. */
must_use enum status etag_matches(struct bytes list, bool weak, uint32_t version, bool *ret, struct error *err);

/* "ETag: \"3\"\r\n" */
enum { ETAG_HEADER_SIZE = 32 };
void etag_header(uint32_t version, char out[ETAG_HEADER_SIZE]);

#endif
