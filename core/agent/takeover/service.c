#include "agent/takeover/service.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/cron/handover.h"
#include "agent/unit/tool.h"
#include "lib/base/system_clock.h"

#define UNITS_FOLDER "/run/systemd/system"
#define SHELL_COMMAND "/bin/sh -c 'trap : HUP; \"$$0\" stand-in $$$$; exec \"$$@\"' "
#define PATH_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/_.+-"

enum { PATH_SIZE = 128, CGROUPS_SIZE_MAX = 16 << 10 };

static const char *const names[] = {"cron.service", "crond.service", "cronie.service", NULL};

const char *cron_service_of(pid_t pid)
{
    char text[PATH_SIZE];
    struct buffer cgroups;
    struct error ignored; /* then it is in no unit */
    const char *found = NULL;
    buffer_init(&cgroups, CGROUPS_SIZE_MAX);
    (void)snprintf(text, sizeof text, "/proc/%d/cgroup", (int)pid);
    const bool is_read = file_read(text, &cgroups, &ignored) == STATUS_OK && cgroups.size > 0;
    for (const char *const *name = names; is_read && *name != NULL; name++) {
        (void)snprintf(text, sizeof text, "/%s\n", *name);
        found = strstr(cgroups.data, text) != NULL ? *name : found;
    }
    buffer_deinit(&cgroups);
    return found;
}

/* --- the unit --- */

