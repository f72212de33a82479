/* node/http/autoconfig_formats.c - writes the settings of autoconfig.h in each mail client vendor's format. */
#include <xxhash.h>

#include "davd/davd.h"
#include "lib/xml/xml.h"
#include "node/http/autoconfig.h"

#include "lib/base/banned.h"

#define XML_HEAD "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"

static void put_number(struct buf *b, const char *name, unsigned number)
{
	buf_printf(b, "<%s>%u</%s>\n", name, number, name);
}

/* Thunderbird. ----------------------------------------------------------------------------------------------------- */

static void put_thunderbird_dav(const struct autoconfig_settings *s, const char *element, const char *type,
				struct buf *out)
{
	if (s->dav_port == 0)
		return;
	buf_printf(out, "<%s type=\"%s\">\n", element, type);
	xml_put(out, "username", VIEW("%EMAILADDRESS%"));
	xml_put(out, "authentication", VIEW("http-basic"));
	buf_puts(out, "<serverURL>https://");
	xml_put_text(out, s->host);
	if (s->dav_port != 443)
		buf_printf(out, ":%u", s->dav_port);
	buf_printf(out, DAV_ROOT_PATH "</serverURL>\n</%s>\n", element);
}

/* wiki.mozilla.org/Thunderbird:Autoconfiguration:ConfigFileFormat.  The client takes the first server that it can use,
 * and fills in the address. */
void autoconfig_put_thunderbird(const struct autoconfig_settings *s, struct buf *out)
{
	buf_puts(out, XML_HEAD "<clientConfig version=\"1.1\">\n<emailProvider id=\"");
	xml_put_text(out, s->domain);
	buf_puts(out, "\">\n");
	xml_put(out, "domain", s->domain);
	xml_put(out, "displayName", s->domain);
	xml_put(out, "displayShortName", s->domain);
	for (unsigned i = 0; i < s->n_servers; i++) {
		const struct autoconfig_server *server = &s->servers[i];
		const char *element = strcmp(server->protocol, "smtp") == 0 ? "outgoingServer" : "incomingServer";

		buf_printf(out, "<%s type=\"%s\">\n", element, server->protocol);
		xml_put(out, "hostname", s->host);
		put_number(out, "port", server->port);
		xml_put(out, "socketType", server->starttls ? VIEW("STARTTLS") : VIEW("SSL"));
		xml_put(out, "authentication", VIEW("password-cleartext")); /* within TLS */
		xml_put(out, "username", VIEW("%EMAILADDRESS%"));
		buf_printf(out, "</%s>\n", element);
	}
	buf_puts(out, "</emailProvider>\n");
	put_thunderbird_dav(s, "addressBook", "carddav", out);
	put_thunderbird_dav(s, "calendar", "caldav", out);
	buf_puts(out, "</clientConfig>\n");
}

/* Outlook. --------------------------------------------------------------------------------------------------------- */

/* MS-OXDSCLI 2.2.4 has one server for each protocol. */
static void put_outlook_server(const struct autoconfig_settings *s, const char *protocol, const char *type,
			       struct buf *out)
{
	const struct autoconfig_server *server = autoconfig_find_server(s, protocol);

	if (!server)
		return;
	buf_puts(out, "<Protocol>\n");
	xml_put(out, "Type", view_str(type));
	xml_put(out, "Server", s->host);
	put_number(out, "Port", server->port);
	if (s->address.len > 0)
		xml_put(out, "LoginName", s->address);
	xml_put(out, "DomainRequired", VIEW("off"));
	xml_put(out, "SPA", VIEW("off"));
	if (server->starttls)
		xml_put(out, "Encryption", VIEW("TLS"));
	else
		xml_put(out, "SSL", VIEW("on"));
	xml_put(out, "AuthRequired", VIEW("on"));
	buf_puts(out, "</Protocol>\n");
}

void autoconfig_put_outlook(const struct autoconfig_settings *s, struct buf *out)
{
	buf_puts(
		out, XML_HEAD
		"<Autodiscover xmlns=\"http://schemas.microsoft.com/exchange/autodiscover/responseschema/2006\">\n"
		"<Response xmlns=\"http://schemas.microsoft.com/exchange/autodiscover/outlook/responseschema/2006a\">\n"
		"<Account>\n<AccountType>email</AccountType>\n<Action>settings</Action>\n");
	put_outlook_server(s, "imap", "IMAP", out);
	put_outlook_server(s, "pop3", "POP3", out);
	put_outlook_server(s, "smtp", "SMTP", out);
	buf_puts(out, "</Account>\n</Response>\n</Autodiscover>\n");
}

/* Apple. ----------------------------------------------------------------------------------------------------------- */

