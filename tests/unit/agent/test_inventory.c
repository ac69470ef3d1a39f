/* The scan of a root that the test makes, and the agent's inventory of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "agent/keeper.h"
#include "lib/base/file.h"
#include "lib/base/zoneinfo.h"

static char root[64];
static struct buffer inventory, listing;

static const char *below(const char *path)
{
    static char full[FILE_PATH_SIZE];
    struct error err;
    (void)snprintf(full, sizeof full, "%s%.*s", root, (int)(strrchr(path, '/') - path), path);
    assert_int_equal(directory_make(full, 0755, &err), STATUS_OK);
    (void)snprintf(full, sizeof full, "%s%s", root, path);
    return full;
}

static void put(const char *path, mode_t mode, const char *text)
{
    FILE *file = fopen(below(path), "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fchmod(fileno(file), mode) == 0 && fclose(file) == 0);
}

static int set_up(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(strcpy(root, "/tmp/chronos-scan-XXXXXX")));
    buffer_init(&inventory, CRON_INVENTORY_SIZE_MAX);
    buffer_init(&listing, CRON_INVENTORY_SIZE_MAX);
    put("/etc/passwd", 0644, "root:x:0:0::/:/bin/sh\nann:x:7:7::/:/bin/sh\nbob:x:8:8::/:/bin/sh\n");
    return 0;
}

static int tear_down(void **state)
{
    struct error err;
    (void)state;
    buffer_deinit(&inventory);
    buffer_deinit(&listing);
    return directory_remove_tree(root, &err) != STATUS_OK;
}

static bool is_not_bob(const void *arg, const char *user)
{
    (void)arg;
    return strcmp(user, "bob") != 0;
}

/* Fills `listing` with a line for each note and entry; returns the number of entries. */
static uint32_t scan(void)
{
    static const char *const obstacles[] = {
#define X(name, word, text) #name,
        CRON_OBSTACLE_TABLE(X)
#undef X
    };
    const struct cron_scan_options options = {.root = root, .allows_adoption = true, .allows_user = is_not_bob};
    buffer_clear(&inventory);
    buffer_clear(&listing);
    assert_int_equal(cron_scan(&options, &inventory), STATUS_OK);
    struct cron_inventory_reader reader = cron_inventory_reader_of(buffer_bytes(&inventory));
    struct reader notes = reader_of(reader.notes.data, reader.notes.size);
    for (struct cron_note note; cron_note_next(&notes, &note);)
        buffer_appendf(&listing, "%s:%u %s\n", note.path, note.line, cron_note_word(note.kind));
    for (struct cron_item item; cron_inventory_next(&reader, &item);)
        buffer_appendf(&listing, "%s:%u %s [%s] %s %s\n", item.place.path, item.place.line,
                       id_is_zero(&item.place.job) ? obstacles[item.place.obstacle] : "ADOPTED",
                       item.entry.schedule_count > 0 ? item.entry.schedules[0] : "", item.entry.user,
                       item.entry.command);
    assert_false(reader.failed);
    return reader.count;
}

static void expect(const char *line)
{
    if (strstr(listing.data, line) == NULL)
        fail_msg("no \"%s\" in\n%.3000s", line, listing.data);
}

#define MARKER "#chronos:job_01jq8z00000000000000000000: "

