#include "agent/settings.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/cron/ledger.h"
#include "agent/text.h"
#include "agent/user.h"
#include "exec/agent_protocol/token.h"
#include "exec/attempt/unit.h"
#include "lib/base/file.h"
#include "lib/base/nearest.h"
#include "lib/base/scalar.h"
#include "lib/crontab/system.h"
#include "lib/yaml/read.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-@$\\"

static const char heading[] = "# What the cluster may do on this host; see chronos-agent(8).\n"
                              "# Allowing root or the container executor gives the cluster root on this host.\n";

bool allowed_has(const struct allowed *list, const char *name)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (strcmp(list->names[i], name) == 0)
            return true;
    return false;
}

enum status allowed_add(struct allowed *list, const char *name, struct error *err)
{
    size_t size = strlen(name);
    if (size == 0 || size >= ALLOWED_NAME_SIZE || strspn(name, NAME_CHARACTERS) != size || strchr("-@\\", name[0]))
        return error_set(err, STATUS_INVALID, "\"%.70s\" is not a name; %s", name,
                         strpbrk(name, ", ") != NULL ? "write a list such as [a, b]"
                         : strchr(name, '*') != NULL ? "patterns are not allowed, so list each name"
                                                     : "use up to 64 letters, digits, '_', '.', '-', '@' and '\\'");
    if (allowed_has(list, name))
        return STATUS_OK;
    if (list->count == ALLOWED_MAX)
        return error_set(err, STATUS_TOO_MANY, "the limit is %d names", ALLOWED_MAX);
    memcpy(list->names[list->count++], name, size + 1);
    return STATUS_OK;
}

void allowed_write(const struct allowed *list, const char *separator, struct buffer *out)
{
    for (uint32_t i = 0; i < list->count; i++)
        buffer_appendf(out, "%s%s", i > 0 ? separator : "", list->names[i]);
}

void settings_init(struct settings *settings)
{
    *settings = (struct settings){
        .users = {{AGENT_JOBS_USER}, 1},
        .executors = {{"shell"}, 1},
        .options = "{}",
        .plugins = "{}",
        .max_runs = AGENT_RUNS_DEFAULT,
        .log_level = LOG_LEVEL_INFO,
        .has_inventory = true,
    };
    if (geteuid() != 0)
        user_name_read(settings->users.names[0], ALLOWED_NAME_SIZE);
}

bool settings_allow_user(const struct settings *settings, const char *name)
{
    return allowed_has(&settings->users, name) || (settings->allows_crontab_users && strcmp(name, "root") != 0 &&
                                                   cron_user_has_crontab(settings->cron_root, name));
}

bool settings_share_output(const struct settings *settings, const char *user)
{
    return settings->shares_all_output || protocol_list_has(settings->cron_output, user);
}

/* --- reading --- */

/* A list, or one name. No value allows nothing: somebody has commented out the last entry. */
static enum status read_names(const struct tree *value, struct allowed *list, struct error *err)
{
    *list = (struct allowed){0};
    if (value->kind == TREE_SCALAR)
        return tree_is_null(value) ? STATUS_OK : allowed_add(list, value->text, err);
    for (const struct tree *item = value->first; item != NULL; item = item->next) {
        if (value->kind != TREE_SEQUENCE || item->kind != TREE_SCALAR)
            return error_set(err, STATUS_INVALID, "write a list of names, such as [a, b]");
        if (allowed_add(list, item->text, err) != STATUS_OK)
            return err->code;
    }
    return STATUS_OK;
}

static enum status read_users(const struct tree *value, struct settings *settings, struct error *err)
{
    return read_names(value, &settings->users, err);
}

static enum status read_executors(const struct tree *value, struct settings *settings, struct error *err)
{
    return read_names(value, &settings->executors, err);
}

static enum status read_cron_output(const struct tree *value, struct settings *settings, struct error *err)
{
    const struct tree *only =
        value->kind == TREE_SEQUENCE && value->first != NULL && value->first->next == NULL ? value->first : value;
    settings->shares_all_output = only->kind == TREE_SCALAR && strcmp(only->text, "*") == 0;
    if (settings->shares_all_output)
        return STATUS_OK;

