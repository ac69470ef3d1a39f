/* The bodies that services expect, by their documented limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http_world.h"
#include "notification.h"

enum { SENT_MAX = 128 };

struct sent {
    cJSON *bodies[SENT_MAX];
    size_t sizes[SENT_MAX];
    int count;
};

/* The server answers each request with its head and body, so the output has all of them in a row. */
static struct sent read_sent(const char *out)
{
    struct sent sent = {.count = 0};
    for (const char *at = out; (at = strstr(at, "\r\n\r\n{")) != NULL; sent.count++) {
        const char *end = NULL;
        at += 4;
        assert_true(sent.count < SENT_MAX);
        sent.bodies[sent.count] = cJSON_ParseWithOpts(at, &end, false);
        if (sent.bodies[sent.count] == NULL)
            fail_msg("no JSON: %.300s", at);
        sent.sizes[sent.count] = (size_t)(end - at);
        at = end;
    }
    return sent;
}

static void sent_free(struct sent *sent)
{
    for (int i = 0; i < sent->count; i++)
        cJSON_Delete(sent->bodies[i]);
}

static struct sent tell(struct world *w, const char *form, const struct run_message *message)
{
    struct job job = request(w->server, "/echo");
    struct chronos_error err = {.struct_size = sizeof err};
    job_tell(&job, message);
    if (form != NULL)
        job_set(&job, "form", form);
    if (form != NULL && strcmp(form, "pagerduty") == 0)
        job_set(&job, "routing_key", "R0123456789");
    if (fake_validate(w->host, &job, &err) != CHRONOS_OK)
        fail_msg("%s", err.msg);
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    expect_text(r->out, "\r\nContent-Type: application/json\r\n");
    assert_int_equal(strstr(r->out, "run history of the workflow") != NULL, form != NULL && strcmp(form, "teams") == 0);
    const char *folder = getenv("CHRONOS_TEST_KEEP_BODIES"); /* to check them with the schema of a vendor */
    struct sent sent = read_sent(r->out);
    for (int i = 0; folder != NULL && i < sent.count; i++) {
        char path[512], *text = cJSON_PrintUnformatted(sent.bodies[i]);
        (void)snprintf(path, sizeof path, "%s/%s-%d-%d.json", folder, form != NULL ? form : "none", (int)message->count,
                       i);
        FILE *file = fopen(path, "w");
        assert_non_null(file);
        (void)fputs(text, file);
        (void)fclose(file);
        cJSON_free(text);
    }
    return sent;
}

static const cJSON *member(const cJSON *object, const char *name)
{
    const cJSON *found = cJSON_GetObjectItemCaseSensitive(object, name);
    if (found == NULL)
        fail_msg("no member %s", name);
    return found;
}

static const char *text(const cJSON *object, const char *name)
{
    assert_true(cJSON_IsString(member(object, name)));
    return member(object, name)->valuestring;
}

static void test_json(void **state)
{
    struct run_message message = notification(3, 1, "exit code 1");
    static const char *const forms[] = {NULL, "json"};
    for (size_t i = 0; i < 2; i++) {
        struct sent sent = tell(*state, forms[i], &message);
        assert_int_equal(sent.count, 1);
        assert_string_equal(text(sent.bodies[0], "notifier"), "ops");
        assert_string_equal(text(sent.bodies[0], "subject"), "3 runs failed, 1 job recovered");
        assert_int_equal(member(sent.bodies[0], "total")->valueint, 4);
        const cJSON *event = member(sent.bodies[0], "events")->child;
        assert_string_equal(text(event, "event"), "failed");
        assert_string_equal(text(event, "summary"), "job-0 failed: exit code 1");
        assert_int_equal(member(event, "attempts")->valueint, 3);
        sent_free(&sent);
    }
    run_message_deinit(&message);
}

static size_t slack_characters(const struct sent *sent)
{
    const cJSON *blocks = member(sent->bodies[0], "blocks"), *block;
    size_t sum = 0;
    cJSON_ArrayForEach(block, blocks)
        sum += strlen(text(member(block, "text"), "text"));
    return sum;
}

static void check_slack(const struct sent *sent)
{
    const cJSON *blocks = member(sent->bodies[0], "blocks"), *block;
    assert_int_equal(sent->count, 1);
    assert_in_range(cJSON_GetArraySize(blocks), 2, 50);
    cJSON_ArrayForEach(block, blocks) {
        const char *shown = text(member(block, "text"), "text");
        bool is_header = block == blocks->child;
        assert_string_equal(text(block, "type"), is_header ? "header" : "section");
        assert_string_equal(text(member(block, "text"), "type"), "plain_text");
        assert_in_range(strlen(shown), 1, is_header ? 150 : 3000);
        assert_true(is_header || strpbrk(shown, "<>") == NULL);
    }
    assert_in_range(slack_characters(sent), 1, 10000);
}