static void all_sources_are_listed(void **state)
{
    (void)state;
    put("/etc/crontab", 0644, "25 6 * * * root run-parts /etc/cron.daily\n");
    put("/var/lib/dpkg/status", 0644, "Package: cron\nConffiles:\n /etc/crontab 123\n");
    put("/etc/cron.d/a", 0644, "PASSWORD=hunter2\n@daily ann a\n@daily bob b\n" MARKER "@reboot root c\n# end");
    put("/etc/cron.d/a.bak", 0644, "PASSWORD=hunter2\n@daily ann a\n" MARKER "@reboot root c\n");
    put("/var/spool/cron/crontabs/ann", 0600, "@hourly x -pHunter2\n@hourly x -pOther\n");
    put("/etc/cron.daily/rotate", 0755, "");
    put("/etc/cron.weekly/off", 0644, "");
    put("/etc/anacrontab", 0644, "A=b\n7 10 weekly x --token hunter2\n");
    put("/etc/systemd/system/t.timer", 0644, "[Timer]\nOnCalendar=daily\n");
    put("/etc/systemd/system/t.service", 0644, "[Service]\nUser=ann\nExecStart=/bin/t --password=hunter2\n");
    assert_int_equal(symlink("../t.timer", below("/etc/systemd/system/timers.target.wants/t.timer")), 0);
    assert_int_equal(scan(), 12);
    expect("/etc/crontab:1 PACKAGE");
    expect(
        "/a:2 NONE [@daily] ann a\n/etc/cron.d/a:3 USER_NOT_ALLOWED [@daily] bob b\n/etc/cron.d/a:4 ADOPTED [@reboot]");
    expect("/a.bak:3 FILE_NAME");
    expect("/ann:1 DUPLICATE [@hourly] ann x -p${cron:1}\n/var/spool/cron/crontabs/ann:2 DUPLICATE");
    expect("/rotate:0 SCRIPT [25 6 * * *] root /etc/cron.daily/rotate");
    expect("/off:0 FILE_MODE");
    expect("/etc/anacrontab:2 ANACRON [] root x --token ${cron:1}");
    expect("/etc/systemd/system/t.timer:0 TIMER [0 0 ");
    assert_null(memmem(inventory.data, inventory.size, "unter2", 6));
}

/* Debian's cron 3.0pl1-162 ran no line of these files. */
static void ignored_files_have_their_reason(void **state)
{
    static const char *const cases[][2] = {
        {"A=b", "NO_NEWLINE"},   {"@daily nobody2 x\n", "UNKNOWN_USER"}, {"A=\n", "FILE_SYNTAX"},
        {"\r\n", "FILE_SYNTAX"}, {"@daily root\n", "FILE_SYNTAX"},       {"* * * * * * root x\n", "FILE_SYNTAX"},
    };
    char text[128];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        (void)snprintf(text, sizeof text, "@daily root x\n%s", cases[i][0]);
        put("/etc/cron.d/a", 0644, text);
        (void)scan();
        (void)snprintf(text, sizeof text, "/a:2 line\n/etc/cron.d/a:1 %s", cases[i][1]);
        expect(text);
    }
    put("/etc/cron.d/b", 0664, "@daily root b\n");
    put("/etc/cron.d/c.sh", 0644, "@daily root c\n");
    put("/var/spool/cron/ann", 0600, "@daily d\n");
    (void)scan();
    expect("/b:1 FILE_MODE");
    expect("/c.sh:1 FILE_NAME");
    expect("/ann:1 FILE_NAME");
    put("/usr/sbin/crond", 0755, "CRON_TZ");
    (void)scan();
    expect("/a:2 line\n/etc/cron.d/a:1 NONE");
    expect("/c.sh:1 NONE");
    expect("/ann:1 NONE");
}

static void the_version_of_cron_decides_about_an_empty_value(void **state)
{
    static const char old[] = "this crontab file will be ignored",
                      new[] = "this crontab file will be ignored quoted-printable";
    static const char *const cases[][3] = {
        {old, "162", "FILE_SYNTAX"}, {new, "184ubuntu2", "FILE_SYNTAX"},
        {new, "197", "NONE"},        {old, "197", "FILE_SYNTAX"},
        {new, "162", "NONE"},
    };
    char text[128];
    (void)state;
    put("/etc/cron.d/a", 0644, "MAILTO=\n@daily root x\n");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        put("/usr/sbin/cron", 0755, cases[i][0]);
        (void)snprintf(text, sizeof text,
                       "Package: cron-daemon-common\nVersion: 3.0pl1-185\n\nPackage: cron\nVersion: 3.0pl1-%s\n",
                       cases[i][1]);
        put("/var/lib/dpkg/status", 0644, text);
        (void)scan();
        (void)snprintf(text, sizeof text, "/a:2 %s", cases[i][2]);
        expect(text);
    }
}

