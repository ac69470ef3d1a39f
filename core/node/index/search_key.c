#include "node/index/search_key.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/json.h"
#include "lib/base/text/json_slice.h"
#include "node/job/masks.h"
#include "state/rows/members.h"

enum { FLAGS, TAGS, WORDS, NAME, LETTERS = 3, LETTERS_PER_WORD = 24 };
static_assert(RECORD_TAGS_MAX <= UINT8_MAX && JOB_NAME_MAX <= UINT8_MAX, "a byte has each number");

/* --- hashes --- */

enum hashed { HASHED_TAG, HASHED_EXECUTOR };

static uint32_t hash_of(enum hashed kind, struct bytes text)
{
    return (uint32_t)hash64(kind, text.data, text.size);
}

static uint32_t hash_of_tag(const char *key, const char *value)
{
    char text[JOB_TAG_KEY_MAX + 1 + JOB_TAG_VALUE_MAX + 1];
    int size = snprintf(text, sizeof text, "%s=%s", key, value); /* the limits of a tag */
    return hash_of(HASHED_TAG, (struct bytes){text, (size_t)size < sizeof text ? (size_t)size : sizeof text - 1});
}

static uint32_t lower(char c)
{
    return (uint8_t)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

static uint32_t hash_of_letters(const char *at)
{
    return ((lower(at[0]) << 16 | lower(at[1]) << 8 | lower(at[2])) * UINT32_C(2654435761)) >> 16;
}

/* --- making --- */

struct making {
    uint8_t *record;
    uint32_t tags[RECORD_TAGS_MAX];
    uint64_t words[RECORD_WORDS_MAX];
};

static void add_tag(struct making *making, uint32_t tag)
{
    if (making->record[TAGS] < RECORD_TAGS_MAX)
        making->tags[making->record[TAGS]++] = tag;
}

static void add_tags(struct making *making, struct bytes tags)
{
    cJSON *json = NULL;
    const cJSON *tag;
    struct error ignored; /* who reads the job reports it */
    if (tags.size <= sizeof "{}" - 1)
        return;
    if (json_parse(tags.data, tags.size, &json, &ignored) != STATUS_OK)
        making->record[FLAGS] |= RECORD_IS_UNKNOWN;
    cJSON_ArrayForEach(tag, json)
        if (cJSON_IsString(tag))
            add_tag(making, hash_of_tag(tag->string, tag->valuestring));
    cJSON_Delete(json);
}

static void add_letters(struct making *making, struct bytes text)
{
    const char *at = text.data;
    const uint32_t bits = 64U * making->record[WORDS];
    for (size_t i = 0; i + LETTERS <= text.size; i++) {
        uint32_t bit = hash_of_letters(at + i) % bits;
        making->words[bit / 64] |= UINT64_C(1) << bit % 64;
    }
}

/* The text of a description as JSON. With escapes, it may hold any letters. */
static void add_words(struct making *making, struct bytes name, struct bytes description, struct bytes command)
{
    struct bytes text = {(const char *)description.data + 1, description.size > 2 ? description.size - 2 : 0};
    uint8_t *count = &making->record[WORDS];
    *count = 1;
    if (command.size > 0)
        making->record[FLAGS] |= RECORD_HAS_COMMAND;
    if (text.size > 0)
        making->record[FLAGS] |= RECORD_IS_DESCRIBED;
    if (text.size > 0 && memchr(text.data, '\\', text.size) != NULL) {
        making->words[0] = UINT64_MAX;
        return;
    }
    while (*count < RECORD_WORDS_MAX && (size_t)*count * LETTERS_PER_WORD < name.size + text.size + command.size)
        *count = (uint8_t)(*count * 2);
    add_letters(making, name);
    add_letters(making, text);
    add_letters(making, command);
}

size_t search_key_make(const struct job_row *row, uint8_t out[RECORD_MAX])
{
    struct making making = {.record = out};
    struct bytes name = document_name(row->document);
    name.size = name.size < JOB_NAME_MAX ? name.size : JOB_NAME_MAX; /* the API refuses a longer one */
    memset(out, 0, RECORD_HEAD);
    out[FLAGS] = row->enabled ? RECORD_IS_ENABLED : 0;
    out[NAME] = (uint8_t)name.size;
    add_tag(&making, hash_of(HASHED_EXECUTOR, document_executor(row->document)));
    add_tags(&making, json_member_text(row->document, "tags"));
    add_words(&making, name, json_member_text(row->document, "description"), document_command(row->document));
    uint8_t *at = out + RECORD_HEAD;
    memcpy(at, making.tags, out[TAGS] * sizeof making.tags[0]);
    at += out[TAGS] * sizeof making.tags[0];
    memcpy(at, making.words, out[WORDS] * sizeof making.words[0]);
    at += out[WORDS] * sizeof making.words[0];
    memcpy(at, name.data, name.size);
    return search_key_size(out);
}

/* --- reading --- */

static const uint8_t *words_of(const uint8_t *record)
{
    return record + RECORD_HEAD + record[TAGS] * sizeof(uint32_t);
}

struct bytes search_key_name(const uint8_t *record)
{
    return (struct bytes){words_of(record) + record[WORDS] * sizeof(uint64_t), record[NAME]};
}

size_t search_key_size(const uint8_t *record)
{
    return RECORD_HEAD + record[TAGS] * sizeof(uint32_t) + record[WORDS] * sizeof(uint64_t) + record[NAME];
}

uint32_t search_key_tag(const uint8_t *record, uint32_t index)
{
    uint32_t tag;
    memcpy(&tag, record + RECORD_HEAD + index * sizeof tag, sizeof tag);
    return tag;
}

/* --- searching --- */

static void want_tag(struct job_search *search, uint32_t tag)
{
    if (search->tag_count < SEARCH_TAGS_MAX)
        search->tags[search->tag_count++] = tag;
}

void job_search_init(struct job_search *search, const struct job_filter *filter)
{
    const struct scope *scope = &filter->scope;
    const size_t size = strcspn(filter->words, "\"\\"); /* a stored command has escapes in place of these */
    *search = (struct job_search){.filter = filter, .prefix = filter->prefix};
    if (strlen(scope->name_prefix) > strlen(filter->prefix))
        search->prefix = scope->name_prefix;
    if (filter->executor[0] != '\0')
        want_tag(search, hash_of(HASHED_EXECUTOR, (struct bytes){filter->executor, strlen(filter->executor)}));
    for (uint32_t i = 0; i < filter->tag_count; i++)
        want_tag(search, hash_of_tag(filter->tags[i].key, filter->tags[i].value));
    for (const char *tag = NULL; (tag = texts_next((struct bytes){scope->tags, scope->tags_size}, tag)) != NULL;)
        want_tag(search, hash_of(HASHED_TAG, (struct bytes){tag, strlen(tag)}));
    for (size_t i = 0; i + LETTERS <= size && search->letter_count < SEARCH_LETTERS_MAX; i++)
        search->letters[search->letter_count++] = hash_of_letters(filter->words + i);
}

static bool has_tag(const uint8_t *record, uint32_t wanted)
{
    for (uint32_t i = 0; i < record[TAGS]; i++)
        if (search_key_tag(record, i) == wanted)
            return true;
    return false;
}

static bool may_hold(const uint8_t *record, const struct job_search *search)
{
    const uint8_t *words = words_of(record);
    const uint32_t bits = 64U * record[WORDS];
    for (uint32_t i = 0; i < search->letter_count; i++) {
        uint32_t bit = search->letters[i] % bits;
        uint64_t word;
        memcpy(&word, words + bit / 64 * sizeof word, sizeof word);
        if ((word >> bit % 64 & 1) == 0)
            return false;
    }
    if ((record[FLAGS] & RECORD_HAS_COMMAND) != 0 && search->filter->command_words[0] != '\0')
        return true;
    return (record[FLAGS] & RECORD_IS_DESCRIBED) != 0 || text_holds(search_key_name(record), search->filter->words);
}

bool search_key_matches(const uint8_t *record, const struct job_search *search)
{
    const struct job_filter *filter = search->filter;
    if (filter->has_enabled && filter->enabled != ((record[FLAGS] & RECORD_IS_ENABLED) != 0))
        return false;
    if ((record[FLAGS] & RECORD_IS_UNKNOWN) != 0)
        return true;
    for (uint32_t i = 0; i < search->tag_count; i++)
        if (!has_tag(record, search->tags[i]))
            return false;
    return filter->words[0] == '\0' || may_hold(record, search);
}
