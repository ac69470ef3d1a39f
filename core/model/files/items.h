/* Files of jobs: YAML, JSON or NDJSON. A file contains one job, a list of jobs, an object with the lists `jobs`,
 * `calendars`, `locks`, `variables`, `notifiers` and `teams`, or several documents of these kinds. */
#ifndef CHRONOS_MODEL_FILES_ITEMS_H
#define CHRONOS_MODEL_FILES_ITEMS_H

#include <stdbool.h>

#include "lib/base/map.h"
#include "model/files/kinds.h"
#include "model/files/yaml_to_json.h"

enum {
    MANIFEST_JOBS_MAX = 100000,
    MANIFEST_NAMES_MAX = 2 * MANIFEST_JOBS_MAX, /* jobs of the files, and other jobs that they depend on */
    MANIFEST_JSON_VALUES_MAX = 4000000,         /* of a file: bounds its tree at about 300 MB */
    MANIFEST_ITEM_VALUES_MAX = 131072,          /* more do not fit into JOB_DOCUMENT_MAX */
    MANIFEST_LABEL_SIZE = 512,
};

struct manifest_item {
    enum kind kind;
    cJSON *json;      /* borrowed from the manifest's documents */
    const char *file; /* the file's name; borrowed from the caller of manifest_add */
    char *label;      /* `jobs.yaml:12: job "x"`, for messages */
    bool has_cycle;   /* a job in or below a cycle of depends_on, after the files were applied */
    char *cycle;      /* "a -> b -> a" for the jobs of a cycle that manifest_sort has followed; otherwise NULL */
};

struct manifest {
    enum kind plain;          /* the kind of objects outside a named list; `{.plain = KIND_JOB}` is an empty one */
    cJSON *files;             /* a list of lists of documents */
    struct json_arena *arena; /* the memory of large JSON files; NULL: none */
    struct manifest_item *items;
    size_t count;
    uint32_t capacity;
    struct map names[KIND_IN_FILES]; /* name: item; filled by manifest_read with `names` */
    bool may_be_empty;               /* a file may have `jobs: []` alone */
    bool is_in_directory;            /* the present file may have no item */
    const char *input;               /* set if a file was named "-", because standard input can be read only once */
    cJSON *paths;                    /* of the files, also of those in folders */
    /* Gets each error of a file or a name, and reading continues without that part; NULL: the first error ends it. */
    void (*report)(void *arg, const char *file, const struct error *err);
    void *arg;
};

/* Appends the items of one file. The manifest borrows the file's label. */
must_use enum status manifest_parse(struct manifest *manifest, const struct file_text *file, struct error *err);
void manifest_deinit(struct manifest *manifest); /* accepts a zeroed one */

/* --- lines.c --- */

/* The line of the value that a JSON pointer of the node names, or of the nearest one around it; 0: unknown. Finds an
 * option of "/config" also beside the fields of the job, and below its `shorthand` (may be NULL). */
uint32_t manifest_line_of(const struct manifest_item *item, const char *shorthand, const char *pointer);

#endif