    struct allowed users;
    if (read_names(value, &users, err) != STATUS_OK)
        return err->code;
    settings->cron_output[0] = '\0';
    for (uint32_t i = 0; i < users.count; i++)
        if (!protocol_list_add(settings->cron_output, sizeof settings->cron_output, users.names[i]))
            return error_set(err, STATUS_TOO_MANY, "the limit is %d KiB of names", USERS_TEXT_SIZE >> 10);
    return STATUS_OK;
}

static const char *text_of(const struct tree *value)
{
    return value->kind == TREE_SCALAR ? value->text : "";
}

static enum status add_unit(const struct tree *item, struct settings *settings, struct error *err)
{
    if (!unit_name_is_valid(text_of(item)))
        return error_set(err, STATUS_INVALID, "\"%.70s\" " UNIT_NAME_RULE, text_of(item));
    if (!protocol_list_add(settings->units, sizeof settings->units, item->text))
        return error_set(err, STATUS_TOO_MANY, "the limit is %d KiB of names", UNITS_SIZE >> 10);
    return STATUS_OK;
}

static enum status read_units(const struct tree *value, struct settings *settings, struct error *err)
{
    settings->units[0] = '\0';
    if (value->kind != TREE_SEQUENCE)
        return tree_is_null(value) ? STATUS_OK : add_unit(value, settings, err);
    for (const struct tree *item = value->first; item != NULL; item = item->next)
        if (add_unit(item, settings, err) != STATUS_OK)
            return err->code;
    return STATUS_OK;
}

static enum status read_proxy(const struct tree *value, struct settings *settings, struct error *err)
{
    struct proxy proxy;
    if (tree_is_null(value) || (value->kind == TREE_SCALAR && value->text[0] == '\0'))
        return STATUS_OK;
    if (proxy_parse(text_of(value), &proxy, err) != STATUS_OK)
        return err->code;
    TEXT_COPY(settings->proxy, value->text);
    return STATUS_OK;
}

static enum status read_no_proxy(const struct tree *value, struct settings *settings, struct error *err)
{
    struct buffer list;
    buffer_init(&list, PROXY_URL_SIZE - 1);
    buffer_append_string(&list, tree_is_null(value) ? "" : text_of(value));
    for (const struct tree *item = value->first; item != NULL; item = item->next)
        buffer_appendf(&list, "%s,", text_of(item));
    bool is_valid = !list.failed && value->kind != TREE_MAPPING;
    if (is_valid && list.size > 0)
        TEXT_COPY(settings->no_proxy, list.data);
    buffer_deinit(&list);
    return is_valid ? STATUS_OK
                    : error_set(err, STATUS_INVALID, "write a list of at most %d bytes", PROXY_URL_SIZE - 1);
}

static enum status read_max_runs(const struct tree *value, struct settings *settings, struct error *err)
{
    char *end;
    double number = (double)strtol(text_of(value), &end, 10);
    if ((*end != '\0' && !scalar_read_number(text_of(value), &number)) || number < 1 || number > AGENT_RUNS_MAX ||
        number != (uint32_t)number)
        return error_set(err, STATUS_INVALID, "use a number from 1 to %d", AGENT_RUNS_MAX);
    settings->max_runs = (uint32_t)number;
    return STATUS_OK;
}

static enum status read_log_level(const struct tree *value, struct settings *settings, struct error *err)
{
    if (!log_level_parse(text_of(value), &settings->log_level))
        return error_set(err, STATUS_INVALID, "use debug, info, warn or error");
    return STATUS_OK;
}

static enum status read_switch(const struct tree *value, bool *ret, struct error *err)
{
    return scalar_read_bool(text_of(value), ret) ? STATUS_OK : error_set(err, STATUS_INVALID, "use true or false");
}

static enum status read_inventory(const struct tree *value, struct settings *settings, struct error *err)
{
    return read_switch(value, &settings->has_inventory, err);
}

static enum status read_allow_adopt(const struct tree *value, struct settings *settings, struct error *err)
{
    return read_switch(value, &settings->allows_adopt, err);
}

static enum status read_allow_crontab_users(const struct tree *value, struct settings *settings, struct error *err)
{
    return read_switch(value, &settings->allows_crontab_users, err);
}

static enum status read_cron_root(const struct tree *value, struct settings *settings, struct error *err)
{
    if (text_of(value)[0] != '/' || strlen(value->text) >= sizeof settings->cron_root)
        return error_set(err, STATUS_INVALID, "use an absolute path of at most %d bytes", CRON_ROOT_SIZE - 1);
    TEXT_COPY(settings->cron_root, strcmp(value->text, "/") == 0 ? "" : value->text);
    return STATUS_OK;
}

