/* Values are compared as the texts of config_show, which has one text for each value. */
#include "node/config/sharing.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "node/config/loader.h"

enum { TEXT_MAX = 1024 * 1024 };

/* The entry of `statements` that has the defaults of the cluster. No node can have this name. */
#define CLUSTER_ENTRY "*"

static bool is_shared(const struct config_key *key)
{
    return key->owner != OWNER_MACHINE;
}

bool config_inherits(const struct config *own, const char *key)
{
    const struct config_key *known = config_key_of_path(key);
    if (known == NULL)
        return false;
    return is_shared(known) && config_source_of(own, known) == SOURCE_DEFAULT;
}

static void ignore_report(void *arg, const char *message)
{
    (void)arg;
    (void)message; /* the caller gets the first problem */
}

/* Maps each key to a text, or to null. The caller frees *ret, also after an error. */
static enum status read_texts(const struct config *config, cJSON **ret, struct error *err)
{
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    struct json_writer w = json_writer_on(&text);
    config_show(config, &w);
    if (text.failed)
        return error_no_memory(err);
    TRY(json_parse(text.data, text.size, ret, err));

    for (const struct config_key *key = config_keys; key < config_keys + config_key_count; key++) {
        const cJSON *value = json_get(*ret, key->path);
        if (cJSON_IsString(value) || cJSON_IsNull(value))
            continue;

        buffer_clear(&text);
        json_print(&text, value);
        if (text.failed || !cJSON_ReplaceItemInObjectCaseSensitive(*ret, key->path, cJSON_CreateString(text.data)))
            return error_no_memory(err);
    }
    return STATUS_OK;
}

static enum status load_values(const struct config_override *values, uint32_t count, struct config **ret,
                               struct error *err)
{
    const struct config_sources sources = {
        .file = "the settings of the cluster", .overrides = values, .override_count = count};
    return config_load_text(&sources, "{}", strlen("{}"), ignore_report, NULL, ret, err);
}

static enum status read_defaults(cJSON **ret, struct error *err)
{
    struct config *config = NULL;
    TRY(load_values(NULL, 0, &config, err));
    const enum status status = read_texts(config, ret, err);
    config_free(config);
    return status;
}

/* --- statements --- */

static const char *stated(const cJSON *statement, const char *part, const struct config_key *key)
{
    return json_get_string(json_get(statement, part), key->path);
}

static bool is_same(const char *a, const char *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    return strcmp(a, b) == 0;
}

bool statement_has_settings(const cJSON *statement)
{
    return json_get(statement, "file") != NULL || json_get(statement, "backup") != NULL;
}

/* What a file has set, of this machine or of an earlier one. */
static const char *from_file(const cJSON *statement, const struct config_key *key)
{
    const char *value = stated(statement, "file", key);
    return value != NULL ? value : stated(statement, "kept", key);
}

static bool is_member(const cJSON *statement)
{
    return json_has_true(statement, "is_member");
}

bool statement_is_former(const cJSON *statement)
{
    return !is_member(statement) && strcmp(statement->string, CLUSTER_ENTRY) != 0;
}

static bool member_sets(const cJSON *statements, const struct config_key *key, const char *value)
{
    const cJSON *other;
    cJSON_ArrayForEach(other, statements)
        if (is_member(other) && is_same(stated(other, "file", key), value))
            return true;
    return false;
}

bool statement_is_redundant(const cJSON *statements, const cJSON *statement)
{
    for (const struct config_key *key = config_keys; key < config_keys + config_key_count; key++)
        if (from_file(statement, key) != NULL && !member_sets(statements, key, from_file(statement, key)))
            return false;
    return !statement_had_backup(statement) || statements_find_backup(statements) != NULL;
}

bool statement_had_backup(const cJSON *statement)
{
    return json_get(statement, "backup") != NULL || json_has_true(statement, "had_backup");
}

const cJSON *statements_find_backup(const cJSON *statements)
{
    const cJSON *statement;
    cJSON_ArrayForEach(statement, statements)
        if (is_member(statement) && json_get(statement, "backup") != NULL)
            return json_get(statement, "backup");
    return NULL;
}

/* --- the value of one key --- */

struct setting {
    const char *value;  /* NULL: the default */
    const char *source; /* as in the API */
    const char *node;   /* NULL: none */
};

