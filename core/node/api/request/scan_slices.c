/* Scans whose answer the loop completes in slices. */
#include <stdlib.h>

#include "node/api/request/answer.h"
#include "node/api/request/operation.h"
#include "node/api/request/scan.h"

struct sliced {
    scan_read read;
    scan_slice finish;
    void *data;
    void (*discard)(void *data);
    struct buffer text, out; /* of `read`, and of `finish` */
};

static void discard_sliced(void *data)
{
    struct sliced *sliced = data;
    sliced->discard(sliced->data);
    buffer_deinit(&sliced->text);
    buffer_deinit(&sliced->out);
    free(sliced);
}

static enum status read_text(void *data, struct state_view *view, struct buffer *unused, struct error *err)
{
    struct sliced *sliced = data;
    (void)unused; /* it ends with the scan */
    return sliced->read(sliced->data, view, &sliced->text, err);
}

static void go_on(struct operation *operation)
{
    struct sliced *sliced = operation->data;
    if (!sliced->finish(operation->api, sliced->data, buffer_bytes(&sliced->text), &sliced->out, turn_slice_begin())) {
        operation_yield(operation, go_on);
        return;
    }
    answer_json(operation->api, operation->token, 200, &sliced->out, NULL);
    operation_end(operation);
}

static void on_read(struct operation *operation, enum status status, const struct error *err)
{
    if (status == STATUS_OK)
        go_on(operation);
    else
        operation_refuse(operation, err);
}

void scan_start_slices(struct api *api, const struct http_request *request, scan_read read, scan_slice finish,
                       void *data, void (*discard)(void *data))
{
    struct sliced *sliced = malloc(sizeof *sliced);
    if (sliced == NULL) {
        discard(data);
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    *sliced = (struct sliced){.read = read, .finish = finish, .data = data, .discard = discard};
    buffer_init(&sliced->text, API_ANSWER_MAX);
    buffer_init(&sliced->out, API_ANSWER_MAX);
    struct operation *operation = operation_begin(api, request, NULL, sliced, discard_sliced);
    if (operation != NULL)
        scan_for(operation, read_text, on_read);
}
