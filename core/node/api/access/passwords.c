#include "node/api/access/passwords.h"

#include <stdlib.h>
#include <string.h>

#include "node/api/access/access_internal.h"
#include "node/api/request/operation.h"

struct password {
    uv_work_t work;
    struct password *next;
    struct operation *operation; /* only this file ends it while a check has it */
    password_checked checked;
    char text[PASSWORD_MAX + 1], hash[PASSWORD_HASH_SIZE];
    bool matches;
    enum status status;
    struct error err;
};

static void password_free(struct password *password)
{
    explicit_bzero(password->text, sizeof password->text);
    free(password);
}

static void run_check(uv_work_t *work)
{
    struct password *password = work->data;
    password->status = password_matches(password->text, password->hash, &password->matches, &password->err);
}

static void start_next(struct api *api);

static void on_checked(uv_work_t *work, int cancelled)
{
    struct password *password = work->data;
    struct api *api = password->operation->api;
    (void)cancelled; /* nothing cancels it */
    api->access->passwords.running--;
    if (api->server != NULL) /* else api_free discards the operation */
        password->checked(password->operation, password->status, password->matches, &password->err);
    password_free(password);
    start_next(api);
}

static void start_next(struct api *api)
{
    while (api->access->passwords.waiting != NULL &&
           (api->server == NULL || api->access->passwords.running < PASSWORDS_AT_ONCE_MAX)) {
        struct password *password = api->access->passwords.waiting;
        api->access->passwords.waiting = password->next;
        if (api->access->passwords.waiting == NULL)
            api->access->passwords.tail = &api->access->passwords.waiting;
        api->access->passwords.waiting_count--;
        if (api->server == NULL) { /* nobody waits for the answer */
            password_free(password);
            continue;
        }
        api->access->passwords.running++;
        (void)uv_queue_work(api->config.loop, &password->work, run_check,
                            on_checked); /* fails only without a callback */
    }
}

enum status password_start(struct operation *operation, const char *text, const char *hash, password_checked checked,
                           struct error *err)
{
    struct api *api = operation->api;
    if (api->access->passwords.waiting_count == PASSWORDS_WAITING_MAX)
        return error_set(err, STATUS_OVERLOADED, "too many passwords are being checked already; try again in a second");
    struct password *password = calloc(1, sizeof *password);
    if (password == NULL)
        return error_no_memory(err);
    password->work.data = password;
    password->operation = operation;
    password->checked = checked;
    memcpy(password->text, text, strnlen(text, PASSWORD_MAX));
    memcpy(password->hash, hash, strnlen(hash, PASSWORD_HASH_SIZE - 1));
    *api->access->passwords.tail = password;
    api->access->passwords.tail = &password->next;
    api->access->passwords.waiting_count++;
    start_next(api);
    return STATUS_OK;
}
