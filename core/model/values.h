/* Reads and writes the fields of a job by their rows (fields.h). rules.c reads the lists of names. */
#ifndef CHRONOS_MODEL_VALUES_H
#define CHRONOS_MODEL_VALUES_H

#include "lib/base/json.h"
#include "model/fields.h"
#include "model/read_member.h"
#include "state/rows/record.h"

#define NEEDS_LEVEL "needs feature level %u; upgrade all nodes"

/* Sets the field's member of `spec`, and returns its value. If the field is absent or invalid, the member keeps its
 * value, so the caller sets the defaults first. Reports errors. */
int64_t job_value_read(const struct fields *object, const struct job_field *field, struct job_spec *spec);
/* The value of the field's member; 0 if it has none. */
int64_t job_value_get(const struct job_field *field, const struct job_spec *spec);
/* Writes key and value. */
void job_value_write(const struct job_field *field, int64_t value, struct json_writer *out);

/* Where a field goes after it was read. */
struct job_target {
    uint32_t feature_level; /* of the cluster */
    struct job_spec *spec;
    struct json_writer *out; /* the stored document */
};

/* Reads a field, and writes it unless it is 0, false or empty. Returns whether it was written. */
bool job_value_copy(const struct fields *object, const struct job_field *field, const struct job_target *to);
/* The same for a field that the loops over the table leave out, because its place in stored documents is elsewhere. */
bool job_value_copy_named(const struct fields *object, const char *name, const struct job_target *to);

/* Finds the group with this JSON pointer, and reports its unknown fields. False: it is absent, `false` or refused; *ret
 * then has no fields. */
bool job_group_open(const struct fields *document, const char *pointer, struct fields *ret);
/* Copies the simple fields of the group, without its braces. Returns whether any was written. */
bool job_group_copy(const struct fields *group, const struct job_target *to);

/* Writes the key and the braces of a group. job_group_end takes them back unless `is_kept`. */
struct job_group_start {
    struct json_writer writer;
    size_t size;
};
struct job_group_start job_group_begin(const struct fields *group, struct json_writer *out);
void job_group_end(const struct job_group_start *start, bool is_kept, struct json_writer *out);

/* Reports each given field of the job that needs a higher feature level. */
void job_values_check_level(const struct fields *document, uint32_t feature_level);

#endif
