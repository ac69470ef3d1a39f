#include "ctl/migrate/kube_internal.h"

#include <stdlib.h>
#include <string.h>

#include "lib/yaml/input.h"

struct anchor {
    struct anchor *next;
    struct node *node;
    char name[];
};

struct parsing {
    struct migration *migration;
    yaml_parser_t parser;
    struct yaml_input input;
    struct map anchors; /* name: anchor; initialised with the first one */
    struct anchor *newest;
    struct nodes result;
};

void nodes_free(struct node *root)
{
    for (struct node *next; root != NULL; root = next) {
        next = root->next;
        if (root->kind != NODE_ALIAS)
            nodes_free(root->first); /* at most YAML_INPUT_DEPTH_MAX deep */
        free(root);
    }
}

static bool record_problem(struct parsing *parsing, const char *problem, bool is_limit, yaml_mark_t mark)
{
    parsing->result.problem = problem != NULL ? problem : "out of memory";
    parsing->result.is_limit = is_limit;
    parsing->result.problem_line = (uint32_t)mark.line;
    return false;
}

/* The caller deletes *ret only after the result true. */
static bool next_event(struct parsing *parsing, yaml_event_t *ret)
{
    if (yaml_parser_parse(&parsing->parser, ret))
        return true;
    return parsing->input.refusal != NULL
               ? record_problem(parsing, parsing->input.refusal, true, parsing->parser.mark)
               : record_problem(parsing, parsing->parser.problem, false, parsing->parser.problem_mark);
}

/* --- anchors --- */

static struct anchor *find_anchor(const struct parsing *parsing, const yaml_char_t *name)
{
    return map_get(&parsing->anchors, name, strlen((const char *)name));
}

/* An alias names the latest anchor of its name. */
static bool add_anchor(struct parsing *parsing, const yaml_char_t *name, struct node *node, yaml_mark_t mark)
{
    const size_t size = strlen((const char *)name);
    struct anchor *anchor = malloc(sizeof *anchor + size);
    if (anchor == NULL)
        return record_problem(parsing, NULL, false, mark);
    if (parsing->newest == NULL)
        map_init(&parsing->anchors);
    *anchor = (struct anchor){.next = parsing->newest, .node = node};
    memcpy(anchor->name, name, size);
    parsing->newest = anchor;
    return map_put(&parsing->anchors, anchor->name, size, anchor, NULL) == STATUS_OK ||
           record_problem(parsing, NULL, false, mark);
}

/* --- nodes --- */

struct head {
    enum node_kind kind;
    const yaml_char_t *anchor, *tag; /* NULL: none */
    const char *text;
};

static bool has_tag(const yaml_event_t *event, const char *tag)
{
    return event->data.scalar.tag != NULL && strcmp((const char *)event->data.scalar.tag, tag) == 0;
}

static enum node_kind scalar_kind(const yaml_event_t *event)
{
    if (has_tag(event, "tag:yaml.org,2002:binary") ||
        strlen((const char *)event->data.scalar.value) != event->data.scalar.length)
        return NODE_BINARY;
    if (has_tag(event, YAML_BOOL_TAG) || has_tag(event, YAML_INT_TAG) || has_tag(event, YAML_FLOAT_TAG) ||
        has_tag(event, YAML_NULL_TAG))
        return NODE_PLAIN;
    return event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE && event->data.scalar.tag == NULL ? NODE_PLAIN
                                                                                                 : NODE_QUOTED;
}

static struct head head_of(const yaml_event_t *event)
{
    switch (event->type) {
    case YAML_SCALAR_EVENT:
        return (struct head){scalar_kind(event), event->data.scalar.anchor, event->data.scalar.tag,
                             (const char *)event->data.scalar.value};
    case YAML_SEQUENCE_START_EVENT:
        return (struct head){NODE_LIST, event->data.sequence_start.anchor, event->data.sequence_start.tag, ""};
    case YAML_MAPPING_START_EVENT:
        return (struct head){NODE_OBJECT, event->data.mapping_start.anchor, event->data.mapping_start.tag, ""};
    default:
        return (struct head){NODE_ALIAS, NULL, NULL, ""};
    }
}

