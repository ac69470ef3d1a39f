/* Makes authorities and certificates as PEM files in a temporary folder. */
#ifndef CHRONOS_TESTS_UNIT_TLS_CERTIFICATES_H
#define CHRONOS_TESTS_UNIT_TLS_CERTIFICATES_H

#include "lib/tls/tls.h"

enum { CERTIFICATE_PATH_SIZE = 256 };

struct certificate_files {
    char cert[CERTIFICATE_PATH_SIZE], key[CERTIFICATE_PATH_SIZE], ca[CERTIFICATE_PATH_SIZE];
};
struct tls_files certificate_tls(const struct certificate_files *files);

void certificates_begin(void); /* creates the folder */
void certificates_end(void);   /* deletes the folder and its content */
/* Makes an authority of this name; once per name. */
void certificate_authority(const char *name);
/* Makes a private key of this type ("ED25519") without a certificate. */
void certificate_key(const char *type, char ret_path[CERTIFICATE_PATH_SIZE]);
/* Makes a certificate signed by the authority for `names` ("DNS:chronos-1,IP:127.0.0.1"; NULL: none), valid for
 * `days` from now (negative: expired). `passphrase` encrypts the key; NULL: not encrypted. */
void certificate_make(const char *authority, const char *names, int days, const char *passphrase,
                      struct certificate_files *ret);

#endif
