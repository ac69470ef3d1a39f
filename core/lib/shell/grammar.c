/* The grammar of a shell script, by recursive descent. A function returns INVALID for a syntax error, which it has
 * stored in the script. Any other error means that the parser gives up. The parser never moves past WORD_END. */
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/status.h"
#include "lib/shell/script.h"

struct parser {
    struct script *script;
    const struct script_token *at;
    uint32_t capacity;
    int depth;
    int conditions, fallbacks, negations; /* that enclose the current command */
    bool has_other_grammar;               /* as after `alias` */
};

static enum status parse_list(struct parser *p);
static enum status parse_command(struct parser *p);

/* --- tokens --- */

static bool take(struct parser *p, const char *list)
{
    const bool is_there = script_token_is(p->at, list);
    p->at += is_there;
    return is_there;
}

static void skip_newlines(struct parser *p)
{
    p->at = script_skip_newlines(p->at);
}

static struct script_token *writable(const struct parser *p, const struct script_token *token)
{
    return &p->script->tokens[token - p->script->tokens];
}

static bool ends_list(const struct script_token *token)
{
    return token->kind == WORD_END || script_token_is(token, " then elif else fi do done esac } ) ;; ;& ;;& ");
}

static enum status fail_missing(struct parser *p, const char *missing)
{
    p->script->error.at = p->at->begin;
    p->script->error.missing = missing;
    return STATUS_INVALID;
}

/* Names only operators and keywords, because another word may be a secret. */
static enum status fail_unexpected(struct parser *p)
{
    if (p->at->kind == WORD_END)
        return fail_missing(p, "COMMAND");
    if (p->at->kind == WORD_PLAIN && !ends_list(p->at))
        return fail_missing(p, ";");

    p->script->error.at = p->at->begin;
    p->script->error.unexpected = p->at->text;
    return STATUS_INVALID;
}

static enum status expect(struct parser *p, const char *word)
{
    if (strcmp(p->at->text, word) != 0)
        return fail_missing(p, word);
    p->at++;
    return STATUS_OK;
}

/* For arithmetic, arrays and patterns, which have grammars of their own. */
static enum status skip_parentheses(struct parser *p)
{
    struct script_token *opening = writable(p, p->at);
    int depth = 0;
    do {
        if (p->at->kind == WORD_END)
            return STATUS_MALFORMED;
        depth += script_token_is(p->at, " ( ") - script_token_is(p->at, " ) ");
        p->at++;
    } while (depth > 0);
    opening->closing = p->at - 1;
    return STATUS_OK;
}

/* --- simple commands --- */

static enum status add_command(struct parser *p, const struct script_token *first)
{
    struct script *script = p->script;
    if (!ARRAY_RESERVE(&script->commands, &p->capacity, script->command_count + 1))
        return STATUS_NO_MEMORY;

    script->commands[script->command_count++] = (struct script_command){.first = first,
                                                                        .end = p->at,
                                                                        .is_condition = p->conditions > 0,
                                                                        .is_fallback = p->fallbacks > 0,
                                                                        .is_negated = p->negations > 0,
                                                                        .is_nested = p->depth > 1};
    return STATUS_OK;
}

/* A word or a redirection. In bash, it can continue with parentheses: list=(a b), <(sort a), !(*.gz). */
static enum status parse_word(struct parser *p)
{
    const struct script_token *word = p->at++;
    const char last = word->end[-1];
    if (*word->end == '(' && strchr("=<>@?*+!", last) != NULL) {
        p->script->needs_bash = true; /* for process substitution, an array or an extended pattern */
        return skip_parentheses(p);
    }

    const char *arrow = word->begin + strspn(word->begin, "0123456789");
    const bool lacks_file = script_is_redirection(word) && arrow + strspn(arrow, "<>& \t") >= word->end;
    if (lacks_file && !script_is_redirection(p->at))
        return fail_missing(p, "FILE");
    return STATUS_OK;
}

static enum status parse_words(struct parser *p)
{
    while (p->at->kind == WORD_PLAIN || script_is_redirection(p->at))
        TRY(parse_word(p));
    return STATUS_OK;
}

