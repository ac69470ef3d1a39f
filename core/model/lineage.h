/* The jobs above or below a job, nearest first, each once. Reads links only as far as the caller asks. The thread of
 * the view. */
#ifndef CHRONOS_MODEL_LINEAGE_H
#define CHRONOS_MODEL_LINEAGE_H

#include "lib/base/map.h"
#include "state/state.h"
#include "state/tables.h"

struct lineage {
    struct state_view *view;
    const struct row_table *table; /* parents_table: above; children_table: below */
    /* An edit that is not stored yet: this job counts with these rules and parents. 0: there is none. */
    uint64_t edited;
    const struct job_rules *edited_rules;
    struct bytes edited_depends;
    struct relative {
        uint64_t serial;
        struct relative *next;
    } * first, *last, *expanded;
    struct map seen;
    uint32_t followed;  /* links; at most LINKS_FOLLOWED_MAX */
    enum status status; /* after a failure the functions find nothing more: TOO_MANY, NO_MEMORY, or of the store */
};

void lineage_init(struct lineage *lineage, struct state_view *view, const struct row_table *table);
void lineage_deinit(struct lineage *lineage);
/* Where it begins: with the stored links of a job, or with parents as in job_document.depends. */
void lineage_add_links(struct lineage *lineage, uint64_t serial);
void lineage_add_depends(struct lineage *lineage, struct bytes depends);

/* `at` NULL: the first one. NULL: there is none. */
const struct relative *lineage_next(struct lineage *lineage, const struct relative *at);
bool lineage_read(struct lineage *lineage, uint64_t serial, struct job_spec *ret);
bool lineage_has(struct lineage *lineage, uint64_t serial);
/* Whether one of the jobs declares this parameter; `name` NULL: any parameter or output. */
bool lineage_declares(struct lineage *lineage, const char *name);
/* Finds one of the jobs by its name or id, and reads its spec. */
bool lineage_find(struct lineage *lineage, struct bytes job, struct job_spec *ret);
/* Sets the message for lineage->status, and returns it. */
enum status lineage_error(const struct lineage *lineage, struct error *err);

#endif
