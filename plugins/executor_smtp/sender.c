#include "sender.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/plugin_error.h>

#include "../curl_multi.h"
#include "../run_params.h"
#include "../system_authorities.h"
#include "login.h"
#include "recipients.h"
#include "workers.h"

enum {
    POLL_MS = 100, /* between the calls of on_progress */
    CONNECT_S = 30,
    ANSWER_S = 60,  /* for one answer of the server */
    SEND_S = 300,   /* until the text begins, the wait for a thread included */
    ACCEPT_S = 600, /* for the answer to the text (RFC 5321, section 4.5.3.2.6) */
    QUIT_S = 2,     /* for the answer to QUIT, which changes no result */
    REPLY_SIZE = 256,
    MESSAGE_SIZE = 640,
};

struct transfer {
    struct task task;
    struct sender *sender;
    struct smtp_job job;
    CURL *easy;
    int64_t send_by_s, answer_by_s; /* monotonic */
    size_t sent;                    /* bytes of the mail */
    char refusal[REPLY_SIZE];       /* the server's answer that ended the mail; "": none */
    bool has_reply, is_complete;
    char error[CURL_ERROR_SIZE];
    struct recipients recipients;
    struct oauth_request token_request; /* it has a form while `easy` asks for a token */
    bool has_cached_token;
    struct login login;
    char login_refusal[REPLY_SIZE]; /* the server's first answer to a wrong password; "": none */
};

struct sender {
    const struct chronos_host *host;
    struct workers workers;
    pthread_mutex_t lock; /* protects `tokens`; never held during network I/O */
    struct oauth_cache tokens;
};

static pthread_once_t curl_once = PTHREAD_ONCE_INIT;
static CURLcode curl_ready;

/* Never undone, because other code in the process may use libcurl, and the plugin's code stays mapped. */
static void init_curl(void)
{
    curl_ready = curl_global_init(CURL_GLOBAL_DEFAULT);
}

static int64_t monotonic_s(const struct transfer *t)
{
    const struct chronos_host *host = t->sender->host;

    return host->ops->now(host, CHRONOS_CLOCK_MONOTONIC) / 1000000000;
}

static void await_answer(struct transfer *t)
{
    const int64_t until_s = monotonic_s(t) + ANSWER_S;

    t->answer_by_s = until_s < t->send_by_s ? until_s : t->send_by_s;
}

/* ---- Callbacks of libcurl ---- */

static size_t on_read(char *out, size_t one, size_t size, void *arg)
{
    struct transfer *t = arg;
    size_t left = t->job.mail_size - t->sent, part = left < one * size ? left : one * size;

    memcpy(out, t->job.mail + t->sent, part);
    if (t->sent == 0) {
        t->answer_by_s = monotonic_s(t) + ACCEPT_S;
    }
    t->sent += part;
    return part;
}

/* An answer of the server: output of the run, so that a refused recipient is seen. */
static size_t on_reply(char *line, size_t one, size_t size, void *arg)
{
    struct transfer *t = arg;
    const struct chronos_host *host = t->sender->host;
    bool is_refusal = line[0] == '4' || line[0] == '5';
    const bool is_farewell = strncmp(line, "221", 3) == 0; /* as the last line, it would hide a refusal */

    (void)one; /* always 1 */
    if (!is_farewell) {
        (void)host->ops->output(host, t->task.token, CHRONOS_STREAM_STDOUT, line, size);
    }
    recipients_note_reply(&t->recipients, line, size);
    login_note_reply(&t->login, line, size);
    t->has_reply = true;
    if (is_refusal && t->refusal[0] == '\0') { /* further ones follow from the first */
        size_t kept = size < sizeof(t->refusal) - 1 ? size : sizeof(t->refusal) - 1;
        memcpy(t->refusal, line, kept);
        t->refusal[strcspn(t->refusal, "\r\n")] = '\0';
    } else if (!is_refusal && !is_farewell) { /* the session continues, for example with another recipient */
        t->refusal[0] = '\0';
    }
    return size;
}

/* libcurl has no other way to tell which command an answer belongs to. */
static int on_debug(CURL *easy, curl_infotype type, char *data, size_t size, void *arg)
{
    struct transfer *t = arg;

    (void)easy;
    if (type != CURLINFO_HEADER_OUT) {
        return 0;
    }

    recipients_note_command(&t->recipients, &t->job, data, size);
    if (size == strlen("QUIT\r\n") && memcmp(data, "QUIT\r\n", size) == 0) {
        t->answer_by_s = monotonic_s(t) + QUIT_S;
    } else {
        await_answer(t);
    }
    return 0;
}

