#include "lib/secrets/keyring.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#include "lib/base/encoding.h"
#include "lib/base/file.h"
#include "lib/base/id.h"
#include "lib/base/limits.h"

enum { NONCE_SIZE = 12, TAG_SIZE = 16, FILE_BYTES_MAX = 64 * 1024 };

struct key {
    uint8_t bytes[SECRET_KEY_SIZE];
    char name[SECRET_KEY_NAME_SIZE];
};

struct keyring {
    pthread_mutex_t lock;
    bool is_automatic;
    uint32_t count;
    struct key keys[SECRET_KEYS_MAX];
};

struct keyring *keyring_new(void)
{
    struct keyring *keyring = calloc(1, sizeof *keyring);
    if (keyring != NULL)
        (void)pthread_mutex_init(&keyring->lock, NULL); /* cannot fail without attributes */
    return keyring;
}

void keyring_free(struct keyring *keyring)
{
    if (keyring == NULL)
        return;
    (void)pthread_mutex_destroy(&keyring->lock); /* nobody holds it */
    explicit_bzero(keyring, sizeof *keyring);
    free(keyring);
}

/* --- the file --- */

static enum status name_key(struct key *key, struct error *err)
{
    uint8_t digest[EVP_MAX_MD_SIZE];
    unsigned size = 0;
    if (EVP_Digest(key->bytes, sizeof key->bytes, digest, &size, EVP_sha256(), NULL) != 1)
        return error_set(err, STATUS_NO_MEMORY, "OpenSSL cannot compute SHA-256");
    hex_format(digest, (SECRET_KEY_NAME_SIZE - 1) / 2, key->name);
    return STATUS_OK;
}

static struct bytes trimmed(const char *at, const char *end)
{
    while (at < end && (*at == ' ' || *at == '\t'))
        at++;
    while (end > at && (end[-1] == ' ' || end[-1] == '\t' || end[-1] == '\r'))
        end--;
    return (struct bytes){at, (size_t)(end - at)};
}

/* Adds the keys to an empty ring. */
static enum status parse_lines(struct keyring *keyring, const char *label, struct bytes text, struct error *err)
{
    const char *at = text.data, *end = text.size > 0 ? at + text.size : at;
    for (unsigned number = 1; at < end; number++) {
        const char *newline = memchr(at, '\n', (size_t)(end - at)), *line_end = newline != NULL ? newline : end;
        struct bytes line = trimmed(at, line_end);
        at = line_end + 1;
        if (line.size == 0 || *(const char *)line.data == '#')
            continue;
        if (keyring->count == SECRET_KEYS_MAX)
            return error_set(err, STATUS_TOO_LARGE, "%s:%u: more than %d keys", label, number, SECRET_KEYS_MAX);
        struct key *key = &keyring->keys[keyring->count];
        if (!hex_parse(line, key->bytes, SECRET_KEY_SIZE))
            return error_set(err, STATUS_INVALID,
                             "%s:%u: a key has 64 hexadecimal digits; `openssl rand -hex 32` makes one", label, number);
        if (name_key(key, err) != STATUS_OK)
            return err->code;
        keyring->count++;
    }
    if (keyring->count == 0)
        return error_set(err, STATUS_INVALID, "%s: there is no key in it; `openssl rand -hex 32` makes one", label);
    return STATUS_OK;
}

void keyring_copy(struct keyring *keyring, const struct keyring *from)
{
    (void)pthread_mutex_lock(&keyring->lock); /* cannot fail, here and below */
    keyring->count = from->count;
    keyring->is_automatic = from->is_automatic;
    memcpy(keyring->keys, from->keys, sizeof from->keys);
    (void)pthread_mutex_unlock(&keyring->lock);
}

enum status keyring_parse(struct keyring *keyring, const char *label, struct bytes text, struct error *err)
{
    struct keyring read = {.count = 0};
    enum status status = parse_lines(&read, label, text, err);
    if (status == STATUS_OK)
        keyring_copy(keyring, &read);
    explicit_bzero(&read, sizeof read);
    return status;
}

