#include "model/config_warnings.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/secret_reference.h"
#include "lib/options/reference_guard.h"
#include "lib/options/schema.h"
#include "lib/options/secret_text.h"
#include "model/dependencies.h"
#include "model/document.h"
#include "model/read_member.h"
#include "model/questions.h"
#include "state/state.h"

/* --- references to secrets --- */

static void warn_of_unlisted(const char *text, const char *pointer, struct warnings *warnings)
{
    const struct reference_guard *guard = plugin_secret_resolver_jobs.arg;
    char target[PLUGIN_REFERENCE_MAX + 1];
    for (struct secret_piece piece; guard != NULL && (piece = secret_next(&text)).kind != SECRET_END;) {
        if (piece.kind != SECRET_REFERENCE || strcmp(piece.reference, "var") == 0)
            continue;
        (void)snprintf(target, sizeof target, "%.*s", (int)piece.size, piece.text);
        if (reference_guard_lists(guard, target))
            continue;
        warnings_add(warnings, "reference_not_allowed", pointer,
                     "secrets.references of this node does not list ${%s:%.100s}; add it there, or use a file or "
                     "variable that it lists",
                     piece.reference, target);
        return;
    }
}

/* Such as "${secrets.KEY}" and "${var: KEY}". Terraform and Spring expand the first form, and bash the second. */
static bool has_wrong_separator(const char *text)
{
    static const char *const forms[] = {"${secrets.", "${secret.", "${vars.", "${var.", "${env.", "${var: ", "${env: "};
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        const char *at = strstr(text, forms[i]);
        if (at != NULL && (at == text || at[-1] != '$') && isalpha((unsigned char)at[strlen(forms[i])]))
            return true;
    }
    return false;
}

/* Whether the option has plain values, and no script or content. */
static bool has_plain_values(const char *pointer)
{
    static const char *const options[] = {"/config/env", "/config/headers",  "/config/auth",
                                          "/config/url", "/config/password", "/config/oauth"};
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (strncmp(pointer, options[i], strlen(options[i])) == 0)
            return true;
    return false;
}

static bool is_nearly_reference(const char *text, const char *pointer)
{
    return secret_text_has_near_miss(text) || (has_plain_values(pointer) && has_wrong_separator(text));
}

static void warn_of_references(const cJSON *value, const char *pointer, bool is_on_hosts, struct warnings *warnings)
{
    char inner[ERROR_FIELD_SIZE];
    const cJSON *member;
    if (cJSON_IsString(value) && !is_on_hosts)
        warn_of_unlisted(value->valuestring, pointer, warnings);
    if (cJSON_IsString(value) && is_nearly_reference(value->valuestring, pointer))
        warnings_add(
            warnings, "reference_stays_text", pointer,
            "looks like a reference to a secret but is plain text; write ${env:NAME} or ${var:NAME}, with letters, "
            "digits and _, or ${file:/path}");
    if (cJSON_IsString(value) && secret_text_names_other_store(value->valuestring))
        warnings_add(warnings, "reference_stays_text", pointer,
                     "looks like a reference to another store of secrets but is plain text; let that store write a "
                     "file and use ${file:/path}, or use ${env:NAME} or ${var:NAME}");
    cJSON_ArrayForEach(member, value) {
        memcpy(inner, pointer, strlen(pointer) + 1);
        if (member->string != NULL)
            pointer_append(inner, sizeof inner, member->string);
        warn_of_references(member, inner, is_on_hosts, warnings); /* recursion as deep as the parser allows */
    }
}

void config_warn_references(const cJSON *config, bool is_on_hosts, struct warnings *warnings)
{
    const char *statement = json_get_string(config, "statement");
    warn_of_references(config, "/config", is_on_hosts, warnings);
    if (statement != NULL && secret_text_has_variable(statement))
        warnings_add(warnings, "unsafe_reference", "/config/statement",
                     "a variable is inserted as text, so its value can change the statement; for a value, write $1 "
                     "and put ${var:NAME} into parameters");
}

/* --- the URL --- */

void config_warn_url(const cJSON *config, struct warnings *warnings)
{
    const char *url = json_get_string(config, "url");
    if (url == NULL)
        return;
    if (secret_url_has_unclear_password(url))
        warnings_add(warnings, "password_in_url", "/config/url",
                     "the password ends at the first @; put it into \"password\", or write @ as %%40 and / as %%2F");
    if (strncmp(url, "mqtt://", 7) == 0 && json_get(config, "ca_file") != NULL)
        warnings_add(warnings, "no_effect", "/config/ca_file",
                     "has no effect, because mqtt:// sends password and message unencrypted; for TLS, write mqtts://");
}

