/* Copies values from a tree or a text into struct config. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/buffer.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/lookalike.h"
#include "lib/base/scalar.h"
#include "lib/base/text/synonyms.h"
#include "lib/yaml/commented.h"
#include "lib/yaml/read.h"
#include "node/config/values.h"

/* A no-break space behind a colon makes a text of a whole group; the mistake is then in the line of that text. */
static uint32_t explain_lookalike(const struct tree *value, uint32_t line, char *sentence, size_t size)
{
    const bool is_about_value = value && value->line == line;
    const char *key = is_about_value && value->key ? value->key : "";
    const char *text = is_about_value && value->kind == TREE_SCALAR ? value->text : "";
    const bool is_in_text = lookalike_find(text, strlen(text)) != NULL;

    const char *suspect = is_in_text ? text : sentence;
    if (lookalike_find(key, strlen(key)) != NULL)
        suspect = key;
    lookalike_explain(sentence, size, suspect, strlen(suspect));
    return is_in_text ? value->value_line : line;
}

bool loader_refuse(struct loader *loader, const char *key, uint32_t line, const char *format, ...)
{
    char sentence[1024];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(sentence, sizeof sentence, format, args); /* text_shown has shortened the user's text in it */
    va_end(args);
    line = explain_lookalike(loader->value, line, sentence, sizeof sentence);
    problem_add(&loader->problems, (struct place){.label = loader->label, .line = line}, STATUS_INVALID, key, "%s",
                sentence);
    return false;
}

void loader_warn(struct loader *loader, uint32_t line, const char *sentence)
{
    if (line == 0)
        buffer_appendf(&loader->warnings, "%s: %s", loader->label, sentence);
    else
        buffer_appendf(&loader->warnings, "%s:%u: %s", loader->label, line, sentence);
    buffer_append_char(&loader->warnings, '\0');
}

bool loader_out_of_memory(struct loader *loader)
{
    problem_add(&loader->problems, (struct place){.label = loader->label}, STATUS_NO_MEMORY, "", "out of memory");
    return false;
}

static void apply_value(struct loader *loader, const struct config_key *key, const struct tree *value)
{
    bool good = !value->refused && key->type->set(loader, key, value);
    struct origin *origin = &loader->origins[key - config_keys];
    origin->refused = origin->refused || !good;
    if (!loader->is_default)
        origin->place = (struct place){.label = loader->label, .line = value->line};
    origin->is_text = loader->is_text;
}

/* Reports "cluster.node_id: x", which must be written as "cluster:" with "node_id: x" below it. */
static bool refuse_dotted(struct loader *loader, const char *path, const struct tree *value)
{
    const char *dot = strchr(value->key, '.');
    if (!dot)
        return false;
    struct shown group = text_shown(value->key, (size_t)(dot - value->key));
    struct shown rest = text_shown(dot + 1, strlen(dot + 1));
    (void)loader_refuse(loader, path, value->line,
                        "keys are nested, not joined by dots: write \"%s:\" and below it, indented, \"%s:\"",
                        group.text, rest.text);
    return true;
}

static bool has_executors(const char *parent)
{
    const struct config_key *wildcard = config_key_wildcard(parent);
    return wildcard != NULL && wildcard->type == &config_type_executor_options;
}

/* Collects the loaded executors and the keys of the group. */
static void add_executors(const struct loader *loader, const char *parent, struct names *names)
{
    const cJSON *executor;
    if (!has_executors(parent))
        return;
    cJSON_ArrayForEach(executor, loader->config->executors.options)
        names_add(names, executor->string, strlen(executor->string));
}

/* False: the key is unknown for another reason. */
static bool refuse_misplaced(struct loader *loader, const char *parent, const char *path, const struct tree *value)
{
    char advice[COMMENTED_ADVICE_SIZE];
    const bool is_shared =
        *parent == '\0' && (value->has_anchor || value->key[0] == '.' || strncmp(value->key, "x-", 2) == 0);
    if (!is_shared && !yaml_explain_commented_parent(loader->text, value->line, advice))
        return false;
    (void)loader_refuse(loader, path, value->line, "unknown key; %s", is_shared ? YAML_SHARED_ADVICE : advice);
    return true;
}

/* "defaults:" below "#shell:" is valid: it would be the options of an executor with that name. */
static void warn_of_misplaced_group(struct loader *loader, const struct tree *value)
{
    char advice[COMMENTED_ADVICE_SIZE], sentence[COMMENTED_ADVICE_SIZE + SHOWN_SIZE + 64];
    if (!yaml_explain_commented_parent(loader->text, value->line, advice))
        return;
    (void)snprintf(sentence, sizeof sentence, "\"%s\" counts as the name of a plugin; if not meant so, %s",
                   text_shown(value->key, strlen(value->key)).text, advice);
    loader_warn(loader, value->line, sentence);
}

