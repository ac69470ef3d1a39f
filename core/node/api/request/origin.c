/* Names the client of a request, for commands, the audit log and the log of the node. */
#include "node/api/request/origin.h"

#include <arpa/inet.h>
#include <string.h>

#include "lib/auth/grants.h"
#include "state/audit/grant.h"

/* "192.0.2.1"; each change needs it, and inet_ntop takes longer. */
static void write_ipv4(const uint8_t address[4], char *out)
{
    for (int i = 0; i < 4; i++) {
        out += decimal_format(address[i], out);
        *out++ = i < 3 ? '.' : '\0';
    }
}

void request_origin(const struct api *api, const struct http_request *request, struct command_origin *ret)
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff}; /* prefix of an IPv4 address in IPv6 form */
    memcpy(ret->principal, api->caller.name, sizeof api->caller.name);
    memcpy(ret->request, request->request_id, strlen(request->request_id));
    if (request->peer == NULL)
        memcpy(ret->address, "unix", sizeof "unix");
    else if (memcmp(request->peer, mapped, sizeof mapped) == 0)
        write_ipv4(request->peer + sizeof mapped, ret->address);
    else
        (void)inet_ntop(AF_INET6, request->peer, ret->address, sizeof ret->address);
}

void origin_sign(const struct operation *operation, struct buffer *command)
{
    if (command->failed)
        return;
    if (command_format_of(buffer_bytes(command)) == COMMAND_FORMAT)
        command_raise(command, &operation->origin);
    else
        command_sign(command, &operation->origin);

    const struct caller *caller = &operation->caller;
    const bool names_grant = operation->origin.audit.action.size > 0 && caller_has_grant(caller);
    if (!names_grant || cluster_feature_level(operation->api->config.cluster) < LEVEL_GRANTS)
        return;

    char grant[GRANT_NAME_SIZE];
    grant_name(caller->role, &caller->scope, grant);
    command_add_field(command, COMMAND_FIELD_GRANT, (struct bytes){grant, strlen(grant)});
}
