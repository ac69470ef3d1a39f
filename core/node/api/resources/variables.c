/* The type of variables, which jobs name as ${var:NAME}, and their requests. No answer shows the value of a secret one;
 * in requests "********" stands for it. */
#include "lib/secrets/variable.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "node/api/request/change_trust.h"
#include "node/api/request/context.h"
#include "node/api/request/route.h"
#include "node/api/resources/resource.h"
#include "lib/base/messages/field_errors.h"
#include "model/resource_document.h"
#include "model/resource_scope.h"
#include "state/runs/inputs.h"
#include "state/table.h"

static enum status get_variable(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_VARIABLE, name, &ret->row, err);
}

/* --- a new value --- */

/* Then the stored document can stay as it is: each encryption of the same value gives another text. */
static bool has_current_key(const struct resource_edit *edit, const struct variable *before)
{
    char key[SECRET_KEY_NAME_SIZE];
    return keyring_current(edit->change.api->config.keys, key) && strcmp(key, before->key) == 0;
}

/* A mask, or a reference that nothing will resolve. `is_strict` also finds one inside a longer text. */
static bool is_placeholder(const char *value, bool is_strict)
{
    static const char spaces[] = " \t\r\n";
    const char *begin = value + strspn(value, spaces);
    const char *end = begin + strspn(begin, "*");
    if (strncmp(begin, "${", 2) == 0 && strchr(begin, '}') != NULL)
        end = strchr(begin, '}') + strspn(strchr(begin, '}'), "}");
    if (end - begin >= 3 && end[strspn(end, spaces)] == '\0')
        return true;
    return is_strict && (secret_text_has_reference(value) || strstr(value, PLUGIN_SECRET_MASK) != NULL);
}

static void warn_of_value(struct resource_edit *edit, const char *value, const struct variable *variable)
{
    const bool is_secret = variable_is_masked(variable);
    const struct warning too_short = {.code = "value_not_masked", .field = "/value", .is_advice = variable->is_by_name};
    if (is_secret && value[0] != '\0' && strlen(value) < RUN_SECRET_MIN)
        warnings_put(&edit->warnings, &too_short, "has fewer than %d bytes, so it is not masked in the output of runs",
                     RUN_SECRET_MIN);
    if (secret_text_names_other_store(value))
        warnings_add(&edit->warnings, "reference_stays_text", "/value",
                     "looks like a reference to another store of secrets but is plain text; let that store write a "
                     "file and use ${file:/path} in the job");
    else if (is_secret && secret_text_has_reference(value))
        warnings_add(&edit->warnings, "reference_stays_text", "/value",
                     "has a reference, but the value of a variable is plain text; put the reference into the job");
}

/* An approval binds the version of a secret's value, which another key or tag does not change. */
static void keep_value_version(struct resource_edit *edit, const struct resource *present)
{
    if (edit->written.failed)
        return;
    edit->written.size--; /* the closing brace */
    buffer_appendf(&edit->written, ",\"" VARIABLE_VALUE_VERSION "\":%lld}",
                   (long long)variable_value_version(present->row.document, present->row.version));
}

/* A dry run generates no key, so before the first secret it encrypts with one that nobody keeps. */
static enum status write_value(struct resource_edit *edit, const char *value, bool is_secret, struct error *err)
{
    const struct api_config *config = &edit->change.api->config;
    const bool is_trial = edit->change.is_dry_run || change_is_drafted(&edit->change);
    const bool lacks_key = is_trial && config->trust != NULL && trust_secrets_key_path(config->trust) == NULL;
    if (!is_secret || !lacks_key)
        return variable_write(config->keys, edit->name, value, is_secret, &edit->written, err);

    struct key_list list = {.count = 1};
    struct keyring *keys = keyring_new();
    if (keys == NULL)
        return error_no_memory(err);
    random_bytes_secure(list.keys[0], SECRET_KEY_SIZE);
    enum status status = keyring_import(keys, &list, true, err);
    if (status == STATUS_OK)
        status = variable_write(keys, edit->name, value, true, &edit->written, err);
    keyring_free(keys);
    return status;
}

/* CONFLICT: the cluster has no key, and cannot make one now. */
static enum status need_key(struct resource_edit *edit, struct state_view *view, struct error *err)
{
    const struct trust *trust = edit->change.api->config.trust;
    if (trust == NULL || edit->is_read_only)
        return STATUS_OK;