static void refuse_unknown(struct loader *loader, const char *parent, const char *path, const struct tree *value)
{
    struct names names;
    char list[512];
    if (refuse_misplaced(loader, parent, path, value) || refuse_dotted(loader, path, value))
        return;
    const struct synonym *synonym =
        synonym_next(SYNONYM_CONFIG_HINT, *parent != '\0' ? parent : "top", value->key, NULL);
    if (synonym != NULL) {
        (void)loader_refuse(loader, path, value->line, "unknown key; did you mean \"%s\"?", synonym->meant);
        return;
    }
    if (*parent == '\0' && strcmp(value->key, "jobs") == 0) {
        (void)loader_refuse(
            loader, path, value->line,
            "unknown key; jobs have their own file, for chronos --jobs FILE or chronosctl job apply -f FILE");
        return;
    }
    struct shown key = text_shown(value->key, strlen(value->key));
    config_key_parents(value->key, parent, &names);
    names_list(&names, " or ", list, sizeof list);
    if (names.count > 0) {
        (void)loader_refuse(loader, path, value->line, "unknown key; \"%s\" belongs under %s", key.text, list);
        return;
    }
    config_key_names(parent, &names);
    add_executors(loader, parent, &names);
    const char *misspelt = synonym_find_misspelt(value->key, names.items);
    names_list(&names, ", ", list, sizeof list);
    bool is_on = false;
    if (misspelt != NULL)
        (void)loader_refuse(loader, path, value->line, "unknown key; did you mean \"%s\"?", misspelt);
    else if (has_executors(parent) && value->kind == TREE_SCALAR && scalar_read_bool(value->text, &is_on) && is_on)
        (void)loader_refuse(loader, path, value->line, "to load the executor, write {} instead of %s", value->text);
    else
        (void)loader_refuse(loader, path, value->line, "unknown key; known here are: %s", list);
}

/* True if this member of a group with free names is such a name, and not a mistyped key. Options of a plugin form a
 * group, so a plain value was probably meant as a key, unless its name is that of a loaded executor. */
static bool is_free_group(const struct loader *loader, const struct config_key *wildcard, const char *parent,
                          const struct tree *value)
{
    if (value->kind == TREE_SEQUENCE)
        return false;
    if (value->kind == TREE_SCALAR && !tree_is_null(value))
        return wildcard->type == &config_type_executor_options &&
               json_get(loader->config->executors.options, value->key);
    struct names names;
    config_key_names(parent, &names);
    return nearest_word(value->key, names.items) == NULL;
}

static void apply_free_group(struct loader *loader, const struct config_key *wildcard, const struct tree *value)
{
    const uint32_t before = loader->problems.count;
    apply_value(loader, wildcard, value);
    if (loader->problems.count == before)
        warn_of_misplaced_group(loader, value);
}

static void apply_group(struct loader *loader, const struct tree *group, struct key_path *parent);

static void apply_member(struct loader *loader, const struct tree *value, struct key_path *parent)
{
    char parent_text[KEY_PATH_SIZE];
    memcpy(parent_text, parent->text, sizeof parent_text);
    const struct config_key *key = config_key_find(parent_text, value->key);
    if (key) {
        apply_value(loader, key, value);
        return;
    }
    if (value->refused)
        return;
    const struct config_key *wildcard = config_key_wildcard(parent_text);
    size_t before = key_path_push(parent, value->key);
    bool is_group = config_key_is_group(parent_text, value->key);
    if (is_group && value->kind == TREE_MAPPING)
        apply_group(loader, value, parent);
    else if (is_group && !tree_is_null(value)) /* `cluster:` is valid if everything below it is commented out */
        (void)loader_refuse(loader, parent->text, value->line, "must be a group of keys, not %s",
                            tree_kind_name(value));
    else if (!is_group && wildcard && is_free_group(loader, wildcard, parent_text, value))
        apply_free_group(loader, wildcard, value);
    else if (!is_group)
        refuse_unknown(loader, parent_text, parent->text, value);
    key_path_cut(parent, before);
}

static void apply_group(struct loader *loader, const struct tree *group, struct key_path *parent)
{
    for (const struct tree *value = group->first; value && !problems_full(&loader->problems); value = value->next) {
        loader->value = value;
        apply_member(loader, value, parent);
    }
    loader->value = NULL;
}

void apply_tree(struct loader *loader, const struct tree *root)
{
    struct key_path top = {.size = 0};
    apply_group(loader, root, &top);
}

/* ---- values as text: environment and command line ---- */

static bool is_list(const struct config_key *key)
{
    return key->count_offset > 0;
}

static struct tree *list_from_text(const char *text)
{
    struct tree *list = tree_new(TREE_SEQUENCE, NULL, 0);
    for (const char *at = text; list && *at;) {
        size_t size = strcspn(at, ","), begin = 0, end = size;
        while (begin < end && at[begin] == ' ')
            begin++;
        while (end > begin && at[end - 1] == ' ')
            end--;
        struct tree *element = tree_new(TREE_SCALAR, at + begin, end - begin);
        if (!element) {
            tree_free(list);
            return NULL;
        }
        tree_append(list, element);
        at += size + (at[size] == ',');
    }
    return list;
}

void apply_text(struct loader *loader, const struct config_key *key, const char *text)
{
    size_t size = strlen(text);
    if (!utf8_valid(text, size, NULL)) {
        (void)loader_refuse(loader, key->path, 0, "\"%s\" is not UTF-8", text_shown(text, size).text);
        return;
    }
    struct tree *value = is_list(key) ? list_from_text(text) : tree_new(TREE_SCALAR, text, size);
    if (value)
        apply_value(loader, key, value);
    else
        (void)loader_out_of_memory(loader);
    tree_free(value);
}
