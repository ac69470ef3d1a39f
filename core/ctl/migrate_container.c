#include "ctl/migrate_container.h"

#include <string.h>

#include "base/secret_reference.h"
#include "ctl/show.h"

enum { TEXT_MAX = MIGRATE_READ_BYTES_MAX, REFERENCE_MAX = 258 /* bytes of "$(NAME)" */ };

static const cJSON *member(const cJSON *object, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(object, name);
}

/* --- $(NAME) --- */

/* Text as the container sees it. escape_literal then converts it to the form that means the same in a job. */
struct expansion {
    struct buffer text;
    size_t escaped; /* size of the part that is escaped already */
};

/* Kubernetes has no secret references in such text, so text that looks like one must stay literal. */
static void escape_literal(struct expansion *to)
{
    struct buffer literal;
    buffer_init(&literal, TEXT_MAX);
    buffer_append(&literal, to->text.size > 0 ? to->text.data + to->escaped : "", to->text.size - to->escaped);
    to->text.size = to->escaped;
    secret_text_escape(&to->text, literal.data != NULL ? literal.data : "");
    to->escaped = to->text.size;
    buffer_deinit(&literal);
}

/* Writes the replacement for a name that the container defines; false for others, which stay unchanged. */
typedef bool replace(const struct object_index *env, const char *name, struct expansion *to);

/* The value comes from the job, so its secret references must keep their meaning. */
static bool replace_by_value(const struct object_index *env, const char *name, struct expansion *to)
{
    const char *value = cJSON_GetStringValue(object_index_get(env, name)), *at = value != NULL ? value : "";
    for (struct secret_piece piece; (piece = secret_next(&at)).kind != SECRET_END;) {
        if (piece.kind == SECRET_LITERAL) {
            buffer_append(&to->text, piece.text, piece.size);
            continue;
        }
        escape_literal(to);
        buffer_appendf(&to->text, "${%s:%.*s}", piece.reference, (int)piece.size, piece.text);
        to->escaped = to->text.size;
    }
    return value != NULL;
}

static bool replace_by_variable(const struct object_index *env, const char *name, struct expansion *to)
{
    bool known = object_index_get(env, name) != NULL;
    if (known)
        buffer_appendf(&to->text, "${%s}", name);
    return known;
}

/* The size of "$(NAME)" at the beginning; 0 for other text. */
static size_t reference_size(const char *text)
{
    const char *end = text[0] == '$' && text[1] == '(' ? memchr(text, ')', strnlen(text, REFERENCE_MAX)) : NULL;
    return end != NULL ? (size_t)(end - text + 1) : 0;
}

/* "$$" becomes "$". */
static void expand(const char *text, const struct object_index *env, replace *by, struct expansion *to)
{
    while (*text != '\0' && to->text.failed == STATUS_OK) {
        char name[REFERENCE_MAX];
        size_t size = reference_size(text);
        if (size > 3) {
            memcpy(name, text + 2, size - 3);
            name[size - 3] = '\0';
            if (!by(env, name, to))
                buffer_append(&to->text, text, size);
            text += size;
            continue;
        }
        text += text[0] == '$' && text[1] == '$';
        buffer_append_char(&to->text, *text++);
    }
}

/* --- env --- */

static void add_text(struct object_index *env, const char *name, const struct buffer *text)
{
    (void)object_index_put(env, name, cJSON_CreateString(text->data != NULL ? text->data : ""));
}

/* Reads secretKeyRef: {name: web, key: password}. */
static bool add_reference(struct object_index *env, const char *name, const cJSON *from, struct buffer *remarks)
{
    const cJSON *secret = member(from, "secretKeyRef"), *map = member(from, "configMapKeyRef"),
                *source = secret != NULL ? secret : map;
    const char *of = member_string(source, "name"), *key = member_string(source, "key");
    struct buffer value;
    if (of == NULL || key == NULL)
        return false;
    buffer_init(&value, TEXT_MAX);
    buffer_appendf(&value, "${file:/etc/chronos/%s/%s/%s}", secret != NULL ? "secrets" : "configmaps", of, key);
    add_text(env, name, &value);
    buffer_deinit(&value);
    buffer_appendf(remarks, "\n%s comes from the %s %s: write its key %s to the file that env names, on each node",
                   name, secret != NULL ? "secret" : "config map", of, key);
    return true;
}

static void add_variable(struct migration *migration, struct object_index *env, const cJSON *entry,
                         struct buffer *remarks)
{
    const char *name = member_string(entry, "name"), *text = member_string(entry, "value");
    const cJSON *from = member(entry, "valueFrom");
    struct expansion value = {.escaped = 0};
    if (name == NULL || migration->failed != STATUS_OK)
        return;
    if (from != NULL && !add_reference(env, name, from, remarks))
        buffer_appendf(remarks, "\n%s is left out: only Kubernetes knows its value", name);
    if (from != NULL)
        return;
    buffer_init(&value.text, TEXT_MAX);
    expand(text != NULL ? text : "", env, replace_by_value, &value);
    escape_literal(&value);
    /* Each variable can double the one before it. */
    if (migration_spend(migration, MIGRATE_READ_BYTES, value.text.failed == STATUS_OK ? value.text.size : TEXT_MAX + 1))
        add_text(env, name, &value.text);
    buffer_deinit(&value.text);
}

