#include "ctl/client/context.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/invocation.h"
#include "ctl/client/listing.h"
#include "ctl/client/servers.h"
#include "ctl/commands/commands.h"
#include "ctl/manifest/manifest.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/names.h"

enum { CHOICE_MODE = 0600 };

static const char example[] =
    "contexts: {production: {server: \"https://chronos.example.com\", token_file: production.token}}";

static const struct {
    const char *key, *flag, *variable;
} files[CONTEXT_FILES] = {[CONTEXT_TOKEN_FILE] = {"token_file", "token-file", "CHRONOS_TOKEN"},
                          [CONTEXT_CA_FILE] = {"ca_file", "ca-file", "CHRONOSCTL_CA_FILE"},
                          [CONTEXT_CERT_FILE] = {"cert_file", "cert-file", "CHRONOSCTL_CERT_FILE"}};

/* --- files --- */

/* `name`: "config.yaml", or "context", which has the name that `context use` has chosen: this program never changes the
 * file of the user. */
enum status context_path(const char *name, char out[FILE_PATH_SIZE], struct error *err)
{
    const char *base = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
    const struct passwd *user = home == NULL || *home == '\0' ? getpwuid(getuid()) : NULL;
    int size;
    home = user != NULL ? user->pw_dir : home;
    if (base != NULL && base[0] == '/')
        size = snprintf(out, FILE_PATH_SIZE, "%s/chronos/%s", base, name);
    else
        size = snprintf(out, FILE_PATH_SIZE, "%s/.config/chronos/%s", home != NULL ? home : "", name);
    return size > 0 && size < FILE_PATH_SIZE
               ? STATUS_OK
               : error_set(err, STATUS_INVALID, "the path of the home directory is too long");
}

