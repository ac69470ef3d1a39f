/* Mutes as people see them. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_MUTES_H
#define CHRONOS_NODE_VIEWS_MUTES_H

#include "state/health/mutes.h"

enum { MUTE_SUBJECT_SIZE = 3 * SCOPE_TEXT_SIZE + HOST_NAME_TEXT_SIZE };
/* "job backup, host db-1", with the job's present name. */
void mute_subject(struct state_view *view, const struct mute *mute, char out[MUTE_SUBJECT_SIZE]);

/* A scope sees its own mutes, and those that can cover one of its jobs. */
bool mute_is_visible(struct state_view *view, const struct mute *mute, const struct scope *scope);
bool mute_tags_exclude(const struct scope *tags, const struct scope *scope); /* no job can have the tags of both */
/* Whether the scope sees a host that fits the pattern and runs the job. `job` may be NULL. */
bool mute_has_host(struct state_view *view, const char *pattern, const struct scope *scope, const struct job_spec *job);

/* Writes the member `mutes`. */
must_use enum status mutes_write_of_job(struct state_view *view, uint64_t serial, int64_t now_ms, struct json_writer *w,
                                        struct error *err);

#endif
