/* run output and job logs: prints the bytes that an attempt wrote, and follows them while it runs. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/terminal/people.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/output.h"
#include "ctl/client/newest_run.h"
#include "ctl/commands/selection.h"
#include "ctl/terminal/problem.h"
#include "exec/attempt/capture.h"
#include "lib/base/cleanup.h"
#include "lib/base/limits.h"
#include "lib/base/time_order.h"
#include "lib/base/system_clock.h"
#include "lib/base/json_get.h"

enum {
    CHUNK_LIMIT = 4 << 20,
    LONG_OUTPUT_BYTES = 16 << 10, /* from this size on, a quiet stream may have reached the end of the first part */
    QUIET_FIRST_MS = 500,
    STALLED_POLLS = 3,
};

/* While an attempt runs, the server's text of a long output ends with its first part. Newer bytes come from
 * format=recent, which counts positions in all that the attempt has written. */
struct recent {
    bool is_used;     /* the first part is printed, and the attempt writes more */
    int64_t position; /* after the last recent byte that was printed; 0: none */
    int stalled;      /* responses in a row which say that the server gets no recent output */
};

struct following {
    char id[REFERENCE_SIZE];
    int64_t attempt;       /* 0: the newest one */
    int64_t offset;        /* position in the output of this attempt */
    bool complete;         /* the output is complete */
    bool is_in_line;       /* the last byte was no line end */
    bool is_polling;       /* the server cannot keep an answer open */
    bool takes_excerpt;    /* if the node with the output is down */
    bool stops_at_outcome; /* of the attempt, even if its node is lost and the run goes on */
    bool is_excerpt;       /* that has happened */
    int code;              /* of the last print */
    struct buffer *kept;   /* gets the output in place of standard output; NULL: none */
    struct invocation *invocation;
    struct output_filter filter;
    struct recent recent;
    int64_t heard_ms, quiet_ms; /* the stream pauses if it has had no byte for `quiet_ms` since `heard_ms` */
    bool is_quiet;              /* that has happened */
    bool is_last_read;          /* the attempt has ended, so the stream does not pause */
};

static void append_number(struct buffer *path, const char *name, int64_t value)
{
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRId64, value);
    query_append(path, name, number);
}

/* A terminal gets no control characters but colours; a file or pipe gets every byte. */
static int print_piece(struct invocation *invocation, struct following *following, const char *data, size_t size)
{
    if (following->kept != NULL)
        buffer_append(following->kept, data, size);
    else if (invocation->out_is_terminal)
        output_filter_feed(&following->filter, &invocation->out, data, size);
    else
        buffer_append(&invocation->out, data, size);
    following->is_in_line = size > 0 ? data[size - 1] != '\n' : following->is_in_line;
    return invocation_print(invocation);
}

static int64_t newest_attempt(const cJSON *execution)
{
    int64_t newest = json_get_int(execution, "attempts", 0); /* a host run has only the number */
    const cJSON *attempt;
    cJSON_ArrayForEach(attempt, json_get(execution, "attempts")) {
        int64_t number = json_get_int(attempt, "attempt", 0);
        newest = number > newest ? number : newest;
    }
    return newest;
}

/* Prints the beginning and end of the output, which every node has in the record of the run. `refusal` says why the
 * rest is missing. */
static int print_excerpt(struct invocation *invocation, struct following *following, const struct response *refusal)
{
    auto_json cJSON *execution = NULL;
    int code = get_execution(invocation, following->id, &execution);
    if (code != EXIT_CODE_OK)
        return code;

    const char *excerpt = json_get_text(execution, "output");
    const bool is_newest = following->attempt == 0 || following->attempt == newest_attempt(execution);
    const bool is_of_this_output = is_newest && !arguments_has(&invocation->arguments, "host");
    if (!is_of_this_output || following->offset > 0)
        return problem_report(&invocation->arguments, NULL, client_server(invocation->client), refusal);
    if (excerpt[0] == '\0') {
        complain(NULL, "the output is on node \"%s\", which cannot be reached; try again when that node is back",
                 json_get_text(execution, "node_id"));
        return EXIT_CODE_REFUSED;
    }

    following->complete = true;
    following->is_excerpt = true;
    following->offset = (int64_t)strlen(excerpt);
    return print_piece(invocation, following, excerpt, strlen(excerpt));
}