static enum status read_cron_running(const struct tree *value, struct settings *settings, struct error *err)
{
    bool is_running = true;
    const enum status status = read_switch(value, &is_running, err);
    settings->is_cron_stopped = !is_running;
    return status;
}

static enum status read_options(const struct tree *value, struct settings *settings, struct error *err)
{
    return executor_options_read(value, settings->options, err);
}

static enum status read_plugins(const struct tree *value, struct settings *settings, struct error *err)
{
    return executor_plugins_read(value, settings->plugins, err);
}

static const struct key {
    const char *name;
    enum status (*read)(const struct tree *value, struct settings *settings, struct error *err);
} keys[] = {
    {"users", read_users},
    {"executors", read_executors},
    {"units", read_units},
    {"proxy", read_proxy},
    {"no_proxy", read_no_proxy},
    {"max_runs", read_max_runs},
    {"log_level", read_log_level},
    {"options", read_options},
    {"plugins", read_plugins},
    {"inventory", read_inventory},
    {"allow_adopt", read_allow_adopt},
    {"cron_root", read_cron_root},
    {"cron_running", read_cron_running},
    {"cron_output", read_cron_output},
    {"allow_crontab_users", read_allow_crontab_users},
};

static enum status read_member(const struct tree *member, struct settings *settings, struct error *err)
{
    const char *near = NULL;
    for (const struct key *key = keys; key < keys + sizeof keys / sizeof *keys; key++) {
        if (strcmp(member->key, key->name) == 0)
            return key->read(member, settings, err);
        if (edit_distance(member->key, strlen(member->key), key->name, strlen(key->name)) <= 2 ||
            (near == NULL && memmem(member->key, strlen(member->key), key->name, strlen(key->name) - 1) != NULL))
            near = key->name;
    }
    if (near != NULL)
        return error_set(err, STATUS_INVALID, "unknown key; did you mean \"%s\"?", near);
    return error_set(err, STATUS_INVALID,
                     "unknown key; use users, executors, units, options, plugins, proxy, no_proxy, max_runs, "
                     "inventory, allow_adopt, allow_crontab_users, cron_output, cron_root, cron_running or log_level");
}

struct reading {
    const char *path;
    struct error *err;
    bool has_failed;
};

static void on_fault(void *arg, const struct yaml_fault *fault)
{
    struct reading *reading = arg;
    if (fault->code == STATUS_OK || reading->has_failed)
        return;
    reading->has_failed = true;
    (void)error_set(reading->err, STATUS_INVALID, "%s:%u: %s%s%s", reading->path, fault->line, fault->key,
                    fault->key[0] != '\0' ? ": " : "", fault->sentence);
}

static enum status read_document(const char *path, const struct tree *root, struct settings *settings,
                                 struct error *err)
{
    if (root == NULL)
        return STATUS_OK;
    if (root->kind != TREE_MAPPING)
        return error_set(err, STATUS_INVALID, "%s:%u: write keys and values, such as \"users: [root]\"", path,
                         root->line);
    for (const struct tree *member = root->first; member != NULL; member = member->next)
        if (read_member(member, settings, err) != STATUS_OK)
            return error_wrap(err, "%s:%u: %.64s", path, member->line, member->key);
    return STATUS_OK;
}

enum status settings_parse(const char *path, struct bytes text, struct settings *settings, struct error *err)
{
    struct reading reading = {.path = path, .err = err};
    struct settings *read = malloc(sizeof *read);
    if (read == NULL)
        return error_no_memory(err);
    *read = *settings;
    struct tree *documents =
        yaml_read(text.size > 0 ? text.data : "", text.size, YAML_CONFIGURATION, on_fault, &reading);
    enum status status = reading.has_failed  ? STATUS_INVALID
                         : documents == NULL ? error_set(err, STATUS_INVALID, "%s: not YAML", path)
                                             : read_document(path, documents->first, read, err);
    tree_free(documents);
    if (status == STATUS_OK)
        *settings = *read;
    free(read);
    return status;
}

