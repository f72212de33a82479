/* mime/base_subject.c - the subject without "Re:", "[list]", "(fwd)" and the like (RFC 5256 2.1, 5).
 *
 * The input is in title case, so all ASCII letters are capitals, and its whitespace is collapsed. */
#include "mime/field.h"
#include "mime/ordering.h"

#include "lib/base/banned.h"

static struct view skip_blank(struct view v)
{
	return view_from(v, v.len > 0 && v.at[0] == ' ');
}

/* [subj-blob]: returns what follows "[…]", or `v` unchanged. */
static struct view skip_blob(struct view v)
{
	size_t end = 1;

	if (v.len == 0 || v.at[0] != '[')
		return v;
	while (end < v.len && v.at[end] != '[' && v.at[end] != ']')
		end++;
	return end < v.len && v.at[end] == ']' ? skip_blank(view_from(v, end + 1)) : v;
}

/* [subj-trailer] */
static bool cut_trailer(struct view *v, bool *is_reply)
{
	static const struct view forwarded = { (const uint8_t *)"(FWD)", 5 };

	if (v->len > 0 && v->at[v->len - 1] == ' ') {
		v->len--;
		return true;
	}
	if (v->len < forwarded.len || !view_equal(view_from(*v, v->len - forwarded.len), forwarded))
		return false;
	v->len -= forwarded.len;
	*is_reply = true;
	return true;
}

/* [subj-refwd] without the blobs before it; VIEW_NONE: there is none. */
static struct view behind_refwd(struct view v)
{
	if (view_starts(v, VIEW("FWD")))
		v = view_from(v, 3);
	else if (view_starts(v, VIEW("RE")) || view_starts(v, VIEW("FW")))
		v = view_from(v, 2);
	else
		return VIEW_NONE;
	v = skip_blob(skip_blank(v));
	return v.len > 0 && v.at[0] == ':' ? view_from(v, 1) : VIEW_NONE;
}

/* Cuts a [subj-leader], or all blobs that something follows.  They are handled in one pass, because a subject may have
 * thousands. */
static bool cut_front(struct view *v, bool *is_reply)
{
	struct view rest = *v, last = *v, next;

	if (v->len > 0 && v->at[0] == ' ') {
		*v = skip_blank(*v);
		return true;
	}
	while ((next = skip_blob(rest)).len < rest.len) {
		last = rest;
		rest = next;
	}
	next = behind_refwd(rest);
	if (next.at) {
		*v = next;
		*is_reply = true;
		return true;
	}
	if (rest.len == 0)
		rest = last;
	if (rest.len == v->len)
		return false;
	*v = rest;
	return true;
}

/* [subj-fwd]: "[FWD: …]" */
static bool cut_forward(struct view *v, bool *is_reply)
{
	static const struct view head = { (const uint8_t *)"[FWD:", 5 };

	if (!view_starts(*v, head) || v->at[v->len - 1] != ']')
		return false;
	*v = view_sub(*v, head.len, v->len - head.len - 1);
	*is_reply = true;
	return true;
}

struct view subject_base(struct view subject, bool *is_reply)
{
	*is_reply = false;
	do {
		while (cut_trailer(&subject, is_reply))
			;
		while (cut_front(&subject, is_reply))
			;
	} while (cut_forward(&subject, is_reply));
	return subject;
}

/* Topics. ---------------------------------------------------------------------------------------------------------- */

/* What mail clients write for "Re" and "Fwd", in title case and decomposed (NFKD). */
static const char *const local_prefixes[] = {
	"RE FW FWD",                          /* English */
	"AW WG ANTWORT WTR",                  /* German */
	"ANTW DOORST",                        /* Dutch */
	"SV VS VB VL FS",                     /* Nordic languages */
	"TR RÉP RÉF REF",                     /* French */
	"R I RIF",                            /* Italian */
	"RV RES ENC",                         /* Spanish, Portuguese */
	"ODP PD ODG",                         /* Polish, Czech, Croatian */
	"VÁ TOVÁBBÍTÁS",                      /* Hungarian */
	"ATS ATB YML",                        /* Lithuanian, Latvian, Welsh */
	"YNT İLT ILT",                        /* Turkish */
	"BLS TRS",                            /* Indonesian */
	"ΑΠ ΑΠΑΝΤ ΣΧΕΤ ΠΡΘ",                  /* Greek */
	"ОТВ ОТВЕТ НА HA ПЕРЕСЛ ВІДП",        /* Russian, Ukrainian */
	"回复 回覆 答复 答覆 转发 轉寄 轉發", /* Chinese */
	"返信 転送",                          /* Japanese */
	"회신 답장 전달",          /* Korean */
	"השב תשובה הועבר",                    /* Hebrew */
	"رد پاسخ",                            /* Arabic, Persian */
	"ตอบกลับ ส่งต่อ",                        /* Thai */
};

static bool is_local_prefix(struct view word)
{
	for (size_t i = 0; i < sizeof(local_prefixes) / sizeof(*local_prefixes); i++)
		for (struct view words = view_str(local_prefixes[i]); words.len > 0;)
			if (view_equal(view_cut(&words, ' '), word))
				return true;
	return false;
}

/* Cuts "AW:", also with a dot, a blank or a counter before the colon: "ATS.:", "TR :", "RE^2:", "SV[2]:". */
static bool cut_local_prefix(struct view *v)
{
	const size_t colon = view_find(*v, 0, ':');
	struct view word = view_sub(*v, 0, colon);

	while (word.len > 0 && is_one_of(word.at[word.len - 1], VIEW(" .^*-[]()0123456789")))
		word.len--;
	if (colon == v->len || !is_local_prefix(word))
		return false;
	*v = view_from(*v, colon + 1);
	return true;
}

struct view subject_topic(struct view base)
{
	bool is_reply;

	while (cut_local_prefix(&base))
		base = subject_base(base, &is_reply);
	return base;
}
