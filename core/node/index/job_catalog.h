/* The search index of all jobs (search_blocks.h), so that a page of a filtered list reads only the jobs that it shows.
 * The first such list starts to build it on the thread pool; until it is ready, lists read all jobs. Loop thread. */
#ifndef CHRONOS_NODE_INDEX_JOB_CATALOG_H
#define CHRONOS_NODE_INDEX_JOB_CATALOG_H

#include "node/index/search_blocks.h"

struct job_catalog;

/* NULL: it is being made, which this call begins. */
const struct search_blocks *job_catalog_names(struct job_catalog *catalog);

#endif
