/* What the requests about the inventory share. Each one reads the state on the thread pool. Adopt and release then give
 * their orders on the loop, one after the other. */
#ifndef CHRONOS_NODE_API_CRON_CRON_INTERNAL_H
#define CHRONOS_NODE_API_CRON_CRON_INTERNAL_H

#include "lib/base/map.h"
#include "lib/crontab/inventory.h"
#include "node/api/request/change.h"
#include "node/api/request/pagination.h"
#include "state/copies/read.h"
#include "state/hosts/read.h"
#include "state/inventory/inventory.h"

enum {
    CRON_LISTED_MAX = 400000, /* different entries that a request sorts */
    CRON_LINES_MAX = 500000,  /* lines of all hosts that one adoption looks at; further entries wait for the next */
    CRON_NEW_JOBS_MAX = 1000, /* likewise the jobs that it creates */
    CRON_NAMES_SHOWN = 32,    /* hosts of a group in a page */
    CRON_WORK_BYTES_MAX = 128 << 20,
    CRON_SEARCH_SIZE = 256,
    CRON_PLAN_DIGEST_SIZE = 32,
};

/* A buffer as an array. */
#define ITEM_COUNT(buffer, type) ((buffer).size / sizeof(type))
#define ITEMS(buffer, type) ((type *)(void *)(buffer).data)

struct cron_host {
    uint32_t serial;
    uint32_t name;  /* offset in `host_names` */
    int32_t copies; /* live and planned ones; -1: not counted yet */
    bool is_selected, is_away, awaits_replacement;
    bool has_read_notes, is_cron_stopped;
};

/* An adoption orders the first three. */
enum line_status {
    LINE_ADOPTABLE,
    LINE_FAILED,
    LINE_STOOD_DOWN,
    LINE_ADOPTING,
    LINE_ADOPTED,
    LINE_RELEASING,
    LINE_BLOCKED,
    LINE_WATCHED, /* its agent replaces cron */
};

/* An entry, or an adopted job, on one host. */
struct line {
    struct cron_host *host;
    enum line_status status;
    const char *reason, *detail, *remedy; /* static, or NULL */
    uint32_t text, path;                  /* offsets in `line_texts`; `text` replaces `detail` */
    uint32_t number;
    bool is_stopped;    /* its job is disabled, so nothing runs it */
    const char *result; /* WATCHED: the status of its newest due time; static. NULL: it has had none */
    int64_t due_ms;
    bool has_run, is_failing;
    uint8_t digest[CRON_DIGEST_SIZE];
    const struct cron_request *request; /* for qsort */
};

/* The hosts of one command. */
struct cron_order {
    struct id job;         /* zero: `document` creates it; further orders of the entry then get the id */
    struct id entry;       /* adopt */
    uint32_t name;         /* this and the next: offsets in `order_texts` */
    uint32_t document;     /* 0: none */
    uint32_t first, count; /* in `order_lines`; a release without lines is for all hosts */
    bool has_last_host;    /* of a job that runs once: the last line waits for all others */
};
struct ordered_line {
    uint32_t host, name, path; /* the serial; offsets in `host_names` and `order_texts` */
    uint32_t number;
    uint8_t digest[CRON_DIGEST_SIZE];
};
struct refused_job {
    struct id entry;
    char text[ERROR_TEXT_SIZE];
};

struct cron_request {
    const struct cron_route *route;
    struct zone_loader loader;
    int64_t now_ms;
    /* What the client asks for: */
    struct buffer patterns, names; /* texts: hosts; entries or jobs. Empty: all */
    char user[CRON_USER_MAX + 2], kind[16], search[CRON_SEARCH_SIZE], digest[2 * CRON_PLAN_DIGEST_SIZE + 2];
    char reasons[64]; /* with commas */
    bool has_adoptable, is_adoptable, only_failing, only_takeover, is_dry;
    bool is_forced, is_once;
    struct page page;
    /* While it reads: */
    struct state_view *view;
    struct error *err;
    struct zone_table *zones;
    struct map hosts;         /* struct cron_host by serial: those that it has needed so far */
    struct buffer host_names; /* texts */
    bool has_all_hosts;
    bool selects_other_hosts;        /* those that no pattern matches */
    struct buffer lines, line_texts; /* struct line of the present entry or job; texts */
    struct buffer entry_bytes;
    struct cron_entry entry; /* the present one */
    struct id entry_id;
    struct id job, marked_job; /* that has its id; that a host has adopted it as. Zero: none */
    int64_t job_updated_ms;    /* of `job` */
    bool is_job_disabled, is_job_once;
    uint64_t watched_job;   /* serial of the watched job of the entry; 0: none */
    struct id compared_job; /* with the present entry; zero: none yet */
    uint32_t job_line;      /* offset in `line_texts`: what that job runs; 0: the same as the entry */
    struct buffer listed;   /* of the route */
    struct buffer out;
    struct json_writer w;
    /* Its orders: */
    struct buffer orders, order_lines, order_texts, refused_jobs;
    bool has_ordered; /* it reads for the second time */
};

