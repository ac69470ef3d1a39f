#include "node/config/config.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "lib/base/limits.h"
#include "lib/yaml/read.h"
#include "node/config/backends.h"
#include "node/config/defaults.h"
#include "node/config/loader.h"
#include "node/config/warnings.h"

/* Callers see struct config; the other members serve config_line_of. */
struct loaded {
    struct config config; /* must be first: both structs have the same address */
    struct tree *file;    /* NULL: no file */
    char *file_name;
    cJSON *backends;               /* the options of each backend that is not in use */
    struct buffer warnings;        /* as in struct loader */
    bool is_text[CONFIG_KEYS_MAX]; /* by index in config_keys: the environment or command line set the final value */
    enum config_source sources[CONFIG_KEYS_MAX];
};
static_assert(offsetof(struct loaded, config) == 0, "config_free casts");

static const struct loaded *loaded_of(const struct config *config)
{
    return config->loaded;
}

void config_free(struct config *config)
{
    if (!config)
        return;
    for (uint32_t i = 0; i < config_key_count; i++)
        if (config_keys[i].type->clear)
            config_keys[i].type->clear(config, &config_keys[i]);
    struct loaded *loaded = (struct loaded *)(void *)config;
    tree_free(loaded->file);
    free(loaded->file_name);
    cJSON_Delete(loaded->backends);
    buffer_deinit(&loaded->warnings);
    free(loaded);
}

const char *config_file_of(const struct config *config)
{
    return loaded_of(config)->file_name;
}

enum config_source config_source_of(const struct config *config, const struct config_key *key)
{
    return loaded_of(config)->sources[key - config_keys];
}

const struct config *config_in_force(const struct config *config)
{
    const struct config *merged = config->in_force;
    return merged != NULL ? merged : config;
}

void config_put_in_force(const struct config *config, struct config *merged)
{
    if (merged != NULL) { /* callers pass `scheduler` on as a whole */
        merged->scheduler.misfire_threshold_ms = config->scheduler.misfire_threshold_ms;
        merged->scheduler.clock_tolerance_ms = config->scheduler.clock_tolerance_ms;
        merged->scheduler.grace_ms = config->scheduler.grace_ms;
    }
    ((struct config *)config)->in_force = merged;
}

int config_line_of(const struct config *config, const char *key)
{
    const struct loaded *loaded = loaded_of(config);
    const struct config_key *known = config_key_of_path(key);
    if (!loaded->file || (known && loaded->is_text[known - config_keys]))
        return 0;
    const struct tree *found = tree_find(loaded->file, key);
    return found ? (int)found->line : 0;
}

void config_report_warnings(const struct config *config, config_report report, void *arg)
{
    const struct buffer *warnings = &loaded_of(config)->warnings;
    for (size_t at = 0; at < warnings->size; at += strlen(warnings->data + at) + 1)
        report(arg, warnings->data + at);
}

struct reading {
    const char *label;
    struct problems *problems;
    struct loader *loader; /* gets the warnings; NULL: they are dropped */
};

static void report_fault(void *arg, const struct yaml_fault *fault)
{
    const struct reading *reading = arg;
    struct place place = {.label = reading->label, .line = fault->line};
    if (fault->code != STATUS_OK)
        problem_add(reading->problems, place, fault->code, fault->key, "%s", fault->sentence);
    else if (reading->loader)
        loader_warn(reading->loader, fault->line, fault->sentence);
}

/* The mapping at the top level; NULL after a report. An empty document (a lone `---`) sets nothing. */
static struct tree *parse(const char *text, size_t size, struct reading reading)
{
    const char *label = reading.label;
    struct problems *problems = reading.problems;
    struct tree *documents = yaml_read(text, size, YAML_CONFIGURATION, report_fault, &reading);
    if (!documents)
        return NULL;
    struct tree *root = tree_take_first(documents);
    tree_free(documents);
    if (root && root->kind == TREE_MAPPING)
        return root;
    struct place place = {.label = label, .line = root ? root->line : 1};
    bool is_refused = root && root->refused, is_empty = !root || (tree_is_null(root) && !is_refused);
    const char *kind = root ? tree_kind_name(root) : "";
    tree_free(root);
    root = is_empty ? tree_new(TREE_MAPPING, NULL, 0) : NULL;
    if (is_empty && !root)
        problem_add(problems, (struct place){.label = label}, STATUS_NO_MEMORY, "", "out of memory");
    else if (!is_empty && !is_refused)
        problem_add(problems, place, STATUS_MALFORMED, "",
                    "a configuration is a group of keys (\"cluster:\", \"server:\", ...), not %s", kind);
    return root;
}

