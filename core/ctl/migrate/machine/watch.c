/* The check of imported crontabs. chronos-crontabs.timer runs it as root, because the node cannot read crontabs. It
 * makes the edits of each crontab one problem, and changes no crontab or job.
 *
 * Its state is a JSON object with a baseline (edits.h) for each path. A baseline also has these fields:
 *
 *   label       the name of the crontab in its problem
 *   has_notice  the import has written its two comments into this crontab
 *   reported    the ids of the edits that the open problem covers
 *   job         the key of the job whose notifiers report that problem, or ""
 *   dismissed   the ids of those that somebody has dismissed. They are kept here, so that a further edit opens the
 *               problem again, and does not name them
 *
 * While no crontab has an edit, the check makes no request. The caller holds the lock of the import. */
#include <glob.h>
#include <stdio.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/migrate/machine/machine.h"
#include "ctl/terminal/card.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

/* The units and packaging/systemd/before-removal name these, too. */
#define STATE_DIRECTORY "/var/lib/chronos-import"
#define STATE_FILE STATE_DIRECTORY "/crontabs.json"
#define CLIENT_FILE STATE_DIRECTORY "/chronosctl.env"
#define TIMER "chronos-crontabs.timer"

enum { STATE_BYTES_MAX = 64 << 20, LABEL_MAX = 160, CAUSE_MAX = RUN_ERROR_MAX };

/* --- the state --- */

static int fail(const struct error *err)
{
    complain("the check of the crontabs", "%s", err->message);
    return EXIT_CODE_REFUSED;
}

/* Without a file, the state is empty. */
static int load_state(cJSON **ret)
{
    struct error err;
    auto_buffer struct buffer text = {.limit = STATE_BYTES_MAX};
    const enum status status = file_read(STATE_FILE, &text, &err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return fail(&err);

    *ret = status == STATUS_OK ? cJSON_ParseWithLength(text.data, text.size) : cJSON_CreateObject();
    if (cJSON_IsObject(*ret))
        return EXIT_CODE_OK;

    complain(NULL, STATE_FILE " is damaged; delete it, and run: sudo chronos-setup import-cron");
    return EXIT_CODE_REFUSED;
}

static int write_file(const char *path, const char *text)
{
    struct error err;
    if (directory_make(STATE_DIRECTORY, 0700, &err) != STATUS_OK)
        return fail(&err);
    if (file_write_atomic(path, text, strlen(text), 0600, &err) != STATUS_OK)
        return fail(&err);
    return EXIT_CODE_OK;
}

/* The name of a file need not be UTF-8, and cJSON keeps such bytes. */
static int save_state(const cJSON *state)
{
    auto_free char *text = cJSON_PrintUnformatted(state);
    return text != NULL ? write_file(STATE_FILE, text) : complain_no_memory();
}

/* The unit must reach the node as this call does. A token in a variable is not stored. */
static int save_client_variables(void)
{
    static const char *const names[] = {"CHRONOSCTL_SERVER", "CHRONOSCTL_CA_FILE", "CHRONOSCTL_CERT_FILE"};
    auto_buffer struct buffer text = {.limit = STATE_BYTES_MAX};
    buffer_append_string(&text, "# Made by chronos-setup import-cron, for chronos-crontabs.service.\n");
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const char *value = getenv(names[i]);
        if (value != NULL && strpbrk(value, "'\n") == NULL)
            buffer_appendf(&text, "%s='%s'\n", names[i], value);
    }
    return text.failed == STATUS_OK ? write_file(CLIENT_FILE, text.data) : complain_no_memory();
}

static bool has_systemd(void)
{
    return access("/run/systemd/system", F_OK) == 0;
}

static int switch_timer(const char *verb)
{
    if (!has_systemd())
        return EXIT_CODE_OK;

    const char *const words[] = {"systemctl", verb, TIMER, NULL};
    auto_child struct child systemctl = child_run("/usr/bin/env", words, NULL, NULL);
    return child_report(&systemctl) == EXIT_CODE_OK ? EXIT_CODE_OK : EXIT_CODE_REFUSED;
}

/* --- baselines --- */

