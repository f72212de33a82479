/* conf/conf_secret.c - the secrets for OAuth and LDAP, from their files or from the store. */
#include <errno.h>
#include <openssl/crypto.h>
#include <unistd.h>

#include "conf/conf_ldap.h"
#include "lib/base/text.h"
#include "lib/confine/broker.h"

#include "lib/base/banned.h"

#define SECRET_MAX 1024u /* bytes; ours */

static enum fail read_first_line(const char *path, struct buf *out, struct failure *why)
{
	FILE *file = broker_fopen(path);
	enum fail f = FAIL_NONE;
	struct buf text;
	struct view rest;
	ssize_t n;

	buf_init(&text, SECRET_MAX);
	n = !file ? -1 : read(fileno(file), buf_reserve(&text, SECRET_MAX), SECRET_MAX);
	if (n < 0)
		f = fail_errno(why, errno, "cannot read %s", path);
	text.len = n > 0 ? (size_t)n : 0;
	if (f == FAIL_NONE && (f = text_decode(&text, TEXT_KEEP_BYTES, why)) != FAIL_NONE)
		fail_prefix(why, "%s", path);
	rest = buf_view(&text);
	if (f == FAIL_NONE)
		buf_put(out, view_trim(view_cut(&rest, '\n')));
	if (file)
		(void)fclose(file);
	if (text.at)
		OPENSSL_cleanse(text.at, text.room);
	buf_finish(&text);
	return f == FAIL_NONE ? f : FAIL_LATER;
}

enum fail conf_oauth_secret(const struct conf *conf, struct buf *out, struct failure *why)
{
	if (conf->oauth_secret)
		return read_first_line(conf->oauth_secret, out, why);
	if (conf->oauth_stored_secret)
		buf_puts(out, conf->oauth_stored_secret);
	return FAIL_NONE;
}

enum fail conf_ldap_secret(const struct conf *conf, struct buf *out, struct failure *why)
{
	if (conf->ldap.secret)
		return read_first_line(conf->ldap.secret, out, why);
	if (conf->ldap.stored_secret)
		buf_puts(out, conf->ldap.stored_secret);
	return FAIL_NONE;
}
