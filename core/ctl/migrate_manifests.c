#include "ctl/migrate_manifests.h"

#include <string.h>

#include "ctl/migrate_nodes.h"
#include "ctl/object_index.h"
#include "ctl/yaml_to_json.h"
#include "yaml/input.h"
#include "yaml/schema.h"

enum {
    VALUES_MAX = 1 << 18, /* of one document */
    MERGE_BYTES = 16,     /* counted for each member, because nested merges move it again and again */
};

struct reader {
    struct migration *migration;
    unsigned first_line;
    uint32_t depth, values; /* counted also for aliases, which cost as much as the values that they name */
    bool is_too_deep;
};

static cJSON *value_of(struct reader *reader, const struct node *node);

static bool is_over(const struct reader *reader)
{
    return reader->is_too_deep || reader->values == VALUES_MAX || reader->migration->failed != STATUS_OK;
}

static const struct node *resolved(const struct node *node)
{
    return node->kind == NODE_ALIAS ? node->first : node;
}

static bool is_scalar(const struct node *node)
{
    return node->kind == NODE_PLAIN || node->kind == NODE_QUOTED;
}

static bool is_null(const struct node *node)
{
    return node->kind == NODE_PLAIN && yaml_plain_meaning(node->text) == YAML_NULL;
}

/* Merges `<<: *base`, or a list of such values: moves only members that do not exist yet. */
static void merge(struct reader *reader, struct object_index *object, cJSON *from)
{
    for (cJSON *member = from != NULL ? from->child : NULL, *next; member != NULL && !is_over(reader); member = next) {
        next = member->next;
        if (cJSON_IsArray(from))
            merge(reader, object, member);
        else if (migration_spend(reader->migration, MIGRATE_READ_BYTES, strlen(member->string) + MERGE_BYTES) &&
                 object_index_get(object, member->string) == NULL)
            (void)object_index_put(object, member->string, cJSON_DetachItemViaPointer(from, member));
    }
}

static void add_member(struct reader *reader, struct object_index *object, const struct node *key, cJSON *value)
{
    (void)migration_spend(reader->migration, MIGRATE_READ_BYTES, strlen(key->text));
    if (object_index_get(object, key->text) != NULL)
        migration_warn(reader->migration, NULL, reader->first_line + key->line,
                       "%s is repeated in the same object; the last one counts", key->text);
    (void)object_index_put(object, key->text, value);
}

static cJSON *object_of(struct reader *reader, const struct node *node)
{
    struct object_index object = {.object = cJSON_CreateObject()};
    cJSON *merged = cJSON_CreateArray();
    for (const struct node *at = node->first; at != NULL && !is_over(reader); at = at->next->next) {
        const struct node *key = resolved(at);
        cJSON *value = value_of(reader, at->next);
        if (value == NULL || !is_scalar(key))
            cJSON_Delete(value);
        else if (strcmp(key->text, "<<") == 0)
            (void)cJSON_AddItemToArray(merged, value);
        else
            add_member(reader, &object, key, value);
    }
    merge(reader, &object, merged);
    cJSON_Delete(merged);
    object_index_deinit(&object);
    return object.object;
}

static cJSON *list_of(struct reader *reader, const struct node *node)
{
    cJSON *list = cJSON_CreateArray();
    for (const struct node *item = node->first; item != NULL && !is_over(reader); item = item->next) {
        cJSON *value = value_of(reader, item);
        if (value != NULL && !cJSON_AddItemToArray(list, value))
            cJSON_Delete(value);
    }
    return list;
}

/* NULL beyond the limits. */
static cJSON *value_of(struct reader *reader, const struct node *node)
{
    cJSON *value = NULL;
    node = resolved(node);
    reader->is_too_deep = reader->depth > YAML_INPUT_DEPTH_MAX; /* an alias may name a value above it */
    if (is_over(reader) || !migration_spend(reader->migration, MIGRATE_READ_VALUES, 1) ||
        !migration_spend(reader->migration, MIGRATE_READ_BYTES, strlen(node->text)))
        return NULL;
    reader->depth++;
    reader->values++;
    if (is_scalar(node))
        value = is_null(node) ? cJSON_CreateNull() : cJSON_CreateString(node->text);
    else
        value = node->kind == NODE_OBJECT ? object_of(reader, node) : list_of(reader, node);
    reader->depth--;
    yaml_set_line(value, reader->first_line + node->line);
    return value;
}

/* --- documents --- */

/* Where the next document begins, or the text ends. */
static const char *document_end(const char *text)
{
    const char *line = text + strcspn(text, "\n");
    while (*line == '\n' && (strncmp(line + 1, "---", 3) != 0 || strchr(" \t\n", line[4]) == NULL))
        line += 1 + strcspn(line + 1, "\n");
    return *line == '\n' ? line + 1 : line;
}

static void refuse(struct migration *migration, const struct nodes *nodes, unsigned line, const char *text, size_t size)
{
    const char *template = memmem(text, size, "{{", 2), *star = memmem(text, size, "schedule: *", 11);
    unsigned at = line + nodes->problem_line;
    if (nodes->is_limit)
        migration_warn(migration, NULL, at, "left out, as it has %s", nodes->problem);
    else if (template != NULL)
        migration_warn(migration, NULL, at,
                       "left out, as this is a template: render it first, as with `helm template . | chronosctl "
                       "migrate kubernetes -`");
    else if (star != NULL)
        migration_warn(migration, NULL, at,
                       "left out, as it is not YAML: a value that begins with \"*\" needs quotes, as in schedule: "
                       "\"*/15 * * * *\"");
    else
        migration_warn(migration, NULL, at, "left out, as it is not YAML: %s", nodes->problem);
    migration->left_out++;
}

/* NULL for an empty or invalid document. */
static cJSON *read_document(struct migration *migration, const char *text, size_t size, unsigned line)
{
    struct reader reader = {.migration = migration, .first_line = line};
    const struct nodes nodes = nodes_parse(migration, (struct bytes){text, size});
    if (nodes.problem != NULL)
        refuse(migration, &nodes, line, text, size);
    cJSON *value = nodes.root != NULL ? value_of(&reader, nodes.root) : NULL;
    nodes_free(nodes.root);
    if (!is_over(&reader))
        return value;
    cJSON_Delete(value);
    if (reader.is_too_deep)
        migration_warn(migration, NULL, line, "left out, as it has %s", YAML_INPUT_TOO_DEEP);
    else
        migration_warn(migration, NULL, line, "left out, as it has more than %d values", VALUES_MAX);
    migration->left_out++;
    return NULL;
}

cJSON *manifest_next(struct migration *migration, const char **at, unsigned *line)
{
    const char *text = *at, *end = document_end(text);
    cJSON *value = read_document(migration, text, (size_t)(end - text), *line);
    for (; text < end; text++)
        *line += *text == '\n';
    *at = end;
    return value;
}
