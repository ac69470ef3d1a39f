/* Finds the token for requests. */
#ifndef CHRONOS_CTL_CLIENT_TOKEN_FILE_H
#define CHRONOS_CTL_CLIENT_TOKEN_FILE_H

#include <sys/types.h>

#include "ctl/arguments/arguments.h"
#include "ctl/client/client.h"
#include "lib/base/buffer.h"

enum { TOKEN_FILE_MAX = 64 * 1024 };

/* Appends the token in `text`, without the white space around it. An error names `where` and never quotes the text. */
must_use enum status token_from_text(const char *where, struct bytes text, struct buffer *ret, struct error *err);

/* Appends the token in the file of --token-file, otherwise that of the variable CHRONOS_TOKEN, or nothing. INVALID and
 * the codes of file_read, with a message that never quotes a token. Warns of a file that other users can read. */
must_use enum status token_find(const struct arguments *arguments, struct buffer *ret, struct error *err);

/* The token that the package created at the first installation, for servers on this machine. Empty if there is none or
 * this user cannot read it. *ret_owner: the user that these servers run as. */
void token_of_installation(struct buffer *ret, uid_t *ret_owner);
/* Advice for a user whom a server refused with this response. NULL: no advice. */
const char *token_of_installation_hint(const struct response *response);

/* Creates a new file of mode 600 for a token, so that no existing one is overwritten. -1: the reason was reported. */
int token_file_create(const char *path);
/* Opens a file that holds only a secret of the token `name`, to overwrite it in place: it keeps its owner, mode and
 * mounts. -1: the reason was reported. */
struct client;
int token_file_reopen(struct client *client, const char *name, const char *path);
/* Writes the token and closes the file; NULL removes it. Returns an exit code. */
int token_file_finish(int fd, const char *path, const char *token);

#endif
