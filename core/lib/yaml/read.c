#include "lib/yaml/read.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/buffer.h"
#include "lib/base/encoding.h"
#include "lib/base/limits.h"
#include "lib/yaml/read_internal.h"
#include "lib/yaml/schema.h"

static const struct reader_limits limits[] = {
    [YAML_CONFIGURATION] = {.size = YAML_SIZE_MAX, .nodes = YAML_NODES_MAX, .members = YAML_NODES_MAX},
    /* A node would refuse more members too. */
    [YAML_JOBS] = {.size = YAML_FILE_SIZE_MAX, .nodes = YAML_FILE_NODES_MAX, .members = JSON_MEMBERS_MAX},
    [YAML_JOBS_IN_REQUEST] = {.size = YAML_REQUEST_SIZE_MAX,
                              .nodes = YAML_REQUEST_NODES_MAX,
                              .members = JSON_MEMBERS_MAX},
};

/* The caller deletes *event only after the result true. */
static bool next_event(struct reader *reader, yaml_event_t *event)
{
    if (reader->is_over)
        return false;
    if (yaml_parser_parse(&reader->parser, event))
        return true;
    yaml_refuse_syntax(reader);
    return false;
}

/* --- limits --- */

bool yaml_count_node(struct reader *reader, const yaml_mark_t *mark)
{
    if (reader->node_count++ < reader->limits->nodes)
        return true;
    return yaml_fault(reader, STATUS_TOO_LARGE, mark, "more than %u values in one file%s", reader->limits->nodes,
                      reader->has_anchors ? " with its aliases expanded" : "");
}

bool yaml_check_depth(struct reader *reader, const yaml_mark_t *mark, uint32_t depth)
{
    return depth < YAML_DEPTH_MAX ||
           yaml_fault(reader, STATUS_TOO_LARGE, mark, "nested deeper than %d levels", YAML_DEPTH_MAX);
}

bool yaml_check_members(struct reader *reader, const yaml_mark_t *mark, const struct tree *mapping)
{
    return mapping->count < reader->limits->members ||
           yaml_fault(reader, STATUS_TOO_LARGE, mark, "an object has at most %u members", mapping->count);
}

/* --- values --- */

static void refuse_tag(struct reader *reader, const yaml_mark_t *mark, const yaml_char_t *tag)
{
    static const char standard[] = "tag:yaml.org,2002:"; /* libyaml expands "!!" to this prefix */
    const char *text = (const char *)tag;
    if (!tag)
        return;
    bool is_standard = strncmp(text, standard, strlen(standard)) == 0;
    if (is_standard)
        text += strlen(standard);
    (void)yaml_fault(reader, STATUS_MALFORMED, mark, "tags (%s%s) are not supported; write the plain value",
                     is_standard ? "!!" : "", yaml_quoted(reader, text, strlen(text)).text);
}

static struct tree *new_node(struct reader *reader, enum tree_kind kind, const yaml_mark_t *mark, const char *text,
                             size_t size)
{
    if (!yaml_count_node(reader, mark))
        return NULL;
    struct tree *node = tree_new(kind, text, size);
    if (!node)
        return yaml_out_of_memory(reader);
    node->quoted = false;
    node->line = node->value_line = (uint32_t)mark->line + 1;
    return node;
}

static struct tree *read_scalar(struct reader *reader, const yaml_event_t *event)
{
    const yaml_mark_t *mark = &event->start_mark;
    refuse_tag(reader, mark, event->data.scalar.tag);
    yaml_check_plain(reader, event);
    const char *text = (const char *)event->data.scalar.value;
    size_t size = event->data.scalar.length;
    struct tree *node = new_node(reader, TREE_SCALAR, mark, text, size);
    if (!node)
        return NULL;
    node->quoted = event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE;
    if (memchr(text, '\0', size)) {
        (void)yaml_fault(reader, STATUS_MALFORMED, mark, "the value holds a NUL character");
        node->refused = true;
    }
    return node;
}

static struct tree *read_alias(struct reader *reader, const yaml_event_t *event)
{
    const char *anchor = (const char *)event->data.alias.anchor;
    const struct tree *anchored = yaml_anchor_find(reader, anchor);
    if (anchored)
        return yaml_alias_expand(reader, anchored, &event->start_mark);
    const struct shown name = yaml_quoted(reader, anchor, strlen(anchor));
    (void)yaml_fault(reader, STATUS_MALFORMED, &event->start_mark,
                     "*%s needs a complete value with the anchor &%s before it in the same document; put a text that "
                     "begins with * in quotes",
                     name.text, name.text);
    struct tree *node = new_node(reader, TREE_SCALAR, &event->start_mark, "", 0);
    if (node)
        node->refused = true;
    return node;
}

