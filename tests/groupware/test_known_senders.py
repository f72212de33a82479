"""Mail from a contact is not scored as spam, if its sender is proved."""

import smtplib
import uuid

import namespaces
from nodes import Member, until
from support.dav import Dav, card
from support.dns_server import DnsServer
from support.internet import Outside
from support.placement import PlacementCase

CLIENT = "192.0.2.7"  # loopback is not looked up in lists
ZONES = {"friends.example": f'@ TXT "v=spf1 ip4:{CLIENT} -all"\n', "unproved.example": "", "list.example": "* 0 A 127.0.0.2\n"}
FRIEND, UNPROVED = "zoe@friends.example", "zoe@unproved.example"


class KnownSenders(PlacementCase):
    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(Outside({}))
        namespaces.ip("address", "add", f"{CLIENT}/32", "dev", "lo")
        settings = cls.enterClassContext(DnsServer(ZONES)).setting + 'spam {\n  greylist = 0\n  lists = {"list.example=7"}\n}\n'
        cls.make_member = lambda name: Member(name, listeners=("https",), settings=settings)
        super().setUpClass()

    def setUp(self):
        self.user, self.other = (self.add_user(f"{uuid.uuid4().hex}", on=(self.north,)) for _ in range(2))
        self.dav = Dav(self.north, self.user, "secret")
        self.dav.put(self.dav.contacts + "zoe.vcf", card("zoe", email=[";TYPE=HOME:Zoe@Friends.Example", UNPROVED]))

    def send(self, author, *users, through=None):
        """Returns the mailbox that each user gets it in.  The client is on a block list, so its mail scores as junk."""
        node, subject = through or self.north, str(uuid.uuid4())
        with smtplib.SMTP("127.0.0.1", node.port["smtp"], "client.example", source_address=(CLIENT, 0)) as client:
            client.sendmail(author, users, f"From: {author}\r\nSubject: {subject}\r\n\r\nText.\r\n")

        def find(user):
            return next((name for name in ("INBOX", "Junk") if subject in self.north.names(user, name).values()), None)

        until("it has arrived", lambda: all(map(find, users)))
        return list(map(find, users))

    def test_only_a_proved_contact_is_spared(self):
        self.assertEqual([self.send(author, self.user) for author in (FRIEND, UNPROVED, "stranger@friends.example")],
                         [["INBOX"], ["Junk"], ["Junk"]])
        with self.north.reading(self.user) as client:
            self.assertRegex(client.fetch("1", "(BODY[HEADER])")[1][0][1].decode(), "(?s)X-Spam-Status: No.*KNOWN_CONTACT")
        self.dav.delete(self.dav.contacts + "zoe.vcf")
        self.assertEqual(self.send(FRIEND, self.user), ["Junk"])

    def test_it_is_spared_only_for_those_who_know_the_sender_at_any_server(self):
        for node in (self.north, self.west):
            self.assertEqual(self.send(FRIEND, self.user, self.other, through=node), ["INBOX", "Junk"])
        self.assertEqual(self.send(FRIEND, self.user, through=self.west), ["INBOX"])
