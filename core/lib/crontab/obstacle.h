/* Why an entry cannot be adopted on a host, and what the notes of a host say. The numbers are stored: only append. */
#ifndef CHRONOS_LIB_CRONTAB_OBSTACLE_H
#define CHRONOS_LIB_CRONTAB_OBSTACLE_H

#include <stdbool.h>

/* Name, the word of its class for programs, and the reason for people. */
#define CRON_OBSTACLE_TABLE(X)                                                                                         \
    X(NONE, NULL, NULL)                                                                                                \
    X(TIMER, "timer", "it is a timer of systemd")                                                                      \
    X(ANACRON, "anacron", "anacron runs it")                                                                           \
    X(SCRIPT, "script", "run-parts runs it")                                                                           \
    X(PACKAGE, "package", "the file belongs to a package")                                                             \
    X(NO_CRON, "ignored", "neither Debian's cron nor cronie is installed")                                             \
    X(FILE_NAME, "ignored", "cron ignores the file because of its name")                                               \
    X(FILE_OWNER, "ignored", "cron ignores the file because of its owner")                                             \
    X(FILE_MODE, "ignored", "cron ignores the file because of its mode or its hard links")                             \
    X(FILE_SYNTAX, "ignored", "cron ignores the file because of an error in a line, or too many lines")                \
    X(NO_NEWLINE, "ignored", "cron ignores it, because the last line of the file has no newline")                      \
    X(UNKNOWN_USER, "ignored", "cron ignores it, because the file names a user that the host does not have")           \
    X(NEVER, "ignored", "the schedule has no due time")                                                                \
    X(BYTES, "inexact", "the line or a variable has bytes that are not UTF-8")                                         \
    X(SIZE, "inexact", "the line or its variables are too long for a job")                                             \
    X(RANDOM, "inexact", "cronie chooses its times at random")                                                         \
    X(OPTION, "inexact", "the command begins with \"-\"")                                                              \
    X(VARIABLE, "inexact", "a job cannot have one of its variables, or SHELL or HOME is not an absolute path")         \
    X(ZONE, "inexact", "the time zone has no known name; check TZ and CRON_TZ, or run timedatectl set-timezone")       \
    X(DUPLICATE, "duplicate", "the host has another line that is equal, apart from secrets")                           \
    X(USER_NOT_ALLOWED, "user_not_allowed", "agent.yaml does not allow the user")                                      \
    X(HOST_NOT_ALLOWED, "host_not_allowed", "agent.yaml does not have allow_adopt: true")                              \
    X(DIALECT, "inexact", "versions of cronie read this schedule differently")                                         \
    X(CLUSTERED, "inexact", "cronie has the option -c, so the host that runs this crontab can change")                 \
    X(LINK, "link", "the file is a symbolic link")

enum cron_obstacle {
#define X(name, word, text) CRON_OBSTACLE_##name,
    CRON_OBSTACLE_TABLE(X)
#undef X
        CRON_OBSTACLE_COUNT
};

bool cron_obstacle_is_ignored(enum cron_obstacle obstacle); /* cron does not run the line */
/* NULL for NONE. */
const char *cron_obstacle_word(enum cron_obstacle obstacle);
const char *cron_obstacle_text(enum cron_obstacle obstacle);

#define CRON_NOTE_TABLE(X)                                                                                             \
    X(UNREADABLE, "unreadable", "the agent cannot read it")                                                            \
    X(HUGE, "huge", "the file is larger than 4 MiB, and was not read")                                                 \
    X(LINK, "link", "it is a symbolic link, and was not read")                                                         \
    X(SPECIAL, "special", "it is not a regular file, and was not read")                                                \
    X(LINE, "line", "cron refuses this line")                                                                          \
    X(LIMIT, "limit", "the inventory has no room for the entries or notes from here on")                               \
    X(STOPPED, "cron_stopped", "cron is not running")                                                                  \
    X(REFUSAL, "takeover_refused", "the agent cannot replace cron")

enum cron_note_kind {
#define X(name, word, text) CRON_NOTE_##name,
    CRON_NOTE_TABLE(X)
#undef X
        CRON_NOTE_COUNT
};

const char *cron_note_word(enum cron_note_kind kind);
const char *cron_note_text(enum cron_note_kind kind);

#endif
