/* Checks for variables that nothing expands, or that mean something else in a job. */
#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/options/secret_name.h"
#include "lib/options/secret_text.h"
#include "lib/shell/command_uses.h"
#include "model/mistakes/checks.h"

enum { VARIABLE_SIZE = 64 };

/* Copies the name of $NAME or ${NAME}. False for other forms, and for names with small letters, which the environment
 * rarely has. */
static bool read_variable(const char *dollar, char out[VARIABLE_SIZE])
{
    const bool has_braces = dollar[1] == '{';
    const char *name = dollar + 1 + has_braces;
    const size_t size = script_name_size(name);
    if (size < 2 || size >= VARIABLE_SIZE || !isupper((unsigned char)name[0]))
        return false;
    if (has_braces && name[size] != '}')
        return false;

    memcpy(out, name, size);
    out[size] = '\0';
    return strpbrk(out, "abcdefghijklmnopqrstuvwxyz") == NULL;
}

/* --- in the script --- */

static bool is_always_set(const char *name)
{
    static const char always[] =
        " PATH HOME USER LOGNAME SHELL LANG TRACEPARENT PWD OLDPWD PPID IFS OPTARG OPTIND LINENO"
        " PS4 REPLY SHLVL FUNCNAME GROUPS MAPFILE EPOCHREALTIME SRANDOM PYTHONUNBUFFERED ";
    static const char *const prefixes[] = {"CHRONOS_", "BASH", "XDG_"};

    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return command_is_among(name, always);
}

static const char *find_inherited(const struct review *review, const char *name)
{
    return review->job->inherited != NULL ? review->job->inherited(name) : NULL;
}

/* Also through another program, as in dirname "$(readlink -f "$0")". */
static bool is_argument_of_dirname(const char *text, const char *dollar, bool needs_proof)
{
    enum { DISTANCE_MAX = 48 };
    struct script_token before = {.begin = dollar, .end = dollar};
    while (before.begin > text && dollar - before.begin < DISTANCE_MAX && strchr("\n;&|)", before.begin[-1]) == NULL)
        before.begin--;
    if (needs_proof || script_token_has(&before, "basename "))
        return script_token_has(&before, "dirname ");
    return script_token_has(&before, "dirname ") || script_token_has(&before, "readlink ") ||
           script_token_has(&before, "realpath ");
}

/* Whether the line only sets a variable that nothing reads, or builds the script's own path, which does exist. */
static bool may_need_no_directory(const char *text, const char *dollar)
{
    struct script_token line = {.begin = dollar, .end = dollar + strcspn(dollar, "\n")};
    while (line.begin > text && line.begin[-1] != '\n')
        line.begin--;
    if (script_token_has(&line, "basename ") || script_token_has(&line, "${0##"))
        return true;

    const char *name = line.begin + strspn(line.begin, " \t");
    if (strncmp(name, "readonly ", strlen("readonly ")) == 0)
        name += strlen("readonly ");
    const size_t size = script_name_size(name);
    const char *rest = name + size;
    return size > 0 && *rest == '=' && memmem(rest, strlen(rest), name, size) == NULL;
}

bool finds_script_directory(const struct review *review, struct mistake *out)
{
    const struct script *script = &review->shell.script;
    if (review->shell.is_argv) /* argv can set $0 */
        return false;

    const bool has_dirname = strstr(script->text, "dirname ") != NULL;
    for (uint32_t i = 0; i < script->dollar_count; i++) {
        const char *dollar = script->dollars[i];
        const char *name = dollar + 1 + (dollar[1] == '{');
        if (name[0] != '0' && strncmp(name, "BASH_SOURCE", 11) != 0)
            continue;

        const char *after = name + script_name_size(name);
        const bool cuts_file_name = strncmp(after, "%/*", 3) == 0 || strncmp(after, "[0]%/*", 6) == 0;
        if (!cuts_file_name && !(has_dirname && is_argument_of_dirname(script->text, dollar, review->needs_proof)))
            continue;
        if (review->needs_proof && may_need_no_directory(script->text, dollar))
            continue;

        out->at = dollar;
        if (review->shell.is_line)
            mistake_only_explain("write the path of the directory", out);
        buffer_append_string(&out->subject, name[0] == '0' ? "$0" : "BASH_SOURCE");
        return true;
    }
    return false;
}

