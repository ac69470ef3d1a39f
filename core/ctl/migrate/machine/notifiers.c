/* The notifiers that send the mail of the new jobs. An existing notifier is never changed.
 *
 * If cron can send mail, each user and MAILTO gets a notifier that runs cron's mail program as that user. It can be
 * created only after root has allowed the user. Otherwise each MAILTO gets a notifier for the mail server on port 25.
 *
 * Those notifiers have tags, so they report no node that is down. One further notifier mails such problems to root, for
 * all machines of the cluster. */
#include <stdio.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/migrate/machine/machine.h"
#include "ctl/migrate/machine/sendmail.h"
#include "ctl/migrate/mail.h"
#include "ctl/terminal/card.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/crontab/daemon.h"
#include "state/health/cluster_tag.h"

#define MAIL_TAG "crontab-mail" /* joins jobs to such a notifier: USER@NODE/MAILTO, or USER@NODE/MAILTO/MAILFROM */
/* The description of the notifier for the problems of the cluster. --undo deletes only a notifier that has it. */
#define CLUSTER_MAIL "Mails the problems of nodes and of the cluster. Made by chronos-setup import-cron."

enum { NOTIFIERS_KEPT_FREE = 10 }; /* for the administrator */

struct mailing {
    const struct machine *machine;
    struct invocation *invocation;
    const cJSON *stored; /* the notifiers of the cluster */
    bool creates;
    cJSON *created, *planned;
    bool has_other_nodes;
    bool has_new; /* there is, or would be, a new notifier for port 25 */

    bool has_program;     /* cron can send mail */
    bool is_turned_off;   /* by an option of cronie */
    const char *program;  /* as in struct cron_mail */
    const char *mailfrom; /* in the environment of cronie; or NULL */

    cJSON *seen;   /* the values of MAILTO and of MAIL_TAG that the screen has named */
    cJSON *losses; /* reasons, with the jobs that lose their mail for them */
    int silent_count, unmailed_count;
};

/* Returns the notifier that has this tag as its only one, or NULL. */
static const cJSON *find_by_tag(const cJSON *notifiers, const char *mailto)
{
    const cJSON *notifier;
    cJSON_ArrayForEach(notifier, notifiers) {
        const cJSON *tags = json_get(notifier, "tags");
        if (cJSON_GetArraySize(tags) == 1 && json_has_string(tags, "mailto", mailto))
            return notifier;
    }
    return NULL;
}

static bool is_taken(const struct mailing *mailing, const char *name)
{
    const cJSON *notifier;
    cJSON_ArrayForEach(notifier, mailing->stored)
        if (json_has_string(notifier, "name", name))
            return true;
    cJSON_ArrayForEach(notifier, mailing->planned)
        if (json_has_string(notifier, "name", name))
            return true;
    return list_has(mailing->created, name);
}

static void choose_name(const struct mailing *mailing, char name[MAIL_NAME_SIZE])
{
    const size_t size = strlen(name);
    for (unsigned number = 2; is_taken(mailing, name); number++)
        (void)snprintf(name + size, MAIL_NAME_SIZE - size, "-%u", number);
}

/* Adds the nodes that could not send to the reasons `failures`. Returns how many nodes have sent the mail. */
static int read_test_results(const cJSON *results, cJSON *failures)
{
    int sent = 0;
    const cJSON *run;
    cJSON_ArrayForEach(run, json_get(results, "executions")) {
        const char *error = json_get_text(run, "error");
        if (json_has_string(run, "status", "success"))
            sent++;
        else
            group_add(failures, error[0] != '\0' ? error : json_get_text(run, "status"), "%s",
                      json_get_text(run, "node_id"));
    }

    const cJSON *node;
    cJSON_ArrayForEach(node, json_get(results, "untested_nodes"))
        if (cJSON_IsString(node))
            group_add(failures, "not tested, because the node is down", "%s", node->valuestring);
    return sent;
}

