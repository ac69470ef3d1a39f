/* Files of jobs: YAML, JSON or NDJSON. A file contains one job, a list of jobs, an object with the lists `jobs`,
 * `calendars`, `locks`, `variables`, `notifiers` and `teams`, or several documents of these kinds. */
#ifndef CHRONOS_CTL_MANIFEST_MANIFEST_H
#define CHRONOS_CTL_MANIFEST_MANIFEST_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "ctl/arguments/arguments.h"
#include "ctl/manifest/kinds.h"
#include "lib/base/error.h"
#include "lib/base/map.h"

enum {
    MANIFEST_JOBS_MAX = 100000,
    MANIFEST_NAMES_MAX = 2 * MANIFEST_JOBS_MAX, /* jobs of the files, and other jobs that they depend on */
    MANIFEST_JSON_VALUES_MAX = 1500000,         /* of a file: bounds its tree at about 110 MB */
    MANIFEST_ITEM_VALUES_MAX = 131072,          /* more do not fit into JOB_DOCUMENT_MAX */
    MANIFEST_LABEL_SIZE = 512,
};

struct manifest_item {
    enum kind kind;
    const cJSON *json; /* borrowed from the manifest's documents */
    const char *file;  /* the file's name; borrowed from the caller of manifest_add */
    char *label;       /* `jobs.yaml:12: job "x"`, for messages */
    bool has_cycle;    /* a job in or below a cycle of depends_on, after the files were applied */
    char *cycle;       /* "a -> b -> a" for the jobs of a cycle that manifest_sort has followed; otherwise NULL */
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
    const char *input;               /* set if a file was named "-", because standard input can be read only once */
    cJSON *paths;                    /* of the files, also of those in folders */
    /* Gets each error of a file or a name, and reading continues without that part; NULL: the first error ends it. */
    void (*report)(void *arg, const char *file, const struct error *err);
    void *arg;
};

/* Reads all files and folders of -f; "-" is standard input. Every problem is an error before anything is sent:
 * MALFORMED, NOT_FOUND, TOO_LARGE, ... with the file and, if known, line and column. `names`: each item must have a
 * name that is unique for its kind; then the items are in an order in which the server accepts them: each after those
 * that it refers to. */
must_use enum status manifest_read(const struct arguments *arguments, enum kind plain, bool names, struct manifest *ret,
                                   struct error *err);
/* The same for jobs with `names`, but the export of a cluster without jobs is no error. */
must_use enum status manifest_read_export(const struct arguments *arguments, struct manifest *ret, struct error *err);
/* The same with the settings of `empty`, such as `report`. */
must_use enum status manifest_read_as(const struct arguments *arguments, struct manifest empty, bool names,
                                      struct manifest *ret, struct error *err);
void manifest_deinit(struct manifest *manifest); /* accepts a zeroed one */

/* Appends the items of a text, as if it were one file with this name. */
must_use enum status manifest_add(struct manifest *manifest, const char *text, size_t size, const char *label,
                                  struct error *err);

/* --- lines.c --- */

/* The line of the value that a JSON pointer of the node names, or of the nearest one around it; 0: unknown. Finds an
 * option of "/config" also beside the fields of the job, and below its `shorthand` (may be NULL). */
uint32_t manifest_line_of(const struct manifest_item *item, const char *shorthand, const char *pointer);

/* --- order.c --- */

/* Returns a job that is in no file, which the caller frees; NULL: there is none. */
typedef cJSON *(*manifest_lookup)(void *arg, const char *name);
/* Puts each item after those that it refers to, also through the jobs of `lookup` (may be NULL). Needs `names`.
 * TOO_LARGE, NO_MEMORY. */
must_use enum status manifest_sort(struct manifest *manifest, manifest_lookup lookup, void *arg, struct error *err);

#endif