/* --- in options --- */

/* As in ${NAME:-x} and ${NAME:?}. */
static bool has_operator(const char *dollar)
{
    const size_t size = dollar[1] == '{' ? strspn(dollar + 2, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") : 0;
    return size >= 2 && dollar[2 + size] == ':' && strspn(dollar + 3 + size, "-=?+") > 0;
}

static bool has_backticks(const char *text)
{
    const char *at = strchr(text, '`');
    if (at == NULL || (at > text && strchr(":/=-_", at[-1]) == NULL))
        return false;
    return (islower((unsigned char)at[1]) || at[1] == '/') && strchr(at + 1, '`') != NULL;
}

/* Whether the text has a variable or a command at its beginning or after a separator. */
static bool expects_shell(const char *text)
{
    char name[VARIABLE_SIZE];
    for (const char *at = strchr(text, '$'); at != NULL; at = strchr(at + 1, '$')) {
        if (at > text && strchr(" :/=-_\"", at[-1]) == NULL)
            continue;
        if (read_variable(at, name) || has_operator(at) || (at[1] == '(' && islower((unsigned char)at[2])))
            return true;
    }
    return has_backticks(text);
}

/* Whether the variable belongs to a program that expands variables in its settings, or to a script that starts one. */
static bool may_be_expanded_by_reader(const char *name)
{
    static const char *const prefixes[] = {"ansible_", "npm_config_", "pnpm_", "yarn_", "spring_", "log4j_", "otel_"};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncasecmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return strstr(name, "_OPTS") != NULL;
}

/* Whether "$NAME" can hardly be anything but a variable. $SYS is a topic of MQTT, the linker reads $ORIGIN, and
 * $LATEST is a version in AWS Lambda. */
static bool is_surely_variable(const struct review *review, const char *text, const char *dollar)
{
    char name[VARIABLE_SIZE];
    if (!read_variable(dollar, name))
        return strncmp(dollar, "$(date", 6) == 0 || strncmp(dollar, "$(hostname", 10) == 0 ||
               strncmp(dollar, "$(cat ", 6) == 0;
    if (command_is_among(name, " SYS ORIGIN LIB PLATFORM ANSIBLE_VAULT "))
        return false;
    if (is_always_set(name) || json_get(json_get(review->config, "env"), name) != NULL || dollar[1] == '{')
        return true;

    /* A random password can have a few capitals after a $, but hardly such a word. */
    const char after = dollar[1 + strlen(name)];
    const bool is_word = secret_name(name, strlen(name)) || strchr(name + 2, '_') != NULL;
    const bool is_directory = after == '/' && (dollar == text || dollar[-1] == '/');
    const bool is_credential = dollar - text == strlen("Bearer ") && strncmp(text, "Bearer ", strlen("Bearer ")) == 0;
    return is_directory || is_credential || (is_word && strchr("/:@& ", after) != NULL);
}

/* Whether the value of this variable or header proves that its author has expected a shell. */
static bool surely_expects_shell(const struct review *review, const char *option, const cJSON *value)
{
    const char *text = value->valuestring;
    if ((value->string != NULL && mistake_names_code(value->string)) || strchr(text, '\n') != NULL)
        return false;
    if (mistake_is_stored_option(review, option, value))
        return false;

    /* After a blank, the text is more likely a command, a list of names or a sentence. */
    const char *begin = text + (strncmp(text, "Bearer ", strlen("Bearer ")) == 0 ? strlen("Bearer ") : 0);
    const char *blank = begin + strcspn(begin, " ");
    for (const char *at = strchr(begin, '$'); at != NULL && at < blank; at = strchr(at + 1, '$')) {
        const bool begins_part = at == begin || strchr(":/=-_", at[-1]) != NULL;
        if (begins_part && is_surely_variable(review, text, at))
            return true;
    }
    return false;
}

/* The "$" signs of a value, by what can replace them. */
struct dollar_counts {
    int by_shell, from_outside, unclear;
};

/* Writes the value with `before` and `after` around the name of each variable that the job does not set. */
static struct dollar_counts rewrite_value(const struct review *review, const cJSON *variable, const char *before,
                                          const char *after, struct buffer *out)
{
    const char *at = variable->valuestring;
    struct dollar_counts counts = {.by_shell = *at == '~'};
    if (*at == '~') {
        buffer_append_string(out, "$HOME");
        at++;
    }

    while (*at != '\0' && !out->failed) {
        char name[VARIABLE_SIZE];
        if (*at != '$' || !read_variable(at, name)) {
            const bool is_command = strncmp(at, "$(", 2) == 0;
            counts.by_shell += is_command;
            counts.unclear += !is_command && strchr("$\"'`\\\n", *at) != NULL;
            buffer_append_char(out, *at++);
            continue;
        }

        const bool is_own = strcmp(name, variable->string) == 0;
        if (is_always_set(name) || (!is_own && json_get(json_get(review->config, "env"), name) != NULL)) {
            counts.by_shell++;
            buffer_append_char(out, *at++);
            continue;
        }
        counts.from_outside++;
        buffer_appendf(out, "%s%s%s", before, name, after);
        at += strlen(name) + (at[1] == '{' ? strlen("${}") : 1);
    }
    return counts;
}

/* NULL: it is not known, or may be a secret. */
static const char *find_public_value(const struct review *review, const cJSON *variable, const char *name)
{
    const cJSON *in_crontab = json_get(json_get(review->config, "env"), name);
    if (in_crontab != NULL && in_crontab != variable)
        return secret_name(name, strlen(name)) ? NULL : cJSON_GetStringValue(in_crontab);
    return command_is_among(name, " HOME PATH USER LOGNAME ") ? find_inherited(review, name) : NULL;
}

/* False: a part of the value is not known. */
static bool write_full_value(const struct review *review, const cJSON *variable, struct buffer *out)
{
    for (const char *at = variable->valuestring; *at != '\0' && !out->failed;) {
        char name[VARIABLE_SIZE] = "HOME";
        if (at == variable->valuestring && strncmp(at, "~/", 2) == 0) {
            at++;
        } else if (*at == '$' && read_variable(at, name)) {
            at += strlen(name) + (at[1] == '{' ? strlen("${}") : 1);
        } else {
            buffer_append_char(out, *at++);
            continue;
        }

        const char *value = find_public_value(review, variable, name);
        if (value == NULL || value[0] == '\0')
            return false;
        buffer_append_string(out, value);
    }
    return out->failed == STATUS_OK && strpbrk(out->data, "$`~'") == NULL;
}

/* All later lines of a crontab share the variable, so it cannot move into one command. */
static void advise_line(const struct review *review, const cJSON *variable, struct mistake *out)
{
    out->remedy = "replace the line that sets it with";
    buffer_appendf(&out->fix, "%s=", variable->string);
    const bool is_known = write_full_value(review, variable, &out->fix);
    const bool is_offered = is_known && mistakes_fits_log(out->fix.data) && mistake_may_show(out->fix.data);
    if (!is_offered)
        mistake_only_explain("write the full value in the line that sets it", out);
}

/* With each correction, an unset variable fails the run, because an empty one would turn $DIR/tmp into /tmp. */
static void advise_value(const struct review *review, const cJSON *variable, struct mistake *out)
{
    buffer_appendf(&out->fix, "export %s=\"", variable->string);
    const struct dollar_counts counts = rewrite_value(review, variable, "${", ":?}", &out->fix);
    buffer_append_string(&out->fix, "\";");
    bool is_safe = review->shell.script.state == SCRIPT_VALID;

    /* The shell of a job does not inherit the variables of the node. */
    if (counts.from_outside > 0) {
        const bool is_on_hosts = json_get_given(json_get(review->job->input, "placement"), "hosts") != NULL;
        buffer_clear(&out->fix);
        buffer_appendf(&out->fix, "env: {%s: \"", variable->string);
        (void)rewrite_value(review, variable, is_on_hosts ? "${var:" : "${env:", "}", &out->fix);
        buffer_append_string(&out->fix, "\"}");
        out->remedy = is_on_hosts ? "store the value in a variable of Chronos, and write"
                                  : "to read the environment of the node, write";
        is_safe = counts.by_shell == 0;
    }

    const bool is_whole = counts.unclear == 0 && out->fix.failed == STATUS_OK;
    const bool is_offered =
        is_safe && is_whole && mistake_may_show(variable->valuestring) && mistake_may_show(out->fix.data);
    if (!is_offered)
        mistake_only_explain("write the full value", out);
}

bool finds_env_not_expanded(const struct review *review, struct mistake *out)
{
    const cJSON *variable;
    cJSON_ArrayForEach(variable, json_get(review->config, "env")) {
        const char *value = cJSON_GetStringValue(variable);
        if (value == NULL || !(expects_shell(value) || strncmp(value, "~/", 2) == 0))
            continue;
        if (command_is_among(variable->string,
                             " BASH_ENV ENV PS1 PS4 GIT_SSH_COMMAND ")) /* a shell expands these later */
            continue;
        if (review->needs_proof && may_be_expanded_by_reader(variable->string))
            continue;
        if (review->needs_proof && (mistake_evaluates_values(review) || !surely_expects_shell(review, "env", variable)))
            continue;

        const bool is_secret =
            secret_name(variable->string, strlen(variable->string)) || secret_text_has_credentials(value);
        if (is_secret && review->job->is_blind)
            continue;

        buffer_appendf(&out->subject, "the value of %s", variable->string);
        if (is_secret && review->shell.is_line) {
            mistake_only_explain("remove that line, and set the variable in the environment of Chronos", out);
        } else if (is_secret) {
            out->remedy = "store the secret in a variable, and write";
            buffer_append_string(&out->fix, "${var:NAME}");
        } else if (review->shell.is_line) {
            advise_line(review, variable, out);
        } else {
            advise_value(review, variable, out);
        }
        return true;
    }
    return false;
}

bool finds_env_reference_on_hosts(const struct review *review, struct mistake *out)
{
    if (json_get_given(json_get(review->job->input, "placement"), "hosts") == NULL)
        return false;

    const cJSON *variable;
    cJSON_ArrayForEach(variable, json_get(review->config, "env")) {
        const char *value = cJSON_GetStringValue(variable);
        if (value == NULL || strncmp(value, "${env:", 6) != 0 || !secret_value_is_open(value, strlen(value)))
            continue;

        buffer_appendf(&out->subject, "the value of %s", variable->string);
        return true;
    }
    return false;
}

static bool is_value_for_shell(const struct review *review, const cJSON *option, const cJSON *value)
{
    if (!cJSON_IsString(value) || !expects_shell(value->valuestring))
        return false;
    return !review->needs_proof || surely_expects_shell(review, option->string, value);
}

/* Returns the text, or NULL. */
static const char *find_value_for_shell(const struct review *review, const cJSON *option)
{
    const cJSON *value;
    cJSON_ArrayForEach(value, option)
        if (is_value_for_shell(review, option, value))
            return value->valuestring;
    return is_value_for_shell(review, option, option) ? option->valuestring : NULL;
}

/* A body can have a script or a template for its receiver, so this is never proof, and needs a variable that begins a
 * value. Returns the text from there on, or NULL. */
static const char *find_variable_in_body(const struct review *review)
{
    const char *body = json_get_text(review->config, "body");
    if (review->needs_proof)
        return NULL;

    char name[VARIABLE_SIZE];
    for (const char *at = strchr(body, '$'); at != NULL; at = strchr(at + 1, '$')) {
        const bool begins_value = at == body || strchr("\"=", at[-1]) != NULL;
        if (begins_value && read_variable(at, name) && (at[1] == '{' || secret_name(name, strlen(name))))
            return at;
    }
    return mistake_find_run_value(body);
}

bool finds_webhook_not_expanded(const struct review *review, struct mistake *out)
{
    static const char *const options[] = {"url", "headers", "auth", "oauth", "body"};
    if (review->job->is_blind)
        return false;

    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        const char *text = strcmp(options[i], "body") == 0
                               ? find_variable_in_body(review)
                               : find_value_for_shell(review, json_get(review->config, options[i]));
        if (text == NULL)
            continue;

        const char *run_value = mistake_find_run_value(text);
        if (run_value != NULL && strstr(options[i], "auth") == NULL)
            out->general_fix = mistake_placeholder_for(run_value);
        (void)snprintf(out->field, sizeof out->field, "/config/%s", options[i]);
        buffer_appendf(&out->subject, "$NAME or $(...) in %s", options[i]);
        return true;
    }
    return false;
}