static enum status parse_simple(struct parser *p)
{
    const struct script_token *first = p->at;
    TRY(parse_words(p));
    if (p->at == first || script_token_is(p->at, " ( "))
        return fail_unexpected(p);
    return add_command(p, first);
}

/* --- compound commands; each function starts at the first token --- */

static enum status parse_body(struct parser *p)
{
    skip_newlines(p);
    if (ends_list(p->at))
        return fail_missing(p, "COMMAND");
    return parse_list(p);
}

static enum status parse_condition(struct parser *p)
{
    p->conditions++;
    TRY(parse_body(p));
    p->conditions--;
    return STATUS_OK;
}

static enum status parse_if(struct parser *p)
{
    do {
        p->at++;
        TRY(parse_condition(p));
        TRY(expect(p, "then"));
        TRY(parse_body(p));
    } while (script_token_is(p->at, " elif "));

    if (take(p, " else "))
        TRY(parse_body(p));
    return expect(p, "fi");
}

static enum status parse_do(struct parser *p)
{
    TRY(expect(p, "do"));
    TRY(parse_body(p));
    return expect(p, "done");
}

static enum status parse_while(struct parser *p)
{
    p->at++;
    TRY(parse_condition(p));
    return parse_do(p);
}

static enum status parse_for(struct parser *p)
{
    p->at++;
    if (script_token_is(p->at, " ( ")) {
        p->script->needs_bash = true;
        TRY(skip_parentheses(p));
    } else if (p->at->kind == WORD_PLAIN) {
        p->at++;
    }

    skip_newlines(p);
    if (take(p, " in "))
        TRY(parse_words(p));
    (void)take(p, " ; ");
    skip_newlines(p);
    return script_token_is(p->at, " { ") ? parse_command(p) : parse_do(p);
}

static enum status parse_case_item(struct parser *p)
{
    (void)take(p, " ( ");
    do
        TRY(parse_words(p));
    while (take(p, " | "));
    TRY(expect(p, ")"));

    return parse_list(p);
}

static enum status parse_case(struct parser *p)
{
    p->at++;
    if (p->at->kind == WORD_PLAIN)
        p->at++;
    skip_newlines(p);
    TRY(expect(p, "in"));

    do {
        skip_newlines(p);
        if (p->at->kind == WORD_END || script_token_is(p->at, " esac "))
            break;
        TRY(parse_case_item(p));
    } while (take(p, " ;; ;& ;;& "));
    return expect(p, "esac");
}

static enum status parse_group(struct parser *p)
{
    const struct script_token *first = p->at;
    if (strncmp(first->begin, "((", 2) == 0) {
        TRY(skip_parentheses(p));
        return add_command(p, first);
    }

    p->at++;
    TRY(parse_list(p));
    return expect(p, first->text[0] == '(' ? ")" : "}");
}

static enum status parse_test(struct parser *p)
{
    const struct script_token *first = p->at;
    p->script->needs_bash = true;
    while (!take(p, " ]] ")) {
        if (p->at->kind == WORD_END)
            return STATUS_MALFORMED;
        p->at++;
    }
    return add_command(p, first);
}

static bool is_function_name(const struct script_token *token)
{
    if (token->kind != WORD_PLAIN || token->end[-1] == '=')
        return false;
    return script_token_is(token + 1, " ( ") && script_token_is(token + 2, " ) ");
}

static enum status parse_function(struct parser *p)
{
    if (take(p, " function "))
        p->script->needs_bash = true;
    if (p->at->kind != WORD_PLAIN)
        return STATUS_MALFORMED;
    p->at += is_function_name(p->at) ? 3 : 1;
    skip_newlines(p);

    return parse_command(p);
}

struct compound {
    const char *word;
    enum status (*parse)(struct parser *p);
};

static const struct compound *find_compound(const struct script_token *token)
{
    static const struct compound compounds[] = {
        {"if", parse_if},      {"while", parse_while},      {"until", parse_while}, {"for", parse_for},
        {"select", parse_for}, {"case", parse_case},        {"(", parse_group},     {"{", parse_group},
        {"[[", parse_test},    {"function", parse_function}};

    for (size_t i = 0; i < sizeof compounds / sizeof *compounds; i++)
        if (token->text[0] == compounds[i].word[0] && strcmp(token->text, compounds[i].word) == 0)
            return &compounds[i];
    return NULL;
}

