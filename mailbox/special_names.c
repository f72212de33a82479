#include "mailbox/special_names.h"

#include "lib/base/user_input.h"

#include "lib/base/banned.h"

/* The names are in the form of typed_name, and English comes first.  A wrong guess can expose a user's own folder to
 * the expiry of Trash, so words that people choose for their own folders, such as "Old" or "Werbung", are left out. */
static const char inbox_names[] =
	"inbox|posteingang|boîte de réception|courrier entrant|bandeja de entrada|recibidos|"
	"entrada|posta in arrivo|in arrivo|caixa de entrada|postvak in|inkorg|inkorgen|"
	"indbakke|innboks|saapuneet|skrzynka odbiorcza|odebrane|doručená pošta|beérkezett üzenetek|"
	"beérkezett elemek|gelen kutusu|εισερχόμενα|входящие|вхідні|受信トレイ|受信箱|收件箱|收件匣|"
	"받은 편지함|받은편지함|דואר נכנס|علبة الوارد";

static const struct {
	enum named_use use;
	const char *attribute, *names;
} known[] = {
	{ NAMED_DRAFTS, "\\Drafts",
	  "drafts|draft|entwürfe|entwurf|brouillons|borradores|borrador|bozze|rascunhos|concepten|utkast|"
	  "kladder|kladd|luonnokset|wersje robocze|kopie robocze|robocze|szkice|koncepty|rozepsané|piszkozatok|"
	  "schițe|ciorne|taslaklar|πρόχειρα|черновики|чернетки|下書き|草稿|草稿箱|임시 보관함|임시보관함|טיוטות|"
	  "المسودات" },
	{ NAMED_SENT, "\\Sent",
	  "sent|sent items|sent messages|sent mail|sent-mail|sentmail|gesendete elemente|gesendete objekte|"
	  "gesendet|gesendete nachrichten|éléments envoyés|messages envoyés|envoyés|objets envoyés|"
	  "elementos enviados|mensajes enviados|enviados|enviado|posta inviata|inviata|inviati|messaggi inviati|"
	  "itens enviados|mensagens enviadas|e-mails enviados|correio enviado|enviadas|verzonden items|"
	  "verzonden berichten|verzonden|skickat|skickade objekt|skickade meddelanden|skickade|sendt post|"
	  "sendte elementer|sendt|sendte|lähetetyt|elementy wysłane|wysłane|odeslaná pošta|odeslané|"
	  "odoslaná pošta|odoslané|elküldött elemek|elküldött üzenetek|elküldött|elemente trimise|trimise|"
	  "gönderilmiş öğeler|gönderilmiş postalar|gönderilenler|απεσταλμένα|отправленные|надіслані|"
	  "送信済みアイテム|送信済みトレイ|送信済みメール|送信済み|已发送邮件|已发邮件|已发送|寄件備份|"
	  "보낸 편지함|보낸편지함|보낸메일함|פריטים שנשלחו|العناصر المرسلة" },
	{ NAMED_TRASH, "\\Trash",
	  "trash|deleted items|deleted messages|bin|gelöschte elemente|gelöschte objekte|papierkorb|gelöscht|"
	  "éléments supprimés|messages supprimés|corbeille|elementos eliminados|papelera|posta eliminata|"
	  "cestino|itens excluídos|itens eliminados|lixeira|lixo|verwijderde items|prullenbak|prullenmand|"
	  "borttaget|borttagna objekt|papperskorg|papperskorgen|slettet post|slettede elementer|papirkurv|"
	  "poistetut|roskakori|elementy usunięte|kosz|odstraněná pošta|koš|odstránené položky|kôš|törölt elemek|"
	  "kuka|elemente șterse|coș de gunoi|silinmiş öğeler|çöp kutusu|διαγραμμένα|κάδος απορριμμάτων|"
	  "удаленные|удалённые|корзина|видалені|кошик|削除済みアイテム|ごみ箱|ゴミ箱|已删除邮件|已删除|废纸篓|"
	  "刪除的郵件|垃圾桶|지운 편지함|휴지통|פריטים שנמחקו|العناصر المحذوفة" },
	{ NAMED_JUNK, "\\Junk",
	  "junk|spam|junk e-mail|junk email|junk mail|bulk mail|junk-e-mail|spamverdacht|courrier indésirable|"
	  "indésirables|pourriels|correo no deseado|no deseado|posta indesiderata|indesiderata|lixo eletrônico|"
	  "lixo eletrónico|e-mail de lixo|ongewenste e-mail|ongewenst|skräppost|skräp|uønsket mail|uønsket post|"
	  "uønsket e-post|søppelpost|roskaposti|wiadomości-śmieci|niechciane|nevyžádaná pošta|nevyžiadaná pošta|"
	  "levélszemét|e-mail nedorit|gereksiz e-posta|önemsiz e-posta|ανεπιθύμητη αλληλογραφία|ανεπιθύμητα|"
	  "нежелательная почта|спам|небажана пошта|迷惑メール|垃圾邮件|垃圾郵件|정크 메일|스팸함|스팸메일함|"
	  "דואר זבל" },
	{ NAMED_ARCHIVE, "\\Archive",
	  "archive|archives|archiv|archivo|archivados|archivio|arquivo morto|arquivo|archief|archieven|arkiv|"
	  "arkisto|archiwum|archív|archívum|arhivă|arşiv|αρχειοθέτηση|архив|архів|アーカイブ|存档|归档|封存|"
	  "보관함" },
};

/* Returns the position of `typed` in a list, or SIZE_MAX. */
static size_t find_in(const char *names, struct view typed)
{
	struct view rest = view_str(names);

	for (size_t i = 0; rest.len > 0; i++)
		if (view_equal_nocase(view_cut(&rest, '|'), typed))
			return i;
	return SIZE_MAX;
}

static struct view without_namespace(struct view name)
{
	static const char *const prefixes[] = { "INBOX/", "[Gmail]/", "[Google Mail]/" };

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
		if (view_starts_nocase(name, view_str(prefixes[i])))
			return view_from(name, strlen(prefixes[i]));
	return name;
}

struct special_name special_name_find(struct view name)
{
	struct special_name found = { NAMED_NONE };
	struct arena arena;

	arena_init(&arena);
	name = typed_name(without_namespace(name), &arena);
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]) && found.use == NAMED_NONE; i++) {
		const size_t rank = find_in(known[i].names, name);

		if (rank != SIZE_MAX)
			found = (struct special_name){ known[i].use, known[i].attribute, rank };
	}
	arena_finish(&arena);
	return found;
}

bool special_name_is_inbox(struct view name)
{
	struct arena arena;
	bool is;

	arena_init(&arena);
	is = find_in(inbox_names, typed_name(name, &arena)) != SIZE_MAX;
	arena_finish(&arena);
	return is;
}
