/* admin/commands/bucket/bucket_init.c - `bucket init`: sets up the node's bucket, or changes its settings. */
#include <sys/statvfs.h>

#include "admin/command_table.h"
#include "conf/conf.h"
#include "lib/base/units.h"
#include "lib/base/user_input.h"
#include "objstore/promise.h"
#include "replicate/cluster/place.h"
#include "services/bucket/bucket.h"
#include "services/bucket/remote.h"
#include "services/system/cluster_table.h"

#include "lib/base/banned.h"

#define KEYS_TABLE    VIEW(".buckets")
#define SCHEME        "s3://"
#define CACHE_DEFAULT (UINT64_C(10) << 30) /* bytes, but at most … */
#define CACHE_SHARE   8u                   /* … 1/n of the disk: the journal and the metadata need space too */
#define CACHE_MIN     1024u                /* bytes, unless 0: a smaller number lacks its unit */

struct bucket_setup {
	struct command_ctx *ctx;
	const struct command_args *args;
	struct arena arena;
	struct buf text; /* scratch */
	const char *node;
	const char *address; /* with the node's own prefix */
	uint64_t cache;
	enum bucket_versioning versioning;
};

/* Returns the scratch text as a string, and clears it. */
static const char *take_text(struct bucket_setup *setup)
{
	const char *text = arena_str(&setup->arena, buf_view(&setup->text));

	buf_clear(&setup->text);
	return text;
}

/* Checks that need no credentials. --------------------------------------------------------------------------------- */

static enum fail check_node(struct command_ctx *ctx, struct failure *why)
{
	struct node_policy policy;

	ctx->host->policy(ctx->host, &policy);
	conf_unref(&policy.conf);
	if (policy.is_thin || objstore_is_promisor(ctx->host->store))
		return fail_with(why, FAIL_REFUSED, "a thin node cannot use a bucket: run the command on a server");
	return cluster_table_check(ctx->host, why);
}

/* Also takes the address as `bucket status` shows it, with the node's prefix. */
static enum fail read_address(struct bucket_setup *setup, struct failure *why)
{
	const struct view typed = typed_trim(view_str(setup->args->words[0])), node = view_str(setup->node);
	struct view path = view_from(typed, strlen(SCHEME));

	while (path.len > 0 && path.at[path.len - 1] == '/')
		path.len--;
	if (!view_starts_nocase(typed, VIEW(SCHEME)) || path.len == 0)
		return fail_with(why, FAIL_REFUSED, "a bucket's address is s3://BUCKET or s3://BUCKET/PREFIX");
	buf_printf(&setup->text, SCHEME "%.*s", VIEW_FMT(path));
	if (path.len <= node.len || !view_equal(view_from(path, path.len - node.len), node))
		buf_printf(&setup->text, "/%s", setup->node);
	setup->address = take_text(setup);
	return FAIL_NONE;
}

static enum fail read_cache(struct bucket_setup *setup, struct failure *why)
{
	const char *typed = setup->args->cache;
	struct statvfs fs;
	const uint64_t disk =
		statvfs(setup->ctx->host->data, &fs) == 0 ? (uint64_t)fs.f_blocks * fs.f_frsize : INT64_MAX;

	setup->cache = disk / CACHE_SHARE < CACHE_DEFAULT ? disk / CACHE_SHARE : CACHE_DEFAULT;
	if (typed && (!user_input_size(view_str(typed), INT64_MAX, &setup->cache) ||
		      (setup->cache > 0 && setup->cache < CACHE_MIN)))
		return fail_with(why, FAIL_REFUSED, "--cache takes a size such as 500M or 20G");
	if (setup->cache >= disk)
		return fail_with(why, FAIL_REFUSED, "--cache must be smaller than the disk, which has %s",
				 units_size(disk).s);
	return FAIL_NONE;
}

static enum fail check_encoding(const struct bucket_setup *setup, struct failure *why)
{
	const char *const texts[] = { setup->address, setup->args->endpoint, setup->args->region };
	bool is_utf8 = view_is_utf8(setup->ctx->input);

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		is_utf8 &= !texts[i] || view_is_utf8(view_str(texts[i]));
	return is_utf8 ? FAIL_NONE
		       : fail_with(why, FAIL_REFUSED, "address, endpoint, region and credentials must be UTF-8");
}

/* The new settings. ------------------------------------------------------------------------------------------------ */

static enum fail create_key(struct bucket_setup *setup, const char **out, struct failure *why)
{
	struct age_key key;

	age_make_key(rng_system(), &key);
	age_put_secret(&key, &setup->text);
	age_forget(&key);
	*out = take_text(setup);
	table_put_edit(&setup->text, '+', "key", view_str(*out));
	return cluster_table_change(setup->ctx->host, KEYS_TABLE, view_str(setup->node), view_str(take_text(setup)),
				    why);
}

/* The system account has the key too, so that it outlasts the settings file. */
static enum fail find_key(struct bucket_setup *setup, const char **out, struct failure *why)
{
	struct record *r = NULL;
	enum fail f = cluster_table_read_record(setup->ctx->host, KEYS_TABLE, view_str(setup->node), &r, why);

	if (f == FAIL_NONE && r)
		*out = arena_str(&setup->arena, record_value(r, "key"));
	else if (f == FAIL_NONE)
		f = create_key(setup, out, why);
	record_unref(&r);
	return f;
}

