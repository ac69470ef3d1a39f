/* The record of what a run with approval will get (feature level 4): each parameter, each output and variable that it
 * refers to, each option that its trigger has replaced, and its placement. Apply writes it when the run is created;
 * only the hosts can change later. Approvers see it, `others_only` bars its givers, and the run takes its outputs and
 * variables from it. Pure. */
#ifndef CHRONOS_STATE_RUNS_INPUTS_H
#define CHRONOS_STATE_RUNS_INPUTS_H

#include "state/rounds/values.h"
#include "state/rows/record.h"
#include "state/rows/rules.h"

/* Numbers are on disk. */
enum input_kind { INPUT_CONFIG, INPUT_PARAM, INPUT_OUTPUT, INPUT_PLACEMENT, INPUT_VARIABLE, INPUT_KIND_COUNT };
enum { INPUTS_BYTES_MAX = 512 * 1024 }; /* the rest of the row needs space */

/* All texts are borrowed. */
struct input {
    enum input_kind kind;
    const char *name;
    const char *job;      /* that declares it; "": none, or for a parameter one of another team */
    const char *given_by; /* "": a job, or not known */
    /* Of an output: "JOB.NAME" as the config has it. Of a variable: variable_value_key. Of
     * the placement: the version of the job that has moved the run; "": none has. */
    const char *key;
    /* Of a parameter: "", because the run has it. Of an option: masked and cut, for messages. Of a variable: its
     * stored document; "" for a secret or large one. */
    enum value_kind value_kind; /* of a secret variable: VALUE_TEXT */
    const char *value;
};

void inputs_begin(struct buffer *record); /* empties it; a record without inputs has a size, too */
void inputs_add(struct buffer *record, const struct input *input); /* leaves out one that does not fit */
/* Start with a zeroed *input. False: there is no further one. */
bool inputs_next(struct bytes record, struct input *input);
bool inputs_find_output(struct bytes record, const char *key, struct value *ret);
bool inputs_find(struct bytes record, enum input_kind kind, const char *name, struct input *ret);
static inline bool input_is_secret(const struct input *input)
{
    return input->kind == INPUT_VARIABLE && input->value_kind == VALUE_TEXT;
}
/* The version of the row, or the earlier one since which a secret has had its value. */
int64_t variable_value_version(struct bytes document, int64_t row_version);
/* Differs for each value, also if the variable is deleted and created again. */
enum { VARIABLE_KEY_SIZE = 2 * (20 + 1) };
void variable_value_key(const struct resource_row *row, char ret[VARIABLE_KEY_SIZE]);
#define VARIABLE_VALUE_VERSION "value_version" /* a member of the stored document that no answer has */

/* Where a run on nodes may start. A record without a placement allows each node. */
struct bound_nodes {
    bool needs_leader;
    uint32_t tag_count;
    char tags[NODE_TAGS_MAX][NODE_TAG_TEXT_SIZE]; /* "key=value" */
};
/* NOT_FOUND: the run has no record. NO_MEMORY. */
must_use enum status inputs_find_nodes(struct bytes record, struct bound_nodes *ret);
/* Changes when an edit moves the run to other hosts; 0: none has. *ret_by: who made that edit; "": not known. */
uint32_t inputs_revision(struct bytes record, const char **ret_by);

/* Writes the member "inputs", if the run has a record. Options and variables have no values, because masks depend on
 * the reader. An ended run keeps only short ones. */
void inputs_write(struct json_writer *w, const struct run_extras *extras, bool has_ended);
/* Returns the words for a principal, which stay valid until the next call. */
typedef const char *giver_namer(void *arg, const char *principal);
/* Appends a line for each input, such as "output extract.file=/srv/a.csv (given by ann)". Long values and long lists
 * are cut, and end with "...". `name` NULL: each principal appears as it is stored. */
void inputs_describe(const struct run_extras *extras, giver_namer *name, void *arg, struct buffer *out);
void inputs_describe_text(const char *name, struct bytes text, struct buffer *out); /* a line "name=text", cut alike */

#endif
