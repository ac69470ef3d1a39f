/* Reads lines of the form NAME=VALUE. A later line overrides an earlier one. */
#include "loader_variables.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int loader_variables_restore(void)
{
    const char *path = getenv("SERVICE_LOADER_FILE");
    if (path == NULL) {
        return 0;
    }
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return errno == ENOENT ? 0 : errno;
    }

    char *line = NULL;
    size_t size = 0;
    int failed = 0;
    while (failed == 0 && getline(&line, &size, file) > 0) {
        char *value = line;
        line[strcspn(line, "\n")] = '\0';
        const char *name = strsep(&value, "=");
        if (value != NULL) {
            failed = setenv(name, value, 1) == 0 ? 0 : errno;
        }
    }

    free(line);
    (void)fclose(file); /* it was only read */
    return failed;
}
