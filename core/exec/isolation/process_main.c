/* chronos-plugin-host: the process of one plugin. It loads the file, makes the calls that the node asks for, and sends
 * what the plugin reports. It has no descriptor of the node except the socket and that file. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chronos/child_process.h>
#include <chronos/ext/check.h>

#include "exec/isolation/landlock.h"
#include "exec/isolation/plugin_process.h"
#include "exec/isolation/process_calls.h"
#include "exec/isolation/process_messages.h"
#include "lib/base/clock.h"
#include "lib/base/wake.h"
#include "lib/plugin/open_file.h"

enum {
    SOCKET = 3,
    EXIT_USAGE = 2,
    DESCRIPTORS_FREE = 256,   /* that a plugin may hold without a warning */
    DESCRIPTORS_PER_RUN = 16, /* and for each of its runs */
};

/* One check at a time, on a thread of its own: runs start meanwhile. */
struct checker {
    struct wake wake;
    bool has_thread;
    struct wire_frame frame;
    void *body; /* NULL: nothing to do */
};

static struct {
    struct process_messages link;
    struct plugin_registry *registry;
    struct plugin_instance *instance;
    const struct chronos_review *review; /* NULL: the plugin has no such extension */
    const struct chronos_detach *detach; /* the same */
    struct checker checker;
    int descriptors_said;
    bool has_file; /* as PROCESS_FILE */
} host;

/* --- answers --- */

static void answer(enum wire_kind kind, const struct wire_return *returned)
{
    struct buffer frame;
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    wire_begin(&frame, WIRE_RETURNED);
    put_u8(&frame, (uint8_t)kind);
    wire_put_return(&frame, returned);
    if (!wire_end(&frame))
        abort(); /* out of memory: the node starts the process again */
    if (kind == WIRE_START || kind == WIRE_ATTACH)
        process_messages_send_held(&host.link, &frame);
    else
        process_messages_send(&host.link, &frame);
    buffer_deinit(&frame);
}

static void answer_status(enum wire_kind kind, enum status status, uint32_t flags, const struct error *err)
{
    answer(kind, &(struct wire_return){
                     .code = (int32_t)status, .flags = flags, .message = status != STATUS_OK ? err->message : ""});
}

/* The text may be anything: the node cleans it. */
static void answer_code(enum wire_kind kind, int32_t code, struct chronos_error *err)
{
    err->msg[sizeof err->msg - 1] = '\0';
    answer(kind, &(struct wire_return){.code = code,
                                       .sys_errno = err->sys_errno,
                                       .flags = err->flags,
                                       .message = code != CHRONOS_OK ? err->msg : ""});
}

static void write_log(enum log_level level, const struct log_field *fields)
{
    struct buffer frame;
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    wire_begin(&frame, WIRE_LOG);
    wire_put_log(&frame, level, fields);
    if (wire_end(&frame)) /* without memory the line is lost */
        process_messages_send(&host.link, &frame);
    buffer_deinit(&frame);
}

static void on_failed(void *arg, const struct chronos_error *err)
{
    struct buffer frame;
    (void)arg;
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    wire_begin(&frame, WIRE_FAILED);
    wire_put_return(&frame, &(struct wire_return){.code = err->code, .sys_errno = err->sys_errno, .message = err->msg});
    if (!wire_end(&frame))
        abort(); /* as in answer */
    process_messages_send(&host.link, &frame);
    buffer_deinit(&frame);
}

/* --- loading --- */

static enum status load(const struct wire_file *file, struct error *err)
{
    TRY(plugin_registry_new(&host.registry, err));
    if (host.has_file)
        return plugin_load_open_file(host.registry, PROCESS_FILE, file->path, file->sha256, err);
    return plugin_load(host.registry, file->directory, file->path, file->sha256, err);
}

