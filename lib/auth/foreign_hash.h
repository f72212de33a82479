/* lib/auth/foreign_hash.h - password hashes of other mail servers, so that migrated users keep their passwords.
 *
 *     {SHA512-CRYPT}$6$…   {BLF-CRYPT}$2y$…   $5$…   $1$…   {CRYPT}…   crypt(3)
 *     {SSHA512}…   {SSHA256.HEX}…   {SHA}…   {SMD5}…   {PLAIN-MD5}…    a digest, optionally salted
 *     {ARGON2ID}$argon2id$…   $argon2i$…                               RFC 9106; Posthorn itself uses argon2id
 *     {PBKDF2}…   {SCRAM-SHA-256}…   {SCRAM-SHA-1}…   {CRAM-MD5}…      as Dovecot writes them
 *     $bcrypt-sha256$…                                                 Passlib's, which Mailu uses
 */
#ifndef LIB_AUTH_FOREIGN_HASH_H
#define LIB_AUTH_FOREIGN_HASH_H

#include "lib/base/buf.h"
#include "lib/base/fail.h"

#define HASH_TEXT_MAX   256u                              /* bytes of a stored password hash; ours */
#define OWN_HASH_PREFIX "$argon2id$v=19$m=19456,t=2,p=1$" /* what password_derive writes */

/* Appends the form of `typed` to store.  FAIL_REFUSED: unsupported, malformed or too costly (hash_cost.h).  Takes as
 * long as a password check. */
enum fail foreign_hash_read(struct view typed, struct buf *out, struct failure *why);
/* True if the stored hash is anything other than argon2id with our parameters. */
bool foreign_hash_is(struct view text);
/* No password fits a hash that is too costly. */
bool foreign_hash_fits(struct view text, struct view password);

#endif
