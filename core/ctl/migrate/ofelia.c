/* The command `migrate ofelia`. It converts an ini file, or the labels on a running engine, with the translation that
 * `chronos --jobs docker:` uses.
 *
 * A job that Chronos cannot run or that a node would refuse is left out, so a node accepts the file. A job whose work
 * could differ is disabled. Both get a warning. */
#include <ctype.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ctl/commands/commands.h"
#include "ctl/migrate/jobs.h"
#include "ctl/migrate/text.h"
#include "ctl/validate/documents.h"
#include "ctl/validate/executors.h"
#include "exec/isolation/plugin_process.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/fd.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/jobs_file/labels.h"
#include "model/ofelia/ini.h"
#include "model/ofelia/job.h"
#include "model/ofelia/schedule.h"

#define VARIABLE_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

enum { TIMES_SHOWN = 3, DATE_SIZE = sizeof "2027-01-01" - 1, LOCAL_TIME_SIZE = sizeof "2027-01-01T09:00:00" - 1 };

struct conversion {
    struct migration migration;
    struct plugin_registry *registry;
    struct findings *findings;
    cJSON *other_readings; /* the name of a job: its schedule as ofelia 0.3 reads five fields */
    const char *zone;      /* NULL: not given */
    int64_t now_ms;
};

/* --- jobs --- */

static const cJSON *find_refusal(const struct findings *findings)
{
    for (uint32_t i = 0; i < findings->count; i++) {
        const cJSON *finding = findings->items[i].json;
        if (json_has_string(finding, "level", "error") || json_has_string(finding, "code", "secret_is_masked"))
            return finding;
    }
    return NULL;
}

/* Applies the checks of `chronosctl validate` to a job without a name. */
static enum status check_job(const struct conversion *c, const cJSON *job, struct error *err)
{
    auto_buffer struct buffer members = {.limit = MIGRATE_FILE_MAX};
    auto_buffer struct buffer text = {.limit = MIGRATE_FILE_MAX};
    json_print(&members, job);
    if (members.failed == STATUS_OK)
        buffer_appendf(&text, "{\"name\":\"job\",%s", members.data + strlen("{"));
    if (text.size == 0 || text.failed)
        return error_no_memory(err);

    __attribute__((cleanup(manifest_deinit))) struct manifest manifest = {.plain = KIND_JOB};
    TRY(manifest_parse(&manifest,
                       &(struct file_text){text.data, text.size, "job.json", YAML_JOBS_IN_REQUEST, NULL, NULL}, err));
    enum status status = documents_check(&manifest, c->registry, NULL, NULL, c->now_ms, c->findings, err);

    const cJSON *refusal = find_refusal(c->findings);
    if (status == STATUS_OK && refusal != NULL) {
        const char *field = strrchr(json_get_text(refusal, "field"), '/');
        status = error_set(err, STATUS_INVALID, "%s: %s", field != NULL ? field + 1 : "the job",
                           json_get_text(refusal, "message"));
    }
    findings_deinit(c->findings);
    memset(c->findings, 0, sizeof *c->findings);
    return status;
}

static void keep_other_reading(const struct conversion *c, const struct migrated_job *job, const char *schedule)
{
    if (schedule[0] != '\0') /* Without memory, the table lacks this reading. */
        (void)cJSON_AddStringToObject(c->other_readings, json_get_text(job->json, "name"), schedule);
}

/* --- an ini file --- */

static unsigned line_of(const cJSON *section)
{
    return (unsigned)json_get_int(section, "line", 0);
}

static void advise_notifiers(struct migration *migration, const cJSON *section)
{
    for (enum ofelia_channel channel = 0; channel < OFELIA_CHANNELS; channel++) {
        auto_buffer struct buffer advice = {.limit = MIGRATE_FILE_MAX};
        if (ofelia_advise_notifier(json_get(section, "keys"), channel, &advice) && !advice.failed)
            migration_warn(migration, NULL, line_of(section), "%s", advice.data);
    }
}

static void report_global_keys(struct migration *migration, const cJSON *section)
{
    const cJSON *key;
    cJSON_ArrayForEach(key, json_get(section, "keys")) {
        const bool is_handled = ofelia_is_report_key(key->string) || strcmp(key->string, "default-user") == 0;
        if (!is_handled || strcmp(key->string, "save-folder") == 0)
            migration_warn(migration, NULL, line_of(section), "%s has no effect in Chronos", key->string);
    }
}

