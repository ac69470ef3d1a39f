/* Types of openapi.yaml as JSON Schema. The head of that file explains their notation. */
#ifndef CHRONOS_NODE_API_OPENAPI_TYPE_H
#define CHRONOS_NODE_API_OPENAPI_TYPE_H

#include "lib/yaml/tree.h"
#include "node/api/openapi/openapi.h"

struct openapi {
    struct json_writer w;
    const struct openapi_node *node;
    const struct tree *source; /* openapi.yaml */
    openapi_report report;
    void *arg;
};

/* --- texts (text.c) --- */

void openapi_wrong(const struct openapi *o, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* The text of a type; reports a list or mapping. */
const char *type_text(const struct openapi *o, const struct tree *value);
/* The part before " - ", without its blanks; *ret_about gets the description behind it, or "". */
struct bytes type_split(const char *text, const char **ret_about);
/* Takes `word` from the front, if it is there as a whole word. */
bool type_take(struct bytes *text, const char *word);
/* Takes the first of the types with " or " between them; false: there is none left. */
bool type_take_part(struct bytes *text, struct bytes *ret);
/* Takes limits such as "1..PAGE_MAX" from the front; without them, both members are false. */
struct type_range {
    bool has_least, has_most;
    int64_t least, most;
};
struct type_range type_take_range(const struct openapi *o, struct bytes *text);
/* A key such as "name?" without its mark; *ret_mark is '?', '!' or '\0'. */
enum { OPENAPI_NAME_SIZE = 64 };
void type_name(const char *key, char out[OPENAPI_NAME_SIZE], char *ret_mark);
/* The entry of a section, such as "types"; a field may have a mark. NULL: there is none. */
const struct tree *openapi_find(const struct openapi *o, const char *section, struct bytes name);

/* --- JSON (type.c) --- */

/* Writes an object: the schema of a type. `field`: the name of what has this type, for `job field`. */
void openapi_schema(struct openapi *o, const char *text, const char *field);
/* Writes all types as an object. */
void openapi_types(struct openapi *o);
/* Writes the options of executors as members of that object (options.c). */
void openapi_configs(struct openapi *o);
/* The name of that type: "ShellConfig". */
void openapi_config_name(const char *executor, char out[OPENAPI_NAME_SIZE]);
/* Writes a value of openapi.yaml as it is (example.c). */
void openapi_tree(struct json_writer *w, const struct tree *value);
/* Writes a value of the type (example.c). */
void openapi_example(struct openapi *o, struct bytes type, const char *field);
/* False: `examples` has none for this type or name, and openapi_example would make one up. */
bool openapi_has_example(const struct openapi *o, struct bytes type, const char *field);

/* --- executors in a job or notifier (executors.c) --- */

void openapi_shorthands(struct openapi *o);                  /* members of `properties` */
void openapi_other_members(struct openapi *o, bool is_job);  /* the member `patternProperties` */
void openapi_executor_rules(struct openapi *o, bool is_job); /* schemas, as elements of a list */

/* --- tables of the code (words.c) --- */

/* The words of a type such as RunStatus, one for each call; NULL after the last one, or if the code has no such type.
 * *cursor is 0 at first. */
const char *openapi_word(struct bytes type, uint32_t *cursor);
/* The types that have words; NULL after the last one. *ret_grows: a new version can add some. */
const char *openapi_word_type(uint32_t index, bool *ret_grows);
/* A constant of lib/base/limits.h. */
bool openapi_limit(struct bytes name, int64_t *ret);
/* False: clients never see the code. */
bool openapi_status_is_sent(enum status status);

/* --- answers (status.c) --- */

/* What decides which errors a request can get. */
struct openapi_request {
    const struct route *route;
    const char *takes, *refuses; /* of openapi.yaml; "": nothing */
    const char *unavailable;     /* the same: the type that status 503 can have besides a problem */
};
/* Writes one member for each status with which the request can be refused. */
void openapi_refusals(struct openapi *o, const struct openapi_request *request);
/* Writes the answers that these members refer to, as an object. */
void openapi_responses(struct openapi *o);

#endif