static void describe(struct reader *body)
{
    struct error err;
    struct buffer frame;
    const struct wire_file file = wire_take_file(body);
    enum status status = reader_done(body)
                             ? load(&file, &err)
                             : error_set(&err, STATUS_INVALID, "chronos-plugin-host is of another version");
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    for (size_t i = 0; status == STATUS_OK && i < plugin_component_count(host.registry); i++) {
        wire_begin(&frame, WIRE_COMPONENT);
        wire_put_component(&frame, plugin_component_at(host.registry, i));
        if (wire_end(&frame))
            process_messages_send(&host.link, &frame);
        else
            status = error_no_memory(&err);
    }
    buffer_deinit(&frame);
    answer_status(WIRE_DESCRIBE, status, 0, &err);
}

static uint32_t checksum_of(const struct plugin_component *component)
{
    struct buffer text;
    buffer_init(&text, PLUGIN_FRAME_MAX);
    wire_put_component(&text, component);
    uint32_t checksum = text.failed == STATUS_OK ? crc32c(0, text.data, text.size) : 0;
    buffer_deinit(&text);
    return checksum;
}

/* The component as the node knows it. */
static enum status find(const struct wire_instance *instance, const struct plugin_component **ret, struct error *err)
{
    enum status status = load(&instance->file, err);
    if (status != STATUS_OK)
        return status;
    *ret = plugin_find(host.registry, instance->kind, instance->id);
    if (*ret == NULL || checksum_of(*ret) != instance->checksum)
        return error_set(err, STATUS_INVALID, "%s has changed since the start of the node; restart the node to use it",
                         instance->file.path);
    return STATUS_OK;
}

/* The texts of the parameters stay in `copy`, which becomes a part of them. */
static bool take_instance(const struct reader *body, struct wire_instance *ret, struct plugin_params *ret_params)
{
    size_t size = (size_t)(body->end - body->at);
    void *copy = malloc(size + 1);
    if (copy == NULL)
        return false;
    memcpy(copy, body->at, size);
    struct reader reader = reader_of(copy, size);
    *ret = wire_take_instance(&reader);
    if (!wire_take_params(&reader, ret_params) || !reader_done(&reader)) {
        free(copy);
        return false;
    }
    ret_params->memory = copy;
    process_start_set(&ret->process_start);
    log_set_lowest(ret->log_level);
    return true;
}

/* Looks up the extensions of the new instance, and returns them as flags for the node. */
static uint32_t find_extensions(const struct plugin_component *component)
{
    if (component->get_extension == NULL)
        return 0;
    host.review = component->get_extension(host.instance->self, CHRONOS_REVIEW);
    host.detach = plugin_instance_detach(host.instance);

    uint32_t flags = 0;
    if (host.review != NULL)
        flags |= WIRE_HAS_REVIEW;
    if (host.detach != NULL)
        flags |= WIRE_HAS_DETACH;
    if (component->get_extension(host.instance->self, CHRONOS_CHECK) != NULL)
        flags |= WIRE_CHECKS_TARGET;
    return flags;
}

static void create(const struct reader *body)
{
    static const struct plugin_sink sink = {.complete = process_messages_complete,
                                            .output = process_messages_output,
                                            .defer = process_messages_defer,
                                            .commit = process_messages_commit,
                                            .waits = process_messages_waits,
                                            .failed = on_failed,
                                            .arg = &host.link,
                                            .name_job = process_messages_name_job};
    struct wire_instance instance;
    struct plugin_params params = {.count = 0};
    const struct plugin_component *component;
    struct error err;
    enum status status =
        take_instance(body, &instance, &params)
            ? find(&instance, &component, &err)
            : error_set(&err, STATUS_INVALID, "chronos-plugin-host is of another version; restart the node");
    if (status == STATUS_OK)
        status = plugin_instance_new_resolved(component, instance.label, &params, &clock_system, &sink, &host.instance,
                                              &err);
    answer_status(WIRE_CREATE, status, status == STATUS_OK ? find_extensions(component) : 0, &err);
}

