/* Gives a transfer its server and credentials, and reads those again when they may have changed. */
#ifndef EXECUTOR_KUBERNETES_LOGIN_H
#define EXECUTOR_KUBERNETES_LOGIN_H

#include "transfer.h"

/* Sets URL, proxy and TLS, and appends to transfer->headers, which is not empty. False: see transfer->why. */
bool login_apply(struct transfer *transfer, const char *path);
void login_doubt(struct client *client); /* the next transfer reads the files again */

#endif
