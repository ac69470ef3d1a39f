/* Scans: reads that may touch many rows run on libuv's thread pool with their own view. */
#ifndef CHRONOS_NODE_API_REQUEST_SCAN_H
#define CHRONOS_NODE_API_REQUEST_SCAN_H

#include "node/api/request/operation.h"

/* `read` runs on a pool thread and writes the JSON answer into `out`, or returns an error. Scans always answer 200.
 * `data` is discarded on the loop afterwards. */
typedef enum status (*scan_read)(void *data, struct state_view *view, struct buffer *out, struct error *err);
void scan_start(struct api *api, const struct http_request *request, scan_read read, void *data,
                void (*discard)(void *data));
/* As scan_start. `finish` then runs on the loop and writes the answer into `out` from the text that `read` wrote. Use
 * it for data that only the loop may read, such as the scheduler's. */
typedef void (*scan_finish)(struct api *api, void *data, struct bytes read, struct buffer *out);
void scan_start_finish(struct api *api, const struct http_request *request, scan_read read, scan_finish finish,
                       void *data, void (*discard)(void *data));

/* The same for a `finish` whose work grows with the answer (node/api/request/scan_slices.c). False: its slice is over,
 * and it goes on in a later turn. */
typedef bool (*scan_slice)(struct api *api, void *data, struct bytes read, struct buffer *out, struct turn_slice slice);
void scan_start_slices(struct api *api, const struct http_request *request, scan_read read, scan_slice finish,
                       void *data, void (*discard)(void *data));

/* As scan_start, for an operation that goes on afterwards: `read` gets its data, and `done` runs on the loop. */
typedef void (*scan_done)(struct operation *operation, enum status status, const struct error *err);
void scan_for(struct operation *operation, scan_read read, scan_done done);

/* For work that answers no request by itself: `read` writes into its data. `done` runs once on the loop, also if `read`
 * could not run. False: too many scans wait, or the API is closed; neither is called. */
must_use bool scan_quietly(struct api *api, scan_read read, void *data, void (*done)(void *data));

#endif