static void send_refusal(void *arg, const char *option, const char *sentence)
{
    struct buffer frame;
    (void)arg;
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    wire_begin(&frame, WIRE_REFUSAL);
    wire_put_text(&frame, option);
    wire_put_text(&frame, sentence);
    if (wire_end(&frame))
        process_messages_send(&host.link, &frame);
    buffer_deinit(&frame);
}

static void check(const struct reader *body)
{
    struct wire_instance instance;
    struct plugin_params params = {.count = 0};
    const struct plugin_component *component;
    struct error err;
    enum status status = take_instance(body, &instance, &params)
                             ? find(&instance, &component, &err)
                             : error_set(&err, STATUS_INVALID, "chronos-plugin-host is of another version");
    if (status == STATUS_OK)
        status =
            plugin_instance_check_resolved(component, instance.label, &params, &clock_system, send_refusal, NULL, &err);
    answer_status(WIRE_CHECK, status, 0, &err);
}

/* --- checks of jobs --- */

static void check_job(struct wire_frame *frame)
{
    struct wire_run given;
    const struct chronos_executor_ops *ops = &host.instance->component->ops.executor;
    struct chronos_error err = {.struct_size = sizeof err};
    int32_t code = CHRONOS_OK;
    if (!wire_take_run(&frame->body, &given))
        abort(); /* as in answer, or the node sent garbage */
    process_calls_begin(frame->kind, 0);
    if (frame->kind == WIRE_VALIDATE && ops->validate != NULL)
        code = ops->validate(host.instance->self, &given.run, &err);
    else if (frame->kind == WIRE_REVIEW && host.review != NULL)
        code = host.review->review(host.instance->self, &given.run, &err);
    process_calls_end();
    answer_code(frame->kind, code, &err);
    wire_run_deinit(&given);
}

static void *run_checks(void *arg)
{
    struct checker *checker = arg;
    process_calls_init_thread();
    wake_lock(&checker->wake);
    for (;;) {
        while (checker->body == NULL)
            wake_wait(&checker->wake, -1);
        struct wire_frame frame = checker->frame;
        void *body = checker->body;
        checker->body = NULL;
        wake_unlock(&checker->wake);
        check_job(&frame);
        free(body);
        wake_lock(&checker->wake);
    }
    return NULL;
}

/* The node waits for the return of each check, so the place is free. */
static void pass_to_checker(const struct wire_frame *frame)
{
    struct checker *checker = &host.checker;
    size_t size = (size_t)(frame->body.end - frame->body.at);
    void *body = malloc(size + 1);
    pthread_t thread;
    if (body == NULL)
        abort(); /* as in answer */
    memcpy(body, frame->body.at, size);
    wake_lock(&checker->wake);
    checker->frame = (struct wire_frame){.kind = frame->kind, .body = reader_of(body, size)};
    checker->body = body;
    if (!checker->has_thread && pthread_create(&thread, NULL, run_checks, checker) != 0)
        abort(); /* as in answer */
    checker->has_thread = true;
    wake_signal(&checker->wake);
    wake_unlock(&checker->wake);
}

/* --- runs --- */

/* The lowest free number tells how many descriptors are in use. */
static void watch_descriptors(const char *job)
{
    int lowest = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
    int usual = DESCRIPTORS_FREE + DESCRIPTORS_PER_RUN * (int)process_messages_run_count(&host.link);
    if (lowest >= 0)
        (void)close(lowest);
    if (lowest < usual || lowest < 2 * host.descriptors_said)
        return;
    host.descriptors_said = lowest;
    LOG_WARN("plugin misbehaviour", LOG_STRING("plugin", host.instance->component->plugin_name),
             LOG_STRING("instance", host.instance->component->id), LOG_STRING("function", "start"),
             LOG_STRING("job", job), LOG_STRING("reason", "it keeps descriptors open that no run needs"),
             LOG_INT("descriptors", lowest));
}

static struct chronos_bytes take_handle(struct reader *body, uint32_t *ret_version)
{
    *ret_version = take_u32(body);
    const struct bytes handle = take_blob(body);
    return (struct chronos_bytes){handle.data, handle.size};
}

