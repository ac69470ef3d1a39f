#include "exec/isolation/process_calls.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "exec/isolation/process_note.h"
#include "lib/plugin/thread.h"

enum { SIGNAL_STACK_SIZE = 64 * 1024 };

static _Thread_local struct {
    enum wire_kind kind; /* 0: none */
    uint64_t run_token;
} current;

void process_calls_begin(enum wire_kind kind, uint64_t run_token)
{
    current.run_token = run_token;
    current.kind = kind;
    plugin_thread = kind == WIRE_VALIDATE || kind == WIRE_REVIEW ? CHRONOS_THREAD_POOL : CHRONOS_THREAD_EXECUTOR;
}

void process_calls_end(void)
{
    current.kind = 0;
    current.run_token = 0;
}

/* --- the note; only functions that a signal handler may call --- */

static size_t add_text(char *out, const char *text)
{
    size_t size = 0;
    for (; text[size] != '\0'; size++)
        out[size] = text[size];
    return size;
}

static size_t add_number(char *out, uint64_t number)
{
    char digits[20];
    size_t count = 0, size = 0;
    do
        digits[count++] = (char)('0' + number % 10);
    while ((number /= 10) > 0);
    while (count > 0)
        out[size++] = digits[--count];
    return size;
}

/* The plugin may have begun a line. */
static void write_note(void)
{
    char note[96];
    size_t size = add_text(note, "\n" PROCESS_NOTE);
    size += add_number(note + size, (uint64_t)current.kind);
    size += add_text(note + size, " ");
    size += add_number(note + size, current.run_token);
    size += add_text(note + size, "\n");
    if (write(STDERR_FILENO, note, size) < 0) {
        /* the node then names the call that it waits for */
    }
}

/* SA_RESETHAND has restored the default action, which follows when this function returns. */
static void on_fatal_signal(int number)
{
    write_note();
    (void)raise(number);
}

void process_calls_init_thread(void)
{
    const stack_t stack = {.ss_sp = malloc(SIGNAL_STACK_SIZE), .ss_size = SIGNAL_STACK_SIZE};
    if (stack.ss_sp != NULL)
        (void)sigaltstack(&stack, NULL); /* fails only for an invalid size */
}

void process_calls_init(void)
{
    static const int numbers[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};
    struct sigaction action = {.sa_handler = on_fatal_signal, .sa_flags = (int)SA_RESETHAND | SA_ONSTACK};
    (void)sigemptyset(&action.sa_mask); /* these fail only for an invalid signal number */
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        (void)sigaction(numbers[i], &action, NULL);
    (void)atexit(write_note); /* this program itself ends with _exit; without memory for it, there is no note */
    process_calls_init_thread();
}
