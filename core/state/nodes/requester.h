/* The client that asks for the removal of a node. The leader writes the audit entry together with DRAIN, so a removal
 * has that entry even if the client's node is removed, crashes or gets no response. Pure functions. */
#ifndef CHRONOS_STATE_NODES_REQUESTER_H
#define CHRONOS_STATE_NODES_REQUESTER_H

#include "lib/base/codec.h"
#include "state/command.h"

/* An older leader refuses a request that names its client. */
enum { LEVEL_REQUESTER = 10 };

struct requester {
    char node[NODE_TEXT_SIZE];           /* that took the request; "": there is no requester */
    char principal[PRINCIPAL_TEXT_SIZE]; /* this and the next two: as in struct command_origin */
    char address[COMMAND_ADDRESS_MAX + 1];
    char request[COMMAND_REQUEST_MAX + 1];
};

void put_requester(struct buffer *out, const struct requester *requester);
struct requester take_requester(struct reader *r);

/* Adds the audit entry `node.remove` for the node `removed` to a command without an origin, if there is a requester. */
void requester_sign_removal(const struct requester *requester, const char *removed, struct buffer *command);

#endif
