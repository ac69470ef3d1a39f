/* Messages between the node and the process of a plugin, from a plugin that has overwritten memory. What is accepted
 * can be used without a crash, and written again gives the same bytes. The first byte selects the message. */
#include "check.h"
#include "exec/isolation/wire.h"

static struct buffer again;

static void check_run(struct reader body)
{
    struct wire_run run;
    const uint8_t *begin = body.at;
    if (!wire_take_run(&body, &run))
        return;
    wire_put_run(&again, &run.run);
    CHECK(again.size == (size_t)(body.end - begin) && memcmp(again.data, begin, again.size) == 0);
    wire_run_deinit(&run);
}

static void check_result(struct reader body)
{
    const uint8_t *begin = body.at;
    const struct chronos_result result = wire_take_result(&body);
    if (reader_done(&body)) {
        wire_put_result(&again, &result);
        CHECK(again.size == (size_t)(body.end - begin) && memcmp(again.data, begin, again.size) == 0);
    }
    wire_result_deinit(&result);
}

static void check_component(struct reader body)
{
    static struct wire_component component;
    struct error ignored;
    if (!wire_take_component(&body, &component) ||
        plugin_schema_new(component.options, component.option_count, sizeof component.options[0],
                          &component.component.schema, &ignored) != STATUS_OK)
        return;
    wire_put_component(&again, &component.component);
    CHECK(again.size > 0);
    plugin_schema_free(component.component.schema);
}

static void check_log(struct reader body)
{
    struct log_field fields[WIRE_LOG_FIELDS_MAX + 1];
    enum log_level level;
    if (wire_take_log(&body, &level, fields))
        log_write(level, fields);
}

static void check_instance(struct reader body)
{
    struct plugin_params params;
    (void)wire_take_instance(&body);
    if (wire_take_params(&body, &params))
        plugin_params_deinit(&params);
}

static void ignore(enum log_level level, const struct log_field *fields)
{
    CHECK((unsigned)level < LOG_LEVEL_COUNT && fields[0].key != NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const checks[])(struct reader body) = {check_run, check_result, check_component, check_log,
                                                         check_instance};
    if (size == 0)
        return 0;
    log_pass_to(ignore);
    buffer_init(&again, PLUGIN_FRAME_MAX);
    checks[data[0] % (sizeof checks / sizeof checks[0])](reader_of(data + 1, size - 1));
    buffer_deinit(&again);
    return 0;
}