static void start(enum wire_kind kind, struct reader *body)
{
    uint32_t version = 0;
    const struct chronos_bytes handle =
        kind == WIRE_ATTACH ? take_handle(body, &version) : (struct chronos_bytes){NULL, 0};
    struct wire_run given;
    struct chronos_error err = {.struct_size = sizeof err};
    if (!wire_take_run(body, &given) || !process_messages_add_run(&host.link, &given.run))
        abort(); /* as in check_job */
    process_messages_hold(&host.link);
    process_calls_begin(kind, given.run.run_token);
    int32_t code = kind == WIRE_ATTACH
                       ? host.detach->attach(host.instance->self, &given.run, version, &handle, &err)
                       : host.instance->component->ops.executor.start(host.instance->self, &given.run, &err);
    process_calls_end();
    if (code != CHRONOS_OK)
        process_messages_drop_run(&host.link, given.run.run_token);
    answer_code(kind, code, &err);
    watch_descriptors(given.run.job_name);
    wire_run_deinit(&given);
}

static void cancel(struct reader *body)
{
    uint64_t token = take_u64(body);
    int32_t reason = (int32_t)take_u32(body);
    uint64_t grace_ms = take_u64(body);
    struct chronos_error nothing = {.struct_size = sizeof nothing};
    process_calls_begin(WIRE_CANCEL, token);
    host.instance->component->ops.executor.cancel(host.instance->self, token, reason, grace_ms);
    process_calls_end();
    answer_code(WIRE_CANCEL, CHRONOS_OK, &nothing);
}

static void tell(enum wire_kind kind, struct reader *body)
{
    const uint64_t token = take_u64(body);
    struct chronos_error nothing = {.struct_size = sizeof nothing};
    process_calls_begin(kind, token);
    (kind == WIRE_DETACH ? host.detach->detach : host.detach->committed)(host.instance->self, token);
    process_calls_end();
    answer_code(kind, CHRONOS_OK, &nothing);
}

static void release(struct reader *body)
{
    uint32_t version;
    const struct chronos_bytes handle = take_handle(body, &version);
    struct chronos_error nothing = {.struct_size = sizeof nothing};
    process_calls_begin(WIRE_RELEASE, 0);
    host.detach->release(host.instance->self, version, &handle);
    process_calls_end();
    answer_code(WIRE_RELEASE, CHRONOS_OK, &nothing);
}

static void drain(struct reader *body)
{
    struct chronos_error nothing = {.struct_size = sizeof nothing};
    process_calls_begin(WIRE_DRAIN, 0);
    if (host.instance->component->ops.executor.drain != NULL)
        host.instance->component->ops.executor.drain(host.instance->self, take_u64(body));
    process_calls_end();
    answer_code(WIRE_DRAIN, CHRONOS_OK, &nothing);
}

/* Without exit(), which would run functions of the plugin. */
_Noreturn static void destroy(void)
{
    struct chronos_error nothing = {.struct_size = sizeof nothing};
    process_calls_begin(WIRE_DESTROY, 0);
    plugin_instance_free(host.instance);
    process_calls_end();
    answer_code(WIRE_DESTROY, CHRONOS_OK, &nothing);
    process_messages_flush(&host.link);
    _exit(EXIT_SUCCESS);
}

/* --- the messages of the node --- */

