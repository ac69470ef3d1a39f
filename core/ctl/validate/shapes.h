/* Applies the node's rules for fan-outs (model/each/shapes.h) to the jobs of files, which it collects in a draft. A job
 * below one that no file has, or that is invalid, stays unchecked, because only the cluster knows its shape. */
#ifndef CHRONOS_CTL_VALIDATE_SHAPES_H
#define CHRONOS_CTL_VALIDATE_SHAPES_H

#include "ctl/validate/findings.h"
#include "model/document.h"
#include "state/draft.h"

/* Adds a valid job. Call it in the order of the manifest. */
void shapes_add(struct draft *jobs, const struct manifest *manifest, const struct manifest_item *item,
                const struct job_document *job);
/* Reports each job that a node would refuse. */
must_use enum status shapes_check(struct draft *jobs, const struct manifest *manifest, struct findings *findings,
                                  struct error *err);

#endif
