#include "ctl/migrate/kube_internal.h"

#include <string.h>

#include "ctl/manifest/object_index.h"
#include "ctl/migrate/source.h"
#include "lib/base/secret_reference.h"
#include "lib/yaml/shown.h"

enum { TEXT_MAX = MIGRATE_READ_BYTES_MAX, OBJECT_NAME_MAX = 253 };

struct conversion {
    struct migration *migration;
    const char *space;
    struct buffer *remarks;
    /* The variables so far. A string has the path of each file between two KUBE_HOLE, and then `valueint` is 1. Null:
     * only Kubernetes knows the value. */
    struct object_index env;
    bool has_named_service;
};

static const char *text_of(const struct buffer *text)
{
    return text->data != NULL ? text->data : "";
}

/* --- $(NAME) --- */

/* Such as DB_SERVICE_HOST, DB_PORT and DB_PORT_5432_TCP. */
static bool may_be_of_service(const char *name)
{
    const char *port = strstr(name, "_PORT");
    return name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_")] == '\0' &&
           (port != NULL || strstr(name, "_SERVICE_HOST") != NULL);
}

static void append_variable(struct conversion *from, const char *name, bool is_argument, struct buffer *out)
{
    const cJSON *value = object_index_get(&from->env, name);
    if (!cJSON_IsString(value))
        buffer_appendf(out, "$(%s)", name);
    else if (is_argument && value->valueint != 0)
        buffer_appendf(out, KUBE_HOLE "%s" KUBE_HOLE, name);
    else
        buffer_append_string(out, value->valuestring);
    if (value != NULL || from->has_named_service || !may_be_of_service(name))
        return;
    from->has_named_service = true;
    buffer_appendf(from->remarks, MIGRATE_DISABLED "Kubernetes may replace $(%s) by the address of a service",
                   text_shown(name, strlen(name)).text);
}

/* Returns a string; NULL after a failure. A value is not expanded again, nor is the text within an unknown $(...). */
static cJSON *expand(struct conversion *from, const char *text, bool is_argument)
{
    const char *last_closer = strrchr(text, ')');
    const size_t counted = strlen(text); /* by the reader of the file */
    struct buffer out, name;
    buffer_init(&out, TEXT_MAX);
    buffer_init(&name, TEXT_MAX);
    while (*text != '\0' && out.failed == STATUS_OK && from->migration->failed == STATUS_OK) {
        if (text[0] == '$' && text[1] == '(' && last_closer != NULL && last_closer > text) {
            const size_t size = strcspn(text + 2, ")");
            buffer_clear(&name);
            buffer_append(&name, text + 2, size);
            append_variable(from, size > 0 ? text_of(&name) : "", is_argument, &out);
            text += size + 3;
        } else {
            text += text[0] == '$' && text[1] == '$';
            buffer_append_char(&out, *text++);
        }
    }
    /* Each variable can double the one before it. */
    const size_t growth = out.failed != STATUS_OK ? TEXT_MAX + 1 : out.size > counted ? out.size - counted : 0;
    const bool fits = migration_spend(from->migration, MIGRATE_READ_BYTES, growth);
    cJSON *result = fits ? cJSON_CreateString(text_of(&out)) : NULL;
    buffer_deinit(&out);
    buffer_deinit(&name);
    return result;
}

/* --- env --- */

static bool is_file_name(const char *text)
{
    const size_t size = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
    return text[size] == '\0' && size <= OBJECT_NAME_MAX && size > strspn(text, ".");
}

/* Reads {name: web, key: password}. NULL if that names no file. */
static cJSON *file_value(struct conversion *from, const char *variable, const cJSON *reference, bool is_secret)
{
    const char *name = source_text(reference, "name"), *key = source_text(reference, "key"), *space = from->space;
    struct buffer value;
    if (name == NULL || key == NULL || !is_file_name(name) || !is_file_name(key) ||
        (space != NULL && !is_file_name(space)))
        return NULL;
    buffer_appendf(from->remarks,
                   "\n%s comes from the %s %s: write its key %s to the file that env names, on each node%s", variable,
                   is_secret ? "secret" : "config map", name, key,
                   source_bool(reference, "optional", false) ? "; the file is not optional" : "");
    buffer_init(&value, TEXT_MAX);
    /* The packages and the chart allow only this folder. No name in Kubernetes begins with "_". */
    buffer_appendf(&value, KUBE_HOLE "/etc/chronos/secrets/%s%s%s%s/%s" KUBE_HOLE, is_secret ? "" : "_configmaps/",
                   space != NULL ? space : "", space != NULL ? "/" : "", name, key);
    cJSON *result = cJSON_CreateString(text_of(&value));
    buffer_deinit(&value);
    return result;
}

static cJSON *namespace_value(const struct conversion *from, const cJSON *field)
{
    const char *path = source_text(field, "fieldPath");
    source_default(field, "apiVersion", "\"v1\"");
    return from->space != NULL && path != NULL && strcmp(path, "metadata.namespace") == 0
               ? cJSON_CreateString(from->space)
               : NULL;
}

static cJSON *value_from(struct conversion *from, const char *name, const cJSON *source)
{
    const struct shown shown = text_shown(name, strlen(name));
    const cJSON *reference;
    cJSON *value = NULL;
    if ((reference = source_object(source, "secretKeyRef")) != NULL)
        value = file_value(from, shown.text, reference, true);
    else if ((reference = source_object(source, "configMapKeyRef")) != NULL)
        value = file_value(from, shown.text, reference, false);
    else if ((reference = source_object(source, "fieldRef")) != NULL)
        value = namespace_value(from, reference);
    if (value != NULL)
        return value;
    source_mark(source, SOURCE_TAKEN);
    buffer_appendf(from->remarks, MIGRATE_DISABLED "%s is left out: only Kubernetes knows its valueFrom", shown.text);
    return cJSON_CreateNull();
}

