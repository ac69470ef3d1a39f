/* One call of chronosctl: its arguments, its client and its output. */
#ifndef CHRONOS_CTL_CLIENT_INVOCATION_H
#define CHRONOS_CTL_CLIENT_INVOCATION_H

#include <cjson/cJSON.h>

#include "ctl/arguments/arguments.h"
#include "ctl/client/client.h"
#include "ctl/client/context.h"
#include "ctl/terminal/problem.h"
#include "ctl/terminal/table.h"

enum format {
    FORMAT_TABLE,
    FORMAT_JSON,
    FORMAT_YAML,
    FORMAT_NAME,
    FORMAT_CSV /* run list alone */,
    FORMAT_MARKDOWN /* plans alone */
};

enum { OUT_BYTES_MAX = 512 << 20 };

struct invocation {
    const struct command_set *set;
    struct arguments arguments;
    struct client *client;
    const struct context *context; /* that the command uses; its name is "" if there is none */
    enum format format;
    bool colour;
    bool out_is_terminal;
    bool for_people;   /* the layout of ctl/terminal/people.h; it implies FORMAT_TABLE */
    struct card *card; /* the open card of ctl/terminal/card.h, or NULL */
    bool is_captured;  /* the caller of the command takes `out`: invocation_print does nothing */
    int64_t now_ms;
    struct buffer out; /* text for standard output; invocation_print writes it, at the latest at the end */
    struct spool held; /* earlier text of `out`; see invocation_hold */
};

/* Writes the text in `out` to standard output; a terminal gets no control characters. On failure reports it and returns
 * EXIT_CODE_REFUSED. */
int invocation_print(struct invocation *invocation);
/* The same for text from invocation_take. */
int invocation_print_spool(struct invocation *invocation, const struct spool *text);

/* Moves a long `out` out of memory, but prints nothing yet. Call it between the rows of a list. */
void invocation_hold(struct invocation *invocation);
/* Returns all text that is not printed yet. The caller frees it. */
struct spool invocation_take(struct invocation *invocation);
/* Drops that text unless `code` is OK, because half a list could look like a whole one. Returns `code`. */
int invocation_discard_if_failed(struct invocation *invocation, int code);
/* Reports the failure of a spool's reader, unless `failure` is OK. Returns an exit code. */
int invocation_report_spool(enum status failure);

/* Prints a value for -o json or -o yaml; `format` must be one of these. */
int invocation_show(struct invocation *invocation, const cJSON *value);
/* The same with the elements of `stream` (model/files/json.h), whose text it holds. */
struct json_stream;
int invocation_show_stream(struct invocation *invocation, const cJSON *value, const struct json_stream *stream);
/* Prints the table and frees it. People get a warning if the node has lost its leader. */
int invocation_table(struct invocation *invocation, struct table *table);

#endif