static cJSON *add_baseline(cJSON *state, const char *path, const char *name)
{
    char label[LABEL_MAX + 1];
    (void)snprintf(label, sizeof label, "%.*s", LABEL_MAX, name);
    for (char *at = label; *at != '\0'; at++)
        if ((unsigned char)*at < ' ' || (unsigned char)*at > '~')
            *at = '?';

    cJSON *baseline = cJSON_AddObjectToObject(state, path);
    return cJSON_AddStringToObject(baseline, "label", label) != NULL ? baseline : NULL;
}

/* False: out of memory. */
static bool record_crontab(const struct machine *machine, struct machine_crontab *crontab, bool with_new_jobs,
                           cJSON *state)
{
    const size_t count = crontab->lines.count;
    auto_free struct moved_line *chosen = calloc(count + 1, sizeof *chosen);
    if (chosen == NULL)
        return false;

    cJSON *baseline = json_get(state, crontab->path);
    if (!baseline_restore_keys(baseline, &crontab->lines))
        return false;

    bool has_job = false, has_new_job = false;
    for (size_t i = 0; i < count; i++) {
        const bool is_new = with_new_jobs && crontab->plans[i].new_job != NULL;
        if (is_new)
            baseline_delete_line(baseline, crontab->lines.all[i].key); /* of a job that was deleted */

        chosen[i] = crontab->lines.all[i];
        chosen[i].wants_marker = is_new || machine_job_of(machine, &chosen[i]) != NULL;
        has_job |= chosen[i].wants_marker;
        has_new_job |= is_new;
    }
    if (!has_job)
        return true;

    if (baseline == NULL)
        baseline = add_baseline(state, crontab->path, crontab->label);
    if (has_new_job && json_get(baseline, "has_notice") == NULL)
        (void)cJSON_AddTrueToObject(baseline, "has_notice"); /* the next call fails without memory, too */
    crontab->lines.wants_notice |= json_has_true(baseline, "has_notice");
    return baseline_add_lines(baseline, &(struct moved_lines){.all = chosen, .count = count});
}

/* --- edits --- */

/* Replaces a list of ids in the baseline by those of the edits. False: out of memory. */
static bool store_ids(cJSON *baseline, const char *field, const cJSON *edits)
{
    cJSON_DeleteItemFromObjectCaseSensitive(baseline, field);
    if (cJSON_GetArraySize(edits) == 0)
        return true;

    cJSON *ids = cJSON_AddObjectToObject(baseline, field);
    const cJSON *edit;
    cJSON_ArrayForEach(edit, edits) {
        const char *id = json_get_text(edit, "id"); /* The edits of one variable share it. */
        if (json_get(ids, id) == NULL && cJSON_AddTrueToObject(ids, id) == NULL)
            return false;
    }
    return true;
}

/* Moves the edits whose ids are in this list of the baseline to `dismissed`. */
static void move_listed(const cJSON *baseline, const char *field, cJSON *edits, cJSON *dismissed)
{
    for (cJSON *edit = edits->child, *next = NULL; edit != NULL; edit = next) {
        next = edit->next;
        if (json_get(json_get(baseline, field), json_get_text(edit, "id")) != NULL)
            (void)cJSON_AddItemToArray(dismissed, cJSON_DetachItemViaPointer(edits, edit)); /* neither is NULL */
    }
}

struct findings {
    cJSON *open, *dismissed; /* edits */
};

static void findings_deinit(struct findings *findings)
{
    cJSON_Delete(findings->open);
    cJSON_Delete(findings->dismissed);
}

