/* One attempt as libcurl transfers: the request, and another one for each redirect. Engine thread only, except that any
 * thread may call transfer_new. */
#ifndef EXECUTOR_HTTP_TRANSFER_H
#define EXECUTOR_HTTP_TRANSFER_H

#include <chronos/ext/draft/claim.h>

#include "breaker.h"
#include "ca_files.h"
#include "denial.h"
#include "doubts.h"
#include "groups.h"
#include "http_job.h"
#include "networks.h"
#include "single_use.h"
#include "stream.h"

enum {
    REDIRECTS_MAX = 10,
    REPEATS_MAX = 5, /* of a hop that the server has not processed */
    MESSAGE_SIZE = 640,
    TEAM_SIZE = 256,
    JOB_ID_SIZE = 64,
    CALL_GROUP_SIZE = 72,
    BREAKER_NAME_SIZE = ORIGIN_SIZE + TEAM_SIZE + JOB_ID_SIZE + CALL_GROUP_SIZE + 16
};

/* The limit that a request waits for. */
enum queue_limit { LIMIT_NONE, LIMIT_HOST, LIMIT_NODE, LIMIT_PROBE };

/* Settings of the instance, the same for every transfer. */
struct transfer_settings {
    const struct chronos_host *host;
    const char *proxy;         /* "": no proxy */
    const char *no_proxy;      /* "": no exceptions */
    const char *ignored_proxy; /* the name of a proxy variable that is set while `proxy` is not; or NULL */
    struct line *streams;      /* see stream.h */
    int watch_fd;              /* see stale_connection.h */
    struct single_uses *single_uses;
    struct ca_files *ca_files; /* NULL: libcurl reads a ca_file for each connection */
    struct networks networks;
    const struct chronos_defer *defer;       /* NULL: the host does not have it */
    const struct chronos_claim_host *claims; /* likewise */
};

struct transfer {
    struct line_item item;            /* of the queue, or of `line` */
    struct transfer *previous, *next; /* the engine's list; its lock protects these and the next four members */
    uint64_t token;
    bool cancel_posted;
    bool is_claimed; /* its first hop has begun, so a recall comes too late */
    int32_t cancel_reason;

    const struct transfer_settings *settings;
    struct http_job job;
    struct token_request *token_request; /* NULL: it is an attempt. Otherwise it has no run, and is in no list */
    CURL *easy;                          /* NULL: no hop has begun */
    uint64_t output_limit, received;
    /* Monotonic, for all hops together; 0: the timeout has not begun; INT64_MAX: no limit. */
    int64_t deadline_ns;
    int64_t waited_ms; /* the part of the timeout in which hops waited for a free connection */

    /* Members of the queue: see queue.h. */
    char team[TEAM_SIZE], job_id[JOB_ID_SIZE], call_group[CALL_GROUP_SIZE];
    bool has_teams, is_notification;
    bool is_check;                    /* it only connects, and the circuit breaker does not count it */
    size_t places;                    /* see chronos_run; 0: unknown */
    struct group *group, *team_group; /* NULL: not in the queue */
    struct transfer *next_overdue;
    int64_t queued_ns, wait_until_ns; /* monotonic */
    bool begun;
    enum queue_limit held_by;

    /* For the circuit breaker. */
    struct line *line;      /* the list of delayed requests, of probes, of claims or of a token request; NULL: none */
    uint64_t failed_probes; /* breaker.failed_probes when the request arrived */

    /* The current hop. */
    char *url; /* NULL: the job's URL */
    char origin[ORIGIN_SIZE];
    int64_t begun_ns; /* monotonic */
    enum http_method method;
    bool with_body;
    int redirects;
    long post_lost_to; /* the status of the redirect that has turned the POST into a GET; 0: none */
    const char *doubt; /* about the last response; see doubts.h */
    char doubt_room[DOUBT_SIZE];
    struct body_end body_end;
    struct denial denial;
    bool has_location, has_body, cut;
    bool is_resolved, has_begun_tls;
    bool sent, repeat_refused; /* see on_send */
    struct stream stream;
    int repeats;
    bool has_response, needs_new_connection;
    bool needs_http_1_1;                         /* stays for later hops */
    bool skips_ca_directory, needs_ca_directory; /* see set_system_cas; the second stays for later hops */
    bool is_handle_clean;                        /* `easy` may serve another request; see stream_watch */
    const char *ca_file_error;                   /* why the hop cannot use the job's ca_file; NULL: no error */
    int64_t retry_after_ms;
    char curl_error[CURL_ERROR_SIZE];
    char denied[ADDRESS_TEXT_SIZE]; /* the last address that the hop may not reach; "": none */
    char *answer;                   /* content to check, followed by a NUL; NULL: none */
    size_t answer_size, answer_room;
    bool answer_lost; /* no memory for it */
};

/* Takes ownership of the content of `job` and zeroes it. NULL: out of memory. */
struct transfer *transfer_new(const struct transfer_settings *settings, const struct chronos_run *run,
                              struct http_job *job);
void transfer_free(struct transfer *transfer); /* without `easy` */

/* Sets up the easy handle for the current hop. False: out of memory, or libcurl refuses a setting. */
bool transfer_prepare(struct transfer *transfer);
/* True: the URL of the current hop has a denied address. This check is for proxies, which connect themselves; otherwise
 * each address is checked when libcurl opens a socket. */
bool transfer_is_denied(struct transfer *transfer);

/* Call it first when libcurl has finished a hop. True: the server has not processed the request, so send the same hop
 * again. `easy` is then NULL. */
bool transfer_repeat(struct transfer *transfer, CURLcode code);
/* Call it for a finished hop that is not repeated. True: another hop to `transfer->origin` follows. False: `result` is
 * complete, and its message is in `message`. */
bool transfer_finish(struct transfer *transfer, CURLcode code, struct chronos_result *result,
                     char message[MESSAGE_SIZE]);
void transfer_start_timeout(struct transfer *transfer); /* unless it runs already */
/* Returns true if the plugin ends a hop at `deadline_ns`, because that comes before the host's timeout. */
bool transfer_has_timer(const struct transfer *transfer);
/* Sets how long the next hop may wait for a free connection. The first hop has no limit, because the timeout begins
 * when it is sent. A redirect or a check gets half of the remaining time, so that the other half is left for the
 * response. */
void transfer_wait(struct transfer *transfer);
/* "https://host:443 (team data)": each team has its own breaker for a host. SCOPE_JOB: "https://host:443 (job_...,
 * group a)". Returns `out`. */
const char *transfer_breaker_name(const struct transfer *transfer, enum breaker_scope scope,
                                  char out[BREAKER_NAME_SIZE]);

/* For outcome.h. */
int64_t transfer_now_ns(const struct transfer *transfer);      /* monotonic */
bool transfer_was_sent(const struct transfer *transfer);       /* true if the request of the current hop was sent */
const char *transfer_phase(const struct transfer *transfer);   /* of a hop that has begun, such as "DNS" */
bool transfer_is_unprocessed(const struct transfer *transfer); /* true only with proof */
bool is_redirect_status(long status);

#endif
