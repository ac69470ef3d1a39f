/* The search key of a job: its name and about 25 bytes of hashes for the filters of lists. A match has rare false
 * positives, and no false negatives. Any thread. */
#ifndef CHRONOS_NODE_INDEX_SEARCH_KEY_H
#define CHRONOS_NODE_INDEX_SEARCH_KEY_H

#include "node/index/job_filter.h"

enum {
    RECORD_HEAD = 4, /* flags, and the numbers of the three lists behind it: tags, words, bytes of the name */
    RECORD_TAGS_MAX = JOB_TAGS_MAX + 1, /* 4 bytes each: hashes of "key=value", and of the executor */
    RECORD_WORDS_MAX = 32,              /* 8 bytes each: a bit for each three letters of name, description, command */
    RECORD_MAX = RECORD_HEAD + 4 * RECORD_TAGS_MAX + 8 * RECORD_WORDS_MAX + JOB_NAME_MAX,
    RECORD_IS_ENABLED = 1,
    RECORD_IS_DESCRIBED = 2,
    RECORD_IS_UNKNOWN = 4, /* the document could not be read: it matches */
    RECORD_HAS_COMMAND = 8,
};

/* Returns the size. */
size_t search_key_make(const struct job_row *row, uint8_t out[RECORD_MAX]);
size_t search_key_size(const uint8_t *record);
struct bytes search_key_name(const uint8_t *record);
uint32_t search_key_tag(const uint8_t *record, uint32_t index);

enum { SEARCH_TAGS_MAX = 2 * TAG_FILTERS_MAX + 1, SEARCH_LETTERS_MAX = 32 };
struct job_search {
    const struct job_filter *filter; /* borrowed */
    const char *prefix;              /* of the names */
    uint32_t tag_count, tags[SEARCH_TAGS_MAX];
    uint32_t letter_count, letters[SEARCH_LETTERS_MAX]; /* hashes of three letters each */
};
/* By everything but the last run. */
void job_search_init(struct job_search *search, const struct job_filter *filter);
bool search_key_matches(const uint8_t *record, const struct job_search *search);

#endif
