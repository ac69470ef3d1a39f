/* Opens and closes a PAM session. The library is loaded at run time. */
#include "pam_session.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

/* The interface of Linux-PAM, so that neither building nor starting Chronos needs the library. */
enum {
    PAM_SUCCESS = 0,
    PAM_ESTABLISH_CRED = 2,
    PAM_TTY = 3,
    PAM_DELETE_CRED = 4,
    PAM_PERM_DENIED = 6,
    PAM_CONV_ERR = 19,
    PAM_MODULE_UNKNOWN = 28,
    PAM_SILENT = 0x8000
};
struct pam_handle;
struct pam_message;
struct pam_response;
struct pam_conv {
    int (*conv)(int count, const struct pam_message **messages, struct pam_response **ret, void *arg);
    void *appdata_ptr;
};
typedef struct pam_handle pam_handle_t;

static struct {
    int (*start)(const char *service, const char *user, const struct pam_conv *conv, pam_handle_t **ret);
    int (*set_item)(pam_handle_t *handle, int item, const void *value);
    int (*acct_mgmt)(pam_handle_t *handle, int flags);
    int (*setcred)(pam_handle_t *handle, int flags);
    int (*open_session)(pam_handle_t *handle, int flags);
    int (*close_session)(pam_handle_t *handle, int flags);
    int (*end)(pam_handle_t *handle, int status);
    int (*putenv)(pam_handle_t *handle, const char *entry);
    char **(*getenvlist)(pam_handle_t *handle);
    const char *(*strerror)(pam_handle_t *handle, int status);
} pam;
static pam_handle_t *session; /* NULL: none is open */
static gid_t granted[PAM_SESSION_GROUPS_MAX];
static size_t granted_count;

static bool find(void *library, const char *name, void *ret_function)
{
    void *address = dlsym(library, name);
    memcpy(ret_function, &address, sizeof address);
    return address != NULL;
}

static bool find_all(void *library)
{
    return find(library, "pam_start", &pam.start) && find(library, "pam_set_item", &pam.set_item) &&
           find(library, "pam_acct_mgmt", &pam.acct_mgmt) && find(library, "pam_setcred", &pam.setcred) &&
           find(library, "pam_open_session", &pam.open_session) &&
           find(library, "pam_close_session", &pam.close_session) && find(library, "pam_end", &pam.end) &&
           find(library, "pam_getenvlist", &pam.getenvlist) && find(library, "pam_strerror", &pam.strerror) &&
           find(library, "pam_putenv", &pam.putenv);
}

static int refuse_conversation(int count, const struct pam_message **messages, struct pam_response **ret, void *arg)
{
    (void)count, (void)messages, (void)ret, (void)arg;
    return PAM_CONV_ERR;
}

static const struct pam_conv conversation = {.conv = refuse_conversation};

static void take_environment(void)
{
    char **list = pam.getenvlist(session);
    for (char **entry = list; entry != NULL && *entry != NULL; entry++)
        (void)putenv(*entry); /* keeps the text; without memory the variable is missing */
    free(list);
}

/* With Active Directory, SSSD denies each PAM service that it cannot map to a logon right, and maps only "crond" to
 * that of batch jobs; see sssd-ad(5). PAM does not tell which module has refused. */
static int refuse(const char *service, const char *user, const char *reason, int code, char why[PAM_SESSION_WHY_SIZE])
{
    if (code == PAM_MODULE_UNKNOWN) {
        (void)snprintf(why, PAM_SESSION_WHY_SIZE, "PAM cannot load a module of /etc/pam.d/%s; see the host's syslog",
                       service);
        return EIO;
    }

    const bool may_be_unmapped = code == PAM_PERM_DENIED && strcmp(service, "crond") != 0;
    if (may_be_unmapped && access("/var/lib/sss/pipes/pam", F_OK) == 0) {
        (void)snprintf(
            why, PAM_SESSION_WHY_SIZE,
            "PAM refuses the user \"%s\": %s; for a user of Active Directory, add \"ad_gpo_map_batch = +%s\" "
            "to the domain in /etc/sssd/sssd.conf on the host, and restart sssd; otherwise check the account "
            "and /etc/pam.d/%s",
            user, reason, service, service);
        return EACCES;
    }

    (void)snprintf(why, PAM_SESSION_WHY_SIZE,
                   "PAM refuses the user \"%s\": %s; check the account and /etc/pam.d/%s on the host", user, reason,
                   service);
    return EACCES;
}

/* Writes the name of this process's cgroup (v2), such as "/system.slice/cron.service"; "": it has none. */
static void read_cgroup(char name[PATH_MAX])
{
    name[0] = '\0';
    FILE *file = fopen("/proc/self/cgroup", "re");
    if (file == NULL)
        return;

    char line[PATH_MAX];
    while (fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (strncmp(line, "0::", 3) == 0)
            (void)snprintf(name, PATH_MAX, "%s", line + 3);
    }
    (void)fclose(file);
}

static void enter_cgroup(const char *name)
{
    const bool is_hybrid = access("/sys/fs/cgroup/cgroup.controllers", F_OK) != 0;
    char path[PATH_MAX + 64];
    (void)snprintf(path, sizeof path, "/sys/fs/cgroup%s%s/cgroup.procs", is_hybrid ? "/unified" : "", name);
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return;

    const ssize_t written = write(fd, "0", 1);
    (void)written; /* then it stays where it is */
    (void)close(fd);
}