/* Initialises `path`. */
static void output_path(struct invocation *invocation, const struct following *following, int64_t offset,
                        struct buffer *path)
{
    api_path(path, "executions", following->id, "/output");
    append_number(path, "offset", offset);
    append_host_filter(invocation, path);
    if (following->attempt > 0)
        append_number(path, "attempt", following->attempt);
}

/* Prints the next piece. *ret_size: its size. */
static int read_piece(struct invocation *invocation, struct following *following, size_t *ret_size)
{
    struct buffer path;
    struct response response;
    output_path(invocation, following, following->offset, &path);
    append_number(&path, "limit", CHUNK_LIMIT);
    const struct request request = {
        .method = "GET", .path = path.data, .takes_unavailable_output = following->takes_excerpt};
    int code = rest_call(invocation, NULL, &request, &response);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;

    if (response_lacks_output(&response)) {
        code = print_excerpt(invocation, following, &response);
        response_deinit(&response);
        return code;
    }
    following->offset += (int64_t)response.body.size;
    following->complete = response.output_complete && following->offset >= response.output_total;
    *ret_size = response.body.size;
    code = response.body.size > 0 ? print_piece(invocation, following, response.body.data, response.body.size)
                                  : EXIT_CODE_OK;
    response_deinit(&response);
    return code;
}

/* Prints everything that exists at present. */
static int read_present(struct invocation *invocation, struct following *following, bool *ret_any)
{
    size_t size = 1;
    int code = EXIT_CODE_OK;
    *ret_any = false;
    while (code == EXIT_CODE_OK && size > 0 && !following->complete) {
        code = read_piece(invocation, following, &size);
        *ret_any = *ret_any || (code == EXIT_CODE_OK && size > 0);
    }
    return code;
}

/* --- recent output --- */

#define auto_response __attribute__((cleanup(response_deinit)))

/* Asks for the output with one further parameter. False: the server cannot read the output now. The
 * request for the text reports such a failure. */
static bool ask_quietly(struct invocation *invocation, const struct following *following, int64_t offset,
                        const char *name, const char *value, struct response *ret)
{
    auto_buffer struct buffer path;
    output_path(invocation, following, offset, &path);
    query_append(&path, name, value);

    struct error ignored;
    const struct request request = {.method = "GET", .path = path.data, .takes_unavailable_output = true};
    const enum status status = client_call(invocation->client, &request, ret, &ignored);
    return status == STATUS_OK && ret->status == 200 && ret->output_total >= 0;
}

static int64_t printed_position(const struct following *following)
{
    return later(following->recent.position, following->offset);
}

/* After the end of an attempt, its text has the last part too. Moves `offset` past the bytes of that part that were
 * printed as recent output. */
static void return_to_text(struct invocation *invocation, struct following *following)
{
    const int64_t position = following->recent.position;
    following->recent = (struct recent){.is_used = false};
    if (position == 0)
        return;

    auto_response struct response written = {.status = 0};
    auto_response struct response text = {.status = 0};
    if (!ask_quietly(invocation, following, position, "format", "recent", &written) || written.output_total == 0)
        return;
    if (!ask_quietly(invocation, following, 0, "limit", "1", &text))
        return;

    const int64_t unprinted = later(written.output_total - position, 0);
    const int64_t gap_line = text.output_total < written.output_total ? CAPTURE_GAP_LINE_MAX : 0;
    if (text.output_total - unprinted >= following->offset + gap_line)
        following->offset = text.output_total - unprinted;
}

/* Prints the body of a response, after a line that counts the bytes which the server no longer has. */
static int print_recent(struct invocation *invocation, struct following *following, const struct response *response)
{
    const int64_t left_out = response->output_total - (int64_t)response->body.size - printed_position(following);
    auto_buffer struct buffer text = {.limit = response->body.size + CAPTURE_GAP_LINE_MAX};
    if (left_out > 0)
        buffer_appendf(&text, CAPTURE_GAP_LINE, (uint64_t)left_out);
    buffer_append(&text, response->body.data, response->body.size);
    if (text.failed != STATUS_OK)
        invocation->out.failed = text.failed;

    following->recent.position = response->output_total;
    return print_piece(invocation, following, text.data, text.size);
}

