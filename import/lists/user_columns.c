#include "import/lists/user_columns.h"

#include "lib/base/buf.h"
#include "lib/base/mem.h"
#include "lib/base/user_input.h"

#include "lib/base/banned.h"

#define NAME_LEN_MAX 100u /* bytes of a column's name; ours */
#define ADVICE       "name the columns old, user and password"

/* What the words in a column's name indicate. */
enum hint {
	HINT_PASSWORD = 1 << 0,
	HINT_OLD = 1 << 1,
	HINT_NEW = 1 << 2,
	HINT_PATH = 1 << 3,
	HINT_ADDRESS = 1 << 4,
	HINT_USER = 1 << 5,
	HINT_LOGIN = 1 << 6,
	HINT_NAME = 1 << 7,
	HINT_OTHER = 1 << 8, /* none of our three: "Old server", "First name" */
	HINT_FIRST = 1 << 9,
	HINT_LAST = 1 << 10,
	HINT_GROUP = 1 << 11,
};

static const struct {
	unsigned hints;
	const char *words;
} vocabulary[] = {
	{ HINT_PASSWORD,
	  "password passwords passwd pass pwd pw passphrase secret passwort kennwort passe contraseña clave "
	  "senha wachtwoord hasło lösenord passord adgangskode пароль パスワード" },
	{ HINT_OLD,
	  "old source src from previous former remote origin legacy alt alte alter altes früher quelle von ancien "
	  "ancienne origen antiguo vecchio oud" },
	{ HINT_NEW,
	  "new target destination dest dst to posthorn local neu neue neuer neues jetzt ziel nach nouveau nouvelle "
	  "destino nuevo nuovo nieuw" },
	{ HINT_PATH,
	  "path place maildir mbox directory dir folder file home location pfad ordner datei verzeichnis chemin ruta" },
	{ HINT_ADDRESS,
	  "address email mail emailaddress adresse mailadresse courriel correo dirección indirizzo adres" },
	{ HINT_USER, "user owner mailbox benutzer nutzer postfach utilisateur usuario utente gebruiker" },
	{ HINT_LOGIN, "login logon username account uid benutzername anmeldename konto identifiant gebruikersnaam" },
	{ HINT_NAME, "name nom nombre nome naam" },
	{ HINT_OTHER, "host hostname server port full display real comment note notes quota hash hint recovery phone" },
	{ HINT_OTHER, "alternate alternative secondary forwarding manager" },
	{ HINT_OTHER | HINT_FIRST, "first given" },
	{ HINT_OTHER | HINT_LAST, "last family" },
	{ HINT_OTHER | HINT_FIRST | HINT_NAME, "vorname prénom voornaam" },
	{ HINT_OTHER | HINT_LAST | HINT_NAME, "surname nachname familienname apellido apellidos cognome achternaam" },
	{ HINT_OTHER | HINT_GROUP, "group groups gruppe gruppen groupe groupes grupo grupos" },
	/* as imapsync calls them */
	{ HINT_OLD | HINT_LOGIN, "user1" },
	{ HINT_NEW | HINT_USER, "user2" },
	{ HINT_OLD | HINT_PASSWORD, "password1" },
	{ HINT_NEW | HINT_PASSWORD, "password2" },
};

bool csv_is_address(struct view cell)
{
	size_t at = view_find(cell, 0, '@');

	for (size_t i = 0; i < cell.len; i++)
		if (cell.at[i] <= ' ' || cell.at[i] == ',' || cell.at[i] == ';')
			return false;
	return at > 0 && at + 1 < cell.len && view_find(cell, at + 1, '@') == cell.len;
}

/* Names. ----------------------------------------------------------------------------------------------------------- */

static unsigned hints_of_word(struct view word)
{
	for (size_t i = 0; i < sizeof(vocabulary) / sizeof(vocabulary[0]); i++)
		for (struct view words = view_str(vocabulary[i].words); words.len > 0;)
			if (view_equal_nocase(view_cut(&words, ' '), word))
				return vocabulary[i].hints;
	return 0;
}

/* "olduser", "NewPassword": two words that we know, written as one. */
static unsigned hints_of_compound(struct view word)
{
	unsigned hints = hints_of_word(word);

	for (size_t split = 2; !hints && split + 2 <= word.len; split++) {
		const unsigned first = hints_of_word(view_sub(word, 0, split));
		const unsigned second = first ? hints_of_word(view_from(word, split)) : 0;

		hints = second ? first | second : 0;
	}
	return hints;
}

