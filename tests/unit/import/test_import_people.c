/* User lists for `posthorn import --all`, as editors and spreadsheets save them. */
#include "tests/unit/unit.h"

#include <unistd.h>

#include "import/lists/user_list.h"

#include "lib/base/banned.h"

/* `expected` is "LINE old|user|password\n" for each user, or the error message. */
static void assert_reads(struct view text, const char *expected)
{
	char path[] = "/tmp/posthorn-people-XXXXXX";
	int fd = mkstemp(path);
	struct import_user_list people;
	struct import_user_row p;
	struct failure why;
	struct buf seen;

	assert_true(fd >= 0);
	assert_int_equal(write(fd, text.at, text.len), text.len);
	(void)close(fd);
	buf_init(&seen, 4096);
	if (import_user_list_read(path, &people, &why) != FAIL_NONE)
		buf_put(&seen, view_from(view_of(why.text, strcspn(why.text, ";")), strlen(path)));
	while (import_user_list_next(&people, &p))
		buf_printf(&seen, "%u %.*s|%.*s|%.*s\n", p.line, VIEW_FMT(p.old), VIEW_FMT(p.user),
			   VIEW_FMT(p.password));
	buf_putc(&seen, '\0');
	assert_string_equal((const char *)seen.at, expected);
	import_user_list_finish(&people);
	buf_finish(&seen);
	(void)unlink(path);
}

static void a_line_has_a_name_a_user_and_perhaps_a_password(void **state)
{
	(void)state;
	assert_reads(VIEW("ada,ada@example.org\n/srv/bob , bob@example.org,se;cret"),
		     "1 ada|ada@example.org|\n2 /srv/bob|bob@example.org|se;cret\n");
	assert_reads(VIEW("\n,,,\n\"a,\"\"b\"\"\",\"a@example.org\",\" x \"\"\" ,more\r\n \r\nb,b@example.org\r\n"),
		     "3 a,\"b\"|a@example.org| x \"\n5 b|b@example.org|\n");
	assert_reads(VIEW("a,a@example.org,\"x\nb,b@example.org"), "1 a|a@example.org|\"x\n2 b|b@example.org|\n");
	assert_reads(VIEW(""), "");
}

static void semicolons_and_tabs_part_fields_too(void **state)
{
	(void)state;
	assert_reads(VIEW("ada;ada@example.org;a,b@c.d\n"), "1 ada|ada@example.org|a,b@c.d\n");
	assert_reads(VIEW("sep=;\r\nada;ada@example.org;;;\r\n"), "2 ada|ada@example.org|\n");
	assert_reads(VIEW("ada\tada@example.org\t\nb\t\tx\n"), "1 ada|ada@example.org|\n2 b||x\n");
	assert_reads(VIEW("/srv/a;b,a@example.org\n/srv/c,c@example.org\n"),
		     "1 /srv/a;b|a@example.org|\n2 /srv/c|c@example.org|\n");
}

static void names_of_columns_are_no_person(void **state)
{
	(void)state;
	assert_reads(VIEW("Old name;New address\nada;ada@example.org\n"), "2 ada|ada@example.org|\n");
	assert_reads(VIEW("ada,ada.example.org\nb,b@example.org\n"), "1 ada|ada.example.org|\n2 b|b@example.org|\n");
	assert_reads(VIEW("ada\nb,b@example.org\n"), "1 ada||\n2 b|b@example.org|\n");
	assert_reads(VIEW("ada,ada\n"), "1 ada|ada|\n");
}

static void columns_are_found_by_their_names(void **state)
{
	static const char *const lists[] = {
		"password,user,old\np@ss,ada@example.org,al\n",
		"Old name,Password,New address\nal,p@ss,ada@example.org\n",
		"E-Mail;Passwort;Benutzername\nada@example.org;p@ss;al\n",
		"user\tpassword\temail\nal\tp@ss\tada@example.org\n",
		"login,password,user\nal,p@ss,ada@example.org\n",
		"First name,NewPassword,OldPassword,target_user,Source host,source_user\nAda,x,p@ss,ada@example.org,h,al\n",
		"host1;user1;password1;host2;user2;password2\nh;al;p@ss;i;ada@example.org;x\n",
		",No.,PASSWORD ,Old,User,Department\n,1,p@ss,al,ada@example.org,Sales\n",
		"Password,Tunnus,Email\np@ss,al,ada@example.org\n",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
		assert_reads(view_str(lists[i]), "2 al|ada@example.org|p@ss\n");
	assert_reads(VIEW("Email,Password\nada@example.org,x\n"), "2 ada@example.org|ada@example.org|x\n");
	assert_reads(VIEW("old,user,comment\nal,ada@example.org,x\n"), "2 al|ada@example.org|\n");
	assert_reads(VIEW("Vanha,Uusi\nal,ada@example.org\n"), "2 al|ada@example.org|\n");
	assert_reads(VIEW("Users to move,,\n\nuser,password,old\nada,x,al\n"), "4 al|ada|x\n");
}

static void a_column_that_may_hold_passwords_is_not_guessed(void **state)
{
	(void)state;
	assert_reads(VIEW("Salasana,Uusi,Vanha\nx,ada@example.org,al\n"),
		     ":1: columns 1 and 3 could both be the old name");
	assert_reads(VIEW("old,password\nal,x\n"), ":1: no column has the user");
	assert_reads(VIEW("pw,old,user,pass\nx,al,ada@example.org,y\n"),
		     ":1: columns 1 and 4 could both be the password");
	assert_reads(VIEW("\nal,x,ada@example.org\n"), ":2: the second column is not the user");
}

static void any_encoding_will_do(void **state)
{
	(void)state;
	assert_reads(VIEW("\xef\xbb\xbf\"j\xc3\xb6rg\",j@example.org\r\n"), "1 j\xc3\xb6rg|j@example.org|\n");
	assert_reads(VIEW("j\xf6rg;j@example.org;\x80\r\n"), "1 j\xc3\xb6rg|j@example.org|\xe2\x82\xac\n");
	assert_reads(VIEW("\xff\xfe\xf6\0\t\0j\0@\0e\0\r\0\n\0"), "1 \xc3\xb6|j@e|\n");
	assert_reads(VIEW("PK\3\4\0\0\0"), ": not a text file");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_has_a_name_a_user_and_perhaps_a_password),
		cmocka_unit_test(semicolons_and_tabs_part_fields_too),
		cmocka_unit_test(names_of_columns_are_no_person),
		cmocka_unit_test(columns_are_found_by_their_names),
		cmocka_unit_test(a_column_that_may_hold_passwords_is_not_guessed),
		cmocka_unit_test(any_encoding_will_do),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
