#include "yaml/read.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/limits.h"
#include "base/text_encoding.h"
#include "yaml/read_internal.h"
#include "yaml/schema.h"

static const struct {
    uint32_t nodes, members;
} limits[] = {
    [YAML_CONFIGURATION] = {.nodes = YAML_NODES_MAX, .members = YAML_NODES_MAX},
    /* A node would refuse more members too. */
    [YAML_JOBS] = {.nodes = YAML_FILE_NODES_MAX, .members = JSON_MEMBERS_MAX},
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

/* --- values --- */

static void refuse_properties(struct reader *reader, const yaml_mark_t *mark, const yaml_char_t *anchor,
                              const yaml_char_t *tag)
{
    if (anchor)
        (void)yaml_fault(reader, STATUS_MALFORMED, mark,
                         "anchors (&%s) are not supported; write the value out where it is needed",
                         yaml_quoted(reader, anchor, strlen((const char *)anchor)).text);
    if (tag) { /* libyaml expands "!!" to this prefix */
        static const char standard[] = "tag:yaml.org,2002:";
        const char *text = (const char *)tag;
        bool is_standard = strncmp(text, standard, strlen(standard)) == 0;
        if (is_standard)
            text += strlen(standard);
        (void)yaml_fault(reader, STATUS_MALFORMED, mark, "tags (%s%s) are not supported; write the plain value",
                         is_standard ? "!!" : "", yaml_quoted(reader, text, strlen(text)).text);
    }
}

static bool count_node(struct reader *reader, const yaml_mark_t *mark)
{
    if (reader->node_count++ < limits[reader->use].nodes)
        return true;
    (void)yaml_fault(reader, STATUS_TOO_LARGE, mark, "more than %u values in one file", limits[reader->use].nodes);
    return false;
}

static struct tree *new_node(struct reader *reader, enum tree_kind kind, const yaml_mark_t *mark, const char *text,
                             size_t size)
{
    if (!count_node(reader, mark))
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
    refuse_properties(reader, mark, event->data.scalar.anchor, event->data.scalar.tag);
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
    if (reader->use == YAML_JOBS) {
        yaml_refuse_indicator(reader, &event->start_mark);
        return NULL;
    }
    (void)yaml_fault(reader, STATUS_MALFORMED, &event->start_mark,
                     "aliases (*%s) are not supported; write the value out",
                     yaml_quoted(reader, anchor, strlen(anchor)).text);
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
    refuse_properties(reader, mark, event->data.scalar.anchor, event->data.scalar.tag);
    if (event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE && strcmp(text, "<<") == 0)
        (void)yaml_fault(reader, STATUS_MALFORMED, mark, "merge keys (<<) are not supported; write the keys out");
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
    if (reader->use == YAML_JOBS && !count_node(reader, &event->start_mark))
        return NULL;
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

/* Takes ownership of `value` and `key`. */
static bool add_member(struct reader *reader, struct tree *mapping, char *key, const yaml_mark_t *mark,
                       struct tree *value)
{
    value->key = key;
    value->line = (uint32_t)mark->line + 1;
    const struct tree *first = tree_member(mapping, key);
    if (first)
        refuse_second(reader, mark, key, first);
    else if (tree_add_member(mapping, value))
        return true;
    else
        (void)yaml_out_of_memory(reader);
    tree_free(value);
    return first != NULL;
}

/* Reads one key and its value; deletes the key's event. */
static bool read_member(struct reader *reader, struct tree *mapping, yaml_event_t *event)
{
    const yaml_mark_t mark = event->start_mark;
    bool keep = false;
    char *key = take_key(reader, event, &keep);
    yaml_event_delete(event);
    if (!key)
        return false;
    yaml_event_t value_event;
    if (!next_event(reader, &value_event)) {
        free(key);
        return false;
    }
    size_t before = reader->use == YAML_CONFIGURATION ? key_path_push(&reader->path, key) : 0;
    struct tree *value = read_node(reader, &value_event);
    bool is_read = value != NULL;
    if (is_read && keep)
        is_read = add_member(reader, mapping, key, &mark, value);
    else {
        tree_free(value);
        free(key);
    }
    if (is_read)
        key_path_cut(&reader->path, before);
    return is_read;
}

static bool fill_mapping(struct reader *reader, struct tree *mapping)
{
    for (;;) {
        yaml_event_t event;
        if (!next_event(reader, &event))
            return false;
        if (event.type == YAML_MAPPING_END_EVENT) {
            yaml_event_delete(&event);
            return true;
        }
        if (mapping->count == limits[reader->use].members) {
            (void)yaml_fault(reader, STATUS_TOO_LARGE, &event.start_mark, "an object has at most %u members",
                             mapping->count);
            yaml_event_delete(&event);
            return false;
        }
        if (!read_member(reader, mapping, &event))
            return false;
    }
}

static struct tree *read_collection(struct reader *reader, enum tree_kind kind, const yaml_mark_t *mark)
{
    if (reader->depth == YAML_DEPTH_MAX)
        return yaml_fault(reader, STATUS_TOO_LARGE, mark, "nested deeper than %d levels", YAML_DEPTH_MAX);
    struct tree *node = new_node(reader, kind, mark, NULL, 0);
    if (!node)
        return NULL;
    reader->depth++;
    bool filled = kind == TREE_MAPPING ? fill_mapping(reader, node) : fill_sequence(reader, node);
    reader->depth--;
    if (filled)
        return node;
    tree_free(node);
    return NULL;
}

/* Deletes the event. Returns NULL after an error that ends the reading. */
static struct tree *read_node(struct reader *reader, yaml_event_t *event)
{
    const yaml_mark_t *mark = &event->start_mark;
    struct tree *node = NULL;
    switch (event->type) {
    case YAML_SCALAR_EVENT:
        node = read_scalar(reader, event);
        break;
    case YAML_ALIAS_EVENT:
        node = read_alias(reader, event);
        break;
    case YAML_MAPPING_START_EVENT:
        refuse_properties(reader, mark, event->data.mapping_start.anchor, event->data.mapping_start.tag);
        node = read_collection(reader, TREE_MAPPING, mark);
        break;
    case YAML_SEQUENCE_START_EVENT:
        refuse_properties(reader, mark, event->data.sequence_start.anchor, event->data.sequence_start.tag);
        node = read_collection(reader, TREE_SEQUENCE, mark);
        break;
    default: /* libyaml gives a node or an error at this point */
        assert(!"no node");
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

static bool check_text(struct reader *reader, bool is_utf16)
{
    size_t bad;
    yaml_mark_t mark = {0};
    if (reader->use == YAML_CONFIGURATION && reader->size > YAML_SIZE_MAX)
        return yaml_fault(reader, STATUS_TOO_LARGE, NULL, "larger than %d bytes", YAML_SIZE_MAX);
    if (reader->size > YAML_FILE_SIZE_MAX)
        return yaml_fault(reader, STATUS_TOO_LARGE, NULL, "larger than %d MiB", YAML_FILE_SIZE_MAX >> 20);
    if (is_utf16)
        return yaml_fault(reader, STATUS_MALFORMED, &mark, "this is UTF-16; save the file as UTF-8");
    if (utf8_valid(reader->text, reader->size, &bad))
        return true;
    mark = yaml_mark_of(reader, bad);
    return yaml_fault(reader, STATUS_MALFORMED, &mark, "not UTF-8: byte 0x%02x; save the file as UTF-8",
                      (unsigned char)reader->text[bad]);
}

struct tree *yaml_read(const char *text, size_t size, enum yaml_use use, yaml_report report, void *arg)
{
    const struct bytes content = text_without_mark(text, size);
    struct reader reader = {.text = content.data, .size = content.size, .use = use, .report = report, .arg = arg};
    if (!check_text(&reader, text_is_utf16(text, size)))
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