/* Any other setting may change what the commands of the service can do. A prefix covers a family of keys. */
static bool is_harmless(const char *key, const char *value)
{
    static const char *const prefixes[] = {"ExecStart=", "ExecReload=", "Environment",      "IgnoreSIGPIPE=",
                                           "KillMode=",  "Restart",     "StartLimit",       "Timeout",
                                           "Syslog",     "Standard",    "Type=simple",      "Type=exec",
                                           "OOMPolicy=", "UMask=0022",  "TasksMax=infinity"};
    char setting[PATH_SIZE];
    (void)snprintf(setting, sizeof setting, "%s=%s", key, value);
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncmp(setting, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

static bool matches_any(const char *text, const char *const *patterns)
{
    for (; *patterns != NULL; patterns++)
        if (fnmatch(*patterns, text, 0) == 0)
            return true;
    return false;
}

/* The images of LXC and Incus turn the sandbox of each service off, and so set many keys to their defaults. */
static bool has_default(const struct unit *unit, const char *key)
{
    static const char *const switches[] = {"*.Protect*",
                                           "*.Private*",
                                           "*.Restrict*",
                                           "*.NoNewPrivileges",
                                           "*.DynamicUser",
                                           "*.LockPersonality",
                                           "*.MemoryDenyWriteExecute",
                                           "*.RemoveIPC",
                                           NULL};
    static const char *const offs[] = {"no", "false", "off", "0", NULL};
    static const char *const defaults[] = {"*.ProcSubset=all", "*.ProtectProc=default", "*.KeyringMode=private",
                                           "*.Nice=0",         "*.UMask=022",           NULL};
    const char *value = unit_value(unit, key);
    if (value == NULL) /* An empty value resets a key, but an empty set of capabilities is a limit. */
        return strcmp(key, "Service.CapabilityBoundingSet") != 0;
    if (matches_any(key, switches) && matches_any(value, offs))
        return true;

    char setting[PATH_SIZE];
    (void)snprintf(setting, sizeof setting, "%s=%s", key, value);
    return matches_any(setting, defaults);
}

enum status cron_service_plan(const struct unit *unit, const char *program, struct buffer *out, struct error *err)
{
    static const char section[] = "Service.";
    const char *command = "", *kill_mode = unit_value(unit, "Service.KillMode");
    for (struct unit_setting one = {NULL, NULL}; unit_next(unit, &one);) {
        const char *key = strncmp(one.key, section, strlen(section)) == 0 ? one.key + strlen(section) : NULL;
        if (key != NULL && !is_harmless(key, one.value) && !has_default(unit, one.key))
            return error_set(err, STATUS_INVALID, "%.140s has %.60s=, which would not apply to the lines",
                             unit_file_of(unit, &one), key);
        if (key != NULL && strcmp(key, "ExecStart") == 0 && one.value[0] != '\0' &&
            strncmp(one.value, SHELL_COMMAND, strlen(SHELL_COMMAND)) != 0)
            command = one.value;
    }
    if (kill_mode == NULL || strcmp(kill_mode, "process") != 0)
        return error_set(err, STATUS_INVALID, "%s lacks KillMode=process, so a restart would end running commands",
                         unit->name);
    const size_t size = strcspn(command, " \t");
    const char *slash = memrchr(command, '/', size);
    if (command[0] != '/' || strncmp(slash, "/cron", strlen("/cron")) != 0 || slash + strlen("/crond") < command + size)
        return error_set(err, STATUS_INVALID, "ExecStart= of %s does not begin with the path of cron", unit->name);
    if (program[strspn(program, PATH_CHARACTERS)] != '\0')
        return error_set(err, STATUS_INVALID, "the path of the agent has a character that a unit would need quoted");
    buffer_appendf(out,
                   "# The Chronos agent runs the crontabs; `chronos agent replace-cron --undo` ends that.\n"
                   "[Service]\nExecStart=\nExecStart=" SHELL_COMMAND "%s %s\n",
                   program, command);
    return out->failed ? error_no_memory(err) : STATUS_OK;
}

/* `systemctl set-property` writes limits there. */
static bool has_properties(const char *base, const char *name)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/systemd/system.control/%s.d", base, name);
    return access(path, F_OK) == 0;
}

enum status cron_service_read(const char *name, const char *program, struct buffer *out, struct error *err)
{
    struct unit unit;
    if (has_properties("/etc", name) || has_properties("/run", name))
        return error_set(err, STATUS_INVALID,
                         "%s has limits from `systemctl set-property`, which would not apply to the lines", name);
    unit_init(&unit, name);
    enum status status = unit_load(&unit, NULL, "", err);
    if (status == STATUS_OK)
        status = cron_service_plan(&unit, program, out, err);
    unit_deinit(&unit);
    return status;
}

/* --- the drop-in --- */

struct place {
    char folder[PATH_SIZE], file[2 * PATH_SIZE];
};

/* Drop-ins apply in the order of their names. */
static struct place place_of(const char *name)
{
    struct place place;
    (void)snprintf(place.folder, sizeof place.folder, UNITS_FOLDER "/%s.d", name);
    (void)snprintf(place.file, sizeof place.file, UNITS_FOLDER "/%s.d/zz-chronos.conf", name);
    return place;
}

static enum status reload(struct error *err)
{
    return tool_run((const char *[]){"systemctl", "daemon-reload", NULL}, err);
}

bool cron_service_has(const char *name, struct bytes drop_in)
{
    const struct place place = place_of(name);
    struct buffer text;
    struct error ignored; /* then it differs */
    buffer_init(&text, UNIT_BYTES_MAX);
    const bool has = file_read(place.file, &text, &ignored) == STATUS_OK && text.size == drop_in.size &&
                     memcmp(text.data, drop_in.data, text.size) == 0;
    buffer_deinit(&text);
    return has;
}

bool cron_service_has_any(void)
{
    for (const char *const *name = names; *name != NULL; name++) {
        const struct place place = place_of(*name);
        if (access(place.file, F_OK) == 0)
            return true;
    }
    return false;
}

enum status cron_service_take_over(const char *name, struct bytes drop_in, struct error *err)
{
    const struct place place = place_of(name);
    const mode_t mask = umask(022);
    const bool is_written = directory_make(place.folder, 0755, err) == STATUS_OK &&
                            file_write_atomic(place.file, drop_in.data, drop_in.size, 0644, err) == STATUS_OK;
    (void)umask(mask);
    if (!is_written || reload(err) != STATUS_OK)
        return err->code;
    if (!handover_is_open(clock_wall_ms()))
        return error_set(err, STATUS_STALE, "systemd was too slow for a handover in this minute");
    return tool_run((const char *[]){"systemctl", "try-restart", name, NULL}, err);
}

enum status cron_service_restore(struct error *err)
{
    if (!cron_service_has_any())
        return STATUS_OK;
    for (const char *const *name = names; *name != NULL; name++) {
        const struct place place = place_of(*name);
        if (unlink(place.file) != 0 && errno != ENOENT)
            return error_set_errno(err, STATUS_IO, errno, "remove %s", place.file);
        (void)rmdir(place.folder); /* it may have other files */
    }
    return reload(err);
}
