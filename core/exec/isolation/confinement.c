#include "exec/isolation/confinement.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/isolation/landlock.h"
#include "exec/isolation/mounts.h"
#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/system_clock.h"

enum {
    LIST_BYTES_MAX = 1 << 20,
    RESCAN_MS = 10000, /* not each change shows in the time of a directory */
};

#ifndef STATX_MNT_ID_UNIQUE
#define STATX_MNT_ID_UNIQUE 0x4000U
#endif

/* Landlock ties a rule to the inode, whatever its name or mount is. A disk that is mounted again has the same numbers,
 * but has lost its rules. So a rule may apply through each mount, and surely applies only through its own. */
struct inode {
    uint64_t device, number;
    uint64_t mount; /* an id that the kernel never uses again; 0: unknown, as before Linux 6.8 */
};

struct inodes {
    struct inode *items;
    uint32_t count, capacity;
};

struct file_facts {
    struct inode inode;
    uint32_t mode;
    int64_t changed_s, changed_ns;
};

enum place_kind {
    PLACE_ABOVE, /* a directory above a private path: its entries are allowed */
    PLACE_HOME,  /* the data directory: its entries that begin with a dot are allowed */
    PLACE_NAMED, /* a private path that the plugin's settings name: it is allowed */
};

struct place {
    enum place_kind kind;
    char *path;
    struct file_facts facts;
    bool is_writable; /* of PLACE_ABOVE: this user can create files in it, so changes below it are allowed */
};

/* The file system around the private paths, at one moment. */
struct layout {
    struct place *places;
    uint32_t count, capacity;
    struct buffer private_paths; /* resolved */
    struct inodes closed;        /* the private paths and all directories above them */
    int64_t read_ms;             /* monotonic */
    bool has_failed;             /* out of memory or descriptors */
};

struct confinement {
    int ruleset;         /* -1: the system has no Landlock */
    int mounts;          /* from mounts_watch */
    struct buffer named; /* the plugin's file, and the paths in its settings */
    struct layout layout;
    struct inodes allowed, writable; /* those with a rule to read and change; to change only. Sorted */
    bool may_have_lost_rules;        /* the mounts have changed, and they have no ids */
    enum rules_state state;          /* at the last scan */
};

static struct confinement_settings settings;

void confinement_setup(const struct confinement_settings *given)
{
    settings = *given;
}

/* --- paths and inodes --- */

/* Returns the text after `previous`, or the first one for NULL. Returns NULL at the end. */
static const char *next_text(struct bytes list, const char *previous)
{
    const char *first = list.data;
    const size_t at = previous == NULL ? 0 : (size_t)(previous - first) + strlen(previous) + 1;
    return at < list.size ? first + at : NULL;
}

static void add_text(struct buffer *list, const char *text)
{
    buffer_append(list, text, strlen(text) + 1);
}

static bool is_within(const char *path, const char *directory)
{
    const size_t size = strcmp(directory, "/") == 0 ? 0 : strlen(directory);
    return strncmp(path, directory, size) == 0 && (path[size] == '/' || path[size] == '\0');
}

static bool is_within_any(const char *path, struct bytes list)
{
    for (const char *listed = next_text(list, NULL); listed != NULL; listed = next_text(list, listed))
        if (is_within(path, listed))
            return true;
    return false;
}

/* Cuts the last name off an absolute path. Returns false for "/". */
static bool go_up(char *path)
{
    char *slash = strrchr(path, '/');
    if (slash == NULL || strcmp(path, "/") == 0)
        return false;
    slash[slash == path ? 1 : 0] = '\0';
    return true;
}

/* As realpath, for a path whose last names may not exist yet. */
static bool resolve(const char *path, char out[PATH_MAX])
{
    char existing[PATH_MAX];
    const int size = snprintf(existing, sizeof existing, "%s%s", path[0] == '/' ? "" : "./", path);
    if (size >= PATH_MAX)
        return false;

    char whole[PATH_MAX];
    memcpy(whole, existing, (size_t)size + 1);
    while (realpath(existing, out) == NULL)
        if (errno != ENOENT || !go_up(existing))
            return false;

    const char *rest = whole + strlen(existing);
    const size_t used = strcmp(out, "/") == 0 && rest[0] == '/' ? 0 : strlen(out);
    return (size_t)snprintf(out + used, PATH_MAX - used, "%s", rest) < PATH_MAX - used;
}