static struct setting setting_of_file(const cJSON *statement, const struct config_key *key)
{
    const bool is_present = is_member(statement) && stated(statement, "file", key) != NULL;
    return (struct setting){from_file(statement, key), is_present ? "file" : "former_file", statement->string};
}

/* What the node would use by itself. `node` may be NULL. */
static struct setting own_or_inherited(const cJSON *statements, const cJSON *node, const struct config_key *key)
{
    if (node != NULL && stated(node, "local", key) != NULL)
        return (struct setting){stated(node, "local", key), "environment", node->string};
    if (node != NULL && stated(node, "file", key) != NULL)
        return setting_of_file(node, key);

    const bool keeps_default = json_get(node, "upgraded") != NULL && key->owner != OWNER_CLUSTER;
    struct setting found = {.value = stated(json_get(statements, CLUSTER_ENTRY), "defaults", key), .source = "default"};
    const cJSON *other;
    cJSON_ArrayForEach(other, statements) {
        const bool is_of_upgrade = keeps_default && stated(other, "upgraded", key) != NULL;
        if (from_file(other, key) == NULL || is_of_upgrade)
            continue;

        found = setting_of_file(other, key);
        if (is_member(other) && stated(other, "file", key) != NULL)
            break;
    }
    return found;
}

static const char *text_of(struct setting setting, const struct config_key *key, const cJSON *defaults)
{
    return setting.value != NULL ? setting.value : json_get_string(defaults, key->path);
}

static int64_t amount_of(const struct config_key *key, const char *text)
{
    int64_t amount = 0;
    struct error ignored; /* such a value is never the longest */
    if (key->type == &config_type_duration)
        (void)!duration_parse(text, strlen(text), &amount, &ignored);
    else if (key->type == &config_type_size)
        (void)!size_parse(text, strlen(text), &amount, &ignored);
    else
        amount = strtoll(text, NULL, 10);
    return amount;
}

static void keep_longer(struct setting *setting, struct setting other, const struct config_key *key,
                        const cJSON *defaults)
{
    if (amount_of(key, text_of(other, key, defaults)) > amount_of(key, text_of(*setting, key, defaults)))
        *setting = other;
}

/* Any member may lead, and a deleted run never returns. So retention is the longest that any of them would use. */
static struct setting in_force(const cJSON *statements, const char *node, const struct config_key *key,
                               const cJSON *defaults)
{
    struct setting setting = own_or_inherited(statements, json_get(statements, node), key);
    if (key->owner != OWNER_RETENTION)
        return setting;

    const cJSON *other;
    cJSON_ArrayForEach(other, statements) {
        if (is_member(other))
            keep_longer(&setting, own_or_inherited(statements, other, key), key, defaults);
        if (from_file(other, key) != NULL)
            keep_longer(&setting, setting_of_file(other, key), key, defaults);
    }
    return setting;
}

/* --- this node's statement --- */

/* False: out of memory. */
static bool state(cJSON *statement, const char *part, const char *key, const char *value)
{
    if (value == NULL)
        return true;

    cJSON *values = json_get(statement, part);
    if (values == NULL)
        values = cJSON_AddObjectToObject(statement, part);
    return cJSON_AddStringToObject(values, key, value) != NULL;
}

enum status statements_set_default(cJSON *statements, const char *key, const char *value, struct error *err)
{
    cJSON *entry = json_get(statements, CLUSTER_ENTRY);
    if (entry == NULL)
        entry = cJSON_AddObjectToObject(statements, CLUSTER_ENTRY);
    return state(entry, "defaults", key, value) ? STATUS_OK : error_no_memory(err);
}

struct history {
    const cJSON *before;
    bool is_same_machine, was_upgraded;
};

static bool state_key(cJSON *statement, const struct config_key *key, enum config_source source, const char *value,
                      const struct history *history)
{
    bool is_whole = true;
    if (source != SOURCE_DEFAULT)
        is_whole = state(statement, source == SOURCE_FILE ? "file" : "local", key->path, value);

    if (source == SOURCE_FILE) {
        const bool is_unchanged = history->was_upgraded || is_same(stated(history->before, "upgraded", key), value);
        const bool is_of_upgrade = is_unchanged && json_get(statement, "upgraded") != NULL;
        is_whole &= state(statement, "upgraded", key->path, is_of_upgrade ? value : NULL);
        return is_whole;
    }

    const char *kept = stated(history->before, "kept", key);
    if (kept == NULL && !history->is_same_machine)
        kept = stated(history->before, "file", key);
    is_whole &= state(statement, "kept", key->path, kept);
    return is_whole;
}

