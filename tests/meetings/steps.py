"""What people do to a meeting.  A step that is not possible now returns None, and another is drawn."""

import datetime
import typing

from case import ADA, BOB
from meetings import clients, events
from meetings.cast import CALENDARS, CLEO, COLLEAGUES, DAN, GIL, GROUP, IVY, Copy, name
from meetings.clients import CLIENTS, PHONE, Exceptions
from meetings.events import BERLIN, UTC, Span
from meetings.fault import Fault
from meetings.ledger import DELETED, MARK_KINDS, Meeting, marks
from meetings.plans import GONE, Plan
from nodes import until
from support.meetings import YEAR

ANSWERS = ("ACCEPTED", "TENTATIVE", "DECLINED")
FIRST_DAY = datetime.date(YEAR, 10, 18)  # most series cross the end of summer time
COUNT_MAX = 8


class Fetched(typing.NamedTuple):
    path: str
    text: str
    etag: str
    schedule_tag: str | None


class Turn:
    """One step, by one person with one client, on one side of the partition.  In a round, a person uses one node of each side,
    so that only the partition makes their changes concurrent."""

    offspring = None  # the meeting that a split has made

    def __init__(self, cast, meeting, rng, who, side, nodes):
        self.cast, self.meeting, self.rng, self.who, self.side = cast, meeting, rng, who, side
        self.client, self.is_stale = rng.choice(CLIENTS), False
        if who != GIL:
            self.node = meeting.seats.setdefault((who, side), rng.choice([each for each in nodes if each in cast.mirrors[who]]))
            self.mirror = cast.mirrors[who][self.node]
            self.person = self.mirror.person
            if meeting.phones.get((who, side)) and rng.random() < 0.3:
                self.client, self.is_stale = PHONE, True

    def __str__(self):
        if self.who == GIL:
            return name(GIL)
        return f"{name(self.person.address)} at {self.node.name}, {'stale ' * self.is_stale}{self.client}"

    def fetch(self):
        """Returns the person's copy; None unless there is exactly one."""
        self.mirror.refresh()
        copies = self.mirror.find(self.meeting.uid)
        if len(copies) != 1:
            return None
        answer = self.mirror.person.get(copies[0].path, check=False)
        if answer.status == 404:
            return None
        return Fetched(copies[0].path, self.checked(answer, 200).body.decode(), answer.headers["ETag"],
                       answer.headers["Schedule-Tag"])

    def sync_phone(self):
        if self.who != GIL:
            self.meeting.phones[self.who, self.side] = self.fetch()

    def checked(self, answer, *statuses):
        if answer.status not in statuses:
            raise Fault("refusal", f"{self} gets {answer.status}: {answer.body[:400]!r}", self.who)
        return answer

    def path_for(self, path):
        """The assistant has Ada's calendars in her own home set."""
        return path.replace(f"/{ADA}/", f"/{IVY}/{ADA},") if self.person.address == IVY else path

    def conditionally(self, request):
        """Calls request(copy, header fields), which returns (HTTP answer, result), or None.  After a 412, a client fetches the
        copy again, but a stale phone drops the change."""
        def attempt():
            copy = self.meeting.phones[self.who, self.side] if self.is_stale else self.fetch()
            if not copy and self.who == ADA:
                raise Fault("plan", f"{self} does not have exactly one copy", ADA)
            has_tag = copy and copy.schedule_tag and self.client.uses_schedule_tag
            done = copy and request(copy, {"If-Schedule-Tag-Match": copy.schedule_tag} if has_tag else {"If-Match": copy.etag})
            if not done:
                return [None]
            if self.checked(done[0], 201, 204, 412, 404).status < 300:
                return [done[1]]
            if has_tag and (self.who == ADA or not self.meeting.versions):
                raise Fault("schedule-tag", f"{self} gets {done[0].status}, but nobody has edited the meeting", self.who)
            return [None] if self.is_stale else None

        return until(f"{self} stores a change of {self.meeting.uid}", attempt)[0]

    def store(self, edit, is_major=False):
        """Stores what edit(calendar) makes of the copy, unless it returns None; returns its result."""
        def put(copy, condition):
            calendar = self.client.load(copy.text)
            before = {kind: marks(kind, *calendar.events) for kind in MARK_KINDS}
            if (result := edit(calendar)) is None:
                return None
            text = self.client.save(calendar, self.who == ADA, is_major)
            answer = self.person.put(self.path_for(copy.path), text, condition, check=False)
            for kind in MARK_KINDS:
                if answer.status < 300 and marks(kind, *calendar.events) != before[kind]:
                    self.meeting.marks[self.who, kind].say(self.side, *marks(kind, *calendar.events))
            return answer, result

        return self.conditionally(put)

    def delete(self):
        """Returns the Copy that was deleted."""
        return self.conditionally(lambda copy, condition: (self.person.delete(self.path_for(copy.path), condition, check=False),
                                                           Copy(copy.path, copy.text)))

    def add(self, path, text):
        return self.checked(self.person.put(self.path_for(path), text, {"If-None-Match": "*"}, check=False), 201)

    # Steps that are no edit.

    def save_unchanged(self):
        return self.store(lambda _: "saves without a change")

    def personalize(self):
        kind = self.rng.choice(MARK_KINDS)
        mark = self.meeting.new_mark(self.who, kind)

        def edit(calendar):
            for event in calendar.events:
                if kind == "alarm":
                    event.alarms = events.lines_of(
                        f"BEGIN:VALARM\nACTION:DISPLAY\nDESCRIPTION:{mark}\nTRIGGER:-PT{self.meeting.steps}M\nEND:VALARM")
                elif kind == "category":
                    event.set("CATEGORIES", mark)
                else:
                    event.set("X-APPLE-TRAVEL-START", "geo:52.5,13.4", VALUE="URI", **{"X-ADDRESS": mark})
            return f"sets {mark}" if calendar.dates() else None

        return self.store(edit)

    def other_calendar(self, path):
        one, other = (f"/{each}/" for each in CALENDARS)
        return path.replace(one, other) if one in path else path.replace(other, one)

    def refile(self):
        def move(copy, _):
            target = self.other_calendar(copy.path)
            return self.person.request("MOVE", copy.path, None, {"Destination": target}), f"moves it to {target} by MOVE"

        return self.conditionally(move)