static enum status parse_by_first_word(struct parser *p)
{
    struct script_token *first = writable(p, p->at);
    const struct compound *compound = find_compound(first);
    if (compound != NULL) {
        TRY(compound->parse(p));
        first->closing = p->at - 1;
        return STATUS_OK;
    }

    p->has_other_grammar |= script_token_is(first, " alias coproc ");
    if (ends_list(p->at))
        return fail_unexpected(p);
    return is_function_name(p->at) ? parse_function(p) : parse_simple(p);
}

static enum status parse_command(struct parser *p)
{
    if (p->depth == SCRIPT_DEPTH_MAX)
        return STATUS_TOO_LARGE;

    struct script_token *first = writable(p, p->at);
    p->depth++;
    TRY(parse_by_first_word(p));
    p->depth--;

    while (script_is_redirection(p->at))
        TRY(parse_word(p));
    first->after = p->at;
    return STATUS_OK;
}

/* --- lists --- */

/* Before a simple command, `time` counts as a wrapper, because only bash has the keyword. */
static bool take_time_keyword(struct parser *p)
{
    if (strcmp(p->at->text, "time") != 0)
        return false;
    const struct script_token *timed = p->at + 1 + script_token_is(p->at + 1, " -p ");
    if (find_compound(timed) == NULL && !script_token_is(timed, " ! time "))
        return false;
    p->at = timed;
    return true;
}

static enum status parse_pipeline(struct parser *p)
{
    struct script_token *first = writable(p, p->at);
    const int outer = p->negations;
    while (take(p, " ! ") || take_time_keyword(p))
        p->negations += p->at[-1].text[0] == '!';
    if (script_skip_newlines(p->at) != p->at)
        return fail_unexpected(p); /* A line may end after "|", but not after "!". */

    do {
        skip_newlines(p);
        TRY(parse_command(p));
        if (first->after == NULL)
            first->after = p->at;
        if (script_token_is(p->at, " |& "))
            p->script->needs_bash = true;
    } while (take(p, " | |& "));

    p->negations = outer;
    return STATUS_OK;
}

static enum status parse_and_or(struct parser *p, bool *ret_has_fallback)
{
    const int outer = p->fallbacks;
    do {
        skip_newlines(p);
        TRY(parse_pipeline(p));
        p->fallbacks += p->at->kind == WORD_ELSE;
    } while (take(p, " && || "));

    *ret_has_fallback = p->fallbacks > outer;
    p->fallbacks = outer;
    return STATUS_OK;
}

static enum status parse_list(struct parser *p)
{
    struct script *script = p->script;
    skip_newlines(p);
    while (!ends_list(p->at)) {
        const uint32_t count_before = script->command_count;
        const bool is_definition = script_token_is(p->at, " function ") || is_function_name(p->at);
        bool has_fallback = false;
        TRY(parse_and_or(p, &has_fallback));
        if (ends_list(p->at))
            break;

        const bool has_status = !is_definition && !has_fallback && !script_token_is(p->at, " & ");
        if (!take(p, " ; & \n "))
            return fail_unexpected(p);
        skip_newlines(p);
        if (has_status && !ends_list(p->at) && script->command_count > count_before)
            script->commands[script->command_count - 1].is_status_dropped = true;
    }
    return STATUS_OK;
}

void script_parse_tokens(struct script *script)
{
    struct parser p = {.script = script, .at = script->tokens};
    enum status status = parse_list(&p);
    if (status == STATUS_OK && p.at->kind != WORD_END)
        status = fail_unexpected(&p);

    script->is_complete = status == STATUS_OK && !script->is_cut;
    if (p.has_other_grammar)
        script->state = SCRIPT_UNREAD;
    else if (status == STATUS_OK)
        script->state = SCRIPT_VALID;
    else if (status == STATUS_INVALID)
        script->state = SCRIPT_INVALID;
}
