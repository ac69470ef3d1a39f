/* Any data as the response of a token server: a token can add no header or field, and leaves the cache in a day.
 * And any data as a token and a response that has it: the output lacks the token, however the response is split. */
#include <string.h>

#include "check.h"
#include "executor_http/token_mask.h"
#include "oauth.h"

enum { NOW_MS = 2000000000, DAY_MS = 86400000, STATUS_OK = 200, TEXT_MAX = 8192 };

static void check_response(const struct oauth_request *request, struct oauth_cache *cache,
                           const struct oauth_client *client)
{
    char refusal[OAUTH_REFUSAL_SIZE] = "";
    const struct oauth_token *token = oauth_take_response(request, STATUS_OK, cache, client, NOW_MS, refusal);
    CHECK(token != NULL ? token->text[0] != '\0' : strstr(refusal, "oauth.") != NULL);
    for (const char *at = token != NULL ? token->text : ""; *at != '\0'; at++)
        CHECK(*at > ' ' && *at <= '~');

    const struct oauth_token *cached = oauth_cached_token(cache, client, NOW_MS);
    CHECK(cached == NULL || cached == token);
    CHECK(oauth_cached_token(cache, client, NOW_MS + DAY_MS) == NULL);
}

static void check_client(const uint8_t *data, size_t size)
{
    const struct oauth_request request = {.response = calloc(1, size + 1), .size = size};
    CHECK(request.response != NULL);
    if (size > 0)
        memcpy(request.response, data, size);

    char setting[] = "configured";
    const struct oauth_client of_user = {.key = {1}, .fields = setting, .refresh_token = setting};
    const struct oauth_client of_webhook = {.key = {2}, .fields = setting, .purpose = OAUTH_FOR_WEBHOOK};
    struct oauth_cache cache = {.count = 0};

    check_response(&request, &cache, &of_user);
    check_response(&request, &cache, &of_user); /* replaces the cached tokens */
    CHECK(oauth_cached_token(&cache, &of_webhook, NOW_MS) == NULL);
    check_response(&request, &cache, &of_webhook);

    struct oauth_request next = {.size = 0};
    CHECK(oauth_request_init(&next, &cache, &of_user));
    oauth_request_deinit(&next);
    CHECK(oauth_request_init(&next, &cache, &of_webhook));
    CHECK(strstr(next.form, "refresh_token") == NULL);
    oauth_request_deinit(&next);

    oauth_cache_deinit(&cache);
    free(request.response);
}

struct output {
    size_t size;
    char data[TEXT_MAX * sizeof TOKEN_MASK];
};

static void collect(void *arg, const char *data, size_t size)
{
    struct output *output = arg;
    CHECK(size <= sizeof output->data - output->size);
    memcpy(output->data + output->size, data, size);
    output->size += size;
}

static void mask_in_chunks(const char *token, const char *text, size_t size, size_t chunk, struct output *output)
{
    struct token_mask mask = {.token = token, .sink = collect, .arg = output};
    output->size = 0;
    for (size_t at = 0; at < size; at += chunk)
        token_mask_write(&mask, text + at, chunk < size - at ? chunk : size - at);
    token_mask_end(&mask);
}

/* The first word of the data is the token, and all of the data is the response. */
static void check_mask(const char *text, size_t size)
{
    static struct output whole, split;
    char token[TEXT_MAX + 1] = "";
    for (size_t i = 0; i < size && text[i] > ' ' && text[i] <= '~' && text[i] != '*'; i++)
        token[i] = text[i];
    if (token[0] == '\0')
        return;

    mask_in_chunks(token, text, size, size, &whole);
    mask_in_chunks(token, text, size, 1 + size % TOKEN_PREFIX_MIN, &split);
    CHECK(token_is_in(token, text, size));
    CHECK(memmem(whole.data, whole.size, token, strlen(token)) == NULL);
    CHECK(whole.size == split.size && memcmp(whole.data, split.data, whole.size) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_client(data, size);
    check_mask((const char *)data, size < TEXT_MAX ? size : TEXT_MAX);
    return 0;
}