static void test_slack(void **state)
{
    static char longest[600];
    static const struct {
        int failed;
        const char *error;
    } cases[] = {{1, "<!channel> a & b"}, {50, "exit code 1"}, {5000, longest}};
    memset(longest, '&', sizeof longest - 1);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct run_message message = notification(cases[i].failed, 0, cases[i].error);
        struct sent sent = tell(*state, "slack", &message);
        check_slack(&sent);
        if (i == 0) {
            const cJSON *section = member(sent.bodies[0], "blocks")->child->next;
            assert_string_equal(text(sent.bodies[0], "text"), "job-0 failed");
            expect_text(text(member(section, "text"), "text"), "job-0 failed: &lt;!channel&gt; a &amp; b\n\nJob: ");
        }
        sent_free(&sent);
        run_message_deinit(&message);
    }
}

static void test_teams(void **state)
{
    static char longest[600];
    static const struct {
        int failed;
        const char *error;
    } cases[] = {{1, "* * \"x\" [a](http://b)"}, {50, "exit code 1"}, {5000, longest}};
    memset(longest, '"', sizeof longest - 1);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct run_message message = notification(cases[i].failed, 0, cases[i].error);
        struct sent sent = tell(*state, "teams", &message);
        const cJSON *attachment = member(sent.bodies[0], "attachments")->child, *card = member(attachment, "content");
        assert_string_equal(text(sent.bodies[0], "type"), "message");
        assert_string_equal(text(attachment, "contentType"), "application/vnd.microsoft.card.adaptive");
        assert_string_equal(text(card, "type"), "AdaptiveCard");
        const cJSON *line = member(card, "body")->child->next;
        if (i == 0)
            assert_string_equal(member(line, "inlines")->child->valuestring, "job-0 failed: * * \"x\" [a](http://b)");
        assert_true(sent.sizes[0] < 28 * 1024);
        assert_true(i != 1 || cJSON_GetArraySize(member(card, "body")) > 51); /* every job is listed */
        sent_free(&sent);
        run_message_deinit(&message);
    }
}

static void test_pagerduty(void **state)
{
    struct run_message message = notification(100, 0, "exit code 1"), rest = notification(70, 70, "exit code 1");
    struct sent sent = tell(*state, "pagerduty", &message), more = tell(*state, "pagerduty", &rest);
    assert_int_equal(sent.count, 100);
    for (int i = 0; i < sent.count; i++) {
        const cJSON *payload = member(sent.bodies[i], "payload");
        char key[64];
        (void)snprintf(key, sizeof key, "job_01:job-%d", i);
        assert_string_equal(text(sent.bodies[i], "dedup_key"), key);
        assert_string_equal(text(sent.bodies[i], "routing_key"), "R0123456789");
        assert_string_equal(text(sent.bodies[i], "event_action"), "trigger");
        assert_in_range(strlen(text(payload, "summary")), 1, 1024);
        assert_string_equal(text(payload, "severity"), "error");
        assert_non_null(text(payload, "source"));
    }
    assert_int_equal(more.count, 101); /* 70 failed, 30 recovered, and one for the 40 that are not listed */
    assert_string_equal(text(more.bodies[70], "event_action"), "resolve");
    assert_string_equal(text(more.bodies[70], "dedup_key"), "job_01:good-70");
    expect_text(text(member(more.bodies[100], "payload"), "summary"), "40 more events");
    sent_free(&sent);
    sent_free(&more);
    run_message_deinit(&message);
    run_message_deinit(&rest);
}

/* A message from "key=value" texts; NULL ends them. It is valid until the next call. */
static struct run_message message_of(const char *text_of_message, const char *const *members)
{
    static struct chronos_kv items[64];
    static char keys[64][16];
    uint64_t count = 0;
    items[count++] = (struct chronos_kv){{"subject", 7}, {"s", 1}};
    items[count++] = (struct chronos_kv){{"text", 4}, {text_of_message, strlen(text_of_message)}};
    items[count++] = (struct chronos_kv){{"json", 4}, {"{}", 2}};
    for (; *members != NULL; members++, count++) {
        const char *value = strchr(*members, '=') + 1;
        (void)snprintf(keys[count], sizeof keys[count], "%.*s", (int)(value - 1 - *members), *members);
        items[count] = (struct chronos_kv){{keys[count], strlen(keys[count])}, {value, strlen(value)}};
    }
    return (struct run_message){.items = items, .count = count};
}

