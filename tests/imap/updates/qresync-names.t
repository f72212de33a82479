# RFC 7162 3.2.5.1: only what vanished since is said to have vanished, as long as names are kept
given shared
given INBOX: 1 (\Deleted), 2 (\Deleted), 3 (), 9 (), 12 ()
given Old: 1 ()
C: a0 ENABLE QRESYNC
S* a0 OK *
C: a1 SELECT INBOX
S* a1 OK *
C: a2 UID EXPUNGE 1
S: * VANISHED 1
S: a2 OK [HIGHESTMODSEQ 19] Done
C: a3 UID EXPUNGE 2
S: * VANISHED 2
S: a3 OK [HIGHESTMODSEQ 20] Done
C: a4 UID MOVE 9 Old
S: * OK [COPYUID 1795360336 9 2] Moved
S: * VANISHED 9
S: a4 OK [HIGHESTMODSEQ 21] Done
C: a5 UID FETCH 1:* (FLAGS) (CHANGEDSINCE 19 VANISHED)
S: * VANISHED (EARLIER) 2,9
S: a5 OK Done
C: a6 UID FETCH 3:* (FLAGS) (CHANGEDSINCE 19 VANISHED)
S: * VANISHED (EARLIER) 9
S: a6 OK Done
# ranges that end at our UIDs, as "1:UIDNEXT-1" does, are those of a client that knows no others
C: a7 UID FETCH 1:12 (FLAGS) (CHANGEDSINCE 19 VANISHED)
S: * VANISHED (EARLIER) 2,9
S: a7 OK Done
# it may know from another node a UID that it lists and of which there is no trace here, UIDNEXT too
C: b2 UID FETCH 1:13 (FLAGS) (CHANGEDSINCE 19 VANISHED)
S: * VANISHED (EARLIER) 2,9,13
S: b2 OK Done
# of what changed before there were names, nobody can tell what has vanished since
C: a8 UID FETCH 1:* (FLAGS) (CHANGEDSINCE 4 VANISHED)
S: * VANISHED (EARLIER) 1:2,4:11
S: * 1 FETCH (UID 3 FLAGS () MODSEQ (5))
S: * 2 FETCH (UID 12 FLAGS () MODSEQ (16))
S: a8 OK Done
