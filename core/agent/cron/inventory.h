/* Keeps the inventory of this host up to date. A child process looks at the files every INVENTORY_LOOK_MS, and reads
 * them only if one has changed, so that no slow disk or user database holds up the keeper. */
#ifndef CHRONOS_AGENT_CRON_INVENTORY_H
#define CHRONOS_AGENT_CRON_INVENTORY_H

#include <poll.h>
#include <sys/types.h>

#include "exec/agent_protocol/message.h"
#include "lib/crontab/scan.h"

enum { INVENTORY_LOOK_MS = 30 * 1000 };

struct keeper;

struct inventory {
    struct buffer bytes; /* lib/crontab/inventory.h; empty with `inventory: false` */
    uint8_t digest[PROTOCOL_DIGEST_SIZE];
    bool is_known; /* the first scan has ended */
    bool is_told;  /* the node of this link has the digest */
    uint64_t stamp;
    int64_t look_ms, read_ms; /* of the next look, and of the next one that reads also unchanged files */
    pid_t child;              /* 0: none, or reaped */
    int pipe;                 /* from the child; -1: none */
    int64_t deadline_ms;      /* of the child */
    struct buffer incoming;
};

void inventory_init(struct inventory *inventory);
void inventory_deinit(struct inventory *inventory);
/* Reads the files again at once. Call it after a change of a crontab or of the settings. */
void inventory_refresh(struct inventory *inventory);
/* The key for cron_table_digest. It follows from the host's private key. */
void inventory_key(const struct keeper *keeper, uint8_t out[CRON_KEY_SIZE]);

/* For the connection: a new link is up, and the node asks for a piece. */
void inventory_relink(struct inventory *inventory);
void inventory_answer(struct keeper *keeper, const struct protocol_piece *asked);

/* For the keeper's loop. inventory_work returns the time of its next work. */
int64_t inventory_work(struct keeper *keeper);
struct pollfd inventory_pollfd(const struct inventory *inventory);
void inventory_handle(struct keeper *keeper);
void inventory_reaped(struct inventory *inventory, pid_t pid);

#endif
