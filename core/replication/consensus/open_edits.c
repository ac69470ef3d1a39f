#include "replication/consensus/open_edits.h"

#include <string.h>

#include "lib/base/codec.h"
#include "state/command_decode.h"

/* All edits begin alike. False: the command is no edit, creates a job or accepts any version, or has an idempotency
 * key. */
static bool read_edit(struct bytes command, struct open_edit *ret)
{
    enum command_type type = command_type_of(command);
    bool is_edit = type == COMMAND_JOB_PUT || type == COMMAND_JOB_DELETE || type == COMMAND_JOB_ENABLE;
    if (!is_edit || !command_header_is_known(command) || command_is_idempotent(command))
        return false;
    struct reader r = command_body(command);
    take_raw(&r, ret->job.bytes, sizeof ret->job.bytes);
    ret->version = take_u32(&r);
    return ret->version != 0 && !r.failed;
}

static uint32_t place_of(const struct id *job)
{
    return (uint32_t)(hash64(0, job->bytes, sizeof job->bytes) % OPEN_EDITS_MAX);
}

void open_edits_note(struct open_edits *edits, struct bytes command, uint64_t index)
{
    struct open_edit edit = {.index = index};
    if (read_edit(command, &edit))
        edits->places[place_of(&edit.job)] = edit;
}

uint64_t open_edits_find(const struct open_edits *edits, struct bytes command, uint64_t applied)
{
    struct open_edit edit;
    if (!read_edit(command, &edit))
        return 0;
    const struct open_edit *open = &edits->places[place_of(&edit.job)];
    bool is_replaced = open->index > applied && id_compare(&open->job, &edit.job) == 0 && edit.version <= open->version;
    return is_replaced ? open->index : 0;
}

void open_edits_truncate(struct open_edits *edits, uint64_t from)
{
    for (uint32_t i = 0; i < OPEN_EDITS_MAX; i++)
        if (edits->places[i].index >= from)
            edits->places[i].index = 0;
}