#ifdef STATX_INO
/* Follows no link, and asks no file server, because the entry may be a mount that hangs. */
static bool read_facts(int directory, const char *name, struct file_facts *ret)
{
    const int flags = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC;
    struct statx facts;
    const unsigned wanted = STATX_TYPE | STATX_MODE | STATX_INO | STATX_CTIME | STATX_MNT_ID_UNIQUE;
    if (statx(directory, name, flags, wanted, &facts) != 0)
        return false;

    *ret = (struct file_facts){.inode = {(uint64_t)facts.stx_dev_major << 32 | facts.stx_dev_minor, facts.stx_ino, 0},
                               .mode = facts.stx_mode,
                               .changed_s = facts.stx_ctime.tv_sec,
                               .changed_ns = facts.stx_ctime.tv_nsec};
#ifdef STATX_MNT_ID
    if ((facts.stx_mask & STATX_MNT_ID_UNIQUE) != 0)
        ret->inode.mount = facts.stx_mnt_id;
#endif
    return true;
}
#else
/* For musl before 1.2.5. */
static bool read_facts(int directory, const char *name, struct file_facts *ret)
{
    struct stat facts;
    if (fstatat(directory, name, &facts, AT_SYMLINK_NOFOLLOW) != 0)
        return false;

    *ret = (struct file_facts){
        {facts.st_dev, facts.st_ino, 0}, facts.st_mode, facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec};
    return true;
}
#endif

static int compare_inodes(const void *left, const void *right)
{
    return memcmp(left, right, offsetof(struct inode, mount));
}

/* Refines the order of compare_inodes, so one sorted list serves both. */
static int compare_with_mounts(const void *left, const void *right)
{
    return memcmp(left, right, sizeof(struct inode));
}

static bool inodes_add(struct inodes *set, struct inode inode)
{
    if (!ARRAY_RESERVE(&set->items, &set->capacity, set->count + 1))
        return false;
    set->items[set->count++] = inode;
    return true;
}

static void inodes_sort(struct inodes *set)
{
    if (set->count > 0)
        qsort(set->items, set->count, sizeof *set->items, compare_with_mounts);
}

static bool inodes_have(const struct inodes *sorted, struct inode inode)
{
    return sorted->count > 0 && bsearch(&inode, sorted->items, sorted->count, sizeof inode, compare_inodes) != NULL;
}

static bool inodes_have_with_mount(const struct inodes *sorted, struct inode inode)
{
    return sorted->count > 0 &&
           bsearch(&inode, sorted->items, sorted->count, sizeof inode, compare_with_mounts) != NULL;
}

/* --- the layout --- */

static void layout_deinit(struct layout *layout)
{
    for (uint32_t i = 0; i < layout->count; i++)
        free(layout->places[i].path);
    free(layout->places);
    buffer_deinit(&layout->private_paths);
    free(layout->closed.items);
    *layout = (struct layout){.count = 0};
}

static void add_place(struct layout *layout, enum place_kind kind, const char *path)
{
    for (uint32_t i = 0; i < layout->count; i++)
        if (strcmp(layout->places[i].path, path) == 0)
            return;

    struct place place = {.kind = kind, .is_writable = kind == PLACE_ABOVE && access(path, W_OK) == 0};
    if (!read_facts(AT_FDCWD, path, &place.facts))
        return;

    const bool has_room = ARRAY_RESERVE(&layout->places, &layout->capacity, layout->count + 1);
    place.path = has_room ? strdup(path) : NULL;
    if (place.path == NULL)
        layout->has_failed = true;
    else
        layout->places[layout->count++] = place;
}

/* Whether a path needs rules. It needs none if its permissions keep this user out, or if it is a pipe or terminal. */
static bool needs_rules(const char *path)
{
    struct stat facts;
    if (stat(path, &facts) != 0)
        return errno != EACCES;
    if (S_ISDIR(facts.st_mode))
        return access(path, X_OK) == 0;
    return S_ISREG(facts.st_mode) && access(path, R_OK) == 0;
}

static void add_private(struct buffer *list, const char *path)
{
    char real[PATH_MAX];
    if (!needs_rules(path))
        return;

    if (resolve(path, real))
        add_text(list, real);
    else if (errno == ENOMEM)
        list->failed = STATUS_NO_MEMORY;
}

