/* The progress of a message: any text leaves a part open, and what was read is written so that it reads the same. */
#include <string.h>

#include "check.h"
#include "progress.h"

static struct progress read_text(const char *text)
{
    struct chronos_kv item = {{"progress", 8}, {text, strlen(text)}};
    struct chronos_run run = {.struct_size = sizeof run, .context = &item, .n_context = 1};
    struct progress progress;
    progress_of_run_init(&progress, &run, 100);
    return progress;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct chronos_result result = {.outcome = CHRONOS_OUTCOME_FAILED, .message = ""};
    char out[PROGRESS_MESSAGE_SIZE], *text = strndup((const char *)data, size);
    CHECK(text != NULL);
    struct progress first = read_text(text);
    CHECK(progress_has(&first, PART_OPEN));
    progress_report(&first, &result, out);
    struct progress second = read_text(result.message);
    CHECK(memcmp(first.parts, second.parts, sizeof first.parts) == 0);
    free(text);
    return 0;
}
