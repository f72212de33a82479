"""An account with every kind of collection, for tests in which a client discovers them."""

from case import ADA, BOB, NodeCase
from support.dav import Dav, card, event


def fields(text):
    """Returns {name: value} of the content lines of a resource, without parameters.  A later line replaces an earlier one."""
    lines = (line.partition(":") for line in text.replace("\r\n", "\n").replace("\n ", "").splitlines())
    return {head.partition(";")[0]: value for head, _, value in lines}


def titles(dav, collection):
    """Returns the sorted values of SUMMARY or FN; "gone" for a resource that a client deletes after it was listed."""
    answers = [dav.get(collection + name, check=False).expect(200, 404) for name in dav.etags(collection)]
    found = [fields(each.body.decode() if each.status == 200 else "FN:gone") for each in answers]
    return sorted(each.get("SUMMARY") or each["FN"] for each in found)


def furnish(node):
    """Gives Ada a second calendar and a second address book, and lets her read Bob's calendar "Team"."""
    ada, bob = Dav(node), Dav(node, BOB)
    ada.mkcalendar("work", "<D:displayname>Büro &amp; Werkstatt</D:displayname>")
    ada.mkaddressbook("suppliers", "<D:displayname>Suppliers</D:displayname>")
    bob.put(bob.mkcalendar("team", "<D:displayname>Team</D:displayname>") + "standup.ics", event("standup"))
    node.cli("share", "add", BOB, "/calendars/team", ADA, "--rights", "lr")
    ada.put(ada.calendar + "old.ics", event("old"))
    ada.put(ada.contacts + "old.vcf", card("old"))


class OfficeCase(NodeCase):
    """Has the paths and names of Ada's collections in `calendars` and `address_books`, each in the order of the home set."""

    listeners = ("http", "https")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        furnish(cls.node)
        cls.dav = Dav(cls.node)
        found = cls.dav.collections()
        cls.calendars = {path: name for path, name in found.items() if path.startswith("/dav/calendars/")}
        cls.address_books = {path: name for path, name in found.items() if path not in cls.calendars}
        assert (len(cls.calendars), len(cls.address_books)) == (3, 3), found
        cls.team = list(cls.calendars)[-1]
        cls.directory = cls.dav.address_books + "directory/"
