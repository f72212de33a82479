"""Purges and sealing reach the copies that placement makes: spooled mail, and a former holder's snapshot."""

import json
import shutil
import subprocess

from nodes import Member, until
from support.placement import PlacementCase, logged
from support.plaintext import find_markers, marked_message, node_files
from support.sealing import seal, seal_status


def has_text(node, name):
    return bool(find_markers((file for file in node_files(node) if file[0] != "log"), [name]))


class Erasure(PlacementCase):
    names = ("north", "south")
    holder_count = 1

    @classmethod
    def make_member(cls, name):
        return Member(name, settings="journal_size = 64M\n")  # each erasure writes new segments

    def user_with_spooled_mail(self, name):
        """North has spooled a message for south, which has delivered it."""
        user = self.add_user(on=[self.south])
        self.cluster.cut(self.north, self.south)
        self.north.deliver(marked_message(name, user), user=user)
        entry = self.north.cli("queue", "list", "--json", check=False).stdout
        [entry] = [each["id"] for each in json.loads(entry) if each["to"][0]["address"] == user]
        self.cluster.heal_now(self.north, self.south)
        until("the message is delivered", lambda: self.south.names(user))
        until("the spool has given it up",
              lambda: all("size: " not in node.cli("queue", "show", entry, check=False).stdout for node in self.running()))
        return user

    def test_a_purge_erases_the_spooled_copy(self):
        user = self.user_with_spooled_mail("purged")
        self.south.cli("purge", user, "INBOX", str(min(self.south.names(user))))
        until("the purge is complete", lambda: logged(self.south, "purged-everywhere", user))
        self.assertEqual([node.name for node in self.running() if has_text(node, "purged")], [])

    def test_sealing_erases_the_spooled_copy(self):
        user = self.user_with_spooled_mail("sealed")
        seal(self.south, user)
        until("no node has plaintext", lambda: not seal_status(self.south, user)["plaintext_on"])
        self.assertEqual([node.name for node in self.running() if has_text(node, "sealed")], [])

    def test_a_former_holder_that_is_restored_brings_back_no_purged_or_plain_mail(self):
        north, south = self.cluster.members
        user = self.add_user(on=[north])
        north.deliver(marked_message("gone", user), marked_message("kept", user), user=user)
        self.settle(user, 2)
        north.stop()
        subprocess.run(["cp", "--archive", north.data, north.folder / "snapshot"], check=True)
        north.start()
        self.place(user, south)
        south.cli("purge", user, "INBOX", str(min(south.names(user))))
        seal(south, user)
        until("the purge is complete", lambda: logged(south, "purged-everywhere", user))
        until("no node has plaintext", lambda: not seal_status(south, user)["plaintext_on"])
        before = south.messages(user, "INBOX")

        north.stop()
        shutil.rmtree(north.data)
        (north.folder / "snapshot").rename(north.data)
        north.cli("restored")
        erased = logged(north, "release-erased", user)
        north.start()
        until("north has erased its copy again", lambda: logged(north, "release-erased", user) > erased)
        self.assertEqual(south.messages(user, "INBOX"), before)
        for node in north, south:
            until(lambda node=node: f"{node.name} has no text: {find_markers(node_files(node), ['gone', 'kept'])}",
                  lambda node=node: not has_text(node, "gone") and not has_text(node, "kept"))
