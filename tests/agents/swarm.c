#include "swarm.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/system_clock.h"
#include "stepped.h"

static const char usage[] =
    "Usage: chronos-swarm --token TOKEN | --socket PATH [OPTION]...\n"
    "Joins N hosts, which answer each assignment with success at once. Prints their counts as a line of JSON when\n"
    "these change. Ends with its standard input. The same options give the same keys.\n"
    "  --hosts N         named PREFIX1 to PREFIXN (1)\n"
    "  --prefix TEXT     (swarm-)\n"
    "  --address LIST    instead of the addresses of token and nodes\n"
    "  --joined          send no JOIN\n"
    "  --once            do not call again\n"
    "  --hold            attempts run until `finish` or a cancel\n"
    "  --exit-code N     of each attempt\n"
    "  --started-ms N    the start of each attempt, instead of the present time\n"
    "  --entries N       in the inventory; the first one differs from host to host\n"
    "  --verbose         also print each welcome, assignment, copy and refusal\n"
    "  --key, --machine, --boot, --journal TEXT   these derive from the text and the name\n"
    "  --claim NAME      the name in HELLO\n"
    "  --version TEXT    the version in HELLO\n"
    "  --orders FIFO     in the place of standard input\n"
    "Lines on standard input, for all hosts, or after `on NAME ` for one:\n"
    "  finish | hold on|off | drop | forget | deaf | garbage | report RUN ATTEMPT\n"
    "  flood beats|reports|facts|copies|ranges|inventories|off\n"
    "  away | back                  end the link and stay away; call again\n"
    "  due start|end JOB DUE_MS     report on a due time of an autonomous job\n"
    "  backlog R S STEP_MS LAST_MS  for each copy: a range of R due times, then S single ones\n"
    "  invent N                     list N jobs that the cluster does not know\n"
    "  claim JOB                    list this job\n"
    "  give back                    answer each further JOB with a drop\n"
    "  inventory N good|damaged\n"
    "The hosts replace cron. A schedule is `* * * * *` or `MINUTE * * * *`; %h in a command is the name of the host:\n"
    "  line new|old|changed;USER;SCHEDULE;COMMAND   old: from the takeover; changed: in the place of the newest line\n"
    "  line unlisted;USER;SCHEDULE;COMMAND          the real cron has it, so it is only in the inventory\n"
    "  gone deleted|replaced;COMMAND\n"
    "  result EXIT_CODE;OUTPUT;COMMAND   an output that begins with ~ lies in the middle of a long one\n"
    "                                    with the code -1, a run hangs until the next such order\n"
    "  output sent|kept\n"
    "  cron agent|real|silent            who has the due times; silent: they are not reported\n"
    "  cause [WORD]                      why the agent does not replace cron\n";

enum { PRINT_EVERY_MS = 50, CALLS_AT_ONCE = 64 };

static struct swarm swarm = {.machine = "", .boot = "", .journal = "", .version = "0"};
static struct swarm_host *hosts;
static uint32_t host_count = 1;
static const char *prefix = "swarm-", *key_text = "";
static const char *orders_path;
static int orders_fd = STDIN_FILENO;
static bool has_token, have_joined;

int64_t swarm_now_ms(void)
{
    return clock_boot_ms();
}

static _Noreturn void fail(const char *text)
{
    (void)fprintf(stderr, "%s\n", text);
    exit(2);
}

static void parse_options(int argc, char **argv)
{
    const struct {
        const char *name, **text;
        uint32_t *number;
        bool *flag;
    } table[] = {
        {"--socket", .text = &swarm.socket},
        {"--address", .text = &swarm.address},
        {"--orders", .text = &orders_path},
        {"--prefix", .text = &prefix},
        {"--key", .text = &key_text},
        {"--machine", .text = &swarm.machine},
        {"--boot", .text = &swarm.boot},
        {"--journal", .text = &swarm.journal},
        {"--claim", .text = &swarm.claimed_name},
        {"--hosts", .number = &host_count},
        {"--version", .text = &swarm.version},
        {"--joined", .flag = &have_joined},
        {"--exit-code", .number = &swarm.exit_code},
        {"--started-ms", .number = &swarm.started_ms},
        {"--entries", .number = &swarm.entries},
        {"--once", .flag = &swarm.calls_once},
        {"--hold", .flag = &swarm.holds},
        {"--verbose", .flag = &swarm.is_verbose},
        {"--token", .flag = NULL},
    };
    const size_t count = sizeof table / sizeof *table;
    struct error err;
    for (int i = 1; i < argc; i++) {
        size_t at = 0;
        while (at < count && strcmp(argv[i], table[at].name) != 0)
            at++;
        if (at == count || (table[at].flag == NULL && ++i == argc))
            fail(usage);
        if (table[at].flag != NULL)
            *table[at].flag = true;
        else if (table[at].text != NULL)
            *table[at].text = argv[i];
        else if (table[at].number != NULL)
            *table[at].number = (uint32_t)strtoul(argv[i], NULL, 10);
        else if (!(has_token =
                       protocol_token_parse((struct bytes){argv[i], strlen(argv[i])}, &swarm.token, &err) == STATUS_OK))
            fail(err.message);
    }
    if (!has_token && swarm.socket == NULL)
        fail(usage);
}

