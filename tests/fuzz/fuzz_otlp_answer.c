/* Any data as the answer of a collector. The message that is read lies within it. */
#include "check.h"
#include "exec/trace/otlp_answer.h"

static void check_answer(struct otlp_answer answer, const uint8_t *data, size_t size)
{
    const uint8_t *message = answer.message.data;
    CHECK(answer.message.size == 0 || (message >= data && message + answer.message.size <= data + size));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_answer(otlp_success_read((struct bytes){data, size}), data, size);
    check_answer(otlp_failure_read((struct bytes){data, size}), data, size);
    return 0;
}
