/* net/curl_handle.c - how all handles of libcurl are set up (curl_handle.h). */
#include "net/curl_handle.h"

#include <openssl/ssl.h>
#include <pthread.h>

#include "base/banned.h"

static void set_up_library(void)
{
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		abort(); /* only without memory: base/fail.h */
}

/* Those that OpenSSL knows, and not those that libcurl was built with. */
static CURLcode trust_machine(CURL *curl, void *ctx, void *unused)
{
	(void)curl;
	(void)unused;
	return SSL_CTX_set_default_verify_paths(ctx) == 1 ? CURLE_OK : CURLE_SSL_CACERT_BADFILE;
}

CURL *curl_handle(CURL *old, const char *ca_file)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	CURL *curl = old;

	(void)pthread_once(&once, set_up_library);
	if (old)
		curl_easy_reset(old);
	else
		curl = curl_easy_init();
	if (!curl)
		abort();
	(void)curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 0L);
	(void)curl_easy_setopt(curl, CURLOPT_PROXY, "");
	(void)curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	(void)curl_easy_setopt(curl, CURLOPT_CAINFO, ca_file);
	(void)curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
	if (!ca_file)
		(void)curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, trust_machine);
	return curl;
}

/* Less than `n`: libcurl ends the transfer. */
static size_t take(char *at, size_t unused, size_t n, void *to)
{
	struct buf *body = to;

	(void)unused; /* 1 */
	buf_put(body, view_of(at, n));
	return buf_fits(body) ? n : 0;
}

void curl_handle_answer(CURL *curl, struct buf *body)
{
	(void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take);
	(void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, body);
}

/* Other than 0: libcurl ends the transfer. */
static int look_up(void *ctx, curl_off_t to_come, curl_off_t came, curl_off_t to_go, curl_off_t went)
{
	const struct curl_patience *p = ctx;

	(void)to_come;
	(void)came;
	(void)to_go;
	(void)went;
	return p->is_vain && p->is_vain(p->ctx);
}

void curl_handle_patience(CURL *curl, struct curl_patience *p)
{
	(void)curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
	(void)curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, look_up);
	(void)curl_easy_setopt(curl, CURLOPT_XFERINFODATA, p);
}
