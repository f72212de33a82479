"""The simulated days of the month, in name order: incidents that an office's mail system meets sooner or later.

Each module has live(world), which leaves the world healthy for the next day.  Those with EXTENDS_SITE add something that the
later days rely on.  The administrator's commands are those of the manual, and the days assert what the health checks
(world.health), `queue list` and the log report about each incident.
"""

import contextlib
import smtplib
import threading

from nodes import until
from writing import write

HOUR_S = 3600
DAY_S = 24 * HOUR_S
PAUSE_S = 0.3  # after the first message, and longer after each: a slow machine should not get much more mail


def says(site, command, *texts):
    """Waits until the command's output on the site contains all expected texts; returns the output."""
    said = ""

    def all_of_it():
        nonlocal said
        done = site.run(command, check=False)
        said = done.stdout + done.stderr
        return all(text in said for text in texts)

    until(lambda: f"{site.name}: {command} says {texts}:\n{said}", all_of_it)
    return said


def logs(site, *texts):
    return says(site, "journalctl --unit=posthorn --output=cat --no-pager", *texts)


def is_well(site):
    """True if the site needs no administrator action."""
    return all(site.run(f"posthorn {command}", check=False).returncode == 0 for command in ("status", "cluster status"))


def wait_until_well(*sites):
    until(lambda: "".join(site.run("posthorn status; posthorn cluster status", check=False).stdout for site in sites),
          lambda: all(is_well(site) for site in sites))


def can_log_in(site, user, password):
    with site.inside(), smtplib.SMTP("127.0.0.1", 587, timeout=60) as client:
        try:
            client.login(user, password)
        except smtplib.SMTPAuthenticationError:
            return False
    return True


def inbox(world, person, site):
    """Returns the UIDVALIDITY and UIDs of the user's INBOX, by which mail clients recognize their cached messages."""
    with world.imap(person, site) as client:
        assert client.select("INBOX", readonly=True)[0] == "OK"
        return client.response("UIDVALIDITY")[1], client.uid("SEARCH", "ALL")[1]


def in_step(world, person, *sites):
    """Waits until the sites show the user the same INBOX."""
    until(lambda: f"{person} sees the same everywhere: {[(site.name, inbox(world, person, site)) for site in sites]}",
          lambda: len({str(inbox(world, person, site)) for site in sites}) == 1)


def queues_empty(*sites):
    for site in sites:
        until(lambda site=site: f"nothing waits on {site.name}:\n{site.run('posthorn queue list', check=False).stdout}",
              lambda site=site: site.run("posthorn queue list").stdout == "")


def place(world, person, *holders):
    """Moves the user to these servers, and waits until no other has a copy."""
    world.north.run(f"posthorn user move {person} --to {' '.join(site.name for site in holders)}")

    def where():
        return world.north.ask(f"posthorn user where {person} --json")

    until(lambda: f"{person} has moved: {where()}",
          lambda: {copy["node"] for copy in where()["copies"]} == {site.host for site in holders})


def linked(one, other, seconds=60):
    """Waits until the first site reports a link to the second, over which it has nothing more to fetch."""
    until(lambda: f"{one.name} and {other.name} are linked: {one.run('posthorn cluster status', check=False).stdout}",
          lambda: any(line.startswith(other.host) and "  connected  " in line
                      for line in one.run("posthorn cluster status", check=False).stdout.splitlines()), seconds)


def passed_to(world, holder, site):
    """Returns the users whose sessions the site may pass to this holder."""
    holders = {person: site.ask(f"posthorn user where {person} --json")["holders"] for person in world.people}
    return {person for person, names in holders.items() if holder.host in names and site.host not in names}


def ends_session(error):
    return isinstance(error, smtplib.SMTPServerDisconnected) or getattr(error, "smtp_code", None) == 421


@contextlib.contextmanager
def mail_goes_on(world, *sites, deferral=None, interrupted=()):
    """Exchanges internal, outbound and inbound mail through these sites.  `deferral`: an SMTP reply code that may occur.
    `interrupted`: users whose session may end early; their next attempt must succeed."""
    over = threading.Event()
    trouble = []

    def submit(writer, *letter):
        try:
            write(world, writer, *letter)
        except smtplib.SMTPException as error:
            if writer not in interrupted or not ends_session(error):
                raise
            write(world, writer, *letter)

    def go_on():
        ours, theirs = sorted(world.people), sorted(world.outside.people)
        number = 0
        while not over.is_set() or number == 0:
            writer, friend = ours[number % len(ours)], theirs[number % len(theirs)]
            try:
                to = [ours[(number + 1) % len(ours)], friend]
                submit(writer, to, f"meanwhile {number}", sites[number % len(sites)])
                write(world, friend, [writer, world.alias], f"meanwhile {number}, from outside")
            except Exception as error:
                if not (isinstance(error, smtplib.SMTPDataError) and error.smtp_code == deferral):
                    trouble.append(error)
                    return
            number += 1
            over.wait(PAUSE_S * number)

    writer = threading.Thread(target=go_on)
    writer.start()
    try:
        yield
    finally:
        over.set()
        writer.join()
    if trouble:
        raise trouble[0]


def set_clock(world, site, ahead_s):
    """Sets the machine's clock offset from all others; negative is behind."""
    with open(site.machine.path("/usr/lib/later/ahead"), "r+b", buffering=0) as file:
        file.write((world.clock.ahead_s + ahead_s).to_bytes(8, "little", signed=True))
