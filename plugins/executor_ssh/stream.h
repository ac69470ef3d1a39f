/* Separates the markers of the wrapper (README.md) from the output of the remote command. Pure. */
#ifndef EXECUTOR_SSH_STREAM_H
#define EXECUTOR_SSH_STREAM_H

#include "lib/base/buffer.h"

/* A marker is the mark, a word, perhaps a number, and a line break. The mark begins with this text, as do the notices
 * of a strict command, which the node recognizes only if one write has all of a notice. */
#define MARK_START "chronos: "

enum piece_kind {
    PIECE_INCOMPLETE, /* more input must arrive */
    PIECE_OUTPUT,
    PIECE_READY,
    PIECE_LENIENT,
    PIECE_NO_DIRECTORY,
    PIECE_NO_TOOLS,
    PIECE_EXIT,
    PIECE_SILENT,
    PIECE_STOPPED,
};

struct piece {
    enum piece_kind kind;
    size_t size; /* of output: at most PIPE_BUF, so that a pipe takes it at once */
    int exit_code;
};

/* Returns the first piece of the input. `has_ended`: no more input follows, so each byte belongs to a piece. */
struct piece stream_first_piece(struct bytes input, const char *mark, bool has_ended);

#endif
