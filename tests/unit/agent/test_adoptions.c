/* Adoption and release on the files of a folder, with a clock that the test sets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/xattr.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../seeds.h"
#include "lib/base/codec.h"
#include "agent/cron/adoptions_internal.h"
#include "agent/cron/handover.h"
#include "agent/cron/ledger.h"
#include "agent/supervisor/as_cron.h"

#define TAB "/etc/cron.d/tab"
#define MOVED "/etc/cron.d/moved"
#define OF_ANN "/var/spool/cron/crontabs/ann"
#define FIRST "\t* * * * * root first --password=tiger-lily\n"
#define SECOND "5 4 * * * root second\n"
#define HEAD "# \xff\nDB_PASSWORD=${env:X}\n"
#define TEXT HEAD FIRST SECOND
#define MARK_1 "#chronos:job_00000000000000000000000001: "
#define MARK_2 "#chronos:job_00000000000000000000000002: "

static const int64_t MINUTE_MS = 4000000020000; /* later than each real file */
static const struct id job_1 = {{[15] = 1}}, job_2 = {{[15] = 2}};

static char root[64];
static struct settings settings;
static struct inventory inventory;
static struct adoptions *adoptions;
static struct error err;
static int64_t now_ms;
static void (*with_draft)(void); /* called once, just before the rename */

static const char *at(const char *path)
{
    static char paths[2][256];
    static unsigned next;
    (void)snprintf(paths[++next % 2], sizeof *paths, "%s%s", root, path);
    return paths[next % 2];
}

static int64_t wall_ms(void *arg)
{
    void (*call)(void) = with_draft;
    (void)arg;
    if (call != NULL && access(at("/etc/cron.d/.chronos-draft"), F_OK) == 0) {
        with_draft = NULL;
        call();
    }
    return now_ms;
}

static void put(const char *path, const char *text)
{
    assert_int_equal(file_write_atomic(at(path), text, strlen(text), 0644, &err), STATUS_OK);
}

static void expect_text(const char *text)
{
    struct buffer found;
    buffer_init(&found, 4096);
    assert_int_equal(file_read(at(TAB), &found, &err), STATUS_OK);
    char expected[4096];
    (void)snprintf(expected, sizeof expected, "%s%s", text, strstr(text, "#chronos:") != NULL ? CRON_NOTICE "\n" : "");
    assert_string_equal(found.data, expected);
    assert_int_equal(access(at("/etc/cron.d/.chronos-draft"), F_OK), -1);
    buffer_deinit(&found);
}

static void expect_stage(const struct id *job, enum adoption_stage stage, const char *part_of_text)
{
    const struct adoption_state state = adoptions_look(adoptions, job);
    if (state.stage != stage || strstr(state.text, part_of_text) == NULL)
        fail_msg("stage %d: %s", state.stage, state.text);
}

static bool allows_user(const void *arg, const char *user)
{
    return allowed_has(arg, user);
}

static void scan(void)
{
    const struct cron_scan_options options = {.is_cron_stopped = settings.is_cron_stopped,
                                              .has_old_masks = adoptions != NULL ? adoptions_has_old_masks : NULL,
                                              .jobs = adoptions,
                                              .root = root,
                                              .allows_adoption = true,
                                              .allows_user = allows_user,
                                              .arg = &settings.users};
    buffer_clear(&inventory.bytes);
    assert_int_equal(cron_scan(&options, &inventory.bytes), STATUS_OK);
    inventory.is_known = true;
}

static void restart(void)
{
    static const struct clock clock = {.wall_ms = wall_ms};
    const struct adoptions_config config = {
        .data_dir = root, .root = root, .settings = &settings, .inventory = &inventory, .clock = &clock};
    adoptions_close(adoptions);
    assert_int_equal(adoptions_open(&config, &adoptions, &err), STATUS_OK);
}

static void work_at(int minute, int second)
{
    now_ms = MINUTE_MS + minute * HANDOVER_MINUTE_MS + second * 1000;
    assert_true(adoptions_work(adoptions) > now_ms);
}

/* The entry with that index in the inventory; `path` NULL: its own. */
static enum status try_order(const struct id *job, int index, const char *path)
{
    struct cron_inventory_reader reader = cron_inventory_reader_of(buffer_bytes(&inventory.bytes));
    struct cron_item item;
    char text[ID_TEXT_SIZE];
    do
        assert_true(cron_inventory_next(&reader, &item));
    while (index-- > 0);
    const struct id entry = cron_entry_id(item.entry_bytes);
    id_format(CRON_ENTRY_PREFIX, &entry, text);
    const struct adoption_order order = {
        *job, {text, strlen(text)}, {item.place.file_digest, CRON_DIGEST_SIZE}, path != NULL ? path : item.place.path};
    return adoptions_order(adoptions, &order, &err);
}

