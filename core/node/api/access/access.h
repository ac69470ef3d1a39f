/* Tokens and sessions, for the steps of every request. Loop thread. */
#ifndef CHRONOS_NODE_API_ACCESS_ACCESS_H
#define CHRONOS_NODE_API_ACCESS_ACCESS_H

#include "node/api/request/context.h"

must_use bool access_open(struct api *api); /* false: no memory */
void access_close(struct api *api);
void access_free(struct api *api);
void access_users_changed(struct api *api); /* api->users has another configuration */

/* Writes the last use of the caller's token to the state, at most once an hour. */
void token_note_use(struct api *api);
/* Writes the last use of the caller's session to the state, at most every SESSION_NOTE_MS. */
void session_note_use(struct api *api);
/* Ends the sessions that the configuration has stopped to accept. Call it after changes of either. */
void sessions_end_refused(struct api *api);

#endif
