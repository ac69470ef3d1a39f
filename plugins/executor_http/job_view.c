#include "job_view.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <chronos/plugin_context.h>
#include <chronos/plugin_error.h>
#include <chronos/secret_reference.h>

#include "headers.h"
#include "signature.h"
#include "../template.h"
#include "url.h"
#include "short_forms.h"

static bool is_unresolved(const struct job_view *view, const char *text)
{
    return view->saving && text_has_secret(text);
}

/* ---- Reading ---- */

/* Checks placeholders only when a job is saved: in a run, a secret in the text may look like a placeholder. */
static int32_t check_template(const struct job_view *view, const struct chronos_param *param, struct chronos_error *err)
{
    return view->saving ? template_check(param->name, param_text(param), (size_t)param->value.size, err) : CHRONOS_OK;
}

static int32_t read_header(struct job_view *view, const struct chronos_param *param, struct chronos_error *err)
{
    int32_t status = header_name_check("headers", param->key, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    view->has_user_agent = view->has_user_agent || strcasecmp(param->key, "User-Agent") == 0;
    view->content_type = strcasecmp(param->key, "Content-Type") == 0 ? param_text(param) : view->content_type;
    view->has_authorization = view->has_authorization || strcasecmp(param->key, "Authorization") == 0;
    view->has_signature = view->has_signature || strncasecmp(param->key, "webhook-", 8) == 0;
    status = header_value_check("headers", param->key, param_text(param), (size_t)param->value.size, err);
    return status == CHRONOS_OK ? check_template(view, param, err) : status;
}

static int32_t refuse_choice(const struct chronos_param *param, struct chronos_error *err)
{
    return plugin_error(err, CHRONOS_INVALID, 0, "%s: \"%.20s\" is not known", param->name, param_text(param));
}

static int32_t read_method(struct job_view *view, const struct chronos_param *param, struct chronos_error *err)
{
    int method = 0;

    while (method < METHOD_COUNT && strcmp(request_method_name((enum http_method)method), param_text(param)) != 0) {
        method++;
    }
    view->method = (enum http_method)method;
    return method < METHOD_COUNT ? CHRONOS_OK : refuse_choice(param, err);
}

static int32_t read_auth_type(struct job_view *view, const struct chronos_param *param, struct chronos_error *err)
{
    static const char *const names[] = {"none", "basic", "bearer", "api_key"};
    int type = 0;

    while (type < AUTH_TYPE_COUNT && strcmp(names[type], param_text(param)) != 0) {
        type++;
    }
    view->auth = (enum auth_type)type;
    return type < AUTH_TYPE_COUNT ? CHRONOS_OK : refuse_choice(param, err);
}

static int32_t read_duration(int64_t *ret_ms, const struct chronos_param *param, struct chronos_error *err)
{
    *ret_ms = strtoll(param_text(param), NULL, 10);
    return *ret_ms > 0 ? CHRONOS_OK : plugin_error(err, CHRONOS_INVALID, 0, "%s: must be above zero", param->name);
}

static const char **text_slot(struct job_view *view, const char *name)
{
    const struct {
        const char *name;
        const char **slot;
    } slots[] = {
        {"url", &view->url},
        {"auth.username", &view->username},
        {"auth.password", &view->password},
        {"auth.token", &view->token},
        {"auth.header", &view->auth_header},
        {"auth.key", &view->key},
        {"routing_key", &view->routing_key},
        {"signing_secret", &view->signing_secrets},
        {"assert.contains", &view->contains},
        {"tls.ca_file", &view->ca_file},
        {"tls.client_cert", &view->client_cert},
        {"tls.client_key", &view->client_key},
    };

    for (size_t i = 0; i < sizeof(slots) / sizeof(slots[0]); i++) {
        if (slots[i].name[0] == name[0] && strcmp(slots[i].name, name) == 0) {
            return slots[i].slot;
        }
    }
    return NULL;
}

static int32_t read_param(struct job_view *view, const struct chronos_param *param, struct chronos_error *err)
{
    const char **slot = text_slot(view, param->name);

    if (!param_is(param, "body") && param_check_text(param, err) != CHRONOS_OK) {
        return CHRONOS_INVALID;
    }
    if (slot != NULL) {
        *slot = param_text(param);
    } else if (param_is(param, "method")) {
        return read_method(view, param, err);
    } else if (param_is(param, "form")) {
        return form_read(param_text(param), &view->form) ? CHRONOS_OK : refuse_choice(param, err);
    } else if (param_is(param, "auth.type")) {
        return read_auth_type(view, param, err);
    } else if (param_is(param, "headers")) {
        return read_header(view, param, err);
    } else if (param_is(param, "body")) {
        view->body = param;
        return check_template(view, param, err);
    } else if (param_is(param, "success_codes")) {
        view->success_given = true;
        return status_set_read(&view->success, param_text(param), err);
    } else if (param_is(param, "assert.json")) {
        view->has_assertion = true;
        return assertion_check(param, err);
    } else if (param_is(param, "timeout")) {
        return read_duration(&view->timeout_ms, param, err);
    } else if (param_is(param, "connect_timeout")) {
        return read_duration(&view->connect_timeout_ms, param, err);
    } else if (param_is(param, "follow_redirects")) {
        view->follow_redirects = strcmp(param_text(param), "true") == 0;
    } else if (param_is(param, "tls.skip_verify")) {
        view->skip_verify = strcmp(param_text(param), "true") == 0;
    } else if (strncmp(param->name, "oauth.", strlen("oauth.")) == 0) {
        view->has_oauth = true;
    }
    return CHRONOS_OK;
}

/* ---- Checks across parameters ---- */

static int32_t check_credential(const char *option, const char *value, struct chronos_error *err)
{
    if (value == NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%s: is needed with this auth.type", option);
    }
    return header_value_check("auth", option, value, strlen(value), err);
}

static int32_t check_basic(const struct job_view *view, struct chronos_error *err)
{
    int32_t status = check_credential("auth.username", view->username, err);

    if (status == CHRONOS_OK && strchr(view->username, ':') != NULL && !is_unresolved(view, view->username)) {
        status = plugin_error(err, CHRONOS_INVALID, 0, "auth.username: a colon is not possible (RFC 7617)");
    }
    return status != CHRONOS_OK ? status : check_credential("auth.password", view->password, err);
}

static int32_t check_token_url(const struct job_view *view, const char *url, struct chronos_error *err)
{
    if (view->saving && strstr(url, "{{") != NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "oauth.token_url: takes no placeholders");
    }
    if (is_unresolved(view, url)) {
        return CHRONOS_OK;
    }

    const char *server = url + strlen("https://");
    if (memchr(server, '@', strcspn(server, "/?#")) != NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "oauth.token_url: has a user or password; remove them, and set oauth.client_auth to basic");
    }

    char origin[ORIGIN_SIZE];
    if (url_origin(url, origin, sizeof(origin), err) == CHRONOS_INVALID) {
        return plugin_error(err, CHRONOS_INVALID, 0, "oauth.token_url: is not a valid https:// URL");
    }
    return CHRONOS_OK;
}

