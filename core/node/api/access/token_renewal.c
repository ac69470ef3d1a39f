#include "node/api/access/token_renewal.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "node/index/token_expiry.h"

#define OVERLAP_MAX_MS (INT64_C(86400000) * 365)

static enum status read_overlap(struct resource_edit *edit, int64_t *ret_ms)
{
    const struct fields *body = &edit->change.body;
    const char *text = field_string(body, "overlap", "0s");
    struct error ignored; /* the message below has the range */
    const enum status status = duration_parse(text, strlen(text), ret_ms, &ignored);
    const bool is_valid = status == STATUS_OK && *ret_ms >= 0 && *ret_ms <= OVERLAP_MAX_MS;
    if (!is_valid)
        field_refuse(body, "overlap", "must be a duration of at most 365d, such as \"1h\"");
    if (body->errors->count > 0)
        return resource_reject_body(edit);
    return STATUS_OK;
}

static enum status check_renewable(const struct resource_edit *edit, const struct issued_token *token,
                                   struct error *err)
{
    if (token->is_withdrawn)
        return error_set(err, STATUS_CONFLICT,
                         "the token \"%s\" is revoked, and cannot be renewed; create a token with another name",
                         edit->name);
    if (token->file.pin != 0)
        return error_set(err, STATUS_CONFLICT, "the token \"%s\" comes from auth.tokens_file; replace its line there",
                         edit->name);
    if (!token_is_kept(token, edit->change.now_ms))
        return resource_missing(edit->type, edit->name, err);
    return STATUS_OK;
}

/* Returns the end of the secret that is replaced, or 0 if it ends with the renewal. */
static int64_t overlap_end_ms(const struct issued_token *token, int64_t overlap_ms, int64_t now_ms)
{
    const int64_t end_ms = now_ms + overlap_ms < token->end_ms ? now_ms + overlap_ms : token->end_ms;
    return end_ms > now_ms ? end_ms : 0;
}

static void copy_kept_fields(const cJSON *document, struct json_writer *w)
{
    static const char *const kept[] = {"name",       "role",         "tags",        "name_prefix",
                                       "created_by", "last_used_at", "withdrawn_at"};
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        json_key(w, kept[i]);
        json_tree(w, json_get(document, kept[i]));
    }
}

enum status token_write_renewed(struct resource_edit *edit, const struct resource_row *present, const char *digest,
                                struct error *err)
{
    const int64_t now_ms = edit->change.now_ms;
    int64_t overlap_ms = 0;
    struct issued_token token;
    auto_json cJSON *document = NULL;
    TRY(read_overlap(edit, &overlap_ms));
    TRY(token_read(edit->name, present, &token, err));
    TRY(check_renewable(edit, &token, err));
    TRY(json_parse(present->document.data, present->document.size, &document, err));

    if (token.old.end_ms > now_ms)
        warnings_add(&edit->warnings, "ends_overlap", "",
                     "the secret from before the previous renewal was still valid, and ends with this renewal");

    const int64_t old_end_ms = overlap_end_ms(&token, overlap_ms, now_ms);
    struct json_writer w = json_writer_on(&edit->written);
    json_object_begin(&w);
    copy_kept_fields(document, &w);
    json_member_time(&w, "expires_at", token.lifetime_ms != 0 ? now_ms + token.lifetime_ms : 0);
    json_member_time(&w, "renewed_at", now_ms);
    json_member_time(&w, "overlap_until", old_end_ms);

    /* state/apply/credential.c expects the digests last, in this order. */
    json_member_string(&w, old_end_ms != 0 ? "overlap_digest" : "replaced_digest", json_get_text(document, "digest"));
    json_member_string(&w, "digest", digest);
    json_object_end(&w);
    return STATUS_OK;
}
