#include "short_forms.h"

#include <stdlib.h>
#include <string.h>

#include <chronos/plugin_context.h>

#include "headers.h"

/* All limits count bytes, which are never fewer than the characters or UTF-16 units that the services count. */
enum {
    DISCORD_CONTENT_MAX = 2000,
    TELEGRAM_TEXT_MAX = 4096,
    NTFY_MESSAGE_MAX = 4095, /* a longer one would become an attachment */
    NTFY_TITLE_MAX = 250,
    FRAME_MAX = 64, /* the markup around the text, and CUT_NOTICE */
    LINK_MAX = 600,
};

#define CUT_NOTICE "\n(The rest is too long.)"
#define ZERO_WIDTH_SPACE "\xe2\x80\x8b"

/* Returns what stands for the character, or NULL if it stays. */
typedef const char *(*escaper)(char c);

/* The bytes of whole characters that take at most `max` bytes with their escapes. `escape` may be NULL. */
static size_t fitting_size(const char *text, escaper escape, size_t max)
{
    size_t size = 0;
    for (size_t used = 0; text[size] != '\0'; size++) {
        const char *escaped = escape != NULL ? escape(text[size]) : NULL;
        used += escaped != NULL ? strlen(escaped) : 1;
        if (used > max) {
            break;
        }
    }
    while (size > 0 && ((unsigned char)text[size] & 0xc0) == 0x80) {
        size--;
    }
    return size;
}

/* The inside of a JSON string. */
static void put_escaped(FILE *out, const char *text, escaper escape, size_t max)
{
    const size_t size = fitting_size(text, escape, max);
    for (size_t i = 0; i < size; i++) {
        const char *escaped = escape(text[i]);
        if (escaped != NULL) {
            (void)fputs(escaped, out);
        } else {
            form_put_text(out, &text[i], 1);
        }
    }
    if (text[size] != '\0') {
        form_put_text(out, CUT_NOTICE, strlen(CUT_NOTICE));
    }
}

/* The link of the most serious event, or "". */
static const char *link_of(const struct chronos_run *run)
{
    const char *link = plugin_context_get(run, "url");
    return link != NULL && strlen(link) <= LINK_MAX ? link : "";
}

/* ---- Discord: "Execute Webhook" ---- */

/* Three backticks in a row would end the code block, and nothing escapes them there. */
static const char *discord_escape(char c)
{
    return c == '`' ? "`" ZERO_WIDTH_SPACE : NULL;
}

/* The empty `parse` turns off all mentions, and flag 4 the previews of links. */
void form_write_discord(FILE *out, const struct notification *notification)
{
    const char *link = link_of(notification->run);
    (void)fputs("{\"allowed_mentions\":{\"parse\":[]},\"flags\":4,\"content\":\"```\\n", out);
    put_escaped(out, notification->text, discord_escape, DISCORD_CONTENT_MAX - FRAME_MAX - strlen(link));
    (void)fputs("```\\n", out);
    form_put_text(out, link, strlen(link));
    (void)fputs("\"}", out);
    (void)fputc('\0', out);
}

/* Without `wait`, Discord reports a success even for a message that it does not save. */
bool form_complete_discord_url(char **url)
{
    if (strstr(*url, "?wait=") != NULL || strstr(*url, "&wait=") != NULL) {
        return true;
    }

    const size_t size = strcspn(*url, "#");
    char *longer = realloc(*url, size + sizeof("?wait=true"));
    if (longer == NULL) {
        return false;
    }
    const bool has_query = memchr(longer, '?', size) != NULL;
    (void)stpcpy(longer + size, has_query ? "&wait=true" : "?wait=true");
    *url = longer;
    return true;
}

/* ---- Telegram: sendMessage of the Bot API ---- */

static const char *html_escape(char c)
{
    switch (c) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    default:
        return NULL;
    }
}

const char *form_telegram_chat(const char *url)
{
    const char *at = strstr(url, "?chat_id=");
    if (at == NULL) {
        at = strstr(url, "&chat_id=");
    }
    return at != NULL ? at + strlen("?chat_id=") : "";
}

/* Telegram finds @names and /commands in plain text, but not within <pre>. */
void form_write_telegram(FILE *out, const struct notification *notification)
{
    const char *chat = form_telegram_chat(notification->address), *link = link_of(notification->run);
    (void)fputs("{\"chat_id\":\"", out);
    form_put_text(out, chat, strcspn(chat, "&#"));
    (void)fputs("\",\"parse_mode\":\"HTML\",\"link_preview_options\":{\"is_disabled\":true},\"text\":\"<pre>", out);
    put_escaped(out, notification->text, html_escape, TELEGRAM_TEXT_MAX - FRAME_MAX - LINK_MAX);
    (void)fputs("</pre>\\n", out);
    put_escaped(out, link, html_escape, LINK_MAX);
    (void)fputs("\"}", out);
    (void)fputc('\0', out);
}

/* ---- ntfy: plain text to the URL of a topic ---- */

void form_write_ntfy(FILE *out, const struct notification *notification)
{
    const char *text = notification->text;
    const size_t size = fitting_size(text, NULL, NTFY_MESSAGE_MAX - FRAME_MAX);
    (void)fprintf(out, "%.*s%s", (int)size, text, text[size] != '\0' ? CUT_NOTICE : "");
    (void)fputc('\0', out);
}

/* As an encoded word of RFC 2047, so that no text can end the header. */
static bool add_encoded_header(struct curl_slist **headers, const char *name, const char *text, size_t max)
{
    char value[sizeof("=?UTF-8?Q?") + (size_t)3 * LINK_MAX + 2];
    const size_t size = fitting_size(text, NULL, max);
    char *end = stpcpy(value, "=?UTF-8?Q?");
    for (size_t i = 0; i < size; i++) {
        end += snprintf(end, sizeof("=00"), "=%02X", (unsigned)(unsigned char)text[i]);
    }
    (void)stpcpy(end, "?=");
    return size == 0 || header_add(headers, name, value);
}

bool form_add_ntfy_headers(const struct chronos_run *run, struct curl_slist **headers)
{
    if (!add_encoded_header(headers, "Title", plugin_context_get(run, "subject"), NTFY_TITLE_MAX)) {
        return false;
    }
    return add_encoded_header(headers, "Click", link_of(run), LINK_MAX);
}
