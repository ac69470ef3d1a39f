#include "kubeconfig.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <yaml.h>

#include "../json_build.h"
#include "text.h"

#define EXEC_GROUP "client.authentication.k8s.io/"

enum { EXEC_WORDS_MAX = 256, EXEC_WORD_MAX = 16 << 10 }; /* of args, and of env; bytes of each */

struct reader {
    yaml_document_t document;
    char *why;
};

static const char *scalar_of(const yaml_node_t *node)
{
    return node != NULL && node->type == YAML_SCALAR_NODE ? (const char *)node->data.scalar.value : NULL;
}

static bool is_empty(const yaml_node_t *node)
{
    const char *text = scalar_of(node);

    return text != NULL && (text[0] == '\0' || (node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
                                                (strcmp(text, "null") == 0 || strcmp(text, "~") == 0)));
}

/* NULL: absent, null or empty. */
static yaml_node_t *member(struct reader *reader, const yaml_node_t *map, const char *name)
{
    if (map == NULL || map->type != YAML_MAPPING_NODE) {
        return NULL;
    }
    for (yaml_node_pair_t *pair = map->data.mapping.pairs.start; pair < map->data.mapping.pairs.top; pair++) {
        const char *key = scalar_of(yaml_document_get_node(&reader->document, pair->key));

        if (key != NULL && strcmp(key, name) == 0) {
            yaml_node_t *value = yaml_document_get_node(&reader->document, pair->value);

            return is_empty(value) ? NULL : value;
        }
    }
    return NULL;
}

/* The member `kind` of the entry with this name in one of the lists at the top. */
static yaml_node_t *find_entry(struct reader *reader, const char *list_name, const char *kind, const char *name)
{
    yaml_node_t *list = member(reader, yaml_document_get_root_node(&reader->document), list_name);

    if (name == NULL) {
        (void)text_why(reader->why, "the context names no %s", kind);
        return NULL;
    }
    if (list != NULL && list->type == YAML_SEQUENCE_NODE) {
        for (yaml_node_item_t *item = list->data.sequence.items.start; item < list->data.sequence.items.top; item++) {
            yaml_node_t *entry = yaml_document_get_node(&reader->document, *item);
            const char *entry_name = scalar_of(member(reader, entry, "name"));

            if (entry_name != NULL && strcmp(entry_name, name) == 0 && member(reader, entry, kind) != NULL) {
                return member(reader, entry, kind);
            }
        }
    }
    (void)text_why(reader->why, "there is no %s \"%s\"", kind, name);
    return NULL;
}

static bool copy_text(struct reader *reader, const yaml_node_t *map, const char *name, char **ret)
{
    const yaml_node_t *node = member(reader, map, name);

    if (node == NULL) {
        return true;
    }
    if (scalar_of(node) == NULL) {
        return text_why(reader->why, "%s must be text", name);
    }
    *ret = strdup(scalar_of(node));
    return *ret != NULL || text_why(reader->why, "out of memory");
}

static char *decode_base64(const char *text)
{
    size_t size = strlen(text);
    unsigned char *plain = calloc(1, size + 1);
    EVP_ENCODE_CTX *state = EVP_ENCODE_CTX_new();
    int most = 0, rest = 0;
    bool ok = plain != NULL && state != NULL && size <= CREDENTIALS_FILE_MAX;

    if (ok) {
        EVP_DecodeInit(state);
        ok = EVP_DecodeUpdate(state, plain, &most, (const unsigned char *)text, (int)size) >= 0 &&
             EVP_DecodeFinal(state, plain + most, &rest) == 1 && most + rest > 0;
    }
    EVP_ENCODE_CTX_free(state);
    if (!ok) {
        text_wipe((char *)plain);
        return NULL;
    }
    plain[most + rest] = '\0';
    return (char *)plain;
}

