#include "lib/sandbox/obstacles.h"

#include <stdio.h>
#include <string.h>

#include "lib/shell/command_uses.h"

/* Each look-up scans all mounts, on the node's loop. */
static bool may_look_up(struct obstacles *obstacles)
{
    if (obstacles->lookups == SANDBOX_LOOKUPS_MAX)
        return false;
    obstacles->lookups++;
    return true;
}

/* `path` NULL: the obstacle is no file. */
static void note(struct obstacles *obstacles, enum obstacle_kind kind, const char *shown, const char *path,
                 bool is_folder)
{
    struct obstacle *obstacle = &obstacles->of[kind];
    if (obstacle->is_found)
        return;
    obstacle->is_found = true;
    (void)snprintf(obstacle->shown, sizeof obstacle->shown, "%.*s",
                   (int)utf8_cut(shown, strlen(shown), sizeof obstacle->shown - 1), shown);
    (void)snprintf(obstacle->folder, sizeof obstacle->folder, "%.*s",
                   path != NULL && strlen(path) < sizeof obstacle->folder ? (int)strlen(path) : 0,
                   path != NULL ? path : "");
    char *slash = strrchr(obstacle->folder, '/');
    if (!is_folder && slash != NULL && slash > obstacle->folder)
        *slash = '\0';
}

static void need_file(struct needs *needs, const char *path, bool is_written)
{
    for (int i = 0; i < needs->file_count; i++)
        if (needs->files[i].is_written == is_written && strcmp(needs->files[i].path, path) == 0)
            return;

    const bool fits = needs->file_count < NEEDED_FILES_MAX && strlen(path) < COMMAND_WORD_SIZE;
    if (path[0] != '/' || !fits) {
        needs->has_unknown = true;
        return;
    }
    struct needed_file *file = &needs->files[needs->file_count++];
    memcpy(file->path, path, strlen(path) + 1);
    file->is_written = is_written;
}

/* --- in a command --- */

struct search {
    const struct sandbox *sandbox;
    struct obstacles *obstacles;
    char scratch[COMMAND_WORD_SIZE]; /* the file in /tmp that this command is reported for */
    bool awaits_database;            /* the next path is that of sqlite3 */
};

static bool is_one_of(const char *word, const char *const *list)
{
    while (*list != NULL && strcmp(word, *list) != 0)
        list++;
    return *list != NULL;
}

static void look_at_program(struct search *search, const char *path)
{
    static const char *const privileged[] = {"sudo",   "su",       "doas", "pkexec", "shutdown",
                                             "reboot", "poweroff", "halt", NULL};
    static const char *const mailers[] = {"mail", "mailx", "mutt", "sendmail", NULL};
    const char *name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
    search->awaits_database = strcmp(name, "sqlite3") == 0;
    if (!search->sandbox->has_no_new_privileges)
        return;
    if (is_one_of(name, privileged))
        note(search->obstacles, OBSTACLE_PRIVILEGES, name, NULL, false);
    if (command_is_among(name, " logrotate certbot docker podman systemctl "))
        note(search->obstacles, OBSTACLE_ADMINISTRATION, name, NULL, false);
    if (is_one_of(name, mailers))
        note(search->obstacles, OBSTACLE_MAIL, name, NULL, false);
}

/* A file that the command uses and then removes is private to it. */
static void look_at_own(struct search *search, const struct command_use *use)
{
    struct obstacle *own = &search->obstacles->of[OBSTACLE_OWN];
    size_t size = strlen(use->path);
    if (use->kind == USE_FOLDER)
        return;
    if (use->kind == USE_REMOVED && strncmp(search->scratch, use->path, size) == 0) {
        own->is_found = false;
    } else if (!own->is_found) {
        (void)snprintf(search->scratch, sizeof search->scratch, "%s", use->path);
        note(search->obstacles, OBSTACLE_OWN, use->text, use->path, true);
        search->obstacles->needs.has_unknown |= use->kind == USE_REMOVED; /* only its owner may remove it */
    }
}