static enum status read_choice(char out[CONTEXT_NAME_SIZE], struct error *err)
{
    char path[FILE_PATH_SIZE];
    struct buffer text;
    buffer_init(&text, CONTEXT_NAME_SIZE);
    enum status status = context_path("context", path, err);
    if (status == STATUS_OK)
        status = file_read(path, &text, err);
    out[0] = '\0';
    if (status == STATUS_OK && text.size > 0)
        (void)snprintf(out, CONTEXT_NAME_SIZE, "%.*s", (int)text.size, text.data);
    out[strcspn(out, "\r\n")] = '\0';
    buffer_deinit(&text);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* *ret is the object with the contexts, NULL if there are none; free *ret_file. */
static enum status read_contexts(cJSON **ret_file, const cJSON **ret, struct error *err)
{
    char path[FILE_PATH_SIZE];
    struct buffer text;
    cJSON *documents = NULL;
    const cJSON *member;
    *ret_file = NULL;
    *ret = NULL;
    buffer_init(&text, CONTEXT_FILE_MAX);
    enum status status = context_path("config.yaml", path, err);
    if (status == STATUS_OK)
        status = file_read(path, &text, err);
    bool is_there = status != STATUS_NOT_FOUND;
    if (status == STATUS_OK)
        status = yaml_to_json(text.data != NULL ? text.data : "", text.size, path, &documents, err);
    buffer_deinit(&text);
    if (status != STATUS_OK)
        return is_there ? status : STATUS_OK;
    const cJSON *document = cJSON_GetArrayItem(documents, 0), *contexts = NULL;
    if (document != NULL && !cJSON_IsObject(document))
        status = error_set(err, STATUS_INVALID, "%s: it must look like this: %s", path, example);
    cJSON_ArrayForEach(member, document) {
        if (status == STATUS_OK && strcmp(member->string, "contexts") != 0)
            status = error_set(err, STATUS_INVALID, "%s: unknown key \"%.80s\"; the only valid key is \"contexts\"",
                               path, member->string);
        contexts = member;
    }
    if (status == STATUS_OK && contexts != NULL && !cJSON_IsObject(contexts) && !cJSON_IsNull(contexts))
        status = error_set(err, STATUS_INVALID, "%s: \"contexts\" must look like this: %s", path, example);
    if (status != STATUS_OK) {
        cJSON_Delete(documents);
        return status;
    }
    *ret_file = documents;
    *ret = contexts;
    return STATUS_OK;
}

/* --- one context --- */

static enum status fail_at_key(const struct context *context, const char *key, const char *what, struct error *err)
{
    return error_set(err, STATUS_INVALID, "config.yaml: context \"%s\": %s %s", context->name, key, what);
}

/* A relative path begins in the folder of config.yaml. */
static enum status take_path(const struct context *context, const cJSON *value, char out[FILE_PATH_SIZE],
                             struct error *err)
{
    char base[FILE_PATH_SIZE];
    const char *text = cJSON_IsString(value) ? value->valuestring : "", *home = getenv("HOME");
    if (*text == '\0')
        return fail_at_key(context, value->string, "must be the name of a file", err);
    if (strncmp(text, "~/", 2) == 0 && home != NULL)
        return path_join(out, FILE_PATH_SIZE, home, text + 2, err);
    if (context_path("", base, err) != STATUS_OK)
        return err->code;
    base[strlen(base) - 1] = '\0';
    return path_join(out, FILE_PATH_SIZE, base, text, err);
}

static enum status take_servers(struct context *context, const cJSON *value, struct error *err)
{
    struct server servers[CLIENT_SERVERS_MAX];
    unsigned count;
    size_t size = 0;
    const cJSON *item = cJSON_IsArray(value) ? value->child : value;
    for (; item != NULL; item = cJSON_IsArray(value) ? item->next : NULL) {
        if (!cJSON_IsString(item) || size + strlen(item->valuestring) + 2 > sizeof context->servers)
            return fail_at_key(context, "server", "must be the URL of a server, or a list of them", err);
        size += (size_t)snprintf(context->servers + size, sizeof context->servers - size, "%s%s", size > 0 ? "," : "",
                                 item->valuestring);
    }
    if (size == 0)
        return fail_at_key(context, "server", "is missing: the URL of a server, or a list of them", err);
    return servers_parse(context->servers, servers, &count, err) == STATUS_OK
               ? STATUS_OK
               : error_wrap(err, "config.yaml: context \"%s\"", context->name);
}

static enum status take_member(struct context *context, const cJSON *member, struct error *err)
{
    static const char *const keys[] = {"server", "token_file", "ca_file", "cert_file", NULL};
    if (strcmp(member->string, "server") == 0)
        return take_servers(context, member, err);
    for (int i = 0; i < CONTEXT_FILES; i++)
        if (strcmp(member->string, files[i].key) == 0)
            return take_path(context, member, context->files[i], err);
    const char *near = nearest_word(member->string, keys);
    if (near != NULL)
        return error_set(err, STATUS_INVALID,
                         "config.yaml: context \"%s\": unknown key \"%.80s\"; did you mean \"%s\"?", context->name,
                         member->string, near);
    return error_set(
        err, STATUS_INVALID,
        "config.yaml: context \"%s\": unknown key \"%.80s\"; the valid keys are server, token_file, ca_file "
        "and cert_file",
        context->name, member->string);
}

static enum status read_context(const cJSON *json, struct context *ret, struct error *err)
{
    const cJSON *member;
    enum status status = STATUS_OK;
    *ret = (struct context){.name = ""};
    if (strlen(json->string) >= sizeof ret->name || json->string[0] == '\0' || strpbrk(json->string, "\r\n") != NULL)
        return error_set(err, STATUS_INVALID, "config.yaml: the name of a context is one line of at most %d bytes",
                         CONTEXT_NAME_SIZE - 1);
    (void)snprintf(ret->name, sizeof ret->name, "%s", json->string);
    if (!cJSON_IsObject(json) || json_get(json, "server") == NULL)
        return fail_at_key(ret, "server", "is missing: the URL of a server, or a list of them", err);
    cJSON_ArrayForEach(member, json)
        if (status == STATUS_OK)
            status = take_member(ret, member, err);
    return status;
}

static enum status no_context(const cJSON *contexts, const char *name, const char *path, struct error *err)
{
    struct names names;
    const cJSON *context;
    names_init(&names);
    cJSON_ArrayForEach(context, contexts)
        names_add(&names, context->string, strlen(context->string));
    const char *near = nearest_word(name, names.items);
    if (names.count == 0)
        return error_set(err, STATUS_NOT_FOUND, "no context \"%.100s\": %s has none; it looks like this: %s", name,
                         path, example);
    if (near != NULL)
        return error_set(err, STATUS_NOT_FOUND, "no context \"%.100s\" in %s; did you mean \"%s\"?", name, path, near);
    return error_set(err, STATUS_NOT_FOUND, "no context \"%.100s\" in %s; chronosctl context list shows all", name,
                     path);
}

static enum status find_context(const char *name, struct context *ret, struct error *err)
{
    const cJSON *contexts, *json;
    cJSON *file;
    char path[FILE_PATH_SIZE];
    if (read_contexts(&file, &contexts, err) != STATUS_OK || context_path("config.yaml", path, err) != STATUS_OK)
        return err->code;
    json = json_get(contexts, name);
    enum status status = json != NULL ? read_context(json, ret, err) : no_context(contexts, name, path, err);
    cJSON_Delete(file);
    return status;
}

/* --- for other commands --- */

/* The flags that stand for the keys would name themselves, which the user did not type. */
static enum status check_file(const struct context *context, int index, struct error *err)
{
    char path[FILE_PATH_SIZE];
    if (access(context->files[index], R_OK) == 0)
        return STATUS_OK;
    const int code = errno;
    if (context_path("config.yaml", path, err) != STATUS_OK)
        return err->code;
    return error_set_errno(err, STATUS_INVALID, code, "%s: context \"%s\": %s %s", path, context->name,
                           files[index].key, context->files[index]);
}

static bool has_variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0';
}

