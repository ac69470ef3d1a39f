/* Asks a node for the plan of some files, or has it applied (docs/guides/files.md), and shows the answer. Functions
 * that return int return an exit code. */
#ifndef CHRONOS_CTL_PLAN_PLAN_H
#define CHRONOS_CTL_PLAN_PLAN_H

#include "ctl/client/invocation.h"
#include "ctl/manifest/manifest.h"

struct plan {
    struct invocation *invocation;
    const struct manifest *manifest; /* NULL: `request` has the documents */
    cJSON *request;                  /* the caller adds options */
    bool is_restore;                 /* the jobs come from an export, so they do not belong to this machine */

    cJSON *answer;
    struct json_arena *arena; /* holds a large answer, so no part of that outlives it; or NULL */
    cJSON *json;              /* the plan in it; NULL: the server has sent none */
    const char *stopped;      /* why the server has not applied all of it; NULL: it has, or was not asked to */
    struct plan_entry {
        cJSON *json;
        const struct manifest_item *item; /* NULL: no file has it */
        enum kind kind;
        size_t order;
    } * entries; /* in the order of the files; deletions come last */
    size_t count;
};

/* --- request.c --- */

/* Borrows the manifest, which may be NULL. Call plan_deinit in any case. */
int plan_init(struct plan *plan, struct invocation *invocation, const struct manifest *manifest);
void plan_deinit(struct plan *plan);
/* Takes `value`, which may be NULL after a lack of memory. */
int plan_set(struct plan *plan, const char *option, cJSON *value);
/* OK: `json` is set, even if the server refuses documents or has stopped. Replaces an earlier answer. */
int plan_send(struct plan *plan, bool applies);
/* Moves those `changes` of an earlier try into the plan `json` that it does not have to make any more. False: no
 * memory. */
must_use bool plan_merge_earlier(cJSON *json, cJSON *changes);
/* Lets the next request make only the changes of the last answer. */
int plan_pin(struct plan *plan);
/* Writes and reads the whole request. */
int plan_save(const struct plan *plan, const char *path);
int plan_load(struct plan *plan, const char *path);

int64_t plan_count(const struct plan *plan, const char *name); /* a member of `summary` */
int64_t plan_count_changes(const struct plan *plan);
bool plan_entry_is(const struct plan_entry *entry, const char *action);
bool plan_entry_is_change(const struct plan_entry *entry);
/* `jobs.yaml:12: job "x"`; returns `out`, or a text of the manifest. */
const char *plan_entry_label(const struct plan_entry *entry, char out[MANIFEST_LABEL_SIZE]);
/* On standard error: the problem of the entry, if it has one; its warnings, with those among its effects. */
void plan_report_problem(const struct plan *plan, const struct plan_entry *entry);
void plan_report_warnings(const struct plan_entry *entry);

/* --- warnings.c --- */

/* Adds `warning_details` to plan->json: the warnings about the files, and all that the changes bring. False: no memory.
 */
must_use bool plan_gather_warnings(const struct plan *plan);

/* --- homes.c --- */

bool plan_has_only_exported_jobs(const struct plan *plan);
void plan_report_homes(const struct plan *plan); /* of the jobs that it has created; on standard error */

/* --- file_changes.c --- */

/* The warnings of the file reader that are about what the plan changes. */
int plan_count_file_warnings(const struct plan *plan);

/* --- flags.c: those that job apply and job diff share --- */

#define PLAN_FLAGS                                                                                                     \
    {"source", 0, FLAG_TEXT, "NAME",                                                                                   \
     "a name for this set of files; the cluster records it as the source of their jobs"},                              \
        {"revision", 0, FLAG_TEXT, "REVISION", "with --source: the commit of the files"},                              \
        {"prune", 0, FLAG_SWITCH, NULL,                                                                                \
         "delete everything of this --source, or the jobs with this --tag, that the files do not have"},               \
    {                                                                                                                  \
        "tag", 0, FLAG_LIST, "KEY=VALUE", "with --prune: only jobs with this tag; repeatable, all must match"          \
    }
int plan_read_flags(struct plan *plan);
/* Refuses a plan that deletes while a directory is empty, as a submodule is that was not checked out. */
int plan_check_directories(const struct plan *plan);

/* --- text.c, markdown.c: they append to the output --- */

void plan_append_text(const struct plan *plan);
void plan_append_markdown(const struct plan *plan);

/* With -o markdown, a comment must have all that went wrong before the plan. plan_listen collects messages in `said`.
 * If `code` is an error, plan_stop_listening prints them as the comment. It returns `code`. */
void plan_listen(const struct invocation *invocation, struct complaints *said);
int plan_stop_listening(struct invocation *invocation, struct complaints *said, int code);
void plan_append_said(struct buffer *out, struct complaints *said, bool are_errors); /* empties `said` */

#define PLAN_NEEDS_ADMINISTRATOR "Only an administrator may apply this change."
/* For both. "2 to create, 1 to delete, 40 unchanged", or what an apply has done. */
void plan_append_summary(const struct plan *plan, struct buffer *out);
/* A line for each thing that a large plan leaves out. */
void plan_append_gaps(const struct plan *plan, struct buffer *out);
bool plan_effect_is_warning(const cJSON *effect);

/* One change of a field. A text with several lines shows only those that differ. */
struct plan_field {
    const char *name;
    struct buffer from_text, to_text;
    struct bytes from, to; /* data NULL: absent */
    bool is_secret;        /* it differs behind its mask */
    bool has_lines;
    struct buffer lines; /* with has_lines: see plan_diff_lines */
};
void plan_field_init(struct plan_field *field, const cJSON *change);
void plan_field_deinit(struct plan_field *field);
/* Appends the lines that differ, each after "- " or "+ ". A line that begins with "@" stands between distant ones. */
void plan_diff_lines(struct bytes from, struct bytes to, struct buffer *out);
/* Takes the first line of `rest`. False: there is none. */
bool plan_take_line(struct bytes *rest, struct bytes *ret);

#endif
