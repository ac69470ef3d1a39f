#include "agent/executor_settings.h"

#include <stdlib.h>

#include "lib/base/json.h"
#include "lib/yaml/schema.h"

static void write_scalar(const struct tree *tree, struct json_writer *w)
{
    enum yaml_meaning meaning = tree->quoted ? YAML_TEXT : yaml_plain_meaning(tree->text);
    if (meaning == YAML_TRUE || meaning == YAML_FALSE)
        json_bool(w, meaning == YAML_TRUE);
    else if (meaning == YAML_NUMBER && strspn(tree->text, "-0123456789.") == strlen(tree->text) &&
             strlen(tree->text) < 16)
        json_number(w, strtod(tree->text, NULL));
    else
        json_string(w, tree_is_null(tree) ? NULL : tree->text);
}

static void write_tree(const struct tree *tree, struct json_writer *w)
{
    if (tree->kind == TREE_SCALAR) {
        write_scalar(tree, w);
        return;
    }
    if (w->depth == JSON_WRITER_DEPTH - 1) {
        json_null(w);
        w->out->failed = STATUS_TOO_LARGE;
        return;
    }
    (tree->kind == TREE_MAPPING ? json_object_begin : json_array_begin)(w);
    for (const struct tree *member = tree->first; member != NULL; member = member->next) {
        if (tree->kind == TREE_MAPPING)
            json_key(w, member->key);
        write_tree(member, w);
    }
    (tree->kind == TREE_MAPPING ? json_object_end : json_array_end)(w);
}

enum status executor_options_read(const struct tree *value, char out[EXECUTOR_SETTINGS_SIZE], struct error *err)
{
    if (tree_is_null(value))
        return STATUS_OK;
    bool is_valid = value->kind == TREE_MAPPING;
    for (const struct tree *member = value->first; member != NULL; member = member->next)
        is_valid &= member->kind == TREE_MAPPING || tree_is_null(member);
    if (!is_valid)
        return error_set(err, STATUS_INVALID, "write the name of each executor, and its keys below it");

    /* Only a node keeps its webhooks away from such an address. */
    const struct tree *container = tree_member(value, "container");
    const struct tree *socket = container != NULL ? tree_member(container, "socket") : NULL;
    if (socket != NULL && socket->kind == TREE_SCALAR && strstr(socket->text, "://") != NULL)
        return error_set(err, STATUS_INVALID, "container.socket: on a host, write the path of a socket");

    struct buffer text;
    buffer_init(&text, EXECUTOR_SETTINGS_SIZE - 1);
    struct json_writer w = json_writer_on(&text);
    write_tree(value, &w);
    is_valid = !text.failed;
    if (is_valid)
        memcpy(out, text.data, text.size + 1);
    buffer_deinit(&text);
    return is_valid ? STATUS_OK : error_set(err, STATUS_INVALID, "the limit is %d bytes", EXECUTOR_SETTINGS_SIZE - 1);
}

static bool is_text(const struct tree *value)
{
    return value != NULL && value->kind == TREE_SCALAR && !tree_is_null(value);
}

static bool is_boolean(const struct tree *value)
{
    if (!is_text(value) || value->quoted)
        return false;
    const enum yaml_meaning meaning = yaml_plain_meaning(value->text);
    return meaning == YAML_TRUE || meaning == YAML_FALSE;
}

enum status executor_plugins_read(const struct tree *value, char out[EXECUTOR_SETTINGS_SIZE], struct error *err)
{
    for (const struct tree *plugin = value->first; value->kind == TREE_MAPPING && plugin != NULL; plugin = plugin->next)
        if (plugin->kind != TREE_MAPPING || !is_text(tree_member(plugin, "path")) ||
            plugin->count != 1u + is_text(tree_member(plugin, "sha256")) + is_boolean(tree_member(plugin, "confine")))
            return error_set(err, STATUS_INVALID,
                             "%.64s: write {path: FILE}, or {path: FILE, sha256: DIGEST}; `confine: false` may follow",
                             plugin->key);
    return executor_options_read(value, out, err);
}