static int32_t check_oauth(const struct job_view *view, struct chronos_error *err)
{
    if (view->auth != AUTH_NONE) {
        return plugin_error(err, CHRONOS_INVALID, 0, "auth: is not possible with oauth; put an API key into headers");
    }
    if (view->has_authorization) {
        return plugin_error(err, CHRONOS_INVALID, 0, "headers: Authorization is made from oauth; give one of them");
    }

    const int32_t status = oauth_check(view->run, OAUTH_FOR_WEBHOOK, view->saving, err);
    return status != CHRONOS_OK ? status : check_token_url(view, run_param_text(view->run, "oauth.token_url"), err);
}

static int32_t check_auth(const struct job_view *view, struct chronos_error *err)
{
    if (view->has_oauth) {
        return check_oauth(view, err);
    }
    if (view->auth != AUTH_NONE && view->auth != AUTH_API_KEY && view->has_authorization) {
        return plugin_error(err, CHRONOS_INVALID, 0, "headers: Authorization is made from auth; give one of them");
    }
    switch (view->auth) {
    case AUTH_BASIC:
        return check_basic(view, err);
    case AUTH_BEARER:
        return check_credential("auth.token", view->token, err);
    case AUTH_API_KEY: {
        int32_t status = header_name_check("auth.header", view->auth_header, err);
        return status != CHRONOS_OK ? status : check_credential("auth.key", view->key, err);
    }
    case AUTH_NONE:
    case AUTH_TYPE_COUNT:
        break;
    }
    return CHRONOS_OK;
}

static int32_t check_file(const struct job_view *view, const char *option, const char *path, struct chronos_error *err)
{
    if (path != NULL && path[0] != '/' && !is_unresolved(view, path)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%s: \"%.80s\" is not an absolute path", option, path);
    }
    return CHRONOS_OK;
}