/* Prints the recent output that exists at present. Sets *ret_any if there was some. */
static int read_recent(struct invocation *invocation, struct following *following, bool *ret_any)
{
    struct recent *recent = &following->recent;
    int code = EXIT_CODE_OK;
    for (bool has_more = true; has_more && code == EXIT_CODE_OK && !following->complete;) {
        const int64_t from = printed_position(following);
        auto_response struct response response = {.status = 0};
        if (!ask_quietly(invocation, following, from, "format", "recent", &response))
            break;
        if (response.output_complete) {
            return_to_text(invocation, following);
            return read_present(invocation, following, ret_any);
        }

        recent->stalled = response.output_total == 0 ? recent->stalled + 1 : 0;
        if (response.body.size == 0)
            break;
        if (recent->is_used) {
            code = print_recent(invocation, following, &response);
            /* After a gap, the response has the newest bytes. */
            has_more = response.body.size == OUTPUT_PIECE_MAX && response.output_total == from + OUTPUT_PIECE_MAX;
        } else {
            code = read_present(invocation, following, ret_any); /* the rest of the first part comes first */
            recent->is_used = true;
        }
        *ret_any = true;
    }
    return code;
}

static void inform_of_stall(const struct following *following)
{
    inform("newer output than these first %" PRId64 " bytes has not arrived; if the run has begun under a version "
           "before 0.8.0, it appears when the run ends",
           following->offset);
}

/* Prints the text that exists at present, and then the recent output of an attempt that runs. */
static int read_newest(struct invocation *invocation, struct following *following)
{
    bool any = false;
    const int code = read_present(invocation, following, &any);
    if (code != EXIT_CODE_OK || following->offset == 0)
        return code;
    return read_recent(invocation, following, &any);
}

/* --- following --- */

/* --tail: prints the last lines of what exists at present. */
static int read_tail(struct invocation *invocation, struct following *following)
{
    int64_t lines = arguments_number(&invocation->arguments, "tail", 0);
    struct buffer all;
    if (lines == 0)
        return EXIT_CODE_OK;
    buffer_init(&all, OUT_BYTES_MAX);
    following->kept = &all;
    int code = read_newest(invocation, following);
    following->kept = NULL;
    size_t begin = all.size > 0 ? all.size - 1 : 0; /* the last line may lack its end */
    while (begin > 0 && (all.data[begin - 1] != '\n' || --lines > 0))
        begin--;
    if (all.failed != STATUS_OK)
        invocation->out.failed = all.failed;
    if (code == EXIT_CODE_OK && all.size > 0)
        code = print_piece(invocation, following, all.data + begin, all.size - begin);
    buffer_deinit(&all);
    return code;
}

/* The run, or with --host that host's run. */
static int get_subject(struct invocation *invocation, const char *id, cJSON **ret)
{
    const char *host = arguments_text(&invocation->arguments, "host");
    struct buffer path;
    cJSON *answer = NULL;
    if (host == NULL)
        return get_execution(invocation, id, ret);
    api_path(&path, "executions", id, "/hosts");
    query_append(&path, "name", host);
    int code = rest_list(invocation, path.data, "hosts", 1, &answer);
    *ret = cJSON_DetachItemFromArray(json_get(answer, "hosts"), 0);
    if (code == EXIT_CODE_OK && *ret == NULL) {
        complain(NULL, "the run has no host \"%s\"; chronosctl run hosts %s lists them", host, id);
        code = EXIT_CODE_NOT_FOUND;
    }
    cJSON_Delete(answer);
    buffer_deinit(&path);
    return code;
}

static void next_attempt(struct invocation *invocation, struct following *following, int64_t attempt)
{
    output_filter_end(&following->filter, &invocation->out);
    if (following->attempt > 0)
        inform("attempt %" PRId64 " begins", attempt);
    following->attempt = attempt;
    following->offset = 0;
    following->complete = false;
    following->recent = (struct recent){.is_used = false};
}

static bool take_piece(void *arg, const char *data, size_t size)
{
    struct following *following = arg;
    following->offset += (int64_t)size;
    following->code = print_piece(following->invocation, following, data, size);
    following->heard_ms = clock_monotonic_ms();
    following->quiet_ms = QUIET_FIRST_MS;
    return following->code == EXIT_CODE_OK;
}

/* Interrupts the quiet stream of a long output, so that the caller can ask for recent output. */
static bool is_quiet(void *arg)
{
    struct following *following = arg;
    const bool has_waited = clock_monotonic_ms() - following->heard_ms >= following->quiet_ms;
    following->is_quiet = following->offset >= LONG_OUTPUT_BYTES && has_waited && !following->is_last_read;
    return following->is_quiet;
}

