/* Imports of jobs that are running. Loop thread. */
#ifndef CHRONOS_NODE_API_JOBS_IMPORTS_H
#define CHRONOS_NODE_API_JOBS_IMPORTS_H

struct api;
struct imports;

struct imports *imports_new(struct api *api); /* NULL: no memory */
void imports_close(struct imports *imports);  /* call it with api_close; accepts NULL */
void imports_free(struct imports *imports);   /* accepts NULL */

#endif