static bool is_unwanted(const struct transfer *t)
{
    return t->task.is_cancelled || t->sender->workers.is_stopping;
}

/* Ends a mail that is unwanted or late. Taking it out of the multi handle instead would end its text as if it were
 * complete, and wait for the server's answer. */
static int on_progress(void *arg, curl_off_t a, curl_off_t b, curl_off_t c, curl_off_t d)
{
    const struct transfer *t = arg;

    (void)a;
    (void)b;
    (void)c;
    (void)d;
    return is_unwanted(t) || monotonic_s(t) > t->answer_by_s;
}

/* ---- Setting up ---- */

#define SET(option, value) (ok = ok && curl_easy_setopt(t->easy, option, value) == CURLE_OK)

static bool set_connection(struct transfer *t)
{
    bool ok = true;

#if LIBCURL_VERSION_NUM >= 0x075700
    SET(CURLOPT_QUICK_EXIT, 1L); /* a DNS server that does not respond must not delay the end */
#endif
    SET(CURLOPT_PROXY, ""); /* whatever the environment says */
    SET(CURLOPT_OPENSOCKETFUNCTION, curl_open_socket);
    SET(CURLOPT_NOSIGNAL, 1L);
    SET(CURLOPT_FORBID_REUSE, 1L);
    SET(CURLOPT_CONNECTTIMEOUT, (long)CONNECT_S);
    SET(CURLOPT_FTP_RESPONSE_TIMEOUT, (long)(SEND_S + ACCEPT_S)); /* also of SMTP; on_progress has the real limits */
    SET(CURLOPT_USE_SSL, (long)(t->job.starttls ? CURLUSESSL_ALL : CURLUSESSL_NONE));
    SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_keep_authorities_briefly(t->easy);
    if (t->job.ca_file != NULL) {
        SET(CURLOPT_CAINFO, t->job.ca_file);
        SET(CURLOPT_CAPATH, NULL);
    }
    SET(CURLOPT_ERRORBUFFER, t->error);
    SET(CURLOPT_NOPROGRESS, 0L);
    SET(CURLOPT_XFERINFOFUNCTION, on_progress);
    SET(CURLOPT_XFERINFODATA, t);
    return ok;
}

/* `token`: for XOAUTH2, or NULL. */
static bool set_mail(struct transfer *t, const struct oauth_token *token)
{
    bool ok = true;

    SET(CURLOPT_URL, t->job.url);
#if LIBCURL_VERSION_NUM >= 0x075500
    SET(CURLOPT_PROTOCOLS_STR, "smtp,smtps");
#else
    SET(CURLOPT_PROTOCOLS, (long)(CURLPROTO_SMTP | CURLPROTO_SMTPS));
#endif
    if (token != NULL) {
        SET(CURLOPT_USERNAME, t->job.user);
        SET(CURLOPT_XOAUTH2_BEARER, (const char *)token->text);
        SET(CURLOPT_LOGIN_OPTIONS, "AUTH=XOAUTH2");
    } else if (t->job.user != NULL) {
        SET(CURLOPT_USERNAME, t->job.user);
        SET(CURLOPT_PASSWORD, t->job.password);
        SET(CURLOPT_LOGIN_OPTIONS, login_options(&t->login));
    }
    SET(CURLOPT_MAIL_FROM, t->job.from);
    SET(CURLOPT_MAIL_RCPT, t->job.recipients);
#if LIBCURL_VERSION_NUM >= 0x080200
    SET(CURLOPT_MAIL_RCPT_ALLOWFAILS, 1L);
#else
    SET(CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L); /* one wrong address must not keep the mail from the others */
#endif
    SET(CURLOPT_UPLOAD, 1L);
    SET(CURLOPT_INFILESIZE_LARGE, (curl_off_t)t->job.mail_size);
    SET(CURLOPT_READFUNCTION, on_read);
    SET(CURLOPT_READDATA, t);
    SET(CURLOPT_HEADERFUNCTION, on_reply);
    SET(CURLOPT_HEADERDATA, t);
    SET(CURLOPT_DEBUGFUNCTION, on_debug);
    SET(CURLOPT_DEBUGDATA, t);
    SET(CURLOPT_VERBOSE, 1L); /* calls on_debug, and prints nothing */
    return ok;
}

#undef SET

/* ---- In a worker thread ---- */

static void free_transfer(struct task *task)
{
    struct transfer *t = (struct transfer *)task;

    curl_easy_cleanup(t->easy);
    oauth_request_deinit(&t->token_request);
    smtp_job_deinit(&t->job);
    free(t);
}