/* Whether the value changes nothing for the other members, or all of them ask for it too. */
static bool is_welcome(const struct statement_facts *facts, const cJSON *before, const struct config_key *key,
                       const char *value, const cJSON *defaults)
{
    const char *present = text_of(in_force(facts->statements, "", key, defaults), key, defaults);
    const bool keeps_more = key->owner == OWNER_RETENTION && amount_of(key, value) >= amount_of(key, present);
    if (keeps_more || is_same(value, present))
        return true;

    uint32_t asking = 1;
    const cJSON *other;
    cJSON_ArrayForEach(other, facts->statements) {
        if (other == before || !is_member(other))
            continue;
        if (is_same(stated(other, "file", key), value) || is_same(stated(other, "local", key), value))
            return true;
        asking += is_same(stated(other, "ignored", key), value);
    }
    return asking == facts->member_count;
}

/* The file of a new machine may be left over from a test. Only a later edit of a value asks for a change. */
static bool came_with_join(const struct statement_facts *facts, const struct history *history,
                           const struct config_key *key, const char *value)
{
    if (value == NULL || key->owner == OWNER_CLUSTER)
        return false;
    if (history->is_same_machine)
        return is_same(stated(history->before, "ignored", key), value);
    return facts->is_established && !facts->was_upgraded;
}

enum status config_make_statement(const struct config *own, const struct statement_facts *facts, cJSON **ret,
                                  struct error *err)
{
    auto_json cJSON *texts = NULL;
    auto_json cJSON *defaults = NULL;
    TRY(read_texts(own, &texts, err));
    TRY(read_defaults(&defaults, err));

    const cJSON *before = json_get(facts->statements, own->cluster.node_id);
    const struct history history = {before, json_has_string(before, "machine", facts->machine), facts->was_upgraded};
    const bool keeps_upgrade = history.is_same_machine && json_get(before, "upgraded") != NULL;
    cJSON *statement = cJSON_CreateObject();
    bool is_whole = cJSON_AddStringToObject(statement, "machine", facts->machine) != NULL;
    if (facts->was_upgraded || keeps_upgrade)
        is_whole &= cJSON_AddObjectToObject(statement, "upgraded") != NULL;

    for (const struct config_key *key = config_keys; key < config_keys + config_key_count; key++) {
        if (!is_shared(key))
            continue;

        const char *value = json_get_string(texts, key->path);
        enum config_source source = config_source_of(own, key);
        const bool is_of_join = source == SOURCE_FILE && came_with_join(facts, &history, key, value);
        if (is_of_join && !is_welcome(facts, before, key, value, defaults)) {
            is_whole &= state(statement, "ignored", key->path, value);
            source = SOURCE_DEFAULT;
        }
        is_whole &= state_key(statement, key, source, value, &history);
    }

    /* The end of the backups must not go unnoticed when their machine is replaced. */
    const bool loses_backup = json_get(before, "backup") != NULL && !history.is_same_machine;
    if (own->backup.schedule == NULL && (loses_backup || json_has_true(before, "had_backup")))
        is_whole &= cJSON_AddTrueToObject(statement, "had_backup") != NULL;

    if (!is_whole) {
        cJSON_Delete(statement);
        return error_no_memory(err);
    }
    *ret = statement;
    return STATUS_OK;
}

/* --- all keys --- */

enum status config_merge_statements(const struct config *own, const cJSON *statements, bool has_all,
                                    struct config **ret, struct error *err)
{
    auto_json cJSON *texts = NULL;
    auto_json cJSON *defaults = NULL;
    TRY(read_texts(own, &texts, err));
    TRY(read_defaults(&defaults, err));

    struct config_override values[CONFIG_KEYS_MAX];
    uint32_t count = 0;
    for (const struct config_key *key = config_keys; key < config_keys + config_key_count; key++) {
        if (!is_shared(key))
            continue;

        const char *value = json_get_string(texts, key->path);
        const struct setting setting = in_force(statements, own->cluster.node_id, key, defaults);
        const bool is_set_somewhere = setting.value != NULL || config_source_of(own, key) != SOURCE_DEFAULT;
        const bool is_wanted = has_all || key->owner == OWNER_RETENTION;
        if (is_set_somewhere && is_wanted)
            value = text_of(setting, key, defaults);
        if (value != NULL)
            values[count++] = (struct config_override){key->path, value, "the settings of the cluster"};
    }
    return load_values(values, count, ret, err);
}