static int find_edits(const cJSON *baseline, struct findings *ret)
{
    struct error err;
    __attribute__((cleanup(cron_file_deinit))) struct cron_file file = {.is_linked = false};
    const enum status status = crontab_read_file(baseline->string, &file, &err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return fail(&err);

    struct moved_lines lines;
    if (moved_lines_read(buffer_bytes(&file.text), &lines))
        ret->open = baseline_find_edits(baseline, &lines);
    free(lines.all);
    ret->dismissed = cJSON_CreateArray();
    if (ret->open == NULL || ret->dismissed == NULL)
        return complain_no_memory();

    move_listed(baseline, "dismissed", ret->open, ret->dismissed);
    return EXIT_CODE_OK;
}

static bool has_kind(const cJSON *edits, enum edit_kind kind)
{
    const cJSON *edit;
    cJSON_ArrayForEach(edit, edits)
        if (json_get_int(edit, "kind", -1) == kind)
            return true;
    return false;
}

/* --- lines that have moved to another file --- */

/* A file that is new inherits what is known about the old one. False: out of memory. */
static bool move_line(cJSON *state, cJSON *from, const char *path, const char *key)
{
    static const char *const inherited[] = {"has_notice", "of_cron", "dismissed"};
    cJSON *to = json_get(state, path);
    if (to == NULL) {
        to = add_baseline(state, path, path);
        if (cJSON_AddObjectToObject(to, "lines") == NULL)
            return false;
        for (size_t i = 0; i < sizeof inherited / sizeof *inherited; i++) /* each may be absent */
            (void)cJSON_AddItemToObject(to, inherited[i], cJSON_Duplicate(json_get(from, inherited[i]), true));
    }

    cJSON *line = cJSON_DetachItemFromObjectCaseSensitive(json_get(from, "lines"), key);
    baseline_delete_line(to, key);
    return cJSON_AddItemToObject(json_get(to, "lines"), key, line);
}

static bool is_deleted(const cJSON *edits, const char *key)
{
    const cJSON *edit;
    cJSON_ArrayForEach(edit, edits)
        if (json_get_int(edit, "kind", -1) == EDIT_LINE_DELETED && json_has_string(edit, "key", key))
            return true;
    return false;
}

/* A marker in a file that cron ignores, such as "shop.disabled", does not count. False: out of memory. */
static bool follow_to_file(cJSON *state, cJSON *from, const cJSON *edits, const char *path)
{
    struct error ignored; /* the line then counts as deleted */
    __attribute__((cleanup(cron_file_deinit))) struct cron_file file = {.is_linked = false};
    if (crontab_read_file(path, &file, &ignored) != STATUS_OK)
        return true;

    struct moved_lines lines;
    bool is_whole = moved_lines_read(buffer_bytes(&file.text), &lines);
    for (size_t i = 0; i < lines.count && is_whole; i++) {
        const char *key = lines.all[i].key;
        if (!is_deleted(edits, key) || json_get(json_get(from, "lines"), key) == NULL)
            continue;

        struct cron_system cron;
        uint32_t number = 0;
        cron_system_read("", &cron);
        if (cron_obstacle_is_ignored(cron_file_obstacle(&cron, path, &file, &number)))
            break;
        is_whole = move_line(state, from, path, key);
    }
    free(lines.all);
    return is_whole;
}

/* Looks for deleted lines in /etc/cron.d. Any user could copy a marker into a crontab of the spool. */
static int follow_moved_lines(cJSON *state)
{
    __attribute__((cleanup(globfree))) glob_t found = {.gl_pathc = 0};
    if (glob("/etc/cron.d/*", 0, NULL, &found) == GLOB_NOSPACE)
        return complain_no_memory();

    int worst = EXIT_CODE_OK;
    for (cJSON *baseline = state->child; baseline != NULL; baseline = baseline->next) {
        __attribute__((cleanup(findings_deinit))) struct findings findings = {NULL, NULL};
        const int code = find_edits(baseline, &findings);
        if (code != EXIT_CODE_OK)
            worst = code;

        for (size_t i = 0; i < found.gl_pathc && has_kind(findings.open, EDIT_LINE_DELETED); i++)
            if (!follow_to_file(state, baseline, findings.open, found.gl_pathv[i]))
                return complain_no_memory();
    }
    return worst;
}

/* --- the begin --- */

int watch_begin(struct machine *machine, bool with_new_jobs)
{
    auto_json cJSON *state = NULL;
    int code = load_state(&state);
    if (code == EXIT_CODE_OK)
        code = follow_moved_lines(state);
    if (code != EXIT_CODE_OK)
        return code;

    for (size_t i = 0; i < machine->crontab_count; i++) {
        struct machine_crontab *crontab = &machine->crontabs[i];
        if (crontab->obstacle != CRON_OBSTACLE_FILE_NAME && !record_crontab(machine, crontab, with_new_jobs, state))
            return complain_no_memory();
    }
    if (cJSON_GetArraySize(state) == 0)
        return EXIT_CODE_OK;

    code = save_client_variables();
    if (code == EXIT_CODE_OK)
        code = save_state(state);
    if (code != EXIT_CODE_OK)
        return code;

    /* A machine without systemd, or with units of its own, can still move its lines. */
    if (!has_systemd() || switch_timer("start") != EXIT_CODE_OK)
        warn_user(NULL, TIMER " does not run, so nothing reports later edits of the crontabs; let root run this each "
                              "minute: chronos-setup import-cron --check");
    return EXIT_CODE_OK;
}

/* --- the jobs of edits --- */

static const cJSON *job_of_key(const struct machine *machine, const char *key)
{
    return map_get(&machine->jobs_by_key, key, strlen(key));
}

/* Adds the name of its job to each edit. An edit does no harm if that job is deleted or disabled, so it is dropped. */
static int add_jobs(const struct machine *machine, cJSON *baseline, cJSON *edits)
{
    for (cJSON *edit = edits->child, *next = NULL; edit != NULL; edit = next) {
        next = edit->next;
        const char *key = json_get_text(edit, "key");
        const cJSON *job = job_of_key(machine, key);
        if (job == NULL)
            baseline_delete_line(baseline, key);

        if (!json_has_true(job, "enabled"))
            cJSON_Delete(cJSON_DetachItemViaPointer(edits, edit));
        else if (cJSON_AddStringToObject(edit, "job", json_get_text(job, "name")) == NULL)
            return complain_no_memory();
    }
    return EXIT_CODE_OK;
}

/* Other sections of the screen name the lines that are back or gone. */
static int add_to_screen(const struct machine *machine, cJSON *baseline, cJSON *groups)
{
    __attribute__((cleanup(findings_deinit))) struct findings findings = {NULL, NULL};
    int code = find_edits(baseline, &findings);
    if (code == EXIT_CODE_OK)
        code = add_jobs(machine, baseline, findings.open);

    for (enum edit_kind kind = EDIT_MARKED_LINE; kind < EDIT_KIND_COUNT && code == EXIT_CODE_OK; kind++) {
        char command[EDIT_COMMAND_SIZE];
        auto_buffer struct buffer text = {.limit = OUT_BYTES_MAX};
        edits_describe(machine, findings.open, kind, &text);
        edits_advise(findings.open, kind, command);
        if (text.size > 0)
            group_add(groups, json_get_text(baseline, "label"), "%s: `%s`", text.data, command);
    }
    return code;
}

int watch_show_edits(const struct machine *machine)
{
    auto_json cJSON *state = NULL;
    auto_json cJSON *groups = cJSON_CreateObject();
    int code = load_state(&state);
    for (cJSON *baseline = cJSON_GetArrayItem(state, 0); baseline != NULL && code == EXIT_CODE_OK;
         baseline = baseline->next)
        code = add_to_screen(machine, baseline, groups);

    say_groups(machine->invocation, "Edited since the import:", groups);
    return code;
}

/* --- problems --- */

static bool is_unreported(const cJSON *baseline, const cJSON *edit)
{
    return json_get(json_get(baseline, "reported"), json_get_text(edit, "id")) == NULL;
}

/* Returns the key of a job that has a notifier: that of a further edit, the previous choice, that of any edit, or any
 * job of the crontab. */
static const char *choose_job(const struct machine *machine, const cJSON *notifiers, const cJSON *baseline,
                              const cJSON *edits)
{
    const cJSON *edit, *line;
    const char *affected = NULL, *previous = json_get_text(baseline, "job");
    cJSON_ArrayForEach(edit, edits) {
        const char *key = json_get_text(edit, "key");
        if (!notifiers_select_job(notifiers, job_of_key(machine, key)))
            continue;
        if (is_unreported(baseline, edit))
            return key;
        if (affected == NULL || strcmp(key, previous) == 0)
            affected = key;
    }
    if (affected != NULL)
        return affected;

    cJSON_ArrayForEach(line, json_get(baseline, "lines"))
        if (notifiers_select_job(notifiers, job_of_key(machine, line->string)))
            return line->string;
    return json_get_text(edits->child, "key");
}

static void write_cause(const struct machine *machine, const cJSON *baseline, const cJSON *edits, struct json_writer *w)
{
    static const char more[] = "; and more";
    auto_buffer struct buffer cause = {.limit = OUT_BYTES_MAX};
    char command[EDIT_COMMAND_SIZE] = "";
    for (enum edit_kind kind = 0; kind < EDIT_KIND_COUNT; kind++) {
        auto_buffer struct buffer part = {.limit = OUT_BYTES_MAX};
        edits_describe(machine, edits, kind, &part);
        if (part.size == 0)
            continue;
        if (cause.size > 0 && cause.size + strlen("; ") + part.size + strlen(more) > CAUSE_MAX) {
            buffer_append_string(&cause, more);
            break;
        }

        if (cause.size == 0)
            edits_advise(edits, kind, command);
        buffer_appendf(&cause, "%s%s", cause.size > 0 ? "; " : "", part.data);
    }

    json_member_string(w, "cause", cause.data);
    json_member_string(w, "command", command);
    json_member_string(w, "job", json_get_text(job_of_key(machine, json_get_text(baseline, "job")), "name"));

    bool has_grown = false;
    const cJSON *edit;
    cJSON_ArrayForEach(edit, edits)
        has_grown |= is_unreported(baseline, edit);
    json_member_bool(w, "has_grown", has_grown);
}

/* Opens or changes the problem of the crontab, or ends it if there are no edits. */
static int send_report(const struct machine *machine, const cJSON *baseline, const cJSON *edits, bool *ret_is_dismissed)
{
    auto_buffer struct buffer body = {.limit = OUT_BYTES_MAX};
    auto_buffer struct buffer path = {.limit = PATH_BYTES_MAX};
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "crontab", json_get_text(baseline, "label"));
    if (cJSON_GetArraySize(edits) > 0)
        write_cause(machine, baseline, edits, &w);
    json_object_end(&w);
    api_path(&path, "cluster/nodes", machine->node, "/crontabs");
    if (body.failed != STATUS_OK || path.failed != STATUS_OK)
        return complain_no_memory();

    auto_json cJSON *response = NULL;
    const struct request request = {.method = "POST", .path = path.data, .body = body.data, .repeatable = true};
    const int code = rest_json(machine->invocation, json_get_text(baseline, "label"), &request, &response, NULL);
    *ret_is_dismissed = json_has_true(response, "dismissed");
    return code;
}

