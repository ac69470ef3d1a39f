/* Formats times, durations and JSON for people. */
#ifndef CHRONOS_CTL_TERMINAL_SHOW_H
#define CHRONOS_CTL_TERMINAL_SHOW_H

#include <stdbool.h>
#include <stdint.h>

#include <cjson/cJSON.h>

#include "ctl/terminal/table.h"
#include "lib/base/buffer.h"
#include "model/files/json.h"

bool show_read_time(const char *text, int64_t *ret_ms); /* RFC 3339; false also for NULL */

enum { RELATIVE_TEXT_SIZE = 24 };
/* "in 3m", "2h ago", "now": rounded down to the largest unit of which there are at least two. */
void show_relative(int64_t at_ms, int64_t now_ms, char out[RELATIVE_TEXT_SIZE]);
/* For people: "in 2m", "in 1h30m", "1d15h ago", "just now", rounded to the nearest. */
void show_distance(int64_t at_ms, int64_t now_ms, char out[RELATIVE_TEXT_SIZE]);
void show_relative_for_people(bool is_wanted); /* then show_relative is show_distance */
/* "850ms", "12.3s", "4m10s", "2h5m" */
void show_elapsed(int64_t ms, char out[RELATIVE_TEXT_SIZE]);
/* "512 B", "40 kB", "1.5 GB" */
void show_bytes(int64_t bytes, char out[RELATIVE_TEXT_SIZE]);

/* Writes indented JSON. Characters that could affect a terminal become \u escapes, which keep the value. */
void show_json(const cJSON *value, struct buffer *out);
void show_json_stream(const cJSON *value, const struct json_stream *stream,
                      struct buffer *out); /* `stream` may be NULL */

/* The state in `health` of a job or notifier; NULL if it has no `health`. */
const char *show_health(const cJSON *object);
/* The colour for a run's status, or for a state of health. */
enum cell_style show_status_style(const char *status);

#endif
