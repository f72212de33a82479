"""A history: several meetings that compete for a room, and share each partition and each wait for rest."""

import collections
import contextlib
import email
import email.policy
import random
import statistics
import time

from case import ADA
from meetings import events
from meetings.cast import COLLEAGUES, GIL, name
from meetings.fault import Fault
from meetings.judge import Verdict, check_mail
from meetings.ledger import Meeting
from meetings.outsider import WRITER, Letter
from meetings.steps import Attending, Organizing, Replying
from nodes import until
from support.meetings import unfolded

ORGANIZERS = 6 * [ADA] + 2 * [GIL]
MEETINGS_MAX = 12  # beyond which the second half of a split series gets no further steps
STEPS_PER_ROUND = (1, 3, 5, 7)  # of one meeting; few steps let the rule of silence apply
ORGANIZERS_SHARES = (0.1, 0.4, 0.4, 0.9)  # of the steps in a round; the last makes both sides of a partition edit
DRAWS_MAX = 8  # for a step that is possible
PATIENCE_S = 10  # without any change, after which a fault is final
REST_S = 180
FAULTS_SHOWN = 4


class History:
    def __init__(self, cast, seed, steps):
        """`steps`: for each meeting, on average."""
        self.cast, self.seed, self.steps, self.rng = cast, seed, steps, random.Random(seed)
        self.meetings = [Meeting(f"{seed}-{n}", organizer) for n, organizer in enumerate(ORGANIZERS)]
        self.rounds = 0
        self.done = collections.Counter()  # steps, by name
        self.failures = {}  # {UID: story}

    def sound(self):
        return [meeting for meeting in self.meetings if not meeting.faults]

    def playing(self):
        return self.sound()[:MEETINGS_MAX]

    @contextlib.contextmanager
    def blaming(self, meeting):
        try:
            yield
        except Fault as fault:
            meeting.faults.append(fault)

    def run(self):
        """Returns the failures: the story of each meeting that has broken a rule."""
        self.cast.open_room()
        while self.sound() and self.rounds * statistics.mean(STEPS_PER_ROUND) < self.steps:
            self.play_round(self.change_links())
            self.rest()
            for meeting in self.meetings:
                if meeting.faults and meeting.uid not in self.failures:
                    self.failures[meeting.uid] = self.story(meeting)
                meeting.log.append("-- at rest")
        return list(self.failures.values())

    def change_links(self):
        """Returns the sides, each a list of nodes."""
        north, south, laptop = everyone = self.cast.cluster.members
        sides = self.rng.choice(([everyone], [[north, south], [laptop]],
                                 [[north, laptop], [south]], [[north], [south, laptop]]))
        news = " | ".join(" ".join(node.name for node in side) for side in sides)
        if self.rng.random() < 0.15:
            self.cast.restart(server := self.rng.choice(self.cast.servers))
            news += f"; {server.name} has restarted"
        if len(sides) > 1:
            self.cast.partition(sides)
        for meeting in self.meetings:
            meeting.log.append(f"-- links: {news}")
        return sides

    def play_round(self, sides):
        self.rounds += 1
        turns = [(n, meeting) for meeting in self.playing()
                 for n in range(self.dice(meeting, "round").choice(STEPS_PER_ROUND))]
        for meeting in self.playing():
            for side, nodes in enumerate(sides):
                with self.blaming(meeting):
                    Organizing(self.cast, meeting, self.dice(meeting, side), side, nodes).sync_phone()
        for _, meeting in sorted(turns, key=lambda turn: turn[0]):
            if not meeting.faults:
                with self.blaming(meeting):
                    self.step(meeting, sides)
                    self.file_mail(self.cast.outbound_mail())
                    self.deliver(meeting, 0.5)

    def dice(self, meeting, purpose):
        """Each use has its own, so that timing changes as little of a seed's history as possible."""
        return random.Random(f"{meeting.uid} {meeting.steps} {purpose}")

    def step(self, meeting, sides):
        meeting.steps += 1
        for draw in range(DRAWS_MAX):
            rng = self.dice(meeting, f"step {draw}")
            turn = self.draw_turn(meeting, rng, sides)
            steps = turn.steps()
            if any(steps.values()):
                (step,) = rng.choices(list(steps), list(steps.values()))
                meeting.log.append(f"{turn} tries {step.__name__}")
                done = step()
                meeting.log[-1:] = [f"{turn} {done}"] if done else []
                if done:
                    self.done[f"{type(turn).__name__}.{step.__name__}"] += 1
                    self.meetings += filter(None, [turn.offspring])
                    turn.sync_phone()
                    return

    def draw_turn(self, meeting, rng, sides):
        side = rng.randrange(len(sides))
        share = random.Random(f"{meeting.uid} round {self.rounds}").choice(ORGANIZERS_SHARES)
        guests = sorted({guest for guest, _ in meeting.asked} & {*COLLEAGUES, GIL})
        if not guests or rng.random() < share or sides[side] == [self.cast.laptop]:
            return Organizing(self.cast, meeting, rng, side, sides[side])
        who = rng.choice(guests)
        return (Replying if who == GIL else Attending)(self.cast, meeting, rng, who, side, sides[side])

    # Mail.

    def file_mail(self, mails):
        """Judges the product's scheduling messages, and passes the outsider's on.  True if there was any mail."""
        for to, octets in mails:
            mail = email.message_from_bytes(octets, policy=email.policy.default)
            parts = {part.get_content_type(): part.get_content() for part in mail.walk()
                     if part.get_content_maintype() == "text"}
            text = unfolded(parts.get("text/calendar", ""))
            meeting = next((each for each in self.sound() if f"\nUID:{each.uid}\n" in text.replace("\r", "")), None)
            if meeting and "\nMETHOD:" in text and GIL not in mail["From"]:
                with self.blaming(meeting):
                    meeting.faults += check_mail(meeting, to, events.read(text), "\n".join([*parts.values(), text]))
                    if to == GIL:
                        meeting.outsider.under_way.append(Letter(to, text))
        return bool(mails)

    def deliver(self, meeting, share):
        """Delivers that share of the mail to and from the outsider.  True if there was any."""
        rng = self.dice(meeting, f"mail {len(meeting.outsider.delivered)}")
        letters = meeting.outsider.take(rng, share)
        for letter in letters:
            server = rng.choice(self.cast.servers)
            meeting.log.append(f"    mail: {letter}" + f", at {server.name}" * (letter.to != GIL))
            if letter.to == GIL:
                meeting.outsider.receive(events.read(letter.text))
            else:
                self.cast.bring(server, letter.to, letter.text)
        return bool(letters)

    def deliver_all(self):
        has_moved = self.file_mail(self.cast.outbound_mail())
        for meeting in self.sound():
            with self.blaming(meeting):
                has_moved |= self.deliver(meeting, 1)
        return has_moved

    # Rest.

    def add_invitations(self):
        """The outsider's mail changes only those calendars that have the meeting, so the others' owners apply it."""
        for meeting in self.sound():
            meeting.seats.clear()
            for who in sorted(set(COLLEAGUES) - meeting.holders) if meeting.organizer == GIL else ():
                turn = Attending(self.cast, meeting, self.dice(meeting, who), who, 0, self.cast.servers)
                with self.blaming(meeting):
                    if done := turn.read_mail():
                        meeting.log.append(f"{turn} {done}")

    def rest(self):
        """Waits until links are in step, queues are empty, nothing changes any more, and the rules hold."""
        verdicts, last_change = [], time.monotonic()

        def is_decided():
            nonlocal last_change
            has_changed = self.cast.refresh()
            self.cast.await_quiet()
            if self.file_mail(self.cast.local_mail()) | self.deliver_all() | has_changed:
                last_change = time.monotonic()
                return False
            verdicts[:] = [Verdict(self.cast, meeting, self.meetings) for meeting in self.sound()]
            return not any(verdict.faults for verdict in verdicts) or time.monotonic() > last_change + PATIENCE_S

        self.deliver_all()
        self.cast.connect()
        self.cast.await_quiet()
        for meeting in self.meetings:
            meeting.log.append("-- all are linked")
        self.add_invitations()
        until("calendars and mail come to rest", is_decided, REST_S)
        for verdict in verdicts:
            verdict.meeting.faults += verdict.faults
            if not verdict.faults:
                verdict.accept()

    def story(self, meeting):
        by_rule = {fault.rule: fault for fault in reversed(meeting.faults)}
        faults = list(dict.fromkeys([*reversed(by_rule.values()), *meeting.faults]))[:max(FAULTS_SHOWN, len(by_rule))]
        lines = [f"seed {self.seed}, meeting {meeting.uid}:", *(f"    {fault}" for fault in faults), "  steps:",
                 *(f"    {line}" for line in meeting.log)]
        for who in dict.fromkeys([ADA, *filter(None, (fault.who for fault in faults[:2]))]):
            if who == GIL:
                texts = {"": WRITER.write(meeting.outsider.calendar())}
            else:
                texts = {f" at {node.name}, {copy.path}": copy.text for node, mirror in self.cast.mirrors[who].items()
                         for copy in mirror.find(meeting.uid)}
            for text, place in {text: place for place, text in reversed(texts.items())}.items():
                parts = [" | ".join(event.splitlines()[1:-1]) for event in events.components("VEVENT", unfolded(text))]
                lines += [f"  {name(who)}'s copy{place}:", *(f"    {part}" for part in parts)]
        return "\n".join(lines)
