/* Any text as mounts, as a command and as output: each obstacle that is found has a sentence. */
#include <string.h>

#include "lib/shell/command_words.h"
#include "lib/sandbox/obstacles.h"
#include "lib/sandbox/probe.h"
#include "check.h"
#include "lib/shell/script.h"
#include "lib/shell/variables.h"

/* Callers do not initialise a word, and also read the text of an operator. */
static void check_that_words_are_set(const char *text)
{
    struct command_words words = {.at = text, .end = text + strlen(text)};
    struct command_word word;
    do {
        memset(&word, 'x', sizeof word);
        command_words_next(&words, &word);
        CHECK(memchr(word.text, '\0', sizeof word.text) != NULL);
        CHECK(word.is_cut || !word.is_pattern);
    } while (word.kind != WORD_END);
}

static void check_that_commands_are_in_order(const char *text)
{
    struct script script;
    script_read(text, &script);
    const struct script_token *before = script.tokens;
    SCRIPT_EACH_COMMAND(command, &script) {
        CHECK(before <= command->first && command->first <= command->program && command->program <= command->end);
        CHECK(command->end < script.tokens + script.token_count);
        before = command->end;
    }
    for (uint32_t i = 0; i < script.token_count; i++) {
        const struct script_token *token = &script.tokens[i];
        CHECK(token->after == NULL || token->after > token);
        CHECK(strlen(token->value) <= (size_t)(token->end - token->begin));
    }
    script_deinit(&script);
}

static bool check_variable(void *arg, enum variable_use use, const char *name, size_t size)
{
    (void)arg;
    CHECK(size == script_name_size(name) && (size > 0) == (use <= VARIABLE_SET));
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sandbox sandbox;
    struct obstacles obstacles = {0};
    struct buffer out;
    char *text = strndup((const char *)data, size);
    CHECK(text != NULL);
    check_that_words_are_set(text);
    check_that_commands_are_in_order(text);
    script_visit_variables(text, check_variable, NULL);
    sandbox_init(&sandbox, text, true);
    buffer_init(&out, 1 << 20);
    obstacles_in_command(&sandbox, text, "/home/ann", "/srv", &obstacles);
    obstacles_in_variable(&sandbox, text, &obstacles);
    obstacles_in_output(&sandbox, (struct bytes){data, size}, &obstacles);
    for (int kind = 0; kind < OBSTACLE_KINDS; kind++)
        if (obstacles.of[kind].is_found)
            obstacle_describe(&sandbox, (enum obstacle_kind)kind, &obstacles, &out);
    remedy_append(&(struct remedy){.user = "ann", .machine = "db-1", .job = text}, &out);
    sandbox_describe(&sandbox, &out);
    CHECK(out.failed == STATUS_OK);
    probe_write(&(struct probe_subject){.command = text, .is_strict = size % 2 == 0}, &out);
    probe_add_to_screening(&(struct probe_subject){.command = text}, 0, &out);
    buffer_deinit(&out);
    sandbox_deinit(&sandbox);
    free(text);
    return 0;
}