static void order(const struct id *job, int index)
{
    assert_int_equal(try_order(job, index, NULL), STATUS_OK);
}

static enum status prepare(const char *config, int64_t due_ms, struct adopted_start *ret)
{
    const struct run_assignment assignment = {
        .job_id = job_1, .trigger = TRIGGER_SCHEDULE, .scheduled_ms = due_ms, .config = {config, strlen(config)}};
    return adoptions_prepare(adoptions, &assignment, ret, &err);
}

static enum status try_start(void)
{
    struct adopted_start start;
    const enum status status = prepare("{}", now_ms + 1, &start);
    if (status == STATUS_OK)
        adopted_start_deinit(&start);
    return status;
}

static void adopt_first(void)
{
    order(&job_1, 0);
    work_at(0, 20);
    expect_text(HEAD MARK_1 FIRST SECOND);
}

static int set_up(void **state)
{
    (void)state;
    strcpy(root, "/tmp/chronos-adoptions-XXXXXX");
    assert_non_null(mkdtemp(root));
    assert_int_equal(directory_make(at("/etc/cron.d"), 0755, &err), STATUS_OK);
    put("/etc/passwd", "root:x:0:0::/root:/bin/sh\n");
    put(TAB, TEXT);
    settings_init(&settings);
    settings.allows_adopt = true;
    settings.users = (struct allowed){{"root"}, 1};
    inventory_init(&inventory);
    now_ms = MINUTE_MS;
    adoptions = NULL;
    scan();
    restart();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    adoptions_close(adoptions);
    inventory_deinit(&inventory);
    return directory_remove_tree(root, &err);
}

/* --- the handover --- */

static void lines_change_hands_between_seconds_10_and_45(void **state)
{
    struct stat before, after;
    char value[8] = "";
    (void)state;
    const bool has_attributes = setxattr(at(TAB), "user.note", "kept", 4, 0) == 0;
    assert_int_equal(chmod(at(TAB), 0640) | stat(at(TAB), &before), 0);
    order(&job_1, 0);
    order(&job_2, 1);
    work_at(0, 9);
    work_at(0, 45);
    expect_text(TEXT);
    work_at(1, 10);
    expect_text(HEAD MARK_1 FIRST MARK_2 SECOND);
    expect_stage(&job_2, ADOPTION_ACTIVE, "");
    assert_int_equal(adoptions_look(adoptions, &job_1).since_ms, now_ms);
    assert_int_equal(stat(at(TAB), &after), 0);
    assert_true(after.st_mode == before.st_mode && after.st_mtime != before.st_mtime);
    assert_true(!has_attributes || (getxattr(at(TAB), "user.note", value, 7) == 4 && strcmp(value, "kept") == 0));

    adoptions_release(adoptions, &job_1, true);
    work_at(1, 50);
    assert_int_equal(try_start(), STATUS_OK);
    work_at(2, 44);
    expect_text(HEAD FIRST MARK_2 SECOND);
    expect_stage(&job_1, ADOPTION_RELEASED, "");
    adoptions_release(adoptions, &job_2, false);
    adoptions_forget(adoptions, &job_2);
    work_at(3, 20);
    expect_text(HEAD FIRST MARK_2 SECOND);
}

static void stall(void)
{
    now_ms += 30 * 1000;
}

static void a_slow_write_waits_for_the_next_minute(void **state)
{
    (void)state;
    order(&job_1, 0);
    with_draft = stall;
    work_at(0, 20);
    expect_text(TEXT);
    work_at(1, 10);
    expect_stage(&job_1, ADOPTION_ACTIVE, "");
}

static void save_ledger(void)
{
    assert_int_equal(file_copy(at("/adoptions"), at("/saved"), &err), STATUS_OK);
}

/* Without it, the agent could not tell an edit of the line from an edit of the job. */
static void the_work_of_a_line_is_on_disk_before_its_marker(void **state)
{
    struct crontab *crontab = NULL;
    (void)state;
    with_draft = save_ledger;
    adopt_first();
    assert_int_equal(crontab_load(root, TAB, &crontab, &err), STATUS_OK);
    const struct id work = crontab_find_marked(crontab, &job_1)->work;
    crontab_free(crontab);
    assert_false(id_is_zero(&work));

    put(TAB, HEAD MARK_1 "* * * * * root edited\n" SECOND);
    assert_int_equal(file_copy(at("/saved"), at("/adoptions"), &err), STATUS_OK);
    restart();
    assert_memory_equal(&cron_ledger_find(&adoptions->ledger, &job_1)->work, &work, sizeof work);
}

