#include <stdio.h>

int main(void)
{
    (void)puts("chronos-agent " CHRONOS_VERSION);
    return 0;
}
