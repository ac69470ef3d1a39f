/* Checks the documents of files with the parsers of the node, as a node with the default settings does. */
#ifndef CHRONOS_CTL_VALIDATE_DOCUMENTS_H
#define CHRONOS_CTL_VALIDATE_DOCUMENTS_H

#include "ctl/validate/findings.h"
#include "ctl/validate/plugin_files.h"
#include "lib/plugin/registry.h"
#include "model/jobs_file/content.h"

/* Wrong documents are findings. An error means that the check could not be made. `jobs` NULL: the files are not those
 * of chronos --jobs. */
must_use enum status documents_check(const struct manifest *manifest, const struct plugin_registry *registry,
                                     struct plugin_files *plugins, const struct jobs_settings *jobs, int64_t now_ms,
                                     struct findings *findings, struct error *err);

#endif