enum status keyring_load(struct keyring *keyring, const char *path, struct error *err)
{
    struct buffer text;
    buffer_init(&text, FILE_BYTES_MAX);
    enum status status = file_read(path, &text, err);
    struct bytes content;
    const char *problem = text_of_file(buffer_bytes(&text), &content);
    if (status == STATUS_OK)
        status = problem != NULL ? error_set(err, STATUS_MALFORMED, "%s: %s", path, problem)
                                 : keyring_parse(keyring, path, content, err);
    if (text.data != NULL)
        explicit_bzero(text.data, text.size);
    buffer_deinit(&text);
    return status;
}

/* --- keys --- */

void keyring_export(const struct keyring *keyring, struct key_list *ret)
{
    *ret = (struct key_list){.count = keyring->count};
    for (uint32_t i = 0; i < keyring->count; i++)
        memcpy(ret->keys[i], keyring->keys[i].bytes, SECRET_KEY_SIZE);
}

enum status keyring_import(struct keyring *keyring, const struct key_list *list, bool is_automatic, struct error *err)
{
    struct keyring made = {.count = list->count, .is_automatic = is_automatic};
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < list->count && status == STATUS_OK; i++) {
        memcpy(made.keys[i].bytes, list->keys[i], SECRET_KEY_SIZE);
        status = name_key(&made.keys[i], err);
    }

    if (status == STATUS_OK)
        keyring_copy(keyring, &made);
    explicit_bzero(&made, sizeof made);
    return status;
}

bool keyring_is_automatic(const struct keyring *keyring)
{
    return keyring != NULL && keyring->is_automatic;
}

/* Copies the key with this name; NULL: the first one. */
static bool find_key(const struct keyring *keyring, const char *name, struct key *ret)
{
    pthread_mutex_t *lock;
    bool found = false;
    if (keyring == NULL)
        return false;
    lock = (pthread_mutex_t *)&keyring->lock; /* the ring itself does not change */
    (void)pthread_mutex_lock(lock);
    for (uint32_t i = 0; i < keyring->count && !found; i++) {
        found = name == NULL || strcmp(keyring->keys[i].name, name) == 0;
        if (found)
            *ret = keyring->keys[i];
    }
    (void)pthread_mutex_unlock(lock);
    return found;
}

bool keyring_current(const struct keyring *keyring, char out[SECRET_KEY_NAME_SIZE])
{
    struct key key;
    bool found = find_key(keyring, NULL, &key);
    if (found)
        memcpy(out, key.name, sizeof key.name);
    explicit_bzero(&key, sizeof key);
    return found;
}

/* --- AES-256-GCM: nonce, encrypted text, tag --- */

static enum status no_cipher(struct error *err)
{
    return error_set(err, STATUS_NO_MEMORY, "OpenSSL cannot encrypt with AES-256-GCM");
}

/* Writes plain.size + NONCE_SIZE + TAG_SIZE bytes. */
static bool encrypt(const struct key *key, const char *context, struct bytes plain, uint8_t *out)
{
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    uint8_t *text = out + NONCE_SIZE;
    int size = 0, ignored = 0;
    random_bytes_secure(out, NONCE_SIZE);
    bool done = cipher != NULL && EVP_EncryptInit_ex(cipher, EVP_aes_256_gcm(), NULL, key->bytes, out) == 1 &&
                EVP_EncryptUpdate(cipher, NULL, &ignored, (const uint8_t *)context, (int)strlen(context)) == 1 &&
                (plain.size == 0 || EVP_EncryptUpdate(cipher, text, &size, plain.data, (int)plain.size) == 1) &&
                EVP_EncryptFinal_ex(cipher, text + size, &ignored) == 1 &&
                EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, TAG_SIZE, text + plain.size) == 1;
    EVP_CIPHER_CTX_free(cipher);
    return done;
}