struct check {
    struct machine *machine;
    cJSON *state;
    bool has_jobs;    /* those of `machine` are current */
    cJSON *notifiers; /* in its field "notifiers"; read with the jobs */
};

static int read_cluster(struct check *check)
{
    if (check->has_jobs)
        return EXIT_CODE_OK;

    int code = EXIT_CODE_OK;
    if (check->machine->node[0] == '\0')
        code = machine_find_node(check->machine);
    if (code == EXIT_CODE_OK)
        code = machine_read_jobs(check->machine);
    if (code == EXIT_CODE_OK)
        code = rest_list(check->machine->invocation, "/api/v1/notifiers", "notifiers", 0, &check->notifiers);
    check->has_jobs = code == EXIT_CODE_OK;
    return code;
}

static int report_edits(const struct check *check, cJSON *baseline, const cJSON *edits, bool *ret_is_dismissed)
{
    const cJSON *notifiers = json_get(check->notifiers, "notifiers");
    const char *chosen = choose_job(check->machine, notifiers, baseline, edits);
    if (notifiers_find_cluster_mail(notifiers) != NULL && job_mails_only_root(job_of_key(check->machine, chosen)))
        chosen = ""; /* Root gets the problem as one of the cluster. */

    cJSON *key = cJSON_CreateString(chosen);
    cJSON_DeleteItemFromObjectCaseSensitive(baseline, "job");
    if (!cJSON_AddItemToObject(baseline, "job", key))
        return complain_no_memory();
    return send_report(check->machine, baseline, edits, ret_is_dismissed);
}

