/* Any bytes as the output of a run: the scan stays within them, and another warning only takes lines away. */
#include "check.h"
#include "exec/attempt/script_hints.h"

enum { CAPTURED_BYTES = 24 * 1024, TAIL_BYTES = 512, LONG_OUTPUT_BYTES = 40 * 1024 };

static void check_output(struct capture *capture)
{
    const struct error_lines all = script_find_error_lines(capture, WARNING_NONE);
    CHECK(all.beyond_kind == all.beyond_id);

    struct reported_warning hashes = {.kind = WARNING_NONE};
    script_hash_failure(capture, &hashes);
    CHECK(hashes.lines_hash != 0 && hashes.output_hash != 0);

    for (int kind = WARNING_MISSING_COMMAND; kind <= WARNING_ACCESS_DENIED; kind++) {
        const struct error_lines rest = script_find_error_lines(capture, (enum warning_kind)kind);
        CHECK(rest.beyond_kind == 0 || all.beyond_kind != 0);
        CHECK(rest.beyond_id == 0 || rest.beyond_kind != 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct capture_budget budget = {.limit_bytes = CAPTURED_BYTES};
    struct capture *capture = NULL;
    struct error err;
    CHECK(capture_new(&budget, CAPTURED_BYTES, TAIL_BYTES, &capture, &err) == STATUS_OK);

    /* Some inputs are repeated until the output has a gap between its ends. */
    const bool is_long = size > 16 && size % 8 == 0;
    for (size_t total = 0; total < (is_long ? LONG_OUTPUT_BYTES : size); total += size) {
        const enum status status = capture_append(capture, 0, 1, data, size);
        CHECK(status == STATUS_OK || status == STATUS_TOO_LARGE);
    }
    check_output(capture);

    capture_close(capture);
    check_output(capture);
    capture_unref(capture);
    return 0;
}