/* Of --server or the variable; NULL: neither is set. */
static const char *named_servers(const struct arguments *arguments)
{
    const char *given = arguments_text(arguments, "server");
    return given == NULL && has_variable("CHRONOSCTL_SERVER") ? getenv("CHRONOSCTL_SERVER") : given;
}

/* True if the context lacks a server of the list. `out` gets the first such one, or "" if the list is wrong. */
static bool find_foreign(const struct context *context, const char *list, char out[CONTEXT_URL_SIZE])
{
    struct server own[CLIENT_SERVERS_MAX], others[CLIENT_SERVERS_MAX];
    unsigned own_count, count;
    struct error ignored; /* the client reports a list that is wrong */
    out[0] = '\0';
    if (servers_parse(context->servers, own, &own_count, &ignored) != STATUS_OK ||
        servers_parse(list, others, &count, &ignored) != STATUS_OK)
        return true;
    for (unsigned i = 0; i < count; i++) {
        unsigned at = 0;
        while (at < own_count && strcmp(own[at].shown, others[i].shown) != 0)
            at++;
        if (at == own_count) {
            (void)snprintf(out, CONTEXT_URL_SIZE, "%.*s", CONTEXT_URL_SIZE - 1, others[i].shown);
            return true;
        }
    }
    return false;
}

bool context_has_servers(const struct context *context, const char *list)
{
    char foreign[CONTEXT_URL_SIZE];
    return !find_foreign(context, list, foreign);
}

/* `is_named`: by --context, which wins against variables. */
static bool gives_file(const struct context *context, const struct arguments *arguments, int index, bool is_named)
{
    return context->files[index][0] != '\0' && !arguments_has(arguments, files[index].flag) &&
           (is_named || !has_variable(files[index].variable));
}

static enum status take_whole(const struct command_set *set, struct arguments *arguments, const struct context *context,
                              bool is_named, struct error *err)
{
    arguments_add(set, arguments, "server", context->servers);
    for (int i = 0; i < CONTEXT_FILES; i++) {
        if (!gives_file(context, arguments, i, is_named))
            continue;
        if (check_file(context, i, err) != STATUS_OK)
            return err->code;
        if (has_variable(files[i].variable))
            warn_user(NULL, "%s is not used, because --context %s has a %s; --%s overrides both", files[i].variable,
                      context->name, files[i].key, files[i].flag);
        arguments_add(set, arguments, files[i].flag, context->files[i]);
    }
    return STATUS_OK;
}