/* Returns the name in the first ${NAME} or ${NAME:-DEFAULT} of a text, and its size; or NULL. */
static const char *find_variable(const char *text, int *ret_size)
{
    for (const char *at = strstr(text, "${"); at != NULL; at = strstr(at, "${")) {
        at += strlen("${");
        const size_t size = isdigit((unsigned char)at[0]) ? 0 : strspn(at, VARIABLE_CHARACTERS);
        if (size > 0 && (at[size] == '}' || strncmp(at + size, ":-", strlen(":-")) == 0)) {
            *ret_size = size < JOB_NAME_MAX ? (int)size : JOB_NAME_MAX;
            return at;
        }
    }
    return NULL;
}

/* Only the owner knows which program has read the file. Appends a line for each key with a variable. */
static void note_variables(const cJSON *keys, struct buffer *doubts)
{
    const cJSON *key, *value;
    cJSON_ArrayForEach(key, keys) {
        const char *name = NULL;
        int size = 0;
        for (value = key->child; value != NULL && name == NULL; value = value->next)
            name = find_variable(value->valuestring, &size);

        if (name != NULL && !ofelia_is_report_key(key->string))
            buffer_appendf(doubts,
                           "\n%s: ${%.*s} is plain text in ofelia 0.3 and here, but the fork fills it in from its "
                           "environment; for that, write ${env:%.*s}",
                           key->string, size, name, size, name);
    }
}

static void leave_out(struct migration *migration, const cJSON *section, const struct buffer *doubts,
                      const struct error *cause)
{
    const cJSON *note;
    cJSON_ArrayForEach(note, json_get(section, "notes"))
        migration_warn(migration, NULL, line_of(section), "%s", note->valuestring);
    migration_warn_lines(migration, NULL, line_of(section), doubts);
    migration_warn(migration, NULL, line_of(section), "left out: %s \"%s\": %s", json_get_text(section, "type"),
                   json_get_text(section, "name"), cause->message);
    migration->left_out++;
}

static void note_readings(const struct conversion *c, const struct migrated_job *job, const cJSON *keys,
                          struct buffer *remarks)
{
    struct ofelia_schedule schedule;
    struct error ignored; /* The job has passed the same conversion. */
    if (ofelia_convert_schedule(ofelia_value(keys, "schedule"), &schedule, &ignored) != STATUS_OK)
        return;
    if (schedule.other_reading[0] == '\0')
        return;

    buffer_append_string(remarks, "\nfive fields are ambiguous: the job ");
    ofelia_describe_readings(&schedule, remarks);
    keep_other_reading(c, job, schedule.other_reading);
}

static void convert_section(struct conversion *c, const cJSON *section, const char *default_user)
{
    auto_buffer struct buffer remarks = {.limit = MIGRATE_FILE_MAX};
    auto_buffer struct buffer doubts = {.limit = MIGRATE_FILE_MAX};
    const cJSON *note;
    cJSON_ArrayForEach(note, json_get(section, "notes"))
        buffer_appendf(&remarks, "\n%s", note->valuestring);

    const struct ofelia_job from = {.type = json_get_text(section, "type"),
                                    .keys = json_get(section, "keys"),
                                    .zone = c->zone != NULL ? c->zone : "UTC",
                                    .notes = &remarks,
                                    .ignored = &doubts,
                                    .default_user = default_user};
    note_variables(from.keys, &doubts);
    cJSON *json = NULL;
    struct error err;
    enum status status = ofelia_translate(&from, &json, &err);
    if (status == STATUS_OK)
        status = check_job(c, json, &err);
    if (status != STATUS_OK) {
        cJSON_Delete(json);
        leave_out(&c->migration, section, &doubts, &err);
        return;
    }

    const char *name = json_get_text(section, "name");
    const bool has_letter = strpbrk(name, VARIABLE_CHARACTERS) != NULL;
    struct migrated_job *job =
        migration_add(&c->migration, json, has_letter ? name : from.type, has_letter ? from.type : name);
    if (job == NULL)
        return;

    if (strcmp(json_get_text(json, "name"), name) != 0)
        buffer_appendf(&remarks, "\nits name in ofelia is %.*s", (int)strcspn(name, "\n"), name);
    note_readings(c, job, from.keys, &remarks);
    for (char *rest = doubts.size > 0 ? doubts.data + 1 : NULL; rest != NULL;)
        buffer_appendf(&remarks, MIGRATE_DISABLED "%s", strsep(&rest, "\n"));
    migration_warn_lines(&c->migration, job, line_of(section), &remarks);
    migration_fit(&c->migration, job, line_of(section));
}

