#include "lib/sandbox/sandbox.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/limits.h"
#include "lib/shell/command_uses.h"

/* --- the packaged service --- */

/* The longest matching path applies. packaging/tests/in-machine.sh checks each line in the service. */
static const struct {
    const char *path;
    enum sandbox_access access;
} rules[] = {
    {"/var/lib/chronos-jobs", SANDBOX_WRITABLE},
    /* PrivateTmp= */
    {"/tmp", SANDBOX_OWN},
    {"/var/tmp", SANDBOX_OWN},
    /* With ProtectProc= or ProtectKernelTunables=, systemd 252 leaves these writable despite ProtectSystem=strict. */
    {"/run", SANDBOX_WRITABLE},
    {"/run/lock", SANDBOX_WRITABLE},
    {"/var/run", SANDBOX_WRITABLE},
    {"/var/lock", SANDBOX_WRITABLE},
    /* ProtectHome= */
    {"/home", SANDBOX_HIDDEN},
    {"/root", SANDBOX_HIDDEN},
    {"/run/user", SANDBOX_HIDDEN},
    /* ProtectKernelModules= */
    {"/lib/modules", SANDBOX_HIDDEN},
    {"/usr/lib/modules", SANDBOX_HIDDEN},
    /* PrivateDevices= */
    {"/dev", SANDBOX_HIDDEN},
    {"/dev/null", SANDBOX_WRITABLE},
    {"/dev/zero", SANDBOX_WRITABLE},
    {"/dev/full", SANDBOX_WRITABLE},
    {"/dev/random", SANDBOX_WRITABLE},
    {"/dev/urandom", SANDBOX_WRITABLE},
    {"/dev/tty", SANDBOX_WRITABLE},
    {"/dev/pts", SANDBOX_WRITABLE},
    {"/dev/shm", SANDBOX_WRITABLE},
    {"/dev/fd", SANDBOX_WRITABLE},
    {"/dev/stdin", SANDBOX_WRITABLE},
    {"/dev/stdout", SANDBOX_WRITABLE},
    {"/dev/stderr", SANDBOX_WRITABLE},
    {"/dev/log", SANDBOX_WRITABLE},
};

bool sandbox_is_below(const char *path, const char *folder)
{
    size_t size = strlen(folder);
    return strncmp(path, folder, size) == 0 && (path[size] == '\0' || path[size] == '/');
}

static enum sandbox_access packaged_access(const char *path)
{
    enum sandbox_access access = SANDBOX_READ_ONLY; /* ProtectSystem=strict */
    size_t longest = 0;
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        size_t size = strlen(rules[i].path);
        if (size > longest && sandbox_is_below(path, rules[i].path)) {
            longest = size;
            access = rules[i].access;
        }
    }
    return access;
}

/* --- the mounts of a process --- */

/* A line of /proc/self/mountinfo, see proc(5). */
struct mount {
    char root[256], point[256], options[4], type[16], device_options[4];
    bool has_hidepid;
};

static void unescape(char *text)
{
    char *to = text;
    for (; *text != '\0'; to++) {
        bool is_octal = text[0] == '\\' && strspn(text + 1, "01234567") >= 3;
        *to = is_octal ? (char)((text[1] - '0') << 6 | (text[2] - '0') << 3 | (text[3] - '0')) : *text;
        text += is_octal ? 4 : 1;
    }
    *to = '\0';
}

static bool parse_mount(const char *text, size_t size, struct mount *ret)
{
    char line[1024], blank[2];
    (void)snprintf(line, sizeof line, "%.*s", (int)(size < sizeof line ? size : sizeof line - 1), text);
    const char *rest = strstr(line, " - ");
    if (rest == NULL ||
        sscanf(line, "%*s %*s %*s %255s%1[ ]%255s%1[ ]%2s", ret->root, blank, ret->point, blank, ret->options) != 5 ||
        sscanf(rest, " - %15s %*s %2s", ret->type, ret->device_options) != 2)
        return false;
    unescape(ret->point);
    ret->has_hidepid = strstr(rest, ",hidepid=") != NULL;
    return true;
}

static enum sandbox_access access_of(const struct mount *mount)
{
    bool is_read_only = strcmp(mount->options, "ro") == 0;
    bool is_covered = is_read_only && strcmp(mount->type, "tmpfs") == 0 && strcmp(mount->root, "/") == 0;
    if (strstr(mount->root, "/inaccessible/") != NULL)
        return SANDBOX_HIDDEN;
    if (strstr(mount->root, "/systemd-private-") != NULL)
        return SANDBOX_OWN;
    if (is_covered && strcmp(mount->point, "/") != 0 && packaged_access(mount->point) == SANDBOX_HIDDEN)
        return SANDBOX_HIDDEN; /* PrivateDevices=, ProtectHome=tmpfs */
    /* A file system that is read-only itself is so for cron, too. */
    return is_read_only && strcmp(mount->device_options, "ro") != 0 ? SANDBOX_READ_ONLY : SANDBOX_WRITABLE;
}

/* Since version 248, systemd mounts this folder for each service that has mounts of its own. */
static void read_unit(const struct mount *mount, struct sandbox *sandbox)
{
    static const char folder[] = "/systemd/propagate/", ending[] = ".service";
    const char *name = strstr(mount->root, folder), *end = name != NULL ? strstr(name, ending) : NULL;
    if (end == NULL || strcmp(mount->point, "/run/systemd/incoming") != 0)
        return;
    name += sizeof folder - 1;
    (void)snprintf(sandbox->unit, sizeof sandbox->unit, "%.*s", (int)(end - name), name);
}