/* The dismissal becomes durable here before the cluster forgets it. Newer edits then open the problem again. */
static int take_dismissal(const struct check *check, cJSON *baseline, struct findings *findings)
{
    move_listed(baseline, "reported", findings->open, findings->dismissed);
    if (!store_ids(baseline, "dismissed", findings->dismissed))
        return complain_no_memory();

    bool ignored = false;
    int code = save_state(check->state);
    if (code == EXIT_CODE_OK)
        code = send_report(check->machine, baseline, NULL, &ignored);
    if (code == EXIT_CODE_OK)
        code = report_edits(check, baseline, findings->open, &ignored);
    return code;
}

static int check_crontab(struct check *check, cJSON *baseline)
{
    __attribute__((cleanup(findings_deinit))) struct findings findings = {NULL, NULL};
    int code = find_edits(baseline, &findings);
    if (code != EXIT_CODE_OK)
        return code;

    /* While a line is back, the edits of its variables are out of sight. They return with its marker. */
    if (!has_kind(findings.open, EDIT_LINE_IS_BACK) && !store_ids(baseline, "dismissed", findings.dismissed))
        return complain_no_memory();

    const bool has_problem = json_get(baseline, "reported") != NULL;
    if (cJSON_GetArraySize(findings.open) == 0 && !has_problem)
        return EXIT_CODE_OK;

    code = read_cluster(check);
    if (code == EXIT_CODE_OK)
        code = add_jobs(check->machine, baseline, findings.open);
    if (code != EXIT_CODE_OK || (cJSON_GetArraySize(findings.open) == 0 && !has_problem))
        return code;

    bool is_dismissed = false;
    code = report_edits(check, baseline, findings.open, &is_dismissed);
    if (code == EXIT_CODE_OK && is_dismissed)
        code = take_dismissal(check, baseline, &findings);
    if (code != EXIT_CODE_OK)
        return code;
    return store_ids(baseline, "reported", findings.open) ? EXIT_CODE_OK : complain_no_memory();
}

