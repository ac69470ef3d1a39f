#include "jobs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/limits.h"
#include "stores.h"

struct id job_id(uint64_t n)
{
    struct id id = {{0x10}};
    for (int i = 0; i < 8; i++)
        id.bytes[15 - i] = (uint8_t)(n >> (8 * i));
    return id;
}

void job_command(uint64_t n, uint32_t document_bytes, struct buffer *out)
{
    struct job_put put = {.id = job_id(n)};
    char *document = malloc(document_bytes + 32);
    assert_non_null(document);
    int size = snprintf(document, document_bytes + 32, "{\"name\":\"%0*u\"}", (int)document_bytes, 7U);
    put.spec = (struct job_spec){.enabled = true,
                                 .catchup_limit = 1,
                                 .executor = "shell",
                                 .timezone = "UTC",
                                 .retry = {.max_attempts = 1},
                                 .schedule_count = 1,
                                 .schedules = {"@manually"}};
    (void)snprintf(put.spec.name, sizeof put.spec.name, "job%llu", (unsigned long long)n);
    put.document = (struct bytes){document, (size_t)size};
    buffer_init(out, ENTRY_SIZE_MAX);
    job_put_encode(&put, out);
    assert_int_equal(out->failed, STATUS_OK);
    free(document);
}
