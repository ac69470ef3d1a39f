#include "agent/supervisor/cron_log.h"

#include <syslog.h>

enum { PIECE_MAX = 1000 };

void cron_log_open(bool is_cronie)
{
    openlog(is_cronie ? "CROND" : "CRON", LOG_PID, LOG_CRON);
}

void cron_log_command(const char *user, const char *event, struct bytes command)
{
    struct buffer text;
    buffer_init(&text, 4 * command.size + 1);
    for (size_t at = 0; at < command.size; at++) {
        const uint8_t byte = ((const uint8_t *)command.data)[at];
        if (byte > 0x7f)
            buffer_appendf(&text, "\\%03o", byte);
        else if (byte < ' ' || byte == 0x7f)
            buffer_appendf(&text, "^%c", byte ^ '@');
        else
            buffer_append_char(&text, (char)byte);
    }
    syslog(LOG_CRON | LOG_INFO, "(%s) %s (%s)", user, event, text.size > 0 ? text.data : "");
    buffer_deinit(&text);
}

void cron_log_output(const char *user, struct bytes text)
{
    for (size_t at = 0; at < text.size;) {
        const char *line = (const char *)text.data + at;
        const size_t most = text.size - at < PIECE_MAX ? text.size - at : PIECE_MAX;
        const char *end = memchr(line, '\n', most);
        const size_t size = end != NULL ? (size_t)(end - line) : most;
        syslog(LOG_CRON | LOG_INFO, "(%s) CMDOUT (%.*s)", user, (int)size, line);
        at += size + (end != NULL);
    }
}
