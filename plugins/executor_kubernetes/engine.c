#include "engine.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include <chronos/host.h>

#include "cleanup.h"
#include "launch.h"
#include "pod_watch.h"

struct release {
    struct release *next;
    struct handle handle;
};

struct engine {
    struct site site; /* first, so that an attempt finds its engine */
    const cJSON *namespaces;
    struct pod_watch *watches;
    struct sweep sweep;

    pthread_mutex_t lock; /* for the rest */
    struct attempt *attempts;
    struct attempt *mailbox, **mailbox_end; /* those with mail, in order */
    struct release *releases;
    struct dry_run *dry_runs;
};

/* Under the lock. */
static void put_mail(struct engine *engine, struct attempt *attempt, unsigned mail)
{
    if (attempt->mail == 0) {
        attempt->next_with_mail = NULL;
        *engine->mailbox_end = attempt;
        engine->mailbox_end = &attempt->next_with_mail;
    }
    attempt->mail |= mail;
}

/* Under the lock. */
static void leave_mailbox(struct engine *engine, const struct attempt *attempt)
{
    struct attempt **link = &engine->mailbox;

    while (*link != attempt) {
        link = &(*link)->next_with_mail;
    }
    *link = attempt->next_with_mail;
    if (*link == NULL) {
        engine->mailbox_end = link;
    }
}

static void forget(struct attempt *attempt)
{
    struct engine *engine = (struct engine *)attempt->site;
    struct attempt **link = &engine->attempts;

    pod_watch_leave(attempt);
    (void)pthread_mutex_lock(&engine->lock);
    while (*link != attempt) {
        link = &(*link)->next;
    }
    *link = attempt->next;
    if (attempt->mail != 0) {
        leave_mailbox(engine, attempt);
    }
    (void)pthread_mutex_unlock(&engine->lock);
}

/* One kind at a time, because each can free the attempt. A cancel goes before a commit, so that no pod starts. */
static struct attempt *take_mail(struct engine *engine, unsigned *ret_mail)
{
    static const unsigned order[] = {MAIL_DETACH, MAIL_BEGIN, MAIL_CANCEL, MAIL_COMMITTED};

    (void)pthread_mutex_lock(&engine->lock);
    struct attempt *attempt = engine->mailbox;
    if (attempt != NULL) {
        *ret_mail = 0;
        for (size_t i = 0; i < sizeof(order) / sizeof(order[0]) && *ret_mail == 0; i++) {
            *ret_mail = attempt->mail & order[i];
        }
        attempt->mail &= ~*ret_mail;
        if (attempt->mail == 0) {
            leave_mailbox(engine, attempt);
        }
    }
    (void)pthread_mutex_unlock(&engine->lock);
    return attempt;
}

static void deliver(struct engine *engine, struct attempt *attempt, unsigned mail)
{
    if (mail == MAIL_COMMITTED) {
        launch_committed(attempt);
    } else if (mail == MAIL_CANCEL) {
        launch_cancel(attempt);
    } else if (mail == MAIL_BEGIN && pod_watch_join(&engine->watches, attempt)) {
        launch_begin(attempt);
    } else {
        verdict_set(&attempt->verdict, CHRONOS_OUTCOME_LOST, NULL,
                    mail == MAIL_DETACH ? "the node has detached from the pod" : "no memory to watch the pod");
        attempt_complete(attempt);
    }
}

static void delete_released(struct engine *engine)
{
    (void)pthread_mutex_lock(&engine->lock);
    struct release *release = engine->releases;
    engine->releases = NULL;
    (void)pthread_mutex_unlock(&engine->lock);
    while (release != NULL) {
        struct release *next = release->next;
        cleanup_delete(&engine->site, &release->handle, NULL);
        free(release);
        release = next;
    }
}

static void begin_dry_runs(struct engine *engine)
{
    (void)pthread_mutex_lock(&engine->lock);
    struct dry_run *dry = engine->dry_runs;
    engine->dry_runs = NULL;
    (void)pthread_mutex_unlock(&engine->lock);
    while (dry != NULL) {
        struct dry_run *next = dry->next;
        dry_run_begin(dry, &engine->site);
        dry = next;
    }
}

