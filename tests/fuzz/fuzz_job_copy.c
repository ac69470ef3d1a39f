/* Any bytes as the copy of a job, which a host gets from a node, and as the record that the host keeps for it. */
#include <stdlib.h>

#include "agent/autonomous/copies_internal.h"
#include "check.h"
#include "lib/base/codec.h"
#include "lib/base/logging.h"

static bool is_paused(void *arg)
{
    (void)arg;
    return false;
}

/* The keeper decides the first due time of each copy that it takes. */
static void read_copy(struct bytes input)
{
    struct copy *copy = copy_new(&(struct id){{1}});
    struct copies copies = {.host = {.is_paused = is_paused}, .details = -1};
    struct job_copy decoded;
    struct buffer again;
    struct error err;
    CHECK(copy != NULL);
    if (copy_set_job(copy, 1, input, &err) == STATUS_OK) {
        buffer_init(&again, JOB_COPY_MAX);
        job_copy_encode(copy->job, &again);
        CHECK(job_copy_decode(buffer_bytes(&again), &decoded, &err) == STATUS_OK);
        buffer_deinit(&again);
        copy_begin(&copies, copy, copy->job->start_after_ms);
        timetable_compile(&copies, copy);
    }
    if (copy->next_ms != INT64_MAX) {
        copies.now_ms = copy->next_ms + 60 * 1000;
        decide_copy(&copies, copy);
        CHECK(copy->mark_ms > copy->job->start_after_ms && copy->run_count + copy->result_count > 0);
    }
    copy_free(copy);
    zone_table_free(copies.zones);
}

static void read_record(struct bytes input)
{
    struct copy *copy = copy_new(&(struct id){{1}});
    struct buffer half;
    struct error err;
    CHECK(copy != NULL);
    buffer_init(&half, RECORD_SIZE);
    put_u32(&half, (uint32_t)input.size);
    put_u32(&half, crc32c(0, input.data, input.size));
    buffer_append(&half, input.data, input.size);
    if (record_decode(buffer_bytes(&half), copy, &err) == STATUS_OK) {
        buffer_clear(&half);
        record_encode(copy, 7, &half);
        CHECK(!half.failed && record_sequence(buffer_bytes(&half)) == 7);
    }
    buffer_deinit(&half);
    copy_free(copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    log_set_lowest(LOG_LEVEL_ERROR);
    read_copy((struct bytes){data, size});
    read_record((struct bytes){data, size});
    return 0;
}
