#include "lib/crontab/systemd/timers.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

/* --- names --- */

static bool ends_with(const char *text, const char *end)
{
    return strlen(text) > strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

static void add_timers_of(const char *folder, struct buffer *names)
{
    DIR *list = opendir(folder);
    if (list == NULL)
        return;
    for (const struct dirent *entry; names->failed == STATUS_OK && (entry = readdir(list)) != NULL;) {
        char name[UNIT_NAME_SIZE] = "";
        (void)snprintf(name, sizeof name, "%s", entry->d_name);
        if (ends_with(name, ".timer"))
            buffer_append(names, name, sizeof name);
    }
    closedir(list);
}

/* A timer is enabled if another unit wants it: by a link in a folder such as timers.target.wants. */
static void add_wanted(const char *root, const char *place, struct buffer *names)
{
    char folder[FILE_PATH_SIZE], wants[FILE_PATH_SIZE];
    struct error ignored;
    DIR *list = snprintf(folder, sizeof folder, "%s%s", root, place) < FILE_PATH_SIZE ? opendir(folder) : NULL;
    if (list == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(list)) != NULL;)
        if ((ends_with(entry->d_name, ".wants") || ends_with(entry->d_name, ".requires")) &&
            path_join(wants, sizeof wants, folder, entry->d_name, &ignored) == STATUS_OK)
            add_timers_of(wants, names);
    closedir(list);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

enum status systemd_timer_names(const char *root, bool (*visit)(void *arg, const char *name), void *arg,
                                struct error *err)
{
    struct buffer names; /* UNIT_NAME_SIZE bytes each */
    buffer_init(&names, (size_t)SYSTEMD_TIMERS_MAX * UNIT_NAME_SIZE);
    for (const char *const *place = unit_folders; *place != NULL; place++)
        add_wanted(root, *place, &names);
    if (names.size > 0)
        qsort(names.data, names.size / UNIT_NAME_SIZE, UNIT_NAME_SIZE, by_name);
    for (size_t at = 0; at < names.size; at += UNIT_NAME_SIZE) {
        const bool is_repeated = at > 0 && strcmp(names.data + at, names.data + at - UNIT_NAME_SIZE) == 0;
        if (!is_repeated && !visit(arg, names.data + at))
            break;
    }
    const bool has_all = names.failed == STATUS_OK;
    buffer_deinit(&names);
    return has_all ? STATUS_OK : error_set(err, STATUS_TOO_MANY, "there are more than %d timers", SYSTEMD_TIMERS_MAX);
}

/* --- for the inventory --- */

struct walk {
    const char *root;
    bool (*visit)(void *arg, const struct systemd_timer *timer);
    void *arg;
};

static void append_values(const struct unit *unit, const char *key, const char *label, struct buffer *out)
{
    for (const char *value = NULL; (value = unit_next_value(unit, key, value)) != NULL;) {
        buffer_appendf(out, "%s%s%s", out->size > 0 ? "; " : "", label, *label != '\0' ? "=" : "");
        (void)unit_expand(unit, value, out);
    }
}

static bool visit_loaded(const struct walk *walk, const struct unit *unit, struct systemd_timer *timer)
{
    static const char *const keys[] = {"Timer.OnCalendar", "Timer.OnUnitActiveSec", "Timer.OnUnitInactiveSec",
                                       "Timer.OnBootSec",  "Timer.OnStartupSec",    "Timer.OnActiveSec"};
    char name[UNIT_NAME_SIZE];
    struct unit service;
    struct buffer when, command, user;
    struct error ignored;
    buffer_init(&when, UNIT_BYTES_MAX);
    buffer_init(&command, UNIT_BYTES_MAX);
    buffer_init(&user, UNIT_NAME_SIZE);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        append_values(unit, keys[i], strchr(keys[i], '.') + 1, &when);
    timer_read_times(unit, &timer->times, NULL);
    timer_service_name(unit, name);
    unit_init(&service, name);
    if (unit_load(&service, NULL, walk->root, &ignored) == STATUS_OK)
        append_values(&service, "Service.ExecStart", "", &command);
    const char *given = unit_value(&service, "Service.User");
    (void)unit_expand(&service, given != NULL ? given : "root", &user);
    timer->when = when.size > 0 ? when.data : "";
    timer->command = command.size > 0 ? command.data : name;
    timer->user = user.size > 0 ? user.data : "";
    const bool goes_on = walk->visit(walk->arg, timer);
    unit_deinit(&service);
    buffer_deinit(&when);
    buffer_deinit(&command);
    buffer_deinit(&user);
    return goes_on;
}

static bool visit_name(void *arg, const char *name)
{
    const struct walk *walk = arg;
    struct unit unit;
    struct error err;
    unit_init(&unit, name);
    const enum status status = unit_load(&unit, NULL, walk->root, &err);
    struct systemd_timer timer = {.name = name,
                                  .path = unit.path + (unit.path[0] != '\0' ? strlen(walk->root) : 0),
                                  .problem = status != STATUS_OK ? err.message : NULL};
    const bool goes_on = status == STATUS_OK ? visit_loaded(walk, &unit, &timer)
                                             : status == STATUS_NOT_FOUND || walk->visit(walk->arg, &timer);
    unit_deinit(&unit);
    return goes_on;
}

enum status systemd_timers_walk(const char *root, bool (*visit)(void *arg, const struct systemd_timer *timer),
                                void *arg, struct error *err)
{
    return systemd_timer_names(root, visit_name, &(struct walk){root, visit, arg}, err);
}
