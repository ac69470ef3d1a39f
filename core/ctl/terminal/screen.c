#include "ctl/terminal/screen.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "ctl/terminal/text.h"

enum { ROWS_DEFAULT = 24, COLUMNS_DEFAULT = 80, SCREEN_BYTES_MAX = 1 << 20 };

static struct termios before;
static bool is_raw;
static volatile sig_atomic_t is_over, has_new_size;

static void on_end(int number)
{
    (void)number;
    is_over = 1;
}

static void on_resize(int number)
{
    (void)number;
    has_new_size = 1; /* the signal also interrupts the wait */
}

/* Ignores errors: if the terminal is gone, lost output does not matter. */
static void put(const char *text, size_t size)
{
    while (size > 0) {
        ssize_t written = write(STDOUT_FILENO, text, size);
        if (written <= 0)
            return;
        text += written;
        size -= (size_t)written;
    }
}

static void handle(int number, void (*handler)(int))
{
    struct sigaction action = {.sa_handler = handler};
    (void)sigaction(number, &action, NULL); /* fails only for an invalid number */
}

bool screen_open(void)
{
    static const char begin[] = "\x1b[?1049h\x1b[?25l"; /* the second screen, without a cursor */
    is_raw = tcgetattr(STDIN_FILENO, &before) == 0;
    if (is_raw) {
        struct termios raw = before;
        raw.c_lflag &= (tcflag_t) ~(ICANON | ECHO);
        is_raw = tcsetattr(STDIN_FILENO, TCSANOW, &raw) == 0;
    }
    handle(SIGINT, on_end);
    handle(SIGTERM, on_end);
    handle(SIGHUP, on_end);
    handle(SIGWINCH, on_resize);
    put(begin, sizeof begin - 1);
    return is_raw;
}

void screen_close(void)
{
    static const char end[] = "\x1b[?25h\x1b[?1049l";
    put(end, sizeof end - 1);
    if (is_raw)
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &before); /* the shell sets it, too */
}

bool screen_is_over(void)
{
    return is_over != 0;
}

bool screen_has_new_size(void)
{
    return has_new_size != 0;
}

static void measure(unsigned *ret_rows, unsigned *ret_columns)
{
    struct winsize size;
    bool is_known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 && size.ws_col > 0;
    *ret_rows = is_known ? size.ws_row : ROWS_DEFAULT;
    *ret_columns = is_known ? size.ws_col : COLUMNS_DEFAULT;
}

/* Size of the colour sequence at `at`; 0: there is none. */
static size_t colour_size(const char *at, const char *end)
{
    const char *stop = end - at > 2 && at[0] == '\x1b' && at[1] == '[' ? memchr(at, 'm', (size_t)(end - at)) : NULL;
    return stop != NULL ? (size_t)(stop - at) + 1 : 0;
}

static void append_cut(struct buffer *out, const char *line, const char *end, unsigned columns)
{
    for (size_t used = 0; line < end;) {
        size_t size = colour_size(line, end);
        if (size == 0) {
            size = utf8_sequence_size(line, (size_t)(end - line));
            size = size > 0 ? size : 1;
            used += text_width(line, size);
        }
        if (used <= columns || *line == '\x1b') /* colours behind the cut end those before it */
            buffer_append(out, line, size);
        line += size;
    }
}

void screen_draw(const struct buffer *text)
{
    static const char clear_line[] = "\x1b[K", clear_rest[] = "\x1b[J";
    unsigned rows, columns;
    struct buffer out;
    const char *at = text->data, *end = at + text->size;
    has_new_size = 0;
    measure(&rows, &columns);
    buffer_init(&out, SCREEN_BYTES_MAX);
    buffer_append_string(&out, "\x1b[H");
    for (unsigned row = 0; row < rows && at < end; row++) {
        const char *line_end = memchr(at, '\n', (size_t)(end - at));
        line_end = line_end != NULL ? line_end : end;
        buffer_append_string(&out, row > 0 ? "\r\n" : "");
        append_cut(&out, at, line_end, columns);
        buffer_append_string(&out, clear_line);
        at = line_end < end ? line_end + 1 : end;
    }
    buffer_append_string(&out, clear_rest);
    if (out.failed == STATUS_OK)
        put(out.data, out.size);
    buffer_deinit(&out);
}

void screen_wait(int other, int timeout_ms, char *ret_key)
{
    struct pollfd files[] = {{.fd = is_raw ? STDIN_FILENO : -1, .events = POLLIN}, {.fd = other, .events = POLLIN}};
    *ret_key = 0;
    if (poll(files, 2, timeout_ms) <= 0 || files[0].revents == 0)
        return;
    if (read(STDIN_FILENO, ret_key, 1) != 1)
        is_over = 1; /* the terminal is gone */
}
