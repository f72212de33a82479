#include "import/sources/gmail_labels.h"

#include "import/sources/folders.h"
#include "import/sources/keywords.h"
#include "lib/base/limits.h"
#include "mailbox/message.h"
#include "mime/words.h"

#include "lib/base/banned.h"

#define LABELS_MAX 65536u /* bytes of one message's labels; ours */

enum meaning { OWN, INBOX, SENT, DRAFT, JUNK, TRASH, STARRED, UNREAD, NOTHING };

/* Only Gmail's own words, not those of mailbox/special_names.h: a user may well have the label "Deleted Items". */
static const struct {
	const char *label;
	enum meaning meaning;
} known[] = {
	{ "Inbox", INBOX },
	{ "Posteingang", INBOX },
	{ "Boîte de réception", INBOX },
	{ "Recibidos", INBOX },
	{ "Posta in arrivo", INBOX },
	{ "Caixa de entrada", INBOX },
	{ "Postvak IN", INBOX },
	{ "Innboks", INBOX },
	{ "受信トレイ", INBOX },
	{ "Inkorgen", INBOX },
	{ "Indbakke", INBOX },
	{ "Odebrane", INBOX },
	{ "Doručená pošta", INBOX },
	{ "Gelen Kutusu", INBOX },
	{ "Входящие", INBOX },
	{ "收件箱", INBOX },
	{ "收件匣", INBOX },
	{ "받은편지함", INBOX },
	{ "Sent", SENT },
	{ "Gesendet", SENT },
	{ "Messages envoyés", SENT },
	{ "Envoyés", SENT },
	{ "Enviados", SENT },
	{ "Posta inviata", SENT },
	{ "Inviati", SENT },
	{ "Inviata", SENT },
	{ "E-mails enviados", SENT },
	{ "Enviado", SENT },
	{ "Verzonden", SENT },
	{ "Sendt", SENT },
	{ "送信済み", SENT },
	{ "Skickat", SENT },
	{ "Lähetetyt", SENT },
	{ "Wysłane", SENT },
	{ "Odeslané", SENT },
	{ "Gönderilmiş Postalar", SENT },
	{ "Отправленные", SENT },
	{ "已发邮件", SENT },
	{ "寄件備份", SENT },
	{ "보낸편지함", SENT },
	{ "Draft", DRAFT },
	{ "Drafts", DRAFT },
	{ "Entwurf", DRAFT },
	{ "Entwürfe", DRAFT },
	{ "Brouillons", DRAFT },
	{ "Borradores", DRAFT },
	{ "Bozze", DRAFT },
	{ "Rascunhos", DRAFT },
	{ "Concepten", DRAFT },
	{ "Utkast", DRAFT },
	{ "下書き", DRAFT },
	{ "Kladder", DRAFT },
	{ "Luonnokset", DRAFT },
	{ "Wersje robocze", DRAFT },
	{ "Koncepty", DRAFT },
	{ "Taslaklar", DRAFT },
	{ "Черновики", DRAFT },
	{ "草稿", DRAFT },
	{ "임시보관함", DRAFT },
	{ "Spam", JUNK },
	{ "Søppelpost", JUNK },
	{ "迷惑メール", JUNK },
	{ "Skräppost", JUNK },
	{ "Roskaposti", JUNK },
	{ "Спам", JUNK },
	{ "垃圾邮件", JUNK },
	{ "垃圾郵件", JUNK },
	{ "스팸함", JUNK },
	{ "Trash", TRASH },
	{ "Bin", TRASH },
	{ "Papierkorb", TRASH },
	{ "Corbeille", TRASH },
	{ "Papelera", TRASH },
	{ "Cestino", TRASH },
	{ "Lixeira", TRASH },
	{ "Prullenbak", TRASH },
	{ "Papirkurv", TRASH },
	{ "ゴミ箱", TRASH },
	{ "Papperskorgen", TRASH },
	{ "Roskakori", TRASH },
	{ "Kosz", TRASH },
	{ "Koš", TRASH },
	{ "Çöp Kutusu", TRASH },
	{ "Корзина", TRASH },
	{ "已删除邮件", TRASH },
	{ "垃圾桶", TRASH },
	{ "휴지통", TRASH },
	{ "Starred", STARRED },
	{ "Markiert", STARRED },
	{ "Favoris", STARRED },
	{ "Suivis", STARRED },
	{ "Messages suivis", STARRED },
	{ "Destacados", STARRED },
	{ "Speciali", STARRED },
	{ "Com estrela", STARRED },
	{ "Met ster", STARRED },
	{ "Stjernemerket", STARRED },
	{ "スター付き", STARRED },
	{ "Unread", UNREAD },
	{ "Ungelesen", UNREAD },
	{ "Non lus", UNREAD },
	{ "Non lu", UNREAD },
	{ "No leídos", UNREAD },
	{ "No leído", UNREAD },
	{ "Da leggere", UNREAD },
	{ "Non letti", UNREAD },
	{ "Não lidas", UNREAD },
	{ "Não lida", UNREAD },
	{ "Não lidos", UNREAD },
	{ "Não lido", UNREAD },
	{ "Ongelezen", UNREAD },
	{ "Ulest", UNREAD },
	{ "未読", UNREAD },
	{ "Opened", NOTHING },
	{ "Archived", NOTHING },
	{ "Important", NOTHING },
	{ "Geöffnet", NOTHING },
	{ "Archiviert", NOTHING },
	{ "Wichtig", NOTHING },
	{ "Ouvert", NOTHING },
	{ "Messages archivés", NOTHING },
	{ "Archivés", NOTHING },
	{ "Importants", NOTHING },
	{ "Abierto", NOTHING },
	{ "Abiertos", NOTHING },
	{ "Archivado", NOTHING },
	{ "Archivados", NOTHING },
	{ "Importante", NOTHING },
	{ "Importantes", NOTHING },
	{ "Aperto", NOTHING },
	{ "Aperti", NOTHING },
	{ "Archiviati", NOTHING },
	{ "Importanti", NOTHING },
	{ "Aberto", NOTHING },
	{ "Aberta", NOTHING },
	{ "Abertas", NOTHING },
	{ "Arquivada", NOTHING },
	{ "Arquivadas", NOTHING },
	{ "Arquivado", NOTHING },
	{ "Geopend", NOTHING },
	{ "Gearchiveerd", NOTHING },
	{ "Belangrijk", NOTHING },
	{ "Åpnet", NOTHING },
	{ "Arkivert", NOTHING },
	{ "Viktig", NOTHING },
	{ "開封済み", NOTHING },
	{ "重要", NOTHING },
	{ "Category Personal", NOTHING },
	{ "Category Social", NOTHING },
	{ "Category Promotions", NOTHING },
	{ "Category Updates", NOTHING },
	{ "Category Forums", NOTHING },
	{ "Category Purchases", NOTHING },
	{ "Category Travel", NOTHING },
};

