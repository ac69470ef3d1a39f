/* host update, drain and delete. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/terminal.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"
#include "state/hosts/old_agent.h"

/* `host "web-1"`, or "20 hosts (web-[01-20])" */
static void append_subject(const cJSON *names, struct buffer *out)
{
    const int count = cJSON_GetArraySize(names);
    struct buffer folded;
    buffer_init(&folded, OUT_BYTES_MAX);
    name_ranges_fold(names, &folded);
    if (count == 1)
        buffer_append_string(out, "host \"");
    else
        buffer_appendf(out, "%d hosts (", count);
    text_append_safe(out, folded.data, folded.size, TEXT_ONE_LINE);
    buffer_append_char(out, count == 1 ? '"' : ')');
    buffer_deinit(&folded);
}

static int show_changed(struct invocation *invocation, const cJSON *names, const cJSON *answer, const char *what)
{
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, answer);
    if (invocation->format == FORMAT_NAME) {
        host_append_names(invocation, names, NULL);
    } else if (names->child != NULL) {
        append_subject(names, &invocation->out);
        buffer_appendf(&invocation->out, " %s\n", what);
    }
    return EXIT_CODE_OK;
}

/* Patches each host, or with `patch` NULL removes it. Stops at the first error, and reports the hosts before it. */
static int change_each(struct invocation *invocation, cJSON *names, const cJSON *patch, const char *what)
{
    cJSON *answer = cJSON_CreateObject(), *hosts = cJSON_AddArrayToObject(answer, "hosts"), *name = names->child;
    int code = hosts != NULL ? EXIT_CODE_OK : complain_no_memory();
    while (name != NULL && code == EXIT_CODE_OK) {
        cJSON *host = NULL;
        code =
            host_call(invocation, patch != NULL ? "PATCH" : "DELETE", "hosts", name->valuestring, NULL, patch, &host);
        if (code != EXIT_CODE_OK)
            break;
        show_warnings(name->valuestring, json_get(host, "warnings"));
        if (patch == NULL) {
            cJSON_Delete(host);
            host = cJSON_CreateObject();
            (void)cJSON_AddStringToObject(host, "name", name->valuestring);
        }
        (void)cJSON_AddItemToArray(hosts, host); /* cJSON accepts NULL; without memory, less is shown */
        name = name->next;
    }
    for (cJSON *next; name != NULL; name = next) {
        next = name->next;
        cJSON_Delete(cJSON_DetachItemViaPointer(names, name));
    }
    const int shown = show_changed(invocation, names, answer, what);
    cJSON_Delete(answer);
    return code != EXIT_CODE_OK ? code : shown;
}

/* --- edit --- */