/* Sets *ret also if the result is false. A tag counts as text, because libyaml copies its %TAG prefix each time. */
static bool make_node(struct parsing *parsing, const yaml_event_t *event, struct node **ret)
{
    const struct head head = head_of(event);
    const size_t size = strlen(head.text) + 1;
    if (!migration_spend(parsing->migration, MIGRATE_READ_NODES, 1) ||
        !migration_spend(parsing->migration, MIGRATE_READ_BYTES, head.tag != NULL ? strlen((const char *)head.tag) : 0))
        return false;
    struct node *node = *ret = malloc(sizeof *node + size);
    if (node == NULL)
        return record_problem(parsing, NULL, false, event->start_mark);
    *node = (struct node){.kind = head.kind, .line = (uint32_t)event->start_mark.line};
    memcpy(node->text, head.text, size);
    if (head.kind != NODE_ALIAS)
        return head.anchor == NULL || add_anchor(parsing, head.anchor, node, event->start_mark);
    const struct anchor *anchor = find_anchor(parsing, event->data.alias.anchor);
    node->first = anchor != NULL ? anchor->node : NULL;
    return anchor != NULL || record_problem(parsing, "found undefined alias", false, event->start_mark);
}

/* Reads nodes to the end of their list, object or document. */
static bool read_children(struct parsing *parsing, struct node **end, unsigned depth)
{
    for (yaml_event_t event; next_event(parsing, &event);) {
        const yaml_event_type_t type = event.type;
        const yaml_mark_t mark = event.start_mark;
        const bool opens = type == YAML_SEQUENCE_START_EVENT || type == YAML_MAPPING_START_EVENT;
        const bool is_node = opens || type == YAML_SCALAR_EVENT || type == YAML_ALIAS_EVENT;
        const bool is_made = is_node && make_node(parsing, &event, end);
        yaml_event_delete(&event);
        if (type == YAML_STREAM_START_EVENT || type == YAML_DOCUMENT_START_EVENT)
            continue;
        if (!is_made)
            return !is_node;
        if (opens && depth == YAML_INPUT_DEPTH_MAX)
            return record_problem(parsing, YAML_INPUT_TOO_DEEP, true, mark);
        if (opens && !read_children(parsing, &(*end)->first, depth + 1))
            return false;
        end = &(*end)->next;
    }
    return false;
}

/* Nothing may follow the document, such as a second JSON object. */
static bool read_end(struct parsing *parsing)
{
    yaml_event_t event;
    if (!next_event(parsing, &event))
        return false;
    const bool is_end = event.type == YAML_STREAM_END_EVENT || event.type == YAML_NO_EVENT;
    const yaml_mark_t mark = event.start_mark;
    yaml_event_delete(&event);
    return is_end || record_problem(parsing, "found a second document", false, mark);
}

struct nodes nodes_parse(struct migration *migration, struct bytes text)
{
    struct parsing parsing = {.migration = migration};
    if (!yaml_parser_initialize(&parsing.parser)) {
        migration->failed = STATUS_NO_MEMORY;
        return parsing.result;
    }
    yaml_input_set(&parsing.input, &parsing.parser, text);
    if (!read_children(&parsing, &parsing.result.root, 0) || !read_end(&parsing)) {
        nodes_free(parsing.result.root);
        parsing.result.root = NULL;
    }
    yaml_parser_delete(&parsing.parser);
    map_deinit(&parsing.anchors);
    for (struct anchor *next; parsing.newest != NULL; parsing.newest = next) {
        next = parsing.newest->next;
        free(parsing.newest);
    }
    return parsing.result;
}
