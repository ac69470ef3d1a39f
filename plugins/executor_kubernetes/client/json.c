#include "request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const cJSON *json_at(const cJSON *json, const char *path)
{
    while (json != NULL && path[0] != '\0') {
        size_t size = strcspn(path, ".");

        json = cJSON_IsObject(json) ? json->child : NULL;
        while (json != NULL && (strncmp(json->string, path, size) != 0 || json->string[size] != '\0')) {
            json = json->next;
        }
        path += path[size] == '.' ? size + 1 : size;
    }
    return json;
}

const char *json_text_at(const cJSON *json, const char *path)
{
    const cJSON *found = json_at(json, path);

    return found != NULL && cJSON_IsString(found) ? found->valuestring : "";
}

char *request_escape(const char *text)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~";
    char *escaped = calloc(strlen(text) + 1, 3), *end = escaped;

    for (; escaped != NULL && *text != '\0'; text++) {
        if (strchr(plain, *text) != NULL) {
            *end++ = *text;
        } else {
            end += snprintf(end, 4, "%%%02X", (unsigned char)*text);
        }
    }
    return escaped;
}