struct tree *config_defaults(void)
{
    struct error err;
    struct problems problems = {.first = &err};
    return parse(config_defaults_text, config_defaults_text_size,
                 (struct reading){.label = "defaults.yaml", .problems = &problems});
}

static void begin_source(struct loader *loader, const char *label, bool is_default)
{
    loader->label = label;
    loader->is_default = is_default;
    loader->is_text = false;
}

static void apply_defaults(struct loader *loader)
{
    begin_source(loader, "defaults.yaml", true);
    struct tree *defaults = config_defaults();
    if (defaults)
        apply_tree(loader, defaults);
    else
        (void)loader_out_of_memory(loader);
    tree_free(defaults);
}

/* Returns the tree, which the caller frees; NULL after a report. */
static struct tree *apply_yaml(struct loader *loader, const char *text, size_t size)
{
    struct tree *tree = parse(text, size, (struct reading){loader->label, &loader->problems, loader});
    loader->text = (struct bytes){text, size};
    if (tree)
        apply_tree(loader, tree);
    loader->text = (struct bytes){NULL, 0};
    return tree;
}

static void apply_file_text(struct loader *loader, const char *label, const char *text, size_t size)
{
    begin_source(loader, label, false);
    loader->file_label = label;
    loader->file = apply_yaml(loader, text, size);
}

static void apply_file(struct loader *loader, const char *path)
{
    struct buffer text;
    struct error err;
    buffer_init(&text, YAML_SIZE_MAX);
    enum status status = file_read(path, &text, &err);
    struct place place = {.label = path};
    if (status == STATUS_OK)
        apply_file_text(loader, path, text.data, text.size);
    else if (status == STATUS_TOO_LARGE)
        problem_add(&loader->problems, place, status, "", "larger than %d bytes", YAML_SIZE_MAX);
    else
        problem_add(&loader->problems, place, status, "", "cannot be read: %s", err.message);
    buffer_deinit(&text);
}

/* Settings that the package chose at the first installation. The file installation.yaml lies beside the main file,
 * which overrides it. */
static void apply_installation(struct loader *loader, const char *file)
{
    static const char name[] = "installation.yaml";
    const char *slash = strrchr(file, '/');
    struct buffer text;
    struct error err;
    if (asprintf(&loader->installation, "%.*s%s", slash ? (int)(slash + 1 - file) : 0, file, name) < 0) {
        loader->installation = NULL;
        (void)loader_out_of_memory(loader);
        return;
    }
    begin_source(loader, loader->installation, false);
    buffer_init(&text, YAML_SIZE_MAX);
    enum status status = file_read(loader->installation, &text, &err);
    if (status == STATUS_OK)
        tree_free(apply_yaml(loader, text.data, text.size));
    else if (status != STATUS_NOT_FOUND)
        problem_add(&loader->problems, (struct place){.label = loader->label}, status, "", "cannot be read: %s",
                    err.message);
    buffer_deinit(&text);
}

static void apply_overrides(struct loader *loader, const struct config_override *overrides, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        begin_source(loader, overrides[i].source, false);
        loader->is_text = true;
        const struct config_key *key = config_key_of_path(overrides[i].key);
        if (key)
            apply_text(loader, key, overrides[i].value);
        else
            (void)loader_refuse(loader, overrides[i].key, 0, "unknown key");
    }
}

/* ---- defaults that depend on the machine ---- */

/* The first label of the host name in lower case; other characters become "-". */
static void host_label(char out[NODE_NAME_MAX + 1])
{
    char host[256] = "";
    if (gethostname(host, sizeof host - 1) != 0)
        host[0] = '\0';
    size_t size = 0;
    for (const char *at = host; *at && *at != '.' && size < NODE_NAME_MAX; at++) {
        char c = *at >= 'A' && *at <= 'Z' ? (char)(*at - 'A' + 'a') : *at;
        bool good = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (good || size > 0)
            out[size++] = good ? c : '-';
    }
    while (size > 0 && out[size - 1] == '-')
        size--;
    out[size] = '\0';
    if (size == 0)
        (void)snprintf(out, NODE_NAME_MAX + 1, "chronos");
}

