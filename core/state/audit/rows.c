#include "state/audit/rows.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include <openssl/evp.h>

#include "lib/base/encoding.h"
#include "state/rows/record_internal.h"
#include "state/tables.h"

enum { HASH_SIZE = 32, AUDIT_FIELD_END = 1 };

void audit_row_encode(const struct audit_row *row, struct buffer *out)
{
    uint8_t end[8];
    put_u8(out, ROW_FORMAT_TAGGED);
    put_i64(out, row->stamp_ms);
    put_blob(out, row->json.data, row->json.size);
    size_t begin = fields_begin(out);
    store_le64(end, row->end);
    put_field(out, AUDIT_FIELD_END, (struct bytes){end, sizeof end});
    fields_end(out, begin);
}

enum status audit_row_decode(uint64_t id, struct bytes bytes, struct audit_row *ret, struct error *err)
{
    char begin[40] = "{\"id\":";
    struct reader r = reader_of(bytes.data, bytes.size), fields;
    struct bytes value;
    enum status status = row_open_tagged(&r, "audit", &fields, err);
    if (status)
        return status;
    struct audit_row row = {.stamp_ms = take_i64(&r)};
    row.json = take_blob(&r);
    size_t size = strlen(begin);
    size += decimal_format(id, begin + size);
    begin[size++] = ',';
    for (uint16_t tag = 0; next_field(&fields, &tag, &value);)
        if (tag == AUDIT_FIELD_END && value.size == 8)
            row.end = load_le64(value.data);
    r.failed = r.failed || fields.failed || row.json.size < size || memcmp(row.json.data, begin, size) != 0;
    status = row_close(&r, "audit", err);
    if (!status)
        *ret = row;
    return status;
}

static EVP_MD *sha256;

static void find_sha256(void)
{
    sha256 = EVP_MD_fetch(NULL, "SHA256", NULL); /* stays until the process ends */
}

/* EVP_sha256() is searched again for each row. NULL: OpenSSL refuses. */
static const EVP_MD *get_sha256(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, find_sha256); /* fails only for a bad control block */
    return sha256;
}

enum status audit_hash(struct bytes json, char out[AUDIT_HASH_TEXT_SIZE], struct error *err)
{
    uint8_t hash[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    const EVP_MD *function = get_sha256();
    if (function == NULL || EVP_Digest(json.data, json.size, hash, &size, function, NULL) != 1 || size != HASH_SIZE)
        return error_set(err, STATUS_NO_MEMORY, "the SHA-256 of a row of audit cannot be computed: OpenSSL failed");
    hex_format(hash, HASH_SIZE, out);
    return STATUS_OK;
}

bool audit_follows(struct bytes json, const char hash[AUDIT_HASH_TEXT_SIZE])
{
    char end[AUDIT_HASH_TEXT_SIZE + 16];
    size_t size = (size_t)snprintf(end, sizeof end, "\"previous\":\"%s\"}", hash);
    return json.size >= size && memcmp((const char *)json.data + json.size - size, end, size) == 0;
}

/* The members before `before` are texts, numbers or one object of texts. A quote inside a text is escaped, so the first
 * match is the member itself. */
struct bytes audit_member(struct bytes json, const char *name)
{
    char key[24];
    const char *end = (const char *)json.data + json.size;
    size_t size = (size_t)snprintf(key, sizeof key, ",\"%s\":", name);
    const char *at = memmem(json.data, json.size, key, size);
    if (at == NULL)
        return (struct bytes){"", 0};
    const char *begin = at += size;
    bool in_text = false;
    for (; at < end; at++) {
        if (*at == '"')
            in_text = !in_text;
        else if (in_text && *at == '\\')
            at++;
        else if (!in_text && *at == '}')
            return (struct bytes){begin, (size_t)(at - begin) + (*begin == '{')};
        else if (!in_text && *at == ',' && *begin != '{')
            return (struct bytes){begin, (size_t)(at - begin)};
    }
    return (struct bytes){"", 0};
}

static void audit_row_write(const void *row, struct buffer *out)
{
    audit_row_encode(row, out);
}

static enum status audit_row_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    return audit_row_decode(key_number(key, 0), bytes, ret, err);
}

/* --- tables --- */

/* Key: number of the row. */
const struct row_table audit_table = {
    .name = "audit",
    .store = STATE_AUDIT,
    .key = {KEY_U64},
    ROW_CODEC(struct audit_row, audit_row),
    .limit = {LIMIT_AGE | LIMIT_BYTES | LIMIT_COUNT, "SWEEP has the age; AUDIT_BYTES_MAX and AUDIT_ROWS_MAX", NULL},
};
