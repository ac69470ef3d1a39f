/* The text of a mail with the whole output of its runs, in place of their last lines.
 *
 * The log has only a short part of each output. So the sending node reads the rest (node/runner/mail/fetch.h), and adds
 * the member `outputs` to its own copy of the message's context. That is a list of objects:
 *
 *   event, execution   the event to which the output belongs. A run on several hosts has several outputs
 *   data               base64 of the output, or of its beginning and its end
 *   gap_at             if `data` lacks the middle: the size of the beginning
 *   written            the number of bytes that the run has printed
 *   heading            optional: lines that stand above the output
 *
 * Only the text changes. The subject, the JSON and the events keep the last lines. Pure. */
#ifndef CHRONOS_EXEC_ATTEMPT_MAIL_WHOLE_TEXT_H
#define CHRONOS_EXEC_ATTEMPT_MAIL_WHOLE_TEXT_H

#include "exec/attempt/message.h"

struct whole_text {
    struct buffer whole;
    struct buffer for_variable; /* a shorter form, which fits into an environment variable */
};

/* Replaces the item `text` of the message. A command also gets the item `whole_text`, because its `text` is limited to
 * one variable. The items borrow from `texts`. Without memory the message stays as it is, because the alert matters
 * more than its output. */
void whole_text_add(struct whole_text *texts, struct run_message *message, const struct attempt *attempt);
void whole_text_deinit(struct whole_text *texts); /* accepts a zeroed one */

#endif
