/* See own_container.h. */
#include "own_container.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ID_DIGITS = CONTAINER_ID_SIZE - 1, FIELDS_BEFORE_SOURCE = 3 };

bool own_container_id_in_line(const char *line, char out[CONTAINER_ID_SIZE])
{
    static const char mount_point[] = " /etc/hostname ";
    const char *source = line;

    for (int field = 0; field < FIELDS_BEFORE_SOURCE; field++) {
        source = strchr(source, ' ');
        if (source == NULL) {
            return false;
        }
        source++;
    }
    const char *end = source + strcspn(source, " ");
    if (strncmp(end, mount_point, strlen(mount_point)) != 0) {
        return false;
    }

    /* The last id counts, because an engine in a container keeps its files in a volume that has such a name too. */
    bool is_found = false;
    for (const char *at = source; at < end; at++) {
        const bool is_id = *at == '/' && strspn(at + 1, "0123456789abcdef") == ID_DIGITS && at[1 + ID_DIGITS] == '/';
        if (is_id) {
            memcpy(out, at + 1, ID_DIGITS);
            out[ID_DIGITS] = '\0';
            is_found = true;
        }
    }
    return is_found;
}

bool own_container_id(char out[CONTAINER_ID_SIZE])
{
    FILE *file = fopen("/proc/self/mountinfo", "re");
    if (file == NULL) {
        return false;
    }

    char *line = NULL;
    size_t capacity = 0;
    bool is_found = false;
    while (getline(&line, &capacity, file) > 0) {
        is_found |= own_container_id_in_line(line, out);
    }

    free(line);
    (void)fclose(file);
    return is_found;
}
