#include "exec_credential.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <openssl/evp.h>

#include "../json_build.h"
#include "request.h"
#include "text.h"

static bool put_unless_absent(cJSON *object, const char *name, const char *text)
{
    return text == NULL || json_put_text(object, name, text);
}

static bool put_base64(cJSON *object, const char *name, const char *text)
{
    const size_t size = strlen(text); /* at most CREDENTIALS_FILE_MAX */
    char *encoded = malloc(size / 3 * 4 + 5);
    const bool fits = encoded != NULL &&
                      EVP_EncodeBlock((unsigned char *)encoded, (const unsigned char *)text, (int)size) >= 0 &&
                      json_put_text(object, name, encoded);

    free(encoded);
    return fits;
}

static bool add_cluster(cJSON *cluster, const struct credentials *credentials)
{
    return json_put_text(cluster, "server", credentials->server) &&
           put_unless_absent(cluster, "tls-server-name", credentials->server_name) &&
           put_unless_absent(cluster, "proxy-url", credentials->proxy) &&
           (credentials->authority == NULL ||
            put_base64(cluster, "certificate-authority-data", credentials->authority));
}

bool exec_credential_add_info(struct credentials *credentials)
{
    cJSON *info = cJSON_Parse("{\"kind\":\"ExecCredential\",\"spec\":{\"interactive\":false}}");
    const bool is_whole = json_put_text(info, "apiVersion", json_text_at(credentials->exec, "apiVersion")) &&
                          (!cJSON_IsTrue(json_member(credentials->exec, "provideClusterInfo")) ||
                           add_cluster(json_object_in(json_member(info, "spec"), "cluster"), credentials));
    char *text = is_whole ? cJSON_PrintUnformatted(info) : NULL;
    const bool fits = text != NULL && json_put_text(credentials->exec, "info", text);

    text_wipe(text);
    cJSON_Delete(info);
    return fits;
}

/* RFC 3339. The fraction is dropped. */
static bool read_time(const char *text, int64_t *ret_ms)
{
    struct tm parts = {0}, zone = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &parts);

    if (rest == NULL) {
        return false;
    }
    rest += strspn(rest, ".0123456789");
    const char *end = rest[0] == 'Z'                     ? rest + 1
                      : rest[0] == '+' || rest[0] == '-' ? strptime(rest + 1, "%H:%M", &zone)
                                                         : NULL;
    const int offset_s = (rest[0] == '-' ? -60 : 60) * (zone.tm_hour * 60 + zone.tm_min);
    *ret_ms = ((int64_t)timegm(&parts) - offset_s) * 1000;
    return end != NULL && end[0] == '\0';
}

static bool copy_member(const cJSON *status, const char *name, char **ret)
{
    const char *text = json_text_at(status, name);

    return text[0] == '\0' || (*ret = strdup(text)) != NULL;
}

static bool read_status(const cJSON *status, struct credentials *ret, int64_t *ret_expiry_ms, char *why)
{
    const char *expiry = json_text_at(status, "expirationTimestamp");

    if (!copy_member(status, "token", &ret->token) ||
        !copy_member(status, "clientCertificateData", &ret->certificate) ||
        !copy_member(status, "clientKeyData", &ret->key)) {
        return text_why(why, "gives more than the node's memory holds");
    }
    if ((ret->certificate == NULL) != (ret->key == NULL) || (ret->token == NULL && ret->certificate == NULL)) {
        return text_why(why, "must give status.token, or both clientCertificateData and clientKeyData");
    }
    if (ret->token != NULL && !credentials_trim_token(ret->token)) {
        return text_why(why, "must give a token of one word of 1 to %d characters", CREDENTIALS_TOKEN_MAX);
    }
    return expiry[0] == '\0' || read_time(expiry, ret_expiry_ms) ||
           text_why(why, "must give an expirationTimestamp such as 2030-01-02T03:04:05Z");
}

bool exec_credential_read(const char *output, const char *api_version, struct credentials *ret, int64_t *ret_expiry_ms,
                          char why[CLIENT_WHY_SIZE])
{
    cJSON *answer = cJSON_Parse(output);
    const bool is_credential = strcmp(json_text_at(answer, "kind"), "ExecCredential") == 0 &&
                               strcmp(json_text_at(answer, "apiVersion"), api_version) == 0;

    *ret = (struct credentials){.server = NULL};
    *ret_expiry_ms = 0;
    const bool ok = is_credential ? read_status(json_member(answer, "status"), ret, ret_expiry_ms, why)
                                  : text_why(why, "must print an ExecCredential of %s as JSON", api_version);
    json_wipe(answer);
    return ok;
}
