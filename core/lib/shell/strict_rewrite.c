/* Walks through a script, and adds the calls of the helpers in strict_prelude.c. They make the four results of strict.h
 * harmless, and track the command that is running.
 *
 * If all programs succeed, the script must do what it does without these calls. So a command that could notice them,
 * such as one that reads $PIPESTATUS, stays as it is. */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/shell/calls.h"
#include "lib/shell/script_edit.h"
#include "lib/shell/statements.h"
#include "lib/shell/strict_internal.h"

enum { CALL_SIZE = 64 };

/* The outermost script, or the inside of a substitution. */
struct walk {
    const struct script *outermost, *script;
    struct strict_plan *plan;
    struct script_edit *edit;
    uint32_t next_expansion; /* the first one that is not written yet */
    int depth;               /* of the substitution */
};

/* What the commands around a place do with its exit code. */
struct context {
    bool is_tested;   /* it decides what runs next */
    bool is_silent;   /* it cannot become the error of the run, so it needs no notice */
    bool is_relaxed;  /* chronos_relax has turned `set -e` off for this pipeline */
    bool is_followed; /* the same shell may run another statement after it, so it is not the shell's result */
    unsigned reads;   /* what the statement after the enclosing compound command reads of it */
};

static const struct script_token *walk_list(struct walk *w, const struct script_token *first, struct context context);

/* --- writing --- */

static struct buffer *insert_at(struct walk *w, const char *place);

static void write_statement(const struct walk *w, struct buffer *out, unsigned needs, const char *call)
{
    w->plan->needs |= needs;
    buffer_append_char(out, ' ');
    strict_write_call(w->plan, call, out);
    buffer_append_string(out, "; ");
}

static void write_call_with_site(const struct walk *w, struct buffer *out, const char *helper,
                                 const struct script_token *site)
{
    char call[CALL_SIZE];
    (void)snprintf(call, sizeof call, "%s $? %td", helper, site != NULL ? site->begin - w->outermost->text + 1 : 0);
    write_statement(w, out, 0, call);
}

/* A subshell is strict even if the script reads its exit code, and reports its own failure. */
static struct context begin_subshell(const struct walk *w, struct buffer *out, struct context context)
{
    if (context.is_relaxed)
        write_statement(w, out, NEEDS_RELAXING, "chronos_resume $?");
    if (!context.is_silent)
        write_statement(w, out, 0, "chronos_fork $?");
    return (struct context){.is_tested = context.is_tested && !context.is_relaxed, .is_silent = context.is_silent};
}

/* --- substitutions --- */

/* Whether the inside of a substitution has no statement after which a failure could skip another one. */
static bool is_single_step(const struct walk *w, const struct script *inner)
{
    SCRIPT_EACH_COMMAND(command, inner) {
        if (statement_find_called(w->outermost, command) != NULL)
            return false;
    }
    return statement_is_whole_script(inner);
}

static bool has_here_document(const struct script *script)
{
    for (const struct script_token *token = script->tokens; token->kind != WORD_END; token++)
        if (token->kind == WORD_STREAM && strstr(token->text, "<<") != NULL && strstr(token->text, "<<<") == NULL)
            return true;
    return false;
}

/* `context` NULL: the shell drops the exit code, as in `echo "$(a; b)"`. The substitution then continues after a
 * failure, because the script would otherwise go on with half of its output. */
static void walk_substitution(const struct walk *w, struct expansion inside, const struct context *context)
{
    /* The shell removes backslashes between backquotes, and bash 5.2 loses a ";" after a here-document. */
    const bool has_escapes = inside.begin[-1] == '`' && memchr(inside.begin, '\\', (size_t)(inside.end - inside.begin));
    if (has_escapes || w->depth == STRICT_SUBSTITUTION_DEPTH_MAX)
        return;
    auto_script struct script script;
    script_read_range(inside.begin, inside.end, &script);
    if (script.state != SCRIPT_VALID || script.command_count == 0 || has_here_document(&script))
        return;

    struct walk inner = {
        .outermost = w->outermost, .script = &script, .plan = w->plan, .edit = w->edit, .depth = w->depth + 1};
    struct context inner_context = {.is_tested = context != NULL && context->is_tested,
                                    .is_silent = context == NULL || context->is_silent};
    const bool needs_setup = !is_single_step(w, &script);
    if (needs_setup && context != NULL)
        inner_context = begin_subshell(w, script_edit_insert_at(w->edit, inside.begin), *context);
    else if (needs_setup)
        write_statement(w, script_edit_insert_at(w->edit, inside.begin), NEEDS_RELAXING, "chronos_relax $?");

    (void)walk_list(&inner, script.tokens, inner_context);
    (void)insert_at(&inner, inside.end);
}