struct cron_route {
    const char *const *query; /* of a GET */
    char cursor;
    enum status (*read)(struct cron_request *r);
    /* Of the orders: */
    const char *list; /* member of the body that has the names */
    void (*encode)(const struct cron_request *r, const struct cron_order *order, struct buffer *out);
    bool reads_again; /* the answer has the state afterwards */
    bool adopts;
};
extern const struct cron_route cron_list, cron_get, cron_notes, cron_jobs, cron_adopt, cron_release;

/* Functions with a status put their error into r->err. After out of memory they go on with less, and the request
 * fails at its end. */

static inline enum status or_none(enum status status)
{
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Returns its offset; 0 stands for "". */
static inline uint32_t cron_keep_text(struct buffer *texts, const char *text)
{
    if (texts->size == 0)
        buffer_append_char(texts, '\0');
    const size_t offset = texts->size;
    buffer_append(texts, text, strlen(text) + 1);
    return texts->failed == STATUS_OK ? (uint32_t)offset : 0;
}

static inline const char *cron_text_at(const struct buffer *texts, uint32_t offset)
{
    return offset != 0 ? texts->data + offset : "";
}

static inline void cron_block_line(struct line *line, const char *reason, const char *detail, const char *remedy)
{
    line->status = LINE_BLOCKED;
    line->reason = reason;
    line->detail = detail;
    line->remedy = remedy;
}

/* --- work.c --- */

void cron_work_init(struct cron_request *r, struct api *api, const struct cron_route *route);
void cron_work_deinit(struct cron_request *r); /* accepts a zeroed one */
/* For scan_for: writes the answer, and collects the orders. */
must_use enum status cron_work_read(void *request, struct state_view *view, struct buffer *unused, struct error *err);

/* --- lines.c --- */

must_use enum status cron_select_hosts(struct cron_request *r); /* NOT_FOUND: a pattern of a body matches no host */
/* Returns the element of r->hosts for this row, and adds it if it is missing. It lives until cron_free_hosts. */
must_use enum status cron_keep_host(struct cron_request *r, const struct host_row *row, struct cron_host **ret);
void cron_free_hosts(struct cron_request *r);
must_use enum status cron_lines_of_entry(struct cron_request *r); /* also sets the two jobs */
/* *ret_is_all: the job has no further copies. */
must_use enum status cron_lines_of_job(struct cron_request *r, const struct id *job, char ret_name[JOB_NAME_TEXT_SIZE],
                                       bool *ret_is_all);
/* Sorts the lines, and writes "groups" with at most `names_max` hosts each. */
void cron_write_groups(struct cron_request *r, size_t names_max);
/* Adds orders for the present lines whose status is at most `last`. */
void cron_add_orders(struct cron_request *r, struct cron_order order, enum line_status last);

/* --- stopped.c --- */

/* These block a line, or give it a warning, if cron is not running on its host. */
must_use enum status cron_judge_stopped(struct cron_request *r, struct line *line);
must_use enum status cron_warn_of_stopped(struct cron_request *r, struct line *line); /* for a release */

/* --- watched.c --- */

must_use enum status cron_load_watched_job(struct cron_request *r); /* of the present entry */
/* Gives the line its newest result. NOT_FOUND: the agent of its host does not run it in the place of cron. */
must_use enum status cron_take_watched(struct cron_request *r, struct line *line);
void cron_write_result(struct cron_request *r, const struct line *line);
must_use enum status cron_write_watched_job(struct cron_request *r); /* if there is one */

/* --- once.c --- */

/* Whether the job of the present entry, whose lines are loaded, runs once or is to. */
static inline bool cron_runs_once(const struct cron_request *r)
{
    return id_is_zero(&r->job) ? r->is_once : r->is_job_once;
}
must_use enum status cron_check_once(struct cron_request *r); /* CONFLICT, with the reason */
/* As cron_add_orders. One host comes last, and keeps its line until the others are marked. */
void cron_add_orders_once(struct cron_request *r, struct cron_order order);

/* --- edits.c --- */

/* Gives an adopted line of the present entry a reason if its job runs something else. */
must_use enum status cron_judge_edits(struct cron_request *r, const struct id *job, struct line *line);

/* --- entries.c --- */

/* Makes it the present entry. NOT_FOUND without a message, also if this version cannot read it. */
must_use enum status cron_load_entry(struct cron_request *r, const struct id *id);
/* By its id or the beginning of it. NOT_FOUND, CONFLICT. */
must_use enum status cron_find_entry(struct cron_request *r, const char *text, struct id *ret);
bool cron_entry_is_wanted(const struct cron_request *r); /* by user, kind and search */
/* These write members of the present entry, whose lines are loaded. */
void cron_write_entry(struct cron_request *r, size_t names_max);
must_use enum status cron_job_name_of(struct cron_request *r, const struct id *job, char out[JOB_NAME_TEXT_SIZE]);
must_use enum status cron_write_job(struct cron_request *r); /* that exists, or null */

/* --- list.c --- */

struct listed_entry {
    uint8_t key[48]; /* kind, the beginning of the command, fewer hosts later */
    struct id id;
    uint64_t likeness[2]; /* hashes that twins share */
    uint32_t hosts;
    bool is_wanted;
};
/* Fills r->listed, in the order of the list. Those that are not wanted are only there as twins. */
must_use enum status cron_list_entries(struct cron_request *r);

/* --- request.c --- */

/* Errors go to `body`. */
void cron_read_body(struct cron_request *r, const struct fields *body);

#endif
