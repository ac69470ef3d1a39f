/* Converts --name, --schedule, --command, ... to the JSON of the API. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_FLAGS_H
#define CHRONOS_CTL_COMMANDS_JOB_FLAGS_H

#include <cjson/cJSON.h>

#include "ctl/arguments/arguments.h"

/* The flags of `job create` and `job update`. flag_table.c fills them before main; read only. */
extern struct flag job_flags[], job_update_flags[];
extern struct flag_section job_flag_sections[];

/* The executor as the flags describe it. */
struct executor_flags {
    const char *shorthand; /* "command" or "webhook", as in the API; NULL: neither flag was given */
    const char *name;      /* --executor; NULL: not given */
    cJSON *config;         /* members to set; NULL: none */
};

/* The members that the flags set, without those of the executor. An error for flags that contradict each other, or when
 * out of memory. `had_hosts`: they patch a job that has placement.hosts. */
must_use enum status job_flags_document(const struct arguments *arguments, bool had_hosts, cJSON **ret,
                                        struct error *err);
/* Parts of job_flags_document: the flags whose value stands in a field as it was given; the placement; and the fields
 * of pipelines. */
must_use enum status job_flags_values(const struct arguments *arguments, cJSON *job, struct error *err);
must_use enum status job_flags_placement(const struct arguments *arguments, bool had_hosts, cJSON *job,
                                         struct error *err);
must_use enum status job_flags_pipeline(const struct arguments *arguments, cJSON *job, struct error *err);
bool job_flags_have_placement(const struct arguments *arguments);
must_use enum status job_flags_executor(const struct arguments *arguments, struct executor_flags *ret,
                                        struct error *err);
/* Makes --command change the remote command if `present`, a stored job or notifier, has the executor ssh. As the
 * shorthand of the shell executor, the flag would move that command to the node. */
void executor_flags_keep_ssh(struct executor_flags *flags, const cJSON *present);
void executor_flags_deinit(struct executor_flags *flags);

/* pipeline_flags.c: for a set that the job gets from this text: "region=eu,us" may be meant as two. */
void job_flag_warn_of_commas(const char *flag, const char *text);
/* One value of a list flag, as an item of its field. NULL: out of memory. */
cJSON *job_flag_item(const char *flag, const char *text);
/* --add-FLAG and --remove-FLAG. job_flags_items changes the lists of `job`, as the server has it, in the order of the
 * flags, and puts them into the patch. It warns of an item that the job lacks. */
bool job_flags_have_items(const struct arguments *arguments);
must_use enum status job_flags_items(const struct arguments *arguments, const cJSON *job, cJSON *patch,
                                     struct error *err);
/* Names --add-FLAG if the `warnings` of the answer say that --FLAG has removed items. */
void job_flags_hint_at_items(const struct arguments *arguments, const cJSON *response);

/* Sets the member to the KEY=VALUE pairs of the flag, if that was given. */
must_use enum status job_flags_pairs(const struct arguments *arguments, const char *flag, cJSON *object,
                                     const char *member, struct error *err);
/* Adds `tags` from --tag, if that was given. */
must_use enum status job_flags_tags(const struct arguments *arguments, cJSON *object, struct error *err);

/* The JSON object of "--config", for create, update and trigger. NULL and OK if the flag was not given. */
must_use enum status job_flags_config(const struct arguments *arguments, cJSON **ret, struct error *err);

/* The job field that a flag sets, as a JSON pointer: "/dst_gap" for --dst-gap, "/retry_policy/jitter" for
 * --retry-jitter.
 */
enum { JOB_FLAG_FIELD_SIZE = 64 };
void job_flag_field(const char *flag, char out[JOB_FLAG_FIELD_SIZE]);

#endif
