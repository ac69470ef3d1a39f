/* The requests that pause and resume one job. Their routes are in pauses.c. */
#ifndef CHRONOS_NODE_API_RESOURCES_JOB_PAUSES_H
#define CHRONOS_NODE_API_RESOURCES_JOB_PAUSES_H

#include "node/api/resources/resource.h"

/* The steps of POST /jobs/{job}/pause. */
enum status job_pause_build(struct change *change, struct state_view *view, struct error *err);
enum status job_pause_answer(struct change *change, struct state_view *view, struct error *err);

/* The steps of POST /jobs/{job}/resume. */
enum status job_resume_build(struct change *change, struct state_view *view, struct error *err);
enum status job_resume_applied(struct change *change, struct state_view *view, struct error *err);
enum status job_resume_answer(struct change *change, struct state_view *view, struct error *err);

#endif
