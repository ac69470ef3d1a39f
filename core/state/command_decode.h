/* Decodes the commands of command.h step by step, without allocating.
 *
 * Every take_ function checks the values that it reads and sets the reader's `failed`, so a caller checks once at
 * the end. */
#ifndef CHRONOS_STATE_COMMAND_DECODE_H
#define CHRONOS_STATE_COMMAND_DECODE_H

#include "lib/base/codec.h"
#include "state/command.h"

/* A decision whose due times and ranges are still encoded: take them one by one. */
struct decision_reader {
    struct decision decision; /* `due_times` and `ranges` are NULL */
    struct reader due_times, ranges;
    struct reader moved_from; /* with `has_moves`: an i64 for each due time */
    struct reader merged;     /* `merged_count` times i64 */
    uint32_t node_count;      /* for a `due` */
    struct placement_node nodes[COMMAND_NODES_MAX];
};
void take_decision(struct reader *r, struct decision_reader *ret);
/* `node_count`: of the command. Checks the due time's node (below it, or NODE_NONE) and its home (at most that). */
struct decided_due_time take_due_time(struct reader *due_times, uint32_t node_count);
struct decided_range take_range(struct reader *ranges);

/* Takes at most COMMAND_NODES_MAX nodes; returns their number. */
uint32_t take_nodes(struct reader *r, struct placement_node nodes[COMMAND_NODES_MAX]);

/* In these functions, `due` of the command is NULL or points to due->decision, which has no due times: read those from
 * *due. */
void take_job_put(struct reader *r, struct job_put *ret, struct decision_reader *due);
void take_job_delete(struct reader *r, struct job_delete *ret, struct decision_reader *due);
void take_job_enable(struct reader *r, struct job_enable *ret, struct decision_reader *due);

void take_trigger_run(struct reader *r, struct trigger_run *ret);
struct assignment take_assignment(struct reader *r, uint32_t node_count);
void take_report(struct reader *r, struct run_report *ret);
struct cancel_run take_cancel(struct reader *r);
struct close_attempt take_close(struct reader *r);
void take_node(struct reader *r, struct node_row *ret);
struct sweep take_sweep(struct reader *r);
struct node_gone take_node_gone(struct reader *r);
struct drain take_drain(struct reader *r);
struct rewind take_rewind(struct reader *r);
struct restore take_restore(struct reader *r);

/* Everything after the header: with command_is_idempotent the key first, then the body, then the fields of format 2. */
struct reader command_body(struct bytes command);
/* Fields of one type of command, COMMAND_FIELD_OWN and later ones. */
enum { COMMAND_OWN_MAX = 19 };
struct command_own {
    struct bytes values[COMMAND_OWN_MAX]; /* by tag - COMMAND_FIELD_OWN; data NULL: not given */
};
/* Format 2: takes the fields from the end of the body. False: a field is unknown, because a newer version wrote it.
 * ret_own NULL: commands of this type have none of their own. ret->audit borrows from the command. */
bool take_command_fields(struct reader *body, enum command_type type, struct command_origin *ret,
                         struct command_own *ret_own);
bool take_text_value(struct bytes value, char *out, size_t out_size); /* false: too long, empty, or not a text */

/* False: damaged. `events` of *ret are NULL; event i is read with caused_event_at. */
bool take_trigger_cause(const struct command_own *own, struct trigger_cause *ret);
struct caused_event caused_event_at(const struct command_own *own, uint32_t i);
void take_resource_put(struct reader *r, struct resource_put *ret);
struct event_key take_event_key(struct reader *r);
struct note take_note(struct reader *r);
void take_backfill(struct reader *r, struct backfill *ret, struct placement_node ret_nodes[COMMAND_NODES_MAX],
                   struct reader *ret_due_times);
struct backfill_due_time take_backfill_due_time(struct reader *due_times, uint32_t node_count);
struct ping take_ping(struct reader *r);
bool take_ping_fields(const struct command_own *own, struct ping *ping); /* false: they are damaged */
struct ping_key take_ping_key(struct reader *r);
struct ping_extension take_ping_extension(struct reader *r);
/* Without the serials, which follow: `job_count` times take_u64. */
struct strike take_strike(struct reader *r);
void take_release(struct reader *r, char ret_executor[STRIKE_EXECUTOR_SIZE]);
void take_idempotency(struct reader *r, struct idempotency *ret);

/* command.c: for the encoders of state/hosts/commands.h */
void put_tagged_header(struct buffer *out, enum command_type type);
void end_command(struct buffer *out); /* after put_tagged_header and the body */
enum { TRIGGER_FLAG_FORCE = 1, TRIGGER_FLAG_ON_FULL_DISK = 2 };
/* In the byte of a report's kind. OUTPUTS: a blob follows the report. MORE: then its members from `attachment` to
 * `is_output_lost`. USAGE: then its usage. */
enum { REPORT_HAS_OUTPUTS = 0x80, REPORT_HAS_MORE = 0x40, REPORT_HAS_USAGE = 0x20, REPORT_HAS_WARNING = 0x10 };
void put_nodes(struct buffer *out, const struct placement_node *nodes, uint32_t node_count);
void put_report(struct buffer *out, const struct run_report *report);

#endif
