/* backup/target.c - selects a target's backend and reads its secret (target.h); also the backends' shared
 * helpers. */
#include "backup/backend.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/catalog.h"
#include "lib/base/clock.h"
#include "lib/base/mem.h"
#include "lib/base/rng.h"
#include "lib/base/text.h"
#include "lib/confine/broker.h"

#include "lib/base/banned.h"

#define PROBE  "probe-" /* followed by 16 hexadecimal digits */
#define ASK_MS 200      /* ours: interval between checks for cancellation */

const char backup_marker_text[] =
	"Posthorn keeps backups here.  Without this file it writes nothing, as the disk may not be mounted.\n"
	"The backups are encrypted; Posthorn's docs/backup.md, \"Backups\", says how to restore them.\n";

static const struct {
	const char *begins;
	enum fail (*open)(const struct backup_target_config *p, const char *secret, struct backup_target **out,
			  struct failure *why);
} kinds[] = {
	{ "s3://", backup_open_s3 },   { "sftp://", backup_open_sftp }, { "https://", backup_open_git },
	{ "ssh://", backup_open_git }, { "/", backup_open_directory },
};

bool backup_name_is_valid(const char *name)
{
	struct view v = view_str(name);

	if (v.len == 0 || v.len > BACKUP_NAME_MAX || name[0] == '.' || name[0] == '_' || name[0] == '-')
		return false;
	if (strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789._-") != v.len)
		return false;
	return !strstr(name, "..") && name[v.len - 1] != '.' &&
	       !(v.len > 5 && view_equal(view_from(v, v.len - 5), VIEW(".lock")));
}

bool backup_name_is_probe(const char *name)
{
	const struct view v = view_str(name);
	uint64_t number;

	return v.len == strlen(PROBE) + 16 && view_starts(v, VIEW(PROBE)) &&
	       view_hex(view_from(v, strlen(PROBE)), UINT64_MAX, &number);
}

bool backup_name_is_ours(const char *name)
{
	return backup_name_is_valid(name) && (catalog_is_name(name) || backup_name_is_probe(name));
}

struct backup_file *backup_files_add(struct backup_files *f, struct view name, uint64_t len)
{
	struct backup_file *file;

	if (name.len > BACKUP_NAME_MAX || view_find(name, 0, '\0') < name.len)
		return NULL;
	if ((f->n & (f->n + 1)) == 0) /* grows to the next power of two, less one */
		f->at = mem_grow(f->at, 2 * f->n + 1, sizeof(*f->at));
	file = &f->at[f->n];
	*file = (struct backup_file){ .len = len };
	memcpy(file->name, name.at, name.len);
	if (!backup_name_is_valid(file->name) || strcmp(file->name, BACKUP_MARKER_FILE) == 0)
		return NULL;
	f->n++;
	return file;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct backup_file *)a)->name, ((const struct backup_file *)b)->name);
}

void backup_files_sort(struct backup_files *f)
{
	if (f->n > 0)
		qsort(f->at, f->n, sizeof(*f->at), by_name);
}

static int has_name(const void *name, const void *file)
{
	return strcmp(name, ((const struct backup_file *)file)->name);
}

const struct backup_file *backup_files_find(const struct backup_files *f, const char *name)
{
	return f->n > 0 ? bsearch(name, f->at, f->n, sizeof(*f->at), has_name) : NULL;
}

void backup_files_finish(struct backup_files *f)
{
	mem_free(f->at);
	*f = (struct backup_files){ 0 };
}

enum fail backup_source_fill(struct backup_source *s, void *to, size_t len, size_t *got, struct failure *why)
{
	size_t filled = 0, more = 1;
	enum fail result = FAIL_NONE;

	while (result == FAIL_NONE && filled < len && more > 0) {
		result = s->read(s, (uint8_t *)to + filled, len - filled, &more, why);
		if (result == FAIL_NONE)
			filled += more;
	}
	if (result == FAIL_NONE)
		*got = filled;
	return result;
}

EVP_MD_CTX *backup_sha256_begin(void)
{
	EVP_MD_CTX *sum = EVP_MD_CTX_new();

	if (!sum || EVP_DigestInit_ex(sum, EVP_sha256(), NULL) != 1)
		abort(); /* out of memory: lib/base/fail.h */
	return sum;
}