/* Writes size - NONCE_SIZE - TAG_SIZE bytes, which are valid only if the result is true. */
static bool decrypt(const struct key *key, const char *context, uint8_t *sealed, size_t size, uint8_t *out)
{
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    size_t text_size = size - NONCE_SIZE - TAG_SIZE;
    uint8_t *text = sealed + NONCE_SIZE, *tag = text + text_size;
    int written = 0, ignored = 0;
    bool done = cipher != NULL && EVP_DecryptInit_ex(cipher, EVP_aes_256_gcm(), NULL, key->bytes, sealed) == 1 &&
                EVP_DecryptUpdate(cipher, NULL, &ignored, (const uint8_t *)context, (int)strlen(context)) == 1 &&
                (text_size == 0 || EVP_DecryptUpdate(cipher, out, &written, text, (int)text_size) == 1) &&
                EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, TAG_SIZE, tag) == 1 &&
                EVP_DecryptFinal_ex(cipher, out + written, &ignored) == 1;
    EVP_CIPHER_CTX_free(cipher);
    return done;
}

/* --- texts --- */

enum status keyring_seal(const struct keyring *keyring, const char *context, struct bytes plain,
                         char ret_key[SECRET_KEY_NAME_SIZE], struct buffer *out, struct error *err)
{
    const size_t size = NONCE_SIZE + plain.size + TAG_SIZE;
    struct key key;
    if (!find_key(keyring, NULL, &key))
        return error_set(err, STATUS_NOT_FOUND, "this node has no secrets.key_file");
    uint8_t *sealed = malloc(size);
    bool done = sealed != NULL && encrypt(&key, context, plain, sealed);
    if (done) {
        base64_append(BASE64_STANDARD, out, sealed, size);
        memcpy(ret_key, key.name, sizeof key.name);
    }
    free(sealed);
    explicit_bzero(&key, sizeof key);
    if (!done)
        return no_cipher(err);
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "the encrypted text does not fit");
}

static enum status open_with(const struct key *key, const char *context, struct bytes sealed, struct buffer *out,
                             struct error *err)
{
    uint8_t *bytes = malloc(sealed.size + 1), *at;
    size_t size = 0;
    const bool is_base64 = bytes != NULL && base64_parse(BASE64_STANDARD, sealed, bytes, sealed.size, &size);
    const size_t plain_size = size - NONCE_SIZE - TAG_SIZE;
    enum status status = STATUS_OK;
    if (bytes == NULL)
        status = error_no_memory(err);
    else if (!is_base64 || size < NONCE_SIZE + TAG_SIZE)
        status = error_set(err, STATUS_CORRUPT, "the text is not encrypted");
    else if ((at = (uint8_t *)buffer_reserve(out, plain_size)) == NULL)
        status = error_set(err, out->failed, "the text does not fit");
    else if (decrypt(key, context, bytes, size, at))
        buffer_commit(out, plain_size);
    else
        status = error_set(err, STATUS_CORRUPT, "it cannot be decrypted: it was modified in the state");
    free(bytes);
    return status;
}

void keyring_names(const struct keyring *keyring, char out[SECRET_KEYS_MAX * SECRET_KEY_NAME_SIZE + 1])
{
    out[0] = '\0';
    if (keyring == NULL)
        return;

    pthread_mutex_t *lock = &((struct keyring *)(uintptr_t)keyring)->lock;
    (void)pthread_mutex_lock(lock);
    for (uint32_t i = 0; i < keyring->count; i++)
        out = stpcpy(stpcpy(out, keyring->keys[i].name), " ");
    (void)pthread_mutex_unlock(lock);
}

bool keyring_has(const struct keyring *keyring, const char *name)
{
    struct key key;
    bool is_there = keyring != NULL && find_key(keyring, name, &key);
    explicit_bzero(&key, sizeof key);
    return is_there;
}

enum status keyring_open(const struct keyring *keyring, const char *name, const char *context, struct bytes sealed,
                         struct buffer *out, struct error *err)
{
    char current[SECRET_KEY_NAME_SIZE];
    struct key key;
    if (!keyring_current(keyring, current))
        return error_set(err, STATUS_NOT_FOUND, "this node has no secrets.key_file");
    if (!find_key(keyring, name, &key))
        return error_set(err, STATUS_NOT_FOUND, "the key %.16s is not in secrets.key_file of this node", name);
    enum status status = open_with(&key, context, sealed, out, err);
    explicit_bzero(&key, sizeof key);
    return status;
}