static bool is_same_file(const char *one, const char *other)
{
    struct file_facts left, right;
    if (!read_facts(AT_FDCWD, one, &left) || !read_facts(AT_FDCWD, other, &right))
        return false;
    return compare_inodes(&left.inode, &right.inode) == 0;
}

/* False if a later mount covers one of the paths. For a file that does not exist yet, the directories above it decide.
 */
static bool is_real_alias(const char *original, const char *alias)
{
    char left[PATH_MAX], right[PATH_MAX];
    (void)snprintf(left, sizeof left, "%s", original); /* both are from mounts_find_aliases */
    (void)snprintf(right, sizeof right, "%s", alias);

    struct file_facts ignored;
    while (!read_facts(AT_FDCWD, left, &ignored))
        if (!go_up(left) || !go_up(right))
            return false;
    return is_same_file(left, right);
}

struct alias_search {
    const char *path; /* private */
    bool is_home;
    struct bytes known;
    struct buffer found;
};

static void add_alias(void *arg, const char *original, const char *alias)
{
    struct alias_search *search = arg;
    const bool is_open_entry = search->is_home && strncmp(original + strlen(search->path), "/.", 2) == 0;
    const bool is_known = is_within_any(alias, search->known) || is_within_any(alias, buffer_bytes(&search->found));
    if (!is_open_entry && !is_known && is_real_alias(original, alias))
        add_private(&search->found, alias);
}

/* Adds the paths under which other mounts show the private paths. With `has_home`, the first is the data directory. */
static void add_aliases(struct buffer *list, bool has_home)
{
    struct alias_search search = {.known = buffer_bytes(list), .found = {.limit = LIST_BYTES_MAX}};
    struct mounts mounts;
    const bool is_read = mounts_read(&mounts);
    for (const char *path = next_text(search.known, NULL); path != NULL; path = next_text(search.known, path)) {
        search.path = path;
        search.is_home = has_home && path == list->data;
        mounts_find_aliases(&mounts, path, add_alias, &search);
    }
    mounts_deinit(&mounts);

    buffer_append(list, search.found.data, search.found.size);
    if (!is_read || search.found.failed != STATUS_OK)
        list->failed = STATUS_NO_MEMORY;
    buffer_deinit(&search.found);
}

/* Closes a private path and the directories above it, and makes places of those that are not private themselves. */
static void close_path(struct layout *layout, const char *private_path, struct bytes all)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s", private_path); /* it is from resolve */
    do {
        struct file_facts facts;
        if (read_facts(AT_FDCWD, path, &facts))
            layout->has_failed |= !inodes_add(&layout->closed, facts.inode);
        if (!is_within_any(path, all))
            add_place(layout, PLACE_ABOVE, path);
    } while (go_up(path));
}

/* The layout has no places if nothing needs rules. */
static struct layout layout_read(struct bytes named)
{
    struct buffer list = {.limit = LIST_BYTES_MAX};
    add_private(&list, settings.data_dir);
    const bool has_home = list.size > 0;
    const struct bytes given = settings.private_paths;
    for (const char *path = next_text(given, NULL); path != NULL; path = next_text(given, path))
        add_private(&list, path);
    if (list.size > 0)
        add_aliases(&list, has_home);

    struct layout layout = {
        .private_paths = list, .read_ms = clock_monotonic_ms(), .has_failed = list.failed != STATUS_OK};
    const struct bytes all = buffer_bytes(&list);
    for (const char *path = next_text(all, NULL); path != NULL; path = next_text(all, path))
        close_path(&layout, path, all);
    inodes_sort(&layout.closed);

    /* First, so that a setting which names the whole data directory does not open it. */
    for (const char *path = next_text(all, NULL); has_home && path != NULL; path = next_text(all, path))
        if (is_same_file(list.data, path))
            add_place(&layout, PLACE_HOME, path);
    for (const char *path = next_text(named, NULL); path != NULL; path = next_text(named, path)) {
        char real[PATH_MAX];
        if (realpath(path, real) != NULL && is_within_any(real, all))
            add_place(&layout, PLACE_NAMED, real);
    }
    return layout;
}

