"""The judge's own record of a meeting: who has decided and answered what, on which side of a partition, and for which time.

A history runs in rounds.  Each ends at rest, where the judge learns which of the right outcomes came about.  No time is used
twice in a meeting, so an answer belongs to a span.
"""

import collections
import re

from case import ADA
from meetings.cast import GIL, MEMBERS, name
from meetings.outsider import Guest, Host

DELETED = "DELETED"  # an answer: the date is declined, and has left the attendee's calendar
MARK_KINDS = ("alarm", "category", "travel")
MARK = re.compile(r"private-(\w+)-(\w+)-\d+")  # the text of a personal field: whose it is, and its kind


def marks(kind, *events):
    """Returns the personal fields of that kind; {None} if there are none."""
    text = " ".join(str(line) for event in events for line in (*event.lines, *event.alarms))
    return {found[0] for found in MARK.finditer(text) if found[2] == kind} or {None}


class Register:
    """The values that one answer or personal field may have at the next rest: the last of each side."""

    def __init__(self, default):
        self.default = default
        self.own = None  # the last answer to the date by itself, and not with its series
        self.was_withdrawn = False
        self.settle({default})

    def settle(self, values):
        self.settled, self.latest, self.said, self.is_withdrawn = set(values), {}, set(), False

    def say(self, side, *values):
        self.latest[side] = set(values)
        self.said.update(values)

    def may_say(self, side, value):
        self.say(side, value, *self.latest.get(side, self.settled))

    def withdraw(self):
        """The date, the guest or the copy is gone.  If it comes back, it may begin afresh or with any of its values."""
        self.is_withdrawn = self.was_withdrawn = True

    def ever(self):
        return self.settled | self.said | {self.default}

    def allowed(self):
        return self.ever() if self.is_withdrawn else set().union(*self.latest.values()) or set(self.settled)


class Meeting:
    def __init__(self, uid, organizer):
        self.uid, self.organizer = uid, organizer
        self.outsider = Host(uid) if organizer == GIL else Guest()
        self.plan = None  # at the last rest
        self.answers = collections.defaultdict(lambda: Register("NEEDS-ACTION"))  # by (guest, span)
        self.marks = collections.defaultdict(lambda: Register(None))  # by (person, kind)
        self.asked = set()  # every (guest, span) that any version has had
        self.times = set()  # of day, that were used
        self.trash = None  # (plan, Copy) of the last deletion
        self.holders = set()  # who had a copy at the last rest
        self.booked = set()  # the spans for which the room was held then
        self.heard = None  # what the outsider had then
        self.steps, self.log, self.faults = 0, [], []
        self.begin_round()

    def begin_round(self):
        self.versions = {}  # {side: [Plan, …]}
        self.only_side = None  # which alone may edit, because it has created the resource or moved it to another calendar
        self.seats = {}  # {(person, side): node}
        self.phones = {}  # {(person, side): what the phone has last fetched}
        self.has_news = False  # for all guests
        self.told, self.answering = set(), set()  # who may get a request or cancellation, and who may reply
        self.series_replies = set()  # the outsider's

    def plan_at(self, side):
        return self.versions.get(side, [self.plan])[-1]

    def all_versions(self):
        return [plan for plan in (self.plan, *(plan for side in self.versions.values() for plan in side)) if plan]

    def decide(self, side, new):
        old = self.plan_at(side)
        self.versions.setdefault(side, []).append(new)
        self.asked |= new.questions
        if not old or old.is_deleted:
            self.only_side = side
        if not old or old.but(guests=new.guests) != new:
            self.has_news = True
        if old:
            self.told |= old.invited ^ new.invited
            if len(self.versions) > 1:  # each side may have closed one of a member's two ways in
                self.told |= MEMBERS
            for question in old.questions - new.questions:
                self.answers[question].withdraw()
        if new.is_deleted:
            self.withdraw_marks(ADA)

    def answer_dates(self, who, side, answer, spans):
        self.answering.add(who)
        for span in spans:
            self.answers[who, span].say(side, answer)
            self.answers[who, span].own = answer

    def answer_series(self, who, side, answer, spans):
        """The outsider's own answer to a date holds, unless he then declines the series.  A colleague's may be replaced."""
        self.answering.add(who)
        for register in (self.answers[who, span] for span in spans):
            if not register.own or (who == GIL and answer == "DECLINED"):
                register.say(side, answer)
            elif who != GIL:
                register.may_say(side, answer)
            else:
                register.say(side, register.own, *[answer] * register.was_withdrawn)
        if who == GIL:
            self.series_replies.add(answer)

    def withdraw_marks(self, who):
        for kind in MARK_KINDS:
            self.marks[who, kind].withdraw()

    def new_mark(self, who, kind):
        return f"private-{name(who)}-{kind}-{self.steps}"

    def allowed_answers(self, who, span, plan):
        """If both sides have edited, guests may see either side's times before the merged ones.  That may bring back a date
        that they have deleted, and the SEQUENCE of the outsider's reply does not tell which side's dates he knew."""
        register, versions = self.answers[who, span], self.all_versions()
        allowed = register.allowed()
        is_contested = len(self.versions) > 1 and any(span not in each.spans for each in versions)
        if DELETED in allowed and (is_contested or register.is_withdrawn):
            allowed.add("DECLINED")
        if is_contested and who == GIL and self.series_replies:
            told_by_start = {plan.first.at(start) for start in plan.starts[:min(each.count for each in versions)]}
            if span not in told_by_start:
                allowed |= register.ever() | self.series_replies
        return allowed
