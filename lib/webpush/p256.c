#include "lib/webpush/p256.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <stdlib.h>

#include "lib/base/banned.h"

/* `scalar` may be NULL. */
static EVP_PKEY *make_key(const uint8_t point[WEBPUSH_POINT_LEN], const BIGNUM *scalar)
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
	OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
	OSSL_PARAM *params;
	EVP_PKEY *key = NULL;

	if (!ctx || !builder || EVP_PKEY_fromdata_init(ctx) != 1 ||
	    OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, SN_X9_62_prime256v1, 0) != 1 ||
	    OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point, WEBPUSH_POINT_LEN) != 1 ||
	    (scalar && OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_PRIV_KEY, scalar) != 1))
		abort();
	params = OSSL_PARAM_BLD_to_param(builder);
	if (!params)
		abort();
	if (EVP_PKEY_fromdata(ctx, &key, scalar ? EVP_PKEY_KEYPAIR : EVP_PKEY_PUBLIC_KEY, params) != 1)
		ERR_clear_error();
	OSSL_PARAM_free(params);
	OSSL_PARAM_BLD_free(builder);
	EVP_PKEY_CTX_free(ctx);
	return key;
}

EVP_PKEY *p256_private_key(const uint8_t scalar[P256_SCALAR_LEN], uint8_t point[WEBPUSH_POINT_LEN])
{
	EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
	EC_POINT *product = group ? EC_POINT_new(group) : NULL;
	BIGNUM *n = BN_bin2bn(scalar, P256_SCALAR_LEN, NULL);
	BN_CTX *ctx = BN_CTX_new();
	EVP_PKEY *key;

	if (!product || !n || !ctx || BN_nnmod(n, n, EC_GROUP_get0_order(group), ctx) != 1 ||
	    EC_POINT_mul(group, product, n, NULL, NULL, ctx) != 1 ||
	    EC_POINT_point2oct(group, product, POINT_CONVERSION_UNCOMPRESSED, point, WEBPUSH_POINT_LEN, ctx) !=
		    WEBPUSH_POINT_LEN)
		abort();
	key = make_key(point, n);
	if (!key)
		abort();
	BN_CTX_free(ctx);
	BN_clear_free(n);
	EC_POINT_free(product);
	EC_GROUP_free(group);
	return key;
}

EVP_PKEY *p256_public_key(const uint8_t point[WEBPUSH_POINT_LEN])
{
	return point[0] == POINT_CONVERSION_UNCOMPRESSED ? make_key(point, NULL) : NULL;
}
