/* The text of a node token: "chronosnode1_", and its fields with a CRC-32C in base64url. Pure functions. */
#ifndef CHRONOS_NODE_TRUST_TOKEN_H
#define CHRONOS_NODE_TRUST_TOKEN_H

#include "node/trust/roster.h"

#define NODE_TOKEN_ID_PREFIX "join_"
enum { NODE_TOKEN_SECRET_SIZE = 24, NODE_TOKEN_CONTACTS_MAX = 3, NODE_TOKEN_TEXT_SIZE = 1024 };

/* A member that the new node can ask. Its key proves the cluster's identity. */
struct contact_node {
    char address[NODE_ADDRESS_MAX + 1];
    uint8_t key[TLS_KEY_SIZE];
};

struct node_token {
    uint8_t secret[NODE_TOKEN_SECRET_SIZE];
    uint32_t roster_version; /* the first that has the token; a member with an older roster cannot judge it */
    uint32_t contact_count;
    struct contact_node contacts[NODE_TOKEN_CONTACTS_MAX];
};

must_use enum status node_token_format(const struct node_token *token, char out[NODE_TOKEN_TEXT_SIZE],
                                       struct error *err);
/* Ignores white space around the word. INVALID never quotes it. After OK there is at least one contact. */
must_use enum status node_token_parse(const char *text, struct node_token *ret, struct error *err);

#endif
