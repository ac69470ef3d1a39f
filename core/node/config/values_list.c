/* Lists: addresses, proxies, targets of references, and plugins. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/limits.h"
#include "lib/base/text/network.h"
#include "node/config/values.h"

static uint32_t *count_member(struct config *config, const struct config_key *key)
{
    return (uint32_t *)(void *)((char *)config + key->count_offset);
}

/* Checks the length of a list; *ret_count is 0 for `key:` without a value. */
static bool check_list(struct loader *loader, const struct config_key *key, const struct tree *value,
                       uint32_t *ret_count)
{
    if (value->kind != TREE_SEQUENCE && !tree_is_null(value))
        return loader_refuse(loader, key->path, value->line,
                             "must be a list, not %s; write [a, b], or one \"- \" a line below it",
                             tree_kind_name(value));
    if (value->count > key->maximum)
        return loader_refuse(loader, key->path, value->line, "has %u elements; at most %d are allowed", value->count,
                             (int)key->maximum);
    *ret_count = value->kind == TREE_SEQUENCE ? value->count : 0;
    return true;
}

static void strings_free(char **strings, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        free(strings[i]);
    free(strings);
}

static void clear_strings(struct config *config, const struct config_key *key)
{
    char ***member = value_member(config, key);
    strings_free(*member, *count_member(config, key));
    *member = NULL;
    *count_member(config, key) = 0;
}

static struct key_path element_path(const struct config_key *key, uint32_t index)
{
    struct key_path path = {.size = 0};
    (void)key_path_push(&path, key->path);
    (void)key_path_push_index(&path, index);
    return path;
}

/* Returns the element's value, which the caller frees; NULL after a report. */
typedef char *(*read_element)(struct loader *loader, const char *path, const struct tree *element, const char *text,
                              uint32_t flags);

/* Checks every element, so that every problem is reported. */
static bool fill_strings(struct loader *loader, const struct config_key *key, const struct tree *value,
                         read_element read, char **out)
{
    bool good = true;
    uint32_t index = 0;
    for (const struct tree *element = value->first; element; element = element->next, index++) {
        if (element->refused) {
            good = false;
            continue;
        }
        struct key_path path = element_path(key, index);
        const char *text = value_text(loader, path.text, element);
        out[index] = text ? read(loader, path.text, element, text, key->flags) : NULL;
        good = good && out[index];
    }
    return good;
}

static bool set_strings(struct loader *loader, const struct config_key *key, const struct tree *value,
                        read_element read)
{
    uint32_t count = 0;
    if (!check_list(loader, key, value, &count))
        return false;
    char **strings = NULL;
    if (count > 0) {
        strings = calloc(count, sizeof *strings);
        if (!strings)
            return loader_out_of_memory(loader);
        if (!fill_strings(loader, key, value, read, strings)) {
            strings_free(strings, count);
            return false;
        }
    }
    clear_strings(loader->config, key);
    *(char ***)value_member(loader->config, key) = strings;
    *count_member(loader->config, key) = count;
    return true;
}

static bool set_addresses(struct loader *loader, const struct config_key *key, const struct tree *value)
{
    return set_strings(loader, key, value, value_address);
}
const struct config_type config_type_addresses = {"list of addresses", set_addresses, clear_strings};

static bool set_some_addresses(struct loader *loader, const struct config_key *key, const struct tree *value)
{
    if (value->kind != TREE_SCALAR || tree_is_null(value))
        return set_addresses(loader, key, value);
    struct tree element = *value;
    struct tree list = {.kind = TREE_SEQUENCE, .line = value->line, .count = 1, .first = &element};
    element.next = NULL;
    return set_addresses(loader, key, &list);
}
const struct config_type config_type_some_addresses = {"address, or list of addresses", set_some_addresses,
                                                       clear_strings};

static char *read_proxy(struct loader *loader, const char *path, const struct tree *element, const char *text,
                        uint32_t flags)
{
    struct ip_network network;
    const bool is_network = ip_network_parse(text, &network);
    char *copy = NULL;
    (void)flags;
    if (is_network || strcmp(text, "unix") == 0)
        (void)value_take_string(loader, &copy, text); /* reports a failure, and leaves NULL */
    else
        (void)loader_refuse(loader, path, element->line,
                            "must be an IP address without a port, a network such as 10.0.0.0/24 (not /0), or unix");
    return copy;
}

static bool set_proxies(struct loader *loader, const struct config_key *key, const struct tree *value)
{
    return set_strings(loader, key, value, read_proxy);
}
const struct config_type config_type_proxies = {"list of networks", set_proxies, clear_strings};

static char *read_reference(struct loader *loader, const char *path, const struct tree *element, const char *text,
                            uint32_t flags)
{
    const size_t size = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_");
    const bool is_name = strcmp(text + size, "*") == 0 || (size > 0 && text[size] == '\0');
    char *copy = NULL;
    (void)flags;
    if (!is_name && text[0] != '/')
        (void)loader_refuse(loader, path, element->line,
                            "must be an absolute path, or the name of a variable, which may end with *");
    else
        (void)value_take_string(loader, &copy, text); /* reports a failure, and leaves NULL */
    return copy;
}

static bool set_references(struct loader *loader, const struct config_key *key, const struct tree *value)
{
    return set_strings(loader, key, value, read_reference);
}
const struct config_type config_type_references = {"list of paths and names", set_references, clear_strings};

/* ---- plugins ---- */

void plugins_free(struct config_plugin *plugins, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        free(plugins[i].path);
        free(plugins[i].sha256);
    }
    free(plugins);
}