static void read_type(const struct mount *mount, struct sandbox *sandbox)
{
    if (strcmp(mount->point, "/proc") == 0)
        sandbox->hides_processes = mount->has_hidepid;
    if (!command_is_among(mount->type, " ext2 ext3 ext4 xfs btrfs zfs f2fs tmpfs overlay "))
        buffer_append(&sandbox->remote, mount->point, strlen(mount->point) + 1);
}

void sandbox_init(struct sandbox *sandbox, const char *mountinfo, bool has_no_new_privileges)
{
    *sandbox = (struct sandbox){.has_no_new_privileges = has_no_new_privileges};
    buffer_init(&sandbox->mounts, SANDBOX_MOUNTS_BYTES_MAX);
    buffer_init(&sandbox->remote, SANDBOX_MOUNTS_BYTES_MAX);
    for (const char *line = mountinfo; *line != '\0'; line += *line == '\n') {
        struct mount mount;
        size_t size = strcspn(line, "\n");
        if (parse_mount(line, size, &mount)) {
            read_unit(&mount, sandbox);
            read_type(&mount, sandbox);
            buffer_append_char(&sandbox->mounts, (char)('0' + access_of(&mount)));
            buffer_append(&sandbox->mounts, mount.point, strcmp(mount.point, "/") == 0 ? 0 : strlen(mount.point));
            buffer_append_char(&sandbox->mounts, '\0');
        }
        line += size;
    }
    if (sandbox->mounts.failed != STATUS_OK || sandbox->remote.failed != STATUS_OK)
        sandbox->unit[0] = '\0';
}

void sandbox_deinit(struct sandbox *sandbox)
{
    buffer_deinit(&sandbox->mounts);
    buffer_deinit(&sandbox->remote);
}

/* --- questions --- */

static enum sandbox_access mounted_access(const struct sandbox *sandbox, const char *path, const char **ret_point)
{
    enum sandbox_access access = SANDBOX_WRITABLE;
    size_t longest = 0;
    for (size_t at = 0; at < sandbox->mounts.size; at += strlen(sandbox->mounts.data + at) + 1) {
        const char *mount = sandbox->mounts.data + at;
        if (strlen(mount) >= longest && sandbox_is_below(path, mount + 1)) { /* a later mount covers an earlier one */
            longest = strlen(mount);
            *ret_point = mount + 1;
            access = (enum sandbox_access)(mount[0] - '0');
        }
    }
    return access;
}

static const char *without_link(const char *path)
{
    return sandbox_is_below(path, "/var/run") ? path + strlen("/var") : path;
}

const char *sandbox_mount_point(const struct sandbox *sandbox, const char *path)
{
    const char *point = "";
    (void)mounted_access(sandbox, without_link(path), &point);
    return point;
}

enum sandbox_access sandbox_access(const struct sandbox *sandbox, const char *path)
{
    const char *ignored;
    if (sandbox_is_below(path, "/dev/tcp") || sandbox_is_below(path, "/dev/udp")) /* bash connects, and opens no file */
        return SANDBOX_WRITABLE;
    enum sandbox_access packaged = packaged_access(path);
    if (sandbox == NULL)
        return packaged;
    /* No mount shows the usual devices, and the links to /run. */
    if (packaged == SANDBOX_WRITABLE && (sandbox_is_below(path, "/dev") || sandbox_is_below(path, "/var/lock")))
        return SANDBOX_WRITABLE;
    return mounted_access(sandbox, without_link(path), &ignored);
}

bool sandbox_opens_below(const struct sandbox *sandbox, const char *folder)
{
    if (strcmp(folder, "/") == 0 || strcmp(folder, "/dev") == 0)
        return true;
    for (size_t at = 0; at < sandbox->mounts.size; at += strlen(sandbox->mounts.data + at) + 1)
        if (sandbox->mounts.data[at] == '0' + SANDBOX_WRITABLE &&
            sandbox_is_below(sandbox->mounts.data + at + 1, folder))
            return true;
    return false;
}

bool sandbox_is_local(const struct sandbox *sandbox, const char *path)
{
    for (size_t at = 0; at < sandbox->remote.size; at += strlen(sandbox->remote.data + at) + 1)
        if (sandbox_is_below(path, sandbox->remote.data + at))
            return false;
    return true;
}

void sandbox_describe(const struct sandbox *sandbox, struct buffer *out)
{
    const char *unseen[3];
    int count = 0;
    if (sandbox_access(sandbox, "/home") == SANDBOX_HIDDEN)
        unseen[count++] = "homes";
    if (sandbox == NULL || sandbox->hides_processes)
        unseen[count++] = "other users' processes";
    if (sandbox_access(sandbox, "/tmp") == SANDBOX_OWN)
        unseen[count++] = "the machine's /tmp";

    if (count == 0) {
        buffer_append_string(out, "has the restrictions of that service");
        return;
    }
    buffer_appendf(out, "cannot see %s", unseen[0]);
    for (int i = 1; i < count; i++)
        buffer_appendf(out, "%s%s", i == count - 1 ? " or " : ", ", unseen[i]);
}