static struct tree *read_node(struct reader *reader, yaml_event_t *event);

static bool fill_sequence(struct reader *reader, struct tree *sequence)
{
    for (;;) {
        yaml_event_t event;
        if (!next_event(reader, &event))
            return false;
        if (event.type == YAML_SEQUENCE_END_EVENT) {
            yaml_event_delete(&event);
            return true;
        }
        size_t before = reader->use == YAML_CONFIGURATION ? key_path_push_index(&reader->path, sequence->count) : 0;
        struct tree *element = read_node(reader, &event);
        if (!element)
            return false;
        key_path_cut(&reader->path, before);
        if (reader->depth == 1 && element->kind == TREE_MAPPING && element->count == 0 && element->has_anchor)
            tree_free(element); /* it had only shared parts */
        else
            tree_append(sequence, element);
    }
}

/* --- keys --- */

/* A key must be text. A configuration also refuses a plain boolean or number as a key, because it is usually a mistake;
 * a tag of a job may have such a name. */
static bool key_is_text(const struct reader *reader, const yaml_event_t *event)
{
    const char *text = (const char *)event->data.scalar.value;
    if (event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
        return true;
    if (yaml_plain_meaning(text) == YAML_NULL)
        return false;
    return reader->use == YAML_JOBS ||
           (strcmp(text, "true") != 0 && strcmp(text, "false") != 0 && !text_is_number(text));
}

static void refuse_key_kind(struct reader *reader, const yaml_event_t *event)
{
    if (reader->use == YAML_CONFIGURATION)
        (void)yaml_fault(reader, STATUS_MALFORMED, &event->start_mark, "a key must be plain text, not %s",
                         event->type == YAML_ALIAS_EVENT ? "an alias" : "a list or a group of keys");
    else if (event->type == YAML_ALIAS_EVENT)
        yaml_refuse_indicator(reader, &event->start_mark);
    else
        (void)yaml_fault(reader, STATUS_MALFORMED, &event->start_mark,
                         "a key must be plain text, not a list or an object; a value with {{ }} in it needs quotes");
}

/* True if the value should become a member. */
static bool check_key(struct reader *reader, const yaml_event_t *event)
{
    const char *text = (const char *)event->data.scalar.value;
    size_t size = event->data.scalar.length;
    const yaml_mark_t *mark = &event->start_mark;
    const char *anchor = (const char *)event->data.scalar.anchor;
    refuse_tag(reader, mark, event->data.scalar.tag);
    yaml_check_plain(reader, event);
    if (anchor)
        (void)yaml_fault(reader, STATUS_MALFORMED, mark,
                         "&%s would name only the key after it; begin the keys in the next line",
                         yaml_quoted(reader, anchor, strlen(anchor)).text);
    else if (memchr(text, '\0', size))
        (void)yaml_fault(reader, STATUS_MALFORMED, mark, "the key \"%s\" holds a NUL character",
                         yaml_quoted(reader, text, size).text);
    else if (key_is_text(reader, event))
        return true;
    else if (reader->use == YAML_JOBS)
        (void)yaml_fault(reader, STATUS_MALFORMED, mark, "the key is %s; put it in quotes if it is meant so",
                         *text ? text : "empty");
    else
        (void)yaml_fault(reader, STATUS_MALFORMED, mark,
                         "the key \"%s\" is not text; put it in quotes if it is meant so",
                         yaml_quoted(reader, text, size).text);
    return false;
}

/* The key's text, which the caller frees; NULL after an error that ends the reading. */
static char *take_key(struct reader *reader, const yaml_event_t *event, bool *ret_keep)
{
    if (event->type != YAML_SCALAR_EVENT) {
        refuse_key_kind(reader, event);
        return NULL;
    }
    *ret_keep = check_key(reader, event);
    char *key = strdup((const char *)event->data.scalar.value);
    return key ? key : yaml_out_of_memory(reader);
}

static void refuse_second(struct reader *reader, const yaml_mark_t *mark, const char *key, const struct tree *first)
{
    if (reader->use == YAML_JOBS)
        (void)yaml_fault(reader, STATUS_MALFORMED, mark, "the key \"%s\" is repeated in the same object",
                         yaml_quoted(reader, key, strlen(key)).text);
    else
        (void)yaml_fault(reader, STATUS_MALFORMED, mark, "the key is repeated, first in line %u", first->line);
}

static bool add_member(struct reader *reader, struct tree *mapping, char *key, const yaml_mark_t *mark,
                       struct tree *value);

/* Keys, or nothing yet. `{}` is a value: it says that there are none. */
static bool is_section(const struct tree *value)
{
    return value->kind == TREE_MAPPING ? value->count > 0 : tree_is_empty(value);
}

/* Moves the members of `second` to `first`. The packaged file names each section, and people append examples to it. */
static bool continue_section(struct reader *reader, struct tree *first, struct tree *second)
{
    bool is_added = true;
    reader->depth++; /* that of the members */
    if (first->kind != TREE_MAPPING && second->kind == TREE_MAPPING) {
        free(first->text);
        *first = (struct tree){.kind = TREE_MAPPING,
                               .line = second->line,
                               .value_line = second->value_line,
                               .key = first->key,
                               .next = first->next};
    }
    for (struct tree *member; is_added && (member = tree_take_first(second)) != NULL;) {
        const size_t before = key_path_push(&reader->path, member->key);
        is_added = add_member(reader, first, member->key, &(yaml_mark_t){.line = member->line - 1}, member);
        key_path_cut(&reader->path, before);
    }
    reader->depth--;
    tree_free(second);
    return is_added;
}

/* A second list without entries may be meant to clear the first one. */
static bool continues_list(const struct reader *reader, const struct tree *first, const struct tree *second)
{
    return reader->depth == 1 && first->kind != TREE_MAPPING && second->kind == TREE_SEQUENCE && second->count > 0;
}

/* Moves the entries of `second` to `first`, which may be a single value or none. */
static bool continue_list(struct reader *reader, struct tree *first, struct tree *second)
{
    if (first->kind == TREE_SCALAR) {
        struct tree *single = malloc(sizeof *single);
        if (!single) {
            tree_free(second);
            return yaml_out_of_memory(reader);
        }
        *single = *first;
        single->key = NULL;
        single->next = NULL;
        *first = (struct tree){.kind = TREE_SEQUENCE,
                               .line = first->line,
                               .value_line = first->value_line,
                               .key = first->key,
                               .next = first->next};
        if (tree_is_null(single))
            tree_free(single);
        else
            tree_append(first, single);
    }
    for (struct tree *entry; (entry = tree_take_first(second)) != NULL;)
        tree_append(first, entry);
    tree_free(second);
    return true;
}

/* Takes ownership of `value` and `key`. */
static bool add_member(struct reader *reader, struct tree *mapping, char *key, const yaml_mark_t *mark,
                       struct tree *value)
{
    value->key = key;
    value->line = (uint32_t)mark->line + 1;
    struct tree *first = tree_member(mapping, key);
    if (first && reader->use == YAML_CONFIGURATION && is_section(first) && is_section(value))
        return continue_section(reader, first, value);
    if (first && reader->use == YAML_CONFIGURATION && continues_list(reader, first, value))
        return continue_list(reader, first, value);
    if (first)
        refuse_second(reader, mark, key, first);
    else if (tree_add_member(mapping, value))
        return true;
    else
        (void)yaml_out_of_memory(reader);
    tree_free(value);
    return first != NULL;
}

static bool is_merge_key(const yaml_event_t *event)
{
    return event->type == YAML_SCALAR_EVENT && event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
           event->data.scalar.length == 2 && memcmp(event->data.scalar.value, "<<", 2) == 0;
}

/* Without an anchor the key stays, and is unknown: its writer may expect that it applies by itself. */
static bool is_shared_part(const struct reader *reader, const char *key, const struct tree *value)
{
    return reader->depth == reader->item_depth && value->has_anchor && (key[0] == '.' || strncmp(key, "x-", 2) == 0);
}

/* The value of "<<". It is merged last, because the other keys override it wherever they stand. */
struct merge {
    struct tree *value; /* NULL: none */
    yaml_mark_t mark;
};

/* Takes ownership of `value`. */
static void keep_merge(struct reader *reader, struct merge *merge, struct tree *value, const yaml_mark_t *mark)
{
    if (merge->value) /* readers of YAML disagree on which one counts */
        (void)yaml_fault(reader, STATUS_MALFORMED, mark,
                         "<< is repeated; write <<: [*a, *b], where the first one wins");
    tree_free(merge->value);
    *merge = (struct merge){.value = value, .mark = *mark};
}

/* Reads one key and its value; deletes the key's event. */
static bool read_member(struct reader *reader, struct tree *mapping, struct merge *merge, yaml_event_t *event)
{
    const yaml_mark_t mark = event->start_mark;
    const bool is_merge = is_merge_key(event);
    bool keep = false;
    char *key = yaml_check_members(reader, &mark, mapping) ? take_key(reader, event, &keep) : NULL;
    yaml_event_delete(event);
    if (!key)
        return false;
    yaml_event_t value_event;
    if (!next_event(reader, &value_event)) {
        free(key);
        return false;
    }
    size_t before = reader->use == YAML_CONFIGURATION ? key_path_push(&reader->path, key) : 0;
    if (reader->use == YAML_JOBS && value_event.type == YAML_SCALAR_EVENT)
        yaml_check_command(reader, key, &value_event);
    struct tree *value = read_node(reader, &value_event);
    bool is_read = value != NULL;
    if (is_read && is_merge) {
        keep_merge(reader, merge, value, &mark);
        free(key);
    } else if (is_read && keep && !is_shared_part(reader, key, value)) {
        is_read = add_member(reader, mapping, key, &mark, value);
    } else {
        tree_free(value);
        free(key);
    }
    if (is_read)
        key_path_cut(&reader->path, before);
    return is_read;
}

static bool read_members(struct reader *reader, struct tree *mapping, struct merge *merge)
{
    for (;;) {
        yaml_event_t event;
        if (!next_event(reader, &event))
            return false;
        if (event.type == YAML_MAPPING_END_EVENT) {
            yaml_event_delete(&event);
            return true;
        }
        if (!read_member(reader, mapping, merge, &event))
            return false;
    }
}

static bool fill_mapping(struct reader *reader, struct tree *mapping)
{
    struct merge merge = {.value = NULL};
    const bool filled = read_members(reader, mapping, &merge) &&
                        (!merge.value || yaml_merge(reader, mapping, merge.value, &merge.mark));
    tree_free(merge.value);
    return filled;
}

static struct tree *read_collection(struct reader *reader, enum tree_kind kind, const yaml_mark_t *mark)
{
    struct tree *node = yaml_check_depth(reader, mark, reader->depth) ? new_node(reader, kind, mark, NULL, 0) : NULL;
    if (!node)
        return NULL;
    if (reader->depth++ == 0)
        reader->item_depth = kind == TREE_MAPPING ? 1 : 2;
    bool filled = kind == TREE_MAPPING ? fill_mapping(reader, node) : fill_sequence(reader, node);
    reader->depth--;
    if (filled)
        return node;
    tree_free(node);
    return NULL;
}

static struct tree *read_value(struct reader *reader, const yaml_event_t *event)
{
    const yaml_mark_t *mark = &event->start_mark;
    switch (event->type) {
    case YAML_SCALAR_EVENT:
        return read_scalar(reader, event);
    case YAML_MAPPING_START_EVENT:
        refuse_tag(reader, mark, event->data.mapping_start.tag);
        return read_collection(reader, TREE_MAPPING, mark);
    case YAML_SEQUENCE_START_EVENT:
        refuse_tag(reader, mark, event->data.sequence_start.tag);
        return read_collection(reader, TREE_SEQUENCE, mark);
    default: /* libyaml gives a node or an error at this point */
        assert(event->type == YAML_ALIAS_EVENT);
        return read_alias(reader, event);
    }
}

static const char *anchor_of(const yaml_event_t *event)
{
    return (const char *)(event->type == YAML_SCALAR_EVENT           ? event->data.scalar.anchor
                          : event->type == YAML_MAPPING_START_EVENT  ? event->data.mapping_start.anchor
                          : event->type == YAML_SEQUENCE_START_EVENT ? event->data.sequence_start.anchor
                                                                     : NULL);
}

/* Deletes the event. Returns NULL after an error that ends the reading. */
static struct tree *read_node(struct reader *reader, yaml_event_t *event)
{
    const char *anchor = anchor_of(event);
    const uint32_t anchors_before = reader->anchor_count;
    if (anchor)
        yaml_anchor_begin(reader, anchor);
    struct tree *node = read_value(reader, event);
    if (node)
        node->has_anchor = reader->anchor_count > anchors_before;
    if (node && anchor && !yaml_anchor_end(reader, anchor, node, &event->start_mark)) {
        tree_free(node);
        node = NULL;
    }
    yaml_event_delete(event);
    return node;
}

/* --- documents --- */

/* False after an error that ends the reading. */
static bool check_document_start(struct reader *reader, const yaml_event_t *event, bool is_first)
{
    if (reader->use == YAML_JOBS)
        return true;
    if (!is_first)
        (void)yaml_fault(reader, STATUS_MALFORMED, &event->start_mark,
                         "a second document begins here (---); a configuration is one document");
    else if (event->data.document_start.tag_directives.start != event->data.document_start.tag_directives.end)
        (void)yaml_fault(reader, STATUS_MALFORMED, &event->start_mark, "%%TAG directives are not supported");
    else
        return true;
    return false;
}

static bool add_document(struct reader *reader, struct tree *documents, yaml_event_t *event)
{
    struct tree *document = read_node(reader, event);
    yaml_anchors_clear(reader);
    if (!document)
        return false;
    if (tree_is_empty(document) && !document->refused)
        tree_free(document);
    else
        tree_append(documents, document);
    return true;
}

static bool read_stream(struct reader *reader, struct tree *documents)
{
    for (bool is_first = true;;) {
        yaml_event_t event;
        if (!next_event(reader, &event))
            return false;
        yaml_event_type_t type = event.type;
        bool ok = true;
        if (type == YAML_DOCUMENT_START_EVENT) {
            ok = check_document_start(reader, &event, is_first);
            is_first = false;
        }
        if (type == YAML_STREAM_START_EVENT || type == YAML_STREAM_END_EVENT || type == YAML_DOCUMENT_START_EVENT ||
            type == YAML_DOCUMENT_END_EVENT)
            yaml_event_delete(&event);
        else
            ok = add_document(reader, documents, &event);
        if (!ok || type == YAML_STREAM_END_EVENT)
            return ok;
    }
}

static bool check_text(struct reader *reader, const char *problem)
{
    size_t bad;
    yaml_mark_t mark = {0};
    if (reader->use == YAML_CONFIGURATION && reader->size > YAML_SIZE_MAX)
        return yaml_fault(reader, STATUS_TOO_LARGE, NULL, "larger than %d bytes", YAML_SIZE_MAX);
    if (reader->size > YAML_FILE_SIZE_MAX)
        return yaml_fault(reader, STATUS_TOO_LARGE, NULL, "larger than %d MiB", YAML_FILE_SIZE_MAX >> 20);
    if (problem != NULL) {
        mark = yaml_mark_of(reader, strlen(reader->text)); /* the first NUL byte */
        return yaml_fault(reader, STATUS_MALFORMED, &mark, "%s", problem);
    }
    if (utf8_valid(reader->text, reader->size, &bad))
        return true;
    mark = yaml_mark_of(reader, bad);
    return yaml_fault(reader, STATUS_MALFORMED, &mark, "not UTF-8: byte 0x%02x; save the file as UTF-8",
                      (unsigned char)reader->text[bad]);
}

struct tree *yaml_read(const char *text, size_t size, enum yaml_use use, yaml_report report, void *arg)
{
    struct bytes content;
    const char *problem = text_of_file((struct bytes){text, size}, &content);
    struct reader reader = {.text = content.data,
                            .size = content.size,
                            .expanded_size = content.size,
                            .use = use == YAML_JOBS_IN_REQUEST ? YAML_JOBS : use,
                            .limits = &limits[use],
                            .report = report,
                            .arg = arg};
    if (!check_text(&reader, problem))
        return NULL;
    struct tree *documents = tree_new(TREE_SEQUENCE, NULL, 0);
    if (!documents || !yaml_parser_initialize(&reader.parser)) {
        tree_free(documents);
        return yaml_out_of_memory(&reader);
    }
    yaml_input_set(&reader.input, &reader.parser, content);
    bool is_read = read_stream(&reader, documents) && !reader.is_over;
    yaml_parser_delete(&reader.parser);
    if (is_read)
        return documents;
    tree_free(documents);
    return NULL;
}
