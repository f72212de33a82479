/* bench/stream.c - see stream.h. */
#define ZLIB_CONST
#include "bench/stream.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zlib.h>

#include "bench/client.h"
#include "lib/base/mem.h"

#include "lib/base/banned.h"

#define PACKED_OCTETS 65536u
#define RAW_DEFLATE   (-MAX_WBITS) /* no header, no checksum: RFC 4978 3 */

struct packing {
	z_stream in, out;
	uint8_t came[PACKED_OCTETS];
};

struct stream {
	int fd;
	const char *where;
	SSL *tls;                /* NULL: none */
	struct packing *packing; /* NULL: uncompressed */
};

struct stream *stream_create(int fd, const char *where)
{
	struct stream *s = mem_zalloc(sizeof(*s));

	s->fd = fd;
	s->where = where;
	return s;
}

void stream_destroy(struct stream **at)
{
	struct stream *s = *at;

	*at = NULL;
	if (!s)
		return;
	if (s->packing) {
		inflateEnd(&s->packing->in);
		deflateEnd(&s->packing->out);
		mem_free(s->packing);
	}
	SSL_free(s->tls);
	close(s->fd);
	mem_free(s);
}

static SSL_CTX *tls_context;

static void make_tls_context(void)
{
	(void)signal(SIGPIPE, SIG_IGN); /* write() reports the error */
	tls_context = SSL_CTX_new(TLS_client_method());
	if (!tls_context || !SSL_CTX_set1_groups_list(tls_context, "X25519:P-256:P-384")) /* as mail clients offer */
		die("no TLS");
}

void stream_secure(struct stream *s)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, make_tls_context);
	s->tls = SSL_new(tls_context);
	if (!s->tls || SSL_set_fd(s->tls, s->fd) != 1 || SSL_connect(s->tls) != 1)
		die("%s: no TLS", s->where);
}

void stream_deflate(struct stream *s)
{
	s->packing = mem_zalloc(sizeof(*s->packing));
	if (inflateInit2(&s->packing->in, RAW_DEFLATE) != Z_OK ||
	    deflateInit2(&s->packing->out, Z_DEFAULT_COMPRESSION, Z_DEFLATED, RAW_DEFLATE, MAX_MEM_LEVEL,
			 Z_DEFAULT_STRATEGY) != Z_OK)
		die("no DEFLATE");
}

static size_t read_wire(struct stream *s, void *at, size_t room)
{
	ssize_t n = s->tls ? SSL_read(s->tls, at, (int)(room < INT32_MAX ? room : INT32_MAX)) : read(s->fd, at, room);

	if (n <= 0)
		die("%s: %s", s->where, n == 0 ? "hung up" : strerror(errno));
	return (size_t)n;
}

size_t stream_read(struct stream *s, void *at, size_t room)
{
	z_stream *in = s->packing ? &s->packing->in : NULL;

	if (!in)
		return read_wire(s, at, room);
	in->next_out = at;
	in->avail_out = (uInt)room;
	while (in->avail_out == room) {
		int done;

		if (in->avail_in == 0) {
			in->next_in = s->packing->came;
			in->avail_in = (uInt)read_wire(s, s->packing->came, PACKED_OCTETS);
		}
		done = inflate(in, Z_SYNC_FLUSH);
		if (done != Z_OK && done != Z_BUF_ERROR)
			die("%s: not DEFLATE", s->where);
	}
	return room - in->avail_out;
}

static void write_wire(struct stream *s, struct view octets, bool more)
{
	while (octets.len > 0) {
		ssize_t n = s->tls ? SSL_write(s->tls, octets.at, (int)octets.len)
				   : send(s->fd, octets.at, octets.len, MSG_NOSIGNAL | (more ? MSG_MORE : 0));

		if (n <= 0)
			die("%s: %s", s->where, strerror(errno));
		octets = view_from(octets, (size_t)n);
	}
}

void stream_write(struct stream *s, struct view octets, bool more)
{
	uint8_t packed[PACKED_OCTETS];
	z_stream *out = s->packing ? &s->packing->out : NULL;

	if (!out) {
		write_wire(s, octets, more);
		return;
	}
	out->next_in = octets.at;
	out->avail_in = (uInt)octets.len;
	do {
		out->next_out = packed;
		out->avail_out = sizeof(packed);
		if (deflate(out, more ? Z_NO_FLUSH : Z_SYNC_FLUSH) == Z_STREAM_ERROR)
			die("%s: no DEFLATE", s->where);
		write_wire(s, view_of(packed, sizeof(packed) - out->avail_out), more);
	} while (out->avail_out == 0);
}

int stream_fd(const struct stream *s)
{
	return s->fd;
}

bool stream_has_read_ahead(const struct stream *s)
{
	return (s->tls && SSL_pending(s->tls) > 0) || (s->packing && s->packing->in.avail_in > 0);
}
