/* cron adopt: preview, question, order. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/commands/commands.h"
#include "ctl/commands/cron/cron.h"
#include "ctl/commands/host/host.h"
#include "lib/base/json_get.h"

enum { LEFT_SHOWN_MAX = 5, REASONS_MAX = 64 };

/* Lines are counted for each host. */
struct tally {
    int64_t jobs, lines, hosts;
    int64_t adopted, adopting, left;
};

static bool is_ordered(const cJSON *group)
{
    return json_has_string(group, "status", "adoptable") || json_has_string(group, "status", "failed") ||
           json_has_string(group, "status", "stood_down");
}

static bool is_awaited(const cJSON *group)
{
    return is_ordered(group) || json_has_string(group, "status", "adopting");
}

static bool is_left(const cJSON *group)
{
    return json_has_string(group, "status", "blocked") || json_has_string(group, "status", "releasing");
}

static const cJSON *first_ordered(const cJSON *entry)
{
    const cJSON *group;
    FOR_EACH_IN(group, entry, "groups")
        if (is_ordered(group))
            return group;
    return NULL;
}

static struct tally tally_of(const cJSON *plan)
{
    struct tally tally = {.jobs = 0};
    struct host_set hosts;
    const cJSON *entry, *group;
    host_set_init(&hosts);
    FOR_EACH_IN(entry, plan, "entries") {
        tally.jobs += first_ordered(entry) != NULL;
        FOR_EACH_IN(group, entry, "groups") {
            int64_t *sum = is_ordered(group)   ? &tally.lines
                           : is_awaited(group) ? &tally.adopting
                           : is_left(group)    ? &tally.left
                                               : &tally.adopted;
            *sum += json_get_int(group, "count", 0);
            if (is_ordered(group))
                host_set_add_group(&hosts, group);
        }
    }
    tally.hosts = hosts.known.count;
    host_set_deinit(&hosts);
    return tally;
}

/* --- the preview --- */

static void cell_job(struct cell *cell)
{
    const cJSON *job = json_get(cell->object, "job");
    cell_put(cell, CELL_GOOD, json_get_string(job, "name"));
    if (json_get_string(job, "id") != NULL)
        buffer_append_string(cell->text, " (exists)");
}

static void cell_ordered_hosts(struct cell *cell)
{
    cell_put_hosts(cell, is_ordered);
}

static void cell_ordered_place(struct cell *cell)
{
    cron_append_place(first_ordered(cell->object), cell->text);
}

static void show_ordered(struct invocation *invocation, const cJSON *plan, const struct tally *tally)
{
    static const struct column columns[] = {
        {"JOB", .write = cell_job},
        {"HOSTS", .write = cell_ordered_hosts},
        {"USER", .member = "user"},
        {"SCHEDULE", .member = "schedule"},
        {"FILE", .write = cell_ordered_place},
        {"COMMAND", .write = cell_cron_command},
        END_OF_COLUMNS,
    };
    const cJSON *entry;
    struct listing listing;
    cron_say(invocation, CELL_PLAIN, "%" PRId64 " %s on %" PRId64 " %s %s %" PRId64 " %s:", tally->lines,
             cron_plural(tally->lines, "line", "lines"), tally->hosts, cron_plural(tally->hosts, "host", "hosts"),
             cron_plural(tally->lines, "becomes", "become"), tally->jobs, cron_plural(tally->jobs, "job", "jobs"));
    listing_init(&listing, invocation, (struct layout){.columns = columns, .cell_width_max = CRON_CELL_WIDTH_MAX});
    FOR_EACH_IN(entry, plan, "entries")
        if (first_ordered(entry) != NULL)
            listing_add(&listing, entry);
    cron_print_indented(invocation, &listing.table);
    buffer_append_char(&invocation->out, '\n');
}

static void cell_short_id(struct cell *cell)
{
    char id[CRON_SHORT_ID_SIZE];
    buffer_append_string(cell->text, cron_short_id(json_get_text(cell->object, "id"), id));
}

/* For this writer and the next, `arg` is the group of the entry that is left. */
static void cell_left_hosts(struct cell *cell)
{
    cell_put_group(cell, cell->arg);
}

static void cell_left_place(struct cell *cell)
{
    cron_append_place(cell->arg, cell->text);
}

