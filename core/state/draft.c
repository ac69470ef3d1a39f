/* The rows of each table are a skip list. */
#include "state/draft.h"

#include <stdlib.h>
#include <string.h>

#include "state/state_internal.h"

enum { HEIGHT_MAX = 12 }; /* each level has a quarter of the entries below it */

struct entry {
    struct draft_row row;
    struct entry *next[]; /* then the key */
};

struct draft {
    struct state state;
    struct entry *first[STATE_TABLE_COUNT][HEIGHT_MAX];
    struct random random;
    bool has_failed;
};

struct draft *draft_new(void)
{
    struct draft *draft = calloc(1, sizeof *draft);
    if (draft != NULL)
        random_seed(&draft->random, 1);
    return draft;
}

void draft_free(struct draft *draft)
{
    for (int table = 0; draft != NULL && table < STATE_TABLE_COUNT; table++)
        for (struct entry *entry = draft->first[table][0], *next; entry != NULL; entry = next) {
            next = entry->next[0];
            free((void *)entry->row.value.data);
            free(entry);
        }
    free(draft);
}

const struct state *draft_over(struct draft *draft, const struct state *base)
{
    draft->state.store = base->store;
    memcpy(draft->state.tables, base->tables, sizeof base->tables);
    draft->state.draft = draft;
    return &draft->state;
}

struct state_view draft_view_alone(struct draft *draft)
{
    draft->state.store = NULL;
    draft->state.draft = draft;
    return (struct state_view){.state = &draft->state};
}

bool draft_has_failed(const struct draft *draft)
{
    return draft->has_failed;
}

int draft_compare_keys(struct bytes a, struct bytes b)
{
    const size_t shorter = a.size < b.size ? a.size : b.size;
    const int order = shorter > 0 ? memcmp(a.data, b.data, shorter) : 0;
    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

/* For each level, the link to the first entry that is not below `key`. */
static void find(struct entry **links, struct bytes key, struct entry **ret[HEIGHT_MAX])
{
    for (int level = HEIGHT_MAX - 1; level >= 0; level--) {
        while (links[level] != NULL && draft_compare_keys(links[level]->row.key, key) < 0)
            links = links[level]->next;
        ret[level] = &links[level];
    }
}

bool draft_seek(const struct draft *draft, enum state_table table, struct bytes key, struct draft_row *ret)
{
    struct entry **links[HEIGHT_MAX];
    find((struct entry **)draft->first[table], key, links);
    if (*links[0] != NULL)
        *ret = (*links[0])->row;
    return *links[0] != NULL;
}

/* NULL: out of memory. */
static struct entry *find_or_add(struct draft *draft, const struct row_key *key)
{
    struct entry **links[HEIGHT_MAX];
    int height = 1;
    find(draft->first[key->table->store], key_bytes(key), links);
    if (*links[0] != NULL && draft_compare_keys((*links[0])->row.key, key_bytes(key)) == 0)
        return *links[0];
    while (height < HEIGHT_MAX && random_below(&draft->random, 4) == 0)
        height++;
    struct entry *entry = calloc(1, sizeof *entry + (size_t)height * sizeof entry + key->size);
    if (entry == NULL)
        return NULL;
    entry->row.key = (struct bytes){memcpy(&entry->next[height], key->bytes, key->size), key->size};
    for (int level = 0; level < height; level++) {
        entry->next[level] = *links[level];
        *links[level] = entry;
    }
    return entry;
}

/* Takes the value. */
static void set(struct draft *draft, const struct row_key *key, char *value, size_t size)
{
    struct entry *entry = draft->has_failed ? NULL : find_or_add(draft, key);
    if (entry == NULL) {
        draft->has_failed = true;
        free(value);
        return;
    }
    free((void *)entry->row.value.data);
    entry->row.value = (struct bytes){value, size};
}

void draft_put_sized(struct draft *draft, const struct row_key *key, const void *row, size_t size)
{
    struct buffer encoded;
    size_t encoded_size = 0;
    buffer_init(&encoded, STORE_VALUE_MIN);
    row_encode_sized(key->table, row, size, &encoded);
    char *value = buffer_steal(&encoded, &encoded_size);
    draft->has_failed |= value == NULL;
    set(draft, key, value, encoded_size);
}

void draft_drop(struct draft *draft, const struct row_key *key)
{
    set(draft, key, NULL, 0);
}
