/* Shared by read.c and faults.c. */
#ifndef CHRONOS_YAML_READ_INTERNAL_H
#define CHRONOS_YAML_READ_INTERNAL_H

#include <yaml.h>

#include "yaml/input.h"
#include "yaml/read.h"
#include "yaml/shown.h"

struct reader {
    yaml_parser_t parser;
    struct yaml_input input;
    const char *text;
    size_t size;
    enum yaml_use use;
    yaml_report report;
    void *arg;
    struct key_path path; /* empty in YAML_JOBS, where an error has a column instead */
    uint32_t depth, node_count;
    bool is_over; /* an error ended the reading */
};

/* Reports an error. Always returns NULL. `mark` NULL: the error concerns the whole text. */
void *yaml_fault(struct reader *reader, enum status code, const yaml_mark_t *mark, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void *yaml_out_of_memory(struct reader *reader);
/* The text as an error message quotes it. */
struct shown yaml_quoted(const struct reader *reader, const void *text, size_t size);
yaml_mark_t yaml_mark_of(const struct reader *reader, size_t offset);

void yaml_refuse_syntax(struct reader *reader); /* call it after libyaml's parser has failed */
/* Reports that a plain value of a job cannot begin with the character at `mark`. */
void yaml_refuse_indicator(struct reader *reader, const yaml_mark_t *mark);

#endif
