/* Explains why a job or an executor is quarantined. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_QUARANTINE_H
#define CHRONOS_NODE_VIEWS_QUARANTINE_H

#include "lib/base/json.h"
#include "state/state.h"

/* Writes an object, or null if the job is not quarantined. */
must_use enum status quarantine_write(struct json_writer *w, struct state_view *view, uint64_t serial,
                                      struct error *err);
int64_t quarantine_since(struct state_view *view, uint64_t serial); /* 0: not known */
/* Append a sentence, with a blank before it, if there is a quarantine. */
void quarantine_explain_job(struct state_view *view, uint64_t serial, struct buffer *out);
void quarantine_explain_executor(struct state_view *view, const char *executor, struct buffer *out);

#endif
