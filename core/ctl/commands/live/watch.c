#include "ctl/commands/live/live.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/system_clock.h"

enum { TITLE_SIZE = 256 };

int watch_capture(struct invocation *invocation, int (*run)(struct invocation *invocation), struct buffer *text,
                  struct buffer *messages)
{
    struct buffer said;
    buffer_init(&said, OUT_BYTES_MAX);
    invocation->is_captured = true;
    complain_into(&said);
    const int code = run(invocation);
    complain_into(NULL);
    invocation->is_captured = false;
    buffer_clear(text);
    buffer_append(text, invocation->out.data, invocation->out.size);
    if (invocation->out.failed != STATUS_OK)
        buffer_append_string(&said, "the output does not fit into memory\n");
    buffer_clear(&invocation->out);
    if (messages == text && said.size > 0 && text->size > 0 && text->data[text->size - 1] != '\n')
        buffer_append_char(text, '\n');
    buffer_append(messages, said.data, said.size);
    buffer_deinit(&said);
    return code;
}

static bool only_reads(const struct command *command)
{
    static const char *const names[] = {"list",     "get",    "status",   "approvals", "hosts",   "runs", "jobs",
                                        "upcoming", "missed", "versions", "trends",    "explain", NULL};
    const char *space = strchr(command->name, ' '), *name = space != NULL ? space + 1 : command->name;
    for (size_t i = 0; names[i] != NULL && !command->is_local; i++)
        if (strcmp(names[i], name) == 0)
            return true;
    return false;
}

static void set_time(struct invocation *invocation)
{
    invocation->now_ms = clock_wall_ms();
}

/* --- on a screen --- */

static int read_page(struct invocation *invocation, struct changes *changes, struct pager *pager)
{
    changes_mark_read(changes);
    set_time(invocation);
    const int code = watch_capture(invocation, invocation->arguments.command->run, &pager->text, &pager->text);
    style_make_safe(&pager->text, invocation->colour);
    return code;
}

static void watch_screen(struct invocation *invocation, struct changes *changes)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *group = arguments->command->group;
    char title[TITLE_SIZE];
    enum screen_key key = SCREEN_KEY_NONE;
    struct pager pager;
    (void)snprintf(title, sizeof title, "%s%s%s %s", group != NULL ? group : "", group != NULL ? " " : "",
                   arguments->command->name, arguments->operand_count > 0 ? arguments->operands[0] : "");
    pager_init(&pager);
    (void)screen_open(); /* without keys, Ctrl-C ends it */
    for (bool is_due = true; key != 'q' && key != 'Q' && !screen_is_over();) {
        if (is_due)
            (void)read_page(invocation, changes, &pager); /* the page has the error */
        pager_draw(&pager, invocation, title, "arrows scroll  q quit");
        is_due = changes_wait(changes, false, &key);
        pager_scroll(&pager, key);
    }
    screen_close();
    buffer_deinit(&pager.text);
}

/* --- as a stream --- */

struct reading {
    struct buffer text, messages;
};

static int read_into(struct invocation *invocation, struct reading *reading)
{
    buffer_clear(&reading->messages);
    return watch_capture(invocation, invocation->arguments.command->run, &reading->text, &reading->messages);
}

static bool is_same(const struct buffer *a, const struct buffer *b)
{
    return a->size == b->size && (a->size == 0 || memcmp(a->data, b->data, a->size) == 0);
}

static int print(struct invocation *invocation, const struct reading *reading, bool is_first)
{
    if (!is_first && reading->text.size > 0 && invocation->format != FORMAT_JSON)
        buffer_append_string(&invocation->out, invocation->format == FORMAT_YAML ? "---\n" : "\n");
    buffer_append(&invocation->out, reading->text.data, reading->text.size);
    const int code = invocation_print(invocation);
    if (reading->messages.size > 0)
        (void)fwrite(reading->messages.data, 1, reading->messages.size, stderr);
    return code;
}

/* It compares at the time of the last print, so that "3s ago" alone is no change. */
static int watch_stream(struct invocation *invocation, struct changes *changes, struct reading *last)
{
    struct reading next;
    enum screen_key key;
    int code = print(invocation, last, true);
    buffer_init(&next.text, OUT_BYTES_MAX);
    buffer_init(&next.messages, OUT_BYTES_MAX);
    while (code == EXIT_CODE_OK) {
        (void)changes_wait(changes, false, &key); /* there is no screen, so no key */
        changes_mark_read(changes);
        (void)read_into(invocation, &next); /* the messages have the error */
        if (is_same(&next.text, &last->text) && is_same(&next.messages, &last->messages))
            continue;
        set_time(invocation);
        (void)read_into(invocation, last);
        code = print(invocation, last, false);
    }
    buffer_deinit(&next.text);
    buffer_deinit(&next.messages);
    return code;
}

int watch_run(struct invocation *invocation)
{
    struct changes changes;
    struct reading first;
    if (!only_reads(invocation->arguments.command))
        return complain_usage(
            "--watch is for commands that show something, such as run list and job get%s",
            arguments_flag(invocation->arguments.command, "follow") != NULL ? "; --follow follows the output" : "");
    if (arguments_has(&invocation->arguments, "wait"))
        return complain_usage("--watch and --wait exclude each other");
    buffer_init(&first.text, OUT_BYTES_MAX);
    buffer_init(&first.messages, OUT_BYTES_MAX);
    changes_start(&changes, invocation);
    changes_mark_read(&changes);
    int code = read_into(invocation, &first);
    if (code != EXIT_CODE_OK)
        (void)print(invocation, &first, true); /* the first failure counts */
    else if (invocation->out_is_terminal && invocation->format == FORMAT_TABLE)
        watch_screen(invocation, &changes);
    else
        code = watch_stream(invocation, &changes, &first);
    changes_stop(&changes);
    buffer_deinit(&first.text);
    buffer_deinit(&first.messages);
    return code;
}
