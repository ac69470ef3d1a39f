#include "spawn_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <sys/mman.h>
#include <unistd.h>

static bool add(struct spawn_files *files, int fd)
{
    if (fd >= 0) {
        files->fds[files->count++] = fd;
    }
    return fd >= 0;
}

static int memory_file(const char *name, const void *data, size_t size)
{
    int fd = memfd_create(name, MFD_CLOEXEC);
    size_t done = 0;

    while (fd >= 0 && done < size) {
        ssize_t got = write(fd, (const char *)data + done, size - done);
        if (got < 0 && errno != EINTR) {
            int saved = errno;
            (void)close(fd);
            errno = saved;
            return -1;
        }
        done += got > 0 ? (size_t)got : 0;
    }
    if (fd >= 0) {
        (void)lseek(fd, 0, SEEK_SET);
    }
    return fd;
}

static bool open_pipe(struct spawn_files *files, struct run *run, size_t index)
{
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    (void)add(files, ends[1]); /* the process gets it, so it must stay blocking */
    run->pipes[index] = (struct output_pipe){
        .run = run, .fd = ends[0], .stream = index == 0 ? CHRONOS_STREAM_STDOUT : CHRONOS_STREAM_STDERR};
    return fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0;
}

/* Both streams share one pipe, which keeps the order of their output. */
static bool open_pipes(struct spawn_files *files, struct run *run)
{
    if (!open_pipe(files, run, 0)) {
        return false;
    }
    return run->job.is_separate ? open_pipe(files, run, 1)
                                : add(files, fcntl(files->fds[files->count - 1], F_DUPFD_CLOEXEC, 0));
}

int spawn_files_open(struct spawn_files *files, struct run *run)
{
    const struct shell_job *job = &run->job;

    files->count = 0;
    if (job->spec_size > GUARDIAN_SPEC_SHORT && !add(files, memory_file("chronos-spec", job->spec, job->spec_size))) {
        return errno;
    }
    if (!open_pipes(files, run)) {
        return errno;
    }
    /* A memory file never fills up, blocks or causes SIGPIPE, even if the process does not read it. */
    if (job->stdin_text != NULL && !add(files, memory_file("chronos-stdin", job->stdin_text, job->stdin_size))) {
        return errno;
    }
    if (job->outputs.count > 0 && run->outputs_fd < 0 &&
        (run->outputs_fd = memory_file("chronos-outputs", "", 0)) < 0) {
        return errno;
    }
    return job->outputs.count == 0 || add(files, fcntl(run->outputs_fd, F_DUPFD_CLOEXEC, 0)) ? 0 : errno;
}

void spawn_files_close(struct spawn_files *files)
{
    while (files->count > 0) {
        (void)close(files->fds[--files->count]);
    }
}
