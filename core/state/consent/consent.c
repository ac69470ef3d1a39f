/* Reads the users of nodes and jobs, and encodes the two commands. */
#include "state/consent/consent.h"

#include <stdio.h>
#include <string.h>

#include <consent_names.h>

#include "lib/base/jobs/user_option.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"
#include "state/state_internal.h"
#include "state/tables.h"
#include "state/trials/names.h"

/* --- the users of a node --- */

void node_users_add(char users[NODE_USERS_SIZE], enum user_sign sign, const char *name)
{
    const bool is_name = strlen(name) < JOB_USER_SIZE && strchr(name, ' ') == NULL;
    if (!is_name || node_users_have(users, USERS_INCOMPLETE, ""))
        return;

    const size_t used = strlen(users);
    if (used + strlen(name) + sizeof "+ * " > NODE_USERS_SIZE) {
        sign = USERS_INCOMPLETE;
        name = "";
    }
    (void)snprintf(users + used, NODE_USERS_SIZE - used, "%c%s ", (char)sign, name);
}

bool node_users_have(const char *users, enum user_sign sign, const char *name)
{
    char entry[JOB_USER_SIZE + 2];
    (void)snprintf(entry, sizeof entry, "%c%s", (char)sign, name);
    return node_names_have(users, entry);
}

bool node_users_have_consent(const char *users)
{
    static const char named[] = {' ', USER_NAMED, '\0'};
    return strstr(users, named) != NULL || node_users_have(users, USERS_INCOMPLETE, "");
}

/* "": the node has not announced its default. */
static void choose_user(const char *users, const struct job_account *account, char ret[JOB_USER_SIZE])
{
    (void)snprintf(ret, JOB_USER_SIZE, "%s", account->own[0] != '\0' ? account->own : account->of_team);
    if (ret[0] == '\0' && users[0] == USER_DEFAULT)
        (void)snprintf(ret, JOB_USER_SIZE, "%.*s", (int)strcspn(users + 1, " "), users + 1);
}

bool node_lets_out(const char *users, const struct job_account *account)
{
    char user[JOB_USER_SIZE];
    choose_user(users, account, user);
    const enum user_sign sign = account->own[0] != '\0' ? USER_NAMED : USER_INHERITED;
    return node_users_have(users, sign, user) || node_users_have(users, USERS_INCOMPLETE, "");
}

bool node_lacks_consent(const char *users, const struct job_account *account)
{
    if (account->must_leave_sandbox)
        return !node_lets_out(users, account);

    const char *user = account->own[0] != '\0' ? account->own : account->of_team;
    if (user[0] == '\0' || node_users_have(users, USER_IN_SANDBOX, user))
        return false;
    return !node_lets_out(users, account);
}

const char *node_machine(const struct node_row *node)
{
    return node->host_name[0] != '\0' ? node->host_name : node->name;
}

void consent_describe_return(const char *job, struct buffer *out)
{
    buffer_appendf(
        out, "; the job has run outside the sandbox; to let it run inside instead: chronosctl job allow-sandbox %.*s",
        (int)job_name_plain_size(job), job);
}

/* The same words as the shell executor's refusal. Root will paste the command, so it has only a plain name. */
static void append_remedy(const char *users, const char *user, bool is_inherited, const char *machine,
                          struct buffer *out)
{
    char jobs_user[JOB_USER_SIZE] = "";
    const char *entry = strstr(users, (const char[]){' ', USER_IN_SANDBOX, '\0'});
    if (entry != NULL)
        (void)snprintf(jobs_user, sizeof jobs_user, "%.*s", (int)strcspn(entry + 2, " "), entry + 2);

    const bool needs_flag = is_inherited && !consent_is_for_jobs_user(user, jobs_user);
    const bool is_plain = consent_name_is_plain(user);
    buffer_appendf(out, "user: \"%.40s\" is not allowed on %.*s; run there: sudo chronos-setup allow-user %s%s", user,
                   (int)strcspn(machine, "."), machine, needs_flag ? "--inherited " : "", is_plain ? user : "USER");
}

void consent_describe_lack(const char *users, const char *machine, const struct job_account *account,
                           struct buffer *out)
{
    char user[JOB_USER_SIZE];
    choose_user(users, account, user);