static void test_notifier(struct invocation *invocation, const char *name)
{
    const char *const words[] = {"notifier", "test", name, "--all-nodes", "--output=json", NULL};
    auto_child struct child test = child_run(CHRONOSCTL, words, NULL, NULL);
    if (test.code == EXIT_CODE_OK) {
        say_line(invocation, "    The test mail was sent.");
        return;
    }

    /* A node that cannot send passes the mail on to the next one. */
    auto_json cJSON *failures = cJSON_CreateObject();
    if (read_test_results(test.json, failures) > 0)
        say_state(invocation, "    ", CELL_WARNING, "Only some nodes sent the test mail,",
                  " so mail arrives only while one of them is up.");
    else
        say_state(
            invocation, "    ", CELL_BAD, "The test failed,",
            " so no mail arrives until you start a mail server, or set another one with `chronosctl notifier set`.");

    const cJSON *failure;
    cJSON_ArrayForEach(failure, failures) {
        auto_buffer struct buffer nodes = {.limit = CELL_TEXT_MAX};
        say_line(invocation, "    %s: %s", list_join(failure, ", ", &nodes), failure->string);
    }
    for (char *rest = test.errors.data; rest != NULL && *rest != '\0';)
        say_line(invocation, "    %s", strsep(&rest, "\n"));
}

static bool is_local_address(const char *address)
{
    const char *domain = strrchr(address, '@');
    return domain != NULL && strcmp(domain, "@localhost") == 0;
}

/* Version 0.8.0 used the first recipient as the sender, and added "@localhost" to bare names. Relays refuse both. */
static void warn_of_old_addresses(const struct mailing *mailing, const char *mailto, const cJSON *notifier)
{
    const cJSON *config = json_get(notifier, "config");
    const char *sender = json_get_text(config, "from");
    const bool has_old_sender = is_local_address(sender) || list_has(json_get(config, "to"), sender);
    struct mail_notifier right;
    if (!has_old_sender || !json_has_string(config, "host", "localhost"))
        return;
    if (!mail_notifier_init(&right, mailto, NULL, mailing->machine->mail_domain) || strcmp(right.sender, sender) == 0)
        return;

    say_state(mailing->invocation, "    ", CELL_WARNING, "Its mail has other addresses than cron's,",
              " so it can bounce unseen. To correct that, run:");
    say_line(mailing->invocation, "      sudo chronosctl notifier set %s --sender %s --email %s",
             json_get_text(notifier, "name"), right.sender, right.recipients);
}

/* Cron's mail for a plain user name stayed on its machine, but a notifier sends from any node. */
static void warn_of_local_mailbox(const struct mailing *mailing, const char *name)
{
    if (!mailing->has_other_nodes)
        return;

    say_state(mailing->invocation, "    ", CELL_WARNING, "Mail for a local user can land on another machine,",
              " because the node that sends it delivers it there. To get all of it in one mailbox, run afterwards:");
    say_line(mailing->invocation, "      sudo chronosctl notifier set %s --email ADDRESS", name);
}

static bool has_local_recipient(const cJSON *notifier)
{
    const cJSON *address;
    cJSON_ArrayForEach(address, json_get(json_get(notifier, "config"), "to"))
        if (cJSON_IsString(address) && is_local_address(address->valuestring))
            return true;
    return false;
}

static void describe_stored(const struct mailing *mailing, const char *mailto, const cJSON *notifier)
{
    const char *name = json_get_text(notifier, "name");
    const bool sends_output = list_has(json_get(notifier, "on"), "success") && json_has_true(notifier, "output");
    say_line(mailing->invocation, "  MAILTO=%s: the notifier %s exists%s.", mailto, name,
             sends_output ? "" : ", but does not send the output of successful runs");
    warn_of_old_addresses(mailing, mailto, notifier);
    if (has_local_recipient(notifier))
        warn_of_local_mailbox(mailing, name);
    if (mailing->creates)
        test_notifier(mailing->invocation, name);
}

