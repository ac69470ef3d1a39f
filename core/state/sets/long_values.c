/* Names and reads long values; see long_values.h. */
#include "state/sets/long_values.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include <openssl/evp.h>

#include "lib/base/encoding.h"
#include "state/command_decode.h"
#include "state/rows/record_internal.h"
#include "state/state_internal.h"

/* --- names --- */

bool long_value_of_text(uint64_t serial, struct bytes text, struct long_value *ret)
{
    uint8_t digest[EVP_MAX_MD_SIZE];
    if (EVP_Digest(text.data, text.size, digest, NULL, EVP_sha256(), NULL) != 1)
        return false;

    *ret = (struct long_value){.serial = serial, .size = (uint32_t)text.size};
    memcpy(ret->id.bytes, digest, ID_SIZE);
    return true;
}

void long_value_write_stub(const struct long_value *value, char ret[LONG_STUB_SIZE])
{
    char id[2 * ID_SIZE + 1] = "";
    hex_format(value->id.bytes, ID_SIZE, id);
    (void)snprintf(ret, LONG_STUB_SIZE, "(%" PRIu32 " bytes of %s, stored as %s)", value->size,
                   value->is_json ? "JSON" : "text", id);
}

bool long_value_parse_stub(uint64_t serial, const char *text, struct long_value *ret)
{
    const size_t size = text[0] == '(' ? strnlen(text, LONG_STUB_SIZE) : 0, id_size = (size_t)2 * ID_SIZE;
    if (size <= id_size || size == LONG_STUB_SIZE)
        return false;

    *ret = (struct long_value){
        .serial = serial, .size = (uint32_t)strtoul(text + 1, NULL, 10), .is_json = strstr(text, "JSON") != NULL};
    if (!hex_parse((struct bytes){text + size - 1 - id_size, id_size}, ret->id.bytes, ID_SIZE))
        return false;

    char stub[LONG_STUB_SIZE];
    long_value_write_stub(ret, stub);
    return strcmp(stub, text) == 0;
}

/* --- reading --- */

enum status state_count_stored_bytes(struct state_view *view, const struct long_value *value, uint32_t *ret,
                                     struct error *err)
{
    struct long_value_head head;
    TRY(row_get_or_zeros(view, KEY(&long_values_table, value->serial, &value->id), &head, err));
    *ret = (uint32_t)head.stored;
    return STATUS_OK;
}

enum status state_read_long_value(struct state_view *view, const struct long_value *value, uint32_t offset, size_t max,
                                  struct buffer *out, struct error *err)
{
    uint32_t stored = 0;
    TRY(state_count_stored_bytes(view, value, &stored, err));
    if (stored != value->size)
        return STATUS_NOT_FOUND;

    struct rows first = rows_backward(view, KEY(&long_pieces_table, value->serial, &value->id),
                                      KEY(&long_pieces_table, value->serial, &value->id, offset), err);
    TRY(rows_first_key(&first));

    const size_t end = max < stored - offset ? offset + max : stored;
    for (size_t at = key_number(&first.key, 2); at < end;) {
        struct bytes piece;
        TRY(row_get(view, KEY(&long_pieces_table, value->serial, &value->id, (uint32_t)at), &piece, err));

        const size_t skipped = offset > at ? offset - at : 0, wanted = piece.size < end - at ? piece.size : end - at;
        if (wanted > skipped)
            buffer_append(out, (const char *)piece.data + skipped, wanted - skipped);
        at += piece.size;
    }
    return out->failed ? error_set(err, out->failed, "no space for a value of %" PRIu32 " bytes", stored) : STATUS_OK;
}

/* --- the command --- */

void long_piece_encode(const struct long_value *value, struct bytes text, uint32_t offset, struct buffer *out)
{
    const size_t at = offset < text.size ? offset : text.size, left = text.size - at;
    put_tagged_header(out, COMMAND_LONG_VALUE);
    put_u64(out, value->serial);
    put_id(out, &value->id);
    put_u32(out, (uint32_t)at);
    put_blob(out, (const char *)text.data + at, left < LONG_PIECE_MAX ? left : LONG_PIECE_MAX);
    fields_end(out, fields_begin(out));
}

/* --- tables. Tags are on disk: append only --- */

static const struct member_field head_fields[] = {INT(1, long_value_head, stored), INT(2, long_value_head, references),
                                                  INT(3, long_value_head, expires_ms)};

const struct row_table long_values_table = {
    .name = "long_values",
    .store = STATE_COPIES,
    .key = {KEY_KIND(150), KEY_U64, KEY_ID},
    ROW_FIELDS(long_value_head, head_fields),
    .limit = {LIMIT_WORK, "the rounds that refer to it; then the next sweep after its expiry", NULL},
};

const struct row_table long_pieces_table = {
    .name = "long_pieces",
    .store = STATE_COPIES,
    .key = {KEY_KIND(151), KEY_U64, KEY_ID, KEY_U32},
    ROW_TEXT,
    .limit = {LIMIT_BYTES | LIMIT_OWNER, "LONG_VALUE_MAX for its value", &long_values_table},
    .needs = {&long_values_table, {0, 1}, NULL},
};

const struct row_table idle_values_table = {
    .name = "idle_values",
    .store = STATE_COPIES,
    .key = {KEY_KIND(152), KEY_U64, KEY_U64, KEY_ID},
    ROW_EMPTY,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "its value", &long_values_table},
    .needs = {&long_values_table, {1, 2}, NULL},
};
