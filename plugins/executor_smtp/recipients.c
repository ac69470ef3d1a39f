#include "recipients.h"

#include <stdio.h>
#include <string.h>

/* RFC 5321, section 4.2.1. */
enum { TEMPORARY = '4', PERMANENT = '5' };

/* libcurl asks for the recipients one by one, in the order of their list. */
void recipients_note_command(struct recipients *r, const struct smtp_job *job, const char *command, size_t size)
{
    size_t next = progress_find(&job->progress, PART_OPEN, r->asked);

    r->is_waiting = size >= 8 && memcmp(command, "RCPT TO:", 8) == 0 && next < job->progress.count;
    if (r->is_waiting) {
        r->asked = next + 1;
    }
}

void recipients_note_reply(struct recipients *r, const char *line, size_t size)
{
    if (!r->is_waiting || size == 0 || r->classes[r->asked - 1] != 0) {
        return;
    }
    /* Some servers say "too many recipients" with 552 instead of 452 (RFC 5321, section 4.5.3.1.10). */
    const bool is_too_many = size >= 3 && memcmp(line, "552", 3) == 0;
    r->classes[r->asked - 1] = is_too_many ? TEMPORARY : line[0];
    if ((line[0] == TEMPORARY || line[0] == PERMANENT) && r->reply[0] == '\0') {
        r->named = r->asked - 1;
        memcpy(r->reply, line, size < sizeof(r->reply) - 1 ? size : sizeof(r->reply) - 1);
        r->reply[strcspn(r->reply, "\r\n")] = '\0';
    }
}

void recipients_settle(const struct recipients *r, struct progress *progress, bool is_taken)
{
    for (size_t i = 0; (i = progress_find(progress, PART_OPEN, i)) < progress->count; i++) {
        if (r->classes[i] == PERMANENT) {
            progress->parts[i] = PART_REFUSED;
        } else if (is_taken && r->classes[i] != TEMPORARY) {
            progress->parts[i] = PART_DELIVERED;
        }
    }
}

bool recipients_name_missing(const struct recipients *r, const struct smtp_job *job, char *out, size_t size)
{
    bool has_reply = r->reply[0] != '\0';
    size_t index = has_reply ? r->named : progress_find(&job->progress, PART_REFUSED, 0);
    const struct curl_slist *address = job->to;

    if (index == job->progress.count) {
        return false;
    }
    for (; index > 0; index--) {
        address = address->next;
    }
    (void)snprintf(out, size, "%s refused the e-mail for %s%s%s", job->server, address->data,
                   has_reply ? ": " : " in an earlier attempt", r->reply);
    return true;
}