/* Leaves `text` empty if the file is missing. The caller deinits it. */
static enum status load(const char *path, struct buffer *text, struct settings *ret, struct error *err)
{
    struct stat file;
    buffer_init(text, SETTINGS_SIZE_MAX);
    if (geteuid() == 0 && stat(path, &file) == 0 && (file.st_uid != 0 || (file.st_mode & (S_IWGRP | S_IWOTH))))
        return error_set(err, STATUS_FORBIDDEN, "%s: users other than root can change it; run chown root and chmod 600",
                         path);
    enum status status = file_read(path, text, err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    settings_init(ret);
    return settings_parse(path, buffer_bytes(text), ret, err);
}

/* An older copy could allow more than the owner does, so it goes if the disk is full. */
static void keep_text(const char *path, const struct buffer *text)
{
    struct buffer kept;
    struct error err;
    buffer_init(&kept, SETTINGS_SIZE_MAX);
    const bool is_same = file_read(path, &kept, &err) == STATUS_OK && kept.size == text->size &&
                         (kept.size == 0 || memcmp(kept.data, text->data, kept.size) == 0);
    buffer_deinit(&kept);
    if (is_same || file_write_atomic(path, text->size > 0 ? text->data : "", text->size, 0600, &err) == STATUS_OK)
        return;
    (void)unlink(path);
    LOG_WARN("cannot keep a copy of the settings; a mistake in them stops the next start", LOG_ERROR_FIELD(&err));
}

enum status settings_check_root(const struct paths *paths, const char *root, struct error *err)
{
    struct stat folder;
    struct settings *before = malloc(sizeof *before);
    if (before == NULL)
        return error_no_memory(err);
    const bool is_new = settings_load_last_good(paths->good_settings, before) && strcmp(before->cron_root, root) != 0;
    free(before);
    if (!is_new) /* a root that is in use may be missing for a while, as a mount may */
        return STATUS_OK;
    if (root[0] != '\0' && (stat(root, &folder) != 0 || !S_ISDIR(folder.st_mode)))
        return error_set(err, STATUS_INVALID, "%s: cron_root: %.100s is not a folder", paths->settings, root);
    if (cron_ledger_check_markers(paths->data, root, err) != STATUS_OK)
        return error_wrap(err, "%s: cron_root", paths->settings);
    return STATUS_OK;
}

enum status settings_load_and_keep(const struct paths *paths, struct settings *ret, struct error *err)
{
    struct buffer text;
    struct settings *settings = malloc(sizeof *settings);
    if (settings == NULL)
        return error_no_memory(err);
    enum status status = load(paths->settings, &text, settings, err);
    if (status == STATUS_OK)
        status = settings_check_root(paths, settings->cron_root, err);
    if (status == STATUS_OK) {
        *ret = *settings;
        keep_text(paths->good_settings, &text);
    }
    free(settings);
    buffer_deinit(&text);
    return status;
}

enum status settings_load(const char *path, struct settings *ret, struct error *err)
{
    struct buffer text;
    struct settings *settings = malloc(sizeof *settings);
    if (settings == NULL)
        return error_no_memory(err);
    const enum status status = load(path, &text, settings, err);
    if (status == STATUS_OK)
        *ret = *settings;
    free(settings);
    buffer_deinit(&text);
    return status;
}

bool settings_load_last_good(const char *last_good, struct settings *ret)
{
    struct error ignored; /* the caller has the mistake of agent.yaml */
    return access(last_good, F_OK) == 0 && settings_load(last_good, ret, &ignored) == STATUS_OK;
}

/* --- writing --- */

static const char *next_line(const char *line)
{
    line += strcspn(line, "\n");
    return line + (*line == '\n');
}

/* Removes the key's line and those of its value, but not the comments after it. Returns where they stood. */
static size_t cut_key(struct buffer *text, const char *key)
{
    const char *line = text->data;
    size_t size = strlen(key);
    while (*line != '\0' && (strncmp(line, key, size) != 0 || line[size + strspn(line + size, " ")] != ':'))
        line = next_line(line);
    const char *end = next_line(line);
    for (const char *at = end; *at != '\0' && strchr(" -]#\r\n", *at) != NULL; at = next_line(at))
        if (strchr("#\r\n", at[strspn(at, " ")]) == NULL)
            end = next_line(at);
    size_t offset = (size_t)(line - text->data);
    memmove(text->data + offset, end, strlen(end) + 1);
    text->size -= (size_t)(end - line);
    return offset;
}

/* Sets the key to the list, or else to the string. "true" and "false" need no quotes. */
static void set_key(struct buffer *text, const char *key, const struct allowed *list, const char *string)
{
    struct buffer changed;
    buffer_init(&changed, SETTINGS_SIZE_MAX);
    size_t offset = cut_key(text, key);
    buffer_append(&changed, text->data, offset);
    const char *quote = list != NULL || strcmp(string, "true") == 0 || strcmp(string, "false") == 0 ? "" : "'";
    buffer_appendf(&changed, "%s%s: %s", offset > 0 && text->data[offset - 1] != '\n' ? "\n" : "", key,
                   list != NULL ? "[" : quote);
    if (list != NULL)
        allowed_write(list, ", ", &changed);
    for (; list == NULL && *string != '\0'; string++)
        buffer_appendf(&changed, "%c%s", *string, *string == '\'' ? "'" : "");
    buffer_appendf(&changed, "%s\n%s", list != NULL ? "]" : quote, text->data + offset);
    buffer_deinit(text);
    *text = changed;
}

static bool are_equal(const struct allowed *a, const struct allowed *b)
{
    for (uint32_t i = 0; i < a->count && i < b->count; i++)
        if (strcmp(a->names[i], b->names[i]) != 0)
            return false;
    return a->count == b->count;
}

/* False: the text says so already. */
static bool edit(struct buffer *text, const struct settings *stored, const struct settings *wanted)
{
    bool is_new = text->size == 0;
    const struct {
        bool differs;
        const char *key;
        const struct allowed *list;
        const char *string;
    } changes[] = {
        {is_new || !are_equal(&stored->users, &wanted->users), "users", &wanted->users, NULL},
        {is_new || !are_equal(&stored->executors, &wanted->executors), "executors", &wanted->executors, NULL},
        {strcmp(stored->proxy, wanted->proxy) != 0, "proxy", NULL, wanted->proxy},
        {strcmp(stored->no_proxy, wanted->no_proxy) != 0, "no_proxy", NULL, wanted->no_proxy},
        {wanted->shares_all_output && !stored->shares_all_output, "cron_output", NULL, "*"},
        {stored->allows_adopt != wanted->allows_adopt, "allow_adopt", NULL, wanted->allows_adopt ? "true" : "false"},
        {stored->allows_crontab_users != wanted->allows_crontab_users, "allow_crontab_users", NULL,
         wanted->allows_crontab_users ? "true" : "false"},
    };
    bool is_changed = false;
    if (is_new)
        buffer_append_string(text, heading);
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        is_changed |= changes[i].differs;
        if (changes[i].differs && !text->failed)
            set_key(text, changes[i].key, changes[i].list, changes[i].string);
    }
    return is_changed;
}