struct nested_search {
    const struct walk *walk;
    const struct context *context;
    const struct command_words *words;
};

static void walk_expansion(const struct walk *w, struct expansion expansion, const struct context *context);

static void walk_nested(void *arg, struct expansion expansion)
{
    const struct nested_search *search = arg;
    if (!search->words->is_unsure && search->words->unclosed == NULL)
        walk_expansion(search->walk, expansion, search->context);
}

/* Also finds the substitutions within ${...}, $((...)) and here-documents. */
static void walk_expansion(const struct walk *w, struct expansion expansion, const struct context *context)
{
    if (expansion.kind == EXPANSION_COMMAND)
        walk_substitution(w, expansion, context);
    if (expansion.kind != EXPANSION_VARIABLES)
        return;

    /* Whether single quotes protect a text within ${...} depends on the quotes around it. */
    const size_t size = (size_t)(expansion.end - expansion.begin);
    if (size > 0 && expansion.end[-1] == '}' && memchr(expansion.begin, '\'', size) != NULL)
        return;

    struct command_words words = {.at = expansion.begin, .end = expansion.end, .expansion = walk_nested};
    words.arg = &(struct nested_search){w, context, &words};
    while (words.end - words.at > 2 && !words.is_unsure) {
        const bool begins_substitution = words.at[0] == '`' || (strncmp(words.at, "$(", 2) == 0 && words.at[2] != '(');
        if (begins_substitution)
            command_words_skip_expansion(&words);
        else
            words.at += words.at[0] == '\\' ? 2 : 1;
    }
}

static void walk_expansions_before(struct walk *w, const char *place, const struct context *context)
{
    const struct script *script = w->script;
    for (; w->next_expansion < script->expansion_count; w->next_expansion++) {
        const struct expansion expansion = script->expansions[w->next_expansion];
        if (expansion.begin >= place)
            return;
        if (expansion.begin >= w->edit->copied)
            walk_expansion(w, expansion, context);
    }
}

/* Writes the script up to `place`. Returns the buffer to which the caller appends what belongs before that place. */
static struct buffer *insert_at(struct walk *w, const char *place)
{
    walk_expansions_before(w, place, NULL);
    return script_edit_insert_at(w->edit, place);
}

/* --- simple commands --- */

/* A file that prepares later statements has no result. One at the end does the work, so its exit code counts. */
static void relax_source(struct walk *w, const struct script_command *command, const struct script_token *file,
                         struct context context)
{
    const bool is_process = file->kind == WORD_INPUT && *file->end == '('; /* as in `source <(tool init)` */
    if (file >= command->end || (!is_process && (file->kind != WORD_PLAIN || file->text[0] == '-')))
        return;

    auto_buffer struct buffer call = {.limit = SCRIPT_BYTES_MAX + CALL_SIZE};
    if (is_process)
        buffer_append_string(&call, "chronos_source $? /dev/null");
    else
        buffer_appendf(&call, "chronos_source $? %.*s", (int)(file->end - file->begin), file->begin);
    if (call.failed != STATUS_OK)
        return;

    struct buffer *out = insert_at(w, command->first->begin);
    buffer_append_string(out, " {");
    write_statement(w, out, NEEDS_SOURCING, call.data);
    if (!is_process) {
        buffer_append_string(insert_at(w, file->begin), "\"$chronos_file\"");
        w->edit->copied = file->end;
    }
    buffer_append_char(insert_at(w, command->end[-1].end), ';');
    write_statement(w, out, 0, context.is_followed && !context.is_tested ? "chronos_resume 0" : "chronos_resume $?");
    buffer_append_char(out, '}');
}

