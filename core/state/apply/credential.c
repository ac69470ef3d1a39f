/* The token or session of a command must be valid at the command's place in the log. The node that took the request may
 * not have applied its revocation yet. */
#include <stdio.h>
#include <string.h>

#include "lib/base/encoding.h"
#include "state/apply/apply_internal.h"

enum { DIGEST_TEXT_SIZE = 2 * COMMAND_DIGEST_SIZE + 1 };

/* The document of a token ends with its digest until it is revoked. */
static bool has_digest(struct bytes document, const char *digest)
{
    char end[DIGEST_TEXT_SIZE + sizeof "\"digest\":\"\"}"];
    const size_t size = (size_t)snprintf(end, sizeof end, "\"digest\":\"%s\"}", digest);
    return document.size >= size && memcmp((const char *)document.data + document.size - size, end, size) == 0;
}

/* After a renewal with an overlap, the old digest stands directly before the new one. As for each token, only the node
 * that takes a request checks the end. */
static bool has_overlap_digest(struct bytes document, const char *digest)
{
    char fields[DIGEST_TEXT_SIZE + sizeof "\"overlap_digest\":\"\",\"digest\":\""];
    const size_t size = (size_t)snprintf(fields, sizeof fields, "\"overlap_digest\":\"%s\",\"digest\":\"", digest);
    const size_t from_end = size + strlen(digest) + strlen("\"}");
    return document.size >= from_end &&
           memcmp((const char *)document.data + document.size - from_end, fields, size) == 0;
}

enum status check_credential(struct apply *a)
{
    const struct command_credential *credential = &a->origin.credential;
    const bool is_token = credential->kind == CREDENTIAL_TOKEN;
    char digest[DIGEST_TEXT_SIZE];
    struct resource_row resource;
    if (credential->kind == CREDENTIAL_NONE || !has_rule(a, RULE_TEAMS))
        return STATUS_OK;
    if (is_token && a->origin.principal[0] == '\0')
        return apply_malformed(a);
    hex_format(credential->digest, COMMAND_DIGEST_SIZE, digest);
    const struct row_key *key = is_token ? KEY(&resources_table, RESOURCE_TOKEN, a->origin.principal)
                                         : KEY(&resources_table, RESOURCE_SESSION, digest);
    enum status status = apply_get(a, key, &resource);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, STATUS_UNAUTHENTICATED) : status;
    if (has_rule(a, RULE_TOKEN_RENEWAL) && has_overlap_digest(resource.document, digest))
        return STATUS_OK;
    return !is_token || has_digest(resource.document, digest) ? STATUS_OK : apply_refuse(a, STATUS_UNAUTHENTICATED);
}