static void the_file_decides_after_a_crash(void **state)
{
    (void)state;
    with_draft = save_ledger;
    adopt_first();
    const int64_t since_ms = now_ms;
    now_ms += 5 * HANDOVER_MINUTE_MS;
    assert_int_equal(file_copy(at("/saved"), at("/adoptions"), &err), STATUS_OK);
    restart();
    expect_stage(&job_1, ADOPTION_ACTIVE, "");
    assert_int_equal(adoptions_look(adoptions, &job_1).since_ms, since_ms);

    put(TAB, TEXT);
    put("/etc/cron.d/.chronos-draft", "half");
    restart();
    expect_stage(&job_1, ADOPTION_PENDING, "");
    expect_text(TEXT);
    work_at(6, 10);
    assert_int_equal(adoptions_look(adoptions, &job_1).since_ms, now_ms);

    put("/adoptions", "damaged");
    restart();
    expect_stage(&job_1, ADOPTION_NONE, "");
    order(&job_1, 0);
    expect_stage(&job_1, ADOPTION_ACTIVE, "");
}

/* --- refusals --- */

static void expect_refusal(int index, const char *path, const char *reason)
{
    assert_int_equal(try_order(&job_1, index, path), STATUS_OK);
    now_ms += HANDOVER_MINUTE_MS;
    work_at((int)((now_ms - MINUTE_MS) / HANDOVER_MINUTE_MS), 20);
    expect_stage(&job_1, ADOPTION_FAILED, reason);
    assert_int_equal(try_start(), STATUS_CONFLICT);
}

static void the_host_has_the_last_word(void **state)
{
    (void)state;
    settings.allows_adopt = false;
    expect_refusal(0, NULL, "allow_adopt");
    settings.allows_adopt = true;
    settings.users.count = 0;
    expect_refusal(0, NULL, "does not allow the user");
    settings.users.count = 1;
    put("/etc/other", TEXT);
    expect_refusal(0, "/etc/other", "does not name a line of a crontab");
    expect_refusal(0, "/etc/cron.d/../other", "does not name a line of a crontab");
    put("/etc/cron.d/twin", TEXT);
    expect_refusal(0, "/etc/cron.d/twin", "does not offer");
    put(TAB, TEXT "\n");
    expect_refusal(0, NULL, "changed since the preview");
    put(TAB, TEXT);
    assert_int_equal(chmod(at(TAB), 0666), 0);
    expect_refusal(0, NULL, "mode");
    expect_text(TEXT);
}

static void no_link_is_followed(void **state)
{
    (void)state;
    assert_int_equal(rename(at(TAB), at("/etc/real")), 0);
    assert_int_equal(symlink("../real", at(TAB)), 0);
    expect_refusal(0, NULL, "not a regular file");
    assert_int_equal(rename(at("/etc/real"), at(TAB)), 0);
    assert_int_equal(rename(at("/etc/cron.d"), at("/etc/real")), 0);
    assert_int_equal(symlink("real", at("/etc/cron.d")), 0);
    expect_refusal(0, NULL, "cron.d is a link");
    expect_text(TEXT);
}

static void edit_by_rename(void)
{
    put(TAB, TEXT "# new\n");
}

static void edit_in_place(void)
{
    FILE *file = fopen(at(TAB), "a");
    assert_non_null(file);
    assert_true(fputs("# more\n", file) >= 0 && fclose(file) == 0);
}

static void an_edit_of_the_last_moment_stays(void **state)
{
    (void)state;
    void (*const edits[])(void) = {edit_by_rename, edit_in_place};
    const char *const texts[] = {TEXT "# new\n", TEXT "# new\n# more\n"};
    for (int i = 0; i < 2; i++) {
        scan();
        order(&job_1, 0);
        with_draft = edits[i];
        work_at(i, 20);
        work_at(i, 21);
        expect_text(texts[i]);
        expect_stage(&job_1, ADOPTION_FAILED, "changed since the preview");
    }
}

/* A limit of the file size stands in for a full disk. */
static void work_without_space(int minute)
{
    struct rlimit before;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){20, before.rlim_max}), 0);
    work_at(minute, 20);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
}

static void a_failed_write_leaves_the_line_where_it_is(void **state)
{
    (void)state;
    order(&job_1, 0);
    work_without_space(-1);
    expect_stage(&job_1, ADOPTION_FAILED, "too large");
    expect_text(TEXT);
    adopt_first();
    adoptions_release(adoptions, &job_1, true);
    work_without_space(1);
    expect_stage(&job_1, ADOPTION_RELEASING, "cannot write the new file");
    assert_int_equal(try_start(), STATUS_OK);
    work_at(2, 10);
    expect_text(TEXT);
}

