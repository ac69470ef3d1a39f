/* What became of a run on each of its hosts. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_HOST_RUNS_H
#define CHRONOS_NODE_VIEWS_HOST_RUNS_H

#include "lib/base/json.h"
#include "state/hosts/read.h"

/* The classes in which a run counts its hosts. */
enum { HOST_CLASS_FAILED = 3, HOST_CLASS_UNKNOWN = 4, HOST_CLASS_COUNT = 7 };
extern const char *const host_class_names[HOST_CLASS_COUNT + 1]; /* NULL-terminated */
unsigned host_class_of(unsigned host_status);
char host_class_letter(unsigned host_class);

/* What the host runs of one run share. */
struct hosts_parent {
    uint64_t serial; /* of the job */
    char job_name[JOB_NAME_TEXT_SIZE];
    int64_t scheduled_ms;
};
/* NOT_FOUND with a message. */
must_use enum status hosts_parent_read(struct state_view *view, const struct id *execution, struct hosts_parent *ret,
                                       struct error *err);
/* Fills in an empty name. A host that was removed since gets "#" and its serial. */
void host_run_name(struct state_view *view, uint32_t host, char name[HOST_NAME_TEXT_SIZE]);
/* The host run on the host with this name, also if the host was removed since. NOT_FOUND with a message. */
must_use enum status host_run_find(struct state_view *view, const struct id *execution, const char *name,
                                   struct host_run *ret, struct error *err);
void host_run_json(const struct host_run *run, const struct hosts_parent *parent, struct json_writer *w);
/* Appends beginning and end of the output, as the record of a run has them. */
void output_group_text(const struct output_group *group, struct buffer *out);
/* Reads the output that stands for a run on all hosts: that of its first failure, preferably of a host that has sent
 * it. Pass NULL in *ret, which stays if there is no output. The caller frees it. */
must_use enum status hosts_read_failed_output(struct state_view *view, const struct id *execution, char **ret,
                                              struct error *err);

#endif
