/* Sends the items of a file, for job apply, job diff and job import. So all of them accept the same files. */
#ifndef CHRONOS_CTL_MANIFEST_SEND_H
#define CHRONOS_CTL_MANIFEST_SEND_H

#include "ctl/client/invocation.h"
#include "ctl/manifest/manifest.h"

/* Sorts the items again, now with the dependencies of the server's jobs that are in no file. Returns an exit code. */
int manifest_sort_for_server(struct invocation *invocation, struct manifest *manifest);

struct item_request {
    const struct manifest *manifest;
    const struct manifest_item *item;
    struct request request; /* without body and query */
    /* The server validates the item without what the items before it would create or change. */
    bool dry_run;
    bool is_restored; /* the job may have times that have passed; a disabled one always may */
};

/* As client_call. *ret_is_cut (may be NULL): the dry run lacked references, so the item differs from the server's. */
must_use enum status manifest_send(struct invocation *invocation, const struct item_request *what, struct response *ret,
                                   bool *ret_is_cut, struct error *err);
/* As rest_json. */
int manifest_send_json(struct invocation *invocation, const struct item_request *what, cJSON **ret, char ret_etag[128],
                       bool *ret_is_cut);
/* True: `item` needs a refused item, and that was reported. The server would only say that there is no such item. */
bool manifest_leave_out(const struct manifest *manifest, struct manifest_item *item);

#endif