/* All lines that are left for the same reason as `like`. */
static void show_left(struct invocation *invocation, const cJSON *plan, const cJSON *like)
{
    static const struct column columns[] = {
        {"ENTRY", .write = cell_short_id},
        {"HOSTS", .write = cell_left_hosts},
        {"USER", .member = "user"},
        {"SCHEDULE", .member = "schedule"},
        {"FILE", .write = cell_left_place},
        {"COMMAND", .write = cell_cron_command},
        END_OF_COLUMNS,
    };
    const bool shows_all = arguments_has(&invocation->arguments, "wide") || invocation->arguments.operand_count > 0;
    const cJSON *entry, *group;
    struct listing listing;
    int64_t rows = 0;
    listing_init(&listing, invocation, (struct layout){.columns = columns, .cell_width_max = CRON_CELL_WIDTH_MAX});
    FOR_EACH_IN(entry, plan, "entries")
        FOR_EACH_IN(group, entry, "groups")
            if (is_left(group) && json_has_string(group, "detail", json_get_text(like, "detail")) &&
                (rows++ < LEFT_SHOWN_MAX || shows_all)) {
                listing.layout.arg = group;
                listing_add(&listing, entry);
            }
    cron_say(invocation, CELL_BUSY, "Not adopted: %s.", json_get_text(like, "detail"));
    cron_print_indented(invocation, &listing.table);
    if (rows > LEFT_SHOWN_MAX && !shows_all)
        cron_say(invocation, CELL_FAINT, "  and %" PRId64 " more; --wide shows them", rows - LEFT_SHOWN_MAX);
    if (json_get_string(like, "remedy") != NULL)
        cron_say(invocation, CELL_PLAIN, "  Remedy: %s.", json_get_string(like, "remedy"));
    buffer_append_char(&invocation->out, '\n');
}

/* Each machine has such entries from its packages. */
static bool always_stays(const cJSON *group)
{
    return json_has_string(group, "reason", "timer") || json_has_string(group, "reason", "anacron") ||
           json_has_string(group, "reason", "script") || json_has_string(group, "reason", "package");
}

static void show_all_left(struct invocation *invocation, const cJSON *plan)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool shows_all =
        arguments_has(arguments, "wide") || arguments_has(arguments, "search") || arguments->operand_count > 0;
    const char *shown[REASONS_MAX];
    const cJSON *entry, *group, *counted = NULL;
    size_t count = 0;
    int64_t staying = 0;
    FOR_EACH_IN(entry, plan, "entries")
        FOR_EACH_IN(group, entry, "groups") {
            size_t i = 0;
            if (!shows_all && always_stays(group)) {
                staying += entry != counted;
                counted = entry;
                continue;
            }
            while (i < count && !json_has_string(group, "detail", shown[i]))
                i++;
            if (!is_left(group) || i < count || count == REASONS_MAX)
                continue;
            shown[count++] = json_get_text(group, "detail");
            show_left(invocation, plan, group);
        }
    if (staying > 0)
        cron_say(invocation, CELL_FAINT,
                 "%" PRId64 " %s: timers, anacron, scripts and lines of packages. --wide lists them.", staying,
                 cron_plural(staying, "entry always stays", "entries always stay"));
}

/* Says the sentence after the names of the planned jobs that have this member. Returns their number. */
static int64_t say_jobs_with(struct invocation *invocation, const cJSON *plan, const char *member, const char *sentence)
{
    const cJSON *entry;
    struct buffer names;
    int64_t count = 0;
    buffer_init(&names, OUT_BYTES_MAX);
    FOR_EACH_IN(entry, plan, "entries") {
        const cJSON *job = json_get(entry, "job");
        if (first_ordered(entry) != NULL && json_has_true(job, member) &&
            (count++ < LEFT_SHOWN_MAX || arguments_has(&invocation->arguments, "wide")))
            buffer_appendf(&names, "%s%s", names.size > 0 ? ", " : "", json_get_text(job, "name"));
    }
    if (count > LEFT_SHOWN_MAX && !arguments_has(&invocation->arguments, "wide"))
        buffer_appendf(&names, " and %" PRId64 " more", count - LEFT_SHOWN_MAX);
    if (names.size > 0)
        cron_say(invocation, CELL_PLAIN, "%s: %s", names.data, sentence);
    buffer_deinit(&names);
    return count;
}