    edit->makes_key |= trust_secrets_key_path(trust) == NULL;
    TRY(change_need_secrets_key(&edit->change, view, err));

    const char *path = trust_secrets_key_path(trust);
    if (edit->makes_key && path != NULL)
        warnings_add(
            &edit->warnings, "secrets_key_generated", "",
            "the cluster has generated its key for secrets; a restore needs it, so copy %s from a node, and keep it apart from the backups",
            path);
    return STATUS_OK;
}

/* One PUT. */
struct variable_edit {
    struct resource_edit *edit;
    const struct resource *present; /* NULL: there is none, or the caller must not learn about its value */
    struct variable before, after;  /* `after` has no key */
    struct variable_wanted wanted;
    bool has_marks; /* the cluster has LEVEL_SECRET_NAMES */
};

/* Without `secret`, a stored variable stays what it is, and the name of a new one decides. */
static bool wants_by_name(const struct variable_edit *v)
{
    const bool has_secret_name = variable_name_is_secret(v->edit->name);
    if (v->wanted.says_secret && v->wanted.is_secret)
        return has_secret_name && v->wanted.is_by_name;
    if (v->wanted.says_secret)
        return false;
    return v->present != NULL ? v->before.is_by_name : has_secret_name;
}

static void finish_document(const struct variable_edit *v)
{
    if (v->has_marks || !v->after.is_secret)
        variable_append_mark(v->edit->name, &v->after, &v->edit->written);
    resource_append_tags(v->edit);
}

/* Whether a file repeats an unencrypted secret. Its deployment then changes nothing. A caller who must not compare
 * secrets gets the same result for each value. */
static bool repeats_unencrypted(const struct variable_edit *v)
{
    if (v->edit->change.part == NULL || !v->before.is_by_name)
        return false;
    if (v->wanted.keeps_value || v->present == NULL)
        return true;

    auto_json cJSON *stored = document_member_parse(v->present->row.document, "value");
    return cJSON_IsString(stored) && strcmp(stored->valuestring, v->wanted.value) == 0;
}

/* Encrypts a value that is secret by its name if that is possible, and warns otherwise. */
static enum status try_key(struct variable_edit *v, struct state_view *view, struct error *err)
{
    const struct api_config *config = &v->edit->change.api->config;
    char key[SECRET_KEY_NAME_SIZE];
    enum status status;
    if (!v->has_marks)
        status = error_set(err, STATUS_CONFLICT, "some nodes run an older version, which also shows it");
    else if (config->trust == NULL && !keyring_current(config->keys, key))
        status = error_set(err, STATUS_CONFLICT, "this node has no secrets.key_file");
    else
        status = need_key(v->edit, view, err);

    v->after.is_secret = status == STATUS_OK;
    if (status != STATUS_CONFLICT)
        return status;
    warnings_add(&v->edit->warnings, "secret_not_encrypted", "/value",
                 "is masked because of its name, but stored unencrypted: %s. Once that is solved, chronosctl variable "
                 "rotate encrypts it",
                 err->message);
    return STATUS_OK;
}

/* Sets after.is_secret, and gets the key for it. A value that is encrypted stays so. */
static enum status choose_encryption(struct variable_edit *v, struct state_view *view, struct error *err)
{
    const bool is_encrypted = v->before.is_secret && !v->before.is_unset;
    const bool is_refused = v->wanted.says_secret && !v->wanted.is_secret;
    if (is_refused || !(v->wanted.is_secret || v->after.is_by_name))
        return STATUS_OK;
    if (v->after.is_by_name && !is_encrypted)
        return repeats_unencrypted(v) ? STATUS_OK : try_key(v, view, err);

    v->after.is_secret = true;
    v->after.is_by_name &= v->has_marks;
    if (v->wanted.keeps_value && is_encrypted && !keyring_has(v->edit->change.api->config.keys, v->before.key))
        return STATUS_OK; /* No new key can open the stored value. */

    const enum status status = need_key(v->edit, view, err);
    if (status != STATUS_CONFLICT)
        return status;
    field_errors_add(v->edit->change.body.errors, "/secret", "%s", err->message);
    return STATUS_INVALID;
}

