/* Takes the jobs of `--jobs docker:` from the file that the program chronos-docker-jobs writes. That file is JSON:
 *
 *   jobs      the documents of the jobs
 *   problems  objects with a unique `subject` and a `cause`. With `needs_notifier`, any notifier solves the problem
 *   commands  for the subject of a job or container, the command that helps once a person has corrected its labels
 *   notes     texts for the log
 *
 * Its other fields are private to that program. No job of a label makes the content invalid: it is left out, and gets a
 * problem. Reading blocks; any thread. */
#ifndef CHRONOS_MODEL_JOBS_FILE_LABELS_H
#define CHRONOS_MODEL_JOBS_FILE_LABELS_H

#include "model/jobs_file/content.h"

#define LABELS_FILE "docker-jobs.json" /* in the data directory */
#define LABELS_PROGRAM "chronos-docker-jobs"

enum {
    LABELS_FILE_BYTES_MAX = 16 << 20,
    LABELS_JOBS_MAX = 2000,
    LABELS_JOBS_BYTES_MAX = 2 << 20,
    LABELS_SUBJECT_MAX = 170, /* bytes; the subject of a problem also has the name of the node */
};

/* After each poll of the engine, the program sends the node a message: one of these bytes, and the cause of a failure.
 * A newline ends it. */
enum labels_status {
    LABELS_CURRENT = '+',  /* the file is up to date */
    LABELS_SILENT = '?',   /* the engine may respond later */
    LABELS_UNUSABLE = '!', /* a person must change the setup */
};

/* Gives DOCKER_HOST in the form of the option `socket`, or NULL if it is not set. INVALID: it needs SSH or TLS. */
must_use enum status jobs_labels_read_docker_host(const char **ret, struct error *err);
/* Appends the jobs to the manifest, and sets `label_problems` and `label_commands`. */
must_use enum status jobs_labels_read(const struct jobs_settings *settings, struct jobs_content *content,
                                      struct error *err);
/* Removes the jobs of labels that a plan has `refused`, and adds their problems. False: there was no such job. */
bool jobs_labels_drop_refused(const struct jobs_settings *settings, struct jobs_content *content, const cJSON *refused);

#endif
