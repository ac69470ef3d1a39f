/* The client's state, for the files of this folder alone. */
#ifndef EXECUTOR_KUBERNETES_INSIDE_H
#define EXECUTOR_KUBERNETES_INSIDE_H

#include <pthread.h>
#include <stdatomic.h>

#include <curl/curl.h>

#include "client.h"
#include "line.h"
#include "login.h"

struct request_lines {
    struct place urgent, ordinary; /* wait for their turn */
    struct place others;           /* have their turn, or pause */
    unsigned active_count;
    char trouble[CLIENT_WHY_SIZE]; /* why those that have their turn fail; "": they do not */
};

struct log_line {
    struct place waiting;
    unsigned active_count, active_max;
};

struct client {
    struct client_options options;
    char *kubeconfig, *context, *folder; /* the text of options.source */
    pthread_t thread;
    CURLM *multi;
    int wake_fd;
    atomic_bool is_woken, is_stopping;
    uint64_t random;

    struct timer *timers, *due; /* the newest first; those that timers_run() is about to call */
    int64_t next_due_ms;        /* no timer is due earlier */

    struct login login;
    int authority_fd;          /* a copy of the authority for libcurl before 7.77; -1: none */
    int64_t starting_until_ms; /* the server was away, and may still be starting */

    struct request_lines requests;
    struct log_line followed, fetched;
};

uint32_t client_random(struct client *client, uint32_t limit); /* below the limit; not for secrets */
void timers_run(struct client *client);                        /* those that are due */
void requests_stop_all(struct client *client);

#endif
