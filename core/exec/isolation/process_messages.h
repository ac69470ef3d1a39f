/* The messages that a plugin's process sends, and the runs that they are about. Any thread.
 *
 * A message is sent at once if the socket has buffer space. Otherwise a thread sends it later, so that only output()
 * ever waits: while PLUGIN_UNSENT_MAX bytes of its run are unsent. */
#ifndef CHRONOS_EXEC_ISOLATION_PROCESS_MESSAGES_H
#define CHRONOS_EXEC_ISOLATION_PROCESS_MESSAGES_H

#include "exec/isolation/wire.h"
#include "lib/base/map.h"
#include "lib/base/wake.h"

enum { PROCESS_MESSAGES_RECENT = 64 };

struct process_messages {
    int socket;
    struct wake wake; /* for all fields below */
    struct piece *head, **tail;
    struct buffer held; /* completions of the call that `holder` makes */
    pthread_t holder;
    bool is_holding;
    bool has_writer;
    struct map runs;
    struct {
        uint64_t token;
        char job[JOB_NAME_MAX + 1];
    } recent[PROCESS_MESSAGES_RECENT]; /* runs that have ended, for the log */
    uint32_t recent_next;
};

void process_messages_init(struct process_messages *link, int socket);
/* `frame` is complete. If the node has gone, the process ends. */
void process_messages_send(struct process_messages *link, const struct buffer *frame);
/* Until process_messages_send_held, completions by this thread wait, and then go with `frame`: the node wakes once for
 * both. */
void process_messages_hold(struct process_messages *link);
void process_messages_send_held(struct process_messages *link, const struct buffer *frame);
void process_messages_flush(struct process_messages *link); /* waits until everything is sent */

/* Call it before the plugin knows the run. False: out of memory. */
must_use bool process_messages_add_run(struct process_messages *link, const struct chronos_run *run);
void process_messages_drop_run(struct process_messages *link, uint64_t token); /* start() has refused it */
uint32_t process_messages_run_count(struct process_messages *link);

/* For struct plugin_sink; `arg` is the link. */
int32_t process_messages_complete(void *arg, uint64_t token, const struct chronos_result *result);
int32_t process_messages_output(void *arg, uint64_t token, int32_t stream, const void *data, uint64_t size);
void process_messages_defer(void *arg, uint64_t token, bool waits);
int32_t process_messages_commit(void *arg, uint64_t token, uint32_t version, struct bytes handle);
int32_t process_messages_waits(void *arg, uint64_t token, const char *why);
void process_messages_name_job(void *arg, uint64_t token, char *out, size_t out_size);

#endif
