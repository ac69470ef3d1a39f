/* `chronos-setup import-cron` moves the lines of this machine's crontabs into jobs, and back.
 *
 * It keeps state only for the check of later edits (watch.c). Cron runs a line without a marker (lines.h), and Chronos
 * runs a line whose key is the tag of a job. In both directions, the new scheduler gets a line before the old one loses
 * it. So a kill can only leave a line with both schedulers, and the next call sees that. Functions that return int
 * return an exit code. */
#ifndef CHRONOS_CTL_MIGRATE_MACHINE_MACHINE_H
#define CHRONOS_CTL_MIGRATE_MACHINE_MACHINE_H

#include <limits.h>
#include <signal.h>

#include "ctl/migrate/jobs.h"
#include "ctl/migrate/machine/edits.h"
#include "ctl/migrate/mail.h"
#include "lib/crontab/system.h"

#define MACHINE_TAG "crontab"   /* has the host name */
#define LINE_TAG "crontab-line" /* has the key of the line */

/* What the import knows about a line. */
struct line_plan {
    char user[CRON_USER_MAX + 1];
    const char *obstacle;  /* why no job can replace the line; or NULL */
    struct buffer reason;  /* why the conversion has made no job; `obstacle` may point to it */
    struct buffer remarks; /* the warnings of the conversion, each after a newline */
    cJSON *job;            /* of the line, or NULL; belongs to `migration` of the crontab */
    cJSON *new_job;        /* the same, if the import creates it; otherwise NULL */
};

struct machine_crontab {
    char path[FILE_PATH_SIZE];
    char label[FILE_PATH_SIZE]; /* for people: "crontab of ann" */
    struct cron_file file;
    enum cron_obstacle obstacle; /* of the whole file */
    struct buffer plain;         /* the text without markers */
    struct moved_lines lines;
    struct line_plan *plans; /* one for each line */
    struct migration migration;
};

struct machine {
    struct invocation *invocation;
    const char *setup; /* the path of chronos-setup */
    char host_name[HOST_NAME_MAX + 1];
    char node[NODE_NAME_MAX + 1];
    char mail_domain[MAIL_DOMAIN_SIZE]; /* only for the import */
    bool has_other_nodes;
    cJSON *other_host_names; /* of the other nodes, unless they equal `host_name` */

    struct cron_system cron;
    struct machine_crontab *crontabs;
    size_t crontab_count;
    bool has_adopted_lines;

    cJSON *job_list;        /* all jobs of the cluster, in its field "jobs" */
    struct map jobs_by_key; /* points into job_list */
};

/* --- crontabs.c --- */

/* Reads /etc/crontab, /etc/cron.d and the spool. Needs `node`. Call crontabs_free in any case. */
int crontabs_read(struct machine *machine);
void crontabs_free(struct machine *machine);
/* Follows a link only in /etc, as cron does. NOT_FOUND: the path has no regular file. Call cron_file_deinit in any
 * case. */
must_use enum status crontab_read_file(const char *path, struct cron_file *ret, struct error *err);
/* Whether cron would refuse the file with the wanted markers. */
bool crontab_has_too_many_markers(const struct machine *machine, const struct machine_crontab *crontab);
/* Replaces the file by its text with the wanted markers, unless it has changed since it was read. */
int crontab_write(const struct machine_crontab *crontab);

/* --- cluster.c --- */

/* Sets the fields from `host_name` to `other_host_names`. Fails if the cluster has no node on this machine. */
int machine_find_node(struct machine *machine);
/* Fails unless the cluster has a leader now. The question may have been open for long. */
int machine_check_leader(const struct machine *machine);
/* Replaces the list of jobs by the leader's present one. */
int machine_read_jobs(struct machine *machine);
const cJSON *machine_job_of(const struct machine *machine, const struct moved_line *line); /* NULL: it has none */
/* Whether the cluster has a job that was imported on this machine, or on another one. */
bool machine_has_imported_job(const struct machine *machine, bool of_other_machine);
/* `jobs`: an array of names or ids. */
int machine_delete_jobs(const cJSON *jobs);

/* --- child.c --- */

#define CHRONOSCTL "/proc/self/exe"

struct child {
    int code; /* its exit code; EXIT_CODE_REFUSED if it did not start or was killed */
    struct buffer output, errors;
    cJSON *json; /* the output, if that is JSON */
};
#define auto_child __attribute__((cleanup(child_deinit)))

/* Runs a program until it ends. `words` ends with NULL. `operands` is an array of further words, and `input` goes to
 * standard input; both may be NULL. */
struct child child_run(const char *program, const char *const *words, const cJSON *operands, const cJSON *input);
/* Passes the messages of the child on to standard error, and returns its exit code. */
int child_report(const struct child *child);
void child_deinit(struct child *child);

/* --- switch.c --- */

struct switch_window {
    int64_t begin_ms;
    sigset_t signals; /* that were blocked before */
};
/* Waits for the middle of a minute, when no line is due and cron reads no file. Until switch_end, it blocks the signals
 * that would end the program between two steps. */