static bool set_formatted(struct loader *loader, char **member, const char *directory, const char *name)
{
    if (*member)
        return true;
    if (asprintf(member, "%s%s%s", directory, *directory ? "/" : "", name) >= 0)
        return true;
    *member = NULL;
    return loader_out_of_memory(loader);
}

static void compute_defaults(struct loader *loader, const char *program_directory)
{
    struct config *config = loader->config;
    char label[NODE_NAME_MAX + 1];
    host_label(label);
    loader->label = "defaults";
    bool good = set_formatted(loader, &config->cluster.node_id, "", label);
    good = good && set_formatted(loader, &config->plugins.directory, program_directory ? program_directory : "",
                                 "../lib/chronos/plugins");
    good = good && set_formatted(loader, &config->agents.install_directory, program_directory ? program_directory : "",
                                 "../share/chronos/agents");
    /* A missing data_dir was reported already. */
    if (good && config->cluster.data_dir)
        (void)set_formatted(loader, &config->storage.log_dir, config->cluster.data_dir, "log");
}

/* Without storage.backend, existing data keeps its backend, so that a default never causes a conversion. */
static void apply_kept_backend(struct loader *loader)
{
    const struct config *config = loader->config;
    if (config->cluster.data_dir == NULL || !config_is_default(config, "storage.backend"))
        return;

    char backend[DATA_DIR_BACKEND_SIZE];
    struct error ignored; /* there is no data yet, or the start reports the marker */
    loader->label = "cluster.data_dir";
    if (data_dir_read_backend(config->cluster.data_dir, backend, &ignored) == STATUS_OK)
        apply_text(loader, config_key_of_path("storage.backend"), backend);
}

/* Moves the options of the chosen backend into the configuration. */
static void choose_backend(struct loader *loader)
{
    struct config *config = loader->config;
    if (config->storage.backend)
        config->storage.options = cJSON_DetachItemFromObjectCaseSensitive(loader->backends, config->storage.backend);
}

/* ---- loading ---- */

static enum status loader_init(struct loader *loader, config_report report, void *arg, struct error *err)
{
    *loader = (struct loader){.problems = {.report = report, .arg = arg, .first = err}, .label = ""};
    struct loaded *loaded = calloc(1, sizeof *loaded);
    loader->backends = cJSON_CreateObject();
    cJSON *executors = cJSON_CreateObject();
    if (!loaded || !loader->backends || !executors) {
        free(loaded);
        cJSON_Delete(loader->backends);
        cJSON_Delete(executors);
        return error_set(err, STATUS_NO_MEMORY, "load configuration: out of memory");
    }
    buffer_init(&loader->warnings, YAML_SIZE_MAX);
    loader->config = &loaded->config;
    loader->config->loaded = loaded;
    loader->config->executors.options = executors;
    for (uint32_t i = 0; i < config_key_count; i++)
        config_key_environment(&config_keys[i], loader->variables[i]);
    return STATUS_OK;
}

/* Releases everything that the loader holds; sets *ret only on success. */
static enum status loader_finish(struct loader *loader, struct config **ret)
{
    struct loaded *loaded = (struct loaded *)(void *)loader->config;
    loaded->file = loader->file;
    loaded->warnings = loader->warnings;
    if (loader->file_label) {
        loaded->file_name = strdup(loader->file_label);
        if (!loaded->file_name)
            (void)loader_out_of_memory(loader);
    }
    for (uint32_t i = 0; i < config_key_count; i++)
        loaded->is_text[i] = loader->origins[i].is_text;
    loaded->backends = loader->backends;
    free(loader->installation);
    if (loader->problems.count > 0) {
        config_free(loader->config);
        return loader->problems.first->code;
    }
    *ret = loader->config;
    return STATUS_OK;
}

static void note_sources(struct loader *loader)
{
    struct loaded *loaded = (struct loaded *)(void *)loader->config;
    for (uint32_t i = 0; i < config_key_count; i++)
        if (loader->origins[i].place.label != NULL)
            loaded->sources[i] = loader->origins[i].is_text ? SOURCE_ENVIRONMENT : SOURCE_FILE;
}

