/* Compares what PAM gives the lines under cron with what it gives their jobs, which use the service "chronos". */
#include <errno.h>
#include <pam_session.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ctl/migrate/machine/machine.h"
#include "lib/base/cleanup.h"

#define OWN_FILE "/etc/pam.d/chronos"

/* Returns the path of cron's file, or NULL. */
static const char *find_file_of_cron(const struct cron_system *cron)
{
    static const char *const files[] = {"/etc/pam.d/cronie", "/etc/pam.d/crond", "/etc/pam.d/cron"};
    for (size_t i = cron->flavour == CRON_FLAVOUR_CRONIE ? 0 : 2; i < sizeof files / sizeof *files; i++)
        if (access(files[i], F_OK) == 0)
            return files[i];
    return NULL;
}

/* Modules can change the process that loads them, so a child asks. */
bool pam_keeps_from_cron(const struct cron_system *cron, const char *user)
{
    const char *file = find_file_of_cron(cron);
    if (file == NULL)
        return false;

    const pid_t pid = fork();
    if (pid == 0) {
        char why[PAM_SESSION_WHY_SIZE];
        _exit(pam_session_open(strrchr(file, '/') + 1, user, SESSION_ACCOUNT_ONLY, why) != 0);
    }

    int state = -1;
    while (pid > 0 && waitpid(pid, &state, 0) < 0 && errno == EINTR)
        continue;
    return state != 0; /* in doubt, the line stays as it is */
}

/* Returns the lines of a file without comments, and with one space between their words. */
static cJSON *read_rules(const char *path)
{
    cJSON *rules = cJSON_CreateArray();
    struct error ignored; /* such a file has no rules */
    auto_buffer struct buffer text = {.limit = CRON_FILE_SIZE_MAX};
    if (file_read(path, &text, &ignored) != STATUS_OK)
        return rules;

    for (char *rest = text.data; rest != NULL;) {
        char *line = strsep(&rest, "\n");
        line[strcspn(line, "#")] = '\0';

        auto_buffer struct buffer rule = {.limit = CRON_FILE_SIZE_MAX};
        while (line != NULL) {
            const char *word = strsep(&line, " \t\r");
            if (word[0] != '\0')
                buffer_appendf(&rule, "%s%s", rule.size > 0 ? " " : "", word);
        }
        if (rule.size > 0)
            (void)cJSON_AddItemToArray(rules, cJSON_CreateString(rule.data)); /* without memory, it warns less */
    }
    return rules;
}

static void warn_of_missing_rules(const char *file, const char *other_file, const char *effect, cJSON *remarks)
{
    auto_json cJSON *rules = read_rules(file);
    auto_json cJSON *others = read_rules(other_file);
    const cJSON *rule;
    cJSON_ArrayForEach(rule, rules) {
        char remark[ERROR_MESSAGE_SIZE];
        (void)snprintf(remark, sizeof remark, "only the PAM file %s has this, so %s", file, effect);
        if (!list_has(others, rule->valuestring))
            group_add(remarks, remark, "`%s`", rule->valuestring);
    }
}

/* A rule of pam_group or pam_time begins with its services. */
static void warn_of_rules_for_cron(const char *file, cJSON *remarks)
{
    auto_json cJSON *rules = read_rules(file);
    const cJSON *rule;
    cJSON_ArrayForEach(rule, rules) {
        const size_t size = strcspn(rule->valuestring, ";");
        const bool names_cron = memmem(rule->valuestring, size, "cron", strlen("cron")) != NULL;
        const bool names_chronos = memmem(rule->valuestring, size, "chronos", strlen("chronos")) != NULL;
        if (!names_cron || names_chronos)
            continue;

        group_add(remarks,
                  "a rule names the PAM service of cron, but jobs use the service chronos; add that to the rule", "%s",
                  file);
        return;
    }
}

void pam_warn_of_differences(const struct cron_system *cron, cJSON *remarks)
{
    const char *file = find_file_of_cron(cron);
    if (file == NULL)
        return;

    warn_of_missing_rules(file, OWN_FILE, "it does not apply to the jobs; add it to " OWN_FILE, remarks);
    warn_of_missing_rules(OWN_FILE, file, "it applies to the jobs, but did not apply under cron", remarks);
    warn_of_rules_for_cron("/etc/security/group.conf", remarks);
    warn_of_rules_for_cron("/etc/security/time.conf", remarks);
}
