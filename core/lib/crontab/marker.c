/* The markers of adopted lines, and the digest that leaves them out. */
#include <assert.h>
#include <stdio.h>

#include <openssl/evp.h>

#include "lib/crontab/crontab_internal.h"

#define OPENING "#chronos:"
enum { OPENING_SIZE = sizeof OPENING - 1, JOB_SIZE = CRON_MARKER_SIZE - OPENING_SIZE - 2, BLOCK_SIZE = 64 };

void cron_marker_format(const struct id *job, char out[CRON_MARKER_SIZE + 1])
{
    char text[ID_TEXT_SIZE];
    id_format("job_", job, text);
    (void)snprintf(out, CRON_MARKER_SIZE + 1, OPENING "%.*s: ", JOB_SIZE, text);
}

bool cron_marker_parse(struct bytes text, struct id *ret_job)
{
    const char *at = text.data;
    return text.size >= CRON_MARKER_SIZE && memcmp(at, OPENING, OPENING_SIZE) == 0 &&
           memcmp(at + CRON_MARKER_SIZE - 2, ": ", 2) == 0 && id_parse("job_", at + OPENING_SIZE, JOB_SIZE, ret_job);
}

bool cron_line_is_notice(struct bytes line)
{
    return line.size >= strlen(CRON_NOTICE) && line.size <= sizeof CRON_NOTICE &&
           memcmp(line.data, CRON_NOTICE "\n", line.size) == 0;
}

/* Begins the inner or the outer hash of RFC 2104. */
static bool begin(EVP_MD_CTX *hash, const uint8_t key[CRON_KEY_SIZE], uint8_t pad)
{
    uint8_t block[BLOCK_SIZE];
    for (size_t i = 0; i < sizeof block; i++)
        block[i] = pad ^ (i < CRON_KEY_SIZE ? key[i] : 0);
    return EVP_DigestInit_ex(hash, EVP_sha256(), NULL) == 1 && EVP_DigestUpdate(hash, block, sizeof block) == 1;
}

void cron_table_digest(struct bytes text, const uint8_t key[CRON_KEY_SIZE], uint8_t out[CRON_DIGEST_SIZE])
{
    uint8_t digest[32];
    struct id job;
    struct bytes line;
    EVP_MD_CTX *hash = EVP_MD_CTX_new();
    bool is_done = hash != NULL && begin(hash, key, 0x36);
    for (size_t at = 0; is_done && cron_next_line(text, &at, &line);) {
        if (cron_line_is_notice(line))
            continue;
        const size_t skipped = cron_marker_parse(line, &job) ? CRON_MARKER_SIZE : 0;
        is_done =
            EVP_DigestUpdate(hash, (const char *)line.data + skipped, line.size - skipped + (at <= text.size)) == 1;
    }
    is_done = is_done && EVP_DigestFinal_ex(hash, digest, NULL) == 1 && begin(hash, key, 0x5c) &&
              EVP_DigestUpdate(hash, digest, sizeof digest) == 1 && EVP_DigestFinal_ex(hash, digest, NULL) == 1;
    assert(is_done);
    EVP_MD_CTX_free(hash);
    memcpy(out, digest, CRON_DIGEST_SIZE);
}
