#include "mime/charset.h"

#include <assert.h>
#include <iconv.h>
#include <stdatomic.h>

#include "lib/base/banned.h"
#include "mime/isolation.h"

/* iconv names and their aliases in mail, reduced to lower-case letters and digits.  Text labelled KS C 5601 is really
 * Microsoft's code page 949 (WHATWG Encoding, 4.2).  Code pages and ISO 8859 parts are looked up by number. */
static const struct charset {
	const char *iconv;
	enum charset_kind kind;
	bool ascii_based;
	const char *names;
} charsets[] = {
	{ "US-ASCII", CHARSET_ASCII, true,
	  "usascii ascii ansix341968 ansix341986 iso646us isoir6 csascii us cp20127 646" },
	{ "UTF-8", CHARSET_UTF8, true, "utf8 utf8mb4 unicode11utf8 unicode20utf8 csutf8 cp65001 iso10646utf8" },
	{ "UTF-7", CHARSET_OTHER, false, "utf7 unicode11utf7 unicode20utf7 csunicode11utf7 csutf7 cp65000" },
	{ "UTF-16", CHARSET_OTHER, false, "utf16 csutf16 ucs2 iso10646ucs2 unicode csunicode" },
	{ "UTF-16LE", CHARSET_OTHER, false, "utf16le csutf16le cp1200" },
	{ "UTF-16BE", CHARSET_OTHER, false, "utf16be csutf16be cp1201" },
	{ "UTF-32", CHARSET_OTHER, false, "utf32 csutf32 ucs4 iso10646ucs4" },
	{ "UTF-32LE", CHARSET_OTHER, false, "utf32le csutf32le" },
	{ "UTF-32BE", CHARSET_OTHER, false, "utf32be csutf32be" },
	{ "ISO-8859-1", CHARSET_OTHER, true, "latin1 l1 isolatin1 csisolatin1 isoir100 cp819 ibm819" },
	{ "ISO-8859-2", CHARSET_OTHER, true, "latin2 l2 isolatin2 csisolatin2 isoir101" },
	{ "ISO-8859-3", CHARSET_OTHER, true, "latin3 l3 csisolatin3 isoir109" },
	{ "ISO-8859-4", CHARSET_OTHER, true, "latin4 l4 csisolatin4 isoir110" },
	{ "ISO-8859-5", CHARSET_OTHER, true, "cyrillic csisolatincyrillic isoir144" },
	{ "ISO-8859-6", CHARSET_OTHER, true,
	  "iso88596e iso88596i csiso88596e csiso88596i arabic csisolatinarabic isoir127 ecma114 asmo708" },
	{ "ISO-8859-7", CHARSET_OTHER, true, "greek greek8 csisolatingreek isoir126 ecma118 elot928 suneugreek" },
	{ "ISO-8859-8", CHARSET_OTHER, true,
	  "iso88598e iso88598i csiso88598e csiso88598i hebrew csisolatinhebrew isoir138 logical visual" },
	{ "ISO-8859-9", CHARSET_OTHER, true, "latin5 l5 csisolatin5 isoir148" },
	{ "ISO-8859-10", CHARSET_OTHER, true, "latin6 l6 csisolatin6 isoir157" },
	{ "ISO-8859-13", CHARSET_OTHER, true, "latin7 l7 baltic isoir179" },
	{ "ISO-8859-14", CHARSET_OTHER, true, "latin8 l8 celtic isoceltic isoir199" },
	{ "ISO-8859-15", CHARSET_OTHER, true, "latin9 l9 latin0 csisolatin9 csiso885915 isoir203" },
	{ "ISO-8859-16", CHARSET_OTHER, true, "latin10 l10 csiso885916 isoir226" },
	{ "CP866", CHARSET_OTHER, true, "866 csibm866" },
	{ "KOI8-R", CHARSET_OTHER, true, "koi8r koi8 koi cskoi8r cp20866" },
	{ "KOI8-U", CHARSET_OTHER, true, "koi8u koi8ru cskoi8u cp21866" },
	{ "KOI8-T", CHARSET_OTHER, true, "koi8t" },
	{ "MACINTOSH", CHARSET_OTHER, true, "macintosh mac macroman csmacintosh cp10000" },
	{ "MAC-CENTRALEUROPE", CHARSET_OTHER, true, "maccentraleurope macce maccentraleurroman cp10029" },
	{ "MAC-CYRILLIC", CHARSET_OTHER, true, "maccyrillic macuk macukrainian cp10007 cp10017" },
	{ "GBK", CHARSET_OTHER, true,
	  "gbk gb2312 csgb2312 gb231280 csgb231280 csiso58gb231280 isoir58 chinese cngb csgbk" },
	{ "EUC-CN", CHARSET_OTHER, true, "euccn" },
	{ "GB18030", CHARSET_OTHER, true, "gb18030 csgb18030 cp54936" },
	{ "ISO-2022-CN-EXT", CHARSET_OTHER, false, "iso2022cn csiso2022cn iso2022cnext" },
	{ "BIG5", CHARSET_OTHER, true, "big5 bigfive csbig5 cnbig5 big5eten" },
	{ "BIG5-HKSCS", CHARSET_OTHER, true, "big5hkscs" },
	{ "EUC-TW", CHARSET_OTHER, true, "euctw" },
	{ "EUC-KR", CHARSET_OTHER, true, "euckr cseuckr cp51949" },
	{ "CP949", CHARSET_OTHER, true, "ksc5601 ksc56011987 ksc56011989 csksc56011987 korean isoir149 uhc" },
	{ "JOHAB", CHARSET_OTHER, false, "johab" },
	{ "ISO-2022-KR", CHARSET_OTHER, false, "iso2022kr csiso2022kr cp50225" },
	{ "SJIS", CHARSET_OTHER, false, "shiftjis sjis csshiftjis mskanji" },
	{ "CP932", CHARSET_OTHER, false, "windows31j cswindows31j ms932 sjiswin sjisopen" },
	{ "EUC-JP", CHARSET_OTHER, true, "eucjp ujis cseucpkdfmtjapanese" },
	{ "EUC-JP-MS", CHARSET_OTHER, true, "eucjpms eucjpwin eucjpopen cp51932" },
	{ "ISO-2022-JP", CHARSET_OTHER, false, "iso2022jp csiso2022jp jis" },
	{ "ISO-2022-JP-2", CHARSET_OTHER, false, "iso2022jp1 iso2022jp2 csiso2022jp2" },
	{ "ISO-2022-JP-3", CHARSET_OTHER, false, "iso2022jp3 iso2022jpms cp50220 cp50221 cp50222" },
	{ "TIS-620", CHARSET_OTHER, true, "tis620 cstis620 tis6200 isoir166 thai" },
	{ "TCVN5712-1", CHARSET_OTHER, false, "tcvn tcvn5712 tcvn57121" },
	{ "VISCII", CHARSET_OTHER, false, "viscii csviscii" },
	{ "ARMSCII-8", CHARSET_OTHER, false, "armscii8" },
	{ "GEORGIAN-PS", CHARSET_OTHER, true, "georgianps" },
	{ "GEORGIAN-ACADEMY", CHARSET_OTHER, true, "georgianacademy" },
	{ "PT154", CHARSET_OTHER, true, "pt154 ptcp154 csptcp154 cp154 cyrillicasian" },
	{ "RK1048", CHARSET_OTHER, true, "rk1048 strk1048 kz1048" },
	{ "HP-ROMAN8", CHARSET_OTHER, true, "hproman8 roman8 r8 cshproman8" },
};