/* Prints the attempt's output as it comes. False: the caller must pause before it asks again. */
static bool stream(struct invocation *invocation, struct following *following)
{
    if (following->is_polling || following->complete || following->attempt == 0)
        return false;
    following->invocation = invocation;
    following->heard_ms = clock_monotonic_ms();
    following->quiet_ms = following->is_quiet ? earlier(2 * following->quiet_ms, CLIENT_QUIET_MS) : QUIET_FIRST_MS;
    following->is_quiet = false;
    enum status status = follow_output(invocation, following->id, following->attempt, following->offset, take_piece,
                                       is_quiet, following);
    following->complete = status == STATUS_OK;
    following->is_polling = status == STATUS_NOT_IMPLEMENTED;
    return status == STATUS_OK || status == STATUS_TIMEOUT || following->is_quiet;
}

/* Prints what is left of an attempt that was followed by another one. Its node can be lost: that ends nothing. */
static int read_rest(struct invocation *invocation, struct following *following, bool *ret_any)
{
    return_to_text(invocation, following);
    if (following->is_polling)
        return read_present(invocation, following, ret_any);
    following->is_last_read = true;
    (void)stream(invocation, following);
    following->is_last_read = false;
    if (following->code == EXIT_CODE_OK && !following->complete)
        complain(NULL, "the rest of the output of attempt %" PRId64 " cannot be read: its node is not reachable",
                 following->attempt);
    return following->code;
}

/* Reads the state of the run. *ret_ended: the attempt will write no more. The state is read before the output, so that
 * the last output is included. */
static int follow_step(struct invocation *invocation, struct following *following, bool only_this, bool *ret_ended,
                       bool *ret_any)
{
    cJSON *execution;
    int code = get_subject(invocation, following->id, &execution);
    if (code != EXIT_CODE_OK)
        return code;
    bool ended = is_terminal(execution);
    int64_t newest = newest_attempt(execution);
    const cJSON *attempts = json_get(execution, "attempts");
    if (following->stops_at_outcome)
        ended |= json_get_string(cJSON_GetArrayItem(attempts, cJSON_GetArraySize(attempts) - 1), "outcome") != NULL;
    cJSON_Delete(execution);
    *ret_any = false;
    if (!only_this && newest > following->attempt) {
        const bool is_first = following->attempt == 0;
        if (!is_first)
            code = read_rest(invocation, following, ret_any);
        next_attempt(invocation, following, newest);
        if (is_first)
            code = read_tail(invocation, following);
    }
    bool is_over = ended || newest > following->attempt;
    if (is_over)
        return_to_text(invocation, following);
    const bool polls_text = following->is_polling && following->attempt > 0 && !following->recent.is_used;
    if (code == EXIT_CODE_OK && (is_over || polls_text))
        code = read_present(invocation, following, ret_any);
    *ret_ended = is_over || (only_this && following->complete);
    return code;
}

static int follow(struct invocation *invocation, struct following *following)
{
    bool only_this = following->attempt > 0, ended = false, any = false, has_informed = false;
    int64_t pause_ms = 0;
    for (;;) {
        int code = follow_step(invocation, following, only_this, &ended, &any);
        if (code != EXIT_CODE_OK || ended)
            return code;
        bool has_waited = !following->recent.is_used && stream(invocation, following);
        if (following->code == EXIT_CODE_OK && following->offset > 0)
            following->code = read_recent(invocation, following, &any);
        if (following->code != EXIT_CODE_OK)
            return following->code;
        if (following->recent.stalled >= STALLED_POLLS && !has_informed) {
            inform_of_stall(following);
            has_informed = true;
        }
        pause_ms = has_waited ? 0 : poll_pause(any ? 0 : pause_ms);
    }
}

int print_live_output(struct invocation *invocation, const char *id)
{
    struct following following = {.filter.colour = invocation->colour};
    (void)snprintf(following.id, sizeof following.id, "%s", id);
    const int code = follow(invocation, &following);
    output_filter_end(&following.filter, &invocation->out);
    return code;
}

int64_t print_attempt_output(struct invocation *invocation, const char *id, int64_t attempt)
{
    struct following following = {
        .attempt = attempt, .takes_excerpt = true, .stops_at_outcome = true, .filter.colour = invocation->colour};
    (void)snprintf(following.id, sizeof following.id, "%s", id);
    (void)follow(invocation, &following); /* it reports its error */
    output_filter_end(&following.filter, &invocation->out);
    if (following.is_in_line)
        buffer_append_char(&invocation->out, '\n');
    return following.offset;
}

