#include "stream.h"

#include <limits.h>
#include <stdlib.h>

enum { LINE_BYTES_MAX = 96, EXIT_CODE_MAX = 255 }; /* of a marker or a notice */

/* Returns a piece of the kind INCOMPLETE if the input does not begin with a whole marker. */
static struct piece read_marker(const char *input, size_t size, const char *mark)
{
    static const char *const words[] = {
        [PIECE_READY] = "ready", [PIECE_LENIENT] = "lenient", [PIECE_NO_DIRECTORY] = "cwd", [PIECE_NO_TOOLS] = "lacks",
        [PIECE_EXIT] = "exit",   [PIECE_SILENT] = "silent",   [PIECE_STOPPED] = "stopped"};
    const struct piece none = {.kind = PIECE_INCOMPLETE};

    char line[LINE_BYTES_MAX] = "";
    memcpy(line, input, size < sizeof line ? size : sizeof line - 1);
    const char *newline = strchr(line, '\n');
    if (newline == NULL || strncmp(line, mark, strlen(mark)) != 0)
        return none;

    const char *word = line + strlen(mark);
    const size_t word_size = strcspn(word, " \n");
    const char *number = word + word_size + (word[word_size] == ' ');
    if (number + strspn(number, "0123456789") != newline)
        return none;

    const long code = number < newline ? strtol(number, NULL, 10) : 0;
    for (enum piece_kind kind = PIECE_READY; kind <= PIECE_STOPPED; kind++) {
        const bool is_word = strlen(words[kind]) == word_size && memcmp(word, words[kind], word_size) == 0;
        if (is_word && code <= EXIT_CODE_MAX)
            return (struct piece){.kind = kind, .size = (size_t)(newline + 1 - line), .exit_code = (int)code};
    }
    return none;
}

/* Returns the size of the output without an unfinished line at its end that may become a marker or a notice. */
static size_t size_without_open_line(const char *output, size_t size)
{
    size_t kept = size;
    for (size_t rest = 1; rest <= size && rest < LINE_BYTES_MAX && output[size - rest] != '\n'; rest++)
        if (memcmp(output + size - rest, MARK_START, rest < strlen(MARK_START) ? rest : strlen(MARK_START)) == 0)
            kept = size - rest;
    return kept;
}

struct piece stream_first_piece(struct bytes input, const char *mark, bool has_ended)
{
    if (input.size == 0)
        return (struct piece){.kind = PIECE_INCOMPLETE};
    const struct piece marker = read_marker(input.data, input.size, mark);
    if (marker.kind != PIECE_INCOMPLETE)
        return marker;

    const char *first = input.data;
    size_t size = input.size < PIPE_BUF ? input.size : PIPE_BUF;
    const char *next_mark = memmem(first + 1, size - 1, mark, strlen(mark));
    if (next_mark != NULL)
        size = (size_t)(next_mark - first);
    else if (!has_ended || size < input.size)
        size = size_without_open_line(first, size);
    return (struct piece){.kind = size > 0 ? PIECE_OUTPUT : PIECE_INCOMPLETE, .size = size};
}
