#include "ca_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>

enum { FIRST_ROOM_BYTES = 4096 };

struct ca_file {
    struct ca_file *next;
    X509_STORE *store;
    size_t size;
    char text[];
};

/* Frees this entry and all that follow it. A connection has its own reference to a store. */
static void free_entries(struct ca_file *entry)
{
    while (entry != NULL) {
        struct ca_file *next = entry->next;
        X509_STORE_free(entry->store);
        free(entry);
        entry = next;
    }
}

static void free_text(struct ca_files *files)
{
    free(files->text);
    files->text = NULL;
    files->size = files->room = 0;
}

void ca_files_deinit(struct ca_files *files)
{
    free_entries(files->first);
    files->first = NULL;
    free_text(files);
}

/* Reads the whole file into files->text. Returns 0 or an errno. */
static int read_to_end(struct ca_files *files, int fd)
{
    for (files->size = 0; files->size <= CA_FILE_BYTES_MAX;) {
        if (files->size == files->room) {
            const size_t room = files->room > 0 ? 2 * files->room : FIRST_ROOM_BYTES;
            char *longer = realloc(files->text, room);
            if (longer == NULL)
                return ENOMEM;
            files->text = longer;
            files->room = room;
        }

        const ssize_t size = read(fd, files->text + files->size, files->room - files->size);
        if (size <= 0)
            return size == 0 ? 0 : errno;
        files->size += (size_t)size;
    }
    return EFBIG;
}

/* Returns 0 or an errno. */
static int read_file(struct ca_files *files, const char *path)
{
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC); /* a FIFO must not block all requests */
    if (fd < 0)
        return errno;

    const int failed = read_to_end(files, fd);
    (void)close(fd);
    if (failed != 0)
        free_text(files);
    return failed;
}

/* Adds the certificates to the store. False: there is none, or memory is short. */
static bool add_certificates(X509_STORE *store, const STACK_OF(X509_INFO) * items)
{
    bool has_certificate = false;
    for (int i = 0; i < sk_X509_INFO_num(items); i++) {
        X509 *certificate = sk_X509_INFO_value(items, i)->x509;
        if (certificate == NULL)
            continue;
        if (X509_STORE_add_cert(store, certificate) != 1)
            return false;
        has_certificate = true;
    }
    return has_certificate;
}

/* Returns a new store with the certificates of the text, or NULL. */
static X509_STORE *parse(const char *text, size_t size)
{
    static char no_password[] = ""; /* OpenSSL would ask on the terminal */
    BIO *source = BIO_new_mem_buf(text, (int)size);
    STACK_OF(X509_INFO) *items = source != NULL ? PEM_X509_INFO_read_bio(source, NULL, NULL, no_password) : NULL;
    BIO_free(source);

    X509_STORE *store = X509_STORE_new();
    const bool is_filled = store != NULL && add_certificates(store, items);
    sk_X509_INFO_pop_free(items, X509_INFO_free);
    if (!is_filled) {
        X509_STORE_free(store);
        ERR_clear_error(); /* otherwise libcurl would report it for another connection */
        return NULL;
    }

    /* As in libcurl, each certificate of the file is trusted, even if the file lacks its issuer. */
    (void)X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN); /* cannot fail */
    return store;
}

/* Removes the entry that equals files->text from the list, and returns it. NULL: there is none. */
static struct ca_file *take_equal(struct ca_files *files)
{
    for (struct ca_file **link = &files->first; *link != NULL; link = &(*link)->next) {
        struct ca_file *entry = *link;
        if (entry->size == files->size && memcmp(entry->text, files->text, entry->size) == 0) {
            *link = entry->next;
            return entry;
        }
    }
    return NULL;
}

/* Puts the entry at the front, and drops the entries that then exceed the limits. */
static void put_first(struct ca_files *files, struct ca_file *entry)
{
    entry->next = files->first;
    files->first = entry;

    struct ca_file *last = entry;
    size_t bytes = entry->size;
    for (int count = 1; count < CA_FILES_KEPT && last->next != NULL; count++) {
        bytes += last->next->size;
        if (bytes > CA_FILES_KEPT_BYTES)
            break;
        last = last->next;
    }
    free_entries(last->next);
    last->next = NULL;
}

/* Returns a new entry for files->text, or NULL with *ret_reason. */
static struct ca_file *new_entry(const struct ca_files *files, const char **ret_reason)
{
    struct ca_file *entry = malloc(sizeof *entry + files->size);
    if (entry == NULL) {
        *ret_reason = strerror(ENOMEM);
        return NULL;
    }

    entry->store = parse(files->text, files->size);
    if (entry->store == NULL) {
        free(entry);
        *ret_reason = "it has no certificate in PEM format, or a damaged one";
        return NULL;
    }
    entry->size = files->size;
    memcpy(entry->text, files->text, files->size);
    return entry;
}

X509_STORE *ca_files_get(struct ca_files *files, const char *path, const char **ret_reason)
{
    const int failed = read_file(files, path);
    if (failed != 0) {
        *ret_reason = strerror(failed);
        return NULL;
    }

    struct ca_file *entry = take_equal(files);
    if (entry == NULL)
        entry = new_entry(files, ret_reason);
    if (entry == NULL)
        return NULL;

    put_first(files, entry);
    return entry->store;
}
