#include "agent/supervisor/as_cron.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/logging.h"
#include "cron/system.h"

#define SENDMAIL "/usr/sbin/sendmail"
#define ADDRESS_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@!:%-.,_+=/ "

enum { MAIL_MAX_S = 600, HEADER_TEXT_MAX = 900, ADDRESSES_SIZE = 1024 };

/* Lives as long as the process. The texts have references in place of secrets. */
static struct {
    struct account account;
    const char *job_name, *command;
    const cJSON *variables; /* NULL: the job is not adopted */
    bool is_cronie;
} mail;

const char *as_cron_pam_service(void)
{
    static const char *const files[] = {"/etc/pam.d/cronie", "/etc/pam.d/crond", "/etc/pam.d/cron"};
    struct cron_system system;
    cron_system_read("", &system);
    for (size_t i = system.flavour == CRON_FLAVOUR_CRONIE ? 0 : 2; i < sizeof files / sizeof *files; i++)
        if (access(files[i], F_OK) == 0)
            return strrchr(files[i], '/') + 1;
    return NULL;
}

void as_cron_trim_session(void)
{
    static const char *const names[] = {"HOME", "LOGNAME", "SHELL"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        (void)unsetenv(names[i]); /* fails only for an invalid name */
}

/* --- the command --- */

static const char *variable(const char *name)
{
    return cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(mail.variables, name));
}

static bool prepend(cJSON *list, const char *word)
{
    cJSON *item = cJSON_CreateString(word);
    return item != NULL &&
           (list->child == NULL ? cJSON_AddItemToArray(list, item) : cJSON_InsertItemInArray(list, 0, item));
}

/* The executor always sets LANG and USER, and LANG changes what sort(1) and many others do. So env(1) removes those
 * that cron does not give. `command` also loses each CR at the end of a line, which cron keeps. */
static bool wrap_command(cJSON *config)
{
    const char *command = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(config, "command"));
    cJSON *argv = cJSON_GetObjectItemCaseSensitive(config, "argv");
    if (command != NULL && argv == NULL && strncmp(command, "#!", 2) != 0) {
        argv = cJSON_AddArrayToObject(config, "argv");
        if (argv == NULL || !prepend(argv, command) || !prepend(argv, "-c") || !prepend(argv, "/bin/sh"))
            return false;
        cJSON_DeleteItemFromObjectCaseSensitive(config, "command");
    }
    if (!cJSON_IsArray(argv) || argv->child == NULL)
        return true;
    mail.command = cJSON_GetStringValue(cJSON_GetArrayItem(argv, cJSON_GetArraySize(argv) - 1));
    return prepend(argv, "--") && (variable("LANG") != NULL || prepend(argv, "-uLANG")) &&
           (variable("USER") != NULL || mail.is_cronie || prepend(argv, "-uUSER")) && prepend(argv, "/usr/bin/env");
}

bool as_cron_prepare(cJSON *config, const struct account *account, const struct run_assignment *assignment)
{
    struct cron_system system;
    cJSON *variables = cJSON_GetObjectItemCaseSensitive(config, "env");
    cron_system_read("", &system);
    mail.is_cronie = system.flavour == CRON_FLAVOUR_CRONIE;
    mail.account = *account;
    mail.job_name = assignment->job_name;
    mail.variables = variables != NULL ? variables : cJSON_AddObjectToObject(config, "env");
    return mail.variables != NULL && wrap_command(config);
}

/* --- the mail --- */

static bool is_safe(const char *addresses)
{
    return addresses[0] != '\0' && addresses[0] != '-' && strlen(addresses) < ADDRESSES_SIZE &&
           addresses[strspn(addresses, ADDRESS_CHARACTERS)] == '\0';
}

static int line_size(const char *text)
{
    return (int)utf8_cut(text, strcspn(text, "\r\n"), HEADER_TEXT_MAX);
}

static void write_header(FILE *out, const char *name, const char *value, const char *otherwise)
{
    value = value != NULL && value[0] != '\0' ? value : otherwise;
    (void)fprintf(out, "%s: %.*s\n", name, line_size(value), value);
}

