#include "smtp_job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <chronos/plugin_context.h>
#include <chronos/plugin_error.h>
#include <chronos/secret_reference.h>

#include "../run_params.h"
#include "../template.h"
#include "mail.h"
#include "server_name.h"

enum { ADDRESS_MAX = 254 };

/* The parameters, borrowed from the run. */
struct view {
    const char *host, *port, *tls, *user, *password, *from, *ca_file; /* NULL: not set */
    const char *subject, *body;                                       /* of a job */
    bool has_oauth;
    struct server_name server; /* from `host` and `port` */
    uint32_t to_count;
};

/* ---- Checks ---- */

/* Letters, digits and signs that need no quotes (RFC 5322, section 3.2.3). So an address can't contain a second one, a
 * header or an SMTP command. */
static bool is_address(const char *text)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789!#$%&'*+-/=?^_`{|}~.";
    size_t local = strspn(text, allowed);
    const char *domain = text + local + 1;

    return local > 0 && local <= 64 && text[local] == '@' && strlen(text) <= ADDRESS_MAX && domain[0] != '\0' &&
           domain[strspn(domain, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.")] == '\0';
}

static int32_t check_address(const char *option, const char *text, bool saving, struct chronos_error *err)
{
    if (is_address(text) || (saving && text_has_secret(text))) {
        return CHRONOS_OK;
    }
    for (const char *at = text; *at != '\0'; at++) {
        if ((unsigned char)*at > 0x7f) {
            return plugin_error(err, CHRONOS_INVALID, 0,
                                "%s: write an address with only ASCII characters, and without a name; write an "
                                "international domain in Punycode (xn--...)",
                                option);
        }
    }
    return plugin_error(err, CHRONOS_INVALID, 0, "%s: write an address such as ops@example.com, without a name",
                        option);
}

static bool has_value_reference(const char *text)
{
    return strstr(text, "${param:") != NULL || strstr(text, "${output:") != NULL;
}

/* Refuses an entry of `to` whose parameters or outputs give anything but one address. Mail servers take "%" and "!" for
 * a route, with which a value could leave the domain that the job has fixed. */
static int32_t check_inserted(const struct chronos_run *run, struct chronos_error *err)
{
    const uint64_t count = CHRONOS_HAS(run, struct chronos_run, n_inserted) ? run->n_inserted : 0;

    for (uint64_t i = 0; i < count; i++) {
        const struct chronos_span *span = &run->inserted[i];
        const struct chronos_param *param = &run->params[span->param];
        if (!param_is(param, "to")) {
            continue;
        }
        const bool has_route = strcspn(param_text(param) + span->offset, "%!") < span->size;
        if (has_route || !is_address(param_text(param))) {
            return plugin_error(err, CHRONOS_INVALID, 0,
                                "to: a parameter or output must give exactly one address, such as ops@example.com");
        }
    }
    return CHRONOS_OK;
}

static int32_t read_param(struct view *view, const struct chronos_param *param, bool saving, struct chronos_error *err)
{
    const struct {
        const char *name;
        const char **slot;
    } slots[] = {
        {"host", &view->host},       {"port", &view->port},       {"tls", &view->tls},
        {"user", &view->user},       {"from", &view->from},       {"password", &view->password},
        {"ca_file", &view->ca_file}, {"subject", &view->subject}, {"body", &view->body},
    };

    if (param_check_text(param, err) != CHRONOS_OK) {
        return CHRONOS_INVALID;
    }
    for (size_t i = 0; i < sizeof(slots) / sizeof(slots[0]); i++) {
        if (param_is(param, slots[i].name)) {
            *slots[i].slot = param_text(param);
        }
    }
    view->has_oauth |= strncmp(param->name, "oauth.", strlen("oauth.")) == 0;
    if (param_is(param, "to")) {
        view->to_count++;
        if (saving && has_value_reference(param_text(param))) {
            return CHRONOS_OK;
        }
        return check_address("to", param_text(param), saving, err);
    }
    return param_is(param, "from") ? check_address("from", param_text(param), saving, err) : CHRONOS_OK;
}

/* For a job with `oauth`. NULL: there is none. */
static const char *find_oauth_mistake(const struct view *view)
{
    if (view->user == NULL) {
        return "user: is missing; it is the mailbox that logs in with oauth";
    }
    if (view->password != NULL) {
        return "password: is not used with oauth; remove it, or set it to null";
    }
    if (view->tls != NULL && strcmp(view->tls, "none") == 0) {
        return "tls: with \"none\" the token would be sent in plain text; use starttls or implicit";
    }
    return NULL;
}

static int32_t read_server(struct view *view, bool saving, struct chronos_error *err)
{
    const char *host = view->host != NULL ? view->host : "";
    if (saving && text_has_secret(host)) {
        return CHRONOS_OK;
    }
    if (!server_name_parse(host, &view->server)) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "host: write the name of a mail server, such as mail.example.com or mail.example.com:2525");
    }
    if (view->port == NULL) {
        return CHRONOS_OK;
    }

    const int port = (int)strtol(view->port, NULL, 10);
    if (view->server.port != 0 && view->server.port != port) {
        return plugin_error(err, CHRONOS_INVALID, 0, "port: is %d, but host has the port %d; remove one of them", port,
                            view->server.port);
    }
    view->server.port = port;
    return CHRONOS_OK;
}