static void say_effects(struct invocation *invocation, const cJSON *plan, const struct tally *tally)
{
    const int64_t once = say_jobs_with(invocation, plan, "once",
                                       "the job runs once, on any of these hosts, and needs the cluster. "
                                       "It begins when all of them have marked the line.");
    cron_say(invocation, CELL_PLAIN, "Each line becomes a comment%s. chronosctl cron release undoes it.",
             once == tally->jobs ? ""
             : once > 0          ? ", and the hosts run the other jobs, also without the cluster"
                                 : ", and its host runs the job, also without the cluster");
    cron_say(invocation, CELL_PLAIN, "systemctl stop cron will not stop these lines; chronosctl job disable does.");
    (void)say_jobs_with(
        invocation, plan, "hides_errors",
        "exit code 1 is a failure also if the line's test, flock -n or grep causes it, because the line "
        "redirects its errors. To tell them apart, write flock -n -E 0 or if TEST; then COMMAND; fi.");
    (void)say_jobs_with(invocation, plan, "guarded",
                        "exit code 1 without output is no failure, because the line begins with a test or flock -n, "
                        "or ends with grep.");
    (void)say_jobs_with(
        invocation, plan, "observe_guards",
        "exit code 1 without output is no failure if the line's test, flock -n or grep without -q causes it.");
    cron_say(invocation, CELL_PLAIN,
             "All who may read jobs will see these commands, with any password that is not masked.");
    cron_say_hosts_with(invocation, json_get(plan, "entries"), "cron_stopped");
}

/* What will change comes last, next to the question. */
static void show_preview(struct invocation *invocation, const cJSON *plan, const struct tally *tally)
{
    show_all_left(invocation, plan);
    if (tally->lines > 0)
        show_ordered(invocation, plan, tally);
    if (tally->adopted > 0)
        cron_say(invocation, CELL_PLAIN, "%" PRId64 " %s adopted already.", tally->adopted,
                 cron_plural(tally->adopted, "line is", "lines are"));
    cron_say_edits(invocation, json_get(plan, "entries"));
    if (tally->adopting > 0)
        cron_say(invocation, CELL_PLAIN, "%" PRId64 " %s from an earlier order.", tally->adopting,
                 cron_plural(tally->adopting, "line waits for its host", "lines wait for their hosts"));
    if (json_has_true(plan, "more"))
        cron_say(invocation, CELL_BUSY, "There are more entries than one call takes; repeat the command afterwards.");
    if (tally->lines > 0)
        say_effects(invocation, plan, tally);
    else if (tally->adopted + tally->adopting == 0)
        cron_say(invocation, CELL_PLAIN, "There is nothing to adopt.");
}

/* --- the order --- */

/* Adds the entry's hosts to `jobs`. False: the cluster has refused its job. */
static bool await_entry(cJSON *jobs, const cJSON *entry, const cJSON *afterwards)
{
    const cJSON *job = json_get(afterwards, "job");
    char id[CRON_SHORT_ID_SIZE];
    if (json_get_string(job, "id") != NULL || first_ordered(entry) == NULL) {
        cron_await(jobs, job, entry, is_awaited);
        return true;
    }
    complain(cron_short_id(json_get_text(entry, "id"), id), "not adopted: %s",
             json_get_string(job, "error") != NULL ? json_get_string(job, "error") : "the entry has gone meanwhile");
    return false;
}

/* The preview has the hosts, and the plan after the order has the ids of the jobs. */
static int await_plan(struct invocation *invocation, const cJSON *preview, cJSON *plan)
{
    cJSON *jobs = cJSON_CreateArray();
    const cJSON *entry;
    struct map afterwards;
    bool has_all_jobs = true;
    map_init(&afterwards);
    int code = jobs != NULL ? cron_map_by_id(plan, "entries", &afterwards) : complain_no_memory();
    FOR_EACH_IN(entry, preview, "entries")
        if (code == EXIT_CODE_OK && !await_entry(jobs, entry, cron_with_id_of(&afterwards, entry)))
            has_all_jobs = false;
    if (code == EXIT_CODE_OK && (jobs->child != NULL || invocation->format != FORMAT_TABLE))
        code = cron_wait(invocation, jobs, true, plan);
    map_deinit(&afterwards);
    cJSON_Delete(jobs);
    return code == EXIT_CODE_OK && !has_all_jobs ? EXIT_CODE_REFUSED : code;
}

static int order(struct invocation *invocation, cJSON *body, const cJSON *preview, const struct tally *tally)
{
    char question[80];
    cJSON *plan = NULL;
    (void)snprintf(question, sizeof question, "Adopt %" PRId64 " %s?", tally->lines,
                   cron_plural(tally->lines, "line", "lines")); /* fits */
    int code = cron_confirm(invocation, question);
    if (code == EXIT_CODE_OK && cJSON_AddStringToObject(body, "digest", json_get_text(preview, "digest")) == NULL)
        code = complain_no_memory();
    if (code == EXIT_CODE_OK)
        code = cron_post(invocation, "/api/v1/cron/adopt", body, &plan);
    if (code == EXIT_CODE_OK)
        code = await_plan(invocation, preview, plan);
    cJSON_Delete(plan);
    return code;
}

