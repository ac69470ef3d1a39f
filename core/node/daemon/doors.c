#include "node/daemon/doors.h"

#include <string.h>
#include <unistd.h>

#include "lib/auth/owner_token.h"
#include "lib/base/address.h"
#include "lib/base/logging.h"
#include "lib/base/process/socket_owner.h"
#include "node/daemon/node_internal.h"

enum status doors_check_cluster_port(const struct config *config, bool is_new, struct error *err)
{
    if (!is_new || !config_raft_bypasses_tokens(config))
        return STATUS_OK;
    return error_set(err, STATUS_INVALID,
                     "cluster.raft.address %s has no TLS, so everybody who reaches it could join and run commands "
                     "without a token; remove it and add nodes with `chronosctl node token create`, or set "
                     "cluster.raft.tls, or set security.trusted_network: true",
                     config->cluster_raft.address);
}

/* Returns the address at which a client on this machine reaches the listener. */
static struct in6_addr local_address_of(const struct sockaddr_storage *listener)
{
    struct in6_addr address = {.s6_addr = {[10] = 0xff, [11] = 0xff, [12] = IN_LOOPBACKNET, [15] = 1}};
    const struct sockaddr_in6 *v6 = (const void *)listener;
    const struct sockaddr_in *v4 = (const void *)listener;
    if (listener->ss_family == AF_INET6 && !IN6_IS_ADDR_UNSPECIFIED(&v6->sin6_addr))
        address = v6->sin6_addr;
    else if (listener->ss_family == AF_INET && v4->sin_addr.s_addr != INADDR_ANY)
        address.s6_addr32[3] = v4->sin_addr.s_addr;
    return address;
}

void doors_offer_token(struct node *node, int port)
{
    struct address address;
    if (!config_trusts_only_owner(node->config) || address_split(node->config->server.http_address, &address) != NULL)
        return;

    struct sockaddr_storage listener;
    address.port = (uint16_t)port;
    address_to_sockaddr(&address, &listener);
    if (owner_token_user() == geteuid() && socket_listener_is_own(&listener))
        return;

    char token[TOKEN_TEXT_SIZE];
    struct error err;
    const struct in6_addr local = local_address_of(&listener);
    token_generate(token);
    enum status status = api_set_owner_token(node->api, token, &err);
    if (status == STATUS_OK)
        status = owner_token_write(&local, address.port, token, &node->owner_token, &err);
    explicit_bzero(token, sizeof token);

    if (status == STATUS_OK)
        LOG_INFO("this node cannot recognize your user, so chronosctl uses a private token",
                 LOG_STRING("token_file", node->owner_token.path));
    else
        LOG_WARN("this node cannot recognize your user, and has no token file for chronosctl", LOG_ERROR_FIELD(&err),
                 LOG_HINT("delete that directory, and start the node again"));
}
