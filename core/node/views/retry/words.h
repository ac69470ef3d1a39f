/* Tells people what a repetition of work does: the members "plan" and "warnings" of an answer. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_WORDS_H
#define CHRONOS_NODE_VIEWS_RETRY_WORDS_H

#include "lib/base/messages/warnings.h"
#include "node/views/health.h"
#include "node/views/rounds/round.h"
#include "state/rounds/correction.h"

enum { PLAN_LINES_MAX = 100 }; /* further ones are counted */

struct plan_words {
    struct warnings lines, warnings;
    uint64_t backfilled; /* serial of the job whose joins the warnings name; 0: none */
    uint64_t followed;   /* likewise, whose disabled steps they name */
    uint64_t placed;     /* likewise, whose hosts were looked at last */
    uint32_t line_count;
    const struct health_reader *reader; /* knows the pauses; NULL: they are not named */
};
void plan_words_init(struct plan_words *words);
void plan_words_deinit(struct plan_words *words); /* accepts a zeroed one */
/* Adds both members to a complete JSON object. */
void plan_words_append(const struct plan_words *words, struct buffer *object);

/* Work that runs again. */
struct repeated_work {
    uint64_t serial;
    int64_t due_ms;
    struct bytes params;                /* not borrowed from the view */
    bool has_overrides, needs_approval; /* the second: also if its job does not */
    bool has_only_hosts;
    enum repeat repeat;
    const struct missing_hosts *hosts; /* with `repeat` */
    const char *nodes;                 /* likewise; as in struct step_row */
    struct id execution;               /* its newest run; zero: none */
    bool is_lost, is_changed, is_overtaken;
};
must_use enum status plan_words_add_run(struct plan_words *words, struct state_view *view, const struct scope *scope,
                                        const struct repeated_work *work, struct error *err);
/* `correction` NULL: the resume has none, and uses that of the round. */
must_use enum status plan_words_add_resume(struct plan_words *words, struct round_reader *r,
                                           const struct resume_plan *plan, const struct correction *correction);

/* Why a step that follows its parents would be skipped: "disabled" or "paused"; NULL: it is not. `reader` may be NULL.
 */
must_use enum status find_skipping_state(const struct health_reader *reader, struct round_reader *r, uint64_t serial,
                                         const char **ret);

/* For a new round of the job; plan_words_add_resume has its own warnings. Needs `reader`. */
must_use enum status plan_words_add_disabled_steps(struct plan_words *words, struct state_view *view, uint64_t serial,
                                                   struct error *err);
/* Warns of what a repeat of failed calls meets. `keys`: texts, of some or all of these calls. Needs `reader`. */
must_use enum status plan_words_add_calls(struct plan_words *words, struct state_view *view, uint64_t serial,
                                          struct bytes keys, struct error *err);
/* Warns if the cluster was restored since this work was found to be missing. */
must_use enum status warn_of_restore(struct warnings *warnings, struct state_view *view, const char *job,
                                     int64_t found_ms, struct error *err);
void warn_of_later_success(struct warnings *warnings, const char *job);
/* Warns if the job has changed since this version, which runs. `advice` says how to get the present one. */
must_use enum status warn_of_old_version(struct warnings *warnings, struct state_view *view, uint64_t serial,
                                         uint32_t version, const char *advice, struct error *err);
/* Work of a backfill reaches no join across rounds, so this warns of those. plan_words_add_resume includes it. */
must_use enum status plan_words_add_joins(struct plan_words *words, struct round_reader *r);

#endif
