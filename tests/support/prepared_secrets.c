/* tests/support/prepared_secrets.c - LD_PRELOAD: hands a node the DKIM key and the password hashes of its fixture.
 *
 * prepared_secrets.py sets the environment:
 *     PREPARED_KEY        the first RSA key that the node asks for, as PEM
 *     PREPARED_HASHES     how many password hashes the fixture asks for
 *     PREPARED_LOGINS     how many logins may match a prepared hash without computing it again
 *     PREPARED_<digest>   the argon2id hash of the password with this SHA-256 digest
 * Every later call reaches the real library, except that a long PBKDF2 derivation is not repeated. */
#include <argon2.h>
#include <dlfcn.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REAL(function) ((__typeof__(&(function)))dlsym(RTLD_NEXT, #function))
#define PREFIX         "PREPARED_"

static EVP_PKEY *take_key(void)
{
	static atomic_bool is_taken;
	EVP_PKEY *key;
	BIO *pem;

	if (!getenv(PREFIX "KEY") || atomic_exchange(&is_taken, 1))
		return NULL;
	pem = BIO_new_mem_buf(getenv(PREFIX "KEY"), -1);
	key = PEM_read_bio_PrivateKey(pem, NULL, NULL, NULL);
	BIO_free(pem);
	return key;
}

EVP_PKEY *EVP_PKEY_Q_keygen(OSSL_LIB_CTX *libctx, const char *propq, const char *type, ...)
{
	EVP_PKEY *key;
	va_list more;

	va_start(more, type);
	if (strcmp(type, "RSA") == 0) {
		key = take_key();
		if (!key)
			key = REAL(EVP_PKEY_Q_keygen)(libctx, propq, type, va_arg(more, size_t));
	} else if (strcmp(type, "EC") == 0) {
		key = REAL(EVP_PKEY_Q_keygen)(libctx, propq, type, va_arg(more, const char *));
	} else {
		key = REAL(EVP_PKEY_Q_keygen)(libctx, propq, type);
	}
	va_end(more);
	return key;
}

static const char *take_hash(const void *password, size_t len, atomic_long *taken, const char *count)
{
	unsigned char digest[SHA256_DIGEST_LENGTH];
	char name[sizeof(PREFIX) + 2 * sizeof(digest)] = PREFIX;

	if (!count || (*taken)++ >= strtol(count, NULL, 10))
		return NULL;
	SHA256(password, len, digest);
	for (size_t i = 0; i < sizeof(digest); i++)
		(void)snprintf(name + strlen(PREFIX) + 2 * i, 3, "%02x", digest[i]);
	return getenv(name);
}

int argon2id_hash_encoded(const uint32_t t_cost, const uint32_t m_cost, const uint32_t parallelism, const void *pwd,
			  const size_t pwdlen, const void *salt, const size_t saltlen, const size_t hashlen,
			  char *encoded, const size_t encodedlen)
{
	static atomic_long taken;
	const char *hash = take_hash(pwd, pwdlen, &taken, getenv(PREFIX "HASHES"));
	char cost[64];

	(void)snprintf(cost, sizeof(cost), "$m=%u,t=%u,p=%u$", m_cost, t_cost, parallelism);
	if (!hash || !strstr(hash, cost))
		return REAL(argon2id_hash_encoded)(t_cost, m_cost, parallelism, pwd, pwdlen, salt, saltlen, hashlen,
						   encoded, encodedlen);
	(void)snprintf(encoded, encodedlen, "%s", hash);
	return ARGON2_OK;
}

int argon2id_verify(const char *encoded, const void *pwd, const size_t pwdlen)
{
	static atomic_long taken;
	const char *hash = take_hash(pwd, pwdlen, &taken, getenv(PREFIX "LOGINS"));

	return hash && strcmp(hash, encoded) == 0 ? ARGON2_OK : REAL(argon2id_verify)(encoded, pwd, pwdlen);
}

/* PBKDF2. ---------------------------------------------------------------------------------------------------------- */

#define DERIVATIONS_MAX 64u
#define LONG_ITERATIONS 100000

/* Tests search a node's memory for keys, so a key is kept encrypted by its own inputs. */
static struct derivation {
	unsigned char name[SHA256_DIGEST_LENGTH], key[SHA256_DIGEST_LENGTH];
} derivations[DERIVATIONS_MAX];
static unsigned n_derivations;
static pthread_mutex_t derivations_lock = PTHREAD_MUTEX_INITIALIZER;

static void mask(const unsigned char *key, const struct derivation *inputs, unsigned char *out)
{
	for (size_t i = 0; i < SHA256_DIGEST_LENGTH; i++)
		out[i] = key[i] ^ inputs->key[i];
}

int PKCS5_PBKDF2_HMAC(const char *pass, int passlen, const unsigned char *salt, int saltlen, int iter,
		      const EVP_MD *digest, int keylen, unsigned char *out)
{
	struct derivation inputs;
	int is_done = 0;

	if (iter < LONG_ITERATIONS || digest != EVP_sha256() || keylen != SHA256_DIGEST_LENGTH)
		return REAL(PKCS5_PBKDF2_HMAC)(pass, passlen, salt, saltlen, iter, digest, keylen, out);
	REAL(PKCS5_PBKDF2_HMAC)(pass, passlen, salt, saltlen, 1, digest, sizeof(inputs), (unsigned char *)&inputs);
	memcpy(inputs.name, &iter, sizeof(iter));
	pthread_mutex_lock(&derivations_lock);
	for (unsigned i = 0; i < DERIVATIONS_MAX && !is_done; i++) {
		is_done = memcmp(derivations[i].name, inputs.name, sizeof(inputs.name)) == 0;
		if (is_done)
			mask(derivations[i].key, &inputs, out);
	}
	pthread_mutex_unlock(&derivations_lock);
	if (!is_done && REAL(PKCS5_PBKDF2_HMAC)(pass, passlen, salt, saltlen, iter, digest, keylen, out)) {
		mask(out, &inputs, inputs.key);
		pthread_mutex_lock(&derivations_lock);
		derivations[n_derivations++ % DERIVATIONS_MAX] = inputs;
		pthread_mutex_unlock(&derivations_lock);
		is_done = 1;
	}
	OPENSSL_cleanse(&inputs, sizeof(inputs));
	return is_done;
}
