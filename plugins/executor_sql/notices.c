/* Turns the server's WARNINGs into one text. Users accept a hash of that text, so its wording must not change. */
#include "notices.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

enum { NAME_LETTERS = 7, ALPHABET_SIZE = 26, UTF8_TAG_MASK = 0xC0, UTF8_CONTINUATION = 0x80 };

static bool has_field(const PGresult *notice, int field, const char *wanted)
{
    const char *value = PQresultErrorField(notice, field);

    return value != NULL && strcmp(value, wanted) == 0;
}

/* FNV-1a, without the digits. */
static uint32_t hash_text(const char *text)
{
    const uint32_t basis = UINT32_C(2166136261);
    const uint32_t prime = UINT32_C(16777619);
    uint32_t hash = basis;

    for (; *text != '\0'; text++) {
        if (*text < '0' || *text > '9') {
            hash = (hash ^ (uint8_t)*text) * prime;
        }
    }
    return hash;
}

/* Keeps the first line of the text, as far as whole characters fit. */
static void keep_first(struct notices *notices, const char *text)
{
    size_t size = strcspn(text, "\n");

    if (size > NOTICES_QUOTED_MAX) {
        size = NOTICES_QUOTED_MAX;
        while (size > 0 && ((uint8_t)text[size] & UTF8_TAG_MASK) == UTF8_CONTINUATION) {
            size--;
        }
    }
    memcpy(notices->first, text, size);
    notices->first[size] = '\0';
}

void notices_take(struct notices *notices, const PGresult *notice)
{
    /* A needless COMMIT at the end of the job's text gets this warning, although all work is committed. */
    static const char no_transaction[] = "25P01";
    const char *text = PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);
    const bool is_warning = has_field(notice, PG_DIAG_SEVERITY_NONLOCALIZED, "WARNING");

    if (text == NULL || !is_warning || has_field(notice, PG_DIAG_SQLSTATE, no_transaction)) {
        return;
    }

    const uint32_t hash = hash_text(text);
    for (size_t i = 0; i < notices->count && i < NOTICES_DISTINCT_MAX; i++) {
        if (notices->hashes[i] == hash) {
            return;
        }
    }

    if (notices->count == 0) {
        keep_first(notices, text);
    }
    if (notices->count < NOTICES_DISTINCT_MAX) {
        notices->hashes[notices->count] = hash;
    }
    notices->count++;
    notices->sum += hash;
}

void notices_describe(const struct notices *notices, char ret[NOTICES_TEXT_SIZE])
{
    ret[0] = '\0';
    if (notices->count == 1) {
        (void)snprintf(ret, NOTICES_TEXT_SIZE, "the server sent a WARNING: %s", notices->first);
    }
    if (notices->count <= 1) {
        return;
    }

    /* The id of a warning ignores digits, so the checksum has only letters. */
    char checksum[NAME_LETTERS + 1] = "";
    uint32_t rest = notices->sum;
    for (size_t i = 0; i < NAME_LETTERS; i++) {
        checksum[i] = (char)('a' + rest % ALPHABET_SIZE);
        rest /= ALPHABET_SIZE;
    }
    (void)snprintf(ret, NOTICES_TEXT_SIZE, "the server sent a WARNING: %s; the output has %u more (checksum %s)",
                   notices->first, (unsigned)(notices->count - 1), checksum);
}
