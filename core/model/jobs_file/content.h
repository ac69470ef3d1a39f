/* Turns the files and directories of --jobs into the request of a plan. Reading blocks; any thread. */
#ifndef CHRONOS_MODEL_JOBS_FILE_CONTENT_H
#define CHRONOS_MODEL_JOBS_FILE_CONTENT_H

#include "lib/crontab/standalone/jobs.h"
#include "model/files/items.h"
#include "state/rows/record.h"

enum { JOBS_FILE_BYTES_MAX = 4 << 20, JOBS_FILE_DOCUMENTS_MAX = 5000 }; /* of all files together */

enum { JOBS_PATHS_MAX = 64 };

#define JOBS_LABELS_PREFIX "docker:" /* of a path that stands for the labels of containers */
#define JOBS_LABELS_NEED_ONE_NODE                                                                                      \
    "--jobs docker: works only on a single node, because each node sees other containers; in a cluster, use a job file"

enum jobs_note {
    JOBS_NOTE_WARNING,
    JOBS_NOTE_SKIPPED,      /* a file such as README */
    JOBS_NOTE_SKIPPED_JOBS, /* a file that was probably meant to be read */
};

struct jobs_settings {
    const char *paths[JOBS_PATHS_MAX];
    uint32_t path_count;
    const char *labels;           /* the path with JOBS_LABELS_PREFIX; NULL: there is none */
    const char *labels_file;      /* that the helper for these labels writes; see labels.h */
    const char *data_dir;         /* is skipped, if it is below a path; may be NULL */
    char zone[CRON_ZONE_MAX + 1]; /* of crontabs */
    enum cron_dialect dialect;
    bool has_user_column, has_default_user; /* as in struct crontab_jobs */
    void (*tell)(enum jobs_note note, const char *path, uint32_t line, const char *message); /* line 0: none */
};

/* Both take the value of an option, and borrow it. INVALID. */
must_use enum status jobs_settings_add_path(struct jobs_settings *settings, const char *path, struct error *err);
must_use enum status jobs_settings_set_dialect(struct jobs_settings *settings, const char *name, struct error *err);
void jobs_settings_find_zone(struct jobs_settings *settings); /* with cron_process_zone */

struct jobs_content {
    struct error mistake;  /* unless `code` is OK, only the members before `manifest` are valid */
    const char *last_path; /* where the mistake is; borrowed from `manifest` or the settings */
    uint64_t stamp;        /* of the files before they were read */
    struct buffer scripts; /* texts: the path of each command_file */
    struct buffer skipped; /* see struct jobs_skipped */
    cJSON *column_files;   /* its keys are the crontabs that got their user column from a line for root */
    struct manifest manifest;
    struct buffer request;
    char digest[NODE_JOBS_DIGEST_SIZE]; /* of the documents, so comments and paths do not count */
    bool has_containers;
    cJSON *label_problems; /* see labels.h; NULL: the settings have no labels */
    cJSON *label_commands; /* likewise */
};

bool jobs_item_is_line(const struct manifest_item *item); /* the job of a crontab line */

/* `previous` is NULL unless this is a reload. Deinit *ret in any case. */
void jobs_content_read(const struct jobs_settings *settings, const struct jobs_content *previous,
                       struct jobs_content *ret);
/* Reports the skipped files that are new. They cause no reload, because jobs may write such files all the time. */
void jobs_content_tell_skipped(const struct jobs_settings *settings, struct jobs_content *content);
void jobs_content_deinit(struct jobs_content *content); /* accepts a zeroed one */
/* Writes `request` again, with the `renames` of line_names.h. The digest stays, because the nodes compare it.
 * All versions compute it from a request in which lines have `guarded` in place of `observe_guards`. */
must_use enum status jobs_content_write_request(struct jobs_content *content, const cJSON *renames, struct error *err);
/* Equals the stamp of the content until a file changes, appears or disappears. Reads no file. */
uint64_t jobs_content_stamp(const struct jobs_settings *settings, const struct jobs_content *content);
/* The document for an element of a plan's `changes` or `refused`; or NULL. */
const struct manifest_item *jobs_content_find(const struct manifest *manifest, const cJSON *entry);
/* Gives file, line and cause for an element of a plan's `refused`. False: no file has that document. */
bool jobs_content_explain(const struct jobs_content *content, const cJSON *refused, struct error *ret);

#endif