/* iconv's CP… charsets, labelled like windows-1252, cp1252, dos-866 and ibm850. */
static const uint16_t code_pages[] = { 437,  737,  775,  850,  852,  855,  857,  858,  860,  861, 862,
				       863,  864,  865,  866,  869,  874,  932,  936,  949,  950, 1125,
				       1250, 1251, 1252, 1253, 1254, 1255, 1256, 1257, 1258, 1361 };
#define ISO_8859_PARTS 16u
#define NAMED          (sizeof(charsets) / sizeof(*charsets))
#define CODE_PAGES     (sizeof(code_pages) / sizeof(*code_pages))

/* glibc unloads a module soon after its last conversion is closed, and loading it again costs far more than converting
 * a message.  So one conversion of each charset that was used stays open: the named ones, code pages, then ISO 8859. */
static _Atomic(void *) kept_open[CHARSET_MODULES];
_Static_assert(NAMED + CODE_PAGES + ISO_8859_PARTS <= CHARSET_MODULES, "each charset has a number");

static bool was_preloaded[CHARSET_MODULES]; /* even if iconv lacks it */
static void (*on_missing)(unsigned module);

/* A resolved charset name; `iconv` is empty if it is unknown. */
struct known {
	char iconv[CHARSET_NAME_MAX];
	enum charset_kind kind;
	bool ascii_based;
	size_t index; /* in kept_open */
};

/* Reduces a name to its lower-case letters and digits, without an "x-" prefix or the year of a standard
 * (iso_8859-1:1987). */
static size_t bare_name(struct view charset, char out[CHARSET_NAME_MAX])
{
	size_t len = 0;

	while (view_starts_nocase(charset, VIEW("x-")) || view_starts_nocase(charset, VIEW("x_")))
		charset = view_from(charset, 2);
	charset = view_sub(charset, 0, view_find(charset, 0, ':'));
	for (size_t i = 0; i < charset.len; i++) {
		uint8_t c = ascii_lower(charset.at[i]);

		if (!(c >= 'a' && c <= 'z') && !ascii_is_digit(c))
			continue;
		if (len == CHARSET_NAME_MAX)
			return 0; /* no known name is this long */
		out[len++] = (char)c;
	}
	return len;
}