/* A directory that has cold packs but no settings may be a copy. */
static enum fail choose_owner(struct bucket_setup *setup, const char **out, struct failure *why)
{
	struct cold_stats stats;
	enum fail f = FAIL_NONE;

	objstore_cold_stats(setup->ctx->host->store, &stats);
	if (stats.packs + stats.retired_packs == 0)
		f = place_describe(setup->ctx->host->data, &setup->text, why);
	*out = take_text(setup);
	return f;
}

static enum fail check_has_packs(struct bucket_setup *setup, struct cold_bucket *b, struct failure *why)
{
	struct buf listing;
	size_t absent;
	enum fail f;

	buf_init(&listing, SIZE_MAX);
	f = b->list(b, &listing, why);
	absent = objstore_cold_count_absent(setup->ctx->host->store, &listing);
	buf_finish(&listing);
	if (f != FAIL_NONE || absent == 0)
		return f;
	return fail_with(
		why, FAIL_REFUSED,
		"%s lacks %zu of this node's packs, wholly or in part: copy them there, or first run: %s bucket recall",
		setup->address, absent, called());
}

static enum fail try_bucket(struct bucket_setup *setup, const struct bucket_settings *s, bool is_another,
			    struct failure *why)
{
	struct bucket_remote *trial = bucket_remote_create(setup->ctx->host);
	enum fail f;

	bucket_remote_configure(trial, s);
	f = bucket_remote_probe(trial, &setup->versioning, why);
	if (f == FAIL_NONE && is_another)
		f = check_has_packs(setup, bucket_remote_calls(trial), why);
	bucket_remote_destroy(&trial);
	return f;
}

static bool is_same(const char *a, const char *b)
{
	return a && b ? strcmp(a, b) == 0 : a == b;
}

/* For the same bucket, what is not given stays as it is. */
static enum fail apply_arguments(void *ctx, struct bucket_settings *s, struct failure *why)
{
	struct bucket_setup *setup = ctx;
	const struct command_args *args = setup->args;
	const struct view credentials = typed_trim(setup->ctx->input);
	const bool is_another =
		!is_same(s->address, setup->address) || (args->endpoint && !is_same(s->endpoint, args->endpoint));
	enum fail f = s->address ? FAIL_NONE : find_key(setup, &s->key, why);

	if (f == FAIL_NONE && !s->address)
		f = choose_owner(setup, &s->owner, why);
	if (f == FAIL_NONE && is_another && credentials.len == 0)
		f = fail_with(why, FAIL_REFUSED,
			      "give the bucket's credentials with --password-stdin, as KEY-ID:SECRET-KEY");
	if (args->cache || !s->address)
		s->cache = setup->cache;
	if (is_another)
		s->endpoint = args->endpoint;
	if (args->region || is_another)
		s->region = args->region;
	if (credentials.len > 0)
		s->credentials = arena_str(&setup->arena, credentials);
	s->address = setup->address;
	s->recalls = false;
	setup->cache = s->cache;
	return f == FAIL_NONE ? try_bucket(setup, s, is_another, why) : f;
}

static enum fail set_up(struct bucket_setup *setup, struct failure *why)
{
	struct command_ctx *ctx = setup->ctx;
	const enum fail f = bucket_change(ctx->host->bucket, apply_arguments, setup, why);

	if (f != FAIL_NONE)
		return f;
	command_out(ctx, "The newest %s of mail stay on the disk; older mail moves to %s\n", units_size(setup->cache).s,
		    setup->address);
	if (setup->versioning == VERSIONING_UNKNOWN)
		command_err(ctx,
			    "The server does not tell whether the bucket keeps old versions.  Make sure that it does "
			    "not: they would keep purged mail.\n");
	return FAIL_NONE;
}

static int run_bucket_init(struct command_ctx *ctx, const struct command_args *args)
{
	struct bucket_setup setup = { .ctx = ctx, .args = args };
	struct failure why;
	enum fail f;

	arena_init(&setup.arena);
	buf_init(&setup.text, SIZE_MAX);
	setup.node = arena_str(&setup.arena, view_str(node_hex(identity_id(ctx->host->identity)).s));
	f = read_address(&setup, &why);
	if (f == FAIL_NONE)
		f = read_cache(&setup, &why);
	if (f == FAIL_NONE)
		f = check_encoding(&setup, &why);
	if (f == FAIL_NONE)
		f = check_node(ctx, &why);
	if (f == FAIL_NONE && !args->given[OPTION_ASK])
		f = set_up(&setup, &why);
	buf_finish(&setup.text);
	arena_finish(&setup.arena);
	return f == FAIL_NONE ? COMMAND_DONE : command_failed(ctx, &why);
}

COMMAND(bucket_init, "bucket init", HELP_BUCKET, NO_HOLDER,
	.run = run_bucket_init, .words = "ADDRESS", .least = 1, .most = 1,
	.options = TAKES(OPTION_REGION, OPTION_ENDPOINT, OPTION_CACHE, OPTION_PASSWORD_STDIN, OPTION_ASK),
	.input = { READS_CREDENTIALS, .only_with = OPTION_PASSWORD_STDIN },
	.summary = "keep this node's older mail in an S3 bucket",
	.details = "ADDRESS is s3://BUCKET or s3://BUCKET/PREFIX.  --password-stdin reads\n"
		   "KEY-ID:SECRET-KEY.  The cache defaults to 10G, or an eighth of the disk if that\n"
		   "is less.  Repeat the command to change the cache or the credentials.  The node\n"
		   "must be running.");