static void obey(struct wire_frame *frame)
{
    if ((host.instance == NULL && frame->kind > WIRE_CREATE) || (host.detach == NULL && frame->kind >= WIRE_ATTACH))
        abort(); /* the node makes no such call */
    switch (frame->kind) {
    case WIRE_DESCRIBE:
        process_calls_begin(WIRE_DESCRIBE, 0);
        describe(&frame->body);
        break;
    case WIRE_CHECK:
        process_calls_begin(WIRE_CHECK, 0);
        check(&frame->body);
        break;
    case WIRE_CREATE:
        process_calls_begin(WIRE_CREATE, 0);
        create(&frame->body);
        break;
    case WIRE_DESTROY:
        destroy();
    case WIRE_START:
    case WIRE_ATTACH:
        start(frame->kind, &frame->body);
        break;
    case WIRE_COMMITTED:
    case WIRE_DETACH:
        tell(frame->kind, &frame->body);
        break;
    case WIRE_RELEASE:
        release(&frame->body);
        break;
    case WIRE_CANCEL:
        cancel(&frame->body);
        break;
    case WIRE_DRAIN:
        drain(&frame->body);
        break;
    case WIRE_VALIDATE:
    case WIRE_REVIEW:
        pass_to_checker(frame);
        break;
    case WIRE_LOG_LEVEL:
        log_set_lowest((enum log_level)(take_u8(&frame->body) % LOG_LEVEL_COUNT));
        break;
    default:
        abort(); /* as above */
    }
    process_calls_end();
}

/* Waits for messages, and makes the callbacks of the plugin's loop meanwhile. False: the node has gone. */
static bool receive(struct wire_stream *stream)
{
    struct pollfd ready[] = {
        {.fd = SOCKET, .events = POLLIN},
        {.fd = host.instance != NULL ? plugin_instance_loop_fd(host.instance) : -1, .events = POLLIN}};
    while (ready[1].fd >= 0 && ready[0].revents == 0)
        if (poll(ready, 2, -1) > 0 && ready[1].revents != 0)
            plugin_instance_run_loop(host.instance);
    return wire_receive(stream, SOCKET, 0) > 0;
}

/* --- the process --- */

/* Ends everything that the plugin has started, too: this process leads its process group. */
static void end_group(int number)
{
    (void)number;
    (void)kill(0, SIGKILL);
}

/* As the node: jobs of the same user cannot read the memory, and a lost reader does not end the process. The kernel
 * sends SIGTERM if the node is killed. */
static void prepare(void)
{
    /* The node opens all files with O_CLOEXEC; libraries may not. */
    (void)close(PROCESS_RULESET);
    child_close_from(host.has_file ? PROCESS_FILE + 1 : PROCESS_FILE, CHILD_CLOSE_NOW);
    if (host.has_file)
        (void)fcntl(PROCESS_FILE, F_SETFD, FD_CLOEXEC);

    (void)fcntl(SOCKET, F_SETFD, FD_CLOEXEC); /* the descriptor is there, see main */
    (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0); /* these cannot fail for such values */
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGTERM, end_group);
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM, 0, 0, 0);
    (void)setvbuf(stdout, NULL, _IOLBF, 0); /* otherwise the log has lines of a plugin late */
}

int main(int argc, char **argv)
{
    struct wire_stream stream;
    struct wire_frame frame;
    bool is_broken = false;
    int type;
    socklen_t size = sizeof type;
    if (getsockopt(SOCKET, SOL_SOCKET, SO_TYPE, &type, &size) != 0) {
        (void)fprintf(stderr,
                      "chronos-plugin-host: only the daemon starts this program (plugins.load in chronos.yaml)\n");
        return EXIT_USAGE;
    }
    const bool is_confined = argc > 2 && strcmp(argv[2], PROCESS_CONFINED) == 0;
    if (is_confined && !landlock_enforce(PROCESS_RULESET)) { /* before any thread starts */
        (void)fprintf(stderr, "cannot confine the plugin with Landlock: %s\n", strerror(errno));
        return EXIT_FAILURE;
    }
    host.has_file = argc > 2 && strcmp(argv[argc - 1], PROCESS_HAS_FILE) == 0;
    prepare();
    process_messages_init(&host.link, SOCKET);
    wake_init(&host.checker.wake);
    log_pass_to(write_log);
    process_calls_init();
    wire_stream_init(&stream);
    while (receive(&stream) && !is_broken)
        while (wire_next(&stream, &frame, &is_broken))
            obey(&frame);
    end_group(0); /* the node has closed the socket */
    return EXIT_FAILURE;
}