static void look_at_use(void *arg, const struct command_use *use)
{
    struct search *search = arg;
    if (use->kind == USE_PROGRAM)
        look_at_program(search, use->path);
    if (use->kind == USE_FOLDER)
        (void)snprintf(search->obstacles->directory, COMMAND_WORD_SIZE, "%s", use->path);
    if (use->kind == USE_NAMED && search->awaits_database) {
        (void)snprintf(search->obstacles->database, COMMAND_WORD_SIZE, "%s", use->path);
        search->awaits_database = false;
    }
    if (use->path[0] != '/' || !may_look_up(search->obstacles) ||
        (use->is_folder && sandbox_opens_below(search->sandbox, use->path)))
        return;
    enum sandbox_access access = sandbox_access(search->sandbox, use->path);
    bool writes = use->kind == USE_WRITTEN || use->kind == USE_CHANGED || use->kind == USE_REMOVED;
    /* The target of cp or rm may be a folder. A name without a dot is taken for one. */
    bool is_folder = use->is_folder || (use->kind != USE_WRITTEN && strchr(strrchr(use->path, '/'), '.') == NULL);
    if (access == SANDBOX_OWN)
        look_at_own(search, use);
    else if (access == SANDBOX_HIDDEN)
        note(search->obstacles, OBSTACLE_HIDDEN, use->text[0] == '~' ? use->text : use->path, use->path, true);
    else if (access == SANDBOX_READ_ONLY && writes)
        note(search->obstacles, OBSTACLE_READ_ONLY, use->path, use->path, is_folder);

    /* An argument may be a file of any kind, or none. */
    const bool is_used = use->kind != USE_NAMED && access == SANDBOX_READ_ONLY;
    if (access == SANDBOX_HIDDEN || is_used)
        need_file(&search->obstacles->needs, use->path, writes);
}

static void look_at_copy(void *arg, const char *path)
{
    const struct search *search = arg;
    need_file(&search->obstacles->needs, path, false);
    if (command_is_among(path, " / /etc /root "))
        note(search->obstacles, OBSTACLE_ROOT_FILES, path, NULL, false);
}

void obstacles_in_command(const struct sandbox *sandbox, const char *command, const char *home, const char *cwd,
                          struct obstacles *obstacles)
{
    struct search search = {.sandbox = sandbox, .obstacles = obstacles};
    const struct command_reader reader = {
        .home = home, .cwd = cwd, .found = look_at_use, .copied = look_at_copy, .arg = &search};
    (void)snprintf(obstacles->directory, sizeof obstacles->directory, "%s", cwd != NULL ? cwd : "");
    command_uses_find(command, &reader);

    const struct obstacle *of = obstacles->of;
    obstacles->needs.has_root |= of[OBSTACLE_ROOT_FILES].is_found || of[OBSTACLE_ADMINISTRATION].is_found;
    obstacles->needs.has_unknown |= of[OBSTACLE_PRIVILEGES].is_found;
}

void obstacles_in_folder(const struct sandbox *sandbox, const char *cwd, struct obstacles *obstacles)
{
    if (cwd != NULL && cwd[0] == '/' && may_look_up(obstacles) && sandbox_access(sandbox, cwd) == SANDBOX_HIDDEN) {
        note(obstacles, OBSTACLE_HIDDEN, cwd, cwd, true);
        need_file(&obstacles->needs, cwd, false);
    }
}

/* The value may be a list, as in PATH. */
void obstacles_in_variable(const struct sandbox *sandbox, const char *value, struct obstacles *obstacles)
{
    while (*value == '/' && obstacles->lookups < SANDBOX_LOOKUPS_MAX) {
        char path[COMMAND_WORD_SIZE];
        size_t size = strcspn(value, ":");
        (void)snprintf(path, sizeof path, "%.*s", (int)utf8_cut(value, size, sizeof path - 1), value);
        obstacles_in_folder(sandbox, path, obstacles);
        value += size + (value[size] == ':');
    }
}

/* --- in output --- */

static bool has_one_of(const char *line, const char *const *list)
{
    while (*list != NULL && strstr(line, *list) == NULL)
        list++;
    return *list != NULL;
}

static bool is_path_character(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           (c != '\0' && strchr("_./-~+@", c) != NULL);
}

/* Gets the next absolute path of the line, normalised: "//etc" is a folder of the system, too. False at the end. */
static bool next_path(const char *line, const char **at, char out[COMMAND_WORD_SIZE])
{
    for (; **at != '\0'; (*at)++) {
        if (**at != '/' || (*at > line && (is_path_character((*at)[-1]) || (*at)[-1] == ':')))
            continue;
        const char *begin = *at;
        while (is_path_character(**at))
            (*at)++;
        (void)snprintf(out, COMMAND_WORD_SIZE, "%.*s", (int)(*at - begin), begin);
        const bool is_folder = out[strlen(out) - 1] == '/';
        command_normalise_path(out);
        if (is_folder && out[1] != '\0') /* it had this slash, so there is space */
            memcpy(out + strlen(out), "/", 2);
        return true;
    }
    return false;
}

