/* lib/webpush/p256.h - P-256 keys from their raw forms.  Internal to lib/webpush/.  Running out of memory ends the
 * process. */
#ifndef LIB_WEBPUSH_P256_H
#define LIB_WEBPUSH_P256_H

#include <openssl/evp.h>

#include "lib/webpush/webpush.h"

#define P256_SCALAR_LEN 32u /* bytes */

/* Returns the key pair of a big-endian scalar, which is reduced modulo the group's order, and writes its point. */
EVP_PKEY *p256_private_key(const uint8_t scalar[P256_SCALAR_LEN], uint8_t point[WEBPUSH_POINT_LEN]);
/* Returns NULL if the point is not on the curve. */
EVP_PKEY *p256_public_key(const uint8_t point[WEBPUSH_POINT_LEN]);

#endif