static void host_init(struct swarm_host *host, uint32_t index)
{
    char text[512];
    uint8_t seed[PROTOCOL_KEY_SIZE];
    struct error err = {.message = "out of memory"};
    *host = (struct swarm_host){.fd = -1, .calls = index, .has_joined = have_joined};
    (void)snprintf(host->name, sizeof host->name, "%s%u", prefix, index + 1);
    protocol_digest(text, (size_t)snprintf(text, sizeof text, "key/%.200s/%s", key_text, host->name), seed);
    buffer_init(&host->input, 2 * PROTOCOL_NODE_FRAME_MAX);
    buffer_init(&host->plain, PROTOCOL_NODE_FRAME_MAX);
    buffer_init(&host->wire, PROTOCOL_NODE_FRAME_MAX);
    buffer_init(&host->attempts, PROTOCOL_NODE_FRAME_MAX);
    buffer_init(&host->copies, PROTOCOL_NODE_FRAME_MAX);
    buffer_init(&host->lines, PROTOCOL_NODE_FRAME_MAX);
    if (protocol_keypair_from_seed(seed, &host->key, &err) != STATUS_OK ||
        (index == 0 ? protocol_context_new_client(&host->key, has_token ? swarm.token.pin : NULL, &host->context, &err)
                    : protocol_context_new_sibling(hosts[0].context, &host->key, &host->context, &err)) != STATUS_OK ||
        heap_set(&swarm.calls, &host->timer, index) != STATUS_OK)
        fail(err.message);
}

static void host_deinit(struct swarm_host *host)
{
    protocol_session_free(host->session);
    protocol_session_free(host->earlier);
    protocol_context_free(host->context);
    buffer_deinit(&host->input);
    buffer_deinit(&host->plain);
    buffer_deinit(&host->wire);
    buffer_deinit(&host->attempts);
    buffer_deinit(&host->copies);
    buffer_deinit(&host->lines);
}

static enum protocol_type flood_type(const char *word)
{
    static const char *const words[] = {
        [PROTOCOL_BEAT] = "beats",  [PROTOCOL_FACTS] = "facts",  [PROTOCOL_REPORT] = "reports",
        [PROTOCOL_COPY] = "copies", [PROTOCOL_RANGE] = "ranges", [PROTOCOL_INVENTORY] = "inventories"};
    for (size_t type = 0; type < sizeof words / sizeof *words; type++)
        if (words[type] != NULL && strcmp(word, words[type]) == 0)
            return (enum protocol_type)type;
    return PROTOCOL_UNKNOWN;
}

static void obey(struct swarm_host *host, const char *line)
{
    char id[ID_TEXT_SIZE];
    struct held_attempt held = {.has_ended = true};
    if (strcmp(line, "finish") == 0)
        swarm_host_finish(&swarm, host);
    else if (strcmp(line, "drop") == 0)
        swarm_host_close(&swarm, host);
    else if (strncmp(line, "hold ", 5) == 0)
        swarm.holds = strcmp(line + 5, "on") == 0;
    else if (strcmp(line, "forget") == 0 && host->is_up)
        swarm_host_forget(host);
    else if (strcmp(line, "deaf") == 0)
        swarm.is_deaf = true;
    else if (strcmp(line, "garbage") == 0 && host->is_up)
        buffer_append_string(&host->plain, "this is not a frame, and longer than its header");
    else if (strncmp(line, "flood ", 6) == 0)
        swarm.flood = flood_type(line + 6);
    else if (strcmp(line, "away") == 0 || strcmp(line, "back") == 0) {
        host->is_away = line[0] == 'a';
        swarm_host_close(&swarm, host);
    } else if (sscanf(line, "report %39s %u", id, &held.attempt.number) == 2 &&
               id_parse("exec_", id, strlen(id), &held.attempt.run) && host->is_up)
        swarm_host_report(&swarm, host, &held);
    else if (!swarm_lines_obey(&swarm, host, line) && !swarm_copies_obey(&swarm, host, line))
        fail("chronos-swarm: an unknown order, or the host is not up");
    swarm_host_flush(&swarm, host);
}

