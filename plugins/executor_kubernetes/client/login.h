/* Gives a transfer its server and credentials. Reads the files again when they may have changed, and asks the
 * credential plugin before what it has issued expires. */
#ifndef EXECUTOR_KUBERNETES_LOGIN_H
#define EXECUTOR_KUBERNETES_LOGIN_H

#include "exec_plugin.h"
#include "line.h"
#include "transfer.h"

struct login {
    struct credentials files;      /* server NULL: none yet */
    int64_t files_until_ms;        /* then they are read again */
    bool is_misconfigured;         /* the last reading has found a fault, and not only missed a file */
    char trouble[CLIENT_WHY_SIZE]; /* of the last reading or of the plugin; "": none */

    struct exec_plugin plugin;
    struct credentials issued; /* by the plugin: token, certificate and key */
    unsigned generation;       /* of `issued` */
    int64_t expires_ms;        /* 0: nothing is issued */
    int64_t renews_ms;         /* the plugin does not run earlier */
    bool is_refused;           /* the API server has answered `issued` with 401 */
    unsigned failures;         /* of the plugin, and refusals, in a row */
    struct timer renewal;
    struct place waiting; /* transfers, for the plugin */
};

/* True: the transfer waits for the plugin, and then gets transfer_send(). */
bool login_holds(struct transfer *transfer);
/* Sets URL, proxy and TLS, and appends to transfer->headers, which is not empty. False: see transfer->why. */
bool login_apply(struct transfer *transfer);
void login_learn(const struct transfer *transfer); /* from one that has ended */
void login_deinit(struct login *login);

#endif
