#include "lib/crontab/frozen/job_name.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/limits.h"

enum { NAME_KEPT = 60, HASH_DIGITS = 4 };

static bool is_name_character(char c, bool first)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           (!first && (c == '.' || c == '-'));
}

/* Converts a text to a valid job name: each run of other characters becomes one "-". */
static void clean_name(const char *text, char out[JOB_NAME_MAX + 1])
{
    size_t size = 0;
    if (strncmp(text, "job_", 4) == 0 || strncmp(text, "exec_", 5) == 0)
        out[size++] = '_'; /* because ids begin with this prefix */
    for (; *text != '\0' && size < NAME_KEPT; text++) {
        if (is_name_character(*text, size == 0))
            out[size++] = *text;
        else if (size > 0 && out[size - 1] != '-')
            out[size++] = '-';
    }
    while (size > 0 && out[size - 1] == '-')
        size--;
    out[size] = '\0';
    if (size == 0)
        (void)snprintf(out, JOB_NAME_MAX + 1, "command");
}

/* FNV-1a */
static uint32_t hash_of(const char *text)
{
    uint32_t hash = 2166136261U;
    for (; *text != '\0'; text++)
        hash = (hash ^ (uint8_t)*text) * 16777619U;
    return hash;
}

/* The first job keeps the name. Others get digits that are computed from `identity`; identical lines are numbered. */
static void choose_name(const struct map *names, const char *name, const char *identity, char out[JOB_NAME_MAX + 1])
{
    char base[JOB_NAME_MAX + 1];
    clean_name(name, base);
    (void)snprintf(out, JOB_NAME_MAX + 1, "%s", base);
    if (map_get(names, out, strlen(out)) == NULL)
        return;
    uint32_t hash = hash_of(identity);
    (void)snprintf(out, JOB_NAME_MAX + 1, "%.*s-%0*x", NAME_KEPT, base, HASH_DIGITS,
                   (unsigned)((hash ^ hash >> 16) & 0xffff));
    size_t size = strlen(out);
    cJSON *first = map_get(names, out, size); /* a string, whose valueint counts the numbers behind it */
    while (first != NULL && map_get(names, out, strlen(out)) != NULL)
        (void)snprintf(out + size, JOB_NAME_MAX + 1 - size, "-%d", 2 + first->valueint++);
}

bool job_name_add(struct map *names, cJSON *job, const char *words, const char *identity)
{
    char chosen[JOB_NAME_MAX + 1];
    choose_name(names, words, identity, chosen);
    cJSON *name = cJSON_AddStringToObject(job, "name", chosen);
    if (name == NULL)
        return false;

    if (job->child != name) /* It moves to the first place. */
        (void)cJSON_InsertItemInArray(job, 0, cJSON_DetachItemViaPointer(job, name));
    return map_put(names, name->valuestring, strlen(name->valuestring), name, NULL) == STATUS_OK;
}
