/* The input is an ofelia.ini. */
#include "../unit/model/label_laws.h"
#include "check.h"
#include "model/ofelia/ini.h"
#include "model/ofelia/job.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    (void)ofelia_ini_advice((struct bytes){data, size});
    auto_free char *text = strndup((const char *)data, size);
    auto_json cJSON *sections = NULL;
    struct error err;
    CHECK(text != NULL);
    if (ofelia_ini_read(text, &sections, &err) != STATUS_OK)
        return 0;

    const cJSON *section;
    cJSON_ArrayForEach(section, sections) {
        auto_buffer struct buffer remarks = {.limit = 1 << 20};
        auto_json cJSON *job = NULL;
        const struct ofelia_job from = {
            json_get_text(section, "type"), json_get(section, "keys"), "UTC", NULL, &remarks, &remarks, NULL};
        if (ofelia_translate(&from, &job, &err) == STATUS_OK)
            CHECK(!work_has_reference(job));
        (void)ofelia_advise_notifier(from.keys, OFELIA_MAIL, &remarks);
    }
    return 0;
}
