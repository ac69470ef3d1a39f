/* The options of a component as a schema. It checks the node's configuration and the configs of jobs, fills in defaults
 * and converts units, so that a plugin gets only valid values (struct chronos_option in chronos/plugin.h). Pure; any
 * thread. */
#ifndef CHRONOS_LIB_OPTIONS_SCHEMA_H
#define CHRONOS_LIB_OPTIONS_SCHEMA_H

#include <chronos/plugin.h>

#include "lib/base/json.h"

struct plugin_schema;

/* Replaces secrets in answers. A PUT or PATCH that contains it keeps the stored value. No config can have it as a real
 * value. */
#define PLUGIN_SECRET_MASK "********"

/* Copies and checks a plugin's option table: names, types, syntax of the limits, defaults within the limits, no
 * duplicates, no name that is both a value and a group. MISUSE with a message that names the option. */
must_use enum status plugin_schema_new(const struct chronos_option *options, uint32_t count, uint32_t stride,
                                       struct plugin_schema **ret, struct error *err);
void plugin_schema_free(struct plugin_schema *schema);
/* The option at a position, as the plugin wrote it; its texts are borrowed. False: there are fewer. */
bool plugin_schema_option(const struct plugin_schema *schema, uint32_t index, struct chronos_option *ret);

enum plugin_scope { PLUGIN_SCOPE_NODE, PLUGIN_SCOPE_JOB };

/* Converts values to the types of the options: a number or boolean for a text option becomes the text as written,
 * "yes" for a boolean option becomes true, and a choice gets its right letter case. False: out of memory. */
must_use bool plugin_schema_adapt(const struct plugin_schema *schema, enum plugin_scope scope, cJSON *config);
/* True if `key` is an option for jobs, or the group of one ("tls" of "tls.ca_file"). */
bool plugin_schema_has_job_key(const struct plugin_schema *schema, const char *key);
/* True if that option or group is marked with CHRONOS_OPTION_LEVEL_2. */
bool plugin_schema_needs_level_2(const struct plugin_schema *schema, const char *key);
/* The name of an option in `config` that only administrators may set like this; NULL: there is none. */
const char *plugin_schema_find_restricted(const struct plugin_schema *schema, const cJSON *config);
/* True if `key` is a group with options for jobs, as "tls" is. */
bool plugin_schema_has_job_group(const struct plugin_schema *schema, const char *key);
/* Collects all keys of a job's config, at most PLUGIN_OPTIONS_MAX; a group's key appears once for each of its options.
 * Returns their number. */
size_t plugin_schema_job_keys(const struct plugin_schema *schema, const char **ret_keys);

/* Reports every problem, not only the first, and returns their number. `field` is a JSON pointer below the config
 * ("/tls/ca_file", "/headers/X-A", "/argv/2"); the message is a sentence (`unknown key "comand"; did you mean
 * "command"?`). `config` NULL means {}. Does not check the length of a STRING that refers to a secret
 * (lib/base/secret_reference.h), because only the run knows it. */
typedef void (*plugin_problem_report)(void *arg, const char *field, const char *message);
size_t plugin_schema_check(const struct plugin_schema *schema, enum plugin_scope scope, const cJSON *config,
                           plugin_problem_report report, void *arg);

/* Reports each option of `config` that is marked DEPRECATED; its help text is the message. */
void plugin_schema_deprecated(const struct plugin_schema *schema, enum plugin_scope scope, const cJSON *config,
                              plugin_problem_report report, void *arg);

/* A checked config as parameters for the plugin: with defaults, converted durations and sizes, in the order of the
 * schema. */
struct plugin_params {
    struct chronos_param *items;
    uint32_t count;
    void *memory;                  /* owns every string */
    struct chronos_span *inserted; /* parameters and outputs in the items */
    uint32_t inserted_count;
    const uint8_t *holds_secret; /* one for each item, in `memory`; NULL: none does, or the resolver does not count */
};
struct value_reference;
/* `resolve` replaces secret references when the job runs: it appends the secret to `out`. NULL: texts stay as written,
 * for validate. */
