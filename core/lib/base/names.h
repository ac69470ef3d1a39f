/* Collects a few names for an error message, each once. */
#ifndef CHRONOS_LIB_BASE_NAMES_H
#define CHRONOS_LIB_BASE_NAMES_H

#include <stddef.h>

enum { NAMES_MAX = 112, NAMES_TEXT_SIZE = 128 };

struct names {
    char text[NAMES_MAX][NAMES_TEXT_SIZE];
    const char *items[NAMES_MAX + 1]; /* pointers into `text`, ended by NULL, as nearest_word takes them */
    size_t count;
};

void names_init(struct names *names);
/* Does nothing if the name is there already, is too long, or the list is full. */
void names_add(struct names *names, const char *text, size_t size);
/* Joins the names, "shell, http" for the separator ", "; cuts the text where `out` is full. */
void names_list(const struct names *names, const char *separator, char *out, size_t out_size);

#endif
