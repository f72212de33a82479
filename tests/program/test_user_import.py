"""`user import` reads lists with a title, and the exports of Exchange and Microsoft 365."""

import json

from case import NodeCase

WIDE = "".join(f'"Setting{i}",' for i in range(280))
LISTS = {
    "title": "Staff list,\n,\nName,Email\nCy Roe,{}\n",
    "titles": "User list\nAs of 2026-12-01;Mail team\n\nVorname;Name;E-Mail\nCy;Roe;{}\n",
    "author": "Exported by it@example.org\nName\tEmail\nCy Roe\t{}\n",
    "single": "Our users\nEmail\nCy Roe <{}>\n",
    "type": '#TYPE Selected.Microsoft.Exchange.Data.Directory.Management.Mailbox\n"Name","Alias","DisplayName",'
            '"UserPrincipalName","PrimarySmtpAddress"\n"4f1c","cy","Cy Roe","cy@corp.local","{}"\n',
    "wide": f'"ForwardingSmtpAddress",{WIDE}"EmailAddresses","DisplayName","PrimarySmtpAddress"\n'
            f'"smtp:x@example.net",{WIDE}"smtp:y@example.org","Cy Roe","{{}}"\n',
    "centre": '"DISPLAY NAME","MAILBOX TYPE","EMAIL ADDRESS"\n"Cy Roe","User","{}"\n',
    "proxies": "Alternate email address,Display name,First name,Last name,Proxy addresses,User principal name\n"
               "cy@example.net,Cy Roe,Cyril,Roe,smtp:c@example.org+SMTP:{}+smtp:d@example.org,cy@corp.onmicrosoft.com\n",
    "unlicensed": "Display name,Proxy addresses,User principal name\nCy Roe,,{}\n",
    "entra": "userPrincipalName,displayName,surname,mail,givenName\ncy@corp.onmicrosoft.com,Cy Roe,Roe,{},Cyril\n",
}


class UserImport(NodeCase):
    def test_the_address_and_the_name_are_found(self):
        for name, text in LISTS.items():
            with self.subTest(name):
                address = f"{name}@example.org"
                added = json.loads(self.node.cli("user", "import", "--json", given=text.format(address)).stdout)
                self.assertEqual([(each["user"], each["full_name"]) for each in added], [(address, "Cy Roe")])

    def test_no_person_is_taken_for_a_title(self):
        for text, error in (("Staff\nName,Email\nMax,\nAl,al@example.org\n", "line 3 has no address"),
                            ("Max\nal@example.org\n", "line 1 has no address"),
                            ("al@example.org\nName,Email\nBo,bo@example.org\n", "line 2 has no address")):
            self.assertIn(error, self.node.cli("user", "import", given=text, check=False).stderr)

    def test_a_shared_mailbox_is_left_out_and_a_user_who_has_left_is_named(self):
        self.node.cli("user", "invite", "lea@example.org", "--name", "Lea Old")
        self.node.cli("user", "leave", "lea@example.org")
        done = self.node.cli("user", "import", "--json", given="DisplayName,PrimarySmtpAddress,RecipientTypeDetails\n"
                             "Desk,desk@example.org,SharedMailbox\nLea New,lea@example.org,UserMailbox\n"
                             "Kim,kim@example.org,UserMailbox\n")
        self.assertEqual([each["user"] for each in json.loads(done.stdout) if each["link"]], ["kim@example.org"])
        self.assertRegex(done.stderr, "(?s)line 2 is left out.*lea@example.org has left")
