#include "ctl/terminal/editor.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/system_clock.h"

enum { TEXT_MODE = 0600, COMMAND_SIZE = 4096, NOT_FOUND_CODE = 127, SIGNAL_CODE = 128 };

static const char file_variable[] = "CHRONOSCTL_EDITED_FILE";
static const char suffix[] = ".yaml"; /* for the colours of the editor */

/* Written by the handler, which may call only a few functions. */
static char last_words[FILE_PATH_SIZE + 64];

static void on_signal(int number)
{
    ssize_t ignored = write(STDERR_FILENO, last_words, strlen(last_words));
    (void)ignored;
    _exit(SIGNAL_CODE + number);
}

static void watch_signals(void (*handler)(int))
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction action = {.sa_handler = handler};
    (void)sigemptyset(&action.sa_mask);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        (void)sigaction(numbers[i], &action, NULL);
}

static const char *chosen_editor(void)
{
    const char *editor = getenv("VISUAL");
    if (editor == NULL || *editor == '\0')
        editor = getenv("EDITOR");
    return editor != NULL && *editor != '\0' ? editor : NULL;
}

enum status editor_create(struct editor *ret, struct error *err)
{
    const char *directory = getenv("TMPDIR");
    struct editor editor = {.is_kept = false};
    if (chosen_editor() == NULL && (isatty(STDIN_FILENO) != 1 || isatty(STDOUT_FILENO) != 1))
        return error_set(err, STATUS_INVALID, "vi needs a terminal; job update and job apply do not");
    int size = snprintf(editor.path, sizeof editor.path, "%s/chronosctl-XXXXXX%s",
                        directory != NULL && *directory != '\0' ? directory : "/tmp", suffix);
    if (size < 0 || (size_t)size >= sizeof editor.path)
        return error_set(err, STATUS_INVALID, "TMPDIR is too long");
    int fd = mkstemps(editor.path, (int)strlen(suffix)); /* mode 0600 */
    if (fd < 0)
        return error_set_errno(err, STATUS_INVALID, errno, "create %s", editor.path);
    (void)close(fd);
    *ret = editor;
    return STATUS_OK;
}

void editor_discard(struct editor *editor)
{
    watch_signals(SIG_DFL);
    (void)unlink(editor->path);
}

/* The variable may have arguments, such as "code --wait", so a shell reads it, as git does. */
static enum status start(const char *path, int *ret_code, struct error *err)
{
    char command[COMMAND_SIZE];
    const char *editor = chosen_editor();
    if (editor == NULL)
        editor = "vi";
    int size = snprintf(command, sizeof command, "%s \"$%s\"", editor, file_variable);
    if (size < 0 || (size_t)size >= sizeof command)
        return error_set(err, STATUS_INVALID, "the command of the editor is too long");
    if (setenv(file_variable, path, 1) != 0)
        return error_no_memory(err);
    int state = system(command); /* ignores SIGINT meanwhile: it is for the editor */
    *ret_code = state == -1 || !WIFEXITED(state) ? -1 : WEXITSTATUS(state);
    if (*ret_code == NOT_FOUND_CODE)
        return error_set(err, STATUS_INVALID, "the editor \"%.200s\" cannot be started; set EDITOR to another one",
                         editor);
    return STATUS_OK;
}

enum status editor_run(struct editor *editor, const struct buffer *text, struct buffer *ret, enum editor_end *ret_end,
                       struct error *err)
{
    int code;
    if (text->failed != STATUS_OK)
        return error_set(err, text->failed, "the text does not fit into memory");
    if (file_write_atomic(editor->path, text->data, text->size, TEXT_MODE, err) != STATUS_OK)
        return err->code;
    uint64_t began_ns = clock_monotonic_ns();
    if (start(editor->path, &code, err) != STATUS_OK)
        return err->code;
    uint64_t took_ms = (clock_monotonic_ns() - began_ns) / 1000000;
    if (file_read(editor->path, ret, err) != STATUS_OK)
        return err->code;
    bool changed = ret->size != text->size || memcmp(ret->data, text->data, text->size) != 0;
    if (changed && !editor->is_kept) {
        editor->is_kept = true;
        (void)snprintf(last_words, sizeof last_words, "\nchronosctl: stopped; your text is in %s\n", editor->path);
        watch_signals(on_signal);
    }
    *ret_end = code != 0                   ? EDITOR_FAILED
               : changed                   ? EDITOR_CHANGED
               : took_ms < EDITOR_QUICK_MS ? EDITOR_QUICK
                                           : EDITOR_UNCHANGED;
    return STATUS_OK;
}