class Organizing(Turn):
    """Ada, her assistant or the outsider."""

    def __init__(self, cast, meeting, rng, side, nodes):
        super().__init__(cast, meeting, rng, meeting.organizer, side if meeting.organizer == ADA else 0, nodes)
        self.plan = meeting.plan_at(self.side)
        self.nodes = nodes

    def steps(self):
        """Returns {step: weight}."""
        is_ada = self.who == ADA
        may_edit = self.meeting.only_side in (None, self.side)
        if not self.plan:
            return {self.create: 1} if may_edit else {}
        if not self.plan.is_on:
            return {self.undo: 1} if may_edit else {}
        harmless = {self.save_unchanged: 3, self.personalize: 3} if is_ada else {}
        edits = {self.move: 3, self.move_date: 3, self.delete_date: 2, self.extend: 2, self.shorten: 1, self.split: 1,
                 self.reword: 3, self.change_guests: 3, self.cancel: 1}
        return harmless | (edits | ({self.remove: 1, self.refile: 1} if is_ada else {}) if may_edit else {})

    def delegate(self):
        if self.who == ADA and not self.is_stale and self.node in self.cast.servers and self.rng.random() < 0.25:
            self.person = self.cast.assistant[self.node]

    def commit(self, verb, new):
        if new == self.plan or not new.dates or not new.guests:
            return None
        if self.who == GIL:
            if (new.questions - self.plan.questions) & self.meeting.asked:
                return None  # RFC 5546 leaves open what becomes of the answers to a date that comes back
            self.meeting.outsider.publish(self.plan, new, self.rng)
        else:
            def edit(calendar):
                clients.revise(calendar, self.plan, new, self.client)
                return verb

            self.delegate()
            if not self.store(edit, is_major=new.but(summary=self.plan.summary, guests=self.plan.guests) != self.plan):
                return None
        self.meeting.decide(self.side, new)
        return f"{verb}: {new}"

    def new_span(self, day):
        """Has a time of day that the meeting has never had, in a few hours for which meetings compete."""
        minute = self.rng.choice([each for each in range(8 * 60, 14 * 60) if each not in self.meeting.times])
        self.meeting.times.add(minute)
        start = datetime.datetime.combine(day, datetime.time(*divmod(minute, 60)), BERLIN).astimezone(UTC)
        return Span(start, start + datetime.timedelta(minutes=self.rng.choice((30, 60, 60, 90))))

    def near(self, span):
        return self.new_span(span.start.date() + datetime.timedelta(days=self.rng.choice((-1, 0, 0, 1, 2))))

    def possible_guests(self):
        return list(COLLEAGUES) if self.who == GIL else [BOB, CLEO, GROUP, GIL, self.cast.room]

    def create(self, plan=None):
        if not plan:
            frequency = self.rng.choice((None, "DAILY", "WEEKLY", "WEEKLY", "WEEKLY"))
            guests = self.rng.sample(self.possible_guests(), self.rng.randint(2, len(self.possible_guests())))
            plan = Plan(self.new_span(FIRST_DAY + datetime.timedelta(days=self.rng.randrange(5))), frequency,
                        self.rng.randint(3, 5) if frequency else 1, "Title", "Place", frozenset(guests), {})
        if self.who == GIL:
            self.meeting.outsider.publish(None, plan, self.rng)
        else:
            self.delegate()
            calendar = clients.draft(self.meeting.uid, self.person.address, plan)
            if self.rng.random() < 0.5:
                answer = "ACCEPTED" if self.person.address == ADA else "NEEDS-ACTION"
                calendar.master.lines.append(clients.attendee(ADA, answer))
            self.add(f"{self.mirror.person.calendar}{self.meeting.uid}.ics", self.client.save(calendar, True, False))
        self.meeting.decide(self.side, plan)
        return f"creates: {plan}"

    def move(self):
        exceptions = self.plan.exceptions if self.client.exceptions is Exceptions.CARRIED else {}
        return self.commit("moves it", self.plan.but(first=self.near(self.plan.first), exceptions=exceptions))

    def change_date(self, verb, change):
        if not self.plan.frequency or not self.plan.dates:
            return None
        number, span = self.rng.choice(list(self.plan.dates.items()))
        return self.commit(f"{verb} date {number}", self.plan.but(exceptions=self.plan.exceptions | {number: change(span)}))

    def move_date(self):
        return self.change_date("moves", self.near)

    def delete_date(self):
        return self.change_date("deletes", lambda _: GONE)

    def extend(self):
        return self.commit("extends", self.plan.with_count(min(self.plan.count + self.rng.randint(1, 2), COUNT_MAX)))

    def shorten(self):
        return self.commit("shortens", self.plan.with_count(self.rng.randrange(self.plan.count)))

    def split(self):
        """A change of "this and following" ends the series, and begins one with a new UID."""
        count = self.rng.randrange(self.plan.count)
        if not (done := self.commit("splits", self.plan.with_count(count))):
            return None
        self.offspring = Meeting(f"{self.meeting.uid}.{self.meeting.steps}", self.who)
        self.offspring.steps = self.meeting.steps
        turn = Organizing(self.cast, self.offspring, self.rng, self.side, self.nodes)
        rest = self.plan.but(first=turn.near(self.plan.first.at(self.plan.starts[count])), count=self.plan.count - count,
                             exceptions={})
        created = turn.create(rest)
        self.offspring.log.append(f"{turn} {created}")
        return done

    def reword(self):
        field, word = self.rng.choice((("summary", "Title"), ("location", "Place")))
        return self.commit(f"changes the {field}", self.plan.but(**{field: f"{word}{self.meeting.steps}"}))

    def change_guests(self):
        guests = self.plan.guests ^ {self.rng.choice(self.possible_guests())}
        if GROUP in self.plan.guests - guests and self.rng.random() < 0.5:
            guests |= {self.rng.choice((CLEO, DAN))}
        if GROUP in guests and (guests - self.plan.guests) & self.plan.invited:
            return None  # the list already shows that member
        return self.commit("changes the guests", self.plan.but(guests=guests))

    def cancel(self):
        return self.commit("cancels", self.plan.but(is_cancelled=True))

    def remove(self):
        self.delegate()
        if not (copy := self.delete()):
            return None
        self.meeting.trash = self.plan, copy
        self.meeting.decide(self.side, self.plan.but(is_deleted=True))
        return "deletes it"

    def undo(self):
        if not self.plan.is_deleted:
            return self.commit("undoes", self.plan.but(is_cancelled=False))
        if self.meeting.versions.keys() - {self.side}:
            return None  # both sides would then have created the resource, and no version that they share
        plan, copy = self.meeting.trash
        self.add(copy.path, copy.text)
        self.meeting.decide(self.side, plan)
        for kind in MARK_KINDS:
            self.meeting.marks[ADA, kind].say(self.side, *marks(kind, *events.read(copy.text).events))
        return f"undoes: {plan}"

    def refile(self):
        """An edit on the other side would leave the meeting in both calendars (docs/calendars.md)."""
        def copy_and_delete(copy, _):
            answer = self.add(target := self.other_calendar(copy.path), copy.text)
            self.checked(self.person.delete(copy.path, check=False), 204, 404)
            return answer, f"moves it to {target} by PUT and DELETE"

        if self.meeting.versions.keys() - {self.side}:
            return None
        self.meeting.only_side = self.side
        return super().refile() if self.rng.random() < 0.5 else self.conditionally(copy_and_delete)