/* The user has named a job, and does not know which run this is. */
static void say_which_run(const char *id, const cJSON *run)
{
    const char *status = json_get_string(run, "status"), *error = json_get_string(run, "error");
    const char *place = json_get_string(run, json_get_string(run, "host") != NULL ? "host" : "node_id");
    char when[RELATIVE_TEXT_SIZE] = "";
    struct buffer line;
    int64_t at_ms;
    status = status != NULL ? status : "?";
    buffer_init(&line, CELL_TEXT_MAX);
    buffer_appendf(&line, "run %s", complain_is_for_people() ? people_short_id(id) : id);
    if ((json_has_string(run, "trigger", "backfill") || json_has_string(run, "trigger", "replay")) &&
        json_get_string(run, "scheduled_time") != NULL)
        buffer_appendf(&line, " (%s, due %.19sZ)", json_get_string(run, "trigger"),
                       json_get_string(run, "scheduled_time"));
    if (json_get_time(run, "started_at", &at_ms)) {
        show_relative(at_ms, clock_wall_ms(), when); /* it may have followed the run for hours */
        buffer_appendf(&line, " started %s", when);
    }
    buffer_appendf(&line, "%s%s: %s", place != NULL ? " on " : "", place != NULL ? place : "", status);
    if (error != NULL)
        append_run_error(error, status, &line);
    else if (json_get_string(run, "unusual") != NULL)
        buffer_appendf(&line, ", but unusual: %s", json_get_string(run, "unusual"));
    if (strstr(json_get_text(run, "error"), json_get_text(run, "placement_note")) == NULL)
        buffer_appendf(&line, "; %s", json_get_string(run, "placement_note"));
    else if (json_get_string(run, "reason") != NULL)
        buffer_appendf(&line, " (%s)", json_get_string(run, "reason"));
    inform("%s", line.data != NULL ? line.data : id);
    buffer_deinit(&line);
}

/* A node keeps output.captured_bytes of an attempt's output, and deletes it after a time. So the output may be shorter
 * than what the attempt wrote, even with the line about the omitted part. A missing attempt is an error, and not an
 * attempt without output. */
static int check_what_was_read(struct invocation *invocation, const struct following *following)
{
    cJSON *execution;
    int code = get_subject(invocation, following->id, &execution);
    if (code != EXIT_CODE_OK)
        return code;
    int64_t written = json_get_int(execution, "output_bytes", 0), newest = newest_attempt(execution);
    bool is_newest = following->attempt == 0 || following->attempt == newest;
    const char *status = json_get_string(execution, "status");
    if (following->is_excerpt) {
        complain(NULL,
                 "these are only the beginning and the end of %" PRId64
                 " bytes; the rest is on node \"%s\", which cannot be reached",
                 written, json_get_text(execution, "node_id"));
    } else if (rollout_counts(execution) != NULL) { /* it has no output of its own */
        code = outputs_show(invocation, execution, OUTPUTS_WHOLE);
    } else if (arguments_has(&invocation->arguments, "host") && following->offset == 0 && status != NULL &&
               strcmp(status, "success") != 0) {
        complain(NULL, "there is no output; the status on this host is %s", status);
    } else if (following->attempt > newest) {
        complain(NULL, "there is no attempt %" PRId64 ": the newest is %" PRId64, following->attempt, newest);
        code = EXIT_CODE_REFUSED;
    } else if (is_newest && following->offset == 0 && json_has_string(execution, "reason", "node_loss") &&
               json_has_string(execution, "status", "lost")) {
        complain(NULL, "any output of the lost attempt is on node \"%s\", and can be shown only while that node runs",
                 json_get_text(execution, "node_id"));
    } else if (is_newest && written > following->offset) {
        complain(NULL,
                 "not all of its %" PRId64
                 " bytes were kept (output.captured_bytes, output.retention, a low disk, a restore, or a lost node)",
                 written);
    }
    if (code == EXIT_CODE_OK && !run_is_id(invocation->arguments.operands[0])) {
        buffer_append_string(&invocation->out, following->is_in_line && invocation->out_is_terminal ? "\n" : "");
        code = invocation_print(invocation);
        say_which_run(following->id, execution);
    }
    cJSON_Delete(execution);
    return code == EXIT_CODE_OK && following->is_excerpt ? EXIT_CODE_REFUSED : code;
}