static int prepare_notifier(struct mailing *mailing, const char *mailto, const char *mailfrom)
{
    const cJSON *stored = find_by_tag(mailing->stored, mailto);
    if (stored != NULL) {
        describe_stored(mailing, mailto, stored);
        return EXIT_CODE_OK;
    }

    struct mail_notifier notifier;
    if (!mail_notifier_init(&notifier, mailto, mailfrom, mailing->machine->mail_domain)) {
        say_line(mailing->invocation, "  MAILTO=%s is no list of plain addresses, so its jobs send no mail.", mailto);
        return EXIT_CODE_OK;
    }

    choose_name(mailing, notifier.name);
    mailing->has_new = true;
    say_line(mailing->invocation, "  The new notifier %s mails failures and output to %s.", notifier.name,
             notifier.recipients);
    if (strchr(mailto, '@') == NULL)
        warn_of_local_mailbox(mailing, notifier.name);
    if (!mailing->creates)
        return EXIT_CODE_OK;

    const char *words[MAIL_WORDS_MAX];
    mail_notifier_words(&notifier, words);
    auto_child struct child creation = child_run(CHRONOSCTL, words, NULL, NULL);
    if (creation.code != EXIT_CODE_OK)
        return child_report(&creation);

    if (!cJSON_AddItemToArray(mailing->created, cJSON_CreateString(notifier.name)))
        return complain_no_memory();
    test_notifier(mailing->invocation, notifier.name);
    return EXIT_CODE_OK;
}

/* --- through cron's mail program --- */

static const cJSON *find_by_mail_tag(const cJSON *notifiers, const char *tag)
{
    const cJSON *notifier;
    cJSON_ArrayForEach(notifier, notifiers)
        if (json_has_string(json_get(notifier, "tags"), MAIL_TAG, tag))
            return notifier;
    return NULL;
}

static bool has_room(const struct mailing *mailing)
{
    const int new_count = cJSON_GetArraySize(mailing->created) + cJSON_GetArraySize(mailing->planned);
    return cJSON_GetArraySize(mailing->stored) + new_count < NOTIFIERS_MAX - NOTIFIERS_KEPT_FREE;
}

static const char *program_words(const struct cron_mail *mail)
{
    return mail->program != NULL ? "cron's mail command" : "sendmail";
}

/* Returns the new element of `planned`, which lacks its tags. NULL: out of memory. */
static cJSON *add_planned(const struct mailing *mailing, const char *name, const char *user, const char *command)
{
    cJSON *notifier = cJSON_CreateObject();
    bool is_whole = cJSON_AddItemToArray(mailing->planned, notifier);
    is_whole &= cJSON_AddStringToObject(notifier, "name", name) != NULL;

    cJSON *config = cJSON_AddObjectToObject(notifier, "config");
    is_whole &= cJSON_AddStringToObject(config, "command", command) != NULL;
    is_whole &= cJSON_AddFalseToObject(config, "strict") != NULL; /* It may be cron's own mail command. */
    is_whole &= cJSON_AddStringToObject(config, "user", user) != NULL;
    is_whole &= cJSON_AddStringToObject(config, "cwd", "/") != NULL;
    return is_whole ? notifier : NULL;
}

/* `job` is the first one that needs the notifier. False: out of memory. */
static bool add_planned_for_job(const struct mailing *mailing, const struct cron_mail *mail, const char *command,
                                const cJSON *job)
{
    char name[MAIL_NAME_SIZE];
    mail_notifier_name(mail->to, name);
    choose_name(mailing, name);
    say_line(mailing->invocation, "  The new notifier %s mails failures and output to %s, through %s as %s.", name,
             mail->to, program_words(mail), mail->user);

    cJSON *notifier = add_planned(mailing, name, mail->user, command);
    return notifier != NULL && cJSON_AddItemToObject(notifier, "tags", cJSON_Duplicate(json_get(job, "tags"), true));
}