static void an_own_line_in_the_crontab_of_a_package_is_offered(void **state)
{
    (void)state;
    put("/etc/crontab", 0644, "@daily root run-parts /etc/cron.daily\n@daily root own\n");
    put("/etc/cron.d/a", 0644, "@daily root theirs\n");
    put("/var/lib/dpkg/status", 0644, "Conffiles:\n /etc/crontab 1\n /etc/cron.d/a 2\n");
    (void)scan();
    expect("/etc/crontab:1 PACKAGE");
    expect("/etc/crontab:2 NONE");
    expect("/a:1 PACKAGE");
}

static void the_options_and_variables_of_cron_count(void **state)
{
    struct cron_system system;
    (void)state;
    put("/etc/cron.d/My_job", 0644, "@daily root a\n");
    put("/etc/cron.d/example.org-job", 0644, "@daily root b\nRANDOM_DELAY=0\n@daily root c\n");
    put("/etc/default/cron", 0644, "TZ=\":Asia/Tokyo\"\nEXTRA_OPTS='-L 5 -l'\n");
    (void)scan();
    expect("/My_job:1 FILE_NAME");
    expect("-job:1 NONE");
    cron_system_read(root, &system);
    assert_string_equal(system.zone, "Asia/Tokyo");
    assert_string_equal(system.machine_zone, "UTC");
    put("/usr/sbin/crond", 0755, "CRON_TZ");
    put("/etc/systemd/system/crond.service", 0644,
        "[Service]\nEnvironment=RANDOM_DELAY=9\nExecStart=/usr/sbin/crond -m -p -nc\n");
    put("/var/spool/cron/ann", 0600, "RANDOM_DELAY=0\n@daily d\n");
    put("/etc/cron.d/open", 0666, "@daily root e\n");
    (void)scan();
    expect("-job:1 RANDOM");
    expect("-job:3 NONE");
    expect("/ann:2 CLUSTERED");
    expect("/open:1 FILE_MODE");
    struct buffer place; /* nodes of 0.3.0 know no later obstacle */
    buffer_init(&place, 100);
    cron_place_encode(&(struct cron_place){.path = "", .obstacle = CRON_OBSTACLE_CLUSTERED}, &place);
    assert_int_equal(place.data[sizeof "" + sizeof(uint32_t)], CRON_OBSTACLE_DIALECT);
    buffer_deinit(&place);
}

static void odd_files_give_notes(void **state)
{
    (void)state;
    put("/etc/cron.d/huge", 0644, "");
    assert_int_equal(truncate(below("/etc/cron.d/huge"), CRON_FILE_SIZE_MAX + 1), 0);
    assert_int_equal(mkfifo(below("/etc/cron.d/fifo"), 0644), 0);
    assert_int_equal(symlink("../../absent", below("/etc/cron.d/link")), 0);
    put("/etc/cron.d/z", 0644, "@daily root z\n");
    put("/etc/cron.d/secret", 0, "");
    assert_int_equal(scan(), 1);
    expect("/fifo:0 special\n/etc/cron.d/huge:0 huge\n/etc/cron.d/link:0 special\n");
    if (access(below("/etc/cron.d/secret"), R_OK) != 0)
        expect("/secret:0 unreadable");
    for (int i = 0; i < 2 * CRON_NOTES_MAX; i++) {
        char path[64];
        (void)snprintf(path, sizeof path, "/etc/cron.d/l%d", i);
        assert_int_equal(symlink("absent", below(path)), 0);
    }
    assert_int_equal(scan(), 1);
    expect(" limit\n/etc/cron.d/z:1 NONE");
}

static void a_host_has_at_most_10000_entries(void **state)
{
    (void)state;
    for (int i = 0; i < CRON_INVENTORY_ENTRIES_MAX; i++)
        buffer_appendf(&listing, "@daily root job %d\n", i);
    put("/etc/cron.d/a", 0644, listing.data);
    put("/etc/cron.d/b", 0644, "@daily root more\n");
    assert_int_equal(scan(), CRON_INVENTORY_ENTRIES_MAX);
    expect("/etc/cron.d/b:1 limit\n");
    expect("/a:10000 NONE");
}

