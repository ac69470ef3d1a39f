/* The job field `expect`: its rules in encoded form, and their check against one attempt. */
#ifndef CHRONOS_EXEC_ATTEMPT_EXPECTATION_H
#define CHRONOS_EXEC_ATTEMPT_EXPECTATION_H

#include "lib/base/json.h"
#include "state/rows/record.h"

#define EXPECTATION_CAUSE "expectation"

/* `expect` is the member of a stored job; NULL: it has none, and nothing is written. Check out->failed. */
void expectation_encode(const cJSON *expect, struct buffer *out);
bool expectation_is_valid(struct bytes rules);      /* for untrusted bytes; the other functions need valid ones */
bool expectation_judges_output(struct bytes rules); /* whether the rules have a text */

/* Looks for the texts of the rules in output as it comes, before it is masked, in linear time. Escape sequences of
 * terminals are skipped. Any thread. It has a lock of its own, and takes no other. The last reference frees it. */
struct output_watch;

/* *ret is NULL if the rules have no text. False: out of memory. */
must_use bool output_watch_new(struct bytes rules, struct output_watch **ret);
struct output_watch *output_watch_ref(struct output_watch *watch); /* these three accept NULL */
void output_watch_unref(struct output_watch *watch);
/* `stream` is 1 to 3. A text may span calls with the same stream. */
void output_watch_write(struct output_watch *watch, int32_t stream, struct bytes data);

struct attempt_facts {
    int64_t duration_ms;
    struct output_watch *watch; /* NULL: there was no output */
    bool is_output_lost;        /* a part did not reach the watch */
    bool is_output_on_host;     /* it is lost because the host does not share the output of crontab lines */
};
/* True: a rule is broken, and `out` names the first one. The sentence is the same for all attempts that break it. */
bool expectation_is_broken(struct bytes rules, const struct attempt_facts *facts, char out[ERROR_TEXT_SIZE]);

#endif