class Attending(Turn):
    """A colleague, who acts on what the calendar shows at that moment."""

    def steps(self):
        if self.meeting.organizer == GIL and not self.fetch():
            return {self.read_mail: 1}
        return {self.answer_series: 6, self.answer_date: 3, self.delete_dates: 3, self.personalize: 3, self.save_unchanged: 2,
                self.refile: 1} | ({self.delete_invitation: 1} if self.meeting.organizer == ADA else {})

    def read_mail(self):
        """Adds the outsider's meeting as webmail does, from each of his messages in any order."""
        texts = [letter.text for letter in self.meeting.outsider.delivered if letter.to == self.who]
        for text in self.rng.sample(texts, len(texts)):
            self.checked(self.person.request("POST", self.person.calendar, text, {"Content-Type": "text/calendar"}, "apply"),
                         204, 403)
        return f"applies {len(texts)} messages" if texts else None

    def other_answer(self, event):
        return self.rng.choice([each for each in ANSWERS if each != event.answers.get(self.who)])

    def answer_series(self):
        def edit(calendar):
            if not (dates := calendar.dates()):
                return None
            answer = self.other_answer(calendar.events[0])
            only_master = calendar.master and self.rng.random() < 0.5
            for event in [calendar.master] if only_master else calendar.events:
                if not event.is_cancelled:
                    event.answer(self.who, answer)
            return answer, only_master, [span for span, each in dates.items() if not (only_master and calendar.is_moved(each))]

        if not (done := self.store(edit)):
            return None
        answer, only_master, spans = done
        for span in spans if not only_master else ():
            self.meeting.answers[self.who, span].say(self.side, answer)
        self.meeting.answer_series(self.who, self.side, answer, spans)
        return f"answers {answer} in {'the master' if only_master else 'all components'}, for {spans}"

    def answer_date(self):
        def edit(calendar):
            if len(dates := list(calendar.dates().values())) < 2:
                return None
            date = self.rng.choice(dates)
            calendar.override(date).answer(self.who, answer := self.other_answer(date.event))
            return answer, date.span

        if not (done := self.store(edit)):
            return None
        self.meeting.answer_dates(self.who, self.side, done[0], [done[1]])
        return f"answers {done[0]} for {done[1]}"

    def delete_dates(self):
        def edit(calendar):
            if len(dates := list(calendar.dates().values())) < 2 or not calendar.master:
                return None
            way, master = self.rng.choice(("EXDATE", "EXDATE", "STATUS", "RRULE")), calendar.master
            gone = dates[self.rng.randrange(1, len(dates)):] if way == "RRULE" else [self.rng.choice(dates)]
            for date in gone:
                if way == "STATUS":
                    calendar.override(date).set("STATUS", "CANCELLED")
                else:
                    calendar.overrides.pop(date.recurrence_id, None)
            if way == "EXDATE":
                master.excluded.add(gone[0].recurrence_id)
            elif way == "RRULE":
                master.series = master.series[:master.series.index(gone[0].recurrence_id)]
            return way, [date.span for date in gone]

        if not (done := self.store(edit)):
            return None
        self.meeting.answer_dates(self.who, self.side, DELETED, done[1])
        return f"deletes {done[1]} by {done[0]}"

    def delete_invitation(self):
        def delete(copy, condition):
            spans = list(events.read(copy.text).dates())
            return spans and (self.person.delete(copy.path, condition, check=False), spans)

        if not (spans := self.conditionally(delete)):
            return None
        self.meeting.answer_dates(self.who, self.side, DELETED, spans)
        self.meeting.withdraw_marks(self.who)
        return f"deletes the invitation to {spans}"


class Replying(Turn):
    """The outsider as a guest."""

    def steps(self):
        self.calendar = self.meeting.outsider.calendar()
        dates = self.calendar.dates()
        return {self.answer_series: 2 * bool(dates and self.calendar.master), self.answer_date: len(dates) > 1}

    def answer_series(self):
        answer, spans = self.rng.choice(ANSWERS), list(self.calendar.dates())
        self.meeting.outsider.reply(self.calendar.master, answer)
        self.meeting.answer_series(GIL, 0, answer, spans)
        return f"answers {answer} for the series, knowing {spans}"

    def answer_date(self):
        answer, date = self.rng.choice(ANSWERS), self.rng.choice(list(self.calendar.dates().values()))
        self.meeting.outsider.reply(self.calendar.override(date), answer)
        self.meeting.answer_dates(GIL, 0, answer, [date.span])
        return f"answers {answer} for {date.span}"