static void test_pagerduty_keys(void **state)
{
    static const struct {
        const char *members[12], *requests;
    } cases[] = {
        {{"event=failed", "job=a", "alert_key=k"}, "trigger job_01:k;"},
        {{"event=held", "job=a", "alert_key=k"}, "trigger job_01:k;"},
        {{"event=missed", "job=a", "alert_key=k"}, "trigger job_01:k;"},
        {{"event=silent", "job=a", "alert_key=k"}, "trigger job_01:k;"},
        {{"event=running_too_long", "job=a", "alert_key=k"}, "trigger job_01:k;"},
        {{"event=recovered", "job=renamed", "alert_key=k"}, "resolve job_01:k;"},
        {{"event=deleted", "job=a", "alert_key=k"}, "resolve job_01:k;"},
        {{"event=unusual", "job=a", "alert_key=k"}, "trigger job_01:k;"},
        {{"event=unusual", "job=a", "reason=no_line", "alert_key=k"}, "trigger job_01:k;resolve job_01:k;"},
        {{"event=unusual", "job=a", "reason=node_absent", "alert_key=k"}, "trigger job_01:k;resolve job_01:k;"},
        /* Of several events of one job, the newest decides. */
        {{"event=failed", "job=a", "alert_key=k", "at=1", "event=recovered", "job=renamed", "alert_key=k", "at=2"},
         "resolve job_01:k;"},
        {{"event=failed", "job=a", "alert_key=k", "at=2", "event=recovered", "job=a", "alert_key=k", "at=1"},
         "trigger job_01:k;"},
        {{"event=failed", "job=a", "alert_key=k", "at=1", "event=recovered", "job=a", "alert_key=k", "at=1"},
         "trigger job_01:k;"},
        {{"event=failed", "job=a", "alert_key=k", "at=1", "event=deleted", "job=a", "alert_key=k", "at=1"},
         "resolve job_01:k;"},
        /* Another job has taken the name. */
        {{"event=failed", "job=a", "alert_key=new", "at=2", "event=deleted", "job=a", "alert_key=k", "at=1"},
         "trigger job_01:new;resolve job_01:k;"},
        /* The alert for unlisted events opens only where a later message resolves it. */
        {{"total=101", "event=failed", "job=a"}, "trigger job_01:a;trigger job_01:more;"},
        {{"total=1", "event=recovered", "job=a"}, "resolve job_01:a;resolve job_01:more;"},
        {{"total=1", "event=recovered", "job=a", "alert_key=a"}, "resolve job_01:a;resolve job_01:more;"},
        {{"total=101", "event=failed", "job=a", "alert_key=k"}, "trigger job_01:k;"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct run_message message = message_of("t", cases[i].members);
        struct sent sent = tell(*state, "pagerduty", &message);
        char requests[256] = "";
        for (int j = 0; j < sent.count; j++)
            (void)snprintf(requests + strlen(requests), sizeof requests - strlen(requests), "%s %s;",
                           text(sent.bodies[j], "event_action"), text(sent.bodies[j], "dedup_key"));
        assert_string_equal(requests, cases[i].requests);
        sent_free(&sent);
    }
}

static const cJSON *last_of(const cJSON *array)
{
    return cJSON_GetArrayItem(array, cJSON_GetArraySize(array) - 1);
}

static void test_link_and_output(void **state)
{
    static const char *const members[] = {"event=failed", "job=a", "url=https://c.example/?a&b", "output=x\ny", NULL};
    static char output[200000]; /* more than Slack and Teams take; JSON needs six bytes for each quotation mark */
    struct world *w = *state;
    memset(output, '"', sizeof output - 1);
    output[10000] = '\n';
    struct run_message message = message_of(output, members);

    struct sent sent = tell(w, "pagerduty", &message);
    assert_string_equal(text(member(sent.bodies[0], "links")->child, "href"), "https://c.example/?a&b");
    assert_string_equal(text(member(member(sent.bodies[0], "payload"), "custom_details"), "output"), "x\ny");
    sent_free(&sent);

    sent = tell(w, "slack", &message);
    const cJSON *link = last_of(member(sent.bodies[0], "blocks"));
    assert_in_range(slack_characters(&sent), 6000, 10000);
    assert_string_equal(text(member(link, "text"), "text"), "<https://c.example/?a&amp;b|Open a in Chronos>");
    assert_string_equal(text(member(link->prev, "text"), "text"), "The rest is too long for Slack.");
    sent_free(&sent);

    sent = tell(w, "teams", &message);
    const cJSON *card = member(member(sent.bodies[0], "attachments")->child, "content");
    assert_string_equal(text(member(card, "actions")->child, "url"), "https://c.example/?a&b");
    assert_true(sent.sizes[0] < 28 * 1024);
    sent_free(&sent);

    struct job job = request(w->server, "/echo");
    job_tell(&job, &message);
    job_set(&job, "body", "{{.EventURL}} {{.EventOutput}}");
    expect_text(fake_run(w->host, &job)->out, "\r\n\r\nhttps://c.example/?a&b x\ny");
}

/* A request that fails ends the run; test_message_parts.py has the next attempt. */
static void test_pagerduty_failure(void **state)
{
    struct world *w = *state;
    struct run_message message = notification(3, 0, "exit code 1");
    struct job job = request(w->server, "/status/429");
    job_tell(&job, &message);
    job_set(&job, "form", "pagerduty");
    job_set(&job, "routing_key", "R0123456789");
    assert_int_equal(fake_run(w->host, &job)->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(http_server_requests(w->server), 1);
    run_message_deinit(&message);
}

/* The job's timeout cancels the request. */
static void test_pagerduty_cancelled(void **state)
{
    static const char *const members[] = {
        "progress=[progress: delivered 1 of 2] ", "event=failed", "job=a", "event=failed", "job=b", NULL};
    struct world *w = *state;
    struct run_message message = message_of("t", members);
    struct job job = request(w->server, "/hang");
    job_tell(&job, &message);
    job_set(&job, "form", "pagerduty");
    job_set(&job, "routing_key", "R0123456789");
    uint64_t token = fake_start(w->host, &job);
    fake_cancel(w->host, token, CHRONOS_CANCEL_TIMEOUT, 0);
    expect_text(fake_wait(w->host, token)->message, "[progress: delivered 1 of 2] cancelled");
}

static void test_placeholders(void **state)
{
    struct world *w = *state;
    struct run_message message = notification(1, 0, "say \"no\"\nX-Evil: 1");
    struct job job = request(w->server, "/echo?e={{.EventError}}");
    job_tell(&job, &message);
    job_set(&job, "body", "{\"e\":\"{{.Event}} {{.EventJob}} {{.EventError}}\",\"r\":\"{{.EventReason}}\"}");
    job_set_key(&job, "headers", "X-Error", "{{.EventError}}");
    const char *out = fake_run(w->host, &job)->out;
    expect_text(out, "POST /echo?e=say%20%22no%22%0AX-Evil%3A%201 HTTP/1.1\r\n");
    expect_text(out, "\r\nX-Error: say \"no\" X-Evil: 1\r\n");
    expect_text(out, "{\"e\":\"failed job-0 say \\u0022no\\u0022\\u000aX-Evil: 1\",\"r\":\"\"}");
    job.context = NULL; /* another run has no events */
    job.n_context = 0;
    expect_text(fake_run(w->host, &job)->out, "{\"e\":\"  \",\"r\":\"\"}");
    run_message_deinit(&message);
}

static void test_placeholders_in_a_form_body(void **state)
{
    struct world *w = *state;
    struct run_message message = notification(1, 0, "R&D=1+1 %");
    struct job job = request(w->server, "/echo");
    job_tell(&job, &message);
    job_set(&job, "body", "to=a+b&text={{.EventError}}");
    job_set_key(&job, "headers", "content-type", "Application/X-WWW-Form-Urlencoded; charset=utf-8");
    expect_text(fake_run(w->host, &job)->out, "\r\n\r\nto=a+b&text=R%26D%3D1%2B1%20%25");
    run_message_deinit(&message);
}

static void test_refusals(void **state)
{
    static const struct {
        const char *job, *names[2], *values[2], *words;
    } cases[] = {
        {"backup", {"form"}, {"json"}, "form: is for notifiers"},
        {"notifier:a", {"form"}, {"xml"}, "form: "},
        {"notifier:a", {"form", "body"}, {"slack", "x"}, "remove body"},
        {"notifier:a", {"form", "method"}, {"slack", "GET"}, "use the method POST"},
        {"notifier:a", {"form"}, {"pagerduty"}, "routing_key: is missing"},
        {"notifier:a", {"routing_key"}, {"x"}, "routing_key: needs form pagerduty"},
    };
    struct world *w = *state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct chronos_error err = {.struct_size = sizeof err};
        struct job job = request(w->server, "/echo");
        job.name = cases[i].job;
        for (int j = 0; j < 2 && cases[i].names[j] != NULL; j++)
            job_set(&job, cases[i].names[j], cases[i].values[j]);
        assert_int_equal(fake_validate(w->host, &job, &err), CHRONOS_INVALID);
        expect_text(err.msg, cases[i].words);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_WORLD(test_json),
        WITH_WORLD(test_slack),
        WITH_WORLD(test_teams),
        WITH_WORLD(test_pagerduty),
        WITH_WORLD(test_placeholders),
        WITH_WORLD(test_pagerduty_keys),
        WITH_WORLD(test_link_and_output),
        WITH_WORLD(test_refusals),
        WITH_WORLD(test_placeholders_in_a_form_body),
        WITH_WORLD(test_pagerduty_cancelled),
        WITH_WORLD(test_pagerduty_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
