/* The header Idempotency-Key: its form, the digests that the state stores for a request, and the keys in use on this
 * node. */
#include "node/api/request/idempotency.h"

#include <string.h>
#include <strings.h>

#include <openssl/evp.h>

#include "lib/auth/grants.h"
#include "node/api/request/operation.h"

static const char header_name[] = "Idempotency-Key";

/* Accepts the header only once, because two would be ambiguous. `data` NULL: it is absent. */
static enum status find_key(const struct http_request *request, struct bytes *ret, struct error *err)
{
    struct bytes found = {NULL, 0};
    for (size_t i = 0; i < request->header_count; i++) {
        const struct http_header *header = &request->headers[i];
        if (header->name.size != sizeof header_name - 1 ||
            strncasecmp(header->name.data, header_name, header->name.size) != 0)
            continue;
        if (found.data != NULL)
            return error_set(err, STATUS_MALFORMED, "there is more than one Idempotency-Key header; send one");
        found = header->value;
        if (found.data == NULL)
            found.data = "";
    }
    *ret = found;
    return STATUS_OK;
}

static enum status read_key(const struct http_request *request, struct bytes *ret, struct error *err)
{
    struct bytes key = {NULL, 0};
    enum status status = find_key(request, &key, err);
    if (status != STATUS_OK)
        return status;
    if (key.data != NULL && (key.size == 0 || key.size > IDEMPOTENCY_KEY_MAX))
        return error_set(err, STATUS_MALFORMED, "Idempotency-Key has %zu bytes; 1 to %d are possible", key.size,
                         IDEMPOTENCY_KEY_MAX);
    const uint8_t *bytes = key.data;
    for (size_t i = 0; i < key.size; i++)
        if (bytes[i] <= ' ' || bytes[i] > '~')
            return error_set(
                err, STATUS_MALFORMED,
                "Idempotency-Key has a byte 0x%02x at place %zu; visible ASCII without spaces is possible: a random UUID is a "
                "good key",
                bytes[i], i + 1);
    *ret = key;
    return STATUS_OK;
}

enum status idempotency_check(const struct http_request *request, struct error *err)
{
    struct bytes ignored;
    return read_key(request, &ignored, err);
}

/* SHA-256 of the pieces, each after its length, so that no byte can move from one piece to the next. */
static enum status digest_pieces(const struct bytes *pieces, size_t count, uint8_t out[IDEMPOTENCY_DIGEST_SIZE],
                                 struct error *err)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    uint8_t digest[EVP_MAX_MD_SIZE], length[8];
    unsigned size = 0;
    bool done = context != NULL && EVP_DigestInit_ex(context, EVP_sha256(), NULL) == 1;
    for (size_t i = 0; done && i < count; i++) {
        store_le64(length, pieces[i].size);
        done = EVP_DigestUpdate(context, length, sizeof length) == 1 &&
               (pieces[i].size == 0 || EVP_DigestUpdate(context, pieces[i].data, pieces[i].size) == 1);
    }
    done = done && EVP_DigestFinal_ex(context, digest, &size) == 1 && size == IDEMPOTENCY_DIGEST_SIZE;
    EVP_MD_CTX_free(context);
    if (!done)
        return error_set(err, STATUS_IO, "the SHA-256 of a request cannot be computed: OpenSSL refuses");
    memcpy(out, digest, IDEMPOTENCY_DIGEST_SIZE);
    return STATUS_OK;
}

/* Returns the caller's grant if it has a scope, and otherwise "". It is a part of the request, so that a key of another
 * grant neither repeats the work nor shows what that grant has made. */
static struct bytes name_scoped_grant(const struct caller *caller, char out[GRANT_NAME_SIZE])
{
    out[0] = '\0';
    if (caller_has_grant(caller) && !scope_is_all(&caller->scope))
        grant_name(caller->role, &caller->scope, out);
    return (struct bytes){out, strlen(out)};
}

enum status idempotency_read(const struct api *api, const struct http_request *request, struct idempotency *ret,
                             bool *ret_given, struct error *err)
{
    struct bytes key;
    const char *principal = api->caller.name, *method = http_method_name(request->method);
    *ret_given = false;
    enum status status = read_key(request, &key, err);
    if (status != STATUS_OK || key.data == NULL)
        return status;
    *ret = (struct idempotency){.http_status = 0};
    memcpy(ret->principal, principal, strlen(principal));
    const struct bytes scope[] = {{principal, strlen(principal)}, {method, strlen(method)}, request->path, key};
    char grant[GRANT_NAME_SIZE];
    const struct bytes asked[] = {request->query, http_header_get(request, "If-Match"), request->body,
                                  name_scoped_grant(&api->caller, grant)};
    const size_t asked_count = sizeof asked / sizeof asked[0] - (grant[0] == '\0');
    status = digest_pieces(scope, sizeof scope / sizeof scope[0], ret->key, err);
    if (status == STATUS_OK && !principal_is_hook(principal)) /* after an edit, the same event makes another call */
        status = digest_pieces(asked, asked_count, ret->request, err);
    *ret_given = status == STATUS_OK;
    return status;
}

enum status idempotency_find(struct state_view *view, const struct idempotency *idempotency,
                             struct idempotency_row *ret, struct error *err)
{
    struct idempotency_row row;
    enum status status = state_get_idempotency(view, idempotency->key, &row, err);
    if (status != STATUS_OK)
        return status;
    if (memcmp(row.request, idempotency->request, sizeof row.request) != 0)
        return idempotency_refused(STATUS_IDEMPOTENCY_KEY_REUSED, err);
    *ret = row;
    return STATUS_OK;
}

enum status idempotency_refused(enum status code, struct error *err)
{
    if (code == STATUS_IDEMPOTENCY_KEYS_FULL)
        return error_set(
            err, code,
            "too many idempotency keys are stored: at most %d of one principal and %d in total, for %d hours each; "
            "send the request without a key if it need not be repeatable",
            IDEMPOTENCY_ROWS_OF_ONE_MAX, IDEMPOTENCY_ROWS_MAX, IDEMPOTENCY_KEPT_HOURS);
    return error_set(
        err, code,
        "this Idempotency-Key was used for another request on this path within the last %d hours (another body, "
        "query, If-Match or grant); use a new key for a new request",
        IDEMPOTENCY_KEPT_HOURS);
}

/* --- keys in use on this node --- */

enum status idempotency_hold(struct operation *operation, const struct idempotency *idempotency, struct error *err)
{
    struct map *keys = &operation->api->keys;
    memcpy(operation->key, idempotency->key, sizeof operation->key);
    if (map_get(keys, operation->key, sizeof operation->key) != NULL)
        return error_set(err, STATUS_IDEMPOTENCY_KEY_IN_USE,
                         "the first request with this Idempotency-Key is still running on this node; repeat it in a "
                         "second");
    if (map_put(keys, operation->key, sizeof operation->key, operation, NULL) != STATUS_OK)
        return error_no_memory(err);
    operation->holds_key = true;
    return STATUS_OK;
}

void idempotency_release(struct operation *operation)
{
    if (operation->holds_key)
        (void)map_remove(&operation->api->keys, operation->key, sizeof operation->key); /* removes this operation */
    operation->holds_key = false;
}
