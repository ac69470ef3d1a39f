/* Internals of a schema, for the schema*.c files. */
#ifndef CHRONOS_LIB_OPTIONS_SCHEMA_INTERNAL_H
#define CHRONOS_LIB_OPTIONS_SCHEMA_INTERNAL_H

#include "lib/base/secret_reference.h"
#include "lib/options/schema.h"
#include "lib/options/secret_text.h"

/* One option, copied and checked. `limits` is parsed by type: numbers for a value (DURATION in ms, SIZE in bytes),
 * bytes for STRING, number of elements for LIST and MAP, words for ENUM. */
struct schema_option {
    char *name;
    char *key;          /* the first part of the name, which is the key in a config */
    const char *member; /* the last part: "token" of "auth.token" */
    char *def;          /* as the plugin wrote it; NULL: no default */
    char *limits;       /* as the plugin wrote them; NULL: no limits */
    char *help;         /* NULL: no help text */
    int32_t type;
    uint32_t flags;
    bool has_least, has_most;
    int64_t least, most;
    double least_number, most_number; /* NUMBER */
    char *choices_text;               /* ENUM: `limits`, split at the bars */
    const char **choices;             /* NULL-terminated */
    cJSON *default_value;             /* `def` as a JSON value; NULL: no default */
};

struct plugin_schema {
    struct schema_option *options;
    uint32_t count;
    /* For each kind of reader, the options of jobs that may hold something to mask. */
    const struct schema_option **masked[PLUGIN_READER_COUNT];
    uint32_t masked_count[PLUGIN_READER_COUNT];
};

static inline bool schema_in_scope(const struct schema_option *option, enum plugin_scope scope)
{
    return ((option->flags & CHRONOS_OPTION_PER_JOB) != 0) == (scope == PLUGIN_SCOPE_JOB);
}

static inline bool schema_is_many(const struct schema_option *option)
{
    return (option->flags & (CHRONOS_OPTION_LIST | CHRONOS_OPTION_MAP)) != 0;
}

const char *schema_type_name(int32_t type); /* "string"; NULL: unknown */
/* The value at a dotted name; NULL if there is none. */
cJSON *schema_lookup(const cJSON *config, const char *name);

/* JSON pointers. A longer one ends after a complete part. */
struct schema_pointer {
    char text[1024];
    size_t size;
};
struct schema_pointer schema_pointer_root(void);
/* Appends "/<part>", escaped (RFC 6901). Returns the old size, so that the caller can restore it. */
size_t schema_pointer_push(struct schema_pointer *pointer, const char *part, size_t part_size);
size_t schema_pointer_push_index(struct schema_pointer *pointer, int index);
void schema_pointer_pop(struct schema_pointer *pointer, size_t size);
/* The pointer of an option: dots become slashes. */
struct schema_pointer schema_pointer_of(const char *option_name);

/* schema_check.c: checks one value against one option, including all elements of a list or map. Calls `report` for each
 * problem and returns their number. */
size_t schema_check_value(const struct schema_option *option, const cJSON *value, struct schema_pointer *at,
                          plugin_problem_report report, void *arg);
/* Checks only the length of a STRING; called again after the secrets were inserted. False: `out` has the message. */
bool schema_string_fits(const struct schema_option *option, size_t size, char *out, size_t out_size);

/* schema_mask.c: the rule that decides how much of a value is masked. */
enum mask_rule {
    MASK_NOTHING, /* for commands, names and paths */
    MASK_CODE,    /* in JSON such as a pod template: masks only the value of {name, value}, as in a map */
    MASK_URL,     /* masks credentials in a URL (secret_text.h) */
    MASK_CHAT,    /* masks its path, too */
    MASK_CONTENT, /* masks values with a secret name in a text (secret_text.h) */
    MASK_MEMBER,  /* masks the whole value if it contains credentials */
    MASK_NAMED,   /* masks the whole value because of its name; open values stay (secret_value_is_open) */
    MASK_SECRET,  /* masks everything except references */
    MASK_PATH,    /* for readers without a token: masks a URL except its server */
    MASK_ALL,     /* for readers without a token: masks any other text */
};
/* True if the config has "form": "slack" or "teams". The path of its URL is then a secret, whatever the server. */
bool schema_config_is_chat(const cJSON *config);
enum mask_rule mask_rule_in(const struct schema_option *option, const cJSON *config); /* `config` may be NULL */
/* True if the rule masks parts of a text, which mask_rule_form finds; otherwise mask_hides_whole decides. */
bool mask_rule_is_partial(enum mask_rule rule);
enum secret_form mask_rule_form(enum mask_rule rule);
bool mask_hides_whole(const char *text, enum mask_rule rule);
/* The rule for a member or element of a map, list or free JSON. */
enum mask_rule mask_rule_of_member(enum mask_rule rule, const cJSON *parent, const cJSON *member);
const char *mask_entry_name(const cJSON *entry);                /* its member "name"; NULL: it has no such text */
must_use bool schema_note_masked(struct plugin_schema *schema); /* fills `masked`; false: out of memory */
/* Appends the masked text; true if something is hidden. Out of memory sets out->failed. */
bool mask_show(const char *text, enum mask_rule rule, struct buffer *out);
/* True for URLs that the job calls: "url", "proxy" or "..._url". */
bool schema_option_is_url(const struct schema_option *option);

/* schema_unknown.c: calls `visit` for each value of a job's config that the schema does not know. False: a call has
 * returned false. */
typedef bool (*schema_unknown_visit)(void *arg, cJSON *value);
must_use bool schema_visit_unknown(const struct plugin_schema *schema, cJSON *config, schema_unknown_visit visit,
                                   void *arg);
/* False: the config has no such value. It is JSON without white space. */
bool schema_text_has_unknown(const struct plugin_schema *schema, struct bytes config);

/* schema_params.c: appends the secret, and checks that it is text. */
must_use enum status schema_resolve(const struct plugin_secret_resolver *resolver, const struct secret_piece *piece,
                                    struct buffer *out, struct error *err);

/* value_places.c: how parameters and outputs get into a text. */
enum value_escape {
    VALUE_REFUSED,
    VALUE_IN_TEXT,
    VALUE_IN_JSON,
    VALUE_IN_XML,
    VALUE_IN_URL,
    VALUE_IN_FORM,
    VALUE_IN_HEADER,
    VALUE_IN_TOPIC,
};
/* `item`: the value of the option in `config`, or one of its elements. */
enum value_escape value_escape_of(const struct plugin_schema *schema, const cJSON *config,
                                  const struct schema_option *option, const cJSON *item);
/* True if scheme, host and port end before `end`. `url` is NUL-terminated. */
bool value_url_has_server(const char *url, const char *end, bool is_resolved);

/* value_text.c: appends a STRING of a checked config, with its secrets and values. Check out->failed. */
struct value_text {
    const struct plugin_schema *schema;
    const cJSON *config;
    const struct schema_option *option;
    const cJSON *item;
    const struct plugin_secret_resolver *resolver;
    uint32_t param;       /* its position */
    struct buffer *spans; /* gets a struct chronos_span for each value */
};
must_use enum status value_text_write(const struct value_text *text, struct buffer *out, struct error *err);
/* Appends one secret of that text, which starts at `begin` in `out`. It is escaped in a JSON string, and as the value
 * of a pair in a URL's query or in a form. */
must_use enum status value_text_add_secret(const struct value_text *text, const struct secret_piece *piece,
                                           size_t begin, bool is_in_json_string, struct buffer *out, struct error *err);

#endif