static int32_t check_tls(const struct job_view *view, struct chronos_error *err)
{
    int32_t status = check_file(view, "tls.ca_file", view->ca_file, err);

    if (status == CHRONOS_OK) {
        status = check_file(view, "tls.client_cert", view->client_cert, err);
    }
    if (status == CHRONOS_OK) {
        status = check_file(view, "tls.client_key", view->client_key, err);
    }
    if (status == CHRONOS_OK && view->client_key != NULL && view->client_cert == NULL) {
        status = plugin_error(err, CHRONOS_INVALID, 0, "tls.client_key: needs tls.client_cert");
    }
    return status;
}

static int32_t check_form(const struct job_view *view, struct chronos_error *err)
{
    if ((view->form == FORM_PAGERDUTY) != (view->routing_key != NULL)) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            view->routing_key == NULL
                                ? "routing_key: is missing; it is the integration key of PagerDuty"
                                : "routing_key: needs form pagerduty");
    }
    if (view->form == FORM_NONE) {
        return CHRONOS_OK;
    }
    if (view->saving && !plugin_context_is_notifier(view->run)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "form: is for notifiers; give a job a body");
    }
    if (view->body != NULL || view->method == METHOD_GET || view->method == METHOD_HEAD) {
        return plugin_error(err, CHRONOS_INVALID, 0, "form: makes the body; %s",
                            view->body != NULL ? "remove body" : "use the method POST");
    }
    const bool has_whole_url = view->url != NULL && !(view->saving && text_has_secret(view->url));
    if (view->form == FORM_TELEGRAM && has_whole_url && form_telegram_chat(view->url)[0] == '\0') {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "url: write https://api.telegram.org/botTOKEN/sendMessage?chat_id=CHAT");
    }
    if (view->form == FORM_PAGERDUTY && view->follow_redirects) {
        return plugin_error(err, CHRONOS_INVALID, 0, "follow_redirects: is not possible with form pagerduty");
    }
    return CHRONOS_OK;
}

static int32_t check_signing(const struct job_view *view, struct chronos_error *err)
{
    if (view->signing_secrets == NULL) {
        return CHRONOS_OK;
    }
    if (view->has_signature) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "headers: signing_secret makes the headers webhook-...; remove yours");
    }
    if (view->form == FORM_PAGERDUTY) {
        return plugin_error(err, CHRONOS_INVALID, 0, "signing_secret: is not possible with form pagerduty");
    }
    return is_unresolved(view, view->signing_secrets) ? CHRONOS_OK : signing_secrets_check(view->signing_secrets, err);
}

static int32_t check_assertions(const struct job_view *view, struct chronos_error *err)
{
    if ((view->contains != NULL || view->has_assertion) && view->method == METHOD_HEAD) {
        return plugin_error(err, CHRONOS_INVALID, 0, "assert: the answer to a HEAD request has no content");
    }
    return CHRONOS_OK;
}

int32_t job_view_init(struct job_view *view, const struct chronos_run *run, bool saving, struct chronos_error *err)
{
    *view = (struct job_view){.run = run,
                              .saving = saving,
                              .method = METHOD_POST,
                              .auth_header = "X-API-Key",
                              .connect_timeout_ms = CONNECT_TIMEOUT_MS};
    for (uint32_t i = 0; i < run->n_params; i++) {
        int32_t status = read_param(view, &run->params[i], err);
        if (status != CHRONOS_OK) {
            return status;
        }
    }
    if (!view->success_given) {
        status_set_add(&view->success, 200, 299);
    }
    if (view->body != NULL && (view->method == METHOD_GET || view->method == METHOD_HEAD)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "body: a %s request has none", request_method_name(view->method));
    }
    if (view->url == NULL || view->url[0] == '\0') {
        return plugin_error(err, CHRONOS_INVALID, 0, "url: is missing");
    }
    int32_t status = url_check(view->url, saving, run, err);
    if (status == CHRONOS_OK) {
        status = check_form(view, err);
    }
    if (status == CHRONOS_OK) {
        status = check_auth(view, err);
    }
    if (status == CHRONOS_OK) {
        status = check_signing(view, err);
    }
    if (status == CHRONOS_OK) {
        status = check_assertions(view, err);
    }
    return status != CHRONOS_OK ? status : check_tls(view, err);
}
