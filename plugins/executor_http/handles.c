#include "handles.h"

CURL *handles_take(struct handles *handles)
{
    if (handles->count == 0) {
        return curl_easy_init();
    }

    /* The libcurl of the archives looks for the system's CA file in a reset. That file may be new. */
    CURL *easy = handles->kept[--handles->count];
    curl_easy_reset(easy);
    return easy;
}

void handles_give(struct handles *handles, CURL *easy)
{
    if (easy == NULL) {
        return;
    }
    if (handles->count == HANDLES_KEPT) {
        curl_easy_cleanup(easy);
        return;
    }
    curl_easy_reset(easy); /* frees credentials, too */
    handles->kept[handles->count++] = easy;
}

void handles_deinit(struct handles *handles)
{
    while (handles->count > 0) {
        curl_easy_cleanup(handles->kept[--handles->count]);
    }
}