static void the_records_have_a_limit(void **state)
{
    (void)state;
    struct id job = {{1}};
    for (uint32_t i = 0; i <= LEDGER_RECORDS_MAX; i++) {
        store_le32(job.bytes + 1, i);
        assert_int_equal(try_order(&job, 0, NULL), i < LEDGER_RECORDS_MAX ? STATUS_OK : STATUS_TOO_MANY);
    }
    adoptions_forget(adoptions, &(struct id){{1}});
    order(&job, 0);
}

/* --- others change the file --- */

static void a_job_stands_down_and_continues(void **state)
{
    (void)state;
    const char *const texts[] = {TEXT, HEAD SECOND, HEAD MARK_1 FIRST SECOND FIRST};
    const char *const reasons[] = {"is back", "is gone", "is back"};
    adopt_first();
    for (int i = 0; i < 3; i++) {
        put(TAB, HEAD MARK_1 FIRST SECOND);
        assert_int_equal(try_start(), STATUS_OK);
        put(TAB, texts[i]);
        assert_int_equal(try_start(), STATUS_CONFLICT);
        expect_stage(&job_1, i == 1 ? ADOPTION_LOST : ADOPTION_STOOD_DOWN, reasons[i]);
    }
    adoptions_release(adoptions, &job_1, true);
    work_at(1, 20);
    expect_text(HEAD SECOND FIRST);
}

static void the_change_of_a_file_is_known_also_with_an_old_modification_time(void **state)
{
    struct stat file;
    (void)state;
    adopt_first();
    assert_int_equal(utimensat(AT_FDCWD, at(TAB), (struct timespec[]){{1, 0}, {1, 0}}, 0), 0);
    assert_int_equal(stat(at(TAB), &file), 0);
    assert_int_equal(adoptions_changed_ms(adoptions, &job_1) / 1000, file.st_ctim.tv_sec + 1);
}

static void a_job_follows_its_line_into_another_file(void **state)
{
    (void)state;
    adopt_first();
    assert_int_equal(rename(at(TAB), at(MOVED)), 0);
    assert_int_equal(try_start(), STATUS_OK);
    assert_int_equal(rename(at(MOVED), at(TAB ".off")), 0);
    work_at(1, 20);
    restart();
    expect_stage(&job_1, ADOPTION_LOST, "gone from " MOVED);
    put("/etc/crontab", TEXT);
    work_at(2, 20);
    expect_stage(&job_1, ADOPTION_STOOD_DOWN, "back in /etc/crontab");
    assert_int_equal(unlink(at("/etc/crontab")) | rename(at(TAB ".off"), at(MOVED)), 0);
    work_at(3, 20);
    expect_stage(&job_1, ADOPTION_ACTIVE, "");
}

static void a_release_ends_only_when_the_moved_marker_is_gone(void **state)
{
    (void)state;
    adopt_first();
    work_at(0, 50);
    assert_int_equal(rename(at(TAB), at(MOVED)), 0);
    adoptions_release(adoptions, &job_1, true);
    work_at(1, 0);
    expect_stage(&job_1, ADOPTION_RELEASING, "");
    assert_int_equal(try_start(), STATUS_OK);
    work_at(1, 10);
    expect_stage(&job_1, ADOPTION_RELEASED, "");
    assert_int_equal(rename(at(MOVED), at(TAB)), 0);
    expect_text(TEXT);
}

static void only_a_new_preview_takes_a_line_again(void **state)
{
    (void)state;
    adopt_first();
    put(TAB, TEXT);
    work_at(1, 20);
    assert_int_equal(adoptions_order(adoptions, &(struct adoption_order){.job = job_1, .path = TAB}, &err), STATUS_OK);
    work_at(2, 20);
    expect_stage(&job_1, ADOPTION_STOOD_DOWN, "is back");
    order(&job_1, 0);
    work_at(3, 20);
    expect_text(HEAD MARK_1 FIRST SECOND);
}

static void a_marker_that_an_editor_brings_back_goes_again(void **state)
{
    (void)state;
    adopt_first();
    adoptions_forget(adoptions, &job_1);
    work_at(1, 20);
    expect_text(TEXT);
    restart();
    put(TAB, HEAD MARK_1 FIRST MARK_2 SECOND);
    work_at(2, 20);
    expect_text(HEAD FIRST MARK_2 SECOND);
}

/* --- starts --- */

