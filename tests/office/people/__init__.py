"""The people of the office, each with mail programs of their own (person.py says what they can do)."""

from people.fetchers import Fetchmail, Getmail, Mpop
from people.laptop import Mbsync, Offlineimap
from people.neomutt import Neomutt
from people.phone import Phone
from people.sorter import Sorter
from people.thunderbird import Thunderbird
from people.webmail import Webmail

PEOPLE = {"Ada": Mbsync, "Ben": Offlineimap, "Cleo": Neomutt, "Dora": Thunderbird, "Emil": Phone, "Frida": Webmail,
          "Gustav": Mpop, "Hanna": Fetchmail, "Ivo": Getmail, "Jana": Sorter}


def present():
    """{name: class} of those whose programs are installed; of the others, a line says why they are not there."""
    found = {}
    for name, person in PEOPLE.items():
        if missing := person.lacks():
            print(f"{name} is not in the office: {' and '.join(missing)} not installed", flush=True)
        else:
            found[name] = person
    return found