static void write_headers(FILE *out, const char *from, const char *to, bool has_failed)
{
    char host[256] = "";
    const char *command = mail.command != NULL ? mail.command : mail.job_name;
    const cJSON *one;
    (void)gethostname(host, sizeof host - 1);
    if (mail.is_cronie)
        (void)fprintf(out, "From: \"(Cron Daemon)\" <%s>\n", from != NULL ? from : mail.account.name);
    else
        write_header(out, "From", from, "root (Cron Daemon)");
    (void)fprintf(out, "To: %s\nSubject: Cron <%s@%.*s> %.*s%s\nMIME-Version: 1.0\n", to, mail.account.name,
                  (int)strcspn(host, "."), host, line_size(command), command,
                  has_failed && !mail.is_cronie ? " (failed)" : "");
    write_header(out, "Content-Type", variable("CONTENT_TYPE"), "text/plain; charset=UTF-8");
    write_header(out, "Content-Transfer-Encoding", variable("CONTENT_TRANSFER_ENCODING"), "8bit");
    if (mail.is_cronie)
        (void)fputs("Auto-Submitted: auto-generated\nPrecedence: bulk\n", out);
    cJSON_ArrayForEach(one, mail.variables)
        if (cJSON_IsString(one))
            (void)fprintf(out, "X-Cron-Env: <%.*s=%.*s>\n", line_size(one->string), one->string,
                          line_size(one->valuestring), one->valuestring);
    (void)fputc('\n', out);
}

/* A file in memory, so that neither a full disk nor a sendmail that reads nothing holds it up. NULL: no memory. */
static FILE *write_message(const char *from, const char *to, struct bytes output, bool has_failed)
{
    FILE *out = fdopen(memfd_create("mail", MFD_CLOEXEC), "w");
    if (out == NULL)
        return NULL;
    write_headers(out, from, to, has_failed);
    if (fwrite(output.data, 1, output.size, out) == output.size && fseek(out, 0, SEEK_SET) == 0)
        return out;
    (void)fclose(out);
    return NULL;
}

static _Noreturn void run_sendmail(int message, const char *from, const char *to)
{
    struct error ignored; /* the exit code says it */
    sigset_t none;
    const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)signal(SIGPIPE, SIG_DFL);
    (void)alarm(MAIL_MAX_S);
    if (dup2(message, STDIN_FILENO) < 0 || dup2(null, STDERR_FILENO) < 0 ||
        account_become(&mail.account, &ignored) != STATUS_OK)
        _exit(127);
    if (mail.is_cronie)
        (void)execl(SENDMAIL, SENDMAIL, "-FCronDaemon", "-i", "-odi", "-oem", "-oi", "-t", "-f",
                    from != NULL ? from : mail.account.name, (char *)NULL);
    else
        (void)execl(SENDMAIL, SENDMAIL, "-FCronDaemon", "-i", "-B8BITMIME", "-oem", to, (char *)NULL);
    _exit(127);
}

static bool send_message(const char *to, struct bytes output, bool has_failed)
{
    const char *from = variable("MAILFROM") != NULL && is_safe(variable("MAILFROM")) ? variable("MAILFROM") : NULL;
    FILE *message = write_message(from, to, output, has_failed);
    int status = -1;
    if (message == NULL)
        return false;
    const pid_t pid = fork();
    if (pid == 0)
        run_sendmail(fileno(message), from, to);
    (void)fclose(message);
    return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

void as_cron_mail(struct bytes output, bool has_failed)
{
    if (mail.variables == NULL || output.size == 0 || access(SENDMAIL, X_OK) != 0)
        return;
    const char *to = variable("MAILTO") != NULL ? variable("MAILTO") : mail.account.name;
    if (to[0] != '\0' && !is_safe(to))
        LOG_ERROR("output not mailed: MAILTO is not a list of addresses", LOG_STRING("job", mail.job_name));
    else if (to[0] != '\0' && !send_message(to, output, has_failed))
        LOG_ERROR("output not mailed: " SENDMAIL " has failed", LOG_STRING("job", mail.job_name));
}