/* False: the input has ended. */
static bool read_order(void)
{
    char line[256], only[64] = "";
    size_t size = 0;
    ssize_t got;
    while ((got = read(orders_fd, &line[size], 1)) == 1 && line[size] != '\n' && size < sizeof line - 1)
        size++;
    line[size] = '\0';
    const char *order = sscanf(line, "on %63s", only) == 1 ? line + strlen("on  ") + strlen(only) : line;
    for (uint32_t i = 0; i < host_count && got == 1; i++)
        if (only[0] == '\0' || strcmp(only, hosts[i].name) == 0)
            obey(&hosts[i], order);
    return got == 1;
}

/* True: they have changed, and must be printed later. */
static bool print_counts(void)
{
    static struct swarm_counts printed;
    static int64_t printed_ms;
    const struct swarm_counts *c = &swarm.counts;
    if (memcmp(&printed, c, sizeof printed) == 0)
        return false;
    if (swarm_now_ms() - printed_ms < PRINT_EVERY_MS)
        return true;
    printed = *c;
    printed_ms = swarm_now_ms();
#define COUNT(name) (void)printf(",\"" #name "\":%llu", (unsigned long long)c->name)
    (void)printf("{\"event\":\"counts\"");
    COUNT(up), COUNT(links), COUNT(resumed), COUNT(assigned), COUNT(acknowledged), COUNT(cancelled);
    COUNT(refused), COUNT(closed), COUNT(flooded), COUNT(leases);
    COUNT(jobs), COUNT(drops), COUNT(forgotten), COUNT(kept), COUNT(results), COUNT(pieces);
    (void)puts("}");
    return false;
}

/* Returns the time until the next one is due. */
static int64_t run_due(struct heap *heap, uint32_t max)
{
    struct heap_node *next;
    for (; (next = heap_peek(heap)) != NULL && max > 0 && next->key <= swarm_now_ms(); max--)
        swarm_host_timer(&swarm, (struct swarm_host *)next);
    return next != NULL ? next->key - swarm_now_ms() : PROTOCOL_BEAT_MS;
}

/* Returns the time until the next minute. */
static int64_t run_lines(void)
{
    static int64_t minute;
    const int64_t now_ms = clock_system.wall_ms(NULL);
    for (uint32_t i = 0; i < host_count && minute != now_ms / 60000; i++) {
        swarm_lines_run(&hosts[i]);
        swarm_host_flush(&swarm, &hosts[i]);
    }
    minute = now_ms / 60000;
    return (minute + 1) * 60000 - clock_system.wall_ms(NULL);
}

static bool turn(void)
{
    struct epoll_event events[1024];
    (void)run_due(&swarm.timers, host_count);
    int64_t call_ms = run_due(&swarm.calls, CALLS_AT_ONCE), timer_ms = run_due(&swarm.timers, 0);
    int64_t wait_ms = call_ms < timer_ms ? call_ms : timer_ms;
    const int64_t minute_ms = swarm.has_lines ? run_lines() : wait_ms;
    wait_ms = minute_ms < wait_ms ? minute_ms : wait_ms;
    if (print_counts() && wait_ms > PRINT_EVERY_MS)
        wait_ms = PRINT_EVERY_MS;
    if (wait_ms > STEPPED_LOOK_MS && getenv("STEPPED_CLOCK") != NULL)
        wait_ms = STEPPED_LOOK_MS;
    (void)fflush(stdout);
    int count = epoll_wait(swarm.epoll_fd, events, sizeof events / sizeof *events, wait_ms > 0 ? (int)wait_ms : 0);
    for (int i = 0; i < count; i++)
        if (events[i].data.ptr != NULL)
            swarm_host_events(&swarm, events[i].data.ptr, events[i].events);
        else if (!read_order())
            return false;
    return true;
}

int main(int argc, char **argv)
{
    struct rlimit limit;
    parse_options(argc, argv);
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
        (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){limit.rlim_max, limit.rlim_max});
    random_seed_system(&swarm.random);
    heap_init(&swarm.timers);
    heap_init(&swarm.calls);
    swarm.epoll_fd = epoll_create1(0);
    if (orders_path != NULL && (orders_fd = open(orders_path, O_RDWR | O_CLOEXEC)) < 0)
        fail("chronos-swarm: cannot open the FIFO");
    /* Fails for a file such as /dev/null; then only a signal ends the program. */
    (void)epoll_ctl(swarm.epoll_fd, EPOLL_CTL_ADD, orders_fd, &(struct epoll_event){.events = EPOLLIN});
    if ((hosts = calloc(host_count, sizeof *hosts)) == NULL)
        fail("out of memory");
    for (uint32_t i = 0; i < host_count; i++)
        host_init(&hosts[i], i);
    while (turn())
        continue;
    for (uint32_t i = 0; i < host_count; i++)
        host_deinit(&hosts[i]);
    heap_deinit(&swarm.timers);
    heap_deinit(&swarm.calls);
    free(hosts);
    return 0;
}
