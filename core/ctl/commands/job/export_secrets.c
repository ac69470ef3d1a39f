#include "ctl/commands/job/export_secrets.h"

#include "ctl/manifest/job_match.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/text/safe.h"

enum {
    MASKED_TEXT_MAX = 64 * 1024, /* the places in one job */
    ESCAPED_TEXT_MAX = 8 * MASKED_TEXT_MAX,
    MASKED_SHOWN = 20, /* jobs that standard error names one by one */
};

void export_secrets_deinit(struct export_secrets *secrets)
{
    spool_deinit(&secrets->masked);
    spool_deinit(&secrets->references);
}

/* A user can choose some names in a config; a newline in one is escaped. False: out of memory. */
static bool add_line(struct spool *lines, const char *name, const struct buffer *places)
{
    auto_buffer struct buffer line = {.limit = OUT_BYTES_MAX};
    buffer_appendf(&line, "#   %s: ", name);
    text_append_safe(&line, places->data, places->size, TEXT_ONE_LINE);
    buffer_append_char(&line, '\n');
    spool_add(lines, buffer_bytes(&line));
    return line.failed == STATUS_OK;
}

/* JSON has no comments. The member "held" says why a job cannot run yet, and every import ignores it. */
static bool hold_masked(cJSON *job, const struct buffer *places)
{
    struct buffer text;
    buffer_init(&text, 2 * MASKED_TEXT_MAX);
    buffer_appendf(
        &text,
        "\"********\" stands for a secret in %s: before an import where this job does not exist, write the value, "
        "${env:NAME} or ${file:/path}",
        places->data);
    bool done = text.failed == STATUS_OK && cJSON_AddStringToObject(job, "held", text.data) != NULL;
    buffer_deinit(&text);
    return done;
}

static void add_masked(struct export_secrets *secrets, enum kind kind, cJSON *item, const struct buffer *places)
{
    const char *name = json_get_text(item, "name");
    secrets->lacks_memory |= !add_line(&secrets->masked, name, places);
    if (secrets->is_json && kind == KIND_JOB)
        secrets->lacks_memory |= !hold_masked(item, places);
    if (secrets->masked_count++ >= MASKED_SHOWN)
        return;

    auto_buffer struct buffer safe = {.limit = ESCAPED_TEXT_MAX};
    text_append_safe(&safe, places->data, places->size, TEXT_ONE_LINE);
    complain(NULL, "%s \"%s\": masked: %s", kinds[kind].noun, name, safe.data);
}

void export_secrets_add(struct export_secrets *secrets, enum kind kind, cJSON *item)
{
    const char *name = json_get_string(item, "name");
    if (name == NULL)
        return;
    if (kind == KIND_VARIABLE && json_has_true(item, "secret"))
        complain(NULL,
                 "variable \"%s\": the export has no value; on another cluster, run: chronosctl variable set %s%s",
                 name, name, json_has_true(item, "secret_by_name") ? "" : " --secret");

    auto_buffer struct buffer places = {.limit = MASKED_TEXT_MAX};
    if (job_append_references(&places, item) > 0) {
        secrets->lacks_memory |= !add_line(&secrets->references, name, &places);
        secrets->reference_count++;
    }

    buffer_clear(&places);
    if (job_append_masked(&places, item, NULL) > 0)
        add_masked(secrets, kind, item, &places);
}

int export_secrets_report(const struct export_secrets *secrets, const char *noun)
{
    if (secrets->masked_count > MASKED_SHOWN)
        complain(NULL, "... and %d more %ss", secrets->masked_count - MASKED_SHOWN, noun);
    if (secrets->masked_count > 0)
        complain(NULL,
                 "secrets of %d %s%s are not in the export: the server masks them as \"********\". Before you import a "
                 "masked %s as a new one, replace each mask with the value, ${env:NAME} or ${file:/path}",
                 secrets->masked_count, noun, secrets->masked_count == 1 ? "" : "s", noun);
    if (secrets->is_json && secrets->reference_count > 0) /* YAML has the references in its comment */
        complain(
            NULL,
            "%d %s%s refer%s to variables or files of the nodes (${env:NAME}, ${file:/path}), which are not in the export",
            secrets->reference_count, noun, secrets->reference_count == 1 ? "" : "s",
            secrets->reference_count == 1 ? "s" : "");
    return secrets->lacks_memory ? complain_no_memory() : EXIT_CODE_OK;
}

static void append_lines(struct invocation *invocation, const struct spool *lines)
{
    auto_spool_reader struct spool_reader reader = {.spool = lines};
    for (struct bytes line; spool_read(&reader, &line);) {
        buffer_append(&invocation->out, line.data, line.size);
        invocation_hold(invocation);
    }
    if (reader.failed != STATUS_OK)
        invocation->out.failed = reader.failed;
}

void export_secrets_append_comment(const struct export_secrets *secrets, int job_count, struct invocation *invocation)
{
    struct buffer *out = &invocation->out;
    buffer_appendf(out, "# %d job%s of Chronos. Secrets: %d masked, %d with references.\n", job_count,
                   job_count == 1 ? "" : "s", secrets->masked_count, secrets->reference_count);
    if (secrets->masked_count > 0)
        buffer_append_string(
            out,
            "# \"********\" stands for a secret that is not in this file. Before a job that has one is imported where it does not "
            "exist, write\n# the value there, or ${env:NAME} or ${file:/path}:\n");
    append_lines(invocation, &secrets->masked);

    if (secrets->reference_count > 0)
        buffer_append_string(out,
                             "# References are read where a job runs: the nodes need the same variables and files:\n");
    append_lines(invocation, &secrets->references);
}