/* The path before `error`, as in "touch: cannot touch 'log/a': Permission denied". */
static void find_relative_path(const char *line, const char *error, const char *directory, char ret[COMMAND_WORD_SIZE])
{
    const char *end = strstr(line, error);
    if (end == NULL || directory[0] != '/')
        return;

    while (end > line && !is_path_character(end[-1]))
        end--;
    const char *begin = end;
    while (begin > line && is_path_character(begin[-1]))
        begin--;

    const int size = snprintf(ret, COMMAND_WORD_SIZE, "%s/%.*s", directory, (int)(end - begin), begin);
    if (size < COMMAND_WORD_SIZE)
        command_normalise_path(ret);
    else
        ret[0] = '\0';
}

/* The last path counts: a message begins with the program, and names the source before the target. "": none. */
static void find_failed_path(const char *line, const char *error, const char *directory, char ret[COMMAND_WORD_SIZE])
{
    const char *at = line + strcspn(line, ": ");
    if (line[0] == '/' && strncmp(at, error, strlen(error)) == 0)
        at = line;

    ret[0] = '\0';
    while (next_path(line, &at, ret))
        continue;
    if (ret[0] == '\0')
        find_relative_path(line, error, directory, ret);
}

static void look_at_read_only(const struct sandbox *sandbox, const char *path, struct obstacles *obstacles)
{
    if (sandbox_access(sandbox, path[0] != '\0' ? path : "/") != SANDBOX_READ_ONLY)
        return;
    note(obstacles, OBSTACLE_READ_ONLY, path[0] != '\0' ? path : "most folders", path, false);
    need_file(&obstacles->needs, path, true);
}

/* True if the line is the error of a program that needs setuid, setgid or a capability. */
static bool look_at_privileges(const char *line, struct obstacles *obstacles)
{
    static const char *const sudo[] = {"\"no new privileges\" flag", "sudo: effective uid is not 0", NULL};
    static const char *const mail[] = {"postdrop: warning: mail_queue_enter",
                                       "Failed to create spool file",
                                       "Failed to create directory \"/var/spool/exim",
                                       "Cannot open main log file",
                                       "can not chdir(/var/spool/",
                                       NULL};
    static const char *const ping[] = {"ping: Operation not permitted", "ping: socket: Operation not permitted", NULL};
    if (has_one_of(line, sudo)) {
        note(obstacles, OBSTACLE_PRIVILEGES, "sudo", NULL, false);
        obstacles->needs.has_unknown = true;
    } else if (has_one_of(line, ping)) {
        note(obstacles, OBSTACLE_PRIVILEGES, "ping", NULL, false);
    } else if (has_one_of(line, mail)) {
        note(obstacles, OBSTACLE_MAIL, "sendmail", NULL, false);
    } else {
        return false;
    }
    return true;
}

static void look_at_line(const struct sandbox *sandbox, const char *line, struct obstacles *obstacles)
{
    static const char *const missing[] = {"No such file or directory", ": not found", "can't cd to", NULL};
    static const char *const denied[] = {"Permission denied", ": permission denied" /* Go, as in restic */,
                                         ".service: Access denied", "Interactive authentication required", NULL};
    static const char *const login[] = {"denied (publickey", "denied (password", "denied, please try again", NULL};
    char path[COMMAND_WORD_SIZE];
    bool is_missing = has_one_of(line, missing), is_denied = has_one_of(line, denied);
    if (sandbox->has_no_new_privileges && look_at_privileges(line, obstacles))
        return;

    obstacles->is_denied |= is_denied;
    if (is_denied && !has_one_of(line, login)) {
        obstacles->is_file_denied = true;
        find_failed_path(line, ": Permission denied", obstacles->directory, path);
        need_file(&obstacles->needs, path, true);
    } else if (strcasestr(line, "Read-only file system") != NULL) {
        find_failed_path(line, ": Read-only", obstacles->directory, path);
        look_at_read_only(sandbox, path, obstacles);
    } else if (strstr(line, "attempt to write a readonly database") != NULL) {
        look_at_read_only(sandbox, obstacles->database, obstacles);
    }

    for (const char *at = line; (is_missing || is_denied) && next_path(line, &at, path) && may_look_up(obstacles);) {
        enum sandbox_access access = sandbox_access(sandbox, path);
        bool is_speaker = line[0] == '/' && at == line + strcspn(line, ": ") &&
                          strstr(at, ": line ") == at; /* a script that has started */
        if (!is_speaker && (access == SANDBOX_HIDDEN || (access == SANDBOX_OWN && is_missing)))
            note(obstacles, (enum obstacle_kind)access, path, path, true);
        if (!is_speaker && access == SANDBOX_HIDDEN)
            need_file(&obstacles->needs, path, true);
    }
}

