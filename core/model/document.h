/* Checks a job's JSON field by field, fills in defaults, and compiles the row for the scheduler. Reports every problem
 * of a document, not only the first. Pure except for the zone table; loop thread. The executor checks its config later,
 * outside of the loop (node/api/request/executor_check.c). */
#ifndef CHRONOS_MODEL_DOCUMENT_H
#define CHRONOS_MODEL_DOCUMENT_H

#include "state/state.h"
#include "lib/base/messages/warnings.h"
#include "lib/auth/caller.h"
#include "lib/base/json.h"
#include "model/settings.h"
#include "lib/base/messages/field_errors.h"
#include "model/files.h"
#include "model/lookup.h"
#include "lib/options/schema.h"
#include "lib/plugin/registry.h"
#include "state/scheduler/scheduler.h"

enum { JOB_HOST_LISTS = 3 };
enum { JOB_LISTS_MAX = 8 }; /* fields that are lists of names */

struct job_document {
    /* Normalised JSON: known fields in a fixed order with defaults, shortest durations; without `enabled` and the
     * read-only fields. */
    struct buffer text;
    struct job_spec spec; /* without serial, version, id and anchor; the schedules are borrowed from the input,
                             node_tags from `placement`, the texts of the rules from `lists` and `variables` */
    struct buffer lists[JOB_LISTS_MAX];  /* texts (state/rows/members.h), in the order of the fields */
    struct buffer hosts[JOB_HOST_LISTS]; /* texts: `hosts`, `tags` and `for` of a placement on hosts */
    struct buffer variables;             /* texts: the variables that the config names */
    struct buffer depends;               /* jobs that it depends on: COMMAND_FIELD_DEPENDS; not in `text` */
    struct buffer awaited;               /* the same, in its place, with `start_when: both` */
    struct {
        struct buffer defaults, param_names, outputs, uses, optional_uses, exit_codes, sets, set_names, list_output;
    } values; /* for the members of the rules (model/pipeline.h) */
    char (*node_tags)[NODE_TAG_TEXT_SIZE];
    const struct plugin_component *executor; /* NULL: the job reports by ping */
    struct plugin_params params; /* the config for the executor's own check; secret references are unresolved */
    const char *given_url;       /* ping_url or hook_url, whichever applies; borrowed from the input; NULL: none */
    struct warnings warnings;
};

/* All that `depends_on` names, whatever `start_when` is. */
static inline struct bytes job_document_links(const struct job_document *job)
{
    return buffer_bytes(job->awaited.size > 0 ? &job->awaited : &job->depends);
}

/* The documents of a plan, with which the job changes. */
struct job_set {
    /* NULL: the plan does not change a calendar of this name. */
    const struct calendar *(*find_calendar)(const struct job_set *set, const char *name);
    /* Whether the plan checks or deletes a job of this name. */
    bool (*has_job)(const struct job_set *set, const char *name);
    bool is_blind; /* the caller may change nothing, so the result must not depend on what it cannot read */
};

struct long_depends;
struct runner;
struct job_defaults {
    const struct scheduler_settings *settings;
    const struct plugin_registry *registry;
    const struct runner *runner;       /* says which executors are available; NULL (fuzzing): every loaded one */
    struct scheduler *scheduler;       /* for time zones */
    uint32_t feature_level;            /* of the cluster; fields of a higher level are refused */
    int64_t now_ms;                    /* a schedule without a run after this time is refused */
    const struct id *job;              /* for which H picks its values; NULL: not known */
    const struct scope *scope;         /* of the caller, for what the job depends on and names; NULL: all */
    bool is_notifier;                  /* the job stands for a notifier */
    bool is_trial;                     /* the config runs without a job, so it needs no tags */
    struct long_depends *long_depends; /* see links.h; NULL: every list is looked up at once */
    const struct job_files *files;     /* in place of `state`; NULL on a node */
    bool is_of_line;                   /* a node makes a new watched job */
    const struct job_set *set;         /* NULL: the job changes alone */
    bool takes_described;              /* the description of another node's executor is enough */
    bool is_edited;                    /* the input is a patched job, which spells out its earlier defaults */
    bool keeps_mistakes;               /* the input comes from a job that was accepted before, as in a rollback */
    bool is_dry_run;                   /* variables may still be missing */
    const struct state *state; /* has the jobs that it may depend on, and variables; NULL (fuzzing): there are none */
};

/* `stored` (may be NULL) is the document that `input` replaces: it supplies the values of masked secrets. The function
 * changes `input`: it unmasks secrets and expands short forms, so that parsing it again gives the same result. False:
 * `errors` has the reasons, *ret_code is INVALID or EXECUTOR_UNKNOWN. True: free *ret with job_document_deinit. */
bool job_document_parse(cJSON *input, const cJSON *stored, const struct job_defaults *defaults,
                        struct job_document *ret, enum status *ret_code, struct field_errors *errors);
/* Writes the executor that an input names, by itself or by a short form; "": none. */
void job_document_executor(const cJSON *input, const struct plugin_registry *registry, char out[EXECUTOR_TEXT_SIZE]);
/* Moves this executor's options from the top level of the patch into its "config". False: out of memory. */
must_use bool job_document_lift(cJSON *patch, const struct plugin_component *component);
/* Turns unquoted values into text where text is expected: "name: 2024", or "version: 1.10" in the tags. False: out of
 * memory. */
must_use bool job_adapt_texts(cJSON *job);
void job_document_deinit(struct job_document *document); /* accepts a zeroed one */

/* Compiles the fields schedule, timezone, dst_gap, dst_overlap and day_match of an object, and checks that the
 * schedule has a future run. The object may also have the fields of draft_rules_read. NULL with errors. */
struct schedule *job_document_schedule(const cJSON *object, const struct job_defaults *defaults,
                                       struct warnings *warnings, struct field_errors *errors);
/* Compiles the schedule of a stored job. */
must_use enum status job_spec_compile(const struct job_spec *spec, struct scheduler *scheduler, struct schedule **ret,
                                      struct error *err);

#endif
