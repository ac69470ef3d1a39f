/* Commands about copies, by the rules of state/hosts/commands.h.
 *
 * Most copies need no command: they follow from JOB_PUT, JOB_DELETE and the rows of hosts. JOB_PUT is refused as
 * TOO_MANY if it would give its host more than HOST_COPIES_MAX jobs, and as INVALID if it changes `cron_entry` or
 * breaks job_may_be_autonomous. An import is a JOB_PUT with the id that the agent has: its UNKNOWN or NEWER copies then
 * become ordinary ones. */
#ifndef CHRONOS_STATE_COPIES_COMMANDS_H
#define CHRONOS_STATE_COPIES_COMMANDS_H

#include "state/command.h"
#include "state/copies/rows.h"

/* COPY_ADOPT: the host is to adopt the entry of the job, which exists. A FAILED or STOOD_DOWN copy is tried again, and
 * a PENDING one gets the new source. Void: NOT_FOUND (job or host), INVALID (no `cron_entry`), EXISTS (the host has the
 * job), CONFLICT (it is dropping it), TOO_MANY (HOST_COPIES_MAX, COPIES_MAX). */
struct copy_adoption {
    struct id job;
    int64_t host;
    struct copy_source source;
    int64_t is_last; /* level 4, of a job that runs once: 1: it becomes job_copies.last_host, if there is none */
};
void copy_adopt_encode(const struct copy_adoption *items, uint32_t count, struct buffer *out);

/* COPY_DROP: releases the copy of an adopted job, or drops an UNKNOWN or NEWER one; a host that is to have the job then
 * gets the cluster's version. A released job is deleted when its last copy is gone, unless others depend on it.
 * Void: NOT_FOUND; CONFLICT: the copy follows from the job's placement. */
struct copy_drop {
    struct id job;
    int64_t host;       /* 0: all hosts of an adopted job */
    int64_t keeps_line; /* 1: the line stays a comment */
};
void copy_drop_encode(const struct copy_drop *items, uint32_t count, struct buffer *out);

/* COPY_CONFIRM: what an agent says about a copy. Void unless the host's row has `link`. The encoder leaves out items
 * with impossible values. */
struct copy_confirmation {
    struct id job;
    int64_t host, link;
    /* ACTIVE, STOOD_DOWN, FAILED; or DROPPED: the agent does not have it, whether it was told to drop it, has released
     * it by itself, or its list lacks it. */
    int64_t stage;
    int64_t epoch;          /* of the row, when the node got the message; 0: there was none. DROPPED needs the same */
    struct copy_held held;  /* not used with FAILED, unless the cluster does not know the copy */
    int64_t start_after_ms; /* of an adopted or unknown copy: since when the agent decides; 0: not known */
    int64_t last_due_ms;    /* DROPPED, STOOD_DOWN: the agent decides nothing after it; 0: it has no record */
    int64_t is_adopted;
    char name[JOB_NAME_TEXT_SIZE], text[COPY_TEXT_SIZE];
    int64_t has_left; /* level 4; both as in struct copy_row */
    char zone[ZONE_TEXT_SIZE];
};
void copy_confirm_encode(const struct copy_confirmation *items, uint32_t count, struct buffer *out);

/* COPY_FETCH sets wants_document of a copy. COPY_DOCUMENT stores the agent's answer and clears it; a JOB_PUT with that
 * id takes the anchor from it. NOT_FOUND; CONFLICT: the copy is not UNKNOWN or NEWER, or no document is wanted;
 * TOO_LARGE: beyond JOB_DOCUMENT_MAX. */
void copy_fetch_encode(const struct id *job, uint32_t host, struct buffer *out);
void copy_document_encode(const struct id *job, uint32_t host, const struct copy_document *document,
                          struct buffer *out);

/* HANDOVER: nobody waits any more for the copies of the job that are to be dropped, so due times can run twice.
 * NOT_FOUND: no such job. CONFLICT: there are no such copies. */
void handover_force_encode(const struct id *job, struct buffer *out);

/* Adds to a JOB_DELETE, before command_raise: the lines of an adopted job stay comments. */
void job_delete_keep_lines(struct buffer *command);

/* The rules that apply checks; the API has the messages. True also for a job that is not autonomous or adopted. */
bool job_may_be_autonomous(const struct job_spec *spec);

#endif
