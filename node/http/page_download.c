/* node/http/page_download.c - hands out the portable tarball, to anybody (admin/commands/cluster/download.h).
 *
 * The files are read at each request and never mapped, since an administrator may replace them at any time. */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/commands/cluster/download.h"
#include "lib/base/json_get.h"
#include "lib/base/units.h"
#include "node/http/pages.h"
#include "node/http/transfer.h"

#include "lib/base/banned.h"

#define DOWNLOADS_MAX 32u /* at once; each has a descriptor and a buffer; ours */

/* The page. -------------------------------------------------------------------------------------------------------- */

static const struct download_texts {
	const char *title, *lead, *download, *terminal, *join, *upgrade, *other_systems, *missing;
} translations[PAGE_LANGUAGES] = {
	[PAGE_ENGLISH] = { "Posthorn for your laptop",
			   "With this program, your mail, calendars and contacts work without a network. It is for Linux, and needs no administrator’s rights.",
			   "Download the program. Most laptops need x86_64.",
			   "Open a terminal in the folder that has the download.",
			   "Paste the command that your administrator has given you, or that webmail shows under Settings, Mail clients. It is valid for an hour.",
			   "To upgrade a laptop that has Posthorn already, paste this instead:",
			   "On a Mac or on Windows, use webmail or your usual mail program.",
			   "This server has no download. Ask your administrator to install the package posthorn-download." },
	[PAGE_GERMAN] = { "Posthorn für Ihren Laptop",
			  "Mit diesem Programm funktionieren Ihre E-Mails, Kalender und Kontakte auch ohne Netz. Es läuft unter Linux und braucht keine Administratorrechte.",
			  "Laden Sie das Programm herunter. Die meisten Laptops brauchen x86_64.",
			  "Öffnen Sie ein Terminal in dem Ordner, in dem der Download liegt.",
			  "Fügen Sie den Befehl ein, den Ihnen Ihr Administrator gegeben hat oder den Webmail unter Einstellungen, E-Mail-Programme zeigt. Er gilt eine Stunde.",
			  "Für ein Upgrade eines Laptops, der Posthorn schon hat, fügen Sie stattdessen dies ein:",
			  "Auf einem Mac oder unter Windows verwenden Sie Webmail oder Ihr gewohntes E-Mail-Programm.",
			  "Dieser Server hat keinen Download. Bitten Sie Ihren Administrator, das Paket posthorn-download zu installieren." },
	[PAGE_SPANISH] = { "Posthorn para su portátil",
			   "Con este programa, su correo, sus calendarios y sus contactos funcionan sin red. Es para Linux y no necesita permisos de administrador.",
			   "Descargue el programa. La mayoría de los portátiles necesitan x86_64.",
			   "Abra un terminal en la carpeta de la descarga.",
			   "Pegue el comando que le ha dado su administrador, o el que muestra el correo web en Configuración, Clientes de correo. Es válido durante una hora.",
			   "Para actualizar un portátil que ya tiene Posthorn, pegue esto en su lugar:",
			   "En un Mac o en Windows, use el correo web o su programa de correo habitual.",
			   "Este servidor no tiene ninguna descarga. Pida a su administrador que instale el paquete posthorn-download." },
	[PAGE_FRENCH] = { "Posthorn pour votre portable",
			  "Avec ce programme, votre courrier, vos calendriers et vos contacts fonctionnent sans réseau. Il est fait pour Linux et ne demande pas de droits d’administrateur.",
			  "Téléchargez le programme. La plupart des portables ont besoin de x86_64.",
			  "Ouvrez un terminal dans le dossier du téléchargement.",
			  "Collez la commande que votre administrateur vous a donnée, ou celle que le webmail affiche sous Paramètres, Clients de messagerie. Elle est valable une heure.",
			  "Pour mettre à niveau un portable qui a déjà Posthorn, collez plutôt ceci :",
			  "Sur un Mac ou sous Windows, utilisez le webmail ou votre logiciel de messagerie habituel.",
			  "Ce serveur n’a pas de téléchargement. Demandez à votre administrateur d’installer le paquet posthorn-download." },
};