static enum status write_wanted(const struct variable_edit *v, struct error *err)
{
    struct resource_edit *edit = v->edit;
    const struct resource *present = v->present;
    const struct variable_wanted *wanted = &v->wanted;
    const struct keyring *keys = edit->change.api->config.keys;
    const bool is_masked = variable_is_masked(&v->after);
    struct variable before = {.is_secret = false};
    struct buffer value;
    enum status status = STATUS_OK;
    buffer_init(&value, PLUGIN_SECRET_MAX);
    buffer_append_string(&value, ""); /* it may be read without a stored one */
    if (present != NULL)
        status = variable_read(keys, edit->name, present->row.document, &before, &value, err);
    const bool has_same_value =
        present != NULL && status == STATUS_OK &&
        (wanted->keeps_value || strcmp(value.data != NULL ? value.data : "", wanted->value) == 0);
    const bool has_same_form = before.is_secret == v->after.is_secret && before.is_by_name == v->after.is_by_name;
    const bool is_same = has_same_value && !edit->changes_tags && has_same_form;
    if (has_same_value && is_masked && !variable_is_masked(&before))
        warnings_add(&edit->warnings, "secret_in_audit_log", "/value",
                     "was not a secret before, so the audit log has it; give it a new value");
    if (!wanted->keeps_value)
        warn_of_value(edit, wanted->value, &v->after);
    else if (!variable_is_masked(&before) && value.data != NULL) /* a warning must tell nothing about a stored secret */
        warn_of_value(edit, value.data, &v->after);
    if (!is_same && edit->change.caller->role != ROLE_ADMINISTRATOR)
        edit->reviews |= REVIEW_READERS;
    if (is_same && (!before.is_secret || has_current_key(edit, &before))) {
        buffer_append(&edit->written, present->row.document.data, present->row.document.size);
    } else if (status == STATUS_OK || !wanted->keeps_value) { /* a new value replaces one that this node cannot read */
        status = write_value(edit, wanted->keeps_value ? value.data : wanted->value, v->after.is_secret, err);
        if (status == STATUS_OK && has_same_value && variable_is_masked(&before) && v->after.is_secret)
            keep_value_version(edit, present);
        if (status == STATUS_OK)
            finish_document(v);
    }
    if (value.data != NULL)
        explicit_bzero(value.data, value.size);
    buffer_deinit(&value);
    return status;
}

static enum status write_unset(struct variable_edit *v)
{
    /* A file declares a secret before anybody can set it, so this must not fail a CI job. */
    struct resource_edit *edit = v->edit;
    warnings_put(&edit->warnings, &(struct warning){.code = "secret_not_set", .field = "/value", .is_advice = true},
                 "is not set yet, so jobs that use it fail; set it: chronosctl variable set %s%s", edit->name,
                 v->after.is_by_name ? "" : " --secret");
    v->after.is_secret = true;
    variable_write_unset(edit->name, &edit->written);
    finish_document(v);
    return STATUS_OK;
}

static void check_placeholder(const struct variable_edit *v)
{
    const bool is_strict = v->edit->change.part != NULL && !v->after.is_by_name;
    const bool is_guarded = variable_is_masked(&v->before) || (v->wanted.is_secret && is_strict);
    if (!v->wanted.keeps_value && is_guarded && is_placeholder(v->wanted.value, is_strict))
        field_errors_add(
            v->edit->change.body.errors, "/value",
            "is a reference or a mask, and that text would become the secret; leave the value out, keep \"secret\": true, and set it with chronosctl variable set");
}

static enum status write_variable(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                  struct error *err)
{
    struct field_errors *errors = edit->change.body.errors;
    struct variable_edit v = {
        .edit = edit,
        .present = present,
        .has_marks = cluster_feature_level(edit->change.api->config.cluster) >= LEVEL_SECRET_NAMES};
    if (present != NULL)
        TRY(variable_look(edit->name, present->row.document, &v.before, err));
    variable_document_read(edit->change.json, edit->name, variable_is_masked(&v.before), &v.wanted, errors);
    v.after.is_by_name = wants_by_name(&v);
    check_placeholder(&v);
    if (errors->count > 0)
        return STATUS_INVALID;

    v.wanted.keeps_value |= v.wanted.is_declared;
    if (v.wanted.keeps_value && (present == NULL || v.before.is_unset))
        return write_unset(&v);

