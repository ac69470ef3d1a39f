/* A request opens a connection of its own, on which libpq blocks for minutes if the network is down. So each request
 * gets a thread, and the run can end without it. The thread uses only its own data, and a plugin is never unloaded. */
#include "cancel_request.h"

#include <pthread.h>

enum { REASON_SIZE = 256 };

static void *send_request(void *request)
{
    char ignored[REASON_SIZE];

    (void)PQcancel(request, ignored, sizeof(ignored));
    PQfreeCancel(request);
    return NULL;
}

void cancel_request_send(PGconn *connection)
{
    PGcancel *request = PQgetCancel(connection);
    if (request == NULL)
        return;

    pthread_t thread; /* It inherits the blocked signals of the run's thread. */
    if (pthread_create(&thread, NULL, send_request, request) != 0) {
        (void)send_request(request);
        return;
    }
    (void)pthread_detach(thread);
}
