"""Generated messages from and to all users, local and external."""

import email.message
import email.utils
import smtplib

TEXT = "Hello.\n"


def letter(world, sender, recipients, subject, text=TEXT):
    """Returns (Message-ID, bytes)."""
    message = email.message.EmailMessage()
    message["From"] = sender
    message["To"] = ", ".join(recipients)
    message["Subject"] = subject
    message["Date"] = email.utils.formatdate(world.now())
    message["Message-ID"] = email.utils.make_msgid(domain=sender.partition("@")[2])
    message.set_content(text)
    return message["Message-ID"], message.as_bytes(policy=email.policy.SMTP)


def write(world, sender, recipients, subject, site=None, text=TEXT, login=None):
    """Submits a message at its sender's server and records it; returns its Message-ID."""
    message_id, octets = letter(world, sender, recipients, subject, text)
    try:
        if sender in world.outside.people:
            refused = world.outside.send(sender, recipients, octets)
        else:
            refused = world.send(sender, recipients, octets, site, login)
    except smtplib.SMTPRecipientsRefused as error:
        refused = error.recipients
    except smtplib.SMTPServerDisconnected:
        world.ledger.interrupted(message_id, sender, recipients, by="letters")
        raise
    if refused:
        world.ledger.refused(message_id, sender, refused, str(refused), by="letters")
    if taken := set(recipients) - set(refused):
        world.ledger.sent(message_id, sender, taken, by="letters")
    return message_id


def write_spam(world, recipient, site, text, sender="winner@example.net"):
    """Returns the site's reply to a remote client that forges the sender; "" if the site accepts the message."""
    message_id, octets = letter(world, sender, [recipient], "You have won", text)
    try:
        world.outside.spam(recipient, octets, site, sender)
    except smtplib.SMTPResponseException as error:
        said = f"{error.smtp_code} {error.smtp_error.decode()}"
    except smtplib.SMTPRecipientsRefused as error:
        said = str(error.recipients)
    else:
        world.ledger.sent(message_id, sender, [recipient], by="spam")
        return ""
    world.ledger.refused(message_id, sender, [recipient], said, by="spam")
    return said


def write_to_all(world):
    """Each local user writes to a colleague and to an external address, alternating servers; an external sender writes to each
    user, the alias and the shared mailbox."""
    ours, theirs = list(world.people), list(world.outside.people)
    for number, person in enumerate(ours):
        friend = theirs[number % len(theirs)]
        write(world, person, [ours[number - 1], friend], "to a colleague and a friend",
              world.servers[number % len(world.servers)])
        write(world, friend, [person], "an answer")
    write(world, theirs[0], [world.alias], "to the whole office")
    write(world, theirs[1], [world.shared], "to the team")
    write(world, ours[0], [f"nobody@{theirs[0].partition('@')[2]}"], "to nobody")