static void convert_sections(struct conversion *c, const cJSON *sections)
{
    const char *default_user = NULL;
    const cJSON *one;
    cJSON_ArrayForEach(one, sections)
        if (json_has_string(one, "type", "global"))
            default_user = ofelia_value(json_get(one, "keys"), "default-user");

    for (one = sections->child; one != NULL && c->migration.failed == STATUS_OK; one = one->next) {
        if (json_has_string(one, "type", "global"))
            report_global_keys(&c->migration, one);
        else
            convert_section(c, one, default_user);
        advise_notifiers(&c->migration, one);
    }
}

static enum status convert_file(struct conversion *c, const char *path, struct error *err)
{
    __attribute__((cleanup(migrate_text_deinit))) struct migrate_text text = {.mark = false};
    TRY(migrate_text_read(path, MIGRATE_DOCUMENT, &text, err));
    c->migration.nothing = "the file has no job";
    if (c->zone == NULL)
        migration_note(&c->migration,
                       "the jobs use UTC; if ofelia's container has another time zone, add --timezone ZONE");

    auto_json cJSON *sections = NULL;
    struct error mistake;
    const char *content = text.text.size > 0 ? text.text.data : "";
    if (ofelia_ini_read(content, &sections, &mistake) == STATUS_OK) {
        convert_sections(c, sections);
        return STATUS_OK;
    }

    migration_warn(&c->migration, NULL, 0, "left out: %s", mistake.message);
    if (strstr(content, "services:") != NULL)
        migration_warn(&c->migration, NULL, 0,
                       "a Compose file needs no conversion, because `chronos --jobs docker:` reads its labels");
    c->migration.left_out++;
    return STATUS_OK;
}

/* --- a running engine --- */

/* Runs the program that reads labels for a node. plugins/executor_container/labels/preview.h describes the result. */
static enum status read_preview(const char *filter, const char *zone, cJSON **ret, struct error *err)
{
    const char *address = NULL;
    TRY(jobs_labels_read_docker_host(&address, err));

    auto_buffer struct buffer text = {.limit = LABELS_FILE_BYTES_MAX};
    struct json_writer w = json_writer_on(&text);
    json_object_begin(&w);
    json_member_bool(&w, "preview", true);
    json_member_string(&w, "filter", filter);
    json_member_string(&w, "zone", zone);
    json_member_string(&w, "socket", address);
    json_object_end(&w);
    if (text.failed)
        return error_no_memory(err);

    pid_t pid = 0;
    int socket = -1;
    if (helper_process_start(LABELS_PROGRAM, text.data, STDERR_FILENO, &pid, &socket, err) != STATUS_OK)
        return error_wrap(err, JOBS_LABELS_PREFIX " needs the package chronos-executor-container");
    buffer_clear(&text);
    const enum status status = fd_read_to_end(socket, &text);
    (void)close(socket);
    (void)waitpid(pid, NULL, 0); /* A failure shows as an incomplete result. */
    if (status != STATUS_OK || text.size == 0)
        return error_set(err, STATUS_IO, LABELS_PROGRAM " gave no result");

    TRY(json_parse(text.data, text.size, ret, err));
    const char *failure = json_get_string(*ret, "error");
    return failure == NULL ? STATUS_OK : error_set(err, STATUS_IO, "%s", failure);
}

static void convert_labelled(struct conversion *c, const cJSON *given, const cJSON *readings)
{
    const char *name = json_get_text(given, "name");
    cJSON *json = cJSON_Duplicate(given, true);
    cJSON_DeleteItemFromObjectCaseSensitive(json, "name");

    struct error err;
    if (json != NULL && check_job(c, json, &err) != STATUS_OK) {
        cJSON_Delete(json);
        migration_warn(&c->migration, NULL, 0, "left out: %s: %s", name, err.message);
        c->migration.left_out++;
        return;
    }

    struct migrated_job *job = migration_add(&c->migration, json, name, name);
    if (job == NULL)
        return;
    keep_other_reading(c, job, json_get_text(json_get(readings, name), "schedule"));
    migration_fit(&c->migration, job, 0);
}