/* A command that names its servers also works while the context has an error. */
static void take_if_same_cluster(const struct command_set *set, struct arguments *arguments, struct context *context)
{
    char name[CONTEXT_NAME_SIZE], foreign[CONTEXT_URL_SIZE] = "";
    struct error ignored;
    const bool is_found = read_choice(name, &ignored) == STATUS_OK && name[0] != '\0' &&
                          find_context(name, context, &ignored) == STATUS_OK;
    if (!is_found || find_foreign(context, named_servers(arguments), foreign)) {
        *context = (struct context){.name = ""};
        memcpy(context->foreign, foreign, sizeof foreign);
        (void)snprintf(context->left_out, sizeof context->left_out, "%s", is_found ? name : "");
        return;
    }
    for (int i = 0; i < CONTEXT_FILES; i++)
        if (gives_file(context, arguments, i, false) && check_file(context, i, &ignored) == STATUS_OK)
            arguments_add(set, arguments, files[i].flag, context->files[i]);
}

enum status context_take(const struct command_set *set, struct arguments *arguments, struct context *context,
                         struct error *err)
{
    char name[CONTEXT_NAME_SIZE];
    const char *given = arguments_text(arguments, "context");
    *context = (struct context){.name = ""};
    if (given != NULL)
        return find_context(given, context, err) == STATUS_OK ? take_whole(set, arguments, context, true, err)
                                                              : err->code;
    if (named_servers(arguments) != NULL) {
        take_if_same_cluster(set, arguments, context);
        return STATUS_OK;
    }
    if (read_choice(name, err) != STATUS_OK)
        return err->code;
    if (name[0] == '\0')
        return STATUS_OK;
    if (find_context(name, context, err) != STATUS_OK)
        return error_wrap(err, "the context of `chronosctl context use` (`context use --none` clears it)");
    return take_whole(set, arguments, context, false, err);
}

/* --- commands --- */

static void format_servers(const struct context *context, struct buffer *out)
{
    struct server servers[CLIENT_SERVERS_MAX];
    struct error ignored; /* read_context has parsed them */
    unsigned count = 0;
    if (servers_parse(context->servers, servers, &count, &ignored) != STATUS_OK)
        return;
    for (unsigned i = 0; i < count; i++) /* without user and password */
        buffer_appendf(out, "%s%s", i > 0 ? "," : "", servers[i].shown);
}

static bool add_context(cJSON *list, const struct context *context, bool is_used)
{
    struct buffer servers;
    buffer_init(&servers, 2 * CONTEXT_SERVERS_SIZE);
    format_servers(context, &servers);
    cJSON *item = cJSON_CreateObject();
    bool done = servers.failed == STATUS_OK && cJSON_AddStringToObject(item, "name", context->name) != NULL &&
                cJSON_AddBoolToObject(item, "in_use", is_used) != NULL &&
                cJSON_AddStringToObject(item, "server", servers.data != NULL ? servers.data : "") != NULL &&
                cJSON_AddItemToArray(list, item);
    for (int i = 0; i < CONTEXT_FILES && done; i++)
        if (context->files[i][0] != '\0')
            (void)cJSON_AddStringToObject(item, files[i].key, context->files[i]);
    if (!done)
        cJSON_Delete(item);
    buffer_deinit(&servers);
    return done;
}

static void cell_in_use(struct cell *cell)
{
    if (json_has_true(cell->object, "in_use"))
        cell_put(cell, CELL_GOOD, "yes");
}

static int show_contexts(struct invocation *invocation, const cJSON *answer)
{
    static const struct column columns[] = {
        {"IN USE", .write = cell_in_use},       {"NAME", .member = "name"},       {"SERVER", .member = "server"},
        {"TOKEN FILE", .member = "token_file"}, {"CA FILE", .member = "ca_file"}, END_OF_COLUMNS,
    };
    const cJSON *item, *list = json_get(answer, "contexts");
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, answer);
    if (invocation->format == FORMAT_NAME) {
        cJSON_ArrayForEach(item, list)
            buffer_appendf(&invocation->out, "%s\n", json_get_string(item, "name"));
        return EXIT_CODE_OK;
    }
    return listing_show(invocation, (struct layout){.columns = columns}, list);
}