static void a_start_gets_the_secrets_of_its_line(void **state)
{
    static const char filled[] = "{\"a\":[\"${var:_chronos_cron_0} $${cron:1}\"]}";
    const int64_t due_ms = MINUTE_MS + HANDOVER_MINUTE_MS;
    struct adopted_start start;
    (void)state;
    adopt_first();
    put(TAB, "DB_PASSWORD=rotated\n" MARK_1 "* * * * * root first\n");
    assert_int_equal(prepare("{\"a\": [\"${cron:DB_PASSWORD} $${cron:1}\"]}", due_ms, &start), STATUS_OK);
    assert_true(start.is_adopted && start.assignment.config.size == strlen(filled));
    assert_memory_equal(start.assignment.config.data, filled, strlen(filled));
    assert_memory_equal(start.assignment.variables.data, "_chronos_cron_0\0srotated", 25);
    adopted_start_deinit(&start);
    assert_int_equal(prepare("{\"a\": \"${cron:OTHER}\"}", due_ms, &start), STATUS_NOT_FOUND);
    assert_int_equal(prepare("{}", MINUTE_MS, &start), STATUS_CONFLICT);
    settings.users.count = 0;
    assert_int_equal(prepare("{}", due_ms, &start), STATUS_FORBIDDEN);
}

#define RSYNC(path) "* * * * * root rsync -u h:" path " . && curl -su a:b h --token c\n"

/* The record has the bytes of 0.3.0, which end before `has_old_masks`. */
static void make_record_old(void)
{
    struct buffer file;
    buffer_init(&file, 4096);
    assert_int_equal(file_read(at("/adoptions"), &file, &err), STATUS_OK);
    struct reader record = reader_of(file.data + 8, file.size - 8);
    char skipped[CRON_PATH_MAX + 1];
    take_raw(&record, skipped, 2 * sizeof(struct id) + CRON_DIGEST_SIZE);
    take_string(&record, skipped, sizeof skipped);
    take_raw(&record, skipped, 1 + 8);
    take_string(&record, skipped, sizeof skipped);
    take_raw(&record, skipped, 8 + 8 + 1 + sizeof(struct id));
    file.size -= (size_t)(record.end - record.at);
    store_le32(file.data + 4, (uint32_t)file.size - 8);
    store_le32(file.data, crc32c(0, file.data + 4, file.size - 4));
    assert_int_equal(file_write_atomic(at("/adoptions"), file.data, file.size, 0600, &err), STATUS_OK);
    buffer_deinit(&file);
}

static void expect_masks_of_0_3_0(void)
{
    static const char secrets[] = "_chronos_cron_0\0s/a\0_chronos_cron_1\0sc",
                      masked[] = "h:${cron:1} . && curl -su a:b h";
    struct adopted_start start;
    assert_int_equal(prepare("{\"a\": \"${cron:2}\"}", INT64_MAX, &start), STATUS_OK);
    assert_int_equal(start.assignment.variables.size, sizeof secrets);
    assert_memory_equal(start.assignment.variables.data, secrets, sizeof secrets);
    adopted_start_deinit(&start);
    scan();
    assert_non_null(memmem(inventory.bytes.data, inventory.bytes.size, masked, strlen(masked)));
}

static void a_line_of_0_3_0_keeps_its_masks(void **state)
{
    const struct cron_entry old = {.flavour = CRON_FLAVOUR_DEBIAN,
                                   .written = "* * * * *",
                                   .schedules = {"* * * * *"},
                                   .schedule_count = 1,
                                   .zone = "UTC",
                                   .user = "root",
                                   .command = "rsync -u h:${cron:1} . && curl -su a:b h --token ${cron:2}",
                                   .input = "",
                                   .environment = {"PATH=/usr/bin:/bin", sizeof "PATH=/usr/bin:/bin"}};
    char text[ID_TEXT_SIZE];
    struct buffer encoded;
    (void)state;
    buffer_init(&encoded, 4096);
    cron_entry_encode(&old, &encoded);
    const struct id entry = cron_entry_id(buffer_bytes(&encoded));
    buffer_deinit(&encoded);
    id_format(CRON_ENTRY_PREFIX, &entry, text);
    put(TAB, MARK_1 RSYNC("/a"));
    assert_int_equal(
        adoptions_order(adoptions, &(struct adoption_order){job_1, {text, strlen(text)}, .path = TAB}, &err),
        STATUS_OK);
    expect_masks_of_0_3_0();
    work_at(0, 20);
    make_record_old();
    restart();
    expect_masks_of_0_3_0();
    put(TAB, MARK_1 RSYNC("/a") RSYNC("/other"));
    assert_int_equal(try_start(), STATUS_OK);
    put(TAB, MARK_1 RSYNC("/a") RSYNC("/a"));
    assert_int_equal(try_start(), STATUS_CONFLICT);
}

static void a_release_removes_a_marker_behind_a_comment_sign(void **state)
{
    (void)state;
    adopt_first();
    put(TAB, HEAD "#" MARK_1 FIRST " # off " MARK_1 FIRST SECOND);
    adoptions_release(adoptions, &job_1, true);
    work_at(1, 20);
    expect_text(HEAD "#" FIRST " # off " FIRST SECOND);
}

