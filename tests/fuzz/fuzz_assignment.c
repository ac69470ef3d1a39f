/* Any bytes as an assignment, which a host gets from a node, and as an output stream, which a node gets from a host. */
#include "check.h"
#include "exec/attempt/capture.h"
#include "exec/attempt/output_stream.h"
#include "exec/attempt/variable_values.h"

enum { TEXT_MAX = 200 };

static void read_assignment(struct bytes input)
{
    struct run_assignment assignment;
    struct buffer again;
    struct error err;
    if (run_assignment_decode(input, &assignment, &err) != STATUS_OK)
        return;
    (void)variables_secrecy(&(struct variables){.rows = assignment.variables}, "A");
    buffer_init(&again, RUN_ASSIGNMENT_MAX);
    run_assignment_encode(&assignment, &again);
    CHECK(again.size <= input.size && run_assignment_decode(buffer_bytes(&again), &assignment, &err) == STATUS_OK);
    buffer_deinit(&again);
}

/* Returns the size of the text. */
static uint64_t read_stream(struct bytes input, size_t step)
{
    struct capture_budget budget = {.limit_bytes = TEXT_MAX / 2};
    struct output_stream_reader reader = {.left = 0};
    struct capture *capture = NULL;
    struct error err;
    enum status status = capture_new(&budget, TEXT_MAX, 8, &capture, &err);
    CHECK(status == STATUS_OK);
    for (size_t at = 0; status == STATUS_OK && at < input.size; at += step) {
        const struct bytes piece = {(const char *)input.data + at, input.size - at < step ? input.size - at : step};
        status = output_stream_read(&reader, piece, TEXT_MAX, capture, &err);
    }
    capture_close(capture);
    const uint64_t total = capture_total(capture);
    capture_unref(capture);
    CHECK(total <= TEXT_MAX && atomic_load(&budget.kept_bytes) == 0);
    return total;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes input = {data, size};
    read_assignment(input);
    CHECK(read_stream(input, 1) == read_stream(input, size));
    return 0;
}