/* An entry that the user has named, and that no host takes. */
static bool has_refused_entry(struct invocation *invocation, const cJSON *plan)
{
    const cJSON *entry, *group;
    bool has_one = false;
    if (invocation->arguments.operand_count == 0)
        return false;
    FOR_EACH_IN(entry, plan, "entries") {
        char id[CRON_SHORT_ID_SIZE];
        bool is_taken = false;
        FOR_EACH_IN(group, entry, "groups")
            is_taken = is_taken || !is_left(group);
        if (!is_taken)
            complain(NULL, json_get_int(entry, "count", 0) > 0 ? "no host can adopt %s" : "none of these hosts has %s",
                     cron_short_id(json_get_text(entry, "id"), id));
        has_one = has_one || !is_taken;
    }
    return has_one;
}

static int follow_preview(struct invocation *invocation, cJSON *body, cJSON *preview)
{
    const struct tally tally = tally_of(preview);
    const bool is_dry = arguments_switch(&invocation->arguments, "dry-run", false);
    const bool is_data = invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML;
    int code = EXIT_CODE_OK;
    if (invocation->format == FORMAT_TABLE)
        show_preview(invocation, preview, &tally);
    if (!is_dry && tally.lines > 0)
        code = order(invocation, body, preview, &tally);
    else if (!is_dry && tally.adopting > 0)
        code = await_plan(invocation, preview, preview);
    else if (is_data)
        code = invocation_show(invocation, preview);
    if (code == EXIT_CODE_OK)
        code = invocation_print(invocation);
    return code == EXIT_CODE_OK && has_refused_entry(invocation, preview) ? EXIT_CODE_REFUSED : code;
}

static int run_cron_adopt(struct invocation *invocation)
{
    static const char *const filters[] = {"user", "search"}, *const switches[] = {"force", "once"};
    cJSON *body = NULL, *preview = NULL;
    if (arguments_switch(&invocation->arguments, "once", false) && invocation->arguments.operand_count == 0)
        return complain_usage("--once needs an ENTRY, because most lines must run on each host");
    int code = cron_body(invocation, "entries", &body);
    for (size_t i = 0; i < sizeof filters / sizeof *filters && code == EXIT_CODE_OK; i++) {
        const char *text = arguments_text(&invocation->arguments, filters[i]);
        if (text != NULL && cJSON_AddStringToObject(body, filters[i], text) == NULL)
            code = complain_no_memory();
    }
    for (size_t i = 0; i < sizeof switches / sizeof *switches && code == EXIT_CODE_OK; i++)
        if (arguments_switch(&invocation->arguments, switches[i], false) &&
            cJSON_AddTrueToObject(body, switches[i]) == NULL)
            code = complain_no_memory();
    if (code == EXIT_CODE_OK)
        code = cron_post(invocation, "/api/v1/cron/adopt?dry_run=true", body, &preview);
    if (code == EXIT_CODE_OK)
        code = follow_preview(invocation, body, preview);
    cJSON_Delete(preview);
    cJSON_Delete(body);
    return code;
}

static const struct flag cron_adopt_flags[] = {
    {"all", 0, FLAG_SWITCH, NULL, "all entries that the other flags select"},
    CRON_FILTER_FLAGS,
    {"once", 0, FLAG_SWITCH, NULL, "run each ENTRY on only one of its hosts at each due time; this needs the cluster"},
    {"force", 0, FLAG_SWITCH, NULL, "also adopt on hosts whose cron is not running"},
    CRON_CHANGE_FLAGS,
    END_OF_FLAGS,
};

const struct command command_cron_adopt = {
    .group = "cron",
    .name = "adopt",
    .operands = "[ENTRY...]",
    .operands_max = ARGUMENTS_MAX,
    .flags = cron_adopt_flags,
    .run = run_cron_adopt,
    .summary = "Turn crontab lines into jobs that their hosts run, even without the cluster",
    .examples = "chronosctl cron adopt --all --dry-run\n"
                "chronosctl cron adopt 3f09c2a1 --hosts web-01\n"
                "chronosctl cron adopt 3f09c2a1 --once\n",
    .details =
        "It prints a preview, asks for confirmation, and waits for the hosts. Equal lines become one job. The\n"
        "exit code is 1 if a host has not adopted its line, or if no host can adopt an ENTRY. You can repeat the\n"
        "command.\n",
};