/* True for an inbox tab that Gmail chose: 'Kategorie: "Werbung"', with a space before the colon in French. */
static bool is_category(struct view label)
{
	static const char *const words[] = { "Category",  "Kategorie", "Catégorie", "Categoría",
					     "Categoria", "Categorie", "Kategori",  "カテゴリ" };

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		struct view rest = view_from(label, strlen(words[i]));

		if (!view_starts_nocase(label, view_str(words[i])))
			continue;
		while (view_starts(rest, VIEW(" ")) || view_starts(rest, VIEW("\u00a0")))
			rest = view_from(rest, rest.at[0] == ' ' ? 1 : 2);
		if (view_starts(rest, VIEW(":")))
			return true;
	}
	return false;
}

static enum meaning meaning_of(struct view label)
{
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (view_equal_nocase(label, view_str(known[i].label)))
			return known[i].meaning;
	return is_category(label) ? NOTHING : OWN;
}

/* Consumes the next label and removes its quotes, which protect commas. */
static bool next_label(struct view *labels, struct buf *out)
{
	bool quoted = false;
	size_t i = 0;

	buf_clear(out);
	if (labels->len == 0)
		return false;
	for (; i < labels->len && (quoted || labels->at[i] != ','); i++) {
		if (labels->at[i] != '"')
			buf_putc(out, labels->at[i]);
		else if (quoted && i + 1 < labels->len && labels->at[i + 1] == '"')
			buf_putc(out, labels->at[i++]);
		else
			quoted = !quoted;
	}
	*labels = view_from(*labels, i + 1);
	return true;
}

