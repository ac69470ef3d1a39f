#include "ctl/terminal/terminal.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <termios.h>
#include <unistd.h>

#include "ctl/terminal/problem.h"

static volatile sig_atomic_t caught; /* the signal that has ended the reading */

static void on_signal(int number)
{
    caught = number;
}

/* Reads a line without its end. False: there is none, or it is too long; the reason was reported. */
static bool read_line(char out[PROMPT_SIZE])
{
    if (fgets(out, PROMPT_SIZE, stdin) == NULL) {
        if (caught == 0)
            complain(NULL, "standard input has no password");
        return false;
    }
    size_t size = strcspn(out, "\r\n");
    if (out[size] == '\0' && size > PASSWORD_MAX) {
        complain(NULL, "the password is longer than %d bytes", PASSWORD_MAX);
        return false;
    }
    out[size] = '\0';
    if (size == 0)
        complain(NULL, "the password is empty");
    return size > 0;
}

/* A signal ends the program only when it shows letters again. */
bool prompt_password(const char *prompt, char out[PROMPT_SIZE])
{
    const struct sigaction own = {.sa_handler = on_signal};
    struct sigaction interrupt, terminate;
    struct termios shown, hidden;
    if (tcgetattr(STDIN_FILENO, &shown) != 0)
        return read_line(out);
    hidden = shown;
    hidden.c_lflag &= ~(tcflag_t)ECHO;
    hidden.c_lflag |= ECHONL;
    (void)sigaction(SIGINT, &own, &interrupt); /* these fail only for an invalid signal number */
    (void)sigaction(SIGTERM, &own, &terminate);
    (void)fputs(prompt, stderr);
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden); /* on failure the password is visible */
    bool is_read = read_line(out);
    (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
    (void)sigaction(SIGINT, &interrupt, NULL);
    (void)sigaction(SIGTERM, &terminate, NULL);
    if (caught != 0)
        (void)raise(caught);
    return is_read;
}

bool prompt_confirm(const char *format, ...)
{
    char answer[16] = "";
    va_list args;
    va_start(args, format);
    (void)vfprintf(stderr, format, args);
    va_end(args);
    (void)fputs(" [y/N] ", stderr);
    if (fgets(answer, sizeof answer, stdin) == NULL)
        return false;
    answer[strcspn(answer, "\r\n")] = '\0';
    return strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0;
}