static void read_variable(struct conversion *from, const cJSON *entry)
{
    const char *name = manifest_text(source_peek(entry, "name")), *text = manifest_text(source_peek(entry, "value"));
    const cJSON *source = *text == '\0' ? source_object(entry, "valueFrom") : NULL;
    cJSON *value = source != NULL ? value_from(from, name, source) : expand(from, text, false);
    if (cJSON_IsString(value))
        value->valueint = strchr(value->valuestring, KUBE_HOLE[0]) != NULL;
    if (!object_index_put(&from->env, name, value) && from->migration->failed == STATUS_OK)
        from->migration->failed = STATUS_NO_MEMORY;
}

static void remark_source(struct conversion *from, const cJSON *source)
{
    const cJSON *secret = source_peek(source, "secretRef");
    const char *name = source_text(secret != NULL ? secret : source_peek(source, "configMapRef"), "name");
    if (name == NULL)
        return;
    source_mark(source, SOURCE_TAKEN);
    buffer_appendf(from->remarks,
                   MIGRATE_DISABLED "the variables of the %s %s are not in the manifest (envFrom): write them into env",
                   secret != NULL ? "secret" : "config map", text_shown(name, strlen(name)).text);
}

/* Changes `text`. False: a job cannot have "$" before a reference, because "$${" is an escape. */
static bool append_value(struct buffer *out, char *text)
{
    bool is_exact = true;
    for (bool is_path = false; text != NULL; is_path = !is_path) {
        const char *piece = strsep(&text, KUBE_HOLE);
        if (is_path) {
            is_exact = is_exact && (out->size == 0 || out->data[out->size - 1] != '$');
            buffer_appendf(out, "${file:%s}", piece);
        } else {
            secret_text_escape(out, piece);
        }
    }
    return is_exact;
}

static void add_environment(struct conversion *from, cJSON *job)
{
    cJSON *env = NULL, *variable;
    struct buffer text;
    buffer_init(&text, 2 * TEXT_MAX);
    cJSON_ArrayForEach(variable, from->env.object) {
        if (!cJSON_IsString(variable))
            continue;
        buffer_clear(&text);
        if (!append_value(&text, variable->valuestring))
            buffer_appendf(from->remarks, MIGRATE_DISABLED "%s has \"$\" before a reference, which then is plain text",
                           text_shown(variable->string, strlen(variable->string)).text);
        env = env != NULL ? env : cJSON_AddObjectToObject(job, "env");
        if (text.failed != STATUS_OK ||
            cJSON_AddStringToObject(env, variable->string, text.size > 0 ? text.data : "") == NULL)
            from->migration->failed = STATUS_NO_MEMORY;
    }
    buffer_deinit(&text);
}

/* --- the rest --- */

static void read_words(struct conversion *from, const cJSON *list, cJSON *words)
{
    const cJSON *word;
    cJSON_ArrayForEach(word, list)
        if (!cJSON_AddItemToArray(words, expand(from, manifest_text(word), true)) &&
            from->migration->failed == STATUS_OK)
            from->migration->failed = STATUS_NO_MEMORY;
}

static void add_command(struct conversion *from, const cJSON *container, const char *cwd, cJSON *job)
{
    const cJSON *command = source_list(container, "command");
    const char *image = manifest_text(source_peek(container, "image"));
    const struct shown shown = text_shown(image, strlen(image));
    if (command == NULL || command->child == NULL) {
        buffer_appendf(from->remarks,
                       MIGRATE_DISABLED "the manifest does not say what the image %s runs: write its command",
                       shown.text);
        (void)cJSON_AddStringToObject(job, "command", MIGRATE_NO_COMMAND);
        return;
    }
    cJSON *words = cJSON_CreateArray();
    read_words(from, command, words);
    read_words(from, source_list(container, "args"), words);
    const struct kube_command converted = {.words = words, .env = &from->env, .cwd = cwd};
    if (from->migration->failed == STATUS_OK && !kube_command_add(&converted, job, from->remarks))
        from->migration->failed = STATUS_NO_MEMORY;
    cJSON_Delete(words);
}

static void add_folder(const char *folder, cJSON *job)
{
    struct buffer text;
    buffer_init(&text, 2 * TEXT_MAX);
    secret_text_escape(&text, folder);
    (void)cJSON_AddStringToObject(job, "cwd", text_of(&text));
    buffer_deinit(&text);
}

void container_convert(struct migration *migration, const cJSON *container, const char *space, cJSON *job,
                       struct buffer *remarks)
{
    struct conversion from = {
        .migration = migration, .space = space, .remarks = remarks, .env = {.object = cJSON_CreateObject()}};
    const char *folder = manifest_text(source_peek(container, "workingDir"));
    const cJSON *sources = source_list(container, "envFrom"), *entries = source_list(container, "env"), *entry;
    cJSON_ArrayForEach(entry, sources)
        remark_source(&from, entry);
    cJSON_ArrayForEach(entry, entries)
        if (source_as_object(entry) != NULL && migration->failed == STATUS_OK)
            read_variable(&from, entry);
    add_command(&from, container, *folder != '\0' ? folder : NULL, job);
    add_environment(&from, job);
    if (*folder != '\0')
        add_folder(folder, job);
    cJSON_Delete(from.env.object);
    object_index_deinit(&from.env);
}