/* --- the first line of a command --- */

static bool names_interpreter(const char *line)
{
    return strncmp(line, "#!", 2) == 0 && line[2 + strspn(line + 2, " \t")] == '/';
}

void config_warn_interpreter(const cJSON *config, struct warnings *warnings)
{
    const cJSON *command = json_get(config, "command");
    if (!cJSON_IsString(command))
        return;
    const char *at = string_without_mark(command->valuestring);
    if (names_interpreter(at))
        return;
    for (at += strspn(at, " \t\r\n"); *at == '#' && !names_interpreter(at); at += strspn(at, " \t\r\n"))
        at += strcspn(at, "\n");
    if (names_interpreter(at))
        warnings_add(warnings, "no_effect", "/config/command",
                     "\"%.*s\" has no effect, because there is text before it; it must begin the command",
                     (int)strcspn(at, " \t\r\n"), at);
}

/* --- timeouts --- */

static bool is_timeout(const char *name)
{
    const char *end = strstr(name, "timeout");
    return end != NULL && strcmp(end, "timeout") == 0 && (end == name || end[-1] == '_');
}

void config_warn_timeouts(const cJSON *config, int64_t timeout_ms, struct warnings *warnings)
{
    const cJSON *option;
    cJSON_ArrayForEach(option, config) {
        char pointer[64], limit[DURATION_TEXT_SIZE];
        struct error ignored;
        int64_t ms = 0;
        if (!is_timeout(option->string) || !cJSON_IsString(option) ||
            duration_parse(option->valuestring, strlen(option->valuestring), &ms, &ignored) != STATUS_OK ||
            ms <= timeout_ms)
            continue;
        duration_format(timeout_ms, limit);
        (void)snprintf(pointer, sizeof pointer, "/config/%.50s", option->string);
        warnings_add(warnings, "no_effect", pointer, "%s has no effect, because the job's timeout is %s",
                     option->valuestring, limit);
    }
}

/* --- env_file --- */

#define SECRETS_DIRECTORY "/etc/chronos/secrets"

/* False in doubt. The loop must not wait for a server, so this stops at remote mounts and symbolic links. */
static bool is_closed_to_node(const struct sandbox *sandbox, const char *path)
{
    if (sandbox_access(sandbox, path) == SANDBOX_HIDDEN)
        return true;

    char part[COMMAND_WORD_SIZE];
    for (size_t size = 0; path[size] != '\0';) {
        size += 1 + strcspn(path + size + 1, "/");
        (void)snprintf(part, sizeof part, "%.*s", (int)size, path);
        if (size >= sizeof part || !sandbox_is_local(sandbox, part))
            return false;

        struct stat facts;
        if (lstat(part, &facts) != 0)
            return errno == EACCES || sandbox_access(sandbox, path) == SANDBOX_OWN;
        if (S_ISLNK(facts.st_mode))
            return false;
    }
    return access(path, R_OK) != 0;
}

/* Root pastes the commands. The copy has the whole path in its name, so that it replaces no other secret.
 * `job` NULL: `job update` does not apply. */
static void append_env_file_remedy(const char *path, const char *job, struct buffer *out)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-/";
    const bool can_paste = path[strspn(path, plain)] == '\0' && strlen(path) <= 100;
    if (sandbox_is_below(path, SECRETS_DIRECTORY)) {
        buffer_append_string(out, "let the group chronos read it");
        return;
    }
    if (!can_paste) {
        buffer_append_string(out, "use a copy in " SECRETS_DIRECTORY " that the group chronos can read");
        return;
    }

    buffer_append_string(out, "to use a copy, which other jobs can also name, ");
    if (job == NULL)
        buffer_appendf(out, "set env_file to " SECRETS_DIRECTORY "%s, and ", path);
    buffer_appendf(out, "run on each node: sudo install -D -m 0640 -g chronos %s " SECRETS_DIRECTORY "%s", path, path);
    if (job != NULL)
        buffer_appendf(out, " && sudo chronosctl job update %s --env-file " SECRETS_DIRECTORY "%s", job, path);
}

/* `sandbox` and `job` may be NULL. This examines only listed files, because editors may learn nothing about others. */
static void warn_of_env_file(const struct sandbox *sandbox, const char *job, const char *path,
                             struct warnings *warnings)
{
    const struct reference_guard *guard = plugin_secret_resolver_jobs.arg;
    const bool is_known = path[0] == '/' && !secret_text_has_reference(path);
    if (guard == NULL || !is_known)
        return;