static int fill_edit(const struct arguments *arguments, cJSON *patch)
{
    const char *key, *scope = arguments_text(arguments, "scope");
    struct error err;
    size_t cursor = 0;
    if (job_flags_tags(arguments, patch, &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    while ((key = arguments_next(arguments, "remove-tag", &cursor)) != NULL) {
        cJSON *tags = json_get(patch, "tags");
        if (strchr(key, '=') != NULL)
            return complain_usage("--remove-tag %s: write only the key", key);
        if (json_get(tags, key) != NULL)
            return complain_usage("the tag \"%s\" is given twice", key);
        if (cJSON_AddNullToObject(tags != NULL ? tags : cJSON_AddObjectToObject(patch, "tags"), key) == NULL)
            return complain_no_memory();
    }
    if (scope != NULL && scope[0] == '\0')
        return cJSON_AddNullToObject(patch, "for") != NULL ? EXIT_CODE_OK : complain_no_memory();
    if (job_flags_pairs(arguments, "scope", patch, "for", &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    return patch->child != NULL ? EXIT_CODE_OK : complain_usage("host update needs --tag, --remove-tag or --scope");
}

/* Adds the host's name to the member of `groups` that is named as its scope. */
static void group_by_scope(const cJSON *host, cJSON *groups)
{
    struct buffer scope;
    buffer_init(&scope, OUT_BYTES_MAX);
    append_tags(json_get(host, "for"), &scope);
    if (scope.size > 0) {
        cJSON *names = json_get(groups, scope.data);
        cJSON *name = cJSON_CreateString(json_get_string(host, "name"));
        if (!cJSON_AddItemToArray(names != NULL ? names : cJSON_AddArrayToObject(groups, scope.data), name))
            cJSON_Delete(name); /* without memory, less is shown */
    }
    buffer_deinit(&scope);
}

/* --scope replaces, while --tag adds; so a team can lose its hosts by mistake. */
static void tell_replaced(struct row_list *before, const cJSON *scope)
{
    cJSON *groups = cJSON_CreateObject();
    const cJSON *host, *names;
    struct buffer subject;
    ROW_LIST_EACH(host, before)
        if (!cJSON_Compare(json_get(host, "for"), scope, true))
            group_by_scope(host, groups);
    buffer_init(&subject, OUT_BYTES_MAX);
    cJSON_ArrayForEach(names, groups) {
        buffer_clear(&subject);
        append_subject(names, &subject);
        complain(NULL, "--scope replaced %s on %s", names->string, subject.size > 0 ? subject.data : "hosts");
    }
    buffer_deinit(&subject);
    cJSON_Delete(groups);
}

static int run_host_update(struct invocation *invocation)
{
    cJSON *patch = cJSON_CreateObject(), *names = NULL;
    auto_row_list struct row_list before = {.member = "hosts"};
    int code = patch != NULL ? fill_edit(&invocation->arguments, patch) : complain_no_memory();
    if (code == EXIT_CODE_OK)
        code = host_select(invocation, false, &names, NULL);
    if (code == EXIT_CODE_OK && arguments_has(&invocation->arguments, "scope"))
        code = host_list(invocation, false, 0, &before);
    if (code == EXIT_CODE_OK)
        code = change_each(invocation, names, patch, "updated");
    if (code == EXIT_CODE_OK)
        tell_replaced(&before, json_get(patch, "for"));
    cJSON_Delete(names);
    cJSON_Delete(patch);
    return code;
}

/* --- drain --- */

static int wait_until_idle(struct invocation *invocation, const char *name)
{
    for (int64_t pause_ms = 0;; pause_ms = poll_pause(pause_ms)) {
        cJSON *host = NULL;
        const int code = host_call(invocation, "GET", "hosts", name, NULL, NULL, &host);
        const int64_t running = json_get_int(host, "running", 0);
        const char *status = json_get_string(host, "status");
        const bool is_lost = status != NULL && strcmp(status, "lost") == 0;
        cJSON_Delete(host);
        if (is_lost && running > 0) {
            complain(NULL, "%s is lost, and its commands may still run; see chronosctl host runs %s", name, name);
            return EXIT_CODE_REFUSED;
        }
        if (code != EXIT_CODE_OK || running == 0)
            return code;
        if (pause_ms == 0)
            complain(NULL, "waiting for %" PRId64 " %s on %s; chronosctl host runs %s shows %s", running,
                     running == 1 ? "run" : "runs", name, name, running == 1 ? "it" : "them");
    }
}

static int run_host_drain(struct invocation *invocation)
{
    const bool is_undone = arguments_switch(&invocation->arguments, "undo", false);
    const bool waits = arguments_switch(&invocation->arguments, "wait", false);
    if (is_undone && waits)
        return complain_usage("--undo and --wait exclude each other");
    cJSON *patch = cJSON_CreateObject(), *names = NULL;
    int code = cJSON_AddBoolToObject(patch, "draining", !is_undone) != NULL
                   ? host_select(invocation, true, &names, NULL)
                   : complain_no_memory();
    if (code == EXIT_CODE_OK)
        code = change_each(invocation, names, patch,
                           is_undone ? "will get new runs again" : "will get no new runs until host drain --undo");
    if (code == EXIT_CODE_OK)
        code = invocation_print(invocation);
    for (const cJSON *name = waits && names != NULL ? names->child : NULL; name != NULL && code == EXIT_CODE_OK;
         name = name->next)
        code = wait_until_idle(invocation, name->valuestring);
    cJSON_Delete(names);
    cJSON_Delete(patch);
    return code;
}

/* --- remove --- */

static int confirm_removal(const cJSON *names)
{
    struct buffer subject;
    int code = EXIT_CODE_OK;
    buffer_init(&subject, OUT_BYTES_MAX);
    append_subject(names, &subject);
    if (subject.failed != STATUS_OK) {
        code = complain_no_memory();
    } else if (isatty(STDIN_FILENO) != 1) {
        code = complain_usage("nothing was changed: without a terminal to ask on, --yes removes %s", subject.data);
    } else if (!prompt_confirm("Remove %s? Each needs a new token to join again.", subject.data)) {
        complain(NULL, "nothing was changed");
        code = EXIT_CODE_REFUSED;
    }
    buffer_deinit(&subject);
    return code;
}

static int warn_of_lines(struct invocation *invocation, const char *name)
{
    char query[512], warning[LINES_WARNING_SIZE];
    cJSON *answer = NULL;
    const cJSON *copy;
    int count = 0;
    (void)snprintf(query, sizeof query, "?host=%.400s&limit=%d", name, HOST_COPIES_MAX); /* a name needs no escapes */
    const int code = host_call(invocation, "GET", "host-jobs", NULL, query, NULL, &answer);
    cJSON_ArrayForEach(copy, json_get(answer, "copies"))
        count += json_has_true(copy, "adopted");
    cJSON_Delete(answer);
    agent_warn_of_lines(count, warning);
    if (count > 0)
        warn_user(name, "%s", warning);
    return code;
}

static int warn_of_open_runs(struct invocation *invocation, const char *name, bool *is_busy)
{
    cJSON *host = NULL;
    int code = host_call(invocation, "GET", "hosts", name, NULL, NULL, &host);
    const int64_t running = json_get_int(host, "running", 0);
    const bool has_copies = json_get_int(host, "autonomous_jobs", 0) > 0;
    if (has_copies && json_get_string(host, "node_id") == NULL)
        warn_user(name, "the host goes on running its autonomous jobs until its agent calls a node");
    if (running > 0)
        warn_user(name,
                  "%" PRId64 " open %s will get no result, and a command may go on; host drain --wait waits for runs",
                  running, running == 1 ? "run" : "runs");
    *is_busy = *is_busy || running > 0;
    if (has_copies)
        code = warn_of_lines(invocation, name);
    cJSON_Delete(host);
    return code;
}

static int run_host_delete(struct invocation *invocation)
{
    cJSON *names = NULL;
    bool is_exact = false, is_busy = false;
    int code = host_select(invocation, true, &names, &is_exact);
    for (const cJSON *name = names != NULL ? names->child : NULL; name != NULL && code == EXIT_CODE_OK;
         name = name->next)
        code = warn_of_open_runs(invocation, name->valuestring, &is_busy);
    const bool asks = !is_exact || (is_busy && isatty(STDIN_FILENO) == 1);
    if (code == EXIT_CODE_OK && asks && !arguments_switch(&invocation->arguments, "yes", false))
        code = confirm_removal(names);
    if (code == EXIT_CODE_OK)
        code = change_each(invocation, names, NULL, "removed");
    cJSON_Delete(names);
    return code;
}

/* --- flags and help --- */

static const struct flag host_edit_flags[] = {
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "add or change this tag; repeatable"},
    {"remove-tag", 0, FLAG_LIST, "KEY", "remove this tag; repeatable"},
    {"scope", 0, FLAG_LIST, "KEY=VALUE",
     "replace the scope that may use it; repeatable; with '', only administrators may use it"},
    END_OF_FLAGS,
};

const struct command command_host_update = {
    .group = "host",
    .name = "update",
    .operands = "HOSTS...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .flags = host_edit_flags,
    .run = run_host_update,
    .summary = "Change the tags of hosts, or the scope whose jobs may run on them",
    .examples = "chronosctl host update 'web-*' --tag role=web --remove-tag canary --scope team=web\n",
};

static const struct flag host_drain_flags[] = {
    {"undo", 0, FLAG_SWITCH, NULL, "let the hosts get new runs again"},
    {"wait", 0, FLAG_SWITCH, NULL, "wait until their open runs have ended"},
    HOST_FILTER_FLAGS,
    END_OF_FLAGS,
};

const struct command command_host_drain = {
    .group = "host",
    .name = "drain",
    .operands = "HOSTS...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .flags = host_drain_flags,
    .run = run_host_drain,
    .summary = "Stop new runs on hosts, for maintenance",
    .examples = "chronosctl host drain web-7 --wait\n"
                "chronosctl host drain web-7 --undo\n",
    .details = "Running commands continue.\n",
};

static const struct flag host_remove_flags[] = {
    HOST_FILTER_FLAGS,
    {"yes", 'y', FLAG_SWITCH, NULL, "do not ask before removing hosts that a pattern matches, or that have open runs"},
    END_OF_FLAGS,
};

const struct command command_host_delete = {
    .group = "host",
    .name = "delete",
    .operands = "HOSTS...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .flags = host_remove_flags,
    .run = run_host_delete,
    .summary = "Remove hosts from the cluster",
    .examples = "chronosctl host delete web-7\n"
                "chronosctl host delete '*' --status lost\n",
    .details = "The nodes refuse their keys from then on. For a machine that you reinstall, use host replace.\n",
};