    const bool is_hidden = variable_is_masked(&v.before) && !v.wanted.is_declared && change_is_blind(&edit->change);
    if (is_hidden) {
        v.wanted.keeps_value = false;
        v.present = NULL;
    }
    TRY(choose_encryption(&v, view, err));

    const enum status status = write_wanted(&v, err);
    if (is_hidden ||
        (edit->is_read_only && change_is_blind(&edit->change))) /* no change is known, or not its readers */
        edit->reviews &= ~(unsigned)REVIEW_READERS;
    if (status == STATUS_NOT_FOUND) /* of the key */
        field_errors_add(errors, "/secret", "%s; see docs/guides/secrets.md", err->message);
    return errors->count > 0 ? STATUS_INVALID : status;
}

static enum status build_variable(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                  struct error *err)
{
    const enum status status =
        edit->action == RESOURCE_REMOVE
            ? resource_check_unused(view, RESOURCE_VARIABLE, edit->name, &edit->change.caller->scope, err)
            : write_variable(edit, view, present, err);
    if (status == STATUS_OK)
        resource_put_written(edit, RESOURCE_VARIABLE, present);
    return status;
}

/* --- answers --- */

/* An unencrypted secret looks like the others, but has no key. False: out of memory. */
static bool show_marks(cJSON *json)
{
    const bool is_by_name = variable_document_is_by_name(json_get_text(json, "name"), json);
    if (!is_by_name)
        cJSON_DeleteItemFromObjectCaseSensitive(json, VARIABLE_BY_NAME);
    if (!is_by_name || json_has_true(json, "secret"))
        return true;

    cJSON_DeleteItemFromObjectCaseSensitive(json, "secret");
    return cJSON_AddTrueToObject(json, "secret") != NULL && cJSON_AddTrueToObject(json, VARIABLE_BY_NAME) != NULL;
}

static enum status show_variable(const struct api *api, struct bytes document, enum plugin_reader reader,
                                 struct buffer *out, struct error *err)
{
    cJSON *json = NULL;
    (void)api;
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored variable");
    cJSON_DeleteItemFromObjectCaseSensitive(json, VARIABLE_VALUE_VERSION);
    const bool has_marks = show_marks(json);
    cJSON *value = json_get(json, "value");
    bool is_hidden = reader == PLUGIN_READER_ANYBODY || json_has_true(json, "secret");
    if (!has_marks ||
        (is_hidden && (!cJSON_IsString(value) || cJSON_SetValuestring(value, PLUGIN_SECRET_MASK) == NULL)))
        status = error_no_memory(err);
    else
        json_print(out, json);
    cJSON_Delete(json);
    return status;
}

/* Terraform tells a new key from a new value by it. A dry run must not show it, or it would confirm a guessed secret.
 */
static enum status add_value_version(struct json_writer *w, struct state_view *view, const char *name,
                                     struct bytes document, const struct resource_reader *reader, struct error *err)
{
    (void)reader;
    struct resource stored;
    (void)document; /* show_variable has removed the field from it. */
    const enum status status = get_variable(view, name, &stored, err);
    if (status != STATUS_OK)
        return or_absent(status);

    const int64_t version = variable_value_version(stored.row.document, 0);
    if (version > 0)
        json_member_int(w, "value_version", version);
    return STATUS_OK;
}

static const struct resource_type variables = {.noun = "variable",
                                               .list = "variables",
                                               .cursor = 'v',
                                               .kind = RESOURCE_VARIABLE,
                                               .most = VARIABLES_MAX,
                                               .share = SHARE_VARIABLES,
                                               .has_tags = true,
                                               .scoped_as = RESOURCE_VARIABLE,
                                               .exists_for = scope_sees_resource,
                                               .get = get_variable,
                                               .build = build_variable,
                                               .add = add_value_version,
                                               .show = show_variable};

const struct route variable_routes[] = {
    {METHOD_GET, "/api/v1/variables", resource_list, ROLE_VIEWER, &variables},
    {METHOD_GET, "/api/v1/variables/:variable", resource_get, ROLE_VIEWER, &variables},
    {METHOD_PUT, "/api/v1/variables/:variable", change_handle, ROLE_EDITOR, RESOURCE_PUT_TYPE(&variables, "variable")},
    {METHOD_DELETE, "/api/v1/variables/:variable", change_handle, ROLE_EDITOR,
     RESOURCE_USED_DELETE_TYPE(&variables, "variable")},
    {.pattern = NULL},
};
