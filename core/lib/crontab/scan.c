#include "lib/crontab/scan.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/crontab/crontab_internal.h"

enum { FOLDER_NAMES_MAX = 2 * CRON_INVENTORY_ENTRIES_MAX, PATHS_SIZE_MAX = 8 << 20 };
/* So that no user crowds out the others: the room that stays for each later crontab, and the notes of one. */
enum { RESERVED_ENTRIES = 100, RESERVED_SIZE = 64 << 10, FILE_NOTES_MAX = 3 };

void cron_scan_note(struct cron_scan *scan, enum cron_note_kind kind, const char *path, uint32_t line)
{
    cron_inventory_add_note(&scan->writer, &(struct cron_note){kind, path, line});
}

/* --- folders and files --- */

static int by_text(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Leaves out folders, and hidden files such as .placeholder. */
static size_t read_names(struct cron_scan *scan, DIR *list, char **names)
{
    size_t count = 0;
    for (const struct dirent *entry; count < FOLDER_NAMES_MAX && (entry = readdir(list)) != NULL;) {
        if (entry->d_name[0] == '.' || entry->d_type == DT_DIR)
            continue;
        names[count] = strdup(entry->d_name);
        scan->failed |= names[count] == NULL;
        count += names[count] != NULL;
    }
    qsort(names, count, sizeof *names, by_text);
    return count;
}

void cron_scan_list(struct cron_scan *scan, const char *folder, struct buffer *out)
{
    char path[FILE_PATH_SIZE];
    DIR *list = cron_rooted(scan->system.root, folder, path) ? opendir(path) : NULL;
    if (list == NULL) {
        if (errno != ENOENT && errno != ENOTDIR)
            cron_scan_note(scan, CRON_NOTE_UNREADABLE, folder, 0);
        return;
    }
    char **names = malloc(FOLDER_NAMES_MAX * sizeof *names);
    const size_t count = names != NULL ? read_names(scan, list, names) : 0;
    if (count == FOLDER_NAMES_MAX)
        cron_scan_note(scan, CRON_NOTE_LIMIT, folder, 0);
    for (size_t i = 0; i < count; i++) {
        buffer_appendf(out, "%s/", folder);
        cron_put_text(out, names[i]);
        free(names[i]);
    }
    scan->failed |= names == NULL || out->failed != STATUS_OK;
    free(names);
    closedir(list);
}

bool cron_scan_read(struct cron_scan *scan, const char *path, struct cron_file *ret)
{
    struct error ignored;
    const enum status status = cron_file_read(scan->system.root, path, ret, &ignored);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND && !S_ISDIR(ret->status.st_mode))
        cron_scan_note(scan, ret->note, path, 0);
    return status == STATUS_OK;
}

bool cron_scan_read_crontab(struct cron_scan *scan, const char *path, struct cron_file *ret)
{
    char full[FILE_PATH_SIZE], target[FILE_PATH_SIZE];
    struct stat link = {.st_mode = 0};
    if (cron_path_owner(path) == NULL && cron_rooted(scan->system.root, path, full))
        (void)lstat(full, &link);
    if (!S_ISLNK(link.st_mode))
        return cron_scan_read(scan, path, ret);

    struct error ignored;
    *ret = (struct cron_file){.note = CRON_NOTE_SPECIAL}; /* for a link without a target */
    enum status status = STATUS_NOT_FOUND;
    if (realpath(full, target) != NULL)
        status = cron_file_read("", target, ret, &ignored);
    if (status != STATUS_OK)
        cron_scan_note(scan, ret->note, path, 0);

    /* Debian's cron wants root to own the link, too. */
    ret->is_linked = true;
    if (scan->system.flavour == CRON_FLAVOUR_DEBIAN && link.st_uid != 0)
        ret->status.st_uid = link.st_uid;
    return status == STATUS_OK;
}

/* --- crontabs --- */

struct crontab {
    struct cron_scan *scan;
    struct cron_place place;
    enum cron_obstacle ignored;
    bool is_packaged, is_linked;
    size_t count_max, size_max; /* of the writer, after this file */
    uint32_t refused;
    char known[CRON_USER_MAX + 1]; /* the last user that was found */
};

static bool is_packaged(const struct cron_scan *scan, const char *path)
{
    char line[FILE_PATH_SIZE];
    return snprintf(line, sizeof line, "\n%s\n", path) < FILE_PATH_SIZE &&
           strstr(cron_text_of(&scan->packaged), line) != NULL;
}