static void a_stopped_cron_needs_a_preview_that_knew_it(void **state)
{
    (void)state;
    settings.is_cron_stopped = true;
    order(&job_1, 0);
    work_at(0, 20);
    expect_stage(&job_1, ADOPTION_FAILED, "cron has stopped");
    scan();
    order(&job_1, 0);
    work_at(1, 20);
    expect_stage(&job_1, ADOPTION_ACTIVE, "");
}

static enum status start_with(const char *text)
{
    struct adopted_start start;
    put(TAB, text);
    const enum status status = prepare("{\"a\": \"${cron:1}\"}", INT64_MAX, &start);
    if (status == STATUS_OK)
        adopted_start_deinit(&start);
    return status;
}

static void an_edited_line_fills_no_numbered_mask(void **state)
{
    (void)state;
    adopt_first();
    assert_int_equal(start_with(HEAD MARK_1 "* * * * * root TOKEN=other first --password=tiger-lily\n"), STATUS_STALE);
    assert_non_null(strstr(err.message, "the marked line was edited"));
    restart();
    assert_int_equal(start_with("A-TOKEN=other\n" MARK_1 FIRST), STATUS_STALE);
    assert_int_equal(start_with("NEW_TOKEN=a\n" MARK_1 "@daily root first --password=new\n"), STATUS_OK);

    put("/adoptions", "damaged");
    restart();
    order(&job_1, 0);
    assert_int_equal(start_with(HEAD MARK_1 FIRST), STATUS_OK);
}

static void a_job_continues_after_the_clock_was_set_back(void **state)
{
    struct adopted_start start;
    (void)state;
    adopt_first();
    now_ms = MINUTE_MS - 1000 * HANDOVER_MINUTE_MS;
    assert_int_equal(prepare("{}", now_ms, &start), STATUS_OK);
    adopted_start_deinit(&start);
}

static void a_missing_home_stops_no_command(void **state)
{
    static const char *const configs[] = {"{\"cwd\":\"/no/home\",\"env\":{\"HOME\":\"/no/home\"}}",
                                          "{\"cwd\":\"/no/other\"}"};
    struct cron_system system;
    (void)state;
    cron_system_read("", &system);
    for (int i = 0; i < 2 && system.flavour == CRON_FLAVOUR_DEBIAN; i++) {
        cJSON *config = cJSON_Parse(configs[i]);
        assert_true(as_cron_prepare(&(struct supervisor_host){.acts_as_cron = true}, config,
                                    &(struct account){.name = "root"}, &(struct run_assignment){0}));
        assert_int_equal(access(cJSON_GetStringValue(cJSON_GetObjectItem(config, "cwd")), F_OK), i == 0 ? 0 : -1);
        cJSON_Delete(config);
    }
}

static void a_file_with_too_many_lines_fails_each_start(void **state)
{
    struct adopted_start start;
    struct buffer text;
    (void)state;
    adopt_first();
    buffer_init(&text, CRON_FILE_SIZE_MAX);
    buffer_append_string(&text, HEAD MARK_1 FIRST);
    for (int i = 0; i < 2 * CRON_INVENTORY_ENTRIES_MAX; i++)
        buffer_append_string(&text, "@reboot root x\n");
    put(TAB, text.data);
    buffer_deinit(&text);
    for (int i = 0; i < 2; i++)
        assert_int_equal(prepare("{}", INT64_MAX, &start), STATUS_TOO_LARGE);
    put(TAB, HEAD MARK_1 FIRST);
    assert_int_equal(prepare("{}", INT64_MAX, &start), STATUS_OK);
    adopted_start_deinit(&start);
}

/* --- other users --- */

static void put_of_ann(const char *text)
{
    put("/etc/passwd", "root:x:0:0::/root:/bin/sh\nann:x:7:7::/:/bin/sh\n");
    assert_int_equal(directory_make(at("/var/spool/cron/crontabs"), 0755, &err), STATUS_OK);
    assert_int_equal(file_write_atomic(at(OF_ANN), text, strlen(text), 0600, &err), STATUS_OK);
    settings.users = (struct allowed){{"root", "ann"}, 2};
    scan();
}

static void only_the_agents_own_lock_holds_it_up(void **state)
{
    (void)state;
    assert_int_equal(directory_make(at("/run"), 0755, &err), STATUS_OK);
    const int folder = open(at("/etc/cron.d"), O_RDONLY);
    assert_int_equal(flock(folder, LOCK_EX), 0);
    adopt_first();
    const int lock = open(at("/run/chronos-crontabs.lock"), O_RDONLY);
    assert_int_equal(flock(lock, LOCK_EX), 0);
    adoptions_release(adoptions, &job_1, true);
    work_at(1, 20);
    expect_stage(&job_1, ADOPTION_RELEASING, "");
    assert_int_equal(close(lock) | close(folder), 0);
    work_at(1, 21);
    expect_text(TEXT);
}