static bool copy_data(struct reader *reader, const yaml_node_t *map, const char *name, char **ret)
{
    const yaml_node_t *node = member(reader, map, name);

    if (node == NULL) {
        return true;
    }
    *ret = scalar_of(node) != NULL ? decode_base64(scalar_of(node)) : NULL;
    return *ret != NULL || text_why(reader->why, "%s must be base64", name);
}

static bool read_cluster(struct reader *reader, const yaml_node_t *cluster, struct kubeconfig *config)
{
    const char *skips = scalar_of(member(reader, cluster, "insecure-skip-tls-verify"));

    if (skips != NULL && strcasecmp(skips, "false") != 0) {
        return text_why(reader->why, "insecure-skip-tls-verify is not supported; give certificate-authority");
    }
    return copy_text(reader, cluster, "server", &config->given.server) &&
           copy_text(reader, cluster, "proxy-url", &config->given.proxy) &&
           copy_text(reader, cluster, "tls-server-name", &config->given.server_name) &&
           copy_text(reader, cluster, "certificate-authority", &config->authority_file) &&
           copy_data(reader, cluster, "certificate-authority-data", &config->given.authority);
}

static bool is_word(const char *text)
{
    return text != NULL && strnlen(text, EXEC_WORD_MAX + 1) <= EXEC_WORD_MAX;
}

static bool add_argument(struct reader *reader, const yaml_node_t *item, cJSON *args)
{
    (void)reader;
    return is_word(scalar_of(item)) && json_append(args, cJSON_CreateString(scalar_of(item)));
}

static bool add_variable(struct reader *reader, const yaml_node_t *item, cJSON *env)
{
    const yaml_node_t *given = member(reader, item, "value");
    const char *name = scalar_of(member(reader, item, "name")), *value = given != NULL ? scalar_of(given) : "";

    return is_word(name) && strchr(name, '=') == NULL && is_word(value) && json_put_text(env, name, value);
}

static bool add_each(struct reader *reader, const yaml_node_t *list, cJSON *to,
                     bool (*add)(struct reader *, const yaml_node_t *, cJSON *))
{
    if (list == NULL) {
        return true;
    }
    if (list->type != YAML_SEQUENCE_NODE ||
        list->data.sequence.items.top - list->data.sequence.items.start > EXEC_WORDS_MAX) {
        return false;
    }
    for (yaml_node_item_t *item = list->data.sequence.items.start; item < list->data.sequence.items.top; item++) {
        if (!add(reader, yaml_document_get_node(&reader->document, *item), to)) {
            return false;
        }
    }
    return true;
}

static bool says(struct reader *reader, const yaml_node_t *map, const char *name, const char *text)
{
    const char *value = scalar_of(member(reader, map, name));

    return value != NULL && strcasecmp(value, text) == 0;
}

static bool read_exec(struct reader *reader, const yaml_node_t *exec, cJSON **ret)
{
    const char *command = scalar_of(member(reader, exec, "command"));

    if (command == NULL) {
        return text_why(reader->why, "exec needs a command");
    }
    if (!says(reader, exec, "apiVersion", EXEC_GROUP "v1") && !says(reader, exec, "apiVersion", EXEC_GROUP "v1beta1")) {
        return text_why(reader->why, "exec needs apiVersion " EXEC_GROUP "v1 or v1beta1");
    }
    if (says(reader, exec, "interactiveMode", "Always")) {
        return text_why(reader->why,
                        "exec has interactiveMode Always, but a node has no terminal; use a login for services");
    }
    *ret = cJSON_Parse("{\"args\":[],\"env\":{}}");
    if (!json_put_text(*ret, "command", command) ||
        !json_put_text(*ret, "apiVersion", scalar_of(member(reader, exec, "apiVersion"))) ||
        !json_put(*ret, "provideClusterInfo", cJSON_CreateBool(says(reader, exec, "provideClusterInfo", "true")))) {
        return text_why(reader->why, "out of memory");
    }
    return (add_each(reader, member(reader, exec, "args"), json_member(*ret, "args"), add_argument) &&
            add_each(reader, member(reader, exec, "env"), json_member(*ret, "env"), add_variable)) ||
           text_why(
               reader->why,
               "exec needs args as a list of texts, and env as a list of {name, value}: at most %d of %d bytes each",
               EXEC_WORDS_MAX, EXEC_WORD_MAX);
}