/* Returns the number that follows one of these prefixes, or 0. */
static unsigned number_behind(struct view bare, const char *const *words, size_t n)
{
	uint64_t number;

	for (size_t i = 0; i < n; i++)
		if (view_starts(bare, view_str(words[i])) &&
		    view_decimal(view_from(bare, strlen(words[i])), UINT16_MAX, &number))
			return (unsigned)number;
	return 0;
}

static struct known find_by_number(struct view bare)
{
	static const char *const iso[] = { "iso8859", "8859" };
	static const char *const pages[] = { "windows", "windowscp", "win", "cp",          "ibm",
					     "dos",     "mscp",      "ms",  "microsoftcp", "microsoft" };
	struct known k = { .kind = CHARSET_OTHER, .ascii_based = true };
	unsigned part = number_behind(bare, iso, sizeof(iso) / sizeof(*iso));
	unsigned page = number_behind(bare, pages, sizeof(pages) / sizeof(*pages));

	if (part > 0 && part <= ISO_8859_PARTS) {
		(void)snprintf(k.iconv, sizeof(k.iconv), "ISO-8859-%u", part);
		k.index = NAMED + CODE_PAGES + part - 1;
	}
	for (size_t i = 0; i < CODE_PAGES; i++) {
		if (code_pages[i] != page)
			continue;
		(void)snprintf(k.iconv, sizeof(k.iconv), "CP%u", page);
		k.index = NAMED + i;
	}
	return k;
}

static struct known find_charset(struct view charset)
{
	char octets[CHARSET_NAME_MAX];
	struct view bare = view_of(octets, bare_name(charset, octets));

	for (size_t i = 0; i < NAMED && bare.len; i++) {
		struct view names = view_str(charsets[i].names);

		/* A substring search rejects most entries much faster than comparing each word. */
		if (view_search(names, 0, bare) == SIZE_MAX)
			continue;
		while (names.len) {
			struct known k = { .kind = charsets[i].kind,
					   .ascii_based = charsets[i].ascii_based,
					   .index = i };

			if (!view_equal(view_cut(&names, ' '), bare))
				continue;
			(void)snprintf(k.iconv, sizeof(k.iconv), "%s", charsets[i].iconv);
			return k;
		}
	}
	return find_by_number(bare);
}

enum charset_kind charset_kind(struct view charset)
{
	return charset.len ? find_charset(charset).kind : CHARSET_ASCII;
}

struct charset_names charset_names_of(struct view charset)
{
	const struct known k = find_charset(charset);
	struct charset_names names;

	memcpy(names.iconv, k.iconv, sizeof(names.iconv));
	names.bare[bare_name(charset, names.bare)] = '\0';
	return names;
}

bool charset_is_ascii_based(struct view charset)
{
	struct known k = find_charset(charset);

	return charset.len == 0 || (k.iconv[0] && k.ascii_based);
}

struct view charset_unsaid(unsigned i)
{
	static const char *const names[] = { "iso-2022-jp", "shift_jis", "euc-jp",       "euc-kr",
					     "gb18030",     "big5",      "windows-1251", "koi8-r" };

	return i < sizeof(names) / sizeof(*names) ? view_str(names[i]) : VIEW_NONE;
}

static void *open_known(const struct known *k)
{
	iconv_t cd = iconv_open("UTF-8", k->iconv);

	/* NOLINTNEXTLINE(performance-no-int-to-ptr): how iconv_open says no */
	return cd == (iconv_t)-1 ? NULL : (void *)cd;
}

static void keep_loaded(const struct known *k)
{
	if (k->iconv[0] && !atomic_load(&kept_open[k->index]))
		charset_close(atomic_exchange(&kept_open[k->index], open_known(k)));
}

void *charset_open(struct view charset)
{
	struct known k = find_charset(charset);

	assert(!parsers_are_isolated());
	if (on_missing && k.iconv[0] && !was_preloaded[k.index])
		on_missing((unsigned)k.index);
	keep_loaded(&k);
	return k.iconv[0] ? open_known(&k) : NULL;
}

void charset_close(void *conversion)
{
	if (conversion)
		iconv_close((iconv_t)conversion);
}

unsigned charset_module(struct view charset)
{
	return (unsigned)find_charset(charset).index;
}

void charset_preload(unsigned module)
{
	struct known k = { .index = module };

	if (module < NAMED)
		(void)snprintf(k.iconv, sizeof(k.iconv), "%s", charsets[module].iconv);
	else if (module < NAMED + CODE_PAGES)
		(void)snprintf(k.iconv, sizeof(k.iconv), "CP%u", code_pages[module - NAMED]);
	else
		(void)snprintf(k.iconv, sizeof(k.iconv), "ISO-8859-%zu", module - NAMED - CODE_PAGES + 1);
	keep_loaded(&k);
	was_preloaded[module] = true;
}

void charset_require_preload(void (*missing)(unsigned module))
{
	on_missing = missing;
}
