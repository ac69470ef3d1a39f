#include "forms.h"

#include <stdlib.h>

#include <chronos/plugin_error.h>

#include "client/request.h"
#include "json_build.h"

#define DIGITS "0123456789"
#define LOWER "abcdefghijklmnopqrstuvwxyz" DIGITS "._-"
#define refuse(err, ...) (plugin_error(err, CHRONOS_INVALID, 0, __VA_ARGS__) == CHRONOS_OK)

static bool is_image(const char *text)
{
    const char *slash = strrchr(text, '/'), *name = slash != NULL ? slash + 1 : text;
    const size_t size = strspn(name, LOWER);

    return text[strspn(text, LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ/:@[]")] == '\0' && strchr("/:@.-", text[0]) == NULL &&
           strstr(text, "//") == NULL && size > 0 && strchr(":@", name[size]) != NULL &&
           strchr(":@", text[strlen(text) - 1]) == NULL;
}

static bool is_unit(const char *unit)
{
    if (unit[0] == '\0' || unit[1] == '\0') {
        return strchr("numkMGTPE", unit[0]) != NULL;
    }
    if (strcmp(unit + 1, "i") == 0) {
        return strchr("KMGTPE", unit[0]) != NULL;
    }
    const char *exponent = unit + 1 + (unit[1] == '+' || unit[1] == '-');
    return strchr("eE", unit[0]) != NULL && exponent[0] != '\0' && exponent[strspn(exponent, DIGITS)] == '\0';
}

/* NULL: the text is no quantity. */
static const char *unit_of(const char *text)
{
    const char *at = text + (text[0] == '+');
    const size_t whole = strspn(at, DIGITS), point = at[whole] == '.', fraction = strspn(at + whole + point, DIGITS);

    at += whole + point + fraction;
    return whole + fraction > 0 && is_unit(at) ? at : NULL;
}

static bool check_quantity(const cJSON *value, const char *prefix, const char *group, struct chronos_error *err)
{
    const char *text = cJSON_IsString(value) ? value->valuestring : "", *unit = unit_of(text);
    const bool is_size = strcmp(value->string, "memory") == 0 || strcmp(value->string, "ephemeral-storage") == 0;

    if (cJSON_IsNull(value) || (cJSON_IsNumber(value) && value->valuedouble >= 0)) {
        return true;
    }
    if (unit == NULL) {
        return refuse(err, "%sresources: %s.%.64s: \"%.32s\" is not a quantity; write it like %s", prefix, group,
                      value->string, text, is_size ? "512Mi or 1G" : "2 or 500m");
    }
    /* Kubernetes itself writes 1.2Gi as 1288490188800m. */
    return !is_size || unit[0] != 'm' || strtod(text, NULL) >= 1e7 ||
           refuse(err, "%sresources: %s.%s: \"%.32s\" counts thousandths of a byte; write Mi instead of m", prefix,
                  group, value->string, text);
}

static bool check_group(const cJSON *container, const char *prefix, const char *name, struct chronos_error *err)
{
    const cJSON *group = json_member(json_member(container, "resources"), name), *value;

    cJSON_ArrayForEach(value, group) {
        if (value->string != NULL && !check_quantity(value, prefix, name, err)) {
            return false;
        }
    }
    return true;
}

bool forms_check(const cJSON *container, const char *prefix, struct chronos_error *err)
{
    const char *image = json_text_at(container, "image");

    if (image[0] != '\0' && strstr(image, "${") == NULL && !is_image(image)) {
        return refuse(err,
                      "%simage: \"%.80s\" is not the name of an image; write it like registry.example.com/report:3",
                      prefix, image);
    }
    return check_group(container, prefix, "requests", err) && check_group(container, prefix, "limits", err);
}
