/* The pages under docs/ and the files in configs/ must agree with the table of keys. */
#include "fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../document.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"

enum { VALUE_SIZE = 256, SECTION_SIZE_MAX = 1 << 20 };

/* --- the reference --- */

/* ", 1 to 100"; "" for a type without limits. */
static void format_limits(const struct config_key *key, char out[VALUE_SIZE])
{
    char least[DURATION_TEXT_SIZE], most[DURATION_TEXT_SIZE];
    out[0] = '\0';
    if (key->type == &config_type_duration) {
        duration_format(key->minimum, least);
        duration_format(key->maximum, most);
    } else if (key->type == &config_type_size || key->type == &config_type_size32) {
        size_format(key->minimum, least);
        size_format(key->maximum, most);
    } else if (key->type == &config_type_integer) {
        (void)snprintf(least, sizeof least, "%lld", (long long)key->minimum);
        (void)snprintf(most, sizeof most, "%lld", (long long)key->maximum);
    } else if (key->type == &config_type_thousandths) {
        (void)snprintf(least, sizeof least, "%g", (double)key->minimum / 1000);
        (void)snprintf(most, sizeof most, "%g", (double)key->maximum / 1000);
    } else {
        return;
    }
    (void)snprintf(out, VALUE_SIZE, ", %s to %s%s%s", least, most, key->flags & KEY_UNLIMITED ? " or `unlimited`" : "",
                   key->flags & KEY_AUTO ? " or `auto`" : "");
}

static void format_value(const struct config_key *key, char out[VALUE_SIZE])
{
    char limits[VALUE_SIZE];
    size_t at = 0;
    format_limits(key, limits);
    if (key->choices == NULL)
        (void)snprintf(out, VALUE_SIZE, "%s%s", key->type->name, limits);
    for (size_t i = 0; key->choices != NULL && key->choices[i] != NULL; i++)
        at += (size_t)snprintf(out + at, VALUE_SIZE - at, "%s`%s`", i > 0 ? ", " : "", key->choices[i]);
}

static void format_default(const struct config_key *key, const struct tree *defaults, char out[VALUE_SIZE])
{
    const struct tree *value = tree_find(defaults, key->path);
    if (key->computed != NULL)
        (void)snprintf(out, VALUE_SIZE, "%s", key->computed);
    else if (value == NULL || value->kind != TREE_SCALAR || value->text[0] == '\0')
        (void)snprintf(out, VALUE_SIZE, "none");
    else
        (void)snprintf(out, VALUE_SIZE, "`%s`", value->text);
}

static void append_keys(struct buffer *out, enum document_format format)
{
    struct tree *defaults = config_defaults();
    assert_non_null(defaults);
    buffer_init(out, SECTION_SIZE_MAX);
    document_append_head(out, format, "key");
    for (uint32_t i = 0; i < config_key_count; i++) {
        const struct config_key *key = &config_keys[i];
        char name[VALUE_SIZE], value[VALUE_SIZE], standard[VALUE_SIZE];
        bool is_wildcard = config_key_is_wildcard(key);
        (void)snprintf(name, sizeof name, "%.*s%s", (int)strlen(key->path) - is_wildcard, key->path,
                       is_wildcard ? "<name>" : "");
        format_value(key, value);
        format_default(key, defaults, standard);
        if (key->owner == 0)
            fail_msg("%s needs an .owner: does it belong to the machine or to the cluster?", key->path);
        char help[2048];
        (void)snprintf(help, sizeof help, "%s%s", key->help,
                       key->owner != OWNER_MACHINE ? " Cluster-wide setting." : "");
        document_append_row(out, format, &(struct document_row){name, value, standard, help});
    }
    tree_free(defaults);
}

static void test_pages(void **state)
{
    struct buffer keys;
    (void)state;
    append_keys(&keys, DOCUMENT_MARKDOWN);
    document_check("reference/configuration.md", "keys", &keys);
    append_keys(&keys, DOCUMENT_MAN);
    document_check("man/chronos.yaml.5", "keys", &keys);
}

