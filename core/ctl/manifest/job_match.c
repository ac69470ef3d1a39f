#include "ctl/manifest/job_match.h"

#include <assert.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "lib/options/secret_text.h"
#include "model/fields.h"
#include "model/resource_document.h"

/* The server shows this instead of a secret. */
static const char mask[] = "********";

/* Free text, where stars are normal text. */
static const char *const text_members[] = {"name", "description", "tags", "held", "params", "each", NULL};

/* Most names differ in their first byte. */
static bool is_one_of(const char *name, const char *const *names)
{
    for (; *names != NULL; names++)
        if (name[0] == (*names)[0] && strcmp(name, *names) == 0)
            return true;
    return false;
}

/* Of a job or a resource. A request has the name of a resource in its path, but a file needs it. */
static bool is_read_only(const char *name)
{
    if (strcmp(name, "name") == 0)
        return false;
    return is_one_of(name, job_field_names(JOB_NAMES_READ_ONLY)) || is_one_of(name, resource_answer_names);
}

void job_list_stripped(const char *const *kept, const char *ret[JOB_STRIPPED_MAX])
{
    const char *const *const lists[] = {job_field_names(JOB_NAMES_READ_ONLY), resource_answer_names};
    size_t count = 0;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        for (const char *const *name = lists[i]; *name != NULL; name++) {
            assert(count + 1 < JOB_STRIPPED_MAX);
            if (is_read_only(*name) && !is_one_of(*name, kept))
                ret[count++] = *name;
        }
    }
    ret[count] = NULL;
}

void job_strip(cJSON *job)
{
    if (!cJSON_IsObject(job))
        return;

    for (cJSON *member = job->child, *next; member != NULL; member = next) {
        next = member->next;
        if (is_read_only(member->string))
            cJSON_Delete(cJSON_DetachItemViaPointer(job, member));
    }
}

/* A mask follows "=", ":" or "://", perhaps in quotes; elsewhere stars are normal text. */
static bool stands_for_value(const char *text, const char *at)
{
    while (at > text && strchr("\"'\\ ", at[-1]) != NULL)
        at--;
    return at > text && (at[-1] == '=' || at[-1] == ':' || (at - text >= 3 && memcmp(at - 3, "://", 3) == 0));
}

/* True if the whole value is a mask, or a part of a URL or of content. */
static bool is_masked(const cJSON *value)
{
    const char *text = cJSON_IsString(value) ? value->valuestring : "", *at = text;
    if (strchr(text, mask[0]) == NULL)
        return false;
    if (strcmp(text, mask) == 0 || secret_url_has_masked_path(text))
        return true;
    for (; (at = strstr(at, mask)) != NULL; at += strspn(at, "*"))
        if (at[sizeof mask - 1] != '*' && stands_for_value(text, at))
            return true;
    return false;
}

/* To something that each node has for itself. */
static bool is_reference(const cJSON *value)
{
    const char *at = cJSON_IsString(value) ? value->valuestring : "";
    if (strchr(at, '$') == NULL)
        return false;

    struct secret_piece piece;
    do
        piece = secret_next(&at);
    while (piece.kind == SECRET_LITERAL || (piece.kind == SECRET_REFERENCE && strcmp(piece.reference, "var") == 0));
    return piece.kind == SECRET_REFERENCE;
}

/* The value in `other` that corresponds to `member`, which has number `index` in its parent. */
static const cJSON *beside(const cJSON *other, const cJSON *member, int index)
{
    return member->string != NULL ? json_get(other, member->string)
           : cJSON_IsArray(other) ? cJSON_GetArrayItem(other, index)
                                  : NULL;
}

/* Finds the config in the file's job, which may use a shorthand: that is the only member that the server's document
 * lacks. It may be a text, which stands for one option. */
static const cJSON *config_of(const cJSON *file, const cJSON *shown)
{
    const cJSON *config = json_get(file, "config"), *member;
    if (config != NULL)
        return config;
    cJSON_ArrayForEach(member, file)
        if ((cJSON_IsObject(member) || cJSON_IsString(member)) && !is_read_only(member->string) &&
            !is_one_of(member->string, text_members) && json_get(shown, member->string) == NULL)
            return member;
    return NULL;
}

/* --- masks without a stored secret --- */

/* The position of the walk: the parents of a value, outermost first. */
struct place {
    const struct place *parent;
    const cJSON *member;
    int index;
};

static void append_place(struct buffer *out, const struct place *place)
{
    if (place->parent != NULL) {
        append_place(out, place->parent);
        buffer_append_char(out, '/');
    }
    if (place->member->string != NULL)
        buffer_append_string(out, place->member->string);
    else
        buffer_append_int(out, place->index);
}

typedef bool (*value_test)(const cJSON *value);

/* The server never masks commands, so stars in a command are normal text. */
static bool is_command(const struct place *place)
{
    static const char *const commands[] = {"command", "argv", NULL};
    const struct place *named = place->member->string == NULL && place->parent != NULL ? place->parent : place;
    return named->member->string != NULL && is_one_of(named->member->string, commands);
}

/* Appends the places where `test` is true, but not in `shown`. */
static int append_places(struct buffer *out, const struct place *place, const cJSON *shown, value_test test, int count)
{
    const cJSON *member;
    int index = 0;
    const bool is_found = test(place->member) && !test(shown);
    const bool is_text =
        is_found && test == is_masked && is_command(place) && strcmp(place->member->valuestring, mask) != 0;
    if (is_found && !is_text) {
        buffer_append_string(out, count > 0 ? ", " : "");
        append_place(out, place);
        return count + 1;
    }
    if (!cJSON_IsObject(place->member) && !cJSON_IsArray(place->member))
        return count;
    cJSON_ArrayForEach(member, place->member) {
        const struct place inner = {.parent = place, .member = member, .index = index};
        count = append_places(out, &inner, beside(shown, member, index), test, count);
        index++;
    }
    return count;
}

static int append_all(struct buffer *out, const cJSON *job, const cJSON *present, value_test test)
{
    const cJSON *member, *config = present != NULL ? config_of(job, present) : NULL;
    int count = 0;
    cJSON_ArrayForEach(member, job) {
        const struct place place = {.parent = NULL, .member = member};
        const cJSON *shown = member == config ? json_get(present, "config") : NULL;
        if (!is_one_of(member->string, text_members))
            count = append_places(out, &place, shown, test, count);
    }
    return count;
}

int job_append_masked(struct buffer *out, const cJSON *job, const cJSON *present)
{
    return append_all(out, job, present, is_masked);
}

int job_append_references(struct buffer *out, const cJSON *job)
{
    return append_all(out, job, NULL, is_reference);
}