/* As in kubectl, a token or a certificate wins over the plugin. */
static bool read_plugin(struct reader *reader, const yaml_node_t *user, struct kubeconfig *config)
{
    const yaml_node_t *exec = member(reader, user, "exec");

    return exec == NULL || config->given.token != NULL || config->token_file != NULL ||
           config->given.certificate != NULL || config->certificate_file != NULL ||
           read_exec(reader, exec, &config->given.exec);
}

static bool read_user(struct reader *reader, const yaml_node_t *user, struct kubeconfig *config)
{
    /* To ignore `as` would give the node other rights than the file says. */
    static const char *const refused[] = {"auth-provider", "username", "as"};

    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        if (member(reader, user, refused[i]) != NULL) {
            return text_why(reader->why,
                            "a user with `%s` is not supported; give token, tokenFile, exec or client-certificate",
                            refused[i]);
        }
    }
    return copy_text(reader, user, "token", &config->given.token) &&
           copy_text(reader, user, "tokenFile", &config->token_file) &&
           copy_text(reader, user, "client-certificate", &config->certificate_file) &&
           copy_data(reader, user, "client-certificate-data", &config->given.certificate) &&
           copy_text(reader, user, "client-key", &config->key_file) &&
           copy_data(reader, user, "client-key-data", &config->given.key) && read_plugin(reader, user, config);
}

static bool read_context(struct reader *reader, const char *name, struct kubeconfig *config)
{
    if (name == NULL) {
        name = scalar_of(member(reader, yaml_document_get_root_node(&reader->document), "current-context"));
    }
    if (name == NULL) {
        return text_why(reader->why, "there is no current-context; set it, or executors.kubernetes.context");
    }
    const yaml_node_t *context = find_entry(reader, "contexts", "context", name);
    if (context == NULL || !copy_text(reader, context, "namespace", &config->given.context_namespace)) {
        return false;
    }
    const yaml_node_t *cluster =
        find_entry(reader, "clusters", "cluster", scalar_of(member(reader, context, "cluster")));
    if (cluster == NULL || !read_cluster(reader, cluster, config)) {
        return false;
    }
    const yaml_node_t *user = find_entry(reader, "users", "user", scalar_of(member(reader, context, "user")));
    return user != NULL && read_user(reader, user, config);
}

static bool load_document(struct reader *reader, const char *text)
{
    yaml_parser_t parser;

    if (!yaml_parser_initialize(&parser)) {
        return text_why(reader->why, "out of memory");
    }
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, strlen(text));
    bool ok = yaml_parser_load(&parser, &reader->document) ||
              text_why(reader->why, "line %zu is not YAML: %s", parser.problem_mark.line + 1,
                       parser.problem != NULL ? parser.problem : "out of memory");
    yaml_parser_delete(&parser);
    return ok;
}

bool kubeconfig_parse(const char *text, const char *context, struct kubeconfig *ret, char why[CLIENT_WHY_SIZE])
{
    struct reader reader = {.why = why};
    struct kubeconfig config = {.token_file = NULL};

    if (!load_document(&reader, text)) {
        return false;
    }
    bool ok = read_context(&reader, context, &config);
    for (yaml_node_t *node = reader.document.nodes.start; node < reader.document.nodes.top; node++) {
        if (node->type == YAML_SCALAR_NODE) {
            OPENSSL_cleanse(node->data.scalar.value, node->data.scalar.length);
        }
    }
    yaml_document_delete(&reader.document);
    if (ok) {
        *ret = config;
    } else {
        kubeconfig_deinit(&config);
    }
    return ok;
}

void kubeconfig_deinit(struct kubeconfig *config)
{
    credentials_deinit(&config->given);
    free(config->authority_file);
    free(config->token_file);
    free(config->certificate_file);
    free(config->key_file);
}
