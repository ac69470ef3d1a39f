#include "replication/applier/resident.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/file.h"

static size_t whole_pages(size_t bytes)
{
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    return bytes / page * page;
}

static size_t read_limit(void)
{
    struct rlimit limit = {0};
    (void)getrlimit(RLIMIT_MEMLOCK, &limit);
    return whole_pages(limit.rlim_cur < RESIDENT_BYTES_MAX ? (size_t)limit.rlim_cur : RESIDENT_BYTES_MAX);
}

static void open_file(struct resident_files *resident, int directory_fd, const char *name)
{
    struct stat status;
    if (fstatat(directory_fd, name, &status, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(status.st_mode))
        return;
    const int fd = openat(directory_fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return;
    file_disable_access_time(fd);

    /* Nothing reads the mapping, so it may reach beyond the end of the file. */
    struct resident_file *file = &resident->files[resident->count++];
    void *mapping = mmap(NULL, resident->limit, PROT_READ, MAP_SHARED, fd, 0);
    *file = (struct resident_file){.fd = fd, .mapping = mapping != MAP_FAILED ? mapping : NULL};
    if (file->mapping != NULL)
        (void)madvise(mapping, resident->limit, MADV_DONTFORK);
}

static void open_files(struct resident_files *resident, const char *path)
{
    resident->is_open = true;
    resident->limit = read_limit();
    DIR *directory = resident->limit > 0 ? opendir(path) : NULL;
    if (directory == NULL)
        return;

    const int directory_fd = dirfd(directory);
    for (const struct dirent *entry = readdir(directory); entry != NULL; entry = readdir(directory)) {
        if (directory_fd >= 0 && resident->count < RESIDENT_FILES_MAX)
            open_file(resident, directory_fd, entry->d_name);
    }
    (void)closedir(directory); /* only read */
}

/* Makes the locked part follow the size of the file. It grows by at most `room`. */
static void follow_size(struct resident_file *file, size_t room)
{
    const off_t end = lseek(file->fd, 0, SEEK_END);
    if (file->mapping == NULL || end < 0)
        return;

    const size_t most = file->locked + room;
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    const size_t wanted = end < (off_t)most ? whole_pages((size_t)end + page - 1) : most;
    if (wanted < file->locked)
        (void)munlock(file->mapping + wanted, file->locked - wanted);
    else if (wanted > file->locked)
        (void)mlock(file->mapping + file->locked, wanted - file->locked);
    file->locked = wanted;
}

void resident_files_update(struct resident_files *resident, const char *directory)
{
    if (!resident->is_open)
        open_files(resident, directory);

    for (size_t i = 0; i < resident->count; i++) {
        size_t room = resident->limit;
        for (size_t other = 0; other < resident->count; other++)
            room -= resident->files[other].locked;
        follow_size(&resident->files[i], room);
    }
}

void resident_files_close(struct resident_files *resident)
{
    for (size_t i = 0; i < resident->count; i++) {
        if (resident->files[i].mapping != NULL)
            (void)munmap(resident->files[i].mapping, resident->limit);
        (void)close(resident->files[i].fd); /* only read */
    }
    *resident = (struct resident_files){.count = 0};
}
