/* admin/commands/import/collections.c - the node's side of `import ics|vcf|dav`
 * (import/engine/collections_protocol.h). */
#include "admin/account_reading.h"
#include "admin/commands/import/mail.h"
#include "import/engine/collections_protocol.h"
#include "import/engine/collections_store.h"
#include "import/engine/protocol.h"
#include "lib/auth/password.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "mailbox/seal/seal_keys.h"

#include "lib/base/banned.h"

#define IMPORT_FILES_MAX 1000 /* ours; a directory may have any number */

static enum fail refuse_frame(struct failure *why)
{
	return fail_with(why, FAIL_REFUSED, IMPORT_OTHER_VERSION);
}

static enum fail unlock(struct command_ctx *ctx, struct collections_store *s, struct failure *why)
{
	struct buf secret;
	uint8_t type;
	enum fail f;

	buf_init(&secret, PASSWORD_MAX + 1);
	ctx->send(ctx, COLLECTIONS_SEALED, VIEW("sealed"));
	if (ctx->read(ctx, &type, &secret) && type == COLLECTIONS_SECRET)
		f = command_open_keys(ctx, s->access.owner, buf_view(&secret), &s->access.keys, why);
	else
		f = fail_with(why, FAIL_LOCKED, "a sealed account needs the user's password or recovery key");
	password_wipe(&secret);
	buf_finish(&secret);
	return f;
}

static enum fail get_ready(struct command_ctx *ctx, struct collections_store *s, const char *name, struct failure *why)
{
	struct directory *d = s->host->directory(s->host);
	struct groupware_account *a = NULL;
	struct directory_user user;
	enum fail f = command_find_user(ctx, d, name, &user, why);
	bool is_sealed;

	if (f == FAIL_NONE) {
		s->access.owner = s->access.user = arena_copy(&s->arena, user.name);
		f = groupware_open(s->host, &s->access, &a, why);
	}
	is_sealed = a && a->is_sealed;
	groupware_close(&a);
	directory_unref(&d);
	return is_sealed ? unlock(ctx, s, why) : f;
}

static enum fail take_collection(struct collections_store *s, struct view text, struct failure *why)
{
	json_t *json = json_loadb((const char *)text.at, text.len, 0, NULL);
	const struct source_collection c = { json_get_bool(json, "is_calendar"), json_get_text(json, "name"),
					     json_get_text(json, "title"),       json_get_text(json, "color"),
					     json_get_text(json, "zone"),        json_get_text(json, "kinds"),
					     json_get_text(json, "owner") };
	const enum fail f =
		json ? collections_store_begin(s, &c, json_get_bool(json, "is_chosen"), why) : refuse_frame(why);

	json_decref(json);
	return f;
}

static enum fail take_frame(struct collections_store *s, uint8_t type, struct view frame, struct buf *resource,
			    struct failure *why)
{
	enum fail f;

	if (type == COLLECTIONS_QUIT)
		return importer_flush(&s->importer, why);
	if (type == COLLECTIONS_BEGIN)
		return take_collection(s, frame, why);
	buf_put(resource, frame);
	if (!s->current || !buf_fits(resource) || (type != COLLECTIONS_PIECE && type != COLLECTIONS_RESOURCE))
		return refuse_frame(why);
	if (type == COLLECTIONS_PIECE)
		return FAIL_NONE;
	f = importer_put(&s->importer, buf_view(resource), why);
	buf_clear(resource);
	return f;
}

static enum fail take_frames(struct command_ctx *ctx, struct collections_store *s, struct failure *why)
{
	struct buf frame, resource;
	enum fail f = FAIL_NONE;
	uint8_t type = 0;

	buf_init(&frame, ICAL_LEN_MAX);
	buf_init(&resource, ICAL_LEN_MAX);
	ctx->send(ctx, COLLECTIONS_READY, VIEW("ready"));
	while (f == FAIL_NONE && type != COLLECTIONS_QUIT)
		f = ctx->read(ctx, &type, &frame) ? take_frame(s, type, buf_view(&frame), &resource, why)
						  : fail_with(why, FAIL_LATER, IMPORT_INTERRUPTED);
	buf_finish(&resource);
	buf_finish(&frame);
	return f;
}