static void clear_plugins(struct config *config, const struct config_key *key)
{
    struct config_plugin **member = value_member(config, key);
    plugins_free(*member, *count_member(config, key));
    *member = NULL;
    *count_member(config, key) = 0;
}

static bool take_plugin_path(struct loader *loader, const char *key, const struct tree *value,
                             struct config_plugin *plugin)
{
    const char *text = value_text(loader, key, value);
    if (!text)
        return false;
    if (!*text)
        return loader_refuse(loader, key, value->line, "must not be empty");
    if (strlen(text) > CONFIG_TEXT_MAX)
        return loader_refuse(loader, key, value->line, "is longer than %d bytes", CONFIG_TEXT_MAX);
    if (text[0] != '/' && strchr(text, '/'))
        return loader_refuse(loader, key, value->line,
                             "\"%s\" must be an absolute path, or a file name in plugins.directory",
                             text_shown(text, strlen(text)).text);
    return value_take_string(loader, &plugin->path, text);
}

static bool take_plugin_sha256(struct loader *loader, const char *key, const struct tree *value,
                               struct config_plugin *plugin)
{
    const char *text = value_text(loader, key, value);
    if (!text)
        return false;
    size_t digits = strspn(text, "0123456789abcdefABCDEF");
    if (digits != 64 || text[digits])
        return loader_refuse(loader, key, value->line, "\"%s\" is not 64 hexadecimal digits, as sha256sum prints them",
                             text_shown(text, strlen(text)).text);
    return value_take_string(loader, &plugin->sha256, text);
}

static bool take_plugin_isolation(struct loader *loader, const char *key, const struct tree *value,
                                  struct config_plugin *plugin)
{
    static const char *const known[] = {"in_process", "process", NULL};
    const char *text = value_text(loader, key, value);
    if (!text)
        return false;
    if (strcmp(text, "process") == 0)
        plugin->isolation = CONFIG_ISOLATION_PROCESS;
    else if (strcmp(text, "in_process") == 0)
        plugin->isolation = CONFIG_ISOLATION_IN_PROCESS;
    else
        return loader_refuse(loader, key, value->line, "\"%s\" is not one of in_process, process%s",
                             text_shown(text, strlen(text)).text, suggest(text, known).text);
    return true;
}

static bool take_plugin_confine(struct loader *loader, const char *key, const struct tree *value,
                                struct config_plugin *plugin)
{
    const char *text = value_text(loader, key, value);
    if (!text)
        return false;
    plugin->is_unconfined = strcmp(text, "false") == 0;
    if (plugin->is_unconfined || strcmp(text, "true") == 0)
        return true;
    return loader_refuse(loader, key, value->line, "\"%s\" is not true or false", text_shown(text, strlen(text)).text);
}

static bool take_plugin_member(struct loader *loader, struct key_path *path, const struct tree *member,
                               struct config_plugin *plugin)
{
    static const char *const known[] = {"path", "sha256", "isolation", "confine", NULL};
    size_t before = key_path_push(path, member->key);
    bool good = false;
    if (strcmp(member->key, "path") == 0)
        good = !member->refused && take_plugin_path(loader, path->text, member, plugin);
    else if (strcmp(member->key, "sha256") == 0)
        good = !member->refused && take_plugin_sha256(loader, path->text, member, plugin);
    else if (strcmp(member->key, "isolation") == 0)
        good = !member->refused && take_plugin_isolation(loader, path->text, member, plugin);
    else if (strcmp(member->key, "confine") == 0)
        good = !member->refused && take_plugin_confine(loader, path->text, member, plugin);
    else
        (void)loader_refuse(loader, path->text, member->line, "unknown key%s", suggest(member->key, known).text);
    key_path_cut(path, before);
    return good;
}

/* Reads {path, sha256, isolation, confine}, or the path alone. */
static bool take_plugin(struct loader *loader, struct key_path *path, const struct tree *element,
                        struct config_plugin *plugin)
{
    if (element->refused)
        return false;
    if (element->kind == TREE_SCALAR)
        return take_plugin_path(loader, path->text, element, plugin);
    if (element->kind != TREE_MAPPING)
        return loader_refuse(loader, path->text, element->line, "must be {path: ...}, not %s", tree_kind_name(element));
    bool good = true;
    for (const struct tree *member = element->first; member; member = member->next)
        good = take_plugin_member(loader, path, member, plugin) && good;
    if (!tree_member(element, "path"))
        return loader_refuse(loader, path->text, element->line, "\"path\" is missing");
    return good;
}

static bool fill_plugins(struct loader *loader, const struct config_key *key, const struct tree *value,
                         struct config_plugin *out)
{
    bool good = true;
    uint32_t index = 0;
    for (const struct tree *element = value->first; element; element = element->next, index++) {
        struct key_path path = element_path(key, index);
        good = take_plugin(loader, &path, element, &out[index]) && good;
    }
    return good;
}

static bool set_plugins(struct loader *loader, const struct config_key *key, const struct tree *value)
{
    uint32_t count = 0;
    if (!check_list(loader, key, value, &count))
        return false;
    struct config_plugin *plugins = NULL;
    if (count > 0) {
        plugins = calloc(count, sizeof *plugins);
        if (!plugins)
            return loader_out_of_memory(loader);
        if (!fill_plugins(loader, key, value, plugins)) {
            plugins_free(plugins, count);
            return false;
        }
    }
    clear_plugins(loader->config, key);
    *(struct config_plugin **)value_member(loader->config, key) = plugins;
    *count_member(loader->config, key) = count;
    return true;
}
const struct config_type config_type_plugins = {"list of plugins", set_plugins, clear_plugins};
