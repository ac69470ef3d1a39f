/* The tables and the command of differences. */
#include "state/differences/rows.h"

#include <stdio.h>
#include <string.h>

#include "state/hosts/keys_internal.h"
#include "state/problems/problems.h"
#include "state/tables.h"

/* Tags are on disk: append only. */
static const struct member_field differing_fields[] = {STRING(1, differing_host, text),
                                                       STRING(2, differing_host, remedy)};

const struct row_table differences_table = {
    .name = "differences",
    .store = STATE_COPIES,
    .key = {KEY_KIND(211), KEY_U32, KEY_RANGE(1, 0, DIFFERENCE_KIND_COUNT - 1)},
    ROW_TEXT,
    .owns_bytes = true,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each sort of list of its host", &hosts_table},
    .needs = {&hosts_table, {0}, NULL},
};

const struct row_table differing_hosts_table = {
    .name = "differing_hosts",
    .store = STATE_COPIES,
    .key = {KEY_KIND(212), KEY_U64, KEY_U64, KEY_U32, KEY_U64},
    ROW_FIELDS(differing_host, differing_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "one for each item in the list of its host; its problem", &differences_table},
    .needs = {&hosts_table, {2}, NULL},
};

void difference_speak_for(struct problem *problem, const char *host, const struct differing_host *member)
{
    (void)snprintf(problem->failed.error, sizeof problem->failed.error, "%s: %s", host, member->text);
    memcpy(problem->remedy, member->remedy, sizeof problem->remedy);
}

enum status state_get_differences(struct state_view *view, uint32_t host, enum difference_kind kind, struct bytes *ret,
                                  struct error *err)
{
    return row_get_or_zeros(view, KEY(&differences_table, host, kind), ret, err);
}

uint64_t difference_hash(const struct difference *item)
{
    return hash64(hash64(item->kind, &item->job, sizeof item->job), item->file, strlen(item->file)) | UINT64_C(1) << 63;
}

void host_differences_begin(struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_DIFFERENCES);
}

void host_differences_add(struct buffer *out, uint32_t host, int64_t link, enum difference_kind kind, struct bytes list)
{
    put_u32(out, host);
    put_i64(out, link);
    put_u8(out, (uint8_t)kind);
    put_blob(out, list.data, list.size);
}

void host_differences_end(struct buffer *out)
{
    put_u32(out, 0);
    end_command(out);
}