static int run_context_list(struct invocation *invocation)
{
    char name[CONTEXT_NAME_SIZE] = "", path[FILE_PATH_SIZE];
    const char *used = arguments_text(&invocation->arguments, "context");
    struct error err;
    cJSON *file;
    const cJSON *contexts, *json;
    int code = EXIT_CODE_OK;
    if (read_contexts(&file, &contexts, &err) != STATUS_OK || read_choice(name, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    const char *servers = used == NULL ? named_servers(&invocation->arguments) : NULL;
    bool is_off = servers != NULL;
    used = used != NULL ? used : name;
    cJSON *answer = cJSON_CreateObject(), *list = cJSON_AddArrayToObject(answer, "contexts");
    cJSON_ArrayForEach(json, contexts) {
        struct context context;
        if (read_context(json, &context, &err) != STATUS_OK) {
            code = complain_usage("%s", err.message); /* and shows the others */
            continue;
        }
        const bool is_used =
            strcmp(used, context.name) == 0 && (servers == NULL || context_has_servers(&context, servers));
        is_off = is_off && !is_used;
        if (!add_context(list, &context, is_used))
            code = EXIT_CODE_REFUSED;
    }
    int shown = show_contexts(invocation, answer);
    if (cJSON_GetArraySize(contexts) == 0 && context_path("config.yaml", path, &err) == STATUS_OK)
        complain(NULL, "%s has no contexts; it looks like this: %s", path, example);
    if (is_off && name[0] != '\0')
        complain(NULL, "--server or the variable CHRONOSCTL_SERVER overrides the context \"%s\"", name);
    cJSON_Delete(answer);
    cJSON_Delete(file);
    return code != EXIT_CODE_OK ? code : shown;
}

static int choose_none(void)
{
    char path[FILE_PATH_SIZE];
    struct error err;
    if (context_path("context", path, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    if (unlink(path) != 0 && errno != ENOENT) {
        complain(NULL, "%s: %s", path, strerror(errno));
        return EXIT_CODE_REFUSED;
    }
    complain(NULL, "no context is in use");
    return EXIT_CODE_OK;
}

static int run_context_use(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    bool none = arguments_switch(arguments, "none", false);
    char path[FILE_PATH_SIZE], line[CONTEXT_NAME_SIZE + 1];
    struct context context;
    struct buffer servers;
    struct error err;
    if (none != (arguments->operand_count == 0))
        return complain_usage("context use needs either CONTEXT or --none; chronosctl context list shows the contexts");
    if (none)
        return choose_none();
    if (find_context(arguments->operands[0], &context, &err) != STATUS_OK) {
        complain(NULL, "%s", err.message);
        return err.code == STATUS_NOT_FOUND ? EXIT_CODE_NOT_FOUND : EXIT_CODE_USAGE;
    }
    (void)snprintf(line, sizeof line, "%s\n", context.name);
    if (context_path("context", path, &err) != STATUS_OK ||
        file_write_atomic(path, line, strlen(line), CHOICE_MODE, &err) != STATUS_OK) {
        complain(NULL, "%s", err.message);
        return EXIT_CODE_REFUSED;
    }
    buffer_init(&servers, 2 * CONTEXT_SERVERS_SIZE);
    format_servers(&context, &servers);
    buffer_appendf(&invocation->out, "context \"%s\" is in use: %s\n", context.name, servers.data);
    buffer_deinit(&servers);
    if (has_variable("CHRONOSCTL_SERVER") && !context_has_servers(&context, getenv("CHRONOSCTL_SERVER")))
        warn_user(NULL, "the variable CHRONOSCTL_SERVER is set, and overrides it");
    return EXIT_CODE_OK;
}

/* --- flags and help --- */

const struct command command_context_list = {
    .group = "context",
    .name = "list",
    .operands = "",
    .run = run_context_list,
    .is_local = true,
    .summary = "List the contexts",
    .examples = "chronosctl context list\n",
};

static const struct flag context_flags[] = {
    {"none", 0, FLAG_SWITCH, NULL, "use no context: commands go to this machine again"},
    END_OF_FLAGS,
};

const struct command command_context_use = {
    .group = "context",
    .name = "use",
    .operands = "[CONTEXT]",
    .operands_max = 1,
    .flags = context_flags,
    .run = run_context_use,
    .is_local = true,
    .summary = "Send later commands to this cluster",
    .examples = "chronosctl context use production\n"
                "chronosctl --context staging job list\n",
    .details = "--context chooses a cluster for one command. --server and $CHRONOSCTL_SERVER override context use.\n",
};
