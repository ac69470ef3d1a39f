/* For executors: collects the outputs that a job declares, for the attributes of its result. */
#ifndef PLUGINS_RUN_OUTPUTS_H
#define PLUGINS_RUN_OUTPUTS_H

#include <stdbool.h>
#include <stddef.h>

#include <chronos/executor.h>

#define OUTPUTS_VARIABLE "CHRONOS_OUTPUTS"
enum { OUTPUTS_FILE_MAX = CHRONOS_LIST_MAX + 64 * 1024, OUTPUTS_PROBLEM_SIZE = 400 };

struct run_output_value {
    char *name, *source; /* see chronos_run.outputs */
    char *value;         /* NULL: not set */
    size_t size;
    bool is_optional;
    bool is_list;  /* a step takes its items from this output of a webhook, a statement or a strict command */
    bool is_loose; /* its line in the file was indented, or had `export` or a space before "=" */
};

struct run_outputs {
    size_t count; /* 0: the job declares none, and nothing is allocated */
    struct run_output_value *items;
    struct chronos_kv *attributes;
    char *warning; /* about the file; NULL: none */
};

/* False: out of memory. Call run_outputs_deinit in every case. */
bool run_outputs_init(struct run_outputs *outputs, const struct chronos_run *run);
void run_outputs_deinit(struct run_outputs *outputs); /* accepts a zeroed one */

/* Returns the first output that is a list, or NULL. */
const struct run_output_value *run_outputs_find_list(const struct run_outputs *outputs);

/* Replaces the value; no effect for a name that is not declared. `value` NULL unsets it, as a lack of memory does: the
 * host then fails the attempt. Cuts a value behind the size that the host refuses. */
void run_outputs_set(struct run_outputs *outputs, const char *name, size_t name_size, const char *value, size_t size);
/* Reads the file $CHRONOS_OUTPUTS: lines "name=value", and "name<<END" before several lines that end at the line "END".
 * Accepts a byte order mark, CRLF, empty lines, comments, indentation, `export`, and a name twice with one value. Notes
 * a warning of undeclared names, and of quotes or spaces around a value. False: `problem` quotes the wrong line.
 * With a list among the outputs, an undeclared name and a list that is only "name=" are wrong, too. */
bool run_outputs_read(struct run_outputs *outputs, const char *text, size_t size, char problem[OUTPUTS_PROBLEM_SIZE]);
/* Unsets all values. Call it after a file that could not be read, because a value from there may be incomplete. */
void run_outputs_clear(struct run_outputs *outputs);
/* Sets the attributes of the result, and the warning of a success. It borrows them. Call it for any outcome. */
void run_outputs_give(const struct run_outputs *outputs, struct chronos_result *result);

#endif