void backup_sha256_end(EVP_MD_CTX **sum, uint8_t to[BACKUP_SHA256_LEN])
{
	(void)EVP_DigestFinal_ex(*sum, to, NULL);
	EVP_MD_CTX_free(*sum);
	*sum = NULL;
}

bool backup_host_key_matches(char pinned[BACKUP_HOST_KEY_MAX], const uint8_t sum[BACKUP_SHA256_LEN])
{
	char seen[BACKUP_HOST_KEY_MAX];
	struct buf text;

	buf_init(&text, sizeof(seen));
	buf_base64(&text, view_of(sum, BACKUP_SHA256_LEN));
	(void)snprintf(seen, sizeof(seen), "SHA256:%.*s", (int)text.len - 1,
		       (const char *)text.at); /* ssh omits the padding */
	buf_finish(&text);
	if (!pinned[0])
		memcpy(pinned, seen, sizeof(seen));
	return strcmp(pinned, seen) == 0;
}

bool backup_is_plain(struct view v)
{
	for (size_t i = 0; i < v.len; i++)
		if (!strchr("-._~/", v.at[i]) && !ascii_is_digit(v.at[i]) &&
		    (ascii_lower(v.at[i]) < 'a' || ascii_lower(v.at[i]) > 'z'))
			return false;
	return true;
}

char *backup_concat(const char *before, struct view v, const char *after)
{
	struct buf text;
	char *whole;

	buf_init(&text, SIZE_MAX);
	buf_printf(&text, "%s%.*s%s", before, VIEW_FMT(v), after);
	whole = mem_str(buf_view(&text));
	buf_finish(&text);
	return whole;
}

void backup_free_secret(char *secret)
{
	if (secret)
		explicit_bzero(secret, strlen(secret));
	mem_free(secret);
}

enum fail backup_key_to_memfd(const char *secret, int *fd, char *path, size_t path_max, struct failure *why)
{
	size_t len = strlen(secret);

	*fd = -1;
	path[0] = '\0';
	if (!view_starts(view_str(secret), VIEW("-----BEGIN")))
		return FAIL_NONE;
	*fd = memfd_create("posthorn-key", MFD_CLOEXEC);
	if (*fd < 0 || write(*fd, secret, len) != (ssize_t)len)
		return fail_with(why, FAIL_LATER, "no memory for a key");
	(void)snprintf(path, path_max, "/proc/self/fd/%d", *fd);
	return FAIL_NONE;
}

static enum fail read_secret(const char *path, int fd, struct buf *out, struct failure *why)
{
	struct stat st;
	ssize_t n;

	if (fstat(fd, &st) != 0)
		return fail_errno(why, errno, "%s", path);
	if (st.st_mode & 077)
		return fail_with(why, FAIL_REFUSED, "%s is readable by other users: chmod 600 %s", path, path);
	do {
		uint8_t *to = buf_reserve(out, 1024);

		if (!to)
			return fail_with(why, FAIL_REFUSED, "%s is too long for a key", path);
		n = read(fd, to, 1024);
		if (n < 0)
			return fail_errno(why, errno, "%s", path);
		out->len += (size_t)n;
	} while (n > 0);
	return text_decode(out, TEXT_KEEP_BYTES, why);
}

enum fail backup_read_secret(const char *path, struct buf *out, struct failure *why)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	enum fail result;

	if (fd < 0)
		return fail_errno(why, errno, "%s", path);
	result = read_secret(path, fd, out, why);
	(void)close(fd);
	return result;
}

/* Appends the credentials, NUL-terminated. */
static enum fail find_secret(const struct backup_target_config *p, struct buf *out, struct failure *why)
{
	enum fail result = FAIL_NONE;

	if (p->secret)
		buf_puts(out, p->secret);
	else if (p->secret_file)
		result = backup_read_secret(p->secret_file, out, why);
	if (!view_starts(buf_view(out), VIEW("-----BEGIN"))) /* a private key keeps its final newline */
		while (out->len > 0 && out->at[out->len - 1] == '\n')
			out->len--;
	buf_putc(out, '\0');
	return result;
}

/* True if the address contains a password.  Addresses are displayed and logged, so it would leak. */
static bool has_password(struct view address)
{
	size_t at = view_search(address, 0, VIEW("://"));
	struct view host = view_from(address, at == SIZE_MAX ? address.len : at + 3), user = view_cut(&host, '/');
	size_t end = view_find(user, 0, '@');

	return end < user.len && view_find(user, 0, ':') < end;
}