static bool is_in_word(uint8_t c)
{
	return c >= 0x80 || ascii_is_digit(c) || (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z');
}

/* An address or a path is data, whatever words it has. */
static unsigned hints_of(struct view cell)
{
	struct arena arena;
	unsigned hints = 0;

	if (cell.len > NAME_LEN_MAX || csv_is_address(cell) || view_starts(cell, VIEW("/")))
		return 0;
	arena_init(&arena);
	for (struct view rest = typed_name(typed_trim(cell), &arena); rest.len > 0;) {
		size_t len = 0;

		while (len < rest.len && is_in_word(rest.at[len]))
			len++;
		hints |= hints_of_compound(view_sub(rest, 0, len));
		rest = view_from(rest, len + 1);
	}
	arena_finish(&arena);
	return hints;
}

size_t import_columns_known(const struct csv_row *row)
{
	size_t known = 0;

	for (size_t i = 0; i < row->n; i++)
		known += hints_of(row->cells[i]) != 0;
	return known;
}

/* Roles.  Each function returns how well a column fits; 0: not at all. --------------------------------------------- */

struct column {
	unsigned hints;
	bool has_address; /* in the first row of data */
	bool is_free;     /* it has a name, and no role yet */
};

/* Returns the position of the column's best hint in a list that ends with 0, counted from 1. */
static unsigned rank(const struct column *c, const unsigned *best_last)
{
	unsigned place = 0;

	for (unsigned i = 0; best_last[i]; i++)
		if (c->hints & best_last[i])
			place = i + 1;
	return place;
}

static unsigned fit_password(const struct column *c)
{
	if (!(c->hints & HINT_PASSWORD) || c->hints & (HINT_NEW | HINT_OTHER))
		return 0;
	return c->hints & HINT_OLD ? 2 : 1;
}

static unsigned fit_user(const struct column *c)
{
	static const unsigned best_last[] = { HINT_LOGIN, HINT_USER, HINT_ADDRESS, 0 };
	const unsigned fit = rank(c, best_last);

	if (c->hints & (HINT_PASSWORD | HINT_OLD | HINT_PATH | HINT_OTHER))
		return 0;
	return fit + (c->hints & HINT_NEW ? 8 : 0) + (c->has_address ? 4 : 0);
}

static unsigned fit_old(const struct column *c)
{
	static const unsigned best_last[] = { HINT_NAME, HINT_ADDRESS, HINT_USER, HINT_LOGIN, HINT_PATH, 0 };
	const unsigned fit = rank(c, best_last);

	if (c->hints & (HINT_PASSWORD | HINT_NEW | HINT_OTHER))
		return 0;
	return fit + (c->hints & HINT_OLD ? 8 : 0);
}

struct chooser {
	const struct csv_row *heading;
	struct column columns[CSV_COLUMNS_MAX];
};

/* Takes the free column that fits best; *out is COLUMN_NONE if none fits. */
static enum fail take_best(struct chooser *c, unsigned (*fit)(const struct column *), const char *role, size_t *out,
			   struct failure *why)
{
	size_t best = COLUMN_NONE, rival = COLUMN_NONE;
	unsigned most = 0;

	for (size_t i = 0; i < c->heading->n; i++) {
		const unsigned now = c->columns[i].is_free ? fit(&c->columns[i]) : 0;

		if (now > most) {
			most = now;
			best = i;
			rival = COLUMN_NONE;
		} else if (now == most && now > 0) {
			rival = i;
		}
	}
	if (rival != COLUMN_NONE)
		return fail_with(why, FAIL_REFUSED, "columns %zu and %zu could both be %s; " ADVICE, best + 1,
				 rival + 1, role);
	if (best != COLUMN_NONE)
		c->columns[best].is_free = false;
	*out = best;
	return FAIL_NONE;
}

static unsigned fit_unknown(const struct column *c)
{
	return c->hints == 0;
}

static size_t count_named(const struct chooser *c)
{
	size_t n = 0;

	for (size_t i = 0; i < c->heading->n; i++)
		n += c->columns[i].is_free;
	return n;
}

/* If no column is named for the old login, uses the only remaining column with an unknown name, or else the user's. */
static enum fail take_rest(struct chooser *c, struct import_columns *found, struct failure *why)
{
	enum fail f = take_best(c, fit_unknown, "the old name", &found->old, why);

	if (f == FAIL_NONE && found->old == COLUMN_NONE)
		found->old = found->user;
	return f;
}

enum fail import_columns_find(const struct csv_row *heading, const struct csv_row *first, struct import_columns *out,
			      struct failure *why)
{
	struct chooser c = { .heading = heading };
	struct import_columns found = { 0 };
	enum fail f;

	for (size_t i = 0; i < heading->n; i++)
		c.columns[i] = (struct column){ .hints = hints_of(heading->cells[i]),
						.has_address = i < first->n && csv_is_address(first->cells[i]),
						.is_free = heading->cells[i].len > 0 };
	if (count_named(&c) == 2 && import_columns_known(heading) == 0 && first->n >= 2 && c.columns[1].has_address) {
		*out = (struct import_columns){ 0, 1, COLUMN_NONE };
		return FAIL_NONE;
	}
	f = take_best(&c, fit_password, "the password", &found.password, why);
	if (f == FAIL_NONE)
		f = take_best(&c, fit_user, "the user", &found.user, why);
	if (f == FAIL_NONE && found.user == COLUMN_NONE)
		f = fail_with(why, FAIL_REFUSED, "no column has the user; " ADVICE);
	if (f == FAIL_NONE)
		f = take_best(&c, fit_old, "the old name", &found.old, why);
	if (f == FAIL_NONE && found.old == COLUMN_NONE)
		f = take_rest(&c, &found, why);
	if (f == FAIL_NONE)
		*out = found;
	return f;
}

/* Lists of people. ------------------------------------------------------------------------------------------------- */

/* The columns of Exchange, Microsoft 365, Entra ID and Active Directory, in lower case and without blanks. */
static const struct {
	const char *name;
	struct person_heading is;
} exported[] = {
	{ "primarysmtpaddress", { PERSON_ADDRESS, 3 } },
	{ "windowsemailaddress", { PERSON_ADDRESS, 2 } },
	{ "emailaddress", { PERSON_ADDRESS, 2 } },
	{ "mail", { PERSON_ADDRESS, 2 } },
	{ "emailaddresses", { PERSON_ADDRESS, 1 } },
	{ "proxyaddresses", { PERSON_ADDRESS, 1 } },
	{ "proxyadressen", { PERSON_ADDRESS, 1 } },
	{ "userprincipalname", { PERSON_PRINCIPAL_NAME, 1 } },
	{ "benutzerprinzipalname", { PERSON_PRINCIPAL_NAME, 1 } },
	{ "displayname", { PERSON_DISPLAY_NAME, 1 } },
	{ "anzeigename", { PERSON_DISPLAY_NAME, 1 } },
	{ "name", { PERSON_NAME, 1 } },
	{ "recipienttypedetails", { PERSON_MAILBOX_TYPE, 1 } },
	{ "companyname", { PERSON_OTHER, 1 } },
};

/* True if the heading is `name`, apart from case, blanks and punctuation. */
static bool is_spelled(struct view heading, const char *name)
{
	for (size_t i = 0; i < heading.len; i++)
		if (is_in_word(heading.at[i]) && ascii_lower(heading.at[i]) != (uint8_t)*name++)
			return false;
	return *name == '\0';
}

static enum person_column guess_person_column(struct view heading)
{
	const unsigned hints = hints_of(heading);

	if (hints & (HINT_PASSWORD | HINT_OLD | HINT_PATH))
		return PERSON_OTHER;
	if (hints & HINT_GROUP)
		return PERSON_GROUPS;
	if (hints & (HINT_ADDRESS | HINT_USER | HINT_LOGIN))
		return hints & HINT_OTHER ? PERSON_OTHER : PERSON_ADDRESS;
	if (!(hints & HINT_NAME))
		return PERSON_OTHER;
	return hints & HINT_FIRST ? PERSON_FIRST_NAME : hints & HINT_LAST ? PERSON_LAST_NAME : PERSON_NAME;
}

struct person_heading person_heading_of(struct view heading)
{
	for (size_t i = 0; i < sizeof(exported) / sizeof(exported[0]); i++)
		if (is_spelled(heading, exported[i].name))
			return exported[i].is;
	return (struct person_heading){ guess_person_column(heading), 0 };
}