/* True if the mail of a job has left in full, and the server has not refused it. */
static bool may_have_arrived(const struct transfer *t)
{
    return !t->job.is_notification && t->sent == t->job.mail_size && t->refusal[0] == '\0';
}

/* Every run ends here. */
static void complete(struct transfer *t, int32_t outcome, const char *message)
{
    struct sender *s = t->sender;
    struct chronos_result result = {
        .struct_size = sizeof(result), .outcome = outcome, .exit_code = -1, .message = message};
    char with_progress[PROGRESS_MESSAGE_SIZE];

    /* An alert had better arrive twice than never, but a job's mail may be an invoice. So a person decides. */
    const bool is_uncertain = outcome == CHRONOS_OUTCOME_LOST || outcome == CHRONOS_OUTCOME_CANCELLED;
    if (is_uncertain && may_have_arrived(t)) {
        result.retry = CHRONOS_RETRY_NO;
        result.cause = outcome == CHRONOS_OUTCOME_CANCELLED ? CAUSE_STILL_RUNNING : NULL;
    }
    progress_report(&t->job.progress, &result, with_progress);
    (void)s->host->ops->complete(s->host, t->task.token, &result); /* NOTFOUND: the host has given up the run */
    t->is_complete = true;
}

static bool has_smtp(void)
{
    const char *const *name = curl_version_info(CURLVERSION_NOW)->protocols;

    while (*name != NULL && strcmp(*name, "smtp") != 0) {
        name++;
    }
    return *name != NULL;
}

static bool uses_oauth(const struct transfer *t)
{
    return t->job.oauth != NULL;
}

/* Prepares `easy` to send the mail, or to ask for the token that it lacks. */
static void connect_anew(struct transfer *t, const struct oauth_token *token)
{
    curl_easy_cleanup(t->easy);
    oauth_request_deinit(&t->token_request);
    t->refusal[0] = '\0';
    t->easy = curl_easy_init();

    const bool lacks_token = uses_oauth(t) && token == NULL;
    bool ok = t->easy != NULL && set_connection(t);
    if (ok && lacks_token) {
        ok = oauth_request_init(&t->token_request, &t->sender->tokens, t->job.oauth);
        ok = ok && oauth_request_prepare(&t->token_request, t->job.oauth, t->easy);
    } else if (ok) {
        ok = set_mail(t, token);
    }
    if (!ok) {
        complete(t, CHRONOS_OUTCOME_FAILED, "the e-mail could not be set up");
    }
}

static void begin(struct sender *s, struct transfer *t)
{
    if (!has_smtp()) {
        complete(t, CHRONOS_OUTCOME_FAILED,
                 "the libcurl of this node has no SMTP; install the full one (on RHEL and Fedora: dnf swap "
                 "libcurl-minimal libcurl), and restart the node");
        return;
    }
    const struct oauth_token *token =
        uses_oauth(t) ? oauth_cached_token(&s->tokens, t->job.oauth, oauth_now_ms(s->host)) : NULL;
    t->has_cached_token = token != NULL;
    connect_anew(t, token);
}

static void give_up(struct transfer *t)
{
    const bool is_unsent = !t->job.is_notification && !may_have_arrived(t);

    if (t->task.is_cancelled) {
        complete(
            t, CHRONOS_OUTCOME_CANCELLED,
            is_unsent ? "cancelled; the e-mail was not sent" : "cancelled; the server may have accepted the e-mail");
    } else {
        complete(t, CHRONOS_OUTCOME_LOST, "the SMTP executor was stopped");
    }
}

static bool is_login_failure(CURLcode code)
{
    return code == CURLE_LOGIN_DENIED || code == CURLE_AUTH_ERROR;
}

/* True: the mail begins again with other mechanisms. Also after a 4xx: the server may check them in another way. */
static bool log_in_again(struct transfer *t)
{
    if (t->login_refusal[0] == '\0') {
        memcpy(t->login_refusal, t->refusal, sizeof(t->login_refusal));
    }
    if (!login_next(&t->login)) {
        return false;
    }
    t->refusal[0] = '\0';
    return curl_easy_setopt(t->easy, CURLOPT_LOGIN_OPTIONS, login_options(&t->login)) == CURLE_OK;
}

/* A port with implicit TLS waits for the client, so a client without it gets no greeting. */
static const char *tls_hint(const struct transfer *t, CURLcode code)
{
    curl_off_t connected_us = 0;

    if (strncmp(t->job.url, "smtps:", 6) == 0) {
        return code == CURLE_SSL_CONNECT_ERROR ? "; if this port begins without TLS, set tls: starttls" : "";
    }
    if (code == CURLE_USE_SSL_FAILED) {
        return "; use a port with TLS, or set tls: none";
    }
    (void)curl_easy_getinfo(t->easy, CURLINFO_CONNECT_TIME_T, &connected_us);
    return !t->has_reply && (code == CURLE_RECV_ERROR || (code == CURLE_OPERATION_TIMEDOUT && connected_us > 0))
               ? "; if this port begins with TLS, as 465 does, set tls: implicit"
               : "";
}

