/* The kinds of warnings that a success can have, and the ids by which a person accepts them. Pure; any thread.
 *
 * An id is the kind and a hash of the warning's text, such as "output-3f2a9c1b". Users store ids in their jobs, and
 * apply compares them, so neither a name nor the hash may ever change.
 *
 * ERROR_WORD is never the `kind` of a report, and gives a report neither a cause nor a text. The machine only sets
 * `error_lines`, beside any other warning. Apply alone knows what the job has accepted, so it chooses:
 *
 *   the run's other warning                           the hash of ERROR_WORD's id (0: the run is not suspect)
 *   none, or one whose kind is accepted               error_lines.beyond_kind
 *   accepted by an id with lines_hash or with a text  error_lines.beyond_id
 *   accepted by an id with the hash of all output     none, because a person has judged each line
 *   not accepted                                      none, because the other warning stands
 *
 * The machine leaves `error_lines` zero for a run that had nothing to do, for a job whose `expect` judges its output,
 * and for executors other than commands, programs and containers. So do agents and supervisors of 0.8.0. It does not
 * know whether a job is a watched line.
 *
 * SECOND_GUARD is an ordinary warning in the log: report_fit_warning gives it a kind, a text and a lines_hash. Its run
 * has the reason SKIPS_REST. */
#ifndef CHRONOS_STATE_WARNINGS_KINDS_H
#define CHRONOS_STATE_WARNINGS_KINDS_H

#include "state/command.h"

#define ACCEPTED_WARNINGS "accepted_warnings" /* the field of a job */

/* The numbers are in the log and in the messages of agents: only append, with a new feature level. */
/* clang-format off */
#define WARNING_KIND_TABLE(X) \
    X(NONE,            "") \
    X(EXECUTOR,        "executor")        /* a plugin has given it */ \
    X(OUTPUT,          "output")          /* of a command that is usually silent; only apply gives it */ \
    X(MISSING_COMMAND, "missing_command") \
    X(UNUSABLE_FILE,   "unusable_file") \
    X(TRACEBACK,       "traceback") \
    X(NEEDS_TERMINAL,  "needs_terminal") \
    X(RELATIVE_PATH,   "relative_path") \
    X(ACCESS_DENIED,   "access_denied")   /* its text can quote paths from the output */ \
    X(FAILED_IN_PIPE,  "failed_in_pipe")  /* this one and the next: before a last grep, with observe_guards */ \
    X(CHANGED_FILES,   "changed_files") \
    X(ERROR_WORD,      "error_word")      /* level 9, as the next one; only apply gives it */ \
    X(SECOND_GUARD,    "second_guard")    /* a probe such as `grep -q` has declined the run after another guard */ \
    X(UNSETTLED,       "unsettled")       /* level 10: an item of its list keeps changing; only apply gives it */
/* clang-format on */
#define X(symbol, name) WARNING_##symbol,
enum warning_kind { WARNING_KIND_TABLE(X) WARNING_KIND_COUNT };
#undef X

enum { WARNING_ID_SIZE = 40, LEVEL_NEW_ITEMS = 10 };

const char *warning_kind_name(enum warning_kind kind);
/* Returns the feature level from which the log and the documents of jobs may have the kind. */
uint32_t warning_kind_level(enum warning_kind kind);
void warning_id_format(enum warning_kind kind, uint32_t hash, char ret[WARNING_ID_SIZE]);
/* Returns the kind of a text that is an id or the name of a kind, and WARNING_NONE for any other text. */
enum warning_kind warning_id_kind(const char *text);
/* Returns a positive number that stands for the id. It is stored in rows. */
int64_t warning_id_number(const char *id);
/* Whether a healthy job can get and lose such a warning day after day, as when a guard finds work only sometimes. */
bool warning_kind_may_alternate(enum warning_kind kind);

/* Adds a piece of text to a hash that begins as 0. Digits do not count, so dates and sizes do not change the hash. */
uint32_t warning_hash_add(uint32_t hash, struct bytes text);

/* Whether the report is that of a success with a warning. */
bool report_has_warning(const struct run_report *report);
/* Prepares `warning` of a report for the log. It removes what the feature level does not have, turns `declined_probe`
 * into a warning with static texts, and adds the kind that agents and supervisors of 0.7.0 do not send. */
void report_fit_warning(struct run_report *report);

#endif
