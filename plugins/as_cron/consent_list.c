/* Reads the list of users that may run commands outside the sandbox. Each doubt about the file allows nobody. */
#include "consent_list.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../byte_order_mark.h"

#define BLANKS " \t\r"

/* ---- The file ---- */

static bool is_protected(const struct stat *status)
{
    const bool has_trusted_owner = status->st_uid == 0 || status->st_uid == geteuid();
    return has_trusted_owner && (status->st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

/* A user who can write to the directory could rename an old copy of the list. */
static int check_directory(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (slash == NULL) {
        return EINVAL;
    }

    char directory[PATH_MAX];
    (void)snprintf(directory, sizeof(directory), "%.*s", (int)(slash + 1 - path), path);
    struct stat status;
    if (stat(directory, &status) != 0) {
        return errno;
    }
    return is_protected(&status) ? 0 : EPERM;
}

static int read_text(int fd, char **ret_text)
{
    struct stat status;
    if (fstat(fd, &status) != 0) {
        return errno;
    }
    if (!S_ISREG(status.st_mode) || !is_protected(&status)) {
        return EPERM;
    }
    if (status.st_size > CONSENT_LIST_MAX) {
        return EFBIG;
    }

    const size_t size = (size_t)status.st_size;
    char *text = calloc(1, size + 1);
    if (text == NULL) {
        return ENOMEM;
    }
    /* A part of a name could be the name of another user. */
    if (read(fd, text, size) != (ssize_t)size) {
        free(text);
        return EIO;
    }

    *ret_text = text;
    return 0;
}

int consent_list_read(const char *path, char **ret_text)
{
    *ret_text = NULL;
    const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return errno == ELOOP ? EPERM : errno;
    }

    int failed = check_directory(path);
    if (failed == 0) {
        failed = read_text(fd, ret_text);
    }
    (void)close(fd);
    return failed;
}

/* ---- Its lines ---- */

/* Moves *at behind the next word of the line, if that is `word`. "" matches the end of the line. */
static bool take_word(const char **at, const char *word)
{
    const char *start = *at + strspn(*at, BLANKS);
    const size_t size = strcspn(start, BLANKS "\n#");
    if (size != strlen(word) || memcmp(start, word, size) != 0) {
        return false;
    }

    *at = start + size;
    return true;
}

static bool line_allows(const char *line, const char *user, bool is_inherited)
{
    if (!take_word(&line, user)) {
        return false;
    }

    const bool covers_inherited = take_word(&line, "inherited");
    if (is_inherited && !covers_inherited) {
        return false;
    }
    return take_word(&line, "");
}

bool consent_list_allows(const char *text, const char *user, bool is_inherited)
{
    if (text == NULL || user[0] == '\0') {
        return false;
    }
    const bool is_root = strcmp(user, "root") == 0 || strcmp(user, "0") == 0;
    if (is_root && is_inherited) {
        return false;
    }

    text = skip_byte_order_mark(text, strlen(text));
    while (*text != '\0') {
        if (line_allows(text, user, is_inherited)) {
            return true;
        }
        text += strcspn(text, "\n");
        text += strspn(text, "\n");
    }
    return false;
}
