# RFC 5465 3.1, 5.4, 5.9: what a guest is told depends on the rights "l" and "r"
given guest
given hidden: 1 ()
given listed: 1 ()
given team: 1 ()
C: a1 SETACL hidden bob r
S: a1 OK *
C: a2 SETACL listed bob l
S: a2 OK *
C2: b1 NOTIFY SET STATUS (mailboxes (hidden listed team) (MessageNew MessageExpunge MailboxName MailboxMetadataChange))
S2: * LIST (\NoAccess \HasNoChildren \Subscribed) "/" "listed"
S2: b1 OK *
deliver hidden
deliver listed
C: a3 SETACL team bob lr
S: a3 OK *
S2: * LIST (\HasNoChildren \Subscribed) "/" "team"
S2: * STATUS "team" (MESSAGES 1 UIDNEXT 2 UIDVALIDITY * UNSEEN 1)
C: a4 SETMETADATA team (/private/comment "the owner's")
S: a4 OK *
C: a5 SETACL team bob r
S: a5 OK *
S2: * LIST (\NonExistent \HasNoChildren) "/" "team"
deliver team
C: a6 DELETE hidden
S: a6 OK *
C2: b2 NOOP
S2: b2 OK *
