/* tests/sending/slow_handshake.c - for LD_PRELOAD: delays a TLS client as a busy machine does.
 *
 * A write that needs the server's part of the handshake returns only once that has arrived. */
#include <dlfcn.h>
#include <openssl/ssl.h>
#include <poll.h>

#define WAIT_MS 10000

int SSL_write_ex(SSL *s, const void *buf, size_t num, size_t *written)
{
	int (*real)(SSL *, const void *, size_t, size_t *);
	int result;

	*(void **)&real = dlsym(RTLD_NEXT, "SSL_write_ex");
	result = real(s, buf, num, written);
	if (result != 1 && !SSL_is_server(s) && SSL_want_read(s))
		(void)poll(&(struct pollfd){ .fd = SSL_get_fd(s), .events = POLLIN }, 1, WAIT_MS);
	return result;
}
