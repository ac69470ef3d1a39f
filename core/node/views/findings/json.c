/* Writes a list of findings and its verdict for the API. */
#include "node/views/findings/findings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "node/views/findings/kinds.h"

enum { LINE_MAX_BYTES = 1024 };

static const char *const severity_names[] = {
    [SEVERITY_PROBLEM] = "problem", [SEVERITY_WARNING] = "warning", [SEVERITY_NOTE] = "note"};

static void write_unless_empty(struct json_writer *w, const char *key, const struct buffer *text)
{
    if (text->size > 0)
        json_member_string(w, key, text->data);
}

static void write_if_given(struct json_writer *w, const char *key, const char *text)
{
    if (text != NULL)
        json_member_string(w, key, text);
}

/* --- the verdict --- */

static void append_headline(const struct finding_list *list, enum finding_kind worst, struct buffer *out)
{
    if (worst == FINDING_KIND_COUNT || finding_kinds[worst].severity == SEVERITY_NOTE) {
        buffer_append_string(out, "No problems");
    } else if (finding_kinds[worst].headline != NULL) {
        buffer_append_string(out, finding_kinds[worst].headline);
    } else {
        buffer_append_string(out, list->tallies[worst].is_cut ? "At least " : "");
        finding_kind_append_count(worst, list->tallies[worst].count, out);
    }
}

void findings_write_verdict(const struct finding_list *list, struct json_writer *w)
{
    enum finding_kind worst = 0;
    while (worst < FINDING_KIND_COUNT && list->tallies[worst].found == 0)
        worst++;

    auto_buffer struct buffer headline = {.limit = LINE_MAX_BYTES};
    append_headline(list, worst, &headline);
    if (headline.failed != STATUS_OK)
        w->out->failed = headline.failed;

    json_key(w, "verdict");
    json_object_begin(w);
    json_member_string(w, "severity",
                       worst < FINDING_KIND_COUNT ? severity_names[finding_kinds[worst].severity] : "ok");
    json_member_string(w, "headline", headline.data);
    json_object_end(w);
}

/* --- the list --- */

static void write_link(const struct listed_finding *finding, const char *run, struct json_writer *w)
{
    char link[sizeof "#/jobs/" + JOB_NAME_TEXT_SIZE + ID_TEXT_SIZE];
    if (finding->link.size > 0) {
        json_member_string(w, "link", finding->link.data);
    } else if (run != NULL) {
        (void)snprintf(link, sizeof link, "#/runs/%s", run);
        json_member_string(w, "link", link);
    } else if (finding->job_name[0] != '\0') {
        (void)snprintf(link, sizeof link, "#/jobs/%s", finding->job_name);
        json_member_string(w, "link", link);
    } else {
        write_if_given(w, "link", finding_kinds[finding->kind].link);
    }
}

/* Writes the fields of one finding into an open object. */
static void write_fields(const struct listed_finding *finding, struct json_writer *w)
{
    const struct finding_kind_row *row = &finding_kinds[finding->kind];
    json_member_string(w, "kind", row->name);
    json_member_string(w, "severity", severity_names[row->severity]);
    write_unless_empty(w, "subject", &finding->subject);
    write_unless_empty(w, "text", &finding->text);
    if (finding->at_ms != 0) {
        json_member_time(w, "time", finding->at_ms);
        write_if_given(w, "time_label", row->time_label);
    }
    write_unless_empty(w, "remark", &finding->remark);

    const bool has_job = finding->job_name[0] != '\0';
    write_unless_empty(w, "advice", &finding->advice);
    if (finding->advice.size == 0 && !has_job)
        write_if_given(w, "advice", row->advice);

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &finding->run, id);
    const char *run = id_is_zero(&finding->run) ? NULL : id;
    write_link(finding, run, w);
    if (has_job)
        json_member_string(w, "job_name", finding->job_name);
    write_if_given(w, "execution_id", run);

    if (finding->details.size > 0) {
        json_key(w, "details");
        json_raw(w, finding->details.data, finding->details.size);
    }
}

/* Says that the list leaves out findings of this kind, and where they are. */
static void write_more(const struct finding_list *list, enum finding_kind kind, uint32_t listed, struct json_writer *w)
{
    const struct finding_tally *tally = &list->tallies[kind];
    char text[sizeof "and at least 4294967295 more"];
    (void)snprintf(text, sizeof text, "and %s%" PRIu32 " more", tally->is_cut ? "at least " : "",
                   tally->found - listed);

    json_key(w, "more");
    json_object_begin(w);
    json_member_string(w, "text", text);
    write_if_given(w, "advice", finding_kinds[kind].advice);
    write_if_given(w, "link", finding_kinds[kind].link);
    json_object_end(w);
}

static void write_kind(const struct finding_list *list, enum finding_kind kind, uint32_t limit, struct json_writer *w)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < list->count && count < limit; i++)
        count += list->items[i].kind == kind;

    for (uint32_t i = 0, written = 0; written < count; i++) {
        if (list->items[i].kind != kind)
            continue;

        json_object_begin(w);
        write_fields(&list->items[i], w);
        if (++written == count && list->tallies[kind].found > count)
            write_more(list, kind, count, w);
        json_object_end(w);
    }
}

static void write_view(const struct finding_list *list, const char *view, struct json_writer *w)
{
    bool is_open = false;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct listed_finding *finding = &list->items[i];
        const char *own = finding_kinds[finding->kind].view;
        if (own == NULL || strcmp(own, view) != 0)
            continue;

        if (!is_open) {
            json_key(w, view);
            json_array_begin(w);
            is_open = true;
        }
        json_raw(w, finding->details.data, finding->details.size);
        if (finding->further_details.size > 0)
            buffer_append(w->out, finding->further_details.data, finding->further_details.size);
    }

    if (is_open)
        json_array_end(w);
}

void findings_write(const struct finding_list *list, uint32_t limit, struct json_writer *w)
{
    json_key(w, "findings");
    json_array_begin(w);
    for (enum finding_kind kind = 0; kind < FINDING_KIND_COUNT; kind++)
        if (list->tallies[kind].found > 0)
            write_kind(list, kind, limit, w);
    json_array_end(w);

    write_view(list, "early_warnings", w);
    write_view(list, "run_warnings", w);
    write_view(list, "notices", w);
}