static int32_t check_whole(const struct view *view, bool saving, struct chronos_error *err)
{
    if (view->from == NULL || view->to_count == 0) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%s: is missing", view->from == NULL ? "from" : "to");
    }
    const char *mistake = view->has_oauth ? find_oauth_mistake(view) : NULL;
    if (mistake != NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%s", mistake);
    }
    if (!view->has_oauth && (view->user == NULL) != (view->password == NULL)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%s: is missing; a server needs both user and password",
                            view->user == NULL ? "user" : "password");
    }
    if (view->password != NULL && view->tls != NULL && strcmp(view->tls, "none") == 0) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "tls: with \"none\" the password would be sent in plain text; use starttls or implicit");
    }
    if (view->ca_file != NULL && view->ca_file[0] != '/' && !(saving && text_has_secret(view->ca_file))) {
        return plugin_error(err, CHRONOS_INVALID, 0, "ca_file: \"%.80s\" is not an absolute path", view->ca_file);
    }
    return CHRONOS_OK;
}

static int32_t read_view(struct view *view, const struct chronos_run *run, bool saving, struct chronos_error *err)
{
    int32_t status = CHRONOS_OK;

    *view = (struct view){.host = NULL};
    for (uint32_t i = 0; i < run->n_params && status == CHRONOS_OK; i++) {
        status = read_param(view, &run->params[i], saving, err);
    }
    if (status == CHRONOS_OK) {
        status = read_server(view, saving, err);
    }
    if (status == CHRONOS_OK && view->has_oauth) {
        status = oauth_check(run, OAUTH_FOR_MAIL, saving, err);
    }
    return status == CHRONOS_OK ? check_whole(view, saving, err) : status;
}

int32_t smtp_job_check(const struct chronos_run *run, struct chronos_error *err)
{
    struct view view;

    const int32_t status = read_view(&view, run, true, err);
    if (status != CHRONOS_OK) {
        return status;
    }

    const bool is_notifier = plugin_context_is_notifier(run);
    if (is_notifier && (view.subject != NULL || view.body != NULL)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "%s: is only for jobs; a notifier writes its own text",
                            view.subject != NULL ? "subject" : "body");
    }
    if (!is_notifier && view.subject == NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "subject: is missing; for alerts about other jobs, create a notifier instead of a job");
    }
    return CHRONOS_OK;
}

static bool copy_recipients(struct smtp_job *job, const struct chronos_run *run)
{
    char address[ADDRESS_MAX + 3];

    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is(&run->params[i], "to")) {
            (void)snprintf(address, sizeof(address), "<%s>", param_text(&run->params[i]));
            struct curl_slist *longer = curl_slist_append(job->to, address);
            if (longer == NULL) {
                return false;
            }
            job->to = longer;
        }
    }
    return true;
}

/* Returns a hash of the addresses that is not 0 (FNV-1a). */
static uint32_t hash_recipients(const struct curl_slist *to)
{
    uint32_t hash = 2166136261U;

    for (; to != NULL; to = to->next) {
        for (const char *at = to->data; *at != '\0'; at++) {
            hash = (hash ^ (unsigned char)*at) * 16777619U;
        }
    }
    return hash % PROGRESS_LIST_MAX + 1;
}

/* Leaves out the addresses for which an earlier attempt got a final answer. */
static bool choose_recipients(struct smtp_job *job, const struct chronos_run *run)
{
    size_t count = 0, index = 0;

    for (const struct curl_slist *at = job->to; at != NULL; at = at->next) {
        count++;
    }
    /* The option has a lower limit than PROGRESS_PARTS_MAX. A later attempt of a job may have an edited list. */
    progress_of_list_init(&job->progress, run, count, job->is_notification ? 0 : hash_recipients(job->to));
    for (const struct curl_slist *at = job->to; at != NULL; at = at->next) {
        if (job->progress.parts[index++] != PART_OPEN) {
            continue;
        }
        struct curl_slist *longer = curl_slist_append(job->recipients, at->data);
        if (longer == NULL) {
            return false;
        }
        job->recipients = longer;
    }
    return true;
}