/* Returns the fingerprint within a line as ssh-keygen -l prints it; empty if there is none. */
static struct view find_fingerprint(const char *line)
{
	const size_t len = strlen("SHA256:") + 43; /* base64 without padding */
	const char *key = strstr(line, "SHA256:");

	return key && strcspn(key, "= \t\r\n") == len ? view_of(key, len) : VIEW_NONE;
}

enum fail backup_check_host_key(const struct backup_target_config *p, struct failure *why)
{
	const struct view address = view_str(p->address);

	if (!p->host_key)
		return FAIL_NONE;
	if (!view_starts(address, VIEW("sftp://")) && !view_starts(address, VIEW("ssh://")))
		return fail_with(why, FAIL_REFUSED, "only sftp:// and ssh:// targets have a host key");
	if (find_fingerprint(p->host_key).len == 0)
		return fail_with(why, FAIL_REFUSED, "a host key's fingerprint is SHA256: followed by 43 characters");
	return FAIL_NONE;
}

static enum fail open_kind(const struct backup_target_config *p, const char *secret, struct backup_target **out,
			   struct failure *why)
{
	struct view address = view_str(p->address);

	if (has_password(address))
		return fail_with(
			why, FAIL_REFUSED,
			"do not put the password in the address, which is not kept secret: give it separately");
	if (p->as_of && !view_starts(address, VIEW("s3://")))
		return fail_with(why, FAIL_REFUSED,
				 "--as-of needs a bucket: other targets do not record when a file was uploaded");
	if (view_starts(address, VIEW("/")) && broker_is_started()) {
		*out = backup_open_proxy(p->address);
		return FAIL_NONE;
	}
	if (address.len > 5 && address.at[0] == '/' && view_equal(view_from(address, address.len - 4), VIEW(".git")))
		return backup_open_git(p, secret, out, why);
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (view_starts(address, view_str(kinds[i].begins)))
			return kinds[i].open(p, secret, out, why);
	return fail_with(
		why, FAIL_REFUSED,
		"a target is the absolute path of a directory (/srv/backup), s3://BUCKET/PREFIX, "
		"sftp://USER@HOST/PATH, or a git remote (https://HOST/PATH.git, ssh://USER@HOST/PATH.git, /PATH.git)");
}

enum fail backup_target_open(const struct backup_target_config *p, struct backup_target **out, struct failure *why)
{
	struct backup_target_config config = *p;
	char host_key[BACKUP_HOST_KEY_MAX];
	struct buf secret;
	enum fail result = backup_check_host_key(p, why);

	if (result != FAIL_NONE)
		return result;
	if (p->host_key) {
		(void)snprintf(host_key, sizeof(host_key), "%.*s", VIEW_FMT(find_fingerprint(p->host_key)));
		config.host_key = host_key;
	}
	buf_init(&secret, BACKUP_SECRET_MAX);
	(void)buf_reserve(&secret, BACKUP_SECRET_MAX); /* never reallocated, so no copy stays in memory */
	result = find_secret(p, &secret, why);
	if (result == FAIL_NONE)
		result = open_kind(&config, (const char *)secret.at, out, why);
	if (result == FAIL_NONE)
		(*out)->access = p->access;
	explicit_bzero(secret.at, secret.room);
	buf_finish(&secret);
	return result;
}

void backup_target_close(struct backup_target **t)
{
	if (*t)
		(*t)->calls->close(*t);
	*t = NULL;
}

void backup_target_watch(struct backup_target *t, bool (*ends)(void *ctx), void *ctx)
{
	t->ends = ends;
	t->ctx = ctx;
}

bool backup_is_cancelled(struct backup_target *t)
{
	int64_t now;

	if (!t->ends || t->ended)
		return t->ended;
	now = clock_system()->steady_ms(clock_system());
	if (now - t->asked_ms >= ASK_MS) {
		t->asked_ms = now;
		t->ended = t->ends(t->ctx);
	}
	return t->ended;
}

static enum fail read_text(struct backup_source *s, void *to, size_t len, size_t *got, struct failure *why)
{
	struct backup_text *text = (struct backup_text *)s;
	struct view piece = view_sub(text->rest, 0, len);

	(void)why;
	if (piece.len > 0)
		memcpy(to, piece.at, piece.len);
	text->rest = view_from(text->rest, piece.len);
	*got = piece.len;
	return FAIL_NONE;
}