static enum status convert_engine(struct conversion *c, const char *filter, struct error *err)
{
    auto_json cJSON *preview = NULL;
    TRY(read_preview(filter, c->zone, &preview, err));
    c->migration.nothing = "no enabled container has the labels of a job";

    const cJSON *one;
    cJSON_ArrayForEach(one, json_get(preview, "jobs"))
        convert_labelled(c, one, json_get(preview, "readings"));
    cJSON_ArrayForEach(one, json_get(preview, "notes"))
        migration_warn(&c->migration, NULL, 0, "%s", one->valuestring);
    cJSON_ArrayForEach(one, json_get(preview, "problems")) {
        migration_warn(&c->migration, NULL, 0, "%s: %s", json_get_text(one, "subject"), json_get_text(one, "cause"));
        c->migration.left_out += json_has_true(one, "stops_job");
    }
    cJSON_ArrayForEach(one, json_get(preview, "advice"))
        migration_advise(&c->migration, NULL, "%s", one->valuestring);
    return STATUS_OK;
}

/* --- the table of times --- */

/* Writes the next times of a job as its zone shows them; a missing time stays empty. An interval counts from now. */
static void write_times(struct conversion *c, const cJSON *job, char out[TIMES_SHOWN][TIME_TEXT_SIZE])
{
    struct schedule *schedule = NULL;
    struct error ignored; /* check_job has accepted the schedule. */
    if (migration_schedule(&c->migration, job, &schedule, &ignored) != STATUS_OK)
        return;

    const bool is_interval = strncmp(json_get_text(job, "schedule"), "@every", strlen("@every")) == 0;
    const int64_t origin_ms = is_interval ? c->now_ms : 0;
    int64_t at_ms = c->now_ms - origin_ms;
    for (int i = 0; i < TIMES_SHOWN && schedule_next(schedule, at_ms, &at_ms); i++) {
        time_format_local(origin_ms + at_ms, zone_offset(schedule_zone(schedule), (origin_ms + at_ms) / 1000), out[i]);
        out[i][DATE_SIZE] = ' ';
        out[i][LOCAL_TIME_SIZE] = '\0';
    }
    schedule_free(schedule);
}

static void add_rows(struct conversion *c, const cJSON *job, struct table *table)
{
    const char *name = json_get_text(job, "name"), *other = json_get_string(c->other_readings, name);
    auto_json cJSON *of_ofelia = cJSON_CreateObject();
    (void)cJSON_AddStringToObject(of_ofelia, "schedule", other != NULL ? other : ""); /* Else its column is empty. */
    (void)cJSON_AddStringToObject(of_ofelia, "timezone", json_get_text(job, "timezone"));

    char ours[TIMES_SHOWN][TIME_TEXT_SIZE] = {""}, theirs[TIMES_SHOWN][TIME_TEXT_SIZE] = {""};
    const bool is_disabled = cJSON_IsFalse(json_get(job, "enabled"));
    if (!is_disabled)
        write_times(c, job, ours);
    write_times(c, other != NULL && json_get(of_ofelia, "schedule") != NULL ? of_ofelia : job, theirs);

    for (int i = 0; i < TIMES_SHOWN && (i == 0 || ours[i][0] != '\0' || theirs[i][0] != '\0'); i++) {
        const bool differs = strcmp(ours[i], theirs[i]) != 0;
        const char *verdict = differs ? "differs" : " ";
        table_cell(table, CELL_PLAIN, i == 0 ? name : " ");
        table_cell(table, CELL_PLAIN, i == 0 ? json_get_text(job, "schedule") : " ");
        table_cell(table, CELL_PLAIN, ours[i]);
        table_cell(table, CELL_PLAIN, theirs[i]);
        table_cell(table, differs ? CELL_BAD : CELL_PLAIN, is_disabled ? "disabled" : verdict);
        table_cell(table, CELL_FAINT, i == 0 ? json_get_text(job, "timezone") : " ");
    }
}

