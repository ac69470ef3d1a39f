#include "lib/crontab/entry.h"

#include <assert.h>

#include <openssl/evp.h>

#include "lib/crontab/crontab_internal.h"

const char *cron_kind_word(enum cron_kind kind)
{
    static const char *const words[CRON_KIND_COUNT] = {"crontab", "timer", "anacron", "script"};
    return words[kind];
}

const char *cron_flavour_word(enum cron_flavour flavour)
{
    static const char *const words[CRON_FLAVOUR_COUNT] = {NULL, "debian", "cronie"};
    return words[flavour];
}

void cron_put_text(struct buffer *out, const char *text)
{
    buffer_append(out, text, strlen(text) + 1);
}

const char *cron_take_text(struct reader *reader, size_t max)
{
    const uint8_t *text = reader->at;
    const uint8_t *end = reader->failed || text == reader->end ? NULL : memchr(text, 0, (size_t)(reader->end - text));
    if (end == NULL || (size_t)(end - text) > max || !utf8_valid(text, (size_t)(end - text), NULL)) {
        reader->failed = true;
        return "";
    }
    reader->at = end + 1;
    return (const char *)text;
}

void cron_append_utf8(struct buffer *out, const char *text, size_t size)
{
    for (size_t valid; !utf8_valid(text, size, &valid); text += valid + 1, size -= valid + 1) {
        buffer_append(out, text, valid);
        buffer_append_char(out, '?');
    }
    buffer_append(out, text, size);
}

void cron_hash(struct bytes bytes, uint8_t out[16])
{
    uint8_t digest[EVP_MAX_MD_SIZE];
    const int done = EVP_Digest(bytes.data, bytes.size, digest, NULL, EVP_sha256(), NULL);
    assert(done == 1);
    memcpy(out, digest, 16);
}

void cron_entry_encode(const struct cron_entry *entry, struct buffer *out)
{
    const char *const texts[] = {entry->written, entry->zone, entry->user, entry->command, entry->input};
    put_u8(out, (uint8_t)entry->kind);
    put_u8(out, (uint8_t)entry->flavour);
    put_u8(out, entry->vixie);
    put_u8(out, (uint8_t)entry->schedule_count);
    for (uint32_t i = 0; i < entry->schedule_count; i++)
        cron_put_text(out, entry->schedules[i]);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        cron_put_text(out, texts[i]);
    buffer_append(out, entry->environment.data, entry->environment.size);
}

bool cron_entry_decode(struct bytes bytes, struct cron_entry *ret)
{
    struct reader reader = reader_of(bytes.data, bytes.size);
    const uint8_t kind = take_u8(&reader), flavour = take_u8(&reader), vixie = take_u8(&reader);
    struct cron_entry entry = {.kind = kind, .flavour = flavour, .vixie = vixie, .schedule_count = take_u8(&reader)};
    if (bytes.size > CRON_ENTRY_SIZE_MAX || kind >= CRON_KIND_COUNT || flavour >= CRON_FLAVOUR_COUNT || vixie > 1 ||
        entry.schedule_count > JOB_SCHEDULES_MAX)
        return false;
    for (uint32_t i = 0; i < entry.schedule_count; i++)
        entry.schedules[i] = cron_take_text(&reader, JOB_SCHEDULE_TEXT_MAX);
    entry.written = cron_take_text(&reader, CRON_ENTRY_SIZE_MAX);
    entry.zone = cron_take_text(&reader, CRON_ZONE_MAX);
    entry.user = cron_take_text(&reader, CRON_USER_MAX);
    entry.command = cron_take_text(&reader, CRON_ENTRY_SIZE_MAX);
    entry.input = cron_take_text(&reader, CRON_ENTRY_SIZE_MAX);
    if (reader.failed)
        return false;
    entry.environment = (struct bytes){reader.at, (size_t)(reader.end - reader.at)};
    while (reader.at < reader.end)
        if (strchr(cron_take_text(&reader, CRON_ENTRY_SIZE_MAX), '=') == NULL)
            return false;
    *ret = entry;
    return true;
}

struct id cron_entry_id(struct bytes encoded)
{
    struct id id;
    cron_hash(encoded, id.bytes);
    id.bytes[15] |= id_is_zero(&id);
    return id;
}

struct schedule_options cron_entry_options(const struct cron_entry *entry)
{
    if (entry->kind == CRON_KIND_TIMER)
        return (struct schedule_options){.day_match = DAY_MATCH_ALL, .dst_gap = DST_GAP_SKIP, .allows_reboot = true};
    return (struct schedule_options){.day_match = entry->vixie ? DAY_MATCH_VIXIE : DAY_MATCH_ANY,
                                     .allows_reboot = true};
}

const char *cron_entry_next_variable(const struct cron_entry *entry, const char *previous)
{
    const char *first = entry->environment.data;
    const size_t at = previous != NULL ? (size_t)(previous - first) + strlen(previous) + 1 : 0;
    return at < entry->environment.size ? first + at : NULL;
}

const char *cron_entry_variable(const struct cron_entry *entry, const char *name)
{
    const size_t size = strlen(name);
    for (const char *one = NULL; (one = cron_entry_next_variable(entry, one)) != NULL;)
        if (strncmp(one, name, size) == 0 && one[size] == '=')
            return one + size + 1;
    return NULL;
}
