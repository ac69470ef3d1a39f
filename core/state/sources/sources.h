/* The source of a job or resource: the set of files that manages it (docs/guides/files.md). An edit that does not
 * come from a source is drift, until the next apply of one, or until an edit brings back the deployed document.
 * Feature level 4. */
#ifndef CHRONOS_STATE_SOURCES_SOURCES_H
#define CHRONOS_STATE_SOURCES_SOURCES_H

#include "state/table.h"

/* The first value of a key. A notifier counts as a resource, without its prefix. */
enum { MANAGED_JOB = 0 };
#define MANAGED_RESOURCE(kind) (1u + (unsigned)(kind))

enum { SOURCE_FORMER_NAMES_MAX = 64 }; /* in one command */

struct source_row {
    char source[SOURCE_NAME_MAX + 1]; /* in a command, "": the document has no source any more */
    char revision[SOURCE_NAME_MAX + 1];
    int64_t disables; /* the file has `enabled: false`, so no person has disabled the job */
    /* Feature level 5: */
    int64_t declares;          /* the file has a secret variable without its value */
    int64_t fingerprint;       /* of the document as the file had it; 0: unknown */
    int64_t writer;            /* source_writer of the token that has deployed it */
    struct bytes former_names; /* only in a JOB_PUT: texts that become former names of the job; borrowed */
    /* Level 10, only in a SOURCE: a file without a source has `enabled: false`. The job's row gets DISABLED_BY_FILE,
     * and its source stays. */
    bool keeps_source;
    /* Level 10, never in a command: the hash of the stored document before its first drift; 0: unknown. */
    int64_t deployed;
};
/* Flags in commands. */
enum {
    SOURCE_DISABLES = 1,
    SOURCE_DECLARES = 2,
    SOURCE_HAS_FINGERPRINT = 4,
    SOURCE_HAS_FORMER_NAMES = 8,
    SOURCE_KEEPS_SOURCE = 16
};
struct drift_row {
    char by[PRINCIPAL_TEXT_SIZE]; /* of the newest edit; "": authentication was off */
    int64_t at_ms;
};

/* Whether the edit only gives a declared secret its value, which is no drift. */
bool source_allows_edit(const struct source_row *source, struct bytes before, struct bytes after);

/* Lets a JOB_PUT or RESOURCE_PUT record its source. Call it after the other fields of the command's type. */
void source_add_field(struct buffer *command, const struct source_row *source);

/* COMMAND_SOURCE records it for documents that do not change. One that has another version by then is left out. */
void source_command_begin(struct buffer *out);
void source_command_add(struct buffer *out, unsigned kind, const char *name, uint32_t version,
                        const struct source_row *source);
void source_command_end(struct buffer *out);

/* --- apply.c. `name`: as in the key, or that of a notifier's job --- */

struct apply;
/* All zeros unless the command is the JOB_PUT of a deployment. */
struct source_row source_of_job_put(const struct apply *a);
/* Before a put replaces a document with `document`. May clear *is_edit. */
must_use enum status source_prepare_put(struct apply *a, unsigned kind, const char *name, struct bytes document,
                                        bool *is_edit);
/* After a put. `is_edit`: it has changed an existing document. */
must_use enum status source_follow_put(struct apply *a, unsigned kind, const char *name, bool is_edit);
/* Call these two while the state still has the document under its old name. */
must_use enum status source_follow_rename(struct apply *a, const char *before, const char *after);
must_use enum status source_forget(struct apply *a, unsigned kind, const char *name);

#endif