    const bool is_listed = reference_guard_lists(guard, path);
    if (sandbox == NULL || strstr(path, "/..") != NULL) {
        if (!is_listed)
            warnings_add(
                warnings, "reference_not_allowed", "/config/env_file",
                "secrets.references of this node does not list %.100s; add it there, or use a file that it lists",
                path);
        return;
    }
    if (is_listed && !is_closed_to_node(sandbox, path))
        return;

    auto_buffer struct buffer text = {.limit = (size_t)12 * COMMAND_WORD_SIZE};
    buffer_appendf(&text, "the node reads this file as its own user in its sandbox, and %s; ",
                   is_listed ? "has no access to it" : "only if secrets.references lists it");
    if (!reference_guard_lists(guard, SECRETS_DIRECTORY "/"))
        buffer_append_string(&text, "add " SECRETS_DIRECTORY " to secrets.references and restart the node; ");
    append_env_file_remedy(path, job, &text);
    if (text.failed == STATUS_OK)
        warnings_add(warnings, is_listed ? "sandbox_blocks" : "reference_not_allowed", "/config/env_file", "%s",
                     text.data);
}

/* --- the sandbox --- */

/* Writes the first user that a parent names. */
static enum status find_user_of_parents(const struct state *state, const struct buffer *depends,
                                        char ret[REMEDY_USER_SIZE], struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(state, &view, err));

    const size_t count = depends->size / DEPENDS_ITEM_SIZE;
    for (size_t i = 0; i < count && i < DEPENDS_INLINE_MAX && ret[0] == '\0'; i++) {
        struct id id;
        struct job_spec parent;
        memcpy(&id, depends->data + i * DEPENDS_ITEM_SIZE, sizeof id);
        TRY(state_get_spec_by_id(&view, &id, &parent, err));
        (void)snprintf(ret, REMEDY_USER_SIZE, "%s", parent.rules.user);
    }
    return STATUS_OK;
}

static const struct sandbox *find_obstacles(const struct job_defaults *defaults, const cJSON *tags, const cJSON *config,
                                            const struct job_document *job, struct obstacles *ret)
{
    const struct runner *runner = defaults->runner;
    if (runner == NULL)
        return NULL;

    /* The links of this version are not stored yet, so the node gets the parents' user as a proposal. */
    struct error ignored; /* the remedy then has another user */
    const bool has_parents = defaults->state != NULL && job->depends.size > 0;
    if (has_parents && find_user_of_parents(defaults->state, &job->depends, ret->remedy.user, &ignored) != STATUS_OK)
        ret->remedy.user[0] = '\0';
    return runner_questions(runner)->find_obstacles(runner, &job->spec, tags, config, ret);
}

void config_warn_sandbox(const struct job_defaults *defaults, const cJSON *tags, const cJSON *config,
                         struct job_document *job)
{
    if (!executor_runs_commands(job->executor)) {
        warn_of_env_file(NULL, NULL, json_get_text(config, "env_file"), &job->warnings);
        return;
    }

    struct obstacles obstacles = {0};
    const struct sandbox *sandbox = find_obstacles(defaults, tags, config, job, &obstacles);

    /* The job of a notifier gets its prefix only after the parsing. */
    char name[sizeof NOTIFIER_PREFIX + JOB_NAME_TEXT_SIZE];
    (void)snprintf(name, sizeof name, "%s%s", defaults->is_notifier ? NOTIFIER_PREFIX : "", job->spec.name);

    /* `job update` cannot change a draft, and the next apply of a file would undo it. */
    const bool is_draft = defaults->is_dry_run || defaults->is_trial || defaults->set != NULL;
    obstacles.remedy.job = is_draft ? NULL : name;
    warn_of_env_file(sandbox, remedy_can_name(obstacles.remedy.job) ? name : NULL, json_get_text(config, "env_file"),
                     &job->warnings);

    /* The remedy removes all obstacles, so only the last warning has it. */
    int last = OBSTACLE_KINDS - 1;
    while (last >= 0 && !obstacles.of[last].is_found)
        last--;

    auto_buffer struct buffer text = {.limit = (size_t)12 * COMMAND_WORD_SIZE};
    for (int kind = 0; kind <= last; kind++) {
        if (!obstacles.of[kind].is_found)
            continue;
        buffer_clear(&text);
        obstacle_describe(sandbox, (enum obstacle_kind)kind, &obstacles, &text);
        if (kind == last)
            remedy_append(&obstacles.remedy, &text);
        const bool may_work = kind == OBSTACLE_ADMINISTRATION || kind == OBSTACLE_ROOT_FILES;
        if (text.failed == STATUS_OK)
            warnings_add(&job->warnings, may_work ? "sandbox_may_block" : "sandbox_blocks", "", "%s", text.data);
    }
}
