/* Any data as an answer of an identity provider. The first byte chooses: its description, its keys, or an ID token,
 * which is never accepted, because nobody has signed it. */
#include <string.h>

#include "check.h"
#include "lib/base/json.h"
#include "lib/oidc/id_token.h"
#include "lib/oidc/keys.h"
#include "lib/oidc/metadata.h"

/* A key of RFC 7517, appendix A.1, whose private part is not in the corpus. */
static const char one_key[] =
    "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":\"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4\","
    "\"y\":\"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM\"}]}";

static void read_metadata(struct bytes text)
{
    struct metadata metadata;
    struct error err = {.message = ""};
    if (metadata_read(text, "https://id.example.org", "groups", &metadata, &err) != STATUS_OK)
        CHECK(err.code == STATUS_PROVIDER_FAILED && err.message[0] != '\0');
    else
        CHECK(provider_url_check(metadata.token_endpoint, false) == NULL);
}

static void read_keys(struct bytes text)
{
    static const char signature[64] = "x";
    cJSON *keys = NULL;
    struct error err;
    if (json_parse(text.data, text.size, &keys, &err) != STATUS_OK)
        return;
    CHECK(!keys_verify(keys, "ES256", NULL, (struct bytes){"a", 1}, (struct bytes){signature, sizeof signature}));
    CHECK(!keys_verify(keys, "RS256", "a", (struct bytes){"a", 1}, (struct bytes){signature, sizeof signature}));
    cJSON_Delete(keys);
}

static void read_token(struct bytes text)
{
    const struct id_token_expected expected = {
        .issuer = "https://id.example.org", .client_id = "chronos", .nonce = "n", .now_s = 1800000000};
    cJSON *claims = NULL, *keys = cJSON_Parse(one_key);
    struct error err = {.message = ""};
    CHECK(id_token_read(text, keys, &expected, &claims, &err) == STATUS_UNAUTHENTICATED && claims == NULL);
    CHECK(err.message[0] != '\0');
    cJSON_Delete(keys);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2)
        return 0;
    const struct bytes text = {data + 1, size - 1};
    if (data[0] == 'd')
        read_metadata(text);
    else if (data[0] == 'k')
        read_keys(text);
    else
        read_token(text);
    return 0;
}