static int plan_for_program(struct mailing *mailing, const cJSON *job, const struct cron_mail *mail)
{
    auto_buffer struct buffer command = {.limit = JOB_DOCUMENT_MAX};
    auto_buffer struct buffer tag = {.limit = JOB_TAG_VALUE_MAX};
    buffer_appendf(&tag, "%s@%s/%s", mail->user, mailing->machine->node, mail->to);
    if (mail->from != NULL)
        buffer_appendf(&tag, "/%s", mail->from);

    const bool is_plain = cron_mail_write_command(mail, &command);
    if (!is_plain || command.failed != STATUS_OK || tag.failed != STATUS_OK) {
        group_add(mailing->losses, "MAILTO, MAILFROM or cron's mail command is too long, or has special characters",
                  "%s", json_get_text(job, "name"));
        return EXIT_CODE_OK;
    }

    const bool is_seen = json_get(mailing->seen, tag.data) != NULL;
    const cJSON *stored = find_by_mail_tag(mailing->stored, tag.data);
    if (!is_seen && stored == NULL && !has_room(mailing)) {
        group_add(mailing->losses, "the cluster has no room for another notifier", "%s", json_get_text(job, "name"));
        return EXIT_CODE_OK;
    }

    if (cJSON_AddStringToObject(json_get(job, "tags"), MAIL_TAG, tag.data) == NULL)
        return complain_no_memory();
    if (is_seen)
        return EXIT_CODE_OK;

    (void)cJSON_AddTrueToObject(mailing->seen, tag.data);
    if (stored != NULL)
        say_line(mailing->invocation, "  The notifier %s exists, and reports the new jobs of %s, too.",
                 json_get_text(stored, "name"), mail->user);
    else if (!add_planned_for_job(mailing, mail, command.data, job))
        return complain_no_memory();
    return EXIT_CODE_OK;
}

static bool is_cluster_mail(const cJSON *notifier)
{
    return json_has_string(notifier, "description", CLUSTER_MAIL);
}

static int create_planned(const struct machine *machine, const cJSON *notifier)
{
    const cJSON *tags = json_get(notifier, "tags");
    const char *name = json_get_text(notifier, "name"), *mailto = json_get_string(tags, "mailto");
    auto_buffer struct buffer config = {.limit = JOB_DOCUMENT_MAX};
    char mail_tag[sizeof "--tag=" MAIL_TAG "=" + JOB_TAG_VALUE_MAX], mailto_tag[sizeof mail_tag];
    json_print(&config, json_get(notifier, "config"));
    (void)snprintf(mail_tag, sizeof mail_tag, "--tag=" MAIL_TAG "=%s", json_get_text(tags, MAIL_TAG));
    (void)snprintf(mailto_tag, sizeof mailto_tag, "--tag=mailto=%s", mailto != NULL ? mailto : "");
    if (config.failed != STATUS_OK)
        return complain_no_memory();

    /* clang-format off */
    const char *const for_jobs[] = {
        "notifier", "set", name, "--executor=shell", "--config", config.data, "--on=recommended,success",
        "--skip-empty", "--last-lines", mail_tag, mailto != NULL ? mailto_tag : NULL, NULL};
    const char *const for_cluster[] = {
        "notifier", "set", name, "--executor=shell", "--config", config.data, "--tag", (CLUSTER_TAG),
        "--description", CLUSTER_MAIL, NULL};
    /* clang-format on */
    auto_child struct child creation =
        child_run(CHRONOSCTL, is_cluster_mail(notifier) ? for_cluster : for_jobs, NULL, NULL);
    if (creation.code != EXIT_CODE_OK)
        return child_report(&creation);

    auto_child struct child test =
        child_run(CHRONOSCTL, (const char *[]){"notifier", "test", name, "--wait", NULL}, NULL, NULL);
    if (test.code == EXIT_CODE_OK) {
        say_line(machine->invocation, "%s: The test mail was sent.", name);
        return EXIT_CODE_OK;
    }

    say_state(machine->invocation, "", CELL_BAD, "The test mail has failed,",
              " so cron's mail has probably failed, too:");
    say_line(machine->invocation, "  To see why: sudo chronosctl notifier test %s --wait", name);
    return EXIT_CODE_OK;
}

