#include "node/daemon/crash_handlers.h"

#include <link.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <ucontext.h>
#include <unistd.h>

#include "lib/base/logging.h"
#include "lib/plugin/call.h"
#include "exec/attempt/crash_notes.h"

enum {
    CODE_MAX = 64,      /* plugins whose code is known */
    STACK_PIECE = 4096, /* memory is readable or not in whole pages */
    STACK_PIECES = 16,  /* of the stack that are searched */
    SECONDS_TO_LOG = 5,
};

/* The code of a plugin, to recognise its threads. */
struct code {
    uintptr_t begin, end;
    const struct plugin_component *component;
};

static struct code code[CODE_MAX];
static uint32_t code_count;
static pid_t owner; /* a child that a plugin has forked is none of this */
static atomic_flag is_ending = ATOMIC_FLAG_INIT;

static const int fatal_signals[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGSYS};
enum { FATAL_COUNT = sizeof fatal_signals / sizeof fatal_signals[0] };
static struct sigaction previous[FATAL_COUNT];

/* --- which plugin has the code --- */

static const struct plugin_component *owner_of(uintptr_t address)
{
    for (uint32_t i = 0; i < code_count; i++)
        if (address >= code[i].begin && address < code[i].end)
            return code[i].component;
    return NULL;
}

struct search {
    uintptr_t wanted;
    struct code found;
};

static int look_at_object(struct dl_phdr_info *object, size_t size, void *arg)
{
    struct search *search = arg;
    (void)size;
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        uintptr_t begin = object->dlpi_addr + segment->p_vaddr, end = begin + segment->p_memsz;
        if (segment->p_type != PT_LOAD || (segment->p_flags & PF_X) == 0 || search->wanted < begin ||
            search->wanted >= end)
            continue;
        search->found.begin = begin;
        search->found.end = end;
        return 1;
    }
    return 0;
}

static struct code code_with(uintptr_t address)
{
    struct search search = {.wanted = address};
    (void)dl_iterate_phdr(look_at_object, &search); /* returns what the callback returned */
    return search.found;
}

/* Components of this program itself, such as the proxies of isolated plugins, are left out. */
static void learn_code(const struct plugin_registry *registry)
{
    const struct code own = code_with((uintptr_t)crash_handlers_install);
    for (size_t i = 0; i < plugin_component_count(registry) && code_count < CODE_MAX; i++) {
        const struct plugin_component *component = plugin_component_at(registry, i);
        struct code found = code_with((uintptr_t)component->create);
        found.component = component;
        if (found.begin != 0 && found.begin != own.begin)
            code[code_count++] = found;
    }
}

/* --- which plugin it was --- */

/* A thread of an executor has its code among the callers. The stack is read by a system call, which does not fail at
 * the end of the stack. */
static const struct plugin_component *executor_on_stack(uintptr_t at)
{
    uintptr_t words[STACK_PIECE / sizeof(uintptr_t)];
    at &= ~(sizeof(uintptr_t) - 1);
    for (int i = 0; i < STACK_PIECES; i++) {
        size_t size = STACK_PIECE - at % STACK_PIECE;
        const struct iovec here = {words, size}, there = {(void *)at, size};
        if (process_vm_readv(owner, &here, 1, &there, 1, 0) != (ssize_t)size)
            return NULL;
        for (size_t word = 0; word < size / sizeof words[0]; word++) {
            const struct plugin_component *component = owner_of(words[word]);
            if (component != NULL && component->kind == CHRONOS_KIND_EXECUTOR)
                return component;
        }
        at += size;
    }
    return NULL;
}

struct place {
    uintptr_t instruction, stack; /* 0: not known on this processor */
};

static struct place place_of(const ucontext_t *context)
{
#if defined(__x86_64__)
    return (struct place){(uintptr_t)context->uc_mcontext.gregs[REG_RIP],
                          (uintptr_t)context->uc_mcontext.gregs[REG_RSP]};
#elif defined(__aarch64__)
    return (struct place){context->uc_mcontext.pc, context->uc_mcontext.sp};
#else
    (void)context;
    return (struct place){0, 0};
#endif
}

struct culprit {
    const struct plugin_component *component; /* NULL: no plugin */
    const char *function, *job;
    const struct id *execution;
};

static struct culprit find_culprit(struct place place)
{
    const struct plugin_call *call = plugin_call_current();
    /* Stacks of the node's own threads can hold what is left of earlier calls. */
    bool is_of_node = plugin_call_any() || gettid() == owner;
    if (call != NULL)
        return (struct culprit){call->component, call->function, call->job, &call->execution};
    struct culprit culprit = {owner_of(place.instruction), is_of_node ? "?" : "", "", NULL};
    if (culprit.component == NULL && !is_of_node && place.stack != 0)
        culprit.component = executor_on_stack(place.stack);
    return culprit;
}

/* False: it was no plugin. The node ends in each case, so a log line that blocks must not keep it. */
static bool note_crash(struct place place, int signal)
{
    const struct culprit culprit = find_culprit(place);
    const struct plugin_component *component = culprit.component;
    bool is_disk = component != NULL && component->kind == CHRONOS_KIND_STORAGE && signal == SIGBUS;
    if (component == NULL || component->isolated != NULL || is_disk)
        return false;
    if (component->kind == CHRONOS_KIND_EXECUTOR)
        crash_notes_write(component, culprit.function, culprit.execution, signal);
    (void)alarm(SECONDS_TO_LOG);
    LOG_ERROR(signal != 0 ? "fatal: a plugin crashed" : "fatal: a plugin called exit()",
              LOG_STRING("plugin", component->plugin_name), LOG_STRING("version", component->plugin_version),
              LOG_STRING("function", culprit.function[0] != '\0' ? culprit.function : "(a thread of the plugin)"),
              LOG_STRING("job", culprit.job), LOG_INT("signal", signal));
    return true;
}

/* --- the handlers --- */

/* The action from before follows: a return repeats the fault, and a signal that was sent is sent again. */
static void on_fatal(int number, siginfo_t *info, void *context)
{
    bool is_sent = info->si_code <= 0, is_ours = getpid() == owner;
    if (is_ours && atomic_flag_test_and_set(&is_ending))
        for (;;)
            (void)pause(); /* another thread ends the process */
    if (is_ours && (!is_sent || info->si_pid == owner))
        (void)note_crash(place_of(context), number); /* false: the action from before says what it knows */
    for (int i = 0; i < FATAL_COUNT; i++)
        if (fatal_signals[i] == number)
            (void)sigaction(number, &previous[i], NULL); /* cannot fail: it was in force */
    if (is_sent)
        (void)raise(number); /* delivered when this handler returns */
}

/* An orderly stop returns from main, outside of any call. */
static void on_exit_call(void)
{
    const struct place place = {0, (uintptr_t)__builtin_frame_address(0)};
    if (getpid() == owner && !atomic_flag_test_and_set(&is_ending) && note_crash(place, 0))
        _exit(EXIT_PLUGIN);
}

void crash_handlers_install(const struct plugin_registry *registry)
{
    struct sigaction action = {.sa_sigaction = on_fatal, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    owner = getpid();
    learn_code(registry);
    (void)sigfillset(&action.sa_mask); /* fails only for an invalid signal number, as sigaction */
    for (int i = 0; i < FATAL_COUNT; i++)
        (void)sigaction(fatal_signals[i], &action, &previous[i]);
    if (atexit(on_exit_call) != 0)
        LOG_WARN("a plugin that calls exit() will end this node, and it will look like a normal stop");
}