static enum cron_obstacle judge(struct crontab *tab, const struct cron_line *line)
{
    const struct cron_scan_options *options = tab->scan->options;
    const char *user = line->entry.user;
    if (tab->ignored != CRON_OBSTACLE_NONE)
        return tab->ignored;
    if (strcmp(user, tab->known) != 0 && !cron_system_has_user(&tab->scan->system, user, NULL))
        return CRON_OBSTACLE_UNKNOWN_USER;
    (void)snprintf(tab->known, sizeof tab->known, "%s", user);
    if (line->obstacle != CRON_OBSTACLE_NONE)
        return line->obstacle;
    if (tab->scan->system.is_clustered && cron_path_owner(tab->place.path) != NULL)
        return CRON_OBSTACLE_CLUSTERED;
    if (tab->is_linked)
        return CRON_OBSTACLE_LINK;
    if (tab->is_packaged && cron_package_has_line(tab->place.path, line->entry.command))
        return CRON_OBSTACLE_PACKAGE;
    if (!options->allows_adoption)
        return CRON_OBSTACLE_HOST_NOT_ALLOWED;
    return options->allows_user(options->arg, user) ? CRON_OBSTACLE_NONE : CRON_OBSTACLE_USER_NOT_ALLOWED;
}

/* Scripts have the times of the line that runs their folder, unless that line leaves it to anacron. */
static void note_run_parts(struct cron_scan *scan, const struct cron_entry *entry)
{
    if (entry->schedule_count == 0 || strlen(entry->schedules[0]) >= sizeof scan->folders[0].schedule ||
        strstr(entry->command, "run-parts") == NULL || (scan->has_anacron && strstr(entry->command, "anacron") != NULL))
        return;
    for (int i = 0; i < CRON_SCRIPT_FOLDERS; i++)
        if (strstr(entry->command, cron_script_folders[i]) != NULL) {
            strcpy(scan->folders[i].schedule, entry->schedules[0]);
            scan->folders[i].vixie = entry->vixie;
        }
}

/* A job knows its line by the masks with which it was adopted. */
static struct bytes entry_of_marked(struct cron_scan *scan, const struct cron_line *line)
{
    const struct cron_scan_options *options = scan->options;
    if (options->has_old_masks == NULL || !options->has_old_masks(options->jobs, &line->job))
        return line->encoded;
    const struct cron_line old = cron_line_with_old_masks(line);
    if (id_compare(&old.id, &line->id) != 0)
        buffer_append(&scan->twins, &line->id, sizeof line->id);
    return old.encoded;
}

static bool take_line(void *arg, const struct cron_line *line)
{
    struct crontab *tab = arg;
    struct cron_scan *scan = tab->scan;
    if (line->is_refused) {
        if (tab->ignored == CRON_OBSTACLE_NONE && tab->refused++ < FILE_NOTES_MAX)
            cron_scan_note(scan, CRON_NOTE_LINE, tab->place.path, line->number);
        return true;
    }
    if (scan->writer.count >= tab->count_max || scan->writer.items.size >= tab->size_max) {
        cron_scan_note(scan, CRON_NOTE_LIMIT, tab->place.path, line->number);
        return false;
    }
    /* A marker in "x.bak" is only a copy. */
    const bool is_adopted = !id_is_zero(&line->job) && tab->ignored != CRON_OBSTACLE_FILE_NAME;
    tab->place.line = line->number;
    tab->place.job = is_adopted ? line->job : (struct id){{0}};
    tab->place.obstacle = is_adopted ? CRON_OBSTACLE_NONE : judge(tab, line);
    if (!cron_obstacle_is_ignored(tab->place.obstacle))
        note_run_parts(scan, &line->entry);
    if (!scan->system.is_running && !scan->has_crontab_entry)
        cron_scan_note(scan, CRON_NOTE_STOPPED, CRON_PID_FILE, 0);
    scan->has_crontab_entry = true;
    cron_inventory_add(&scan->writer, is_adopted ? entry_of_marked(scan, line) : line->encoded, &tab->place);
    return !scan->writer.is_full;
}

/* A file may always take half of the room that is left. */
static size_t share(size_t used, size_t max, size_t reserved)
{
    return max - (reserved < (max - used) / 2 ? reserved : (max - used) / 2);
}

/* `later`: the number of crontabs for which it leaves room. */
static void scan_crontab(struct cron_scan *scan, const char *path, size_t later)
{
    struct crontab tab = {.scan = scan,
                          .place.path = path,
                          .is_packaged = is_packaged(scan, path),
                          .count_max = share(scan->writer.count, CRON_INVENTORY_ENTRIES_MAX, later * RESERVED_ENTRIES),
                          .size_max = share(scan->writer.items.size, scan->writer.items.limit, later * RESERVED_SIZE)};
    struct cron_file file;
    uint32_t line;
    if (cron_scan_read_crontab(scan, path, &file)) {
        tab.is_linked = file.is_linked;
        tab.ignored = cron_file_obstacle(&scan->system, path, &file, &line);
        if (line != 0)
            cron_scan_note(scan, CRON_NOTE_LINE, path, line);
        cron_table_digest(buffer_bytes(&file.text), scan->options->key, tab.place.file_digest);
        if (!scan->system.is_running)
            cron_digest_toggle_stopped(tab.place.file_digest);
        scan->failed |= cron_table_read(&scan->system, path, buffer_bytes(&file.text), take_line, &tab) != STATUS_OK;
    }
    cron_file_deinit(&file);
}

