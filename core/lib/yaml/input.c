#include "lib/yaml/input.h"

#include <assert.h>

enum { PIECE_SIZE = 64 }; /* libyaml gets at most this far beyond a limit */
static_assert(YAML_INPUT_DEPTH_MAX == 64 && YAML_INPUT_DIRECTIVES_MAX == 64, "messages name them");

static int read_piece(void *arg, unsigned char *out, size_t out_size, size_t *ret_size)
{
    struct yaml_input *input = arg;
    const yaml_parser_t *parser = input->parser;
    if (parser->flow_level > YAML_INPUT_DEPTH_MAX)
        input->refusal = YAML_INPUT_TOO_DEEP;
    else if (parser->tag_directives.top - parser->tag_directives.start > YAML_INPUT_DIRECTIVES_MAX)
        input->refusal = "more than 64 %TAG directives";
    size_t size = out_size < PIECE_SIZE ? out_size : PIECE_SIZE;
    size = size < input->rest.size ? size : input->rest.size;
    if (size > 0) {
        memcpy(out, input->rest.data, size);
        input->rest = (struct bytes){(const char *)input->rest.data + size, input->rest.size - size};
    }
    *ret_size = size;
    return input->refusal == NULL;
}

void yaml_input_set(struct yaml_input *input, yaml_parser_t *parser, struct bytes text)
{
    *input = (struct yaml_input){.parser = parser, .rest = text};
    yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input(parser, read_piece, input);
}
