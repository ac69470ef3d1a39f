/* A pair of members is left out only if both have the same text. Keys are unique, so the result is right however the
 * members of the two documents are ordered. */
#include "node/job/differences.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "lib/base/text/json_scan.h"
#include "model/dependencies.h"
#include "node/job/masks.h"

/* --- the texts --- */

struct cursor {
    const char *at;  /* the brace or comma before the next member, or the closing brace */
    const char *end; /* of the document */
    struct buffer *kept;
};

static size_t size_left(const struct cursor *c)
{
    return (size_t)(c->end - c->at);
}

/* Returns the next member as "key":value; empty at the end of the document. */
static struct bytes peek_member(const struct cursor *c)
{
    if (size_left(c) <= strlen("{}"))
        return (struct bytes){"", 0};
    return (struct bytes){c->at + 1, (size_t)(json_scan_item(c->at + 1, c->end) - c->at - 1)};
}

static bool is_next(const struct cursor *c, struct bytes member)
{
    if (member.size == 0 || size_left(c) < member.size + 2)
        return false;
    const char behind = c->at[member.size + 1];
    return (behind == ',' || behind == '}') && memcmp(c->at + 1, member.data, member.size) == 0;
}

static bool begins_with(struct bytes member, struct bytes key)
{
    return member.size > key.size && memcmp(member.data, key.data, key.size) == 0;
}

/* With its quotes. */
static struct bytes key_of(struct bytes member)
{
    const char *begin = member.data;
    return (struct bytes){begin, (size_t)(json_scan_text(begin, begin + member.size) - begin)};
}

static void pass(struct cursor *c, struct bytes member, bool keeps)
{
    c->at += member.size + 1;
    if (!keeps)
        return;

    if (c->kept->size > 1)
        buffer_append_char(c->kept, ',');
    buffer_append(c->kept, member.data, member.size);
}

/* Passes a member of `before`, of `after`, or of both. False: both documents have ended. */
static bool compare_next(struct cursor *before, struct cursor *after)
{
    static const struct bytes executor = {"\"executor\"", sizeof "\"executor\"" - 1};
    const struct bytes old = peek_member(before);
    if (is_next(after, old)) {
        pass(before, old, begins_with(old, executor));
        pass(after, old, begins_with(old, executor));
        return true;
    }

    const struct bytes new = peek_member(after);
    if (old.size == 0) {
        if (new.size > 0)
            pass(after, new, true);
        return new.size > 0;
    }

    /* A nested key of this name misleads the search, which only leaves more members to parse. */
    const struct bytes key = key_of(old);
    const bool has_same_key = begins_with(new, key);
    const bool is_added = !has_same_key && new.size > 0 && memmem(after->at, size_left(after), key.data, key.size);
    if (!is_added)
        pass(before, old, true);
    if (is_added || has_same_key)
        pass(after, new, true);
    return true;
}

static bool have_same_rest(const struct cursor *a, const struct cursor *b)
{
    return size_left(a) == size_left(b) && memcmp(a->at, b->at, size_left(a)) == 0;
}

static enum status parse_kept(struct buffer *kept, cJSON **ret, struct error *err)
{
    buffer_append_char(kept, '}');
    if (kept->failed)
        return error_no_memory(err);
    return json_parse(kept->data, kept->size, ret, err);
}

enum status job_differences_find(struct bytes before, struct bytes after, struct job_differences *ret,
                                 struct error *err)
{
    *ret = (struct job_differences){.before = {.text = before}, .after = {.text = after}};
    auto_buffer struct buffer old_kept = {.limit = before.size + sizeof "{}"};
    auto_buffer struct buffer new_kept = {.limit = after.size + sizeof "{}"};
    buffer_append_char(&old_kept, '{');
    buffer_append_char(&new_kept, '{');

    struct cursor old = {before.data, (const char *)before.data + before.size, &old_kept};
    struct cursor new = {after.data, (const char *)after.data + after.size, &new_kept};
    bool has_more = true;
    while (has_more && !have_same_rest(&old, &new))
        has_more = compare_next(&old, &new);