static enum status load(const struct config_sources *sources, bool has_text, const char *text, size_t size,
                        config_report report, void *arg, struct config **ret, struct error *err)
{
    struct loader loader;
    enum status status = loader_init(&loader, report, arg, err);
    if (status != STATUS_OK)
        return status;
    apply_defaults(&loader);
    if (!has_text && sources->file)
        apply_installation(&loader, sources->file);
    if (has_text)
        apply_file_text(&loader, sources->file, text, size);
    else if (sources->file)
        apply_file(&loader, sources->file);
    loader.config->jobs.is_used = sources->jobs != NULL;
    begin_source(&loader, "", false);
    if (sources->environment)
        apply_environment(&loader, sources->environment);
    apply_overrides(&loader, sources->overrides, sources->override_count);
    note_sources(&loader);
    const bool needs_tokens = !has_text && apply_member_file(&loader);
    if (!has_text) {
        apply_kept_name(&loader);
        apply_kept_backend(&loader);
    }
    if (sources->jobs != NULL)
        apply_jobs_option(&loader);
    compute_defaults(&loader, sources->program_directory);
    check_config(&loader);
    loader.config->auth.enabled |= needs_tokens || sources->jobs != NULL;
    choose_backend(&loader);
    return loader_finish(&loader, ret);
}

enum status config_load(const struct config_sources *sources, config_report report, void *arg, struct config **ret,
                        struct error *err)
{
    return load(sources, false, NULL, 0, report, arg, ret, err);
}

enum status config_load_text(const struct config_sources *sources, const char *text, size_t size, config_report report,
                             void *arg, struct config **ret, struct error *err)
{
    assert(sources->file);
    return load(sources, true, text, size, report, arg, ret, err);
}

bool config_is_default(const struct config *config, const char *key)
{
    return config_source_of(config, config_key_of_path(key)) == SOURCE_DEFAULT;
}

cJSON *config_backend_options(const struct config *config, const char *backend)
{
    if (strcmp(backend, config->storage.backend) == 0)
        return config->storage.options;
    return cJSON_GetObjectItemCaseSensitive(loaded_of(config)->backends, backend);
}

bool config_has_people(const struct config *config)
{
    return config->auth.user_count > 0 || config->oidc.issuer != NULL || config->proxy.secret != NULL;
}

bool config_has_first_sign_in(const struct config *config)
{
    return config->auth.first_sign_in && (config->cluster_raft.peer_count == 0 || config->cluster_raft.is_pinned);
}

bool config_trusts_only_owner(const struct config *config)
{
    return !config->auth.enabled && !config->is_network_trusted;
}

/* Addresses are IP literals. True for 127.0.0.0/8 and ::1. */
static bool is_loopback(const char *address)
{
    return strncmp(address, "127.", 4) == 0 || strncmp(address, "[::1]:", 6) == 0;
}

bool config_http_is_loopback(const struct config *config)
{
    return config->server.http_address[0] == '\0' || is_loopback(config->server.http_address); /* "": no port */
}

bool config_http_is_open(const struct config *config)
{
    return !config->auth.enabled && !config_http_is_loopback(config);
}

bool config_http_is_plain(const struct config *config)
{
    return config->auth.enabled && config->server.tls_cert_file == NULL && !config_http_is_loopback(config);
}

bool config_raft_is_plain(const struct config *config)
{
    const bool has_tls = config->cluster_raft.tls_cert_file != NULL || config->cluster_raft.is_pinned;
    return config->cluster_raft.address != NULL && !has_tls;
}

bool config_raft_is_open(const struct config *config)
{
    return config_raft_is_plain(config) && !is_loopback(config->cluster_raft.address);
}

bool config_raft_bypasses_tokens(const struct config *config)
{
    return config->auth.enabled && !config->is_network_trusted && config_raft_is_open(config);
}

struct bytes config_public_url(const struct config *config)
{
    const char *url = config->server.public_url != NULL ? config->server.public_url : "";
    size_t size = strlen(url);
    while (size > 0 && url[size - 1] == '/')
        size--;
    return (struct bytes){url, size};
}