/* Unlike the table of the other converters, this one has seconds. */
static int show_times(struct invocation *invocation, struct conversion *c)
{
    static const char *const headers[] = {"JOB", "SCHEDULE", "CHRONOS", "OFELIA", "", "TIMEZONE", NULL};
    complain_lines(&c->migration.notes);
    complain_lines(&c->migration.warnings);

    struct table table;
    table_init(&table, headers);
    for (size_t i = 0; i < c->migration.count; i++)
        add_rows(c, c->migration.jobs[i].json, &table);
    const int code = invocation_table(invocation, &table);
    return code == EXIT_CODE_OK && c->migration.left_out > 0 ? EXIT_CODE_REFUSED : code;
}

/* --- the command --- */

static int convert(struct invocation *invocation, struct conversion *c, const char *source)
{
    if (invocation->format == FORMAT_NAME)
        return complain_usage("migrate writes whole jobs: -o yaml (the default) or -o json");
    if (c->zone != NULL && !migration_has_zone(&c->migration, c->zone))
        return complain_usage("--timezone: \"%s\" is not a known time zone", c->zone);

    struct error err;
    const bool is_engine = strncmp(source, JOBS_LABELS_PREFIX, strlen(JOBS_LABELS_PREFIX)) == 0;
    const enum status status =
        is_engine ? convert_engine(c, source + strlen(JOBS_LABELS_PREFIX), &err) : convert_file(c, source, &err);
    if (status != STATUS_OK) {
        complain(NULL, "%s", err.message);
        return is_engine ? EXIT_CODE_REFUSED : EXIT_CODE_USAGE;
    }

    const bool has_jobs = c->migration.count > 0 && c->migration.failed == STATUS_OK;
    if (has_jobs && arguments_switch(&invocation->arguments, "dry-run", false))
        return show_times(invocation, c);
    return migration_finish(invocation, &c->migration, NULL);
}

static int run_migrate_ofelia(struct invocation *invocation)
{
    const char *source = invocation->arguments.operands[0];
    auto_free struct findings *findings = calloc(1, sizeof *findings);
    auto_json cJSON *other_readings = cJSON_CreateObject();
    if (findings == NULL || other_readings == NULL)
        return complain_no_memory();

    struct conversion c = {.findings = findings,
                           .other_readings = other_readings,
                           .zone = arguments_text(&invocation->arguments, "timezone"),
                           .now_ms = invocation->now_ms};
    const char *label = strcmp(source, "-") == 0 ? "standard input" : source;
    struct error err;
    enum status status = migration_init(&c.migration, strcmp(source, JOBS_LABELS_PREFIX) == 0 ? "docker" : label, &err);
    if (status == STATUS_OK)
        status = bundled_registry_new(&c.registry, &err);

    const int code = status == STATUS_OK ? convert(invocation, &c, source) : complain_error(NULL, &err);
    plugin_registry_free(c.registry);
    migration_deinit(&c.migration);
    return code;
}

static const struct flag migrate_ofelia_flags[] = {
    {"timezone", 0, FLAG_TEXT, "ZONE", "time zone of ofelia's container (default: its TZ with docker:, or else UTC)"},
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "give each job this tag; repeatable"},
    {"dry-run", 0, FLAG_SWITCH, NULL, "write no file; compare each job's next due times with those of ofelia 0.3"},
    END_OF_FLAGS,
};

const struct command command_migrate_ofelia = {
    .group = "migrate",
    .name = "ofelia",
    .operands = "FILE",
    .operands_min = 1,
    .operands_max = 1,
    .flags = migrate_ofelia_flags,
    .run = run_migrate_ofelia,
    .is_local = true,
    .summary = "Make a job file from the ini file or the labels of ofelia",
    .examples = "chronosctl migrate ofelia ofelia.ini > jobs.yaml\n"
                "chronosctl migrate ofelia docker: --dry-run\n",
    .details =
        "Standard error and comments in the file say where the converted jobs behave differently. With docker: as\n"
        "FILE, it reads the labels on this machine's engine, or on that of DOCKER_HOST, and says which scheduler\n"
        "replaces ofelia. Labels need no file, because `chronos --jobs docker:` reads them.\n",
};