static void put_steps(const struct download_texts *t, const json_t *tarballs, struct buf *out)
{
	const json_t *each;
	size_t i;

	buf_printf(out, "<p>%s<ol><li>%s<ul>", t->lead, t->download);
	json_array_foreach(tarballs, i, each)
		buf_printf(out, "<li><a href='%s' download>%s</a> (%s)", json_get_string(each, "name"),
			   json_get_string(each, "name"), units_size(json_get_number(each, "bytes")).s);
	buf_printf(out, "</ul><li>%s<li>%s</ol><p>%s<p><code>", t->terminal, t->join, t->upgrade);
	download_put_setup(tarballs, out);
	buf_printf(out, "</code><p>%s<p><a href=/mail/>Webmail</a>", t->other_systems);
}

static void make_page(struct node *, struct page_answer *out)
{
	const struct download_texts *t = out->ctx;
	json_t *tarballs = download_list();

	page_put_heading(out, (enum page_language)(t - translations), t->title);
	if (json_array_size(tarballs) > 0) {
		put_steps(t, tarballs, &out->body);
	} else {
		out->status = 404;
		buf_printf(&out->body, "<p>%s", t->missing);
	}
	json_decref(tarballs);
}

/* A file. ---------------------------------------------------------------------------------------------------------- */

static atomic_uint n_downloads;

struct download_file {
	struct transfer_source source; /* first: it is cast back */
	char *name;
	int fd;
	struct stat at_start;
};

static void open_file(void *ctx)
{
	struct download_file *d = ctx;

	d->fd = download_open(view_str(d->name));
	if (d->fd >= 0)
		(void)fstat(d->fd, &d->at_start);
}

/* A file that is overwritten meanwhile must not arrive as a mixture. */
static enum fail read_file(struct transfer_source *s, uint64_t offset, struct buf *out, struct failure *why)
{
	const struct download_file *d = (struct download_file *)s;
	const ssize_t n = pread(d->fd, buf_reserve(out, SPOOL_PIECE), SPOOL_PIECE, (off_t)offset);
	struct stat now;

	if (n < 0 || fstat(d->fd, &now) < 0)
		return fail_errno(why, errno, "read %s", d->name);
	if (n == 0 || memcmp(&now.st_mtim, &d->at_start.st_mtim, sizeof(now.st_mtim)) != 0)
		return fail_with(why, FAIL_CONFLICT, "%s has changed", d->name);
	out->len += (size_t)n;
	return FAIL_NONE;
}

static void close_file(struct transfer_source *s)
{
	struct download_file *d = (struct download_file *)s;

	if (d->fd >= 0)
		(void)close(d->fd);
	mem_free(d->name);
	mem_free(d);
	atomic_fetch_sub(&n_downloads, 1);
}

static void send_file(struct http_exchange *x, void *ctx)
{
	struct download_file *d = ctx;
	char tag[64];

	if (!S_ISREG(d->at_start.st_mode) || http_is_answered(x)) {
		if (!http_is_answered(x))
			http_answer_text(x, 404, "This server has no such download; see " DOWNLOAD_PATH);
		close_file(&d->source);
		return;
	}
	(void)snprintf(tag, sizeof(tag), "%llx-%llx", (long long)d->at_start.st_mtime, (long long)d->at_start.st_size);
	http_set_etag(x, view_str(tag));
	transfer_stream(x,
			http_begin_range(x, strstr(d->name, ".gz") ? "application/gzip" : "text/plain",
					 (uint64_t)d->at_start.st_size),
			&d->source);
}

void page_download(struct http_exchange *x)
{
	const struct http_request *r = http_request(x);
	struct download_file *d;

	if (!view_starts(r->path, VIEW(DOWNLOAD_PATH))) {
		http_set_field(x, "Location", VIEW(DOWNLOAD_PATH));
		http_answer_text(x, 302, "The download is at " DOWNLOAD_PATH);
	} else if (r->rest.len == 0) {
		page_answer_later(x, make_page, (void *)&translations[page_language(x)]);
	} else if (atomic_fetch_add(&n_downloads, 1) >= DOWNLOADS_MAX) {
		atomic_fetch_sub(&n_downloads, 1);
		http_set_field(x, "Retry-After", VIEW("60"));
		http_answer_text(x, 503, "Too many downloads are running; try again in a few minutes.");
	} else {
		d = mem_alloc(sizeof(*d));
		*d = (struct download_file){ { read_file, close_file }, mem_str(r->rest) };
		page_work(x, open_file, send_file, d);
	}
}
