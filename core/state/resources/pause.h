/* The parts of a stored pause that can be read without its list of jobs, which may be long. Any thread. */
#ifndef CHRONOS_STATE_RESOURCES_PAUSE_H
#define CHRONOS_STATE_RESOURCES_PAUSE_H

#include "lib/base/scope.h"
#include "state/state.h"

/* Who made a pause. It never holds a job outside of `scope`. All zero: a pause from before feature level 3. */
struct pause_owner {
    struct scope scope;
    bool is_administrator;
    char team[JOB_NAME_TEXT_SIZE]; /* whose limit it had to keep; "": none */
};
void pause_owner_write(const struct pause_owner *owner, struct json_writer *w);
/* `text`: the member `owner`; empty: there is none. False: it is damaged, or there is no memory. */
must_use bool pause_owner_read(struct bytes text, struct pause_owner *ret);

/* The time in the member `from` or `until`. */
int64_t pause_time(struct bytes document, const char *key, int64_t fallback_ms);

#endif