bool config_shares_same(const struct config *a, const struct config *b)
{
    auto_json cJSON *of_a = NULL;
    auto_json cJSON *of_b = NULL;
    struct error ignored; /* the caller then takes the newer one */
    if (read_texts(a, &of_a, &ignored) != STATUS_OK)
        return false;
    if (read_texts(b, &of_b, &ignored) != STATUS_OK)
        return false;

    for (const struct config_key *key = config_keys; key < config_keys + config_key_count; key++)
        if (is_shared(key) && !is_same(json_get_string(of_a, key->path), json_get_string(of_b, key->path)))
            return false;
    return true;
}

enum status config_write_settings(const struct config *own, const cJSON *statements, struct json_writer *w,
                                  struct error *err)
{
    static const char *const sources[] = {
        [SOURCE_DEFAULT] = "default", [SOURCE_FILE] = "file", [SOURCE_ENVIRONMENT] = "environment"};
    auto_json cJSON *texts = NULL;
    auto_json cJSON *shared = NULL;
    auto_json cJSON *defaults = NULL;
    TRY(read_texts(own, &texts, err));
    TRY(read_texts(config_in_force(own), &shared, err));
    TRY(read_defaults(&defaults, err));

    json_array_begin(w);
    for (const struct config_key *key = config_keys; key < config_keys + config_key_count; key++) {
        const enum config_source source = config_source_of(own, key);
        struct setting setting = {.source = sources[source],
                                  .node = source != SOURCE_DEFAULT ? own->cluster.node_id : NULL};
        if (is_shared(key) && statements != NULL)
            setting = in_force(statements, own->cluster.node_id, key, defaults);

        json_object_begin(w);
        json_member_string(w, "key", key->path);
        json_member_string(w, "value", json_get_string(is_shared(key) ? shared : texts, key->path));
        json_member_string(w, "belongs_to", is_shared(key) ? "cluster" : "machine");
        json_member_string(w, "source", setting.source);
        json_member_string(w, "node_id", setting.node);
        json_object_end(w);
    }
    json_array_end(w);
    return STATUS_OK;
}

/* --- differences --- */

struct comparison {
    struct buffer values;
    const char *first, *former;
    bool differs;
};

static void compare(struct comparison *comparison, const char *value, const char *kind, const char *node)
{
    if (comparison->values.size == 0)
        comparison->first = value;
    else
        buffer_append_string(&comparison->values, ", ");
    comparison->differs |= !is_same(comparison->first, value);
    buffer_appendf(&comparison->values, "%s on %s%s", value != NULL ? value : "not set", kind, node);
}

static void compare_nodes(const cJSON *statements, const struct config_key *key, const cJSON *defaults,
                          struct comparison *comparison)
{
    const cJSON *node;
    cJSON_ArrayForEach(node, statements) {
        const char *ignored = stated(node, "ignored", key);
        if (is_member(node) && ignored != NULL) {
            compare(comparison, ignored, "", node->string);
            buffer_append_string(&comparison->values, " (ignored since its join)");
        } else if (is_member(node)) {
            compare(comparison, text_of(own_or_inherited(statements, node, key), key, defaults), "", node->string);
        }

        /* Only for retention can a machine that is gone overrule a member. */
        const char *former = is_member(node) ? stated(node, "kept", key) : from_file(node, key);
        if (former != NULL && key->owner == OWNER_RETENTION) {
            compare(comparison, former, "the former machine ", node->string);
            comparison->former = node->string;
        }
    }
}

enum status config_find_differences(const cJSON *statements, config_difference report, void *arg, struct error *err)
{
    auto_json cJSON *defaults = NULL;
    TRY(read_defaults(&defaults, err));

    for (const struct config_key *key = config_keys; key < config_keys + config_key_count; key++) {
        struct comparison comparison = {.values = {.limit = TEXT_MAX}};
        if (is_shared(key))
            compare_nodes(statements, key, defaults, &comparison);
        if (comparison.differs && key->owner == OWNER_RETENTION)
            buffer_appendf(&comparison.values, "; all nodes use %s",
                           text_of(in_force(statements, "", key, defaults), key, defaults));
        if (comparison.differs && !comparison.values.failed)
            report(arg, key->path, comparison.values.data, comparison.former);
        buffer_deinit(&comparison.values);
    }
    return STATUS_OK;
}
