/* Names of hosts, and which hosts a job may use. No I/O; any thread. */
#ifndef CHRONOS_STATE_HOSTS_MATCH_H
#define CHRONOS_STATE_HOSTS_MATCH_H

#include "state/hosts/rows.h"

/* 1 to HOST_NAME_BYTES_MAX letters, digits, ".", "-" and "_", beginning with a letter or a digit. */
bool host_name_is_valid(const char *name);
/* As a name, with "*" for any text and "?" for one character. Case counts. With "!" in front it leaves hosts out; the
 * state may have such a pattern only at feature level 4. */
bool host_pattern_is_valid(const char *pattern);
static inline bool host_pattern_excludes(const char *pattern)
{
    return pattern[0] == '!';
}
bool host_pattern_matches(const char *pattern, const char *name); /* ignores the "!" */
/* Texts, in any order. No pattern with "!" matches, and one of the others does, if there are any. The largest list
 * takes about 0.1 ms, so on the loop, a comparison with all hosts needs a budget (lib/base/loop/budget.h). */
bool host_patterns_match(struct bytes patterns, const char *name);

/* The first names of some hosts, for a message: "web-1, web-2, ...". Start with zeros. */
struct host_names {
    char text[RUN_ERROR_MAX - 100];
    uint32_t count;
    bool is_full;
};
void host_names_add(struct host_names *names, const char *name);

/* It is lost, and nobody has planned that. */
static inline bool host_is_missed(const struct host_row *host)
{
    return !host->is_up && host->link != 0 && !host->is_ephemeral && !host->is_draining;
}

/* Whether a host with this `for` serves a scope with these tags (both texts, "key=value"): for each key that the host
 * names, the scope has one of the host's values. A host without `for` serves no scope. */
bool host_serves_scope(struct bytes host_scopes, struct bytes scope_tags);
/* By `hosts`, `tags` and `for` of the job; presence does not count. */
bool host_matches(const struct host_row *host, const struct job_spec *spec);

static inline bool job_runs_on_hosts(const struct job_rules *rules)
{
    return rules->hosts.size > 0;
}
/* The health of the job follows from the newest result on each host. */
static inline bool job_tracks_hosts(const struct job_rules *rules)
{
    return rules->on_all_hosts || rules->is_autonomous;
}
/* The name, if `hosts` is one plain name; otherwise NULL. Borrowed. */
const char *job_named_host(const struct job_rules *rules);

#endif