static enum status store(const char *path, struct buffer *text, const struct settings *wanted, struct error *err)
{
    struct settings check;
    settings_init(&check);
    if (text->failed || settings_parse(path, buffer_bytes(text), &check, err) != STATUS_OK ||
        edit(text, &check, wanted))
        return error_set(err, STATUS_INVALID, "%s: cannot edit a file of this layout; edit it by hand", path);
    return file_write_atomic(path, text->data, text->size, 0600, err);
}

enum status settings_store(const char *path, const struct settings *wanted, bool *ret_changed, struct error *err)
{
    struct buffer text;
    struct settings stored;
    enum status status = load(path, &text, &stored, err);
    bool is_changed = status == STATUS_OK && edit(&text, &stored, wanted);
    if (is_changed)
        status = store(path, &text, wanted, err);
    buffer_deinit(&text);
    if (status == STATUS_OK)
        *ret_changed = is_changed;
    return status;
}

/* --- the proxy --- */

static const char *setting_or_variable(const char *setting, const char *lower, const char *upper)
{
    const char *value = setting[0] != '\0' ? setting : getenv(lower);
    if (value == NULL || value[0] == '\0')
        value = getenv(upper);
    return value != NULL ? value : "";
}

const char *settings_proxy(const struct settings *settings)
{
    const char *url = setting_or_variable(settings->proxy, "https_proxy", "HTTPS_PROXY");
    return strcmp(url, "none") == 0 ? "" : url;
}

const char *settings_no_proxy(const struct settings *settings)
{
    return setting_or_variable(settings->no_proxy, "no_proxy", "NO_PROXY");
}

const char *settings_proxy_for(const struct settings *settings, const char *target)
{
    struct address address;
    if (address_split(target, &address) != NULL || proxy_is_bypassed(settings_no_proxy(settings), address.host))
        return "";
    return settings_proxy(settings);
}