/* The script's own trap would replace the one that writes the notice, so it gets that command in front. */
static void share_trap(struct walk *w, const struct script_command *trap)
{
    const struct script_token *action = trap->program + 1 + script_token_is(trap->program + 1, " -- ");
    const bool is_on_exit = script_find_argument(trap, " EXIT exit 0 ") != NULL;
    if (action >= trap->end || action->kind != WORD_PLAIN)
        return;

    const bool removes = strcmp(action->value, "-") == 0 || (action->value[0] == '\0' && !action->is_cut) ||
                         script_token_is(action, " EXIT exit 0 ");
    const bool is_statement = trap->end->kind != WORD_PIPE && !script_token_is(trap->end, " && || & ");
    if (removes && is_on_exit && is_statement) {
        buffer_append_char(insert_at(w, trap->end[-1].end), ';');
        strict_write_call(w->plan, " trap \"$chronos_on_exit\" EXIT", w->edit->out);
    }
    if (removes || action->value[0] == '-')
        return;

    if (is_on_exit) {
        buffer_append_string(insert_at(w, action->begin), "\"$chronos_on_exit; \"");
    } else if (script_find_argument(trap, " ERR ") != NULL) {
        buffer_append_char(insert_at(w, action->begin), '\'');
        strict_write_call(w->plan, "chronos_err $?", w->edit->out);
        buffer_append_string(w->edit->out, "; '");
    }
}

static void walk_simple(struct walk *w, const struct script_command *command, struct context context)
{
    const struct script_token *word = script_first_word(command);
    const bool is_array = command->first->is_assignment && *command->first->end == '(';
    if (word == NULL || is_array) { /* An assignment has the exit code of its substitution. */
        walk_expansions_before(w, command->first->begin, NULL);
        walk_expansions_before(w, command->end[-1].end, &context);
        return;
    }

    const bool ends_pipe = command->end->kind != WORD_PIPE;
    const bool may_find_nothing = statement_is_filter(command, ends_pipe) && !(ends_pipe && context.is_tested);
    if (may_find_nothing && !script_token_is(word, " time exec ")) {
        w->plan->needs |= NEEDS_FILTERS;
        buffer_append_string(insert_at(w, word->begin), ends_pipe ? " chronos_last " : " chronos_filter ");
    } else if (script_token_is(word, " . source ")) {
        relax_source(w, command, word + 1, context);
    } else if (script_token_is(word, " trap ") && !context.is_silent) {
        share_trap(w, command);
    } else if (script_token_is(word, " return ") && ends_pipe && (w->plan->needs & NEEDS_RELAXED_CALLS) != 0) {
        buffer_append_string(insert_at(w, command->end[-1].end), " && :"); /* BusyBox would stop at `return 1`. */
    }
}

/* --- compound commands --- */

/* Whether the script may give its functions to another shell, which lacks the helpers. */
static bool passes_functions_on(const struct script *script)
{
    static const char *const signs[] = {"export -f", "declare -f", "declare -xf", "typeset -f"};
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
        if (strstr(script->text, signs[i]) != NULL)
            return true;
    return false;
}

static void walk_command(struct walk *w, const struct script_token *first, struct context context);

/* Whether the statement at `next` only passes its predecessor's result on, as `exit $?` does. */
static bool passes_result_on(const struct script_token *next)
{
    return script_token_is(next, " exit return ") &&
           (next->after == next + 1 || script_token_is(next + 1, " $? \"$?\" ${?} "));
}

/* Whether the successor of some call of this function reads $?. */
static bool has_handled_call(const struct script *script, const struct script_token *name)
{
    SCRIPT_EACH_COMMAND(command, script) {
        const struct script_token *word = script_first_word(command);
        if (word == NULL || strcmp(word->text, name->text) != 0)
            continue;

        const struct script_token *next = script_skip_newlines(command->end + script_token_is(command->end, " ; "));
        if (next > command->end && next->after != NULL && !passes_result_on(next) &&
            (statement_reads(script, script, next) & READS_STATUS) != 0)
            return true;
    }
    return false;
}

/* A caller that reads $? handles only the result of the function, so the function turns `set -e` on until it returns.
 * The code for that would hide what a function reads about the command before its call. */
static void keep_function_strict(struct walk *w, const struct script_token *body)
{
    const bool may_be_handled = strstr(w->outermost->text, "$?") != NULL || strstr(w->outermost->text, "${?") != NULL;
    if (!may_be_handled || !script_token_is(body, " { ( ") || statement_reads(w->outermost, w->script, body) != 0)
        return;
    write_statement(w, insert_at(w, body->end), NEEDS_RELAXED_CALLS,
                    "chronos_is_relaxed && local - chronos_saved=\":$chronos_saved\" 2>&- && set -e");
}

