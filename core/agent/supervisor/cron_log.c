#include "agent/supervisor/cron_log.h"

#include <syslog.h>

enum { PIECE_MAX = 1000 };

void cron_log_open(bool is_cronie)
{
    openlog(is_cronie ? "CROND" : "CRON", LOG_PID, LOG_CRON);
}

void cron_log(const char *user, const char *event, struct bytes text)
{
    for (size_t at = 0; at < text.size;) {
        const char *line = (const char *)text.data + at;
        const size_t most = text.size - at < PIECE_MAX ? text.size - at : PIECE_MAX;
        const char *end = memchr(line, '\n', most);
        const size_t size = end != NULL ? (size_t)(end - line) : most;
        syslog(LOG_CRON | LOG_INFO, "(%s) %s (%.*s)", user, event, (int)size, line);
        at += size + (end != NULL);
    }
}
