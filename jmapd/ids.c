#include "jmapd/ids.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "lib/base/banned.h"

static json_t *hex(const char *prefix, struct view octets)
{
	struct buf b;
	json_t *j;

	buf_init(&b, SIZE_MAX);
	buf_puts(&b, prefix);
	buf_hex(&b, octets);
	j = json_stringn((const char *)b.at, b.len);
	buf_finish(&b);
	return j;
}

json_t *id_of_email(const struct oid *blob)
{
	return hex("", view_of(blob->at, OID_LEN));
}

json_t *id_of_box(const struct guid *guid)
{
	return hex("", view_of(guid->at, GUID_LEN));
}

json_t *id_of_thread(struct view thread)
{
	return hex("T", thread);
}

json_t *id_of_state(const struct email_index *m)
{
	return json_sprintf("%llu", (unsigned long long)home_modseq(m->home));
}

bool email_of_id(struct view id, struct oid *out)
{
	return oid_of_hex(id, out);
}

bool box_of_id(struct view id, struct guid *out)
{
	return guid_of_hex(id, out);
}

bool thread_of_id(struct view id, uint8_t out[THREAD_ID_LEN])
{
	struct guid digits; /* a guid has the same length */
	const bool good = id.len > 0 && id.at[0] == 'T' && guid_of_hex(view_from(id, 1), &digits);

	if (good)
		memcpy(out, digits.at, THREAD_ID_LEN);
	return good;
}

bool blob_of_id(struct view id, struct oid *blob, struct view *parts)
{
	*parts = id;
	return oid_of_hex(view_cut(parts, '-'), blob);
}

/* Text. ------------------------------------------------------------------------------------------------------------ */

json_t *json_of_text(struct view text)
{
	struct buf b;
	json_t *j;

	if (view_is_utf8(text))
		return json_stringn(text.len ? (const char *)text.at : "", text.len);
	buf_init(&b, SIZE_MAX);
	while (text.len > 0) {
		const size_t len = view_char(text);

		if (len > 0)
			buf_put(&b, view_sub(text, 0, len));
		else
			buf_puts(&b, "\xef\xbf\xbd");
		text = view_from(text, len ? len : 1);
	}
	j = json_stringn((const char *)b.at, b.len);
	buf_finish(&b);
	return j;
}

struct view text_of_json(const json_t *j)
{
	return json_is_string(j) ? view_of(json_string_value(j), json_string_length(j)) : VIEW_NONE;
}

/* Time. ------------------------------------------------------------------------------------------------------------ */

json_t *json_of_time(int64_t seconds)
{
	time_t when = (time_t)seconds;
	struct tm t;

	if (!gmtime_r(&when, &t) || t.tm_year < -1900 || t.tm_year > 9999 - 1900)
		return json_null();
	return json_sprintf("%04d-%02d-%02dT%02d:%02d:%02dZ", t.tm_year + 1900, t.tm_mon + 1, t.tm_mday, t.tm_hour,
			    t.tm_min, t.tm_sec);
}

/* Parses the `n` digits at offset `at` as a number from `least` to `most`. */
static bool digits(struct view v, size_t at, size_t n, unsigned least, unsigned most, int *out)
{
	uint64_t number;

	if (at + n > v.len || !view_decimal(view_sub(v, at, n), most, &number) || number < least)
		return false;
	*out = (int)number;
	return true;
}

/* Reads "Z" or "+01:00" at the end of `v`, and returns its length; 0: it is neither. */
static size_t read_zone(struct view v, int *zone_min)
{
	const struct view zone = view_from(v, v.len - 6);
	int hours, minutes;

	*zone_min = 0;
	if (zone.at[5] == 'Z')
		return 1;
	if ((zone.at[0] != '+' && zone.at[0] != '-') || zone.at[3] != ':' || !digits(zone, 1, 2, 0, 23, &hours) ||
	    !digits(zone, 4, 2, 0, 59, &minutes))
		return 0;
	*zone_min = (zone.at[0] == '-' ? -1 : 1) * (60 * hours + minutes);
	return zone.len;
}

bool date_of_json(const json_t *j, int64_t *out, int *zone_min)
{
	const struct view v = text_of_json(j);
	const size_t zone_len = v.len < 20 ? 0 : read_zone(v, zone_min);
	struct tm t = { 0 };

	if (zone_len == 0 || v.at[4] != '-' || v.at[7] != '-' || v.at[10] != 'T' || v.at[13] != ':' ||
	    v.at[16] != ':' || (v.len != 19 + zone_len && v.at[19] != '.') || !digits(v, 0, 4, 1, 9999, &t.tm_year) ||
	    !digits(v, 5, 2, 1, 12, &t.tm_mon) || !digits(v, 8, 2, 1, 31, &t.tm_mday) ||
	    !digits(v, 11, 2, 0, 23, &t.tm_hour) || !digits(v, 14, 2, 0, 59, &t.tm_min) ||
	    !digits(v, 17, 2, 0, 60, &t.tm_sec))
		return false;
	t.tm_year -= 1900;
	t.tm_mon--;
	*out = (int64_t)timegm(&t) - (int64_t)60 * *zone_min;
	return true;
}

bool time_of_json(const json_t *j, int64_t *out)
{
	const struct view v = text_of_json(j);
	int zone_min;

	return v.len > 0 && v.at[v.len - 1] == 'Z' && date_of_json(j, out, &zone_min);
}

void put_record_json(struct buf *out, const json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

	for (const char *at = text; *at; at++)
		if (*at == 0x7f)
			buf_puts(out, "\\u007f");
		else
			buf_putc(out, (uint8_t)*at);
	free(text);
}

void put_pointer_token(struct buf *out, struct view token)
{
	for (size_t i = 0; i < token.len; i++) {
		if (token.at[i] == '~' && i + 1 < token.len && (token.at[i + 1] == '0' || token.at[i + 1] == '1'))
			buf_putc(out, token.at[++i] == '0' ? '~' : '/');
		else
			buf_putc(out, token.at[i]);
	}
}