struct backup_text backup_text(const char *text)
{
	return (struct backup_text){ { read_text }, view_str(text) };
}

static enum fail write_buffer(struct backup_sink *s, struct view octets, struct failure *why)
{
	(void)why;
	buf_put(((struct backup_buffer *)s)->bytes, octets);
	return FAIL_NONE;
}

struct backup_buffer backup_buffer(struct buf *bytes)
{
	return (struct backup_buffer){ { write_buffer }, bytes };
}

static enum fail read_probe(struct backup_target *t, const char *name, struct failure *why)
{
	struct buf got;
	struct backup_buffer sink = backup_buffer(&got);
	enum fail result;

	buf_init(&got, 1024);
	result = t->calls->get(t, name, &sink.sink, why);
	if (result == FAIL_NONE && !view_equal(buf_view(&got), view_str(name)))
		result = fail_with(why, FAIL_CORRUPT, "the target returned data that differs from what was uploaded");
	buf_finish(&got);
	return result;
}

static enum fail find_probe(struct backup_target *t, const char *name, struct failure *why)
{
	struct backup_files files;
	enum fail result = backup_target_list(t, &files, why);
	bool found = false;

	if (result != FAIL_NONE)
		return result;
	for (size_t i = 0; i < files.n; i++)
		found |= strcmp(files.at[i].name, name) == 0 && files.at[i].len == strlen(name);
	backup_files_finish(&files);
	return found ? FAIL_NONE : fail_with(why, FAIL_CORRUPT, "the target does not list a file that it has stored");
}

enum fail backup_target_probe(struct backup_target *t, struct failure *why)
{
	char name[32];
	struct backup_text text;
	enum fail result;

	(void)snprintf(name, sizeof(name), PROBE "%016" PRIx64, rng_u64(rng_system()));
	text = backup_text(name);
	result = t->calls->put(t, name, &text.source, why);
	if (result != FAIL_NONE)
		return result;
	result = read_probe(t, name, why);
	if (result == FAIL_NONE)
		result = find_probe(t, name, why);
	if (result != FAIL_NONE)
		return result;
	result = t->calls->remove(t, name, why);
	if (result != FAIL_REFUSED)
		return result;
	t->access = BACKUP_APPEND_ONLY;
	return FAIL_NONE;
}

bool backup_target_is_append_only(const struct backup_target *t)
{
	return t->access == BACKUP_APPEND_ONLY;
}

enum fail backup_target_advise(const struct backup_target *t, enum fail result, struct failure *why)
{
	if (result != FAIL_NONE && why && t->advice && !strstr(why->text, t->advice))
		fail_prefix(why, "%s", t->advice);
	return result;
}

enum fail backup_target_begin(struct backup_target *t, struct failure *why)
{
	enum fail result = t->calls->begin ? t->calls->begin(t, why) : FAIL_NONE;

	return backup_target_advise(t, result == FAIL_NONE ? backup_target_probe(t, why) : result, why);
}

const char *backup_target_host_key(const struct backup_target *t)
{
	return t->host_key[0] ? t->host_key : NULL;
}

enum fail backup_target_put(struct backup_target *t, const char *name, struct backup_source *from, struct failure *why)
{
	assert(backup_name_is_valid(name));
	return t->calls->put(t, name, from, why);
}

enum fail backup_target_get(struct backup_target *t, const char *name, struct backup_sink *to, struct failure *why)
{
	assert(backup_name_is_valid(name));
	return t->calls->get(t, name, to, why);
}

enum fail backup_target_remove(struct backup_target *t, const char *name, struct failure *why)
{
	assert(backup_name_is_valid(name));
	return t->calls->remove(t, name, why);
}

void backup_target_defer_removals(struct backup_target *t)
{
	t->defers_removals = true;
}

enum fail backup_target_compact(struct backup_target *t, const char *keep, struct failure *why)
{
	t->defers_removals = false;
	return t->calls->compact ? t->calls->compact(t, keep, why) : FAIL_NONE;
}

enum fail backup_target_list(struct backup_target *t, struct backup_files *out, struct failure *why)
{
	struct backup_files files = { 0 };
	enum fail result = t->calls->list(t, &files, why);

	if (result != FAIL_NONE) {
		backup_files_finish(&files);
		return result;
	}
	backup_files_sort(&files);
	*out = files;
	return FAIL_NONE;
}