/* pam_systemd moves this process to the scope of the session, where the limits of the run do not apply. The
 * session lasts without a process in its scope. */
static int open_in_own_cgroup(pam_handle_t *handle)
{
    char before[PATH_MAX], after[PATH_MAX];
    read_cgroup(before);
    const int code = pam.open_session(handle, PAM_SILENT);

    /* A move takes milliseconds, even to the same place. */
    read_cgroup(after);
    if (strcmp(before, after) != 0)
        enter_cgroup(before);
    return code;
}

/* Calls pam_setcred, which adds groups to those of this process. So the process has none during the call. */
static int establish_credentials(pam_handle_t *handle)
{
    static gid_t own[PAM_SESSION_GROUPS_MAX];
    const int own_count = getgroups(PAM_SESSION_GROUPS_MAX, own);
    const int failed = own_count < 0 ? -1 : setgroups(0, NULL);

    const int code = pam.setcred(handle, PAM_ESTABLISH_CRED | PAM_SILENT);
    if (failed != 0)
        return code; /* the command must not get the groups of root */

    const int count = getgroups(PAM_SESSION_GROUPS_MAX, granted);
    granted_count = count > 0 ? (size_t)count : 0;
    (void)setgroups((size_t)own_count, own); /* root needs none of them */
    return code;
}

size_t pam_session_groups(const gid_t **ret)
{
    *ret = granted;
    return granted_count;
}

/* The packages bring the file of the service "chronos" also to machines without PAM. */
static bool is_installed(const char *service)
{
    if (strcmp(service, "chronos") != 0)
        return true;
    return access("/etc/pam.d/other", F_OK) == 0 || access("/usr/lib/pam.d/other", F_OK) == 0;
}

int pam_session_load(const char *service, char why[PAM_SESSION_WHY_SIZE])
{
    void *library = dlopen("libpam.so.0", RTLD_NOW | RTLD_GLOBAL);
    if (library == NULL && is_installed(service)) {
        (void)snprintf(why, PAM_SESSION_WHY_SIZE, "PAM is installed, but cannot be loaded: %s", dlerror());
        return EIO;
    }
    if (library != NULL && !find_all(library)) {
        (void)snprintf(why, PAM_SESSION_WHY_SIZE, "libpam.so.0 of this host is not Linux-PAM");
        return EIO;
    }
    return 0;
}

void pam_session_preload(const char *service)
{
    static pam_handle_t *kept; /* pam_end would unload the modules */
    char why[PAM_SESSION_WHY_SIZE];
    const int failed = pam_session_load(service, why);
    if (failed != 0 || pam.start == NULL)
        return; /* each session reports it */

    (void)pam.start(service, NULL, &conversation, &kept);
    closelog(); /* PAM may have logged a warning, and a child that closes its descriptors must not reuse that one */
}

/* Reads the file as pam_env does, which expands nothing in it. */
static void take_system_environment(void)
{
    FILE *file = fopen("/etc/environment", "re");
    if (file == NULL)
        return;

    char line[8192];
    while (fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "#\n")] = '\0';
        char *name = line + strspn(line, " \t"), *value = strchr(line, '=');
        if (value == NULL)
            continue;
        if (strncmp(name, "export ", strlen("export ")) == 0)
            name += strlen("export ");

        *value++ = '\0';
        if (*value == '"' || *value == '\'') {
            *strchrnul(value + 1, *value) = '\0';
            value++;
        }
        (void)setenv(name, value, 1); /* without memory the variable is missing */
    }
    (void)fclose(file);
}

int pam_session_open(const char *service, const char *user, enum session_depth depth, char why[PAM_SESSION_WHY_SIZE])
{
    int failed = pam_session_load(service, why);
    if (failed != 0 || pam.start == NULL)
        return failed;

    pam_handle_t *handle = NULL;
    int code = pam.start(service, user, &conversation, &handle);
    if (code == PAM_SUCCESS)
        code = pam.set_item(handle, PAM_TTY, "cron"); /* rules of pam_access and pam_systemd know this name */
    if (code == PAM_SUCCESS)
        code = pam.acct_mgmt(handle, PAM_SILENT);
    if (code == PAM_SUCCESS && depth == SESSION_ACCOUNT_ONLY) {
        if (establish_credentials(handle) == PAM_SUCCESS)
            (void)pam.setcred(handle, PAM_DELETE_CRED | PAM_SILENT);
        (void)pam.end(handle, code);
        take_system_environment();
        return 0;
    }
    if (code == PAM_SUCCESS)
        code = establish_credentials(handle);
    if (code == PAM_SUCCESS)
        code = open_in_own_cgroup(handle);
    if (code != PAM_SUCCESS) {
        failed = refuse(service, user, pam.strerror(handle, code), code, why);
        if (handle != NULL)
            (void)pam.end(handle, code);
        return failed;
    }

    session = handle;
    take_environment();
    return 0;
}

void pam_session_close(void)
{
    if (session == NULL)
        return;

    /* Only a process in the scope of a session may release it, and this process has left the scope. Without the
     * variable, pam_systemd does not try; logind ends the session when this process exits. */
    (void)pam.putenv(session, "XDG_SESSION_ID");
    (void)pam.setcred(session, PAM_DELETE_CRED | PAM_SILENT); /* the run is over, whatever these return */
    (void)pam.end(session, pam.close_session(session, PAM_SILENT));
    session = NULL;
}