static void put_string(struct buf *b, const char *key, struct view value)
{
	xml_put(b, "key", view_str(key));
	xml_put(b, "string", value);
}

/* Appends a payload's identifiers.  The UUID (RFC 9562 5.8) is derived from the address, so a newer profile replaces
 * the old one. */
static void put_names(struct buf *b, const struct autoconfig_settings *s, uint64_t part, const char *type)
{
	const XXH128_hash_t hash = XXH3_128bits_withSeed(s->address.at, s->address.len, part);
	struct buf uuid;

	buf_init(&uuid, 64);
	buf_printf(&uuid, "%08X-%04X-8%03X-%04X-%012llX", (unsigned)(hash.high64 >> 32),
		   (unsigned)(hash.high64 >> 16 & 0xffff), (unsigned)(hash.high64 & 0xfff),
		   (unsigned)(hash.low64 >> 48 & 0x3fff) | 0x8000, (unsigned long long)hash.low64 & 0xffffffffffff);
	put_string(b, "PayloadType", view_str(type));
	put_string(b, "PayloadUUID", buf_view(&uuid));
	xml_put(b, "key", VIEW("PayloadIdentifier"));
	buf_printf(b, "<string>posthorn.%.*s</string>\n", VIEW_FMT(buf_view(&uuid)));
	xml_put(b, "key", VIEW("PayloadVersion"));
	put_number(b, "integer", 1);
	put_string(b, "PayloadDisplayName", s->address);
	buf_finish(&uuid);
}

static void put_apple_server(const struct autoconfig_settings *s, const struct autoconfig_server *server,
			     const char *way, struct buf *out)
{
	buf_printf(out, "<key>%sMailServerHostName</key>\n", way);
	xml_put(out, "string", s->host);
	buf_printf(out, "<key>%sMailServerPortNumber</key>\n", way);
	put_number(out, "integer", server->port);
	buf_printf(out, "<key>%sMailServerUseSSL</key>\n<true/>\n", way);
	buf_printf(out, "<key>%sMailServerAuthentication</key>\n<string>EmailAuthPassword</string>\n", way);
	buf_printf(out, "<key>%sMailServerUsername</key>\n", way);
	xml_put(out, "string", s->address);
}

/* developer.apple.com/documentation/devicemanagement/caldav and carddav.  `keys` begins the names of the keys. */
static void put_apple_dav(const struct autoconfig_settings *s, uint64_t part, const char *type, const char *keys,
			  struct buf *out)
{
	if (s->dav_port == 0)
		return;
	buf_puts(out, "<dict>\n");
	put_names(out, s, part, type);
	buf_printf(out, "<key>%sAccountDescription</key>\n", keys);
	xml_put(out, "string", s->address);
	buf_printf(out, "<key>%sHostName</key>\n", keys);
	xml_put(out, "string", s->host);
	buf_printf(out, "<key>%sPort</key>\n", keys);
	put_number(out, "integer", s->dav_port);
	buf_printf(out, "<key>%sUseSSL</key>\n<true/>\n<key>%sUsername</key>\n", keys, keys);
	xml_put(out, "string", s->address);
	buf_puts(out, "</dict>\n");
}

/* developer.apple.com/documentation/devicemanagement/mail.  The device asks for the password. */
void autoconfig_put_apple(const struct autoconfig_settings *s, struct buf *out)
{
	const struct autoconfig_server *imap = autoconfig_find_server(s, "imap");

	buf_puts(out, XML_HEAD "<!DOCTYPE plist PUBLIC \"-//Apple//DTD PLIST 1.0//EN\" "
			       "\"http://www.apple.com/DTDs/PropertyList-1.0.dtd\">\n"
			       "<plist version=\"1.0\">\n<dict>\n");
	put_names(out, s, 0, "Configuration");
	buf_puts(out, "<key>PayloadContent</key>\n<array>\n<dict>\n");
	put_names(out, s, 1, "com.apple.mail.managed");
	put_string(out, "EmailAccountDescription", s->address);
	put_string(out, "EmailAccountType", imap ? VIEW("EmailTypeIMAP") : VIEW("EmailTypePOP"));
	put_string(out, "EmailAddress", s->address);
	put_apple_server(s, imap ? imap : autoconfig_find_server(s, "pop3"), "Incoming", out);
	put_apple_server(s, autoconfig_find_server(s, "smtp"), "Outgoing", out);
	buf_puts(out, "<key>OutgoingPasswordSameAsIncomingPassword</key>\n<true/>\n</dict>\n");
	put_apple_dav(s, 2, "com.apple.caldav.account", "CalDAV", out);
	put_apple_dav(s, 3, "com.apple.carddav.account", "CardDAV", out);
	buf_puts(out, "</array>\n</dict>\n</plist>\n");
}
