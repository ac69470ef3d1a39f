#include "ctl/terminal/screen.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "ctl/terminal/text.h"

enum {
    ROWS_DEFAULT = 24,
    COLUMNS_DEFAULT = 80,
    COLUMNS_MAX = 10000,
    TAB_COLUMNS = 8,
    SCREEN_BYTES_MAX = 1 << 20,
    SEQUENCE_MS = 50 /* between the bytes of one key */
};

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
        raw.c_cc[VSUSP] = _POSIX_VDISABLE; /* the shell would get this screen, without a cursor */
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

unsigned screen_known_columns(void)
{
    /* POSIX puts this variable before the size of the terminal. */
    const char *text = getenv("COLUMNS");
    if (text != NULL && text[strspn(text, "0123456789")] == '\0') {
        const unsigned long columns = strtoul(text, NULL, 10);
        if (columns > 0 && columns <= COLUMNS_MAX)
            return (unsigned)columns;
    }

    struct winsize size;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0)
        return 0;
    return size.ws_col;
}

void screen_measure(unsigned *ret_rows, unsigned *ret_columns)
{
    struct winsize size;
    bool is_known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 && size.ws_col > 0;
    const unsigned columns = screen_known_columns();
    *ret_rows = is_known ? size.ws_row : ROWS_DEFAULT;
    *ret_columns = columns > 0 ? columns : COLUMNS_DEFAULT;
}

/* Size of the colour sequence at `at`; 0: there is none. */
static size_t colour_size(const char *at, const char *end)
{
    const char *stop = end - at > 2 && at[0] == '\x1b' && at[1] == '[' ? memchr(at, 'm', (size_t)(end - at)) : NULL;
    return stop != NULL ? (size_t)(stop - at) + 1 : 0;
}

void screen_append_cut(struct buffer *out, struct bytes line, unsigned left, unsigned columns)
{
    const char *text = line.data;
    for (size_t at = 0, used = 0, size; at < line.size; at += size) {
        if ((size = colour_size(text + at, text + line.size)) > 0) {
            if (used <= left + columns || size == strlen("\x1b[0m")) /* behind the cut, colours only end */
                buffer_append(out, text + at, size);
            continue;
        }
        size = utf8_sequence_size(text + at, line.size - at);
        size = size > 0 ? size : 1;
        const size_t begin = used;
        used += text[at] == '\t' ? TAB_COLUMNS - used % TAB_COLUMNS : size > 1 ? text_width(text + at, size) : 1;
        if (used <= left || used > left + columns)
            continue;
        if (text[at] == '\t' || begin < left)
            buffer_appendf(out, "%*s", (int)(used - (begin < left ? left : begin)), "");
        else
            buffer_append(out, text + at, size);
    }
}

void screen_draw(const struct buffer *text)
{
    static const char clear_line[] = "\x1b[K", clear_rest[] = "\x1b[J";
    unsigned rows, columns;
    struct buffer out;
    const char *at = text->data, *end = at + text->size;
    has_new_size = 0;
    screen_measure(&rows, &columns);
    buffer_init(&out, SCREEN_BYTES_MAX);
    buffer_append_string(&out, "\x1b[H");
    for (unsigned row = 0; row < rows && at < end; row++) {
        const char *line_end = memchr(at, '\n', (size_t)(end - at));
        line_end = line_end != NULL ? line_end : end;
        buffer_append_string(&out, row > 0 ? "\r\n" : "");
        buffer_append_string(&out, clear_line); /* behind a full line, it would erase the last character */
        screen_append_cut(&out, (struct bytes){at, (size_t)(line_end - at)}, 0, columns);
        at = line_end < end ? line_end + 1 : end;
    }
    buffer_append_string(&out, clear_rest);
    if (out.failed == STATUS_OK)
        put(out.data, out.size);
    buffer_deinit(&out);
}

/* --- keys --- */

/* -1: none came in time. */
static int read_byte(int other, int timeout_ms)
{
    struct pollfd files[] = {{.fd = is_raw ? STDIN_FILENO : -1, .events = POLLIN}, {.fd = other, .events = POLLIN}};
    uint8_t byte;
    if (poll(files, 2, timeout_ms) <= 0 || files[0].revents == 0)
        return -1;
    if (read(STDIN_FILENO, &byte, 1) == 1)
        return byte;
    is_over = 1; /* the terminal is gone */
    return -1;
}

/* Behind ESC: "[A", "OA", "[5~" or "[1;5A". Nothing: the key Esc. */
static enum screen_key read_sequence(void)
{
    int byte = read_byte(-1, SEQUENCE_MS), first = 0;
    if (byte != '[' && byte != 'O')
        return byte < 0 || byte == '\x1b' ? SCREEN_KEY_BACK : SCREEN_KEY_NONE;
    for (int count = 0; (byte = read_byte(-1, SEQUENCE_MS)) >= '0' && byte <= '?'; count++)
        first = count == 0 ? byte : count == 1 && byte != ';' ? 0 : first; /* two digits: a function key */
    if (byte >= 'A' && byte <= 'D')
        return (enum screen_key)(SCREEN_KEY_UP + byte - 'A');
    switch (byte == '~' ? first : byte) {
    case '5':
        return SCREEN_KEY_PAGE_UP;
    case '6':
        return SCREEN_KEY_PAGE_DOWN;
    case 'H':
    case '1':
    case '7':
        return SCREEN_KEY_HOME;
    case 'F':
    case '4':
    case '8':
        return SCREEN_KEY_END;
    default:
        return SCREEN_KEY_NONE;
    }
}

void screen_wait_key(int other, int timeout_ms, enum screen_key *ret_key)
{
    const int byte = read_byte(other, timeout_ms);
    *ret_key = byte == '\x1b'                   ? read_sequence()
               : byte == '\n' || byte == '\r'   ? SCREEN_KEY_ENTER
               : byte == '\b' || byte == '\x7f' ? SCREEN_KEY_BACK
               : byte > 0                       ? (enum screen_key)byte
                                                : SCREEN_KEY_NONE;
}