static void no_user_crowds_out_the_others(void **state)
{
    (void)state;
    put("/usr/sbin/crond", 0755, "CRON_TZ");
    buffer_appendf(&listing, "A=%016000d\n", 0);
    for (int i = 0; i < 1000; i++)
        buffer_appendf(&listing, "refused\n@daily run-parts /etc/cron.weekly %d\n", i);
    put("/var/spool/cron/ann", 0600, listing.data);
    put("/var/spool/cron/root", 0600, "refused\n@daily backup\n");
    put("/etc/cron.weekly/rotate", 0755, "");
    (void)scan();
    expect(" limit\n/var/spool/cron/root:1 line\n");
    expect("/root:2 NONE");
    expect("/rotate:0 SCRIPT []");
}

static void a_password_in_place_of_the_user_stays_on_the_host(void **state)
{
    (void)state;
    put("/etc/cron.d/a", 0644, "@daily PGPASSWORD=hunter2 pg_dump\n");
    assert_int_equal(scan(), 1);
    expect("UNKNOWN_USER [@daily] PGPASSWORD= pg_dump");
}

static void the_zone_must_have_the_rules_of_cron(void **state)
{
    struct error err;
    (void)state;
    put("/etc/cron.d/a", 0644, "@daily root a\n");
    put("/etc/timezone", 0644, "No/Data\n");
    (void)scan();
    expect("/a:1 ZONE");
    buffer_clear(&listing);
    assert_int_equal(zoneinfo_load(NULL, "Asia/Tokyo", &listing, &err), STATUS_OK);
    assert_int_equal(file_write_atomic(below("/etc/localtime"), listing.data, listing.size, 0644, &err), STATUS_OK);
    put("/etc/timezone", 0644, "Etc/UTC\n");
    (void)scan();
    expect("/a:1 NONE"); /* the content of a copy names its zone */
    put("/etc/timezone", 0644, "Asia/Tokyo\n");
    (void)scan();
    expect("/a:1 NONE");
}

/* The keeper's loop, for one look. */
static void look(struct keeper *keeper)
{
    struct inventory *own = &keeper->inventory;
    own->look_ms = 0;
    (void)inventory_work(keeper);
    for (struct pollfd fd; (fd = inventory_pollfd(own)).fd >= 0 && poll(&fd, 1, -1) == 1;)
        inventory_handle(keeper);
    if (own->child != 0)
        inventory_reaped(own, waitpid(own->child, NULL, 0));
}

static void the_agent_reads_only_after_a_change(void **state)
{
    static struct paths paths;
    static struct keeper keeper = {.paths = &paths, .settings.has_inventory = true};
    struct inventory *own = &keeper.inventory;
    (void)state;
    strcpy(paths.data, root);
    strcpy(keeper.settings.cron_root, root);
    inventory_init(own);
    put("/etc/cron.d/a", 0644, "@daily root first\n");
    look(&keeper);
    assert_non_null(memmem(own->bytes.data, own->bytes.size, "first", 5));
    const char *before = own->bytes.data;
    own->is_told = true;
    look(&keeper);
    assert_ptr_equal(own->bytes.data, before);
    inventory_refresh(own);
    look(&keeper);
    assert_true(own->is_told);
    put("/etc/cron.d/a", 0644, "@daily root second\n");
    look(&keeper);
    assert_non_null(memmem(own->bytes.data, own->bytes.size, "second", 6));
    assert_false(own->is_told);
    keeper.settings.has_inventory = false;
    look(&keeper);
    assert_int_equal(own->bytes.size, 0);
    inventory_deinit(own);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {TEST(all_sources_are_listed),
                                       TEST(ignored_files_have_their_reason),
                                       TEST(the_version_of_cron_decides_about_an_empty_value),
                                       TEST(an_own_line_in_the_crontab_of_a_package_is_offered),
                                       TEST(the_options_and_variables_of_cron_count),
                                       TEST(odd_files_give_notes),
                                       TEST(a_host_has_at_most_10000_entries),
                                       TEST(no_user_crowds_out_the_others),
                                       TEST(a_password_in_place_of_the_user_stays_on_the_host),
                                       TEST(the_zone_must_have_the_rules_of_cron),
                                       TEST(the_agent_reads_only_after_a_change)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