static void keep_editing(void)
{
    put(TAB, TEXT);
    with_draft = keep_editing;
}

static void a_busy_file_holds_up_no_other(void **state)
{
    (void)state;
    put_of_ann("@daily x\n");
    order(&job_1, 0);
    order(&job_2, 2);
    with_draft = keep_editing;
    work_at(0, 20);
    with_draft = NULL;
    expect_stage(&job_1, ADOPTION_PENDING, "");
    expect_stage(&job_2, ADOPTION_ACTIVE, "");
}

static void a_copied_marker_makes_the_agent_write_no_other_crontab(void **state)
{
    struct stat before, after;
    (void)state;
    put_of_ann(MARK_1 "@daily x\n");
    assert_int_equal(stat(at(OF_ANN), &before), 0);
    adopt_first();
    adoptions_forget(adoptions, &job_1);
    work_at(1, 20);
    expect_text(TEXT);
    assert_int_equal(stat(at(OF_ANN), &after), 0);
    assert_int_equal(after.st_size, before.st_size);
}

static void a_job_follows_no_marker_into_the_crontab_of_a_user(void **state)
{
    (void)state;
    put_of_ann(MARK_1 "@daily x\n");
    adopt_first();
    assert_int_equal(unlink(at(TAB)), 0);
    assert_int_equal(try_start(), STATUS_CONFLICT);
    expect_stage(&job_1, ADOPTION_LOST, "so the job does not run there");
}

static void the_secrets_of_a_user_reach_no_other(void **state)
{
    static const char config[] = "{\"user\":\"ann\",\"command\":\"x ${cron:1}\"}", other[] = "{\"user\":\"root\"}";
    struct run_assignment assignment = {
        .job_id = job_1, .executor = "shell", .scheduled_ms = INT64_MAX, .config = {config, strlen(config)}};
    struct adopted_start start;
    (void)state;
    put_of_ann("@daily x --token a\n");
    order(&job_1, 2);
    work_at(0, 20);
    assert_int_equal(adoptions_prepare(adoptions, &assignment, &start, &err), STATUS_OK);
    adopted_start_deinit(&start);
    assignment.overrides = (struct bytes){other, strlen(other)};
    assert_int_equal(adoptions_prepare(adoptions, &assignment, &start, &err), STATUS_FORBIDDEN);
}

static void a_release_keeps_a_line_that_has_another_secret(void **state)
{
    (void)state;
    adopt_first();
    put(TAB, HEAD MARK_1 FIRST "* * * * * root first --password=other\n");
    adoptions_release(adoptions, &job_1, true);
    work_at(1, 20);
    expect_text(HEAD FIRST "* * * * * root first --password=other\n");
}

