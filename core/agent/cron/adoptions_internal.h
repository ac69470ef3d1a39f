/* What the parts of adoptions.h share.
 *
 *   adoptions.c   the orders, and when to work
 *   follow.c      what the crontab says about a job, also before each start
 *   changes.c     edits of a marked line, its user and its time zone
 *   edit.c        the adoptions and releases of one file, in one rename */
#ifndef CHRONOS_AGENT_CRON_ADOPTIONS_INTERNAL_H
#define CHRONOS_AGENT_CRON_ADOPTIONS_INTERNAL_H

#include "agent/cron/crontab.h"
#include "agent/cron/ledger.h"

enum { LOADED_MAX = 16 };

struct adoptions {
    struct adoptions_config config;
    struct ledger ledger;
    uint64_t changes;
    bool is_inventory_old;
    struct crontab *loaded[LOADED_MAX]; /* so that many starts of one minute read their file once */
    uint32_t next_loaded;
    int64_t next_ms, planned_ms; /* of the next work, and when that was set: the clock may go back */
    int64_t first_order_ms;      /* since the last work; 0: none */
    int64_t searched_ms;         /* the opening of the handover in which the last search for markers was */
    int64_t lookups_ms;          /* no user is looked up before, because the database was slow */
    uint64_t machine;            /* a hash of zone and inventory, for which `loaded` holds */
};

int64_t adoptions_now_ms(const struct adoptions *adoptions);
/* The one function that changes a stage. RELEASED means here that cron has the line. */
void adoption_move(struct adoptions *adoptions, struct adoption *adoption, enum adoption_stage stage, const char *text);

/* Makes the changes of the stage that need no edit. */
void follow_file(struct adoptions *adoptions, struct adoption *adoption);
bool follow_has_marker(struct adoptions *adoptions, struct adoption *adoption); /* true if that is unknown */
/* Frees the loaded crontabs; with `keeps_old`, only those that are slow to check. */
void follow_unload(struct adoptions *adoptions, bool keeps_old);

/* The job has its marker in this file, and cron has no equal line. Sets the stage. */
void changes_follow(struct adoptions *adoptions, struct adoption *adoption, const struct crontab *crontab,
                    const struct crontab_line *line, const struct cron_marked_line *edits);
/* Removes the markers of edited lines, where no minute can run twice. False: try again soon. */
bool changes_give_back(struct adoptions *adoptions);
uint32_t changes_count_unmarked(const struct crontab *crontab);

/* Whether the job needs an edit of its file that may succeed in this minute. */
bool edit_is_wanted(const struct adoptions *adoptions, const struct adoption *adoption, int64_t now_ms);
/* Does what the jobs of this file want. False: try again soon, while the handover is open. */
bool edit_file(struct adoptions *adoptions, const char *path);

#endif