    if (users[0] == '\0')
        buffer_appendf(out, "the node on %s is no installed service, so it runs no command as under cron", machine);
    else if (node_users_have(users, USERS_UNREADABLE, ""))
        buffer_appendf(out, "the list of allowed users on %s is unreadable or unsafe; see the node's log", machine);
    else if (account->own[0] == '\0' && strcmp(user, "root") == 0)
        buffer_append_string(out, "user: no job inherits root outside the sandbox; an administrator must set its user");
    else
        append_remedy(users, user, account->own[0] == '\0', machine, out);
}

enum status state_find_account_consent(struct state_view *view, const struct job_account *account, bool *ret,
                                       struct error *err)
{
    struct node_row node;
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    *ret = false;
    while (rows_next(&rows, &node))
        *ret |= node_lets_out(node.users, account);
    return rows_end(&rows, STATUS_OK);
}

enum status state_find_consent(struct state_view *view, const char *user, bool *ret, struct error *err)
{
    const struct job_account account = {.own = user, .of_team = ""};
    *ret = false;
    return user[0] != '\0' ? state_find_account_consent(view, &account, ret, err) : STATUS_OK;
}

enum status state_find_any_consent(struct state_view *view, bool *ret, struct error *err)
{
    struct node_row node;
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    *ret = false;
    while (rows_next(&rows, &node))
        *ret |= node_users_have_consent(node.users);
    return rows_end(&rows, STATUS_OK);
}

/* --- jobs --- */

bool job_is_command_on_nodes(const struct job_spec *spec)
{
    const bool is_elsewhere = spec->rules.hosts.size > 0 || spec->rules.watched != 0;
    const bool is_command = strcmp(spec->executor, "shell") == 0 || spec->rules.program != 0;
    return is_command && !is_elsewhere;
}

bool job_must_leave_sandbox(const struct job_spec *spec, const char *node)
{
    const bool has_stayed = spec->placement == PLACEMENT_ALL && texts_have(spec->rules.sandboxed_on, node);
    return spec->rules.has_left_sandbox != 0 && !has_stayed;
}

void config_read_user(const char *executor, struct bytes config, char ret[JOB_USER_SIZE])
{
    memset(ret, 0, JOB_USER_SIZE);
    const struct bytes value = config.size > 0 ? document_member(config, user_option_of(executor)) : config;
    const char *text = value.data;
    if (value.size < 2 || text[0] != '"')
        return;

    for (size_t at = 1, size = 0; at < value.size - 1 && size < JOB_USER_SIZE - 1; at++) {
        if (text[at] == '\\') /* as in DOMAIN\user */
            at++;
        ret[size++] = text[at];
    }
}

enum status consent_follow_edit(struct state_view *view, const struct job_spec *before, struct bytes document,
                                struct job_spec *after, struct error *err)
{
    static const char key[] = "\"user\"";
    struct job_rules *rules = &after->rules;
    const bool may_have_user = document.size > 0 && memmem(document.data, document.size, key, strlen(key)) != NULL;
    if ((may_have_user || rules->program != 0) && job_is_command_on_nodes(after))
        config_read_user(after->executor, document_member(document, "config"), rules->user);
    if (before == NULL)
        return STATUS_OK;

    /* Only an administrator changes the user. Choosing a user without a consent is the agreement to the sandbox. */
    bool stays_outside = true;
    if (strcmp(before->rules.user, rules->user) == 0)
        rules->had_consent = before->rules.had_consent;
    else
        TRY(state_find_consent(view, rules->user, &stays_outside, err));

    if (stays_outside) {
        rules->has_left_sandbox = before->rules.has_left_sandbox;
        if (after->placement == PLACEMENT_ALL)
            rules->sandboxed_on = before->rules.sandboxed_on;
    }
    return STATUS_OK;
}

/* --- commands --- */

void sandbox_leave_encode(const char *node, struct bytes jobs, struct buffer *out)
{
    put_tagged_header(out, COMMAND_SANDBOX_LEAVE);
    put_string(out, node);
    put_blob(out, jobs.data, jobs.size);
    fields_end(out, fields_begin(out));
}

void sandbox_allow_encode(const struct id *job, struct buffer *out)
{
    put_tagged_header(out, COMMAND_SANDBOX_ALLOW);
    put_id(out, job);
    fields_end(out, fields_begin(out));
}
