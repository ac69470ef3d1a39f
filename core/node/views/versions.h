/* What each edit of a job has changed. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_VERSIONS_H
#define CHRONOS_NODE_VIEWS_VERSIONS_H

#include "lib/base/json.h"
#include "lib/options/schema.h"
#include "lib/plugin/registry.h"
#include "state/state.h"

/* One version: its header, and its document as it is and as the reader may see it. */
struct version {
    struct job_row row; /* without its document */
    char updated_by[PRINCIPAL_TEXT_SIZE];
    char revision[SOURCE_NAME_MAX + 1];
    cJSON *document, *shown;
};

must_use enum status version_read(const struct plugin_registry *registry, enum plugin_reader reader,
                                  const struct job_row *row, struct version *ret, struct error *err);
void version_deinit(struct version *version);
/* Writes {field, from, to} for each difference of the documents, with the values that are shown, into an open array. */
void version_write_changes(struct json_writer *w, const struct version *before, const struct version *after);
/* `before` without a document: the previous version is unknown. */
void version_write(struct json_writer *w, const struct version *before, const struct version *version);
/* Writes the newest version as GET /jobs/{job}/versions shows it, with what it has changed. */
must_use enum status version_write_newest(const struct plugin_registry *registry, enum plugin_reader reader,
                                          struct state_view *view, const struct id *job, struct json_writer *w,
                                          struct error *err);

#endif