static void walk_function(struct walk *w, const struct script_token *first, const struct script_token *body)
{
    if (passes_functions_on(w->outermost)) {
        (void)script_edit_insert_at(w->edit, body->after[-1].end);
        return;
    }

    const bool is_handled = has_handled_call(w->script, first + script_token_is(first, " function "));
    const struct context context = {
        .is_silent = !w->plan->has_notices, .is_followed = true, .reads = is_handled ? READS_STATUS : 0};
    keep_function_strict(w, body);
    walk_command(w, body, context);
}

static void walk_compound(struct walk *w, const struct script_token *first, struct context context)
{
    if (script_token_is(first, " ( "))
        context = begin_subshell(w, insert_at(w, first->end), context);
    if (script_token_is(first, " for select while until "))
        context.reads = 0; /* Only the last iteration would reach that statement. */

    const struct context condition = {.is_tested = true, .is_silent = true};
    bool is_condition = false;
    for (const struct script_token *token = first; token < first->closing;) {
        if (token > first && token->after != NULL) {
            token = walk_list(w, token, is_condition ? condition : context);
            continue;
        }
        if (token->text[0] != '\n')
            is_condition = script_token_is(token, " if elif while until ");
        token++;
    }
}

/* Whether a redirection of this command moves the standard error of the shell itself. */
static bool redirects_own_errors(const struct walk *w, const struct script_token *first)
{
    bool redirects = script_token_is(first->after, " |& ");
    for (const struct script_token *token = first->command != NULL ? first : first->closing;
         token != NULL && token < first->after; token++)
        redirects |= script_is_redirection(token) && strchr("2&", token->text[0]) != NULL;
    if (!redirects || first->command == NULL || script_token_is(first->after, " |& "))
        return redirects;

    const bool runs_in_shell = script_token_is(first, " exec eval . source ");
    return runs_in_shell || statement_find_called(w->outermost, first->command) != NULL;
}

static void walk_command(struct walk *w, const struct script_token *first, struct context context)
{
    if (redirects_own_errors(w, first))
        w->plan->needs |= NEEDS_OWN_DESCRIPTOR;

    const struct script_token *body = statement_function_body(first);
    if (first->command != NULL)
        walk_simple(w, first->command, context);
    else if (body != NULL)
        walk_function(w, first, body);
    else
        walk_compound(w, first, context);
}

/* --- pipelines --- */

/* The shell runs such a command of a pipe in a subshell. */
static void walk_in_subshell(struct walk *w, const struct script_token *first, struct context context)
{
    const bool has_statements = first->command == NULL || statement_find_called(w->outermost, first->command) != NULL;
    if (!has_statements || script_token_is(first, " ( ")) {
        walk_command(w, first, context);
        return;
    }

    struct buffer *out = insert_at(w, first->begin);
    buffer_append_string(out, " { ");
    walk_command(w, first, begin_subshell(w, out, context));
    buffer_append_string(insert_at(w, first->after[-1].end), "; }");
}

static void walk_before_pipe(struct walk *w, const struct script_token *first, struct context context)
{
    /* In a further subshell, these would find no jobs and no traps. */
    if (script_token_is(first, " jobs trap "))
        return;

    struct buffer *out = insert_at(w, first->begin);
    w->plan->needs |= NEEDS_PIPES;
    buffer_append_string(out, " {"); /* After "(" at this place, bash 5 counts the later lines wrongly. */
    write_call_with_site(w, out, "chronos_pipe", context.is_silent ? NULL : first);
    buffer_append_string(out, "( ");
    walk_in_subshell(w, first, context);
    buffer_append_string(insert_at(w, first->after[-1].end), " ); }");
}

static void walk_pipe(struct walk *w, const struct script_token *first, struct context context)
{
    const struct script_token *last = statement_last_in_pipe(first);
    first = statement_skip_prefixes(first);
    if (first == last) {
        walk_command(w, last, context);
        return;
    }

    const unsigned reads = statement_reads(w->outermost, w->script, first);
    const bool is_observed = (reads & ~READS_STATUS) != 0 || (context.reads & READS_PIPE_STATUS) != 0;
    if (is_observed)
        return;

    context.reads = 0;
    context.is_followed = false;
    for (; first != last; first = script_skip_newlines(first->after + 1))
        walk_before_pipe(w, first, context);
    if (strstr(w->outermost->text, "lastpipe") != NULL) /* It may run in the main shell. */
        walk_command(w, last, context);
    else
        walk_in_subshell(w, last, context);
}