static void choose_helo(const char *helo_name, char out[HELO_SIZE])
{
    char host[HELO_SIZE] = "";

    if (helo_name != NULL) {
        (void)snprintf(out, HELO_SIZE, "%s", helo_name);
        return;
    }
    (void)gethostname(host, sizeof(host) - 1); /* without a name libcurl chooses one */
    helo_find(host, "/etc/hosts", out);
}

static void set_server(struct smtp_job *job, const struct view *view, const char *helo_name)
{
    bool implicit = view->tls != NULL && strcmp(view->tls, "implicit") == 0,
         plain = view->tls != NULL && strcmp(view->tls, "none") == 0;
    char helo[HELO_SIZE];

    choose_helo(helo_name, helo);
    job->starttls = !implicit && !plain;
    const int usual_port = implicit ? 465 : plain ? 25 : 587;
    (void)snprintf(job->server, sizeof(job->server), "%s:%d", view->server.host,
                   view->server.port != 0 ? view->server.port : usual_port);
    (void)snprintf(job->url, sizeof(job->url), "%s://%s/%s", implicit ? "smtps" : "smtp", job->server, helo);
}

/* Returns the text with its placeholders replaced, which the caller frees. NULL: out of memory. */
static char *expand(const char *text, const struct chronos_run *run)
{
    struct chronos_error ignored = {.struct_size = sizeof(ignored)};
    char *expanded = NULL;
    size_t size = 0;

    /* mail_write encodes the subject and the body, so no value can add a header. */
    (void)template_expand(text, strlen(text), run, ESCAPE_NONE, &expanded, &size, &ignored);
    return expanded;
}

static bool write_mail(struct smtp_job *job, const struct view *view, const struct chronos_run *run, int64_t now_s)
{
    struct mail_head head = {.from = job->from,
                             .to = job->to,
                             .id = run->execution_id,
                             .unix_s = now_s,
                             .names_chronos = job->is_notification};

    if (!job->is_notification) {
        char *subject = expand(view->subject, run), *body = expand(view->body != NULL ? view->body : "", run);
        head.subject = subject;
        job->mail = subject != NULL && body != NULL ? mail_write(&head, body, &job->mail_size) : NULL;
        free(subject);
        free(body);
        return job->mail != NULL;
    }

    const char *subject = plugin_context_get(run, "subject"), *text = plugin_context_get(run, "text");
    size_t size = strlen(subject) + sizeof("[Chronos] ");
    char *line = malloc(size);

    if (line == NULL) {
        return false;
    }
    (void)snprintf(line, size, "[Chronos] %s", subject);
    head.subject = line;
    job->mail = mail_write(&head, text, &job->mail_size);
    free(line);
    return job->mail != NULL;
}

int32_t smtp_job_init(struct smtp_job *job, const struct chronos_run *run, const char *helo_name, int64_t now_s,
                      struct chronos_error *err)
{
    struct view view;
    struct smtp_job made = {.from = NULL};
    int32_t status = check_inserted(run, err);

    if (status == CHRONOS_OK) {
        status = read_view(&view, run, false, err);
    }
    if (status != CHRONOS_OK) {
        return status;
    }
    made.is_notification = view.subject == NULL;
    const bool has_message = plugin_context_get(run, "subject") != NULL && plugin_context_get(run, "text") != NULL;
    if (made.is_notification && !has_message) {
        return plugin_error(err, CHRONOS_INVALID, 0, "subject: is missing, and this run is not a notification");
    }
    if (CHRONOS_HAS(run, struct chronos_run, team) && run->team != NULL) {
        (void)snprintf(made.team, sizeof(made.team), "%s", run->team);
    }
    set_server(&made, &view, helo_name);
    made.oauth = view.has_oauth ? oauth_client_new(run, OAUTH_FOR_MAIL) : NULL;
    const bool is_copied = made.oauth != NULL || !view.has_oauth;
    if (!is_copied || !text_copy(&made.from, view.from) || !text_copy(&made.user, view.user) ||
        !text_copy(&made.password, view.password) || !text_copy(&made.ca_file, view.ca_file) ||
        !copy_recipients(&made, run) || !choose_recipients(&made, run) || !write_mail(&made, &view, run, now_s)) {
        smtp_job_deinit(&made);
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for an e-mail");
    }
    *job = made;
    return CHRONOS_OK;
}

void smtp_job_deinit(struct smtp_job *job)
{
    free(job->from);
    free(job->user);
    text_free_secret(job->password);
    oauth_client_unref(job->oauth);
    free(job->ca_file);
    free(job->mail);
    curl_slist_free_all(job->to);
    curl_slist_free_all(job->recipients);
    *job = (struct smtp_job){.from = NULL};
}
