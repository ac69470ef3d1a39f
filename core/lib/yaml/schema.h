/* What a plain YAML scalar means, for reading and writing: the core schema of YAML 1.2. */
#ifndef CHRONOS_LIB_YAML_SCHEMA_H
#define CHRONOS_LIB_YAML_SCHEMA_H

#include <stdbool.h>
#include <stddef.h>

enum yaml_meaning {
    YAML_TEXT,
    YAML_NULL,
    YAML_TRUE,
    YAML_FALSE,
    YAML_NUMBER,       /* JSON notation, also with a leading "+" or a bare point; strtod reads it */
    YAML_OTHER_NUMBER, /* 0o17, 0x1f, .inf, and 022, which some readers take as octal: JSON has no such number */
};

/* `text` is NUL-terminated. */
enum yaml_meaning yaml_plain_meaning(const char *text);

/* True if any YAML reader, also an old one, could take this plain scalar for something other than text (yes, on,
 * 12:30:45, 2027-01-01). The writer then quotes it. */
bool yaml_text_is_ambiguous(const char *text);

/* True if a plain scalar with this text is a JSON number. */
bool text_is_number(const char *text);

#endif