static bool has_changed(const struct place *place)
{
    struct file_facts now;
    if (!read_facts(AT_FDCWD, place->path, &now))
        return true;

    const bool has_same_time = now.changed_s == place->facts.changed_s && now.changed_ns == place->facts.changed_ns;
    return !has_same_time || compare_inodes(&now.inode, &place->facts.inode) != 0;
}

static bool is_temporary(const struct place *place)
{
    return place->kind == PLACE_ABOVE && (place->facts.mode & S_ISVTX) != 0;
}

/* --- the files that need a rule --- */

/* Returns false to end the walk. */
typedef bool file_visitor(struct confinement *confinement, int directory, const char *name, struct inode inode);

static bool visit_entry(struct confinement *confinement, int directory, const char *name, file_visitor *visit)
{
    struct file_facts facts;
    if (!read_facts(directory, name, &facts))
        return true;

    const bool has_content = !S_ISLNK(facts.mode) && !S_ISSOCK(facts.mode);
    if (!has_content || inodes_have(&confinement->layout.closed, facts.inode))
        return true;
    return visit(confinement, directory, name, facts.inode);
}

/* Returns false if `visit` does, or with errno if the directory cannot be read. */
static bool visit_place(struct confinement *confinement, const struct place *place, file_visitor *visit)
{
    if (place->kind == PLACE_NAMED)
        return visit(confinement, AT_FDCWD, place->path, place->facts.inode);

    DIR *directory = opendir(place->path);
    if (directory == NULL)
        return errno == EACCES || errno == ENOENT;

    bool continues = true;
    for (const struct dirent *entry = readdir(directory); entry != NULL && continues; entry = readdir(directory)) {
        const char *name = entry->d_name;
        const bool is_entry = strcmp(name, ".") != 0 && strcmp(name, "..") != 0;
        if (is_entry && (place->kind == PLACE_ABOVE || name[0] == '.'))
            continues = visit_entry(confinement, dirfd(directory), name, visit);
    }
    const int cause = errno;
    (void)closedir(directory);
    errno = cause;
    return continues;
}

/* --- making the rules --- */

static void write_plugin_path(const char *directory, const char *file, char out[PATH_MAX])
{
    const bool is_bare = file[0] != '/' && directory != NULL;
    (void)snprintf(out, PATH_MAX, "%s/%s", is_bare ? directory : "", file); /* cut: the loader refuses it */
}

static bool is_same_plugin(const char *directory, const char *file, const char *real)
{
    char path[PATH_MAX], resolved[PATH_MAX];
    write_plugin_path(directory, file, path);
    return resolve(path, resolved) && strcmp(resolved, real) == 0;
}

/* `file` is absolute, or relative to the working directory. It may have been deleted. */
static bool is_wanted(const char *file)
{
    if (settings.data_dir == NULL)
        return false;

    char real[PATH_MAX];
    if (settings.exempt_plugins.size == 0 || !resolve(file, real))
        return true;

    const struct bytes exempt = settings.exempt_plugins;
    for (const char *listed = next_text(exempt, NULL); listed != NULL; listed = next_text(exempt, listed))
        if (is_same_plugin(settings.plugin_directory, listed, real))
            return false;
    return true;
}

bool confinement_is_missing(const char *file)
{
    return !landlock_is_available() && is_wanted(file);
}

static bool allow(struct confinement *confinement, int directory, const char *name, struct inode inode)
{
    if (!inodes_add(&confinement->allowed, inode))
        return false;
    if (landlock_allow(confinement->ruleset, directory, name, LANDLOCK_READ_AND_CHANGE))
        return true;

    /* Other errors are about this entry alone: it is gone, or is a broken mount. */
    const bool lacks_descriptors = errno == EMFILE || errno == ENFILE;
    return !lacks_descriptors && errno != ENOMEM;
}

/* Returns false with errno. */
static bool allow_place(struct confinement *confinement, const struct place *place)
{
    if (place->is_writable && !landlock_allow(confinement->ruleset, AT_FDCWD, place->path, LANDLOCK_CHANGE))
        return false;
    if (place->is_writable && !inodes_add(&confinement->writable, place->facts.inode))
        return false;
    return visit_place(confinement, place, allow);
}