static int find_run(struct invocation *invocation, bool follows, char ret[REFERENCE_SIZE])
{
    const struct arguments *arguments = &invocation->arguments;
    struct buffer statuses;
    if (!arguments_has(arguments, "status"))
        return resolve_run(invocation, arguments->operands[0], follows ? RUN_CHOICE_NEWEST : RUN_CHOICE_BEGUN, ret);
    buffer_init(&statuses, PATH_BYTES_MAX);
    selection_join(arguments, "status", &statuses);
    const int code = run_is_id(arguments->operands[0]) || statuses.size == 0
                         ? complain_usage("--status needs statuses, and the name of a job")
                         : resolve_run_with(invocation, arguments->operands[0], statuses.data, ret);
    buffer_deinit(&statuses);
    return code;
}

static int run_execution_output(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    struct following following = {.attempt = arguments_number(arguments, "attempt", 0),
                                  .takes_excerpt = true,
                                  .filter.colour = invocation->colour && invocation->format == FORMAT_TABLE};
    const bool follows = arguments_switch(arguments, "follow", false),
               has_times = arguments_switch(arguments, "timestamps", false);
    const char *host = arguments_text(arguments, "host");
    if (host != NULL && (host[0] == '\0' || strpbrk(host, "*?,[") != NULL))
        return complain_usage("--host takes one name; without it, you get the outputs of all hosts");
    if (has_times && (follows || arguments_has(arguments, "tail")))
        return complain_usage("--timestamps and --%s exclude each other", follows ? "follow" : "tail");
    int code = find_run(invocation, follows, following.id);
    if (code != EXIT_CODE_OK)
        return code;
    if (has_times)
        return print_output_lines(invocation, following.id, following.attempt);
    if (!follows || following.attempt > 0)
        code = read_tail(invocation, &following);
    if (code == EXIT_CODE_OK && follows)
        code = follow(invocation, &following);
    else if (code == EXIT_CODE_OK && arguments_number(arguments, "tail", 0) == 0)
        code = read_newest(invocation, &following);
    output_filter_end(&following.filter, &invocation->out);
    if (code == EXIT_CODE_OK)
        code = invocation_print(invocation);
    if (code == EXIT_CODE_OK && !follows && following.recent.stalled > 0)
        inform_of_stall(&following);
    return code == EXIT_CODE_OK ? check_what_was_read(invocation, &following) : code;
}

static const struct flag output_flags[] = {
    {"follow", 'f', FLAG_SWITCH, NULL, "follow the output until the run ends, through all attempts"},
    {"host", 0, FLAG_TEXT, "HOST", "output of this host (default: of all hosts of the run, grouped)"},
    {"attempt", 0, FLAG_NUMBER, "N", "output of this attempt (default: the newest)"},
    {"tail", 'n', FLAG_NUMBER, "N", "begin with the last N lines"},
    {"status", 0, FLAG_LIST, "STATUSES", "use the job's newest run with one of these statuses, such as failed,timeout"},
    {"timestamps", 't', FLAG_SWITCH, NULL, "start each line with the time when it was written"},
    END_OF_FLAGS,
};

const struct command command_run_output = {
    .group = "run",
    .name = "output",
    .operands = "RUN",
    .operands_min = 1,
    .operands_max = 1,
    .flags = output_flags,
    .run = run_execution_output,
    .summary = "Print the output of a run",
    .examples = "chronosctl run output exec_01k5 > report.txt\n"
                "chronosctl run output -f exec_01k5\n"
                "chronosctl run output -f exec_01k5 --host web-7\n",
    .details = "On a terminal, colours stay, other escape sequences are dropped, and control characters are escaped.\n",
};

const struct command command_job_logs = {
    .group = "job",
    .name = "logs",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = output_flags,
    .run = run_execution_output,
    .summary = "Print the output of a job's newest run",
    .examples = "chronosctl job logs nightly\n"
                "chronosctl job logs nightly -f --tail 20\n"
                "chronosctl job logs nightly --status failed,timeout\n",
    .details = "If the job has an unresolved failure, the command prints the output of the failed run instead. "
               "The last line, on standard error, says which run it is and how it ended. Skipped runs do not count.\n",
};
