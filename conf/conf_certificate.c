#include "conf/conf_certificate.h"

#include "lib/base/banned.h"

bool conf_uses_own_certificate(const struct conf *c)
{
	const char *certificate, *key;

	conf_automatic_certificate(c, &certificate, &key);
	return key == c->own_key && !c->has_configured_certificate && !conf_has_uploaded_certificate(c);
}
