#include "model/jobs_file/paths.h"

#include <ctype.h>
#include <stdio.h>
#include <sys/stat.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/encoding.h"
#include "model/files/folder.h"
#include "model/ofelia/ini.h"

enum { LINE_SIZE = 4096, LINES_LOOKED_AT_MAX = 1000 };

bool jobs_path_is_directory(const char *path)
{
    struct stat facts;
    return stat(path, &facts) == 0 && S_ISDIR(facts.st_mode);
}

bool jobs_path_has_crontab_name(const char *name)
{
    const char *dot = strrchr(name, '.');
    if (dot != NULL)
        return strcmp(dot, ".cron") == 0 || strcmp(dot, ".crontab") == 0;
    return !isupper((unsigned char)name[0]) && strpbrk(name, "~#") == NULL; /* not README, or an editor's backup */
}

static bool is_comment_or_variable(const char *line)
{
    const char *after_name = line + strcspn(line, "=:{[ \t");
    return strchr("#\r\n", *line) != NULL || after_name[strspn(after_name, " \t")] == '=';
}

static bool begins_like_schedule(const char *line)
{
    static const char characters[] = "0123456789*?,-/";
    if (*line == '@')
        return true;

    const char *blank = line + strspn(line, characters);
    const char *second = blank + strspn(blank, " \t");
    return *line != '-' && second > blank && strspn(second, characters) > 0;
}

bool jobs_path_reads_as_crontab(const char *path)
{
    struct stat facts;
    if (stat(path, &facts) != 0 || !S_ISREG(facts.st_mode))
        return false;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return false;

    char text[LINE_SIZE];
    bool is_crontab = false;
    for (int i = 0; i < LINES_LOOKED_AT_MAX && fgets(text, sizeof text, file) != NULL; i++) {
        const char *line = string_without_mark(text);
        line += strspn(line, " \t");
        if (is_comment_or_variable(line))
            continue;
        is_crontab = begins_like_schedule(line);
        break;
    }
    (void)fclose(file); /* opened read-only */
    return is_crontab;
}

static bool is_same_file(const char *first, const char *second)
{
    struct stat a, b;
    if (stat(first, &a) != 0 || stat(second, &b) != 0)
        return false;
    return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

struct listing {
    const struct jobs_settings *settings;
    const struct jobs_skipped *skipped;
};

/* True if the file is new. An empty file is new again once it has text, because the reason depends on that. */
static bool note_skipped(const struct jobs_skipped *skipped, const char *path)
{
    struct stat facts = {.st_size = 0};
    (void)stat(path, &facts); /* a broken link counts as empty */
    const uint64_t hash = hash64(facts.st_size > 0 ? UINT64_MAX : 0, path, strlen(path));
    const size_t place = skipped->found->size;
    buffer_append(skipped->found, &hash, sizeof hash);

    const struct bytes known = skipped->known;
    if (place < known.size && memcmp((const char *)known.data + place, &hash, sizeof hash) == 0)
        return false; /* the usual case needs no search */
    return known.size == 0 || memmem(known.data, known.size, &hash, sizeof hash) == NULL;
}

/* Returns the advice for a configuration of ofelia, or NULL for any other file. */
static const char *find_ini_advice(const char *path)
{
    struct stat facts;
    if (stat(path, &facts) != 0 || !S_ISREG(facts.st_mode))
        return NULL;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return NULL;

    char text[LINE_SIZE];
    const size_t size = fread(text, 1, sizeof text, file);
    (void)fclose(file); /* opened read-only */
    return ofelia_ini_advice((struct bytes){text, size});
}

static void tell_skipped(const void *arg, const char *path, const char *typo)
{
    const struct listing *listing = arg;
    const struct jobs_settings *settings = listing->settings;
    if (!note_skipped(listing->skipped, path))
        return;
    for (uint32_t i = 0; i < settings->path_count; i++)
        if (is_same_file(settings->paths[i], path))
            return;

    const char *advice = find_ini_advice(path);
    if (typo != NULL)
        settings->tell(JOBS_NOTE_SKIPPED_JOBS, path, 0, typo);
    else if (strrchr(path, '/')[1] == '.')
        settings->tell(JOBS_NOTE_SKIPPED, path, 0, "it is hidden");
    else if (jobs_path_reads_as_crontab(path))
        settings->tell(
            JOBS_NOTE_SKIPPED_JOBS, path, 0,
            "this crontab is skipped because of its name; add .cron to the name, or give the file its own --jobs");
    else if (advice != NULL)
        settings->tell(JOBS_NOTE_SKIPPED_JOBS, path, 0, advice);
    else
        settings->tell(JOBS_NOTE_SKIPPED, path, 0, "its name is not that of a crontab, YAML or JSON file");
}

static bool is_among_first(const cJSON *files, int count, const char *path)
{
    for (const cJSON *file = files->child; count > 0; file = file->next, count--)
        if (is_same_file(file->valuestring, path))
            return true;
    return false;
}

enum status jobs_paths_list(const struct jobs_settings *settings, const char *path, const struct jobs_skipped *skipped,
                            cJSON *files, struct error *err)
{
    const struct folder_options options = {.takes_also = jobs_path_has_crontab_name,
                                           .left_out = settings->data_dir,
                                           .skipped = skipped != NULL ? tell_skipped : NULL,
                                           .arg = &(struct listing){settings, skipped}};
    if (files == NULL)
        return error_no_memory(err);
    if (path == settings->labels)
        return STATUS_OK;

    const int earlier_count = cJSON_GetArraySize(files);
    if (jobs_path_is_directory(path))
        TRY(folder_list(path, &options, files, err));
    else if (!cJSON_AddItemToArray(files, cJSON_CreateString(path)))
        return error_no_memory(err);

    /* Each line of a file that is read twice would run twice. */
    for (cJSON *file = cJSON_GetArrayItem(files, earlier_count), *next; file != NULL; file = next) {
        next = file->next;
        if (is_among_first(files, earlier_count, file->valuestring))
            cJSON_Delete(cJSON_DetachItemViaPointer(files, file));
    }
    return STATUS_OK;
}