static void put_mailbox(struct gmail_place *p, struct view name)
{
	struct view there = buf_view(&p->mailboxes);

	while (there.len > 0)
		if (view_equal(view_cut(&there, '\n'), name))
			return;
	if (name.len == 0)
		return;
	buf_put(&p->mailboxes, name);
	buf_putc(&p->mailboxes, '\n');
}

/* Adds a user's label.  "Travel/2023" is a child of "Travel", as Gmail shows it. */
static void put_own(struct gmail_place *p, struct view label)
{
	static const struct view imap = VIEW("IMAP_");
	struct buf name;

	if (view_starts(label, imap)) { /* a keyword that a mail client set, as in "IMAP_$Forwarded" */
		keyword_put(&p->keywords, view_from(label, imap.len));
		return;
	}
	buf_init(&name, label.len + 1);
	while (label.len > 0) {
		struct view level = view_trim(view_cut(&label, '/'));

		if (name.len > 0 && level.len > 0)
			buf_putc(&name, '/');
		buf_put(&name, level);
	}
	put_mailbox(p, buf_view(&name));
	buf_finish(&name);
}

static const struct {
	enum meaning meaning;
	const char *mailbox, *use;
} ours[] = {
	{ INBOX, "INBOX", "" },     { SENT, "Sent", "\\Sent" },    { DRAFT, "Drafts", "\\Drafts" },
	{ JUNK, "Junk", "\\Junk" }, { TRASH, "Trash", "\\Trash" }, { NOTHING, "Archive", "\\Archive" },
};

static void put_ours(struct gmail_place *p, enum meaning meaning)
{
	for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
		if (ours[i].meaning == meaning)
			put_mailbox(p, view_str(ours[i].mailbox));
}

void gmail_place_init(struct gmail_place *p)
{
	*p = (struct gmail_place){ 0 };
	buf_init(&p->keywords, KEYWORDS_MESSAGE_MAX * (KEYWORD_LEN_MAX + 1));
	buf_init(&p->mailboxes, LABELS_MAX);
}

void gmail_place_finish(struct gmail_place *p)
{
	buf_finish(&p->keywords);
	buf_finish(&p->mailboxes);
}

static void take_labels(struct gmail_place *p, struct view labels, unsigned *seen)
{
	struct buf label;

	buf_init(&label, labels.len + 1);
	while (next_label(&labels, &label)) {
		struct view name = view_trim(buf_view(&label));
		enum meaning meaning = meaning_of(name);

		*seen |= 1u << meaning;
		if (meaning == OWN)
			put_own(p, name);
		else if (meaning == INBOX || meaning == SENT || meaning == DRAFT)
			put_ours(p, meaning);
	}
	buf_finish(&label);
}

void gmail_place_read(struct gmail_place *p, struct view value)
{
	unsigned seen = 0;
	struct buf text;

	buf_init(&text, LABELS_MAX);
	words_decode(value, &text);
	take_labels(p, buf_view(&text), &seen);
	buf_finish(&text);
	p->flags = seen & 1u << UNREAD ? 0 : FLAG_SEEN;
	p->flags |= seen & 1u << STARRED ? FLAG_FLAGGED : 0;
	p->flags |= seen & 1u << DRAFT ? FLAG_DRAFT : 0;
	/* A message in Trash or Spam keeps its labels, but Gmail shows it only there. */
	if (seen & (1u << TRASH | 1u << JUNK)) {
		buf_clear(&p->mailboxes);
		put_ours(p, seen & 1u << TRASH ? TRASH : JUNK);
	}
	if (p->mailboxes.len == 0)
		put_ours(p, NOTHING);
}

struct view gmail_special_use(struct view mailbox)
{
	for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
		if (view_equal(mailbox, view_str(ours[i].mailbox)))
			return view_str(ours[i].use);
	return VIEW_NONE;
}