static const char *connection_hint(const struct transfer *t, CURLcode code)
{
    switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST:
        return "; check host";
    case CURLE_COULDNT_CONNECT:
        return t->job.starttls && t->job.user == NULL
                   ? "; check host and port; for a local mail server on port 25, set tls: none"
                   : "; check host and port";
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
        if (t->job.ca_file == NULL && system_authorities_file() == NULL) {
            return "; this system has no CA file: install ca-certificates, or set ca_file";
        }
        return "; set host to the name in its certificate, and ca_file to its CA";
    default:
        return tls_hint(t, code);
    }
}

static const char *refusal_hint(const struct transfer *t)
{
    if (helo_is_blamed(t->refusal)) {
        return "; set executors.smtp.helo_name to a name that it accepts";
    }
    return strncmp(t->refusal, "530", 3) == 0 ? "; it needs tls, or user with password or oauth" : "";
}

static void describe_failure(const struct transfer *t, CURLcode code, char message[MESSAGE_SIZE])
{
    const char *server = t->job.server, *error = t->error[0] != '\0' ? t->error : curl_easy_strerror(code);

    if (is_login_failure(code) && uses_oauth(t)) {
        (void)snprintf(message, MESSAGE_SIZE, "%s refused the login with XOAUTH2: %s; check user and oauth.scope",
                       server, t->refusal[0] != '\0' ? t->refusal : error);
    } else if (is_login_failure(code) && t->login_refusal[0] != '\0') {
        (void)snprintf(message, MESSAGE_SIZE, "%s refused user and password: %s%s", server, t->login_refusal,
                       strstr(t->login.offer, "XOAUTH2") != NULL ? "; if it has turned passwords off, set oauth" : "");
    } else if (is_login_failure(code)) {
        (void)snprintf(
            message, MESSAGE_SIZE,
            "%s offers no login that works with a password, only \"%s\"; enable PLAIN or LOGIN there, or set oauth",
            server, t->login.offer);
    } else if (t->refusal[0] != '\0') {
        (void)snprintf(message, MESSAGE_SIZE, "%s refused the e-mail: %s%s", server, t->refusal, refusal_hint(t));
    } else {
        (void)snprintf(message, MESSAGE_SIZE, "%s did not accept the e-mail: %s%s", server, error,
                       connection_hint(t, code));
    }
}