static void a_host_can_allow_each_user_with_a_crontab_but_root(void **state)
{
    (void)state;
    put_of_ann("@daily x\n");
    put("/var/spool/cron/crontabs/root", "@daily x\n");
    settings.users.count = 0;
    strcpy(settings.cron_root, root);
    assert_false(settings_allow_user(&settings, "ann"));
    settings.allows_crontab_users = true;
    assert_true(settings_allow_user(&settings, "ann"));
    const char *const others[] = {"root", "bob", "", "crontabs", "crontabs/root"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        assert_false(settings_allow_user(&settings, others[i]));
}

static void the_notice_leaves_a_last_line_without_newline_as_it_is(void **state)
{
    (void)state;
    put(TAB, TEXT "# end");
    scan();
    order(&job_1, 0);
    work_at(0, 20);
    expect_stage(&job_1, ADOPTION_ACTIVE, "");
    adoptions_release(adoptions, &job_1, true);
    work_at(1, 20);
    expect_text(TEXT "# end");
}

static void a_release_removes_the_notice_of_a_deleted_line(void **state)
{
    (void)state;
    adopt_first();
    put(TAB, HEAD CRON_NOTICE "\n" SECOND);
    adoptions_release(adoptions, &job_1, true);
    work_at(1, 20);
    expect_text(HEAD SECOND);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* --- random histories, and damage --- */

static bool file_has(const char *path, const char *text)
{
    struct buffer found;
    buffer_init(&found, 4096);
    const bool has = file_read(at(path), &found, &err) == STATUS_OK && found.size > 0 && strstr(found.data, text);
    buffer_deinit(&found);
    return has;
}

static void edit_at_random(struct random *random)
{
    static const char *const texts[] = {TEXT,        HEAD MARK_1 FIRST SECOND, HEAD MARK_1 FIRST FIRST,
                                        HEAD SECOND, HEAD MARK_1 "no line\n",  NULL};
    const char *text = texts[random_below(random, sizeof texts / sizeof *texts)];
    const bool moves = random_below(random, 4) == 0;
    (void)unlink(at(moves ? TAB : MOVED));
    if (text != NULL)
        put(moves ? MOVED : TAB, text);
    else
        (void)unlink(at(moves ? MOVED : TAB));
}

static void act_at_random(struct random *random, int minute)
{
    switch (random_below(random, 8)) {
    case 0:
    case 1:
        order(&job_1, 0);
        break;
    case 2:
        adoptions_release(adoptions, &job_1, random_below(random, 3) > 0);
        break;
    case 3:
        adoptions_forget(adoptions, &job_1);
        break;
    case 4:
        restart();
        break;
    case 5:
        edit_at_random(random);
        break;
    default:
        work_at(minute, (int)random_below(random, 60));
        break;
    }
}

static void the_agent_starts_a_line_only_if_cron_does_not(void **state)
{
    uint32_t starts = 0;
    for (struct seeds seeds = seeds_of(8); seeds_next(&seeds);) {
        struct random random;
        random_seed(&random, seeds.current);
        for (int minute = 0; minute < 80; minute++) {
            struct adopted_start start;
            act_at_random(&random, minute);
            if (prepare("{}", now_ms + 1, &start) != STATUS_OK)
                continue;
            starts += start.is_adopted;
            if (start.is_adopted) {
                assert_true(file_has(TAB, MARK_1 FIRST) || file_has(MOVED, MARK_1 FIRST));
                assert_false(file_has(TAB, "\n" FIRST) || file_has(MOVED, "\n" FIRST));
            }
            adopted_start_deinit(&start);
        }
        assert_true(tear_down(state) == 0 && set_up(state) == 0);
    }
    assert_true(starts > 0);
}

/* The checksum is right, as after a fault of the program that wrote the file. */
static void after_a_cut_record_the_next_order_finds_the_marker(void **state)
{
    struct buffer whole;
    (void)state;
    adopt_first();
    buffer_init(&whole, 4096);
    assert_int_equal(file_read(at("/adoptions"), &whole, &err), STATUS_OK);
    for (size_t size = 0; size < whole.size; size += 1 + size / 4) {
        if (size >= 4)
            store_le32(whole.data, crc32c(0, whole.data + 4, size - 4));
        assert_int_equal(file_write_atomic(at("/adoptions"), whole.data, size, 0600, &err), STATUS_OK);
        restart();
        expect_stage(&job_1, ADOPTION_NONE, "");
        order(&job_1, 0);
        expect_stage(&job_1, ADOPTION_ACTIVE, "");
        expect_text(HEAD MARK_1 FIRST SECOND);
    }
    buffer_deinit(&whole);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(lines_change_hands_between_seconds_10_and_45),
        CASE(a_slow_write_waits_for_the_next_minute),
        CASE(the_work_of_a_line_is_on_disk_before_its_marker),
        CASE(the_file_decides_after_a_crash),
        CASE(the_host_has_the_last_word),
        CASE(no_link_is_followed),
        CASE(a_line_of_0_3_0_keeps_its_masks),
        CASE(a_release_removes_a_marker_behind_a_comment_sign),
        CASE(a_stopped_cron_needs_a_preview_that_knew_it),
        CASE(an_edit_of_the_last_moment_stays),
        CASE(a_failed_write_leaves_the_line_where_it_is),
        CASE(the_records_have_a_limit),
        CASE(a_job_stands_down_and_continues),
        CASE(the_change_of_a_file_is_known_also_with_an_old_modification_time),
        CASE(a_job_follows_its_line_into_another_file),
        CASE(a_release_ends_only_when_the_moved_marker_is_gone),
        CASE(a_job_follows_no_marker_into_the_crontab_of_a_user),
        CASE(an_edited_line_fills_no_numbered_mask),
        CASE(only_a_new_preview_takes_a_line_again),
        CASE(a_marker_that_an_editor_brings_back_goes_again),
        CASE(a_start_gets_the_secrets_of_its_line),
        CASE(a_job_continues_after_the_clock_was_set_back),
        CASE(a_file_with_too_many_lines_fails_each_start),
        CASE(a_missing_home_stops_no_command),
        CASE(only_the_agents_own_lock_holds_it_up),
        CASE(a_busy_file_holds_up_no_other),
        CASE(a_copied_marker_makes_the_agent_write_no_other_crontab),
        CASE(the_secrets_of_a_user_reach_no_other),
        CASE(a_release_keeps_a_line_that_has_another_secret),
        CASE(a_host_can_allow_each_user_with_a_crontab_but_root),
        CASE(the_notice_leaves_a_last_line_without_newline_as_it_is),
        CASE(a_release_removes_the_notice_of_a_deleted_line),
        CASE(the_agent_starts_a_line_only_if_cron_does_not),
        CASE(after_a_cut_record_the_next_order_finds_the_marker),
    };
    log_set_lowest(LOG_LEVEL_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
