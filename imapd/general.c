/* imapd/general.c - what is said in any state, and what switches the session itself: RFC 9051 6.1, ENABLE, IDLE, ID. */
#include "imapd/commands.h"
#include "imapd/notify.h"
#include "imapd/wire.h"

#include "lib/base/banned.h"

#define CAPABILITIES_BEFORE "IMAP4rev2 IMAP4rev1 LITERAL+ SASL-IR ENABLE ID"
#define CAPABILITIES_AFTER                                                                                             \
	"IMAP4rev2 IMAP4rev1 LITERAL+ SASL-IR ENABLE ID IDLE NAMESPACE UNSELECT UIDPLUS MOVE CONDSTORE QRESYNC "       \
	"ESEARCH SEARCHRES WITHIN BINARY CHILDREN LIST-EXTENDED LIST-STATUS STATUS=SIZE SPECIAL-USE "                  \
	"CREATE-SPECIAL-USE OBJECTID UTF8=ACCEPT SORT SORT=DISPLAY ESORT THREAD=REFERENCES THREAD=REFS "               \
	"THREAD=ORDEREDSUBJECT PARTIAL UIDBATCHES PREVIEW MULTIAPPEND CATENATE URL-PARTIAL REPLACE METADATA NOTIFY "   \
	"SAVEDATE ACL RIGHTS=kxte QUOTA QUOTA=RES-STORAGE QUOTA=RES-MESSAGE XLIST"

void session_put_capabilities(const struct imap_session *s, struct buf *out)
{
	if (s->state != STATE_NOT_AUTHENTICATED) {
		buf_puts(out, CAPABILITIES_AFTER " APPENDLIMIT=");
		buf_decimal(out, s->settings->message_max);
		if (s->host->run_url)
			buf_puts(out, " URLAUTH URLAUTH=BINARY");
		if (!s->deflated)
			buf_puts(out, " COMPRESS=DEFLATE");
		return;
	}
	buf_puts(out, CAPABILITIES_BEFORE);
	if (!s->secure && s->settings->tls_offered)
		buf_puts(out, " STARTTLS");
	session_put_mechanisms(s, out);
}

enum run imap_run_capability(struct imap_session *s, struct buf *out)
{
	buf_puts(out, "* CAPABILITY ");
	session_put_capabilities(s, out);
	buf_puts(out, "\r\n");
	return session_ok(s, "CAPABILITY completed");
}

/* Thunderbird acts on an EXPUNGE anywhere, but looks for new messages only if IDLE or NOOP reports them. */
static void repeat_exists(struct imap_session *s, struct buf *out)
{
	if (s->owes_exists)
		buf_printf(out, "* %u EXISTS\r\n", shown_messages(&s->shown));
	s->owes_exists = false;
}

/* What is new comes by itself, after every command. */
enum run imap_run_noop(struct imap_session *s, struct buf *out)
{
	repeat_exists(s, out);
	return session_ok(s, "Done");
}

enum run imap_run_logout(struct imap_session *s, struct buf *out)
{
	struct log_line line;

	session_log_begin(s, &line, LOG_INFO, "imap-logout");
	log_end(&line);
	session_bye(s, out, "Logging out");
	return session_ok(s, "LOGOUT completed");
}

enum run imap_run_id(struct imap_session *s, struct buf *out)
{
	struct log_line line;

	session_log_begin(s, &line, LOG_DEBUG, "imap-client");
	for (unsigned i = 0; i < s->command.id.n; i++)
		if (view_equal_nocase(s->command.id.fields[i].field, VIEW("name")))
			log_view(&line, "name", s->command.id.fields[i].value);
	log_end(&line);
	buf_puts(out, "* ID (\"name\" \"Posthorn\")\r\n");
	return session_ok(s, "ID completed");
}

void session_enable_condstore(struct imap_session *s, struct buf *out)
{
	if (s->condstore)
		return;
	s->condstore = true;
	if (s->state != STATE_SELECTED)
		return;
	buf_puts(out, "* OK [HIGHESTMODSEQ ");
	buf_decimal(out, s->news.modseq);
	buf_puts(out, "] Highest modification sequence\r\n");
}

/* RFC 9051 6.3.1; RFC 6855 3; RFC 7162 3.1, 3.2.3. */
enum run imap_run_enable(struct imap_session *s, struct buf *out)
{
	struct buf enabled;

	buf_init(&enabled, IMAP_LINE_MAX);
	for (unsigned i = 0; i < s->command.enable.n; i++) {
		struct view name = s->command.enable.names[i];

		if (view_equal(name, VIEW("CONDSTORE"))) {
			session_enable_condstore(s, out);
		} else if (view_equal(name, VIEW("QRESYNC"))) {
			session_enable_condstore(s, out);
			s->qresync = true;
		} else if (view_equal(name, VIEW("IMAP4REV2"))) {
			s->rev2 = s->utf8 = true;
			ranges_finish(&s->recent);
		} else if (view_equal(name, VIEW("UTF8=ACCEPT"))) {
			s->utf8_accept = s->utf8 = true;
		} else {
			continue;
		}
		buf_putc(&enabled, ' ');
		buf_put(&enabled, view_equal(name, VIEW("IMAP4REV2")) ? VIEW("IMAP4rev2") : name);
	}
	buf_puts(out, "* ENABLED");
	buf_put(out, buf_view(&enabled));
	buf_puts(out, "\r\n");
	buf_finish(&enabled);
	return session_ok(s, "Done");
}

/* RFC 4978 3; TLS itself never compresses here. */
enum run imap_run_compress(struct imap_session *s, struct buf *out)
{
	(void)out;
	if (!view_equal(s->command.compress, VIEW("DEFLATE")))
		return session_bad(s, "Only DEFLATE is supported");
	if (s->deflated)
		return session_no(s, "[COMPRESSIONACTIVE] DEFLATE is already active");
	s->ending = ENDING_DEFLATE;
	return session_ok(s, "DEFLATE active");
}

static void begin_idle(struct imap_session *s, struct buf *out)
{
	s->idling = true;
	imap_reader_expect_line(&s->reader);
	buf_puts(out, "+ idling\r\n");
	repeat_exists(s, out);
}

/* RFC 9051 6.3.13.  Runs again at each step: with the client's line, or to look for news. */
enum run imap_run_idle(struct imap_session *s, struct buf *out)
{
	if (!s->idling)
		begin_idle(s, out);
	if (s->line.at) {
		s->idling = false;
		return view_equal_nocase(s->line, VIEW("DONE")) ? session_ok(s, "Done")
								: session_bad(s, "DONE was expected");
	}
	if (s->state == STATE_SELECTED && (!s->notify || notify_selected_events(s) != 0)) { /* RFC 5465 4 */
		enum run run = news_tell(s, false, out);

		if (run != RUN_DONE)
			return run;
	}
	if (s->ending == ENDING_CLOSE)
		return RUN_DONE;
	if (s->notify) {
		enum run run = notify_tell(s, out);

		if (run != RUN_DONE)
			return run;
	}
	return RUN_LINE;
}
