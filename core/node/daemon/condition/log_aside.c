#include "node/daemon/condition/log_aside.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct aside_line {
    enum log_level level;
    const char *event;
    char reason[];
};

static void *write_line(void *arg)
{
    struct aside_line *line = arg;
    if (line->reason[0] != '\0')
        LOG_EVENT(line->level, line->event, LOG_STRING("reason", line->reason));
    else
        LOG_EVENT(line->level, line->event);
    free(line);
    return NULL;
}

void log_aside(enum log_level level, const char *event, const char *reason)
{
    struct aside_line *line = malloc(sizeof *line + strlen(reason) + 1);
    if (line == NULL)
        return;
    *line = (struct aside_line){level, event};
    memcpy(line->reason, reason, strlen(reason) + 1);

    pthread_t thread;
    if (pthread_create(&thread, NULL, write_line, line) != 0) {
        free(line);
        return;
    }
    (void)pthread_detach(thread); /* cannot fail for a new thread */
}
