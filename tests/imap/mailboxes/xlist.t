# Outlook 2013 and 2016 learn the special uses only from XLIST
given Sent: as \Sent
given Trash: as \Trash
given Junk: as \Junk
given Drafts: as \Drafts
given Plain: 1 ()
C: t1 xlist "" "*"
S: * XLIST (\HasNoChildren \Inbox) "/" "INBOX"
S: * XLIST (\HasNoChildren \Drafts) "/" "Drafts"
S: * XLIST (\HasNoChildren \Junk \Spam) "/" "Junk"
S: * XLIST (\HasNoChildren) "/" "Plain"
S: * XLIST (\HasNoChildren \Sent) "/" "Sent"
S: * XLIST (\HasNoChildren \Trash) "/" "Trash"
S: t1 OK *
C: t2 XLIST "" ""
S: * XLIST (\Noselect) "/" ""
S: t2 OK *
C: t3 XLIST "" S%
S: * XLIST (\HasNoChildren \Sent) "/" "Sent"
S: t3 OK *
C: t4 XLIST (SUBSCRIBED) "" "*"
S: t4 BAD *
