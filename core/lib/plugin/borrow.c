/* Link-time optimisation removes the calls of these functions. */
#include "lib/plugin/borrow.h"

void borrow_begin(const void *lender, const void *group, struct bytes *bytes)
{
    (void)lender;
    (void)group;
    (void)bytes;
}

void borrow_end(const void *lender)
{
    (void)lender;
}

void borrow_end_group(const void *group)
{
    (void)group;
}