struct plugin_secret_resolver {
    enum status (*resolve)(void *arg, const char *kind, const char *name, struct buffer *out, struct error *err);
    void *arg;
    /* The value of a parameter or output (lib/base/value_reference.h), or NULL. NULL: such references are plain text.
     * Otherwise secrets in content that is JSON get its escapes, too. */
    const char *(*find_value)(void *arg, const struct value_reference *reference, bool *ret_is_json);
    const uint32_t *secret_count; /* of the secrets that `resolve` has given so far; NULL: it does not count */
};
/* Reads secrets from environment variables and files (regular files of at most 64 KiB, without one trailing newline).
 * Blocks. */
extern const struct plugin_secret_resolver plugin_secret_resolver_system;
/* The same for jobs. The daemon sets its `arg` to a struct reference_guard before threads start; NULL: no guard. */
extern struct plugin_secret_resolver plugin_secret_resolver_jobs;
must_use enum status plugin_schema_params(const struct plugin_schema *schema, enum plugin_scope scope,
                                          const cJSON *config, const struct plugin_secret_resolver *resolver,
                                          struct plugin_params *ret, struct error *err);
/* The same for a config in which plugin_schema_check has just found nothing. */
must_use enum status plugin_schema_params_checked(const struct plugin_schema *schema, enum plugin_scope scope,
                                                  const cJSON *config, const struct plugin_secret_resolver *resolver,
                                                  struct plugin_params *ret, struct error *err);
void plugin_params_deinit(struct plugin_params *params); /* wipes the values */

/* For a file that an executor opens for a job. FORBIDDEN: it belongs to the node, or `is_secret` and secrets.references
 * does not allow it. Blocks. */
must_use enum status plugin_check_file(const char *path, bool is_secret, struct error *err);
/* Checks the options named "file" and "..._file", and as secrets "...client_key", "...client_cert" and "...key_file".
 */
typedef enum status (*plugin_file_check)(void *arg, const char *path, bool is_secret, struct error *err);
must_use enum status plugin_params_check_files(const struct plugin_params *params, plugin_file_check check, void *arg,
                                               struct error *err);

/* The reader of an answer. READER_VIEWER may change nothing; a config looks the same to him. READER_ANYBODY has no
 * token, and sees no text except the servers of URLs. */
enum plugin_reader { PLUGIN_READER_KNOWN, PLUGIN_READER_VIEWER, PLUGIN_READER_ANYBODY, PLUGIN_READER_COUNT };
/* Copies `config` and masks its secrets: SECRET options, members with a secret name, credentials in URLs and in content
 * (secret_text.h). Commands stay visible. NULL: out of memory. */
cJSON *plugin_schema_mask(const struct plugin_schema *schema, const cJSON *config, enum plugin_reader reader);
/* False: plugin_schema_mask would change nothing. `config` is JSON without white space. */
bool plugin_schema_may_mask(const struct plugin_schema *schema, struct bytes config, enum plugin_reader reader);
/* Replaces the masks in `config` by the stored values. INVALID with the field if `stored` (may be NULL) has no value
 * there, or if a URL that the job calls has another scheme, host or port than the stored one: otherwise the secret
 * would go to another server. */
must_use enum status plugin_schema_unmask(const struct plugin_schema *schema, cJSON *config, const cJSON *stored,
                                          struct error *err);

typedef void (*plugin_secret_found)(void *arg, struct bytes secret); /* borrowed */
/* Gives the texts of `config` that plugin_schema_mask hides from readers with a token, without references. */
void plugin_schema_secrets(const struct plugin_schema *schema, const cJSON *config, plugin_secret_found found,
                           void *arg);
/* Gives the value of a reference in `config`, and if it is a URL also its secret parts. */
void plugin_secret_parts(const cJSON *config, const char *secret, plugin_secret_found found, void *arg);

/* Writes {"options":
 * [{"name","type","required","secret","deprecated","list","map","content","default","limits","help"}...]} for a
 * scope. */
void plugin_schema_describe(const struct plugin_schema *schema, enum plugin_scope scope, struct json_writer *out);
/* The name of the first PER_JOB option, which a shorthand's string sets; NULL if there is none. */
const char *plugin_schema_first_job_option(const struct plugin_schema *schema);

#endif