static int check_crontabs(struct machine *machine, bool only_reported)
{
    auto_json cJSON *state = NULL;
    int worst = load_state(&state);
    if (worst != EXIT_CODE_OK)
        return worst;

    /* One crontab that cannot be read must not hide the edits of the others. */
    auto_json cJSON *before = cJSON_Duplicate(state, true);
    struct check check = {.machine = machine, .state = state};
    worst = follow_moved_lines(state);
    for (cJSON *baseline = state->child; baseline != NULL && worst != EXIT_CODE_UNREACHABLE;
         baseline = baseline->next) {
        if (only_reported && json_get(baseline, "reported") == NULL)
            continue;

        const int code = check_crontab(&check, baseline);
        if (code != EXIT_CODE_OK)
            worst = code;
    }

    cJSON_Delete(check.notifiers);
    const int code = cJSON_Compare(before, state, true) ? EXIT_CODE_OK : save_state(state);
    return worst != EXIT_CODE_OK ? worst : code;
}

int watch_check(struct machine *machine)
{
    return check_crontabs(machine, false);
}

int watch_check_reported(struct machine *machine)
{
    return check_crontabs(machine, true);
}

int watch_end(struct machine *machine)
{
    if (access(STATE_DIRECTORY, F_OK) != 0)
        return EXIT_CODE_OK;

    auto_json cJSON *state = NULL;
    (void)load_state(&state);   /* a damaged file is deleted, too */
    (void)switch_timer("stop"); /* without its state, the unit does not start again */
    int code = EXIT_CODE_OK;

    const cJSON *baseline;
    cJSON_ArrayForEach(baseline, state) {
        bool ignored = false;
        if (json_get(baseline, "reported") == NULL)
            continue;
        if (code == EXIT_CODE_OK && machine->node[0] == '\0')
            code = machine_find_node(machine);
        if (code == EXIT_CODE_OK)
            code = send_report(machine, baseline, NULL, &ignored);
    }
    if (code != EXIT_CODE_OK)
        return code;

    struct error err;
    return directory_remove(STATE_DIRECTORY, &err) == STATUS_OK ? EXIT_CODE_OK : fail(&err);
}
