/* The operand of `join`, as people give it. */
#ifndef CHRONOS_AGENT_JOIN_TOKEN_H
#define CHRONOS_AGENT_JOIN_TOKEN_H

#include "exec/agent_protocol/token.h"

/* Finds the token in a text: it may have quotes around it, line breaks in it, or be the whole line that chronosctl
 * prints. Messages never quote the text. */
must_use enum status join_token_find(struct bytes text, struct protocol_token *ret, struct error *err);
/* `operand`: such a text, the path of a file with it, or "-" for standard input. */
must_use enum status join_token_read(const char *operand, struct protocol_token *ret, struct error *err);

#endif
