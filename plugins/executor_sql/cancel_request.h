/* Asks a server to cancel the running statement of a connection. */
#ifndef EXECUTOR_SQL_CANCEL_REQUEST_H
#define EXECUTOR_SQL_CANCEL_REQUEST_H

#include <libpq-fe.h>

/* Does not wait. A request has no response of its own: only the statement's result shows that it has arrived. */
void cancel_request_send(PGconn *connection);

#endif