static void test_the_table(void **state)
{
    static const char *const rows[] = {
        "| `cluster.node_id` | name | the host's name | ",
        "| `server.http.read_timeout` | duration, 100ms to 1h | `30s` | ",
        "| `server.http.unix_socket` | path | none | ",
        "| `cluster.raft.peers` | list of addresses | none | ",
        "| `storage.min_free` | size, 0 to 1024TiB | `256MiB` | ",
        "| `storage.<name>` | group | the plugin's | ",
        "| `scheduler.catchup_window` | duration, 10s to 3650d or `unlimited` | `unlimited` | ",
        "| `scheduler.catchup_limit` | number, 1 to 10000 | `100` | ",
        "| `scheduler.default_retry_policy.jitter` | decimal, 0 to 1 | `0.1` | ",
        "| `logging.level` | `debug`, `info`, `warn`, `error` | `info` | ",
        "| `metrics.enabled` | true or false | `true` | ",
    };
    struct buffer table;
    (void)state;
    append_keys(&table, DOCUMENT_MARKDOWN);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (strstr(table.data, rows[i]) == NULL)
            fail_msg("missing: %s", rows[i]);
    buffer_deinit(&table);
}

/* --- the files in configs/ --- */

static struct buffer read_whole(const char *path)
{
    struct buffer text;
    struct error err;
    buffer_init(&text, YAML_SIZE_MAX);
    if (file_read(path, &text, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    return text;
}

/* Removes "#" before options, as a user would, and keeps comments ("# "). */
static void uncomment(struct buffer *text)
{
    size_t kept = 0;
    bool at_begin = true;
    for (size_t i = 0; i < text->size; i++) {
        char c = text->data[i];
        char next = i + 1 < text->size ? text->data[i + 1] : '\0';
        bool is_option = at_begin && c == '#' && next >= 'a' && next <= 'z';
        at_begin = c == '\n' || (at_begin && c == ' ');
        if (!is_option)
            text->data[kept++] = c;
    }
    text->size = kept;
    text->data[kept] = '\0';
}

static struct outcome sample(bool uncommented)
{
    struct buffer text = read_whole(CONFIG_SAMPLE);
    if (uncommented)
        uncomment(&text);
    struct outcome outcome = accepted(text.data);
    buffer_deinit(&text);
    return outcome;
}

static void test_the_sample_is_valid_as_it_stands_and_uncommented(void **state)
{
    (void)state;
    struct outcome outcome = sample(false);
    outcome_deinit(&outcome);
    outcome = sample(true);
    for (uint32_t i = 0; i < config_key_count; i++)
        if (!config_key_is_wildcard(&config_keys[i]) && config_line_of(outcome.config, config_keys[i].path) == 0)
            fail_msg("configs/chronos.yaml does not show %s", config_keys[i].path);
    outcome_deinit(&outcome);
}

/* The embedded text equals the file, and lacks only the computed defaults. */
static void test_defaults_are_complete(void **state)
{
    (void)state;
    struct buffer text = read_whole(CONFIG_DEFAULTS);
    assert_int_equal(text.size, config_defaults_text_size);
    assert_memory_equal(text.data, config_defaults_text, text.size);
    assert_int_equal(config_defaults_text[config_defaults_text_size], '\0');
    struct outcome outcome = accepted(text.data);
    for (uint32_t i = 0; i < config_key_count; i++) {
        bool written = config_line_of(outcome.config, config_keys[i].path) > 0;
        if (written != !config_keys[i].computed)
            fail_msg("configs/defaults.yaml: %s", config_keys[i].path);
    }
    outcome_deinit(&outcome);
    buffer_deinit(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pages),
        cmocka_unit_test(test_the_table),
        cmocka_unit_test(test_the_sample_is_valid_as_it_stands_and_uncommented),
        cmocka_unit_test(test_defaults_are_complete),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