static void scan_system_crontabs(struct cron_scan *scan)
{
    struct buffer paths;
    buffer_init(&paths, 4 * PATHS_SIZE_MAX);
    cron_put_text(&paths, "/etc/crontab");
    cron_scan_list(scan, "/etc/cron.d", &paths);
    const char *unread = cron_packages_list(scan->system.root, buffer_bytes(&paths), &scan->packaged);
    if (unread != NULL)
        cron_scan_note(scan, CRON_NOTE_UNREADABLE, unread, 0);
    scan->failed |= paths.failed != STATUS_OK || scan->packaged.failed != STATUS_OK;
    for (size_t at = 0; at < paths.size && !scan->failed && !scan->writer.is_full; at += strlen(paths.data + at) + 1)
        scan_crontab(scan, paths.data + at, 0);
    buffer_deinit(&paths);
}

static void scan_crontabs_of_users(struct cron_scan *scan)
{
    struct buffer paths;
    size_t later = 0;
    buffer_init(&paths, 4 * PATHS_SIZE_MAX);
    for (const char *const *spool = cron_spools; *spool != NULL; spool++)
        cron_scan_list(scan, *spool, &paths);
    for (size_t at = 0; at < paths.size; at++)
        later += paths.data[at] == '\0';
    for (size_t at = 0; at < paths.size && !scan->failed && !scan->writer.is_full; at += strlen(paths.data + at) + 1)
        scan_crontab(scan, paths.data + at, --later);
    buffer_deinit(&paths);
}

/* --- equal entries --- */

static bool next_item(struct reader *items, struct bytes *ret_entry, struct cron_place *ret_place)
{
    *ret_entry = take_blob(items);
    return cron_place_decode(take_blob(items), ret_place);
}

static int by_id(const void *a, const void *b)
{
    return id_compare(a, b);
}

static bool is_repeated(const struct id *ids, size_t count, struct bytes entry)
{
    const struct id id = cron_entry_id(entry), *found = bsearch(&id, ids, count, sizeof id, by_id);
    return found != NULL &&
           ((found > ids && by_id(found - 1, &id) == 0) || (found + 1 < ids + count && by_id(found + 1, &id) == 0));
}

/* Cron runs each of two equal lines, and one job would run only once. Writes the items again with that obstacle, and
 * those that cron ignores last. */
static void mark_duplicates(struct cron_inventory_writer *writer, struct bytes twins, struct id *ids)
{
    struct buffer old = writer->items;
    struct bytes entry;
    struct cron_place place;
    size_t count = twins.size / sizeof *ids;
    if (count > 0)
        memcpy(ids, twins.data, twins.size);
    for (struct reader items = reader_of(old.data, old.size); next_item(&items, &entry, &place);)
        if (!cron_obstacle_is_ignored(place.obstacle))
            ids[count++] = cron_entry_id(entry);
    qsort(ids, count, sizeof *ids, by_id);
    buffer_init(&writer->items, old.limit);
    writer->count = 0;
    writer->is_full = false;
    for (int pass = 0; pass < 2; pass++)
        for (struct reader items = reader_of(old.data, old.size); next_item(&items, &entry, &place);) {
            if (cron_obstacle_is_ignored(place.obstacle) != (pass == 1))
                continue;
            if (place.obstacle == CRON_OBSTACLE_NONE && id_is_zero(&place.job) && is_repeated(ids, count, entry))
                place.obstacle = CRON_OBSTACLE_DUPLICATE;
            cron_inventory_add(writer, entry, &place);
        }
    buffer_deinit(&old);
}

enum status cron_scan(const struct cron_scan_options *options, struct buffer *out)
{
    char path[FILE_PATH_SIZE];
    struct cron_scan scan = {.options = options};
    scan.has_anacron = cron_rooted(options->root, "/usr/sbin/anacron", path) && access(path, X_OK) == 0;
    cron_system_read(options->root, &scan.system);
    if (options->replaces_cron)
        cron_system_emulate(&scan.system);
    scan.system.is_running &= !options->is_cron_stopped;
    cron_inventory_writer_init(&scan.writer);
    buffer_init(&scan.twins, PATHS_SIZE_MAX);
    buffer_init(&scan.packaged, PATHS_SIZE_MAX);
    if (options->refusal != NULL)
        cron_scan_note(&scan, CRON_NOTE_UNREADABLE, options->refusal, CRON_REFUSAL_LINE);
    scan_system_crontabs(&scan);
    cron_scan_others(&scan);
    scan_crontabs_of_users(&scan); /* last, so that they take no room from what root has scheduled */
    struct id *ids = calloc(scan.writer.count + scan.twins.size / sizeof *ids + 1, sizeof *ids);
    scan.failed |= ids == NULL || scan.writer.items.failed != STATUS_OK || scan.twins.failed != STATUS_OK;
    if (!scan.failed && scan.writer.count > 0)
        mark_duplicates(&scan.writer, buffer_bytes(&scan.twins), ids);
    free(ids);
    buffer_deinit(&scan.twins);
    buffer_deinit(&scan.packaged);
    return cron_inventory_finish(&scan.writer, out) && !scan.failed ? STATUS_OK : STATUS_NO_MEMORY;
}
