/* What all reads of hosts, their tokens and their runs share. They run on the thread pool. */
#ifndef CHRONOS_NODE_API_HOSTS_QUERY_H
#define CHRONOS_NODE_API_HOSTS_QUERY_H

#include "node/api/request/context.h"
#include "node/api/request/etag.h"
#include "node/api/request/pagination.h"
#include "state/hosts/read.h"

struct host_query {
    const struct host_query_type *type;
    struct scope scope; /* of the caller */
    int64_t now_ms;
    char name[HOST_NAME_TEXT_SIZE]; /* from the path */
    struct id execution;            /* likewise */
    struct page page;
    struct buffer patterns, tags; /* texts */
    uint32_t statuses;            /* a bit for each of the type's words */
    char token[PRINCIPAL_TEXT_SIZE], job[JOB_NAME_TEXT_SIZE];
    int64_t names_max; /* `hosts` */
    bool has_names, is_csv;
    struct buffer out;
    char etag[ETAG_HEADER_SIZE]; /* the header; "": none */
    char next[CURSOR_TEXT_SIZE]; /* "": the last page */
};

struct host_query_type {
    const char *const *known;    /* parameters; NULL: none */
    const char *const *statuses; /* words for `status` */
    char cursor;
    bool has_csv;
    enum status (*read)(struct host_query *query, struct state_view *view, struct json_writer *w, struct error *err);
};

/* The handler of routes whose `data` is a host_query_type. */
void host_query_handle(void *arg, const struct http_request *request, const struct route_match *match);
/* Sets `next`, and writes "next_cursor" unless the answer is CSV. */
void host_query_write_next(struct host_query *query, struct bytes key, struct json_writer *w);

/* Copies a name from a path; "" if it cannot be one. */
void host_name_copy(struct bytes text, char out[HOST_NAME_TEXT_SIZE]);
/* NOT_FOUND with a message, also for a host that the scope does not see. Any thread. */
must_use enum status host_find(struct state_view *view, const char *name, const struct scope *scope,
                               struct host_row *ret, struct error *err);

#endif
