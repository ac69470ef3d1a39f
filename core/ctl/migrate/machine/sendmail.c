#include "ctl/migrate/machine/sendmail.h"

#include <string.h>

/* None of them has a meaning for the shell, inside or outside of quotes. */
static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@:%-.,_+=/ ";

static bool is_plain(const char *text)
{
    return text[0] != '\0' && text[strspn(text, plain)] == '\0';
}

static bool are_addresses(const char *text)
{
    const bool has_option = text[0] == '-' || strstr(text, " -") != NULL;
    return is_plain(text) && !has_option;
}

bool cron_mail_write_command(const struct cron_mail *mail, struct buffer *out)
{
    const bool is_cronie = mail->flavour == CRON_FLAVOUR_CRONIE;
    const char *from = mail->from;
    if (from == NULL)
        from = is_cronie ? mail->user : "root";
    if (!are_addresses(mail->to) || !are_addresses(from))
        return false;
    if (mail->program != NULL && !is_plain(mail->program))
        return false;

    buffer_append_string(out, "{ printf '%s\\n' ");
    if (is_cronie)
        buffer_appendf(out, "'From: \"(Cron Daemon)\" <%s>'", from);
    else
        buffer_appendf(out, "'From: %s%s'", from, mail->from == NULL ? " (Cron Daemon)" : "");
    buffer_appendf(out, " 'To: %s' \"Subject: $CHRONOS_EVENT_SUBJECT\"", mail->to);
    buffer_append_string(out, " 'MIME-Version: 1.0' 'Content-Type: text/plain; charset=UTF-8'"
                              " 'Content-Transfer-Encoding: 8bit' 'Auto-Submitted: auto-generated' ''; ");

    /* grep copies the text from the standard input. That is empty on a node of 0.9.0, during a rolling upgrade. */
    buffer_append_string(out, "grep -a '' || printf '%s\\n' \"$CHRONOS_EVENT_TEXT\"; } | ");

    if (mail->program != NULL)
        buffer_append_string(out, mail->program);
    else if (is_cronie)
        buffer_appendf(out, SENDMAIL " -FCronDaemon -i -odi -oem -oi -t -f '%s'", from);
    else
        buffer_appendf(out, SENDMAIL " -FCronDaemon -i -B8BITMIME -oem %s", mail->to);
    return true;
}