void obstacles_in_output(const struct sandbox *sandbox, struct bytes output, struct obstacles *obstacles)
{
    for (size_t at = 0; at < output.size;) {
        char line[4 * COMMAND_WORD_SIZE];
        const char *begin = (const char *)output.data + at, *end = memchr(begin, '\n', output.size - at);
        size_t size = end != NULL ? (size_t)(end - begin) : output.size - at;
        size_t kept = size < sizeof line ? size : sizeof line - 1;
        memcpy(line, begin, kept);
        line[kept] = '\0';
        look_at_line(sandbox, line, obstacles);
        at += size + 1;
    }
}

static void conceal_folder(const struct sandbox *sandbox, enum obstacle_kind kind, char folder[COMMAND_WORD_SIZE])
{
    if (kind != OBSTACLE_READ_ONLY)
        (void)snprintf(folder, COMMAND_WORD_SIZE, "%s", sandbox_mount_point(sandbox, folder));
    else
        folder[0] = '\0'; /* its mount point is mostly the root */
}

void obstacles_conceal(const struct sandbox *sandbox, const char *known, struct obstacles *obstacles)
{
    for (int kind = 0; kind < OBSTACLE_KINDS; kind++) {
        struct obstacle *obstacle = &obstacles->of[kind];
        if (obstacle->shown[0] != '/' || strstr(known, obstacle->shown) != NULL)
            continue;
        if (strstr(known, obstacle->folder) == NULL)
            conceal_folder(sandbox, (enum obstacle_kind)kind, obstacle->folder);
        if (obstacle->folder[0] != '\0')
            memcpy(obstacle->shown, obstacle->folder, sizeof obstacle->shown);
        else
            (void)snprintf(obstacle->shown, sizeof obstacle->shown, "a folder that the output names");
    }
}

/* --- words --- */

static const char *own_folder(const struct obstacle *obstacle)
{
    return strncmp(obstacle->folder, "/var", 4) == 0 ? "/var/tmp" : "/tmp";
}

void obstacle_describe(const struct sandbox *sandbox, enum obstacle_kind kind, const struct obstacles *obstacles,
                       struct buffer *out)
{
    const struct obstacle *obstacle = &obstacles->of[kind];
    char service[sizeof SANDBOX_WORDS + sizeof sandbox->unit + sizeof ".service"];
    const char *shown = obstacle->shown;
    (void)snprintf(service, sizeof service, SANDBOX_WORDS "%s.service", sandbox->unit);
    if (kind == OBSTACLE_READ_ONLY)
        buffer_appendf(out, "%s does not let its jobs write to %s", service, shown);
    else if (kind == OBSTACLE_OWN)
        buffer_appendf(out, "jobs in %s have a %s of their own, which other programs do not see", service,
                       own_folder(obstacle));
    else if (kind == OBSTACLE_HIDDEN)
        buffer_appendf(out, "%s hides %s from its jobs", service, shown);
    else if (kind == OBSTACLE_ADMINISTRATION)
        buffer_appendf(out, "%s mostly needs the rights of root, which no sandboxed job has", shown);
    else if (kind == OBSTACLE_ROOT_FILES)
        buffer_appendf(out, "only root has access to all files in %s, and this job runs without the rights of root",
                       shown);
    else if (kind == OBSTACLE_MAIL && strcmp(shown, "sendmail") != 0)
        buffer_appendf(out, "%s calls sendmail, which mostly needs rights that no job in %s has", shown, service);
    else
        buffer_appendf(out, "%s needs rights that no job in %s has", shown, service);
}
