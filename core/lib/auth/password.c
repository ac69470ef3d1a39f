#include "lib/auth/password.h"

#include <stdlib.h>
#include <string.h>

#include <crypt.h>
#include <openssl/crypto.h>

static const char letters[] = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

enum { BCRYPT_END = 53, YESCRYPT_COST = 3, YESCRYPT_SALT_MAX = 86, YESCRYPT_END = 43 };

static bool is_of_letters(const char *text, size_t size)
{
    return strspn(text, letters) == size && text[size] == '\0';
}

static const char *check_bcrypt(const char *rest)
{
    bool has_rounds = rest[0] >= '0' && rest[0] <= '9' && rest[1] >= '0' && rest[1] <= '9' && rest[2] == '$';
    int rounds = has_rounds ? (rest[0] - '0') * 10 + rest[1] - '0' : 0;
    if (rounds > BCRYPT_ROUNDS_MAX)
        return "takes too long to check; make it with at most 14 as the cost";
    return rounds >= 4 && is_of_letters(rest + 3, BCRYPT_END) ? NULL : "is not a complete bcrypt hash";
}

static const char *check_yescrypt(const char *rest)
{
    /* The costs 1 to 7 of crypt_gensalt(3): 1 to 64 MiB. */
    static const char *const costs[] = {"j75", "j85", "j7T", "j8T", "j9T", "jAT", "jBT"};
    bool is_known = false;
    for (size_t i = 0; i < sizeof costs / sizeof costs[0]; i++)
        is_known = is_known || (strncmp(rest, costs[i], YESCRYPT_COST) == 0 && rest[YESCRYPT_COST] == '$');
    if (!is_known)
        return "has a yescrypt cost above 7, or is not a complete yescrypt hash";
    const char *salt = rest + YESCRYPT_COST + 1;
    size_t size = strspn(salt, letters);
    bool is_complete =
        size > 0 && size <= YESCRYPT_SALT_MAX && salt[size] == '$' && is_of_letters(salt + size + 1, YESCRYPT_END);
    return is_complete ? NULL : "is not a complete yescrypt hash";
}

const char *password_hash_check(const char *hash)
{
    static const char *const bcrypt[] = {"$2a$", "$2b$", "$2y$"};
    for (size_t i = 0; i < sizeof bcrypt / sizeof bcrypt[0]; i++)
        if (strncmp(hash, bcrypt[i], 4) == 0)
            return check_bcrypt(hash + 4);
    return strncmp(hash, "$y$", 3) == 0 ? check_yescrypt(hash + 3) : "is not a bcrypt or yescrypt hash";
}

/* libxcrypt reports errors with a text that begins with "*". */
static enum status compute(const char *password, const char *setting, char out[PASSWORD_HASH_SIZE], struct error *err)
{
    struct crypt_data *data = calloc(1, sizeof *data);
    const char *made = data != NULL ? crypt_r(password, setting, data) : NULL;
    enum status status = STATUS_OK;
    if (made == NULL || made[0] == '*' || strlen(made) >= PASSWORD_HASH_SIZE)
        status = error_set(err, STATUS_NO_MEMORY, "the hash of a password cannot be computed; it needs up to 64 MiB");
    else
        memcpy(out, made, strlen(made) + 1);
    if (data != NULL)
        explicit_bzero(data, sizeof *data);
    free(data);
    return status;
}

enum status password_matches(const char *password, const char *hash, bool *ret, struct error *err)
{
    char made[PASSWORD_HASH_SIZE] = "";
    enum status status = compute(password, hash, made, err);
    if (status == STATUS_OK)
        *ret = strlen(made) == strlen(hash) && CRYPTO_memcmp(made, hash, strlen(hash)) == 0;
    return status;
}

enum status password_hash(const char *password, char out[PASSWORD_HASH_SIZE], struct error *err)
{
    char setting[CRYPT_GENSALT_OUTPUT_SIZE];
    if (crypt_gensalt_rn("$y$", 0, NULL, 0, setting, sizeof setting) == NULL)
        return error_set(err, STATUS_INTERNAL, "libxcrypt has no yescrypt");
    return compute(password, setting, out, err);
}