static void add_sources(const cJSON *sources, struct buffer *remarks)
{
    const cJSON *source;
    cJSON_ArrayForEach(source, sources) {
        const cJSON *secret = member(source, "secretRef"), *map = member(source, "configMapRef");
        const char *name = member_string(secret != NULL ? secret : map, "name");
        buffer_appendf(remarks, "\nthe variables of the %s %s are not in the manifest: write them into env",
                       secret != NULL ? "secret" : "config map", name != NULL ? name : "");
    }
}

void container_add_environment(struct migration *migration, const cJSON *container, cJSON *job,
                               struct object_index *ret, struct buffer *remarks)
{
    const cJSON *entry;
    *ret = (struct object_index){.object = cJSON_AddObjectToObject(job, "env")};
    add_sources(member(container, "envFrom"), remarks);
    cJSON_ArrayForEach(entry, member(container, "env"))
        add_variable(migration, ret, entry, remarks);
    if (ret->count > 0)
        return;
    cJSON_DeleteItemFromObjectCaseSensitive(job, "env");
    ret->object = NULL;
}

/* --- command --- */

static void append_quoted(struct buffer *out, const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if (text[i] == '\'')
            buffer_append_string(out, "'\\''");
        else
            buffer_append_char(out, text[i]);
}

static bool is_plain(const char *text)
{
    return *text != '\0' &&
           strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=,+@%") == strlen(text);
}

/* Appends one word of a command line, with everything except variables in '...'. */
static void append_word(struct buffer *out, const char *word, const struct object_index *env)
{
    if (is_plain(word)) {
        buffer_append_string(out, word);
        return;
    }
    buffer_append_char(out, '\'');
    struct expansion expanded = {.escaped = 0};
    struct buffer *one = &expanded.text;
    buffer_init(one, TEXT_MAX);
    while (*word != '\0') {
        char piece[REFERENCE_MAX + 1];
        size_t size = reference_size(word);
        if (size == 0) {
            word += word[0] == '$' && word[1] == '$';
            append_quoted(out, word++, 1);
            continue;
        }
        memcpy(piece, word, size);
        piece[size] = '\0';
        buffer_clear(one);
        expand(piece, env, replace_by_variable, &expanded);
        if (one->size > 2 && one->data[0] == '$' && one->data[1] == '{')
            buffer_appendf(out, "'\"%s\"'", one->data);
        else
            append_quoted(out, one->data, one->size);
        word += size;
    }
    buffer_deinit(one);
    buffer_append_char(out, '\'');
}

static const char *text_at(const cJSON *list, int index)
{
    const cJSON *item = cJSON_GetArrayItem(list, index);
    return cJSON_IsString(item) ? item->valuestring : "";
}

/* Converts [/bin/bash, -c, TEXT] to TEXT for that shell. */
static bool append_script(const cJSON *words, const struct object_index *env, struct buffer *out)
{
    const char *program = text_at(words, 0), *slash = strrchr(program, '/'),
               *name = slash != NULL ? slash + 1 : program;
    if (cJSON_GetArraySize(words) != 3 || strcmp(text_at(words, 1), "-c") != 0 ||
        (strcmp(name, "sh") != 0 && strcmp(name, "bash") != 0))
        return false;
    if (strcmp(name, "bash") == 0)
        buffer_appendf(out, "#!%s%s\n", slash != NULL ? "" : "/usr/bin/env ", program);
    struct expansion script = {.escaped = 0};
    buffer_init(&script.text, TEXT_MAX);
    expand(text_at(words, 2), env, replace_by_variable, &script);
    buffer_append(out, script.text.data, script.text.size);
    buffer_deinit(&script.text);
    return true;
}

bool container_append_command(const cJSON *container, const struct object_index *env, struct buffer *out)
{
    const cJSON *command = member(container, "command"), *word;
    if (!cJSON_IsArray(command) || command->child == NULL)
        return false;
    cJSON *words = cJSON_Duplicate(command, true);
    cJSON_ArrayForEach(word, member(container, "args"))
        (void)cJSON_AddItemToArray(words, cJSON_Duplicate(word, true));
    if (!append_script(words, env, out))
        cJSON_ArrayForEach(word, words) {
            buffer_append_string(out, word != words->child ? " " : "");
            append_word(out, cJSON_IsString(word) ? word->valuestring : "", env);
        }
    cJSON_Delete(words);
    return true;
}