static enum status make_rules(struct confinement *confinement, struct error *err)
{
    confinement->layout = layout_read(buffer_bytes(&confinement->named));
    const struct layout *layout = &confinement->layout;
    if (layout->has_failed || confinement->named.failed != STATUS_OK)
        return error_no_memory(err);
    if (layout->count == 0 || !landlock_is_available())
        return STATUS_OK;

    confinement->ruleset = landlock_ruleset_new();
    if (confinement->ruleset < 0)
        return error_set_errno(err, STATUS_IO, errno, "make the Landlock rules of a plugin");

    for (uint32_t i = 0; i < layout->count; i++)
        if (!allow_place(confinement, &layout->places[i]))
            return error_set_errno(err, STATUS_IO, errno, "let a plugin use %.200s", layout->places[i].path);
    inodes_sort(&confinement->allowed);
    inodes_sort(&confinement->writable);
    return STATUS_OK;
}

enum status confinement_new(const char *directory, const char *file, const struct plugin_params *options,
                            struct confinement **ret, struct error *err)
{
    char path[PATH_MAX];
    write_plugin_path(directory, file, path);
    *ret = NULL;
    if (!is_wanted(path))
        return STATUS_OK;

    struct confinement *confinement = calloc(1, sizeof *confinement);
    if (confinement == NULL)
        return error_no_memory(err);
    *confinement = (struct confinement){.ruleset = -1, .mounts = mounts_watch(), .named = {.limit = LIST_BYTES_MAX}};

    /* A word without a slash is no path here, or `level: log` would open the directory log. */
    add_text(&confinement->named, path);
    for (uint32_t i = 0; options != NULL && i < options->count; i++) {
        const struct chronos_bytes value = options->items[i].value;
        if (value.size < PATH_MAX && strchr(value.data, '/') != NULL)
            add_text(&confinement->named, value.data);
    }

    const enum status status = make_rules(confinement, err);
    if (status == STATUS_OK && confinement->layout.count > 0)
        *ret = confinement;
    else
        confinement_free(confinement);
    return status;
}

void confinement_free(struct confinement *confinement)
{
    if (confinement == NULL)
        return;

    if (confinement->ruleset >= 0)
        (void)close(confinement->ruleset);
    if (confinement->mounts >= 0)
        (void)close(confinement->mounts);
    buffer_deinit(&confinement->named);
    layout_deinit(&confinement->layout);
    free(confinement->allowed.items);
    free(confinement->writable.items);
    free(confinement);
}

int confinement_ruleset(const struct confinement *confinement)
{
    return confinement != NULL ? confinement->ruleset : -1;
}

/* --- rules that are outdated --- */

static bool is_allowed(struct confinement *confinement, int directory, const char *name, struct inode inode)
{
    (void)directory;
    (void)name;
    return inodes_have_with_mount(&confinement->allowed, inode);
}

static bool needs_rescan(struct confinement *confinement)
{
    const struct layout *layout = &confinement->layout;
    if (mounts_have_changed(confinement->mounts)) {
        confinement->may_have_lost_rules |= layout->count > 0 && layout->places[0].facts.inode.mount == 0;
        return true;
    }
    if (layout->has_failed || clock_monotonic_ms() - layout->read_ms >= RESCAN_MS)
        return true;

    for (uint32_t i = 0; i < layout->count; i++)
        if (!is_temporary(&layout->places[i]) && has_changed(&layout->places[i]))
            return true;
    return false;
}

static void rescan(struct confinement *confinement)
{
    layout_deinit(&confinement->layout);
    confinement->layout = layout_read(buffer_bytes(&confinement->named));
}

/* Whether a new mount has put a private path below a directory that has a rule. */
static bool allows_private_path(const struct confinement *confinement)
{
    for (uint32_t i = 0; i < confinement->layout.count; i++) {
        const struct place *place = &confinement->layout.places[i];
        if (place->kind == PLACE_ABOVE && inodes_have(&confinement->allowed, place->facts.inode))
            return true;
    }
    return false;
}

static bool lacks_rule(struct confinement *confinement)
{
    for (uint32_t i = 0; i < confinement->layout.count; i++) {
        const struct place *place = &confinement->layout.places[i];
        if (place->is_writable && !inodes_have_with_mount(&confinement->writable, place->facts.inode))
            return true;
        if (!is_temporary(place) && !visit_place(confinement, place, is_allowed))
            return true;
    }
    return confinement->may_have_lost_rules;
}

