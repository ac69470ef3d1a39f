/* Reads YAML into a tree, for chronos.yaml and files of jobs. Supports mappings, sequences and scalars, and expands
 * aliases and merge keys within the limits of the file. Drops keys of the top level that only hold shared parts: they
 * begin with "x-" or "." and have an anchor. Refuses tags, duplicate keys, keys that are not text, and more than
 * YAML_DEPTH_MAX levels; the message says what to write instead. In a configuration, a repeated section continues the
 * first one, and so does a repeated list of the top level. */
#ifndef CHRONOS_LIB_YAML_READ_H
#define CHRONOS_LIB_YAML_READ_H

#include "lib/base/status.h"
#include "lib/yaml/tree.h"

enum yaml_use {
    YAML_CONFIGURATION, /* one document of at most YAML_SIZE_MAX; reading continues after an error if possible */
    /* Any number of documents, together at most YAML_FILE_SIZE_MAX; reading stops at the first error. */
    YAML_JOBS,
    YAML_JOBS_IN_REQUEST, /* the same with smaller limits, for a file that a client sends to a node */
};

enum {
    YAML_FILE_SIZE_MAX = 128 << 20,  /* an export of 100,000 jobs, which has all their defaults */
    YAML_FILE_NODES_MAX = 4000000,   /* values, without their keys: bounds the tree at about 650 MB */
    YAML_REQUEST_SIZE_MAX = 4 << 20, /* with its aliases expanded */
    YAML_REQUEST_NODES_MAX = 131072,
    YAML_WARNINGS_MAX = 10, /* of one file: a pasted text has the same mistake in each line */
};

/* The end of a message about an unknown key that may be meant for shared parts. */
#define YAML_SHARED_ADVICE "a key for shared parts begins with \"x-\" and has an anchor (&name)"

struct yaml_fault {
    enum status code;      /* MALFORMED, TOO_LARGE or NO_MEMORY; OK: only a warning */
    uint32_t line, column; /* from 1; 0: unknown */
    const char *warning;   /* the stable code of a warning; NULL for an error */
    const char *key;       /* the path of the key in a configuration, otherwise "" */
    const char *sentence;  /* in YAML_JOBS it may contain control characters: escape them */
};
typedef void (*yaml_report)(void *arg, const struct yaml_fault *fault); /* `fault` is borrowed */

/* Returns a sequence of the documents that are not empty; free it with tree_free. NULL after an error that ended the
 * reading. */
struct tree *yaml_read(const char *text, size_t size, enum yaml_use use, yaml_report report, void *arg);

#endif
