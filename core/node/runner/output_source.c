#include "node/runner/output_source.h"

#include "node/runner/runner_internal.h"

void output_source_init(struct output_source *source, struct runner *runner, const struct id *id, uint32_t number)
{
    const struct attempt *attempt = attempts_find(&runner->attempts, id, number);
    const struct local_key key = local_key(id, number);
    struct capture *capture =
        attempt != NULL ? attempts_capture(&runner->attempts, attempt) : host_outputs_find(&runner->host_outputs, &key);
    const bool is_open = capture != NULL && (attempt == NULL || attempt->phase < ATTEMPT_FINISHED);
    if (capture == NULL && runner->writer != NULL)
        capture = local_writer_find_output(runner->writer, &key, true);
    *source = (struct output_source){.local = runner->local, .key = key, .capture = capture};
    /* An open capture shows its first half. */
    if (is_open)
        source->whole_below = (uint64_t)runner->config.captured_output_bytes / 2;
    else if (capture != NULL && capture_total(capture) <= capture_kept(capture).size)
        source->whole_below = UINT64_MAX;
}

void output_source_deinit(struct output_source *source)
{
    capture_unref(source->capture);
    source->capture = NULL;
}

enum status output_source_read(const struct output_source *source, uint64_t offset, size_t max, struct buffer *out,
                               bool *ret_is_cut, struct error *err)
{
    if (source->capture == NULL) {
        struct stored_sizes sizes;
        const enum status status = local_read_kept_part(source->local, &source->key, offset, max, out, &sizes, err);
        if (status == STATUS_OK)
            *ret_is_cut = sizes.kept < sizes.written;
        return status;
    }
    *ret_is_cut = capture_read(source->capture, offset, max, out) >= source->whole_below;
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "cannot buffer the output of a run");
}