static bool is_needed(const cJSON *notifier, const cJSON *jobs)
{
    if (is_cluster_mail(notifier))
        return true;
    return find_by_mail_tag(jobs, json_get_text(json_get(notifier, "tags"), MAIL_TAG)) != NULL;
}

int notifiers_create_planned(const struct machine *machine, const cJSON *planned, const cJSON *jobs)
{
    const cJSON *notifier;
    cJSON_ArrayForEach(notifier, planned) {
        const int code = is_needed(notifier, jobs) ? create_planned(machine, notifier) : EXIT_CODE_OK;
        if (code != EXIT_CODE_OK)
            return code;
    }
    return EXIT_CODE_OK;
}

/* --- the problems of the cluster --- */

static bool reports_problems(const cJSON *notifier)
{
    const cJSON *events = json_get(notifier, "on");
    return list_has(events, "failed") || list_has(events, "held");
}

/* Returns a notifier with which somebody has already chosen the mail about the cluster, or NULL. */
static const cJSON *find_cluster_notifier(const cJSON *notifiers)
{
    const cJSON *notifier;
    cJSON_ArrayForEach(notifier, notifiers) {
        const cJSON *tags = json_get(notifier, "tags");
        if (cJSON_GetArraySize(tags) == 1 && json_has_string(tags, CLUSTER_TAG_KEY, CLUSTER_TAG_VALUE))
            return notifier;

        const bool mails_all = cJSON_GetArraySize(tags) == 0 && json_has_string(notifier, "executor", "smtp");
        if (mails_all && reports_problems(notifier))
            return notifier;
    }
    return NULL;
}

static bool can_mail_root(const struct mailing *mailing, const cJSON *users)
{
    const bool cron_mails = mailing->has_program && !mailing->is_turned_off;
    return cron_mails && cJSON_GetArraySize(users) > 0 && has_room(mailing);
}

static void describe_cluster_notifier(const struct mailing *mailing, const cJSON *notifier, const cJSON *users)
{
    say_line(mailing->invocation, "  The notifier %s exists, and reports the problems of nodes and of the cluster.",
             json_get_text(notifier, "name"));

    const char *user = json_get_string(json_get(notifier, "config"), "user");
    if (is_cluster_mail(notifier) && user != NULL && !list_has(users, user))
        say_line(mailing->invocation,
                 "    This machine can report that another node is down only after: sudo chronos-setup allow-user %s",
                 user);
}

/* Sendmail needs an allowed user, and this mail is no reason to allow root. So any of the `users` can send it. */
static int plan_cluster_mail(const struct mailing *mailing, const cJSON *users)
{
    const cJSON *stored = find_cluster_notifier(mailing->stored);
    if (stored != NULL) {
        describe_cluster_notifier(mailing, stored, users);
        return EXIT_CODE_OK;
    }

    auto_buffer struct buffer command = {.limit = JOB_DOCUMENT_MAX};
    const char *user = list_has(users, "root") ? "root" : cJSON_GetStringValue(cJSON_GetArrayItem(users, 0));
    const struct cron_mail mail = {mailing->machine->cron.flavour, mailing->program, user, "root", mailing->mailfrom};
    if (!can_mail_root(mailing, users) || !cron_mail_write_command(&mail, &command)) {
        say_line(mailing->invocation, "  Root gets no mail about problems of nodes and of the cluster, such as a full "
                                      "disk. See \"Set up mail\" in the manual.");
        return EXIT_CODE_OK;
    }

    char name[MAIL_NAME_SIZE] = "mail-cluster";
    choose_name(mailing, name);
    say_line(mailing->invocation,
             "  The new notifier %s mails problems of nodes and of the cluster to root, through %s as %s.", name,
             program_words(&mail), user);

    cJSON *notifier = command.failed == STATUS_OK ? add_planned(mailing, name, user, command.data) : NULL;
    if (notifier == NULL || cJSON_AddStringToObject(notifier, "description", CLUSTER_MAIL) == NULL)
        return complain_no_memory();
    return EXIT_CODE_OK;
}

