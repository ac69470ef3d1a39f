#include "node/trust/roster.h"

#include <assert.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "state/nodes/roster.h"

static_assert(sizeof(struct roster) + 1024 <= ROSTER_SIZE_MAX, "the largest roster fits, with the sizes of its texts");

/* --- encoding: docs/internals/formats.md, "The roster" --- */

static void put_pin(struct buffer *out, const struct pin *pin)
{
    put_u64(out, pin->id);
    put_string(out, pin->name);
    put_string(out, pin->address);
    buffer_append(out, pin->key, sizeof pin->key);
    buffer_append(out, pin->next_key, sizeof pin->next_key);
    put_u32(out, pin->flags);
    put_i64(out, pin->until_ms);
}

static void take_pin(struct reader *r, struct pin *pin)
{
    pin->id = take_u64(r);
    take_string(r, pin->name, sizeof pin->name);
    take_string(r, pin->address, sizeof pin->address);
    take_raw(r, pin->key, sizeof pin->key);
    take_raw(r, pin->next_key, sizeof pin->next_key);
    pin->flags = take_u32(r);
    pin->until_ms = take_i64(r);
}

static void put_token(struct buffer *out, const struct roster_token *token)
{
    buffer_append(out, &token->id, sizeof token->id);
    buffer_append(out, token->digest, sizeof token->digest);
    put_string(out, token->created_by);
    put_i64(out, token->expires_ms);
    put_u32(out, token->uses_left);
}

static void take_token(struct reader *r, struct roster_token *token)
{
    take_raw(r, &token->id, sizeof token->id);
    take_raw(r, token->digest, sizeof token->digest);
    take_string(r, token->created_by, sizeof token->created_by);
    token->expires_ms = take_i64(r);
    token->uses_left = take_u32(r);
}

void roster_encode(const struct roster *roster, struct buffer *out)
{
    buffer_append(out, &roster->cluster, sizeof roster->cluster);
    put_i64(out, roster->version);
    put_u8(out, (uint8_t)roster->pin_count);
    put_u8(out, (uint8_t)roster->token_count);

    for (uint32_t i = 0; i < roster->pin_count; i++)
        put_pin(out, &roster->pins[i]);
    for (uint32_t i = 0; i < roster->token_count; i++)
        put_token(out, &roster->tokens[i]);
}

bool roster_decode(struct bytes encoded, struct roster *ret)
{
    struct reader r = reader_of(encoded.data, encoded.size);
    struct roster roster = {.version = 0};
    take_raw(&r, &roster.cluster, sizeof roster.cluster);
    roster.version = take_i64(&r);
    roster.pin_count = take_u8(&r);
    roster.token_count = take_u8(&r);
    if (roster.pin_count > ROSTER_PINS_MAX || roster.token_count > ROSTER_TOKENS_MAX)
        return false;

    for (uint32_t i = 0; i < roster.pin_count; i++)
        take_pin(&r, &roster.pins[i]);
    for (uint32_t i = 0; i < roster.token_count; i++)
        take_token(&r, &roster.tokens[i]);
    if (r.failed)
        return false;

    *ret = roster;
    return true;
}

void roster_write_json(const struct roster *roster, struct json_writer *w)
{
    auto_buffer struct buffer encoded = {.limit = ROSTER_SIZE_MAX};
    auto_buffer struct buffer text = {.limit = (size_t)2 * ROSTER_SIZE_MAX};
    roster_encode(roster, &encoded);
    base64_append(BASE64_STANDARD, &text, encoded.data, encoded.size);
    json_member_string(w, "roster", text.data);
    if (encoded.failed != STATUS_OK || text.failed != STATUS_OK)
        w->out->failed = STATUS_NO_MEMORY;
}

bool roster_read_json(const cJSON *object, struct roster *ret)
{
    const char *text = json_get_text(object, "roster");
    auto_buffer struct buffer encoded = {.limit = ROSTER_SIZE_MAX};
    if (!base64_read(BASE64_STANDARD, (struct bytes){text, strlen(text)}, &encoded))
        return false;
    return roster_decode(buffer_bytes(&encoded), ret);
}

/* --- pins and tokens --- */

struct pin *roster_find(const struct roster *roster, const char *name)
{
    for (uint32_t i = 0; i < roster->pin_count; i++)
        if (strcmp(roster->pins[i].name, name) == 0)
            return (struct pin *)&roster->pins[i];
    return NULL;
}

struct pin *roster_find_key(const struct roster *roster, const uint8_t key[TLS_KEY_SIZE])
{
    for (uint32_t i = 0; i < roster->pin_count; i++) {
        const struct pin *pin = &roster->pins[i];
        const bool is_next = (pin->flags & PIN_HAS_NEXT_KEY) != 0 && memcmp(pin->next_key, key, TLS_KEY_SIZE) == 0;
        if (is_next || memcmp(pin->key, key, TLS_KEY_SIZE) == 0)
            return (struct pin *)pin;
    }
    return NULL;
}

struct roster_token *roster_find_token(const struct roster *roster, const struct id *id)
{
    for (uint32_t i = 0; i < roster->token_count; i++)
        if (id_compare(&roster->tokens[i].id, id) == 0)
            return (struct roster_token *)&roster->tokens[i];
    return NULL;
}

void roster_remove(struct roster *roster, struct pin *pin)
{
    if (pin != NULL)
        memmove(pin, &roster->pins[--roster->pin_count], sizeof *pin);
}

struct pin *roster_add(struct roster *roster, const char *name, const uint8_t key[TLS_KEY_SIZE])
{
    roster_remove(roster, roster_find(roster, name));
    roster_remove(roster, roster_find_key(roster, key));
    if (roster->pin_count == ROSTER_PINS_MAX)
        return NULL;

    struct pin *pin = &roster->pins[roster->pin_count++];
    *pin = (struct pin){.id = load_le64(key) | 1};
    (void)snprintf(pin->name, sizeof pin->name, "%s", name); /* the caller has checked the name */
    memcpy(pin->key, key, sizeof pin->key);
    return pin;
}
