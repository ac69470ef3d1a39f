/* The notifiers for the MAILTO of the new jobs. An existing notifier is never changed. */
#include <stdio.h>

#include "ctl/client/rest.h"
#include "ctl/migrate/machine/machine.h"
#include "ctl/migrate/mail.h"
#include "ctl/terminal/card.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

struct mailing {
    struct invocation *invocation;
    const cJSON *stored; /* the notifiers of the cluster */
    bool creates;
    cJSON *created;
    bool has_other_nodes;
    bool has_new; /* there is, or would be, a new notifier */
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
    if (!mail_notifier_init(&notifier, mailto, mailfrom)) {
        say_line(mailing->invocation, "  MAILTO=%s is no list of plain addresses, so its jobs send no mail.", mailto);
        return EXIT_CODE_OK;
    }

    choose_name(mailing, notifier.name);
    mailing->has_new = true;
    say_line(mailing->invocation, "  The new notifier %s mails failures and output to %s.", notifier.name,
             notifier.recipients);
    if (is_local_address(notifier.recipients) || strstr(notifier.recipients, "@localhost,") != NULL)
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

int notifiers_prepare(const struct machine *machine, const cJSON *jobs, bool creates, cJSON *created)
{
    auto_json cJSON *list = NULL;
    int code = rest_list(machine->invocation, "/api/v1/notifiers?consistent=true", "notifiers", 0, &list);
    if (code != EXIT_CODE_OK)
        return code;

    struct mailing mailing = {.invocation = machine->invocation,
                              .stored = json_get(list, "notifiers"),
                              .creates = creates,
                              .created = created,
                              .has_other_nodes = machine->has_other_nodes};
    auto_json cJSON *seen = cJSON_CreateObject();
    int without_mailto = 0;
    const cJSON *job;
    cJSON_ArrayForEach(job, jobs) {
        const cJSON *env = json_get(job, "env");
        const char *mailto = json_get_text(env, "MAILTO");
        without_mailto += mailto[0] == '\0';
        if (mailto[0] == '\0' || json_get(seen, mailto) != NULL)
            continue;

        if (cJSON_GetArraySize(seen) == 0)
            say_line(machine->invocation, "Mail:");
        (void)cJSON_AddTrueToObject(seen, mailto);
        code = prepare_notifier(&mailing, mailto, json_get_string(env, "MAILFROM"));
        if (code != EXIT_CODE_OK)
            return code;
    }

    if (mailing.has_new)
        say_line(machine->invocation,
                 "  A mail has only the last 10 lines of output. The mail server is localhost until you change it.");
    if (without_mailto > 0)
        say_line(machine->invocation,
                 "%s%d job%s no MAILTO, so Chronos only stores %s output. Alerts need another notifier.",
                 cJSON_GetArraySize(seen) > 0 ? "  " : "Mail: ", without_mailto,
                 without_mailto == 1 ? " has" : "s have", without_mailto == 1 ? "its" : "their");
    return EXIT_CODE_OK;
}