static void end_token_request(struct transfer *t, CURLcode code)
{
    char message[MESSAGE_SIZE];
    if (code != CURLE_OK) {
        (void)snprintf(message, sizeof(message), "no access token: %s; check oauth.token_url and ca_file",
                       curl_easy_strerror(code));
        complete(t, CHRONOS_OUTCOME_FAILED, message);
        return;
    }

    long status = 0;
    char refusal[OAUTH_REFUSAL_SIZE];
    (void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
    const struct oauth_token *token = oauth_take_response(&t->token_request, status, &t->sender->tokens, t->job.oauth,
                                                          oauth_now_ms(t->sender->host), refusal);
    if (token != NULL) {
        connect_anew(t, token);
        return;
    }

    (void)snprintf(message, sizeof(message), "the token server %s", refusal);
    complete(t, CHRONOS_OUTCOME_FAILED, message);
}

static void end(struct transfer *t, CURLcode code)
{
    char message[MESSAGE_SIZE];

    if (code == CURLE_ABORTED_BY_CALLBACK && !is_unwanted(t)) {
        code = CURLE_OPERATION_TIMEDOUT;
        (void)snprintf(t->error, sizeof(t->error), "%s",
                       t->sent > 0 ? "no response to the text within 10 minutes; it may still deliver the e-mail"
                                   : "server response timeout");
    }
    if (t->token_request.form != NULL && code != CURLE_ABORTED_BY_CALLBACK) {
        end_token_request(t, code);
        return;
    }
    if (is_login_failure(code) && t->has_cached_token) { /* it may have been revoked */
        t->has_cached_token = false;
        connect_anew(t, NULL);
        return;
    }
    if (is_login_failure(code) && !uses_oauth(t) && log_in_again(t)) {
        return;
    }
    recipients_settle(&t->recipients, &t->job.progress, code == CURLE_OK);
    if (code == CURLE_OK) {
        bool is_missing = recipients_name_missing(&t->recipients, &t->job, message, sizeof(message));
        complete(t, is_missing ? CHRONOS_OUTCOME_FAILED : CHRONOS_OUTCOME_SUCCESS, is_missing ? message : NULL);
        return;
    }
    if (code == CURLE_ABORTED_BY_CALLBACK) {
        give_up(t);
        return;
    }
    if (may_have_arrived(t)) {
        (void)snprintf(message, sizeof(message),
                       "%s got the e-mail, but did not confirm it (%s); it may be delivered, so check before you retry",
                       t->job.server, curl_easy_strerror(code));
        complete(t, CHRONOS_OUTCOME_LOST, message);
        return;
    }
    describe_failure(t, code, message);
    complete(t, code == CURLE_OPERATION_TIMEDOUT ? CHRONOS_OUTCOME_TIMEOUT : CHRONOS_OUTCOME_FAILED, message);
}

/* Returns when the connection of `easy` has ended. */
static CURLcode perform(struct transfer *t, CURLM *multi)
{
    await_answer(t);
    CURLMcode failed = curl_multi_add_handle(multi, t->easy);
    for (int running = 1; failed == CURLM_OK && running > 0;) {
        (void)curl_multi_poll(multi, NULL, 0, POLL_MS, NULL); /* a failure only shortens the wait */
        failed = curl_multi_perform(multi, &running);
    }

    int left = 0;
    const CURLMsg *done = curl_multi_info_read(multi, &left);
    const CURLcode code = done != NULL ? done->data.result : CURLE_OUT_OF_MEMORY;
    (void)curl_multi_remove_handle(multi, t->easy);
    return code;
}

static void send_mail(struct task *task)
{
    struct transfer *t = (struct transfer *)task;
    struct sender *s = t->sender;

    if (is_unwanted(t)) {
        give_up(t);
        return;
    }
    if (monotonic_s(t) >= t->send_by_s) {
        complete(t, CHRONOS_OUTCOME_TIMEOUT,
                 "the e-mail was not sent, because earlier e-mails waited for their server for 5 minutes");
        return;
    }

    (void)pthread_mutex_lock(&s->lock);
    CURLM *multi = curl_multi_new();
    begin(s, t);
    (void)pthread_mutex_unlock(&s->lock);

    while (!t->is_complete) {
        const CURLcode code = perform(t, multi);
        (void)pthread_mutex_lock(&s->lock);
        end(t, code);
        (void)pthread_mutex_unlock(&s->lock);
    }
    (void)curl_multi_cleanup(multi);
}

/* ---- From the dispatcher ---- */

const struct chronos_host *sender_host(const struct sender *s)
{
    return s->host;
}

int32_t sender_start(struct sender *s, uint64_t token, struct smtp_job *job, struct chronos_error *err)
{
    struct transfer *t = calloc(1, sizeof(*t));

    if (t == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for an e-mail");
    }
    t->task.token = token;
    t->task.server = t->job.server;
    t->sender = s;
    t->job = *job;
    t->task.team = t->job.is_notification ? NULL : t->job.team;
    *job = (struct smtp_job){.from = NULL};
    t->send_by_s = monotonic_s(t) + SEND_S;
    if (!workers_add(&s->workers, &t->task)) {
        free_transfer(&t->task);
        return plugin_error_retryable(err, CHRONOS_BUSY, 0, "no thread is left for an e-mail");
    }
    return CHRONOS_OK;
}

void sender_cancel(struct sender *s, uint64_t token)
{
    struct task *waiting = workers_cancel(&s->workers, token);

    if (waiting != NULL) {
        complete((struct transfer *)waiting, CHRONOS_OUTCOME_CANCELLED, "cancelled; the e-mail was not sent");
        free_transfer(waiting);
    }
}

/* ---- Setup ---- */

int32_t sender_new(const struct chronos_host *host, struct sender **ret, struct chronos_error *err)
{
    (void)pthread_once(&curl_once, init_curl);
    struct sender *s = calloc(1, sizeof(*s));
    if (s == NULL || curl_ready != CURLE_OK) {
        free(s);
        return plugin_error(err, CHRONOS_NOMEM, 0, "libcurl cannot be set up");
    }

    s->host = host;
    (void)pthread_mutex_init(&s->lock, NULL);
    workers_init(&s->workers, send_mail, free_transfer);
    *ret = s;
    return CHRONOS_OK;
}

void sender_free(struct sender *s)
{
    workers_deinit(&s->workers);
    (void)pthread_mutex_destroy(&s->lock);
    oauth_cache_deinit(&s->tokens);
    free(s);
}
