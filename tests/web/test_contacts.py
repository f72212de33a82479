"""The contacts in a real browser (see test_pages.py)."""

import base64
import re
import shutil
import unittest

from nodes import Cluster
from samples import png
from support.dav import Dav, card
from support.meetings import unfolded
from support.office_week import furnish
from test_pages import MODULES, Flow, make, url_of

APPLE = ("BEGIN:VCARD\r\nVERSION:3.0\r\nUID:apple\r\nN:Seed;Apple;J.;Dr.;\r\nFN:Dr. Apple J. Seed\r\n"
         "item1.TEL;type=pref:+1 555 0100\r\nitem1.X-ABLabel:Boat\r\nBDAY;X-APPLE-OMIT-YEAR=1604:1604-12-10\r\n"
         "X-SOCIALPROFILE;type=x:https://example.net/a,b\r\nPHOTO;ENCODING=b;TYPE=PNG:AAAA\r\nEND:VCARD\r\n")
MODERN = card("curie", version="4.0", fn="Marie Curie", n="Curie;Marie;;;", gender="F", anniversary="18950726",
              tel=';VALUE=uri;PREF=1;TYPE="voice,work":tel:+33-1-555')
TABLE = b'First Name,Last Name,Notes,E-mail 1 - Value\r\nEmmy,Noether,"Rings\nIdeals",emmy@example.net\r\n'
OLD_FILE = "BEGIN:VCARD\r\nVERSION:2.1\r\nN:Bär;Jörg\r\nTEL;CELL:0170 1\r\nEND:VCARD\r\n".encode("cp1252")


@unittest.skipUnless(shutil.which("chromium") and shutil.which("node"), "chromium or node is not installed")
@unittest.skipUnless(MODULES.is_dir(), "playwright-core is not installed: npm ci --prefix web")
class Contacts(unittest.TestCase):
    def test_a_day_with_the_address_book(self):
        node, = self.enterContext(Cluster("north", make=make)).members
        furnish(node)
        dav = Dav(node)
        dav.put(dav.contacts + "apple.vcf", APPLE)
        dav.put(dav.contacts + "curie.vcf", MODERN)
        node.deliver(b'From: "Meitner, Lise" <lise@example.net>\r\nSubject: Greetings\r\n\r\nText.\r\n')
        Flow("contacts", url_of(node), photo=base64.b64encode(png(900, 600)).decode(),
             file=base64.b64encode(OLD_FILE).decode(), table=base64.b64encode(TABLE).decode()).run(
            add_elsewhere=lambda: dav.put(dav.contacts + "new.vcf", card("new", fn="From the phone")))
        texts = map(unfolded, dav.multiget(dav.contacts, *dav.etags(dav.contacts)).values())
        cards = {re.search(r"(?m)^FN:(.*)\r", text)[1]: text for text in texts}
        old, new = set(APPLE.splitlines()), set(cards["Dr. Pear J. Seed"].splitlines())
        self.assertEqual(old - new, {"item1.TEL;type=pref:+1 555 0100", "N:Seed;Apple;J.;Dr.;", "FN:Dr. Apple J. Seed"})
        self.assertEqual({line for line in new - old if not line.startswith("REV:")},
                         {"item1.TEL;type=pref:+1 555 0199", "CATEGORIES:Suppliers", "N:Seed;Pear;J.;Dr.;",
                          "FN:Dr. Pear J. Seed"})
        uid = re.search(r"UID:(.*)\r", cards["Ida Noddack"])[1]
        self.assertIn(f"X-ADDRESSBOOKSERVER-MEMBER:urn:uuid:{uid}", cards["Choir"])
        self.assertIn("PHOTO;ENCODING=b;TYPE=JPEG:/9j/", cards["Ida Noddack"])
        self.assertIn("N:Meitner;Lise;;;", cards["Lise Meitner"])
        modern = dav.request("GET", dav.contacts + "curie.vcf", headers={"Accept": "text/vcard; version=4.0"}).body
        self.assertLessEqual({*MODERN.splitlines(), "ORG:Radium Institute"}, set(unfolded(modern).splitlines()))
        self.assertNotIn("Alan Turing", cards)