    TRY(parse_kept(&old_kept, &ret->before.members, err));
    TRY(parse_kept(&new_kept, &ret->after.members, err));
    ret->are_equal = json_equal(ret->before.members, ret->after.members);
    return STATUS_OK;
}

/* --- the trees --- */

static void side_deinit(struct job_side *side)
{
    if (side->masked != side->members)
        cJSON_Delete(side->masked);
    cJSON_Delete(side->members);
}

void job_differences_deinit(struct job_differences *differences)
{
    side_deinit(&differences->before);
    side_deinit(&differences->after);
    free(differences->whole);
    *differences = (struct job_differences){.whole = NULL};
}

/* Appends a copy of the node, which shares its key, text and children with `member`. */
static void add_borrowed(cJSON *object, cJSON *copy, const cJSON *member)
{
    *copy = *member;
    copy->prev = copy->next = NULL;
    (void)cJSON_AddItemToArray(object, copy); /* It fails only for NULL, and keeps the key. */
}

const cJSON *job_differences_apply(struct job_differences *differences, const cJSON *before)
{
    const size_t count = (size_t)cJSON_GetArraySize(before) + (size_t)cJSON_GetArraySize(differences->after.members);
    cJSON *whole = malloc((1 + count) * sizeof *whole);
    if (whole == NULL)
        return NULL;
    free(differences->whole);
    differences->whole = whole;

    *whole = (cJSON){.type = cJSON_Object};
    cJSON *copy = whole + 1;
    const cJSON *member;
    cJSON_ArrayForEach(member, before) {
        if (json_get(differences->before.members, member->string) == NULL)
            add_borrowed(whole, copy++, member);
    }
    cJSON_ArrayForEach(member, differences->after.members)
        add_borrowed(whole, copy++, member);
    return whole;
}

/* Returns `masked`, which only the first call makes. NULL: out of memory. */
static cJSON *mask_side(struct job_side *side, const struct plugin_registry *registry)
{
    if (side->masked != NULL)
        return side->masked;

    if (json_get(side->members, "config") == NULL || !masks_needed(registry, side->text, PLUGIN_READER_KNOWN)) {
        side->masked = side->members;
        return side->masked;
    }

    cJSON *copy = cJSON_Duplicate(side->members, true);
    if (copy != NULL && masks_apply(registry, copy, PLUGIN_READER_KNOWN))
        side->masked = copy;
    else
        cJSON_Delete(copy);
    return side->masked;
}

enum status job_differences_are_masked(struct job_differences *differences, const struct plugin_registry *registry,
                                       bool *ret, struct error *err)
{
    const cJSON *before = mask_side(&differences->before, registry);
    const cJSON *after = mask_side(&differences->after, registry);
    if (before == NULL || after == NULL)
        return error_no_memory(err);

    *ret = !differences->are_equal && json_equal(before, after);
    return STATUS_OK;
}

/* `name` is not copied. */
static bool add_member(cJSON *object, const char *name, cJSON *value)
{
    if (cJSON_AddItemToObjectCS(object, name, value))
        return true;
    cJSON_Delete(value);
    return false;
}

/* Adds a member to both trees. Takes `value`, which may be NULL. */
static bool add_to_side(struct job_side *side, const char *name, cJSON *value)
{
    if (!add_member(side->members, name, value))
        return false;
    return side->masked == side->members || add_member(side->masked, name, cJSON_Duplicate(value, true));
}

bool job_side_complete(struct job_side *side, const struct plugin_registry *registry, bool enabled,
                       struct state_view *view, struct bytes depends)
{
    if (mask_side(side, registry) == NULL)
        return false;
    if (!add_to_side(side, "enabled", cJSON_CreateBool(enabled)))
        return false;
    if (depends.size == 0)
        return true;
    return add_to_side(side, "depends_on", depends_list(view, depends));
}
