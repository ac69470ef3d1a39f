/* Gives a text to libyaml, and stops where libyaml would need quadratic time. It does that work before it returns an
 * event, so a check of the events comes too late. */
#ifndef CHRONOS_LIB_YAML_INPUT_H
#define CHRONOS_LIB_YAML_INPUT_H

#include <yaml.h>

#include "lib/base/buffer.h"

enum {
    YAML_INPUT_DEPTH_MAX = 64, /* open brackets */
    YAML_INPUT_DIRECTIVES_MAX = 64,
};

#define YAML_INPUT_TOO_DEEP "more than 64 levels"

struct yaml_input {
    const yaml_parser_t *parser;
    struct bytes rest;
    const char *refusal; /* the limit because of which the parser has failed; otherwise NULL */
};

/* `text` is UTF-8. It and `input` must live as long as the parser. */
void yaml_input_set(struct yaml_input *input, yaml_parser_t *parser, struct bytes text);

#endif