static void send_result(struct command_ctx *ctx, const struct import_target *t)
{
	const struct import_tally *n = &t->tally;
	const uint64_t there = n->fresh + n->updated + n->kept + n->missing;
	json_t *json = json_pack("{s:o, s:o, s:I, s:I, s:I, s:I, s:I}", "collection", json_make_text(t->name), "title",
				 json_make_text(view_head(t->title, MAILBOX_NAME_MAX)), "there", (json_int_t)there,
				 "new", (json_int_t)n->fresh, "updated", (json_int_t)n->updated, "kept",
				 (json_int_t)n->kept, "missing", (json_int_t)n->missing);
	char *text = json_dumps(json, JSON_COMPACT);

	ctx->send(ctx, COLLECTIONS_RESULT, view_str(text));
	free(text);
	json_decref(json);
}

static int run_import_collections(struct command_ctx *ctx, const struct command_args *args)
{
	struct collections_store *s = mem_zalloc(sizeof(*s));
	struct failure why;
	enum fail f;

	s->host = ctx->host;
	s->client = command_import_client(ctx);
	f = ctx->read ? get_ready(ctx, s, args->words[0], &why) : refuse_frame(&why);
	s->access.is_writing = true;
	if (f == FAIL_NONE)
		f = take_frames(ctx, s, &why);
	for (const struct import_target *t = s->targets; t; t = t->next)
		send_result(ctx, t);
	seal_keys_unref(&s->access.keys);
	collections_store_finish(s);
	mem_free(s);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(import_ics, "import ics", HELP_IMPORT, HOLDER_OF_USER,
	.run = run_import_collections, .words = "USER FILE…", .least = 2, .most = IMPORT_FILES_MAX,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_INTO_COLLECTION, OPTION_AS, OPTION_PASSWORD_STDIN, OPTION_JSON),
	.cli = CLI_IMPORT, .format = COLLECTIONS_IN_ICS,
	.summary = "import calendars from iCalendar files",
	.details = "FILE can also be a directory, an archive, or - for standard input.  A file that\n"
		   "names its calendar is imported into a calendar of that name.  An event that\n"
		   "exists is replaced only by a newer copy.  No invitations are sent.  With --as\n"
		   "and the user's former address, the user becomes the organizer of its meetings.\n"
		   "Exits with 1 if anything was not imported.");

COMMAND(import_vcf, "import vcf", HELP_IMPORT, HOLDER_OF_USER,
	.run = run_import_collections, .words = "USER FILE…", .least = 2, .most = IMPORT_FILES_MAX,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_INTO_COLLECTION, OPTION_PASSWORD_STDIN, OPTION_JSON),
	.cli = CLI_IMPORT, .format = COLLECTIONS_IN_VCF,
	.summary = "import contacts from vCard or CSV files",
	.details = "FILE can also be a directory, an archive, or - for standard input.  A contact\n"
		   "that exists is replaced only by a newer copy.  Exits with 1 if anything was not\n"
		   "imported.");

COMMAND(import_dav, "import dav", HELP_IMPORT, HOLDER_OF_USER,
	.run = run_import_collections, .words = "USER URL", .least = 2, .most = 2,
	.routing.needs_mail = true,
	.options = TAKES(OPTION_AS, OPTION_PASSWORD_STDIN, OPTION_ANY_CERTIFICATE, OPTION_JSON),
	.cli = CLI_IMPORT, .format = COLLECTIONS_IN_DAV,
	.summary = "import from a CalDAV or CardDAV server",
	.details = "Prompts for the password on the source server, and copies all calendars and\n"
		   "address books of that account.  URL can be a host name, or the address of one\n"
		   "collection.  Run it again to import changes.  Exits with 1 if anything was not\n"
		   "imported.");
