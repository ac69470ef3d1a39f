/* The forms of services with short messages. The text of a job never formats a message, and never mentions anybody. */
#ifndef EXECUTOR_HTTP_SHORT_FORMS_H
#define EXECUTOR_HTTP_SHORT_FORMS_H

#include <stdio.h>

#include <curl/curl.h>

#include "form.h"

void form_write_discord(FILE *out, const struct notification *notification);
void form_write_telegram(FILE *out, const struct notification *notification);
void form_write_ntfy(FILE *out, const struct notification *notification);

bool form_complete_discord_url(char **url);      /* may replace *url, which is from malloc; false: no memory */
const char *form_telegram_chat(const char *url); /* the rest of the URL from the value of chat_id on; "": it has none */
bool form_add_ntfy_headers(const struct chronos_run *run, struct curl_slist **headers); /* false: no memory */

#endif
