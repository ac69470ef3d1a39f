/* The file `identity`: who this host is, and how it finds and recognises its cluster. Lines of a name and a value. */
#ifndef CHRONOS_AGENT_IDENTITY_H
#define CHRONOS_AGENT_IDENTITY_H

#include "agent/machine.h"
#include "exec/agent_protocol/message.h"

enum { IDENTITY_SOCKET_SIZE = 108 };

struct identity {
    char name[PROTOCOL_NAME_SIZE];   /* "": the key is made, but no node has accepted it */
    uint8_t seed[PROTOCOL_KEY_SIZE]; /* secret */
    struct machine machine;          /* where the key was made */
    uint8_t machine_digest[PROTOCOL_DIGEST_SIZE];
    uint8_t pin[PROTOCOL_DIGEST_SIZE];
    char socket[IDENTITY_SOCKET_SIZE];       /* of the node on this machine; "": the agent dials addresses */
    char addresses[PROTOCOL_ADDRESSES_SIZE]; /* from the token */
    char learned[PROTOCOL_ADDRESSES_SIZE];   /* from the last node */
    char removed[PROTOCOL_REMOVED_SIZE];     /* names of nodes */
};

/* A new key for this machine; all else is empty. */
void identity_generate(struct identity *ret);
/* NOT_FOUND, CORRUPT, IO. */
must_use enum status identity_read(const char *path, struct identity *ret, struct error *err);
/* The same for an agent that is to run: also NOT_FOUND before the join, and FORBIDDEN on another machine. */
must_use enum status identity_load(const char *path, struct identity *ret, struct error *err);
must_use enum status identity_write(const char *path, const struct identity *identity, struct error *err);
/* Takes name, pin, addresses and removed nodes from a node's message. False: they were known. */
bool identity_learn(struct identity *identity, const struct protocol_welcome *welcome);

#endif