const cJSON *notifiers_find_cluster_mail(const cJSON *notifiers)
{
    const cJSON *notifier;
    cJSON_ArrayForEach(notifier, notifiers)
        if (is_cluster_mail(notifier))
            return notifier;
    return NULL;
}

bool job_mails_only_root(const cJSON *job)
{
    const char *mailto = strchr(json_get_text(json_get(job, "tags"), MAIL_TAG), '/');
    return mailto != NULL && (strcmp(mailto, "/root") == 0 || strncmp(mailto, "/root/", strlen("/root/")) == 0);
}

/* --- all jobs --- */

static void read_mail_options(const struct cron_daemon *daemon, struct mailing *mailing)
{
    if (mailing->machine->cron.flavour == CRON_FLAVOUR_CRONIE) {
        const char *program = cron_daemon_option(daemon, 'm');
        const bool is_off = program != NULL && strcmp(program, "off") == 0;
        mailing->is_turned_off = is_off || cron_daemon_option(daemon, 's') != NULL;
        mailing->program = program != NULL && program[0] != '\0' ? program : NULL;
        mailing->mailfrom = cron_daemon_variable(daemon, "MAILFROM");
    }
    mailing->has_program = mailing->program != NULL || access(SENDMAIL, X_OK) == 0;
}

static int plan_for_job(struct mailing *mailing, const cJSON *job)
{
    const cJSON *env = json_get(job, "env");
    const char *user = json_get_text(job, "user"), *mailto = json_get_string(env, "MAILTO");
    const char *mailfrom =
        json_get_text(env, "MAILFROM")[0] != '\0' ? json_get_text(env, "MAILFROM") : mailing->mailfrom;
    if (mailto != NULL && mailto[0] == '\0') {
        mailing->silent_count++;
        return EXIT_CODE_OK;
    }
    if (mailing->is_turned_off || (mailto == NULL && !mailing->has_program)) {
        mailing->unmailed_count++;
        return EXIT_CODE_OK;
    }

    /* A notifier for this MAILTO reports the job in any case, so a second one would double each mail. */
    const bool has_notifier = mailto != NULL && find_by_tag(mailing->stored, mailto) != NULL;
    if (mailing->has_program && !has_notifier) {
        const struct cron_mail mail = {mailing->machine->cron.flavour, mailing->program, user,
                                       mailto != NULL ? mailto : user, mailfrom};
        return plan_for_program(mailing, job, &mail);
    }

    if (json_get(mailing->seen, mailto) != NULL)
        return EXIT_CODE_OK;
    (void)cJSON_AddTrueToObject(mailing->seen, mailto);
    return prepare_notifier(mailing, mailto, mailfrom);
}

static void say_differences(const struct mailing *mailing)
{
    struct invocation *invocation = mailing->invocation;
    const bool has_planned = cJSON_GetArraySize(mailing->planned) > 0;
    if (has_planned || mailing->has_new)
        say_line(invocation, "  Unlike cron's, a mail can name several jobs. Equal failures send one mail.");
    if (has_planned)
        say_line(invocation, "  Each new notifier sends a test mail after you agree.");
    if (has_planned && mailing->has_other_nodes)
        say_line(invocation, "  While this machine is away, another node sends the mail if it allows the same user.");
    if (mailing->has_new)
        say_line(invocation, "  This machine has no sendmail, so the mail server is localhost until you change it.");
    if (mailing->silent_count > 0)
        say_line(invocation, "  %d job%s MAILTO=\"\", and will send no mail, as under cron.", mailing->silent_count,
                 mailing->silent_count == 1 ? " has" : "s have");
    if (mailing->unmailed_count > 0)
        say_line(invocation, "  Cron sends no mail here, because %s. So %d job%s will send none either.",
                 mailing->is_turned_off ? "its option -m off or -s turns that off" : "there is no " SENDMAIL,
                 mailing->unmailed_count, mailing->unmailed_count == 1 ? "" : "s");
    say_reasons(invocation, "These jobs lose the mail that cron sends for their lines:", mailing->losses);
}