static void on_wake(void *arg)
{
    struct engine *engine = arg;
    unsigned mail = 0;

    for (struct attempt *attempt; (attempt = take_mail(engine, &mail)) != NULL;) {
        deliver(engine, attempt, mail);
    }
    delete_released(engine);
    begin_dry_runs(engine);
    if (engine->sweep.site == NULL) {
        sweep_start(&engine->sweep, &engine->site, engine->namespaces);
    }
}

/* No other thread uses the engine any more. */
static void on_stop(void *arg)
{
    struct engine *engine = arg;

    for (struct attempt *attempt = engine->attempts, *next; attempt != NULL; attempt = next) {
        next = attempt->next;
        attempt_free(attempt);
    }
    pod_watch_stop_all(&engine->watches);
    sweep_stop(&engine->sweep);
}

struct engine *engine_start(const struct chronos_host *host, const struct credentials_source *source,
                            unsigned followed_logs_max, const cJSON *namespaces)
{
    struct engine *engine = calloc(1, sizeof(*engine));

    if (engine == NULL) {
        return NULL;
    }
    engine->site =
        (struct site){.host = host, .detach = host->ops->get_extension(host, CHRONOS_DETACH), .forget = forget};
    engine->namespaces = namespaces;
    engine->mailbox_end = &engine->mailbox;
    (void)pthread_mutex_init(&engine->lock, NULL);
    engine->site.client = client_start(&(struct client_options){.source = *source,
                                                                .followed_logs_max = followed_logs_max,
                                                                .on_wake = on_wake,
                                                                .on_stop = on_stop,
                                                                .arg = engine});
    if (engine->site.client == NULL) {
        (void)pthread_mutex_destroy(&engine->lock);
        free(engine);
        return NULL;
    }
    client_wake(engine->site.client); /* starts the sweep */
    return engine;
}

void engine_stop(struct engine *engine)
{
    client_stop(engine->site.client);
    (void)pthread_mutex_destroy(&engine->lock);
    free(engine);
}

struct site *engine_site(struct engine *engine)
{
    return &engine->site;
}

void engine_add(struct engine *engine, struct attempt *attempt)
{
    (void)pthread_mutex_lock(&engine->lock);
    attempt->next = engine->attempts;
    engine->attempts = attempt;
    put_mail(engine, attempt, MAIL_BEGIN);
    (void)pthread_mutex_unlock(&engine->lock);
    client_wake(engine->site.client);
}

void engine_post(struct engine *engine, uint64_t token, unsigned mail)
{
    (void)pthread_mutex_lock(&engine->lock);
    struct attempt *attempt = engine->attempts;
    while (attempt != NULL && attempt->token != token) {
        attempt = attempt->next;
    }
    if (attempt != NULL) {
        put_mail(engine, attempt, mail);
    }
    (void)pthread_mutex_unlock(&engine->lock);
    client_wake(engine->site.client);
}

void engine_release(struct engine *engine, const struct handle *handle)
{
    struct release *release = malloc(sizeof(*release));

    if (release == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&engine->lock);
    *release = (struct release){.next = engine->releases, .handle = *handle};
    engine->releases = release;
    (void)pthread_mutex_unlock(&engine->lock);
    client_wake(engine->site.client);
}

void engine_dry_run(struct engine *engine, struct dry_run *dry)
{
    (void)sem_init(&dry->is_done, 0, 0); /* cannot fail with these values */
    (void)pthread_mutex_lock(&engine->lock);
    dry->next = engine->dry_runs;
    engine->dry_runs = dry;
    (void)pthread_mutex_unlock(&engine->lock);
    client_wake(engine->site.client);
    while (sem_wait(&dry->is_done) != 0 && errno == EINTR) {
    }
    (void)sem_destroy(&dry->is_done);
}
