/* The type of variables, which jobs name as ${var:NAME}, and their requests. No answer shows the value of a secret one;
 * in requests "********" stands for it. */
#include "lib/secrets/variable.h"

#include <string.h>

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

static void warn_of_value(struct resource_edit *edit, const char *value, bool is_secret)
{
    if (is_secret && value[0] != '\0' && strlen(value) < RUN_SECRET_MIN)
        warnings_add(&edit->warnings, "value_not_masked", "/value",
                     "has fewer than %d bytes, so it is not masked in the output of runs", RUN_SECRET_MIN);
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

static enum status need_key(struct resource_edit *edit, struct state_view *view, struct error *err)
{
    const struct trust *trust = edit->change.api->config.trust;
    if (trust == NULL || edit->is_read_only)
        return STATUS_OK;

    edit->makes_key |= trust_secrets_key_path(trust) == NULL;
    const enum status status = change_need_secrets_key(&edit->change, view, err);
    if (status == STATUS_CONFLICT) {
        field_errors_add(edit->change.body.errors, "/secret", "%s", err->message);
        return STATUS_INVALID;
    }
    TRY(status);

    const char *path = trust_secrets_key_path(trust);
    if (edit->makes_key && path != NULL)
        warnings_add(
            &edit->warnings, "secrets_key_generated", "",
            "the cluster has generated its key for secrets; a restore needs it, so copy %s from a node, and keep it apart from the backups",
            path);
    return STATUS_OK;
}

static enum status write_wanted(struct resource_edit *edit, const struct resource *present,
                                const struct variable_wanted *wanted, struct error *err)
{
    const struct keyring *keys = edit->change.api->config.keys;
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
    const bool is_same = has_same_value && !edit->changes_tags && before.is_secret == wanted->is_secret;
    if (has_same_value && wanted->is_secret && !before.is_secret)
        warnings_add(&edit->warnings, "secret_in_audit_log", "/value",
                     "was not a secret before, so the audit log has it; give it a new value");
    if (!wanted->keeps_value)
        warn_of_value(edit, wanted->value, wanted->is_secret);
    else if (!before.is_secret && value.data != NULL) /* a warning must tell nothing about a stored secret */
        warn_of_value(edit, value.data, wanted->is_secret);
    if (!is_same && edit->change.caller->role != ROLE_ADMINISTRATOR)
        edit->reviews |= REVIEW_READERS;
    if (is_same && (!before.is_secret || has_current_key(edit, &before))) {
        buffer_append(&edit->written, present->row.document.data, present->row.document.size);
    } else if (status == STATUS_OK || !wanted->keeps_value) { /* a new value replaces one that this node cannot read */
        status = write_value(edit, wanted->keeps_value ? value.data : wanted->value, wanted->is_secret, err);
        if (status == STATUS_OK && has_same_value && before.is_secret && wanted->is_secret)
            keep_value_version(edit, present);
        if (status == STATUS_OK)
            resource_append_tags(edit);
    }
    if (value.data != NULL)
        explicit_bzero(value.data, value.size);
    buffer_deinit(&value);
    return status;
}

static enum status write_unset(struct resource_edit *edit)
{
    /* A file declares a secret before anybody can set it, so this must not fail a CI job. */
    warnings_put(&edit->warnings, &(struct warning){.code = "secret_not_set", .field = "/value", .is_advice = true},
                 "is not set yet, so jobs that use it fail; set it: chronosctl variable set %s --secret", edit->name);
    variable_write_unset(edit->name, &edit->written);
    resource_append_tags(edit);
    return STATUS_OK;
}

static enum status write_variable(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                  struct error *err)
{
    struct field_errors *errors = edit->change.body.errors;
    struct variable before = {.is_secret = false};
    struct variable_wanted wanted;
    enum status status = present != NULL ? variable_look(edit->name, present->row.document, &before, err) : STATUS_OK;
    if (status)
        return status;
    variable_document_read(edit->change.json, edit->name, before.is_secret, &wanted, errors);
    const bool is_of_file = edit->change.part != NULL;
    const bool is_guarded = !wanted.keeps_value && (before.is_secret || (wanted.is_secret && is_of_file));
    if (is_guarded && is_placeholder(wanted.value, is_of_file))
        field_errors_add(
            errors, "/value",
            "is a reference or a mask, and that text would become the secret; leave the value out, keep \"secret\": true, and set it with chronosctl variable set");
    if (errors->count > 0)
        return STATUS_INVALID;
    wanted.keeps_value |= wanted.is_declared;
    if (wanted.keeps_value && (present == NULL || before.is_unset))
        return write_unset(edit);
    const bool is_hidden = before.is_secret && !wanted.is_declared && change_is_blind(&edit->change);
    wanted.keeps_value &= !is_hidden;
    /* No new key can open the stored value. */
    const bool is_unreadable =
        wanted.keeps_value && before.is_secret && !keyring_has(edit->change.api->config.keys, before.key);
    if (wanted.is_secret && !is_unreadable)
        TRY(need_key(edit, view, err));
    status = write_wanted(edit, is_hidden ? NULL : present, &wanted, err);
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

static enum status show_variable(const struct api *api, struct bytes document, enum plugin_reader reader,
                                 struct buffer *out, struct error *err)
{
    cJSON *json = NULL;
    (void)api;
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored variable");
    cJSON_DeleteItemFromObjectCaseSensitive(json, VARIABLE_VALUE_VERSION);
    cJSON *value = json_get(json, "value");
    bool is_hidden = reader == PLUGIN_READER_ANYBODY || json_has_true(json, "secret");
    if (is_hidden && (!cJSON_IsString(value) || cJSON_SetValuestring(value, PLUGIN_SECRET_MASK) == NULL))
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
     RESOURCE_DELETE_TYPE(&variables, "variable")},
    {.pattern = NULL},
};
