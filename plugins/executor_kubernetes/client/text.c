#include "text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/crypto.h>

char *text_new(const char *format, ...)
{
    va_list arguments;
    char *text;

    va_start(arguments, format);
    int size = vasprintf(&text, format, arguments);
    va_end(arguments);
    return size < 0 ? NULL : text;
}

void text_wipe(char *text)
{
    if (text != NULL) {
        OPENSSL_cleanse(text, strlen(text));
        free(text);
    }
}

static void cleanse_texts(cJSON *json)
{
    for (; json != NULL; json = json->next) {
        if (json->valuestring != NULL) {
            OPENSSL_cleanse(json->valuestring, strlen(json->valuestring));
        }
        cleanse_texts(json->child);
    }
}

void json_wipe(cJSON *json)
{
    cleanse_texts(json);
    cJSON_Delete(json);
}

void text_trim_end(char *text, const char *characters)
{
    for (size_t size = strlen(text); size > 0 && strchr(characters, text[size - 1]) != NULL; size--) {
        text[size - 1] = '\0';
    }
}

bool text_why(char why[CLIENT_WHY_SIZE], const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    int size = vsnprintf(why, CLIENT_WHY_SIZE, format, arguments);
    va_end(arguments);
    for (size_t end = strlen(why); size >= CLIENT_WHY_SIZE && end > 0 && (unsigned char)why[end - 1] >= 0x80; end--) {
        why[end - 1] = '\0';
    }
    for (char *c = why; *c != '\0'; c++) {
        *c = (unsigned char)*c < ' ' && *c != '\x1b' ? ' ' : *c; /* the host drops whole escape sequences */
    }
    return false;
}
