/* The forms of notifiers: services whose messages the http executor writes. A row supplies the flag of `chronosctl
 * notifier set`, the choice on the web page (node/web/page/fields.js) and the masking of the URL. The writer of each
 * form is in plugins/executor_http/form.c.
 *
 * chronosctl compiles forms.c too, so that file calls no other module. */
#ifndef CHRONOS_LIB_OPTIONS_FORMS_H
#define CHRONOS_LIB_OPTIONS_FORMS_H

#include <stddef.h>

struct notifier_form {
    const char *name;   /* value of the option `form`, and name of the flag */
    const char *label;  /* "Microsoft Teams" */
    const char *member; /* the option that takes the address */
    const char *url;    /* the service's fixed URL; NULL: the address is the URL, and its path is a secret */
    const char *address_label;
    const char *flag_value, *flag_help;
};

extern const struct notifier_form notifier_forms[];
extern const size_t notifier_form_count;
enum { NOTIFIER_FORMS_MAX = 16 };

/* NULL: no form has this name. */
const struct notifier_form *notifier_form_find(const char *name, size_t size);

#endif
