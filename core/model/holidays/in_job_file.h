/* A calendar in a job file may say more than the API takes: `file` names files of holidays beside the job file, `pick`
 * and `omit` choose among their days, and `days` may have weekly entries such as "SAT,SUN". */
#ifndef CHRONOS_MODEL_HOLIDAYS_IN_JOB_FILE_H
#define CHRONOS_MODEL_HOLIDAYS_IN_JOB_FILE_H

#include "model/files/command_file.h"

/* A rule of a file can keep libical busy for very long, and only the end of the program stops it. */
enum holiday_reader {
    HOLIDAYS_IN_COMMAND, /* the program ends after ICALENDAR_SECONDS_MAX; main thread */
    HOLIDAYS_IN_DAEMON,  /* rules of other calendars than the Gregorian one are refused; one thread at a time */
};

/* Replaces those keys by plain entries. The message of an error begins with the key. */
must_use enum status calendar_inline_files(struct command_files *files, enum holiday_reader reader, cJSON *calendar,
                                           struct error *err);

/* Returns the text at this position of a key that has one text or a list of them. NULL: there is none. */
const char *calendar_text_at(const cJSON *calendar, const char *key, int index);

#endif