int notifiers_prepare(const struct machine *machine, const cJSON *jobs, const cJSON *users, cJSON *created,
                      cJSON *planned)
{
    auto_json cJSON *list = NULL;
    int code = rest_list(machine->invocation, "/api/v1/notifiers?consistent=true", "notifiers", 0, &list);
    if (code != EXIT_CODE_OK)
        return code;

    auto_json cJSON *seen = cJSON_CreateObject();
    auto_json cJSON *losses = cJSON_CreateObject();
    struct mailing mailing = {.machine = machine,
                              .invocation = machine->invocation,
                              .stored = json_get(list, "notifiers"),
                              .creates = machine_can_ask(machine),
                              .created = created,
                              .planned = planned,
                              .has_other_nodes = machine->has_other_nodes,
                              .seen = seen,
                              .losses = losses};
    __attribute__((cleanup(cron_daemon_deinit))) struct cron_daemon daemon;
    cron_daemon_read("", &daemon);
    read_mail_options(&daemon, &mailing);

    const bool lacks_cluster_mail = find_cluster_notifier(mailing.stored) == NULL && can_mail_root(&mailing, users);
    if (cJSON_GetArraySize(jobs) == 0 && !lacks_cluster_mail)
        return EXIT_CODE_OK;

    say_line(machine->invocation, "Mail:");
    for (const cJSON *job = jobs->child; job != NULL && code == EXIT_CODE_OK; job = job->next)
        code = plan_for_job(&mailing, job);
    if (code == EXIT_CODE_OK)
        code = plan_cluster_mail(&mailing, users);
    if (code == EXIT_CODE_OK)
        say_differences(&mailing);
    return code;
}

static bool has_tags(const cJSON *job, const cJSON *tags)
{
    const cJSON *tag;
    cJSON_ArrayForEach(tag, tags)
        if (!cJSON_IsString(tag) || !json_has_string(json_get(job, "tags"), tag->string, tag->valuestring))
            return false;
    return true;
}

bool notifiers_select_job(const cJSON *notifiers, const cJSON *job)
{
    const cJSON *notifier;
    cJSON_ArrayForEach(notifier, notifiers) {
        const cJSON *tags = json_get(notifier, "tags");
        if (reports_problems(notifier) && cJSON_GetArraySize(tags) > 0 && has_tags(job, tags))
            return true;
    }
    return false;
}

void say_jobs_that_alert_nobody(const struct machine *machine)
{
    char tag[sizeof "--tag=" MACHINE_TAG "=" + HOST_NAME_MAX];
    (void)snprintf(tag, sizeof tag, "--tag=" MACHINE_TAG "=%s", machine->host_name);
    const char *const words[] = {"job", "list", tag, "--alerts-nobody", "--output=json", NULL};
    auto_child struct child list = child_run(CHRONOSCTL, words, NULL, NULL);
    if (list.code != EXIT_CODE_OK) {
        (void)child_report(&list);
        return;
    }

    const int count = cJSON_GetArraySize(json_get(list.json, "jobs"));
    if (count == 0)
        return;

    say_line(machine->invocation, "%d job%s of this machine alert%s nobody after a failure.", count,
             count == 1 ? "" : "s", count == 1 ? "s" : "");
    say_line(machine->invocation, "  List them:    sudo chronosctl job list %s --alerts-nobody", tag);
    say_line(machine->invocation,
             "  Get alerts:   sudo chronosctl notifier set alerts --last-lines --email ADDRESS "
             "--sender root@%s --smtp smtp://SERVER",
             machine->mail_domain);
}
