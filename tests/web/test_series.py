"""The browser's edits, without a browser: series, contacts, and the reader of content lines."""

import random
import unittest

from support.dav import event
from support.meetings import unfolded, with_override
from support.web_modules import evaluate

BERLIN = ";TZID=Europe/Berlin:"
SERIES = with_override(
    event("s", dtstart=f"{BERLIN}20400305T090000", dtend=f"{BERLIN}20400305T100000", rrule="FREQ=WEEKLY;BYDAY=MO;COUNT=8",
          exdate=f"{BERLIN}20400312T090000,20400409T090000"),
    "s", recurrence_id="20400416T070000Z", dtstart=f"{BERLIN}20400417T150000", dtend=f"{BERLIN}20400417T160000", summary="odd")
EDIT = """(() => {
  const series = new m.Series(m.parse(given.text), { group: '', name: '', params: '', value: given.id });
  const was = series.draft();
  const when = { ...was.when, start: was.when.start + given.hours * 3600000, end: was.when.end + given.hours * 3600000 };
  const moved = series.retimed(was, was, when);
  const is = { ...moved, rule: given.rule ?? moved.rule };
  const rest = given.scope === 'following' && series.following('new');

  if (rest) series.deleteFollowing();
  (rest || series).change(was, is, rest ? 'all' : given.scope);
  return [series, rest].filter(Boolean).map(({ root }) => String(root));
})()"""
MODULES = ("groupware/calendar/series.ts", "groupware/content.ts")
TIMES = ("DTSTART", "RRULE", "EXDATE", "RECURRENCE-ID")


def edit(scope, hours, text=SERIES, occurrence="20400326T070000Z", rule=None):
    """Moves an occurrence, by default the first in summer time.  Returns the lines about times of each resulting event."""
    texts = evaluate(MODULES, EDIT, {"text": text, "id": occurrence, "scope": scope, "hours": hours, "rule": rule})
    return [sorted(line.replace(BERLIN, " ") for line in unfolded(one).splitlines() if line.startswith(TIMES)) for one in texts]


class Series(unittest.TestCase):
    def test_one_occurrence_gets_an_override_in_the_zone_of_the_series(self):
        added = set(edit("one", 2)[0]) - set(edit("all", 0)[0])
        self.assertEqual(added, {"RECURRENCE-ID 20400326T090000", "DTSTART 20400326T110000"})

    def test_all_move_with_their_weekday_and_their_exceptions(self):
        self.assertEqual(edit("all", 25), [[
            "DTSTART 20400306T100000", "DTSTART 20400417T150000", "EXDATE 20400313T100000", "EXDATE 20400410T100000",
            "RECURRENCE-ID 20400417T100000", "RRULE:FREQ=WEEKLY;BYDAY=TU;COUNT=8"]])

    def test_the_following_ones_take_the_rest_of_the_count_and_the_later_exceptions(self):
        self.assertEqual(edit("following", 1), [
            ["DTSTART 20400305T090000", "EXDATE 20400312T090000", "RRULE:FREQ=WEEKLY;BYDAY=MO;UNTIL=20400319T080000Z"],
            ["DTSTART 20400326T100000", "DTSTART 20400417T150000", "EXDATE 20400409T100000", "RECURRENCE-ID 20400416T100000",
             "RRULE:FREQ=WEEKLY;BYDAY=MO;COUNT=5"]])

    def test_a_series_that_moves_keeps_its_last_occurrence(self):
        text = SERIES.replace("COUNT=8", "UNTIL=20400423T070000Z")
        self.assertIn("RRULE:FREQ=WEEKLY;BYDAY=MO;UNTIL=20400423T090000Z", edit("all", 2, text)[0])

    def test_a_monthly_series_that_moves_keeps_the_occurrence_where_it_was_put(self):
        text = event("m", dtstart=f"{BERLIN}20400110T090000", dtend=None, rrule="FREQ=MONTHLY;BYDAY=2TU")
        self.assertEqual(edit("all", 48, text, "20400214T080000Z"),
                         [["DTSTART 20400119T090000", "RRULE:FREQ=MONTHLY;BYDAY=3TH"]])

    def test_a_new_rule_keeps_the_weekdays_that_were_chosen(self):
        text = event("w", dtstart=f"{BERLIN}20400305T090000", dtend=None, rrule="FREQ=DAILY")
        self.assertEqual(edit("all", 0, text, "20400307T080000Z", "FREQ=WEEKLY;BYDAY=TU,TH"),
                         [["DTSTART 20400306T090000", "RRULE:FREQ=WEEKLY;BYDAY=TU,TH"]])

    def test_another_weekday_takes_the_exceptions_and_the_rest_of_the_count(self):
        self.assertEqual(edit("following", 0, rule="FREQ=WEEKLY;BYDAY=TH;COUNT=8")[1], [
            "DTSTART 20400329T090000", "DTSTART 20400417T150000", "EXDATE 20400412T090000", "RECURRENCE-ID 20400419T090000",
            "RRULE:FREQ=WEEKLY;BYDAY=TH;COUNT=5"])

    def test_a_further_weekday_leaves_the_exceptions_where_they_are(self):
        self.assertEqual(set(edit("all", 0, rule="FREQ=WEEKLY;BYDAY=MO,TH;COUNT=16")[0]) - set(edit("all", 0)[0]),
                         {"RRULE:FREQ=WEEKLY;BYDAY=MO,TH;COUNT=16"})

    def test_a_new_time_for_a_moved_date_leaves_the_weekday_of_the_series(self):
        self.assertLessEqual({"DTSTART 20400305T160000", "DTSTART 20400417T160000", "RRULE:FREQ=WEEKLY;BYDAY=MO;COUNT=8"},
                             set(edit("all", 1, occurrence="20400416T070000Z")[0]))

    def test_the_first_date_of_a_range_changes_alone_and_a_later_split_takes_the_range_along(self):
        text = SERIES.replace("RECURRENCE-ID:20400416T070000Z", "RECURRENCE-ID;RANGE=THISANDFUTURE:20400416T070000Z")
        rest = {"DTSTART 20400424T150000", "RECURRENCE-ID;TZID=Europe/Berlin;RANGE=THISANDFUTURE:20400423T090000"}
        self.assertEqual(set(edit("one", 1, text, "20400416T070000Z")[0]) - set(edit("all", 0)[0]),
                         {"DTSTART 20400417T160000", *rest})
        self.assertLessEqual(rest, set(edit("following", 0, text, "20400423T070000Z")[1]))

    def test_without_its_rule_only_the_occurrence_remains(self):
        self.assertEqual(edit("all", 0, rule=""), [["DTSTART 20400326T090000"]])