/* Walks the last pipeline of a statement whose successor reads its exit code. */
static void walk_handled_pipeline(struct walk *w, const struct script_token *first, struct context context)
{
    const struct script_token *end = script_pipeline_end(first);
    context.is_tested = true;
    if ((context.reads & READS_PIPE_STATUS) != 0) {
        walk_pipe(w, first, context);
        /* A definition is the only command that leaves $PIPESTATUS as it is. */
        buffer_append_string(insert_at(w, end[-1].end), " && chronos_kept() { :; }");
        return;
    }

    context.is_relaxed = true;
    write_statement(w, insert_at(w, first->begin), NEEDS_RELAXING, "chronos_relax $?");
    walk_pipe(w, first, context);
    buffer_append_string(insert_at(w, end[-1].end), "; ");
    strict_write_call(w->plan, "chronos_resume $?", w->edit->out);
}

/* Whether the pipeline needs to say that it is running. A single one is known from the text. */
static bool needs_site(const struct walk *w, const struct script_token *first, struct context context)
{
    if (context.is_silent || statement_function_body(first) != NULL || is_single_step(w, w->script))
        return false;
    return (statement_reads(w->outermost, w->script, first) & ~READS_STATUS) == 0;
}

static void walk_pipeline(struct walk *w, const struct script_token *first, bool begins_statement,
                          struct context context)
{
    const struct script_token *last = statement_last_in_pipe(first);
    for (const struct script_token *prefix = first; prefix < statement_skip_prefixes(first); prefix++)
        context.is_tested |= script_token_is(prefix, " ! ");

    /* A block passes context.reads on to its last statements, so that the others stay strict. */
    const bool is_block = statement_skip_prefixes(first) == last && last->command == NULL && last->text[0] != '(';
    const bool is_handled = context.reads != 0 && !is_block && !script_token_is(last, " break continue return exit ");
    const bool has_site = needs_site(w, first, context);
    const bool needs_group = !begins_statement && (has_site || is_handled);

    if (needs_group)
        buffer_append_string(insert_at(w, first->begin), " { ");
    if (has_site)
        write_call_with_site(w, insert_at(w, first->begin), "chronos_at", last);
    if (is_handled)
        walk_handled_pipeline(w, first, context);
    else
        walk_pipe(w, first, context);
    if (needs_group)
        buffer_append_string(insert_at(w, last->after[-1].end), "; }");
}

/* --- lists --- */

/* Returns the operator after the pipelines that && and || connect. */
static const struct script_token *find_statement_end(const struct script_token *first)
{
    const struct script_token *end = script_pipeline_end(first);
    while (script_token_is(end, " && || "))
        end = script_pipeline_end(script_skip_newlines(end + 1));
    return end;
}

static void walk_statement(struct walk *w, const struct script_token *first, struct context context)
{
    for (bool is_first = true;; is_first = false) {
        const struct script_token *end = script_pipeline_end(first);
        if (!script_token_is(end, " && || ")) {
            walk_pipeline(w, first, is_first, context);
            return;
        }
        walk_pipeline(w, first, is_first, (struct context){.is_tested = true, .is_silent = context.is_silent});
        first = script_skip_newlines(end + 1);
    }
}

/* Returns the token after the list. */
static const struct script_token *walk_list(struct walk *w, const struct script_token *first, struct context context)
{
    for (first = script_skip_newlines(first); first->after != NULL;) {
        const struct script_token *end = find_statement_end(first);
        const struct script_token *next = script_skip_newlines(end + script_token_is(end, " ; & "));

        struct context of_statement = context;
        if (next->after != NULL) {
            const unsigned reads = passes_result_on(next) ? 0 : statement_reads(w->outermost, w->script, next);
            of_statement.reads = reads & (READS_STATUS | READS_PIPE_STATUS);
            of_statement.is_followed = !passes_result_on(next) || script_token_is(next, " return ");
        }
        if (script_token_is(end, " & "))
            of_statement = (struct context){.is_silent = true};
        walk_statement(w, first, of_statement);
        first = next;
    }
    return first;
}

void strict_rewrite(const struct script *script, const char *begin, struct strict_plan *plan, struct buffer *out)
{
    struct script_edit edit = {.copied = begin, .out = out};
    struct walk w = {.outermost = script, .script = script, .plan = plan, .edit = &edit};
    (void)walk_list(&w, script->tokens, (struct context){.is_silent = !plan->has_notices});
    (void)insert_at(&w, script->text + strlen(script->text));
}
