/* Quotes text of the user in messages: short, and on one line. */
#ifndef CHRONOS_LIB_YAML_SHOWN_H
#define CHRONOS_LIB_YAML_SHOWN_H

#include <stddef.h>
#include <stdint.h>

/* Cut at a UTF-8 boundary. */
enum { SHOWN_SIZE = 72 };
struct shown {
    char text[SHOWN_SIZE];
};
struct shown text_shown(const char *text, size_t size); /* replaces control characters and invalid bytes */
/* Replaces only NUL, for callers that escape the whole message. */
struct shown text_cut(const char *text, size_t size);

/* The path of a key, which grows and shrinks during a walk through the tree. */
enum { KEY_PATH_SIZE = 256 };
struct key_path {
    char text[KEY_PATH_SIZE];
    size_t size;
};
size_t key_path_push(struct key_path *path, const char *key); /* returns the old size for key_path_cut */
size_t key_path_push_index(struct key_path *path, uint32_t index);
void key_path_cut(struct key_path *path, size_t size);

#endif