class Cards(unittest.TestCase):
    def test_an_edit_of_a_vcard_4_replaces_only_what_was_edited(self):
        lines = ["VERSION:4.0", "UID:urn:uuid:1", "FN;ALTID=1;LANGUAGE=de:Anna Alt", "FN;ALTID=1;LANGUAGE=ru:Анна",
                 "N;SORT-AS=Alt:Alt;Anna,Maria;;;", "TITLE;LANGUAGE=de:Chefin", "TITLE;LANGUAGE=en:Boss",
                 "NOTE:One", "NOTE:Two",
                 'TEL;VALUE=uri;TYPE="voice,home";PREF=1:tel:+49-30-1', 'ADR;LABEL="Main St. 1":;;;;;;', "BDAY:--0415",
                 'ADR;GEO="geo:1,2":;;Yard,Main St. 1;Bonn;;;', "GENDER:F", "CATEGORIES;PREF=1:a", "CATEGORIES:b"]
        after = evaluate(("groupware/contacts/fields.ts", "groupware/contacts/groups.ts", "groupware/content.ts"), """(() => {
          const card = m.parse(given);
          const was = m.readFields(card);
          const [phone, labelled, address] = was.items;
          const items = [{ ...phone, type: 'work', parts: ['+49 30 2'] }, labelled,
                         { ...address, parts: address.parts.with(3, 'Kiel') }];

          m.writeFields(card, was, { ...was, family: 'Neu', jobTitle: 'Leiterin', notes: 'A\\nB', birthday: '--04-16', items });
          m.setCategories(card, ['a', 'b', 'a']);
          return String(card.remove('REV'));
        })()""", "\r\n".join(["BEGIN:VCARD", *lines, "END:VCARD"])).splitlines()[1:-1]
        self.assertEqual([new for old, new in zip(lines, after, strict=True) if new != old], [
            "FN;ALTID=1;LANGUAGE=de:Anna Neu", "N;SORT-AS=Alt:Neu;Anna,Maria;;;", "TITLE;LANGUAGE=de:Leiterin", r"NOTE:A\nB",
            "TEL;VALUE=uri;PREF=1;TYPE=work;TYPE=voice:tel:+49-30-2", "BDAY:--0416",
            'ADR;GEO="geo:1,2":;;Yard,Main St. 1;Kiel;;;'])


class Lines(unittest.TestCase):
    def test_damaged_text_is_read_without_an_error_and_written_stably(self):
        chance, texts = random.Random(1), []
        for _ in range(3000):
            letters = list(SERIES)
            for _ in range(chance.randrange(1, 12)):
                letters.insert(chance.randrange(len(letters)),
                               chance.choice([*'";:=,\\\r\n .^', "é" * 60, "BEGIN:X\r\n", "END:X\r\n"]))
            texts.append("".join(letters))
        unstable = evaluate("groupware/content.ts", "given.map((text) => String(m.parse(text)))"
                            ".filter((once) => String(m.parse(once)) !== once || /^.{76}/m.test(once))", texts)
        self.assertEqual(unstable[:1], [])