static enum rules_state classify_rules(struct confinement *confinement)
{
    if (allows_private_path(confinement))
        return RULES_TOO_WIDE;
    return lacks_rule(confinement) ? RULES_TOO_NARROW : RULES_CURRENT;
}

/* Whether `path` is in or below an entry of a temporary directory that has no rule. */
static bool names_new_entry(struct confinement *confinement, const char *path)
{
    for (uint32_t i = 0; i < confinement->layout.count; i++) {
        const struct place *place = &confinement->layout.places[i];
        if (!is_temporary(place) || !is_within(path, place->path))
            continue;

        size_t size = strlen(place->path);
        size += strspn(path + size, "/");
        size += strcspn(path + size, "/");
        char entry[PATH_MAX];
        (void)snprintf(entry, sizeof entry, "%.*s", (int)size, path); /* cut: no such file */
        if (!visit_entry(confinement, AT_FDCWD, entry, is_allowed))
            return true;
    }
    return false;
}

enum rules_state confinement_compare(struct confinement *confinement, const struct chronos_run *run)
{
    if (confinement_ruleset(confinement) < 0)
        return RULES_CURRENT;
    if (needs_rescan(confinement)) {
        rescan(confinement);
        confinement->state = classify_rules(confinement);
    }
    if (confinement->state != RULES_CURRENT)
        return confinement->state;

    for (uint64_t i = 0; i < run->n_params; i++)
        if (names_new_entry(confinement, run->params[i].value.data))
            return RULES_TOO_NARROW;
    return RULES_CURRENT;
}

/* --- options that name a private path --- */

/* Writes the real path that the value of an option stands for. Returns false if the value does not look like a path.
 * Words such as `log` and topics such as `office/lights` are no paths, even if the plugin runs in the data directory.
 */
static bool resolve_value(const char *value, char out[PATH_MAX])
{
    static const char file_url[] = "file://";
    if (strncmp(value, file_url, strlen(file_url)) == 0)
        value += strlen(file_url);
    if (value[0] == '/')
        return resolve(value, out);

    const bool may_be_relative = strpbrk(value, "/.") != NULL && strcmp(value, ".") != 0;
    return may_be_relative && realpath(value, out) != NULL;
}

/* Whether a place allows `real`, as the rules of visit_place do. */
static bool is_allowed_by(const struct layout *layout, const struct place *place, const char *real)
{
    if (place->kind == PLACE_ABOVE || !is_within(real, place->path))
        return false;
    if (place->kind == PLACE_NAMED)
        return true;
    if (strncmp(real + strlen(place->path), "/.", 2) != 0)
        return false;

    const struct bytes all = buffer_bytes(&layout->private_paths);
    for (const char *path = next_text(all, NULL); path != NULL; path = next_text(all, path))
        if (is_within(real, path) && !is_within(place->path, path))
            return false;
    return true;
}

/* Whether `real` is private, and the kernel would let the plugin read or change it. */
static bool is_exposed(const struct confinement *confinement, const char *real)
{
    const struct layout *layout = &confinement->layout;
    if (!is_within_any(real, buffer_bytes(&layout->private_paths)))
        return false;

    bool is_open = confinement->ruleset < 0;
    for (uint32_t i = 0; i < layout->count; i++) {
        const struct place *place = &layout->places[i];
        if (is_allowed_by(layout, place, real))
            return false;
        is_open |= place->is_writable && is_within(real, place->path);
    }
    return is_open;
}

static bool rules_protect_all(const struct confinement *confinement)
{
    for (uint32_t i = 0; i < confinement->layout.count; i++)
        if (confinement->layout.places[i].is_writable)
            return false;
    return confinement->ruleset >= 0;
}

const char *confinement_find_private_option(struct confinement *confinement, const struct chronos_run *run)
{
    if (confinement == NULL || rules_protect_all(confinement))
        return NULL;
    if (confinement->ruleset < 0 && needs_rescan(confinement)) /* with rules, confinement_compare does that */
        rescan(confinement);

    for (uint64_t i = 0; i < run->n_params; i++) {
        const struct chronos_param *param = &run->params[i];
        char real[PATH_MAX];
        if (param->value.size < PATH_MAX && resolve_value(param->value.data, real) && is_exposed(confinement, real))
            return param->name;
    }
    return NULL;
}