struct switch_window switch_begin(void);
/* Returns `code`, or an error if a minute has begun meanwhile. */
int switch_end(const struct switch_window *window, const struct machine_crontab *crontab, int code);

/* --- screen.c --- */

/* Groups are a JSON object of arrays. Adds a text to the group `name`. */
void group_add(cJSON *groups, const char *name, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Adds the text of a line to the group of its crontab. `crontab -l` hides some lines, so a number would mislead. */
void group_add_line(cJSON *groups, const struct machine_crontab *crontab, size_t index);
/* Appends the texts of an array, and returns the text of `out`. */
const char *list_join(const cJSON *texts, const char *separator, struct buffer *out);
bool list_has(const cJSON *texts, const char *text);
/* Prints the heading, and "NAME: a, b" for each group; nothing without groups. */
void say_groups(struct invocation *invocation, const char *heading, const cJSON *groups);
/* The same with "a, b: NAME", for groups that are named by a reason. */
void say_reasons(struct invocation *invocation, const char *heading, const cJSON *groups);
/* Whether this is an imported job of this machine whose line has left the crontabs. */
bool job_has_lost_its_line(const struct machine *machine, const cJSON *job);
/* Names the imported jobs of this machine whose lines have left the crontabs. */
void say_jobs_without_line(const struct machine *machine);
/* Names the enabled jobs of this machine that belong to no line: clones, and jobs that have lost their LINE_TAG. */
void say_copies_of_jobs(const struct machine *machine);
bool machine_can_ask(const struct machine *machine); /* there is a terminal, or --yes */
/* Prints the screen, and asks. OK: the answer is yes. */
int machine_confirm(const struct machine *machine, const char *question);

/* --- notifiers.c --- */

/* Says what mail the new `jobs` will get, and gives them the tags for that. It adds the notifiers that need an allowed
 * user to `planned`, among them one for the problems of the cluster. `users` are those that will be allowed. If the
 * import can ask, it creates and tests the other notifiers, and adds their names to `created`. */
int notifiers_prepare(const struct machine *machine, const cJSON *jobs, const cJSON *users, cJSON *created,
                      cJSON *planned);
/* Creates and tests those of `planned` that the cluster or one of the `jobs` needs. */
int notifiers_create_planned(const struct machine *machine, const cJSON *planned, const cJSON *jobs);
/* Returns the notifier that an import has created for the problems of the cluster, or NULL. */
const cJSON *notifiers_find_cluster_mail(const cJSON *notifiers);
/* Whether the import has given the job a notifier whose only recipient is root. */
bool job_mails_only_root(const cJSON *job);
/* Counts the imported jobs of this machine whose failure would reach nobody, and says how to change that. */
void say_jobs_that_alert_nobody(const struct machine *machine);

/* Whether one of the `notifiers` has tags that select this job, and reports the problem of a crontab. */
bool notifiers_select_job(const cJSON *notifiers, const cJSON *job);

/* --- pam.c --- */

/* Whether cron's PAM file refuses the account, so that cron does not run its lines. */
bool pam_keeps_from_cron(const struct cron_system *cron, const char *user);
/* Adds the rules that apply only under cron, or only to jobs, to the reasons `remarks`. */
void pam_warn_of_differences(const struct cron_system *cron, cJSON *remarks);

/* --- edit_words.c; each of the `edits` (edits.h) has the name of its job in the field "job" --- */

enum { EDIT_COMMAND_SIZE = 256 };

/* Appends what the edits of this kind do, without a capital and a full stop; nothing if there are none. */
void edits_describe(const struct machine *machine, const cJSON *edits, enum edit_kind kind, struct buffer *out);
void edits_advise(const cJSON *edits, enum edit_kind kind, char out[EDIT_COMMAND_SIZE]); /* writes a command */

/* --- watch.c --- */

/* Records the lines that have a job, also those that are about to get one, and starts the timer. Lines that it has
 * recorded before stay as they were. Sets `wants_notice` for the crontabs. */
int watch_begin(struct machine *machine, bool with_new_jobs);
/* Checks the crontabs that have a problem, and so learns of dismissals. It may replace the list of jobs. */
int watch_check_reported(struct machine *machine);
/* Names the edits that have no effect. */
int watch_show_edits(const struct machine *machine);
/* Opens, changes and ends the problems of the crontabs. `machine` needs only its invocation, as for watch_end. */
int watch_check(struct machine *machine);
/* Ends the problems and the timer, and deletes the state. */
int watch_end(struct machine *machine);

/* --- convert.c --- */

/* Sets `new_job` or `wants_marker` for each line that can move, and adds the others to the reasons `staying`.
 * `allowed`: the users that root has allowed. */
int convert_crontabs(struct machine *machine, const cJSON *allowed, cJSON *staying);

/* --- import_switch.c --- */

/* Creates the new jobs of a crontab, and comments out the lines that have a job. Adds their number to *moved. */
int import_switch(struct machine *machine, struct machine_crontab *crontab, size_t *moved);

/* --- import.c, undo.c --- */

int machine_import(struct machine *machine);
int machine_undo(struct machine *machine);

#endif
