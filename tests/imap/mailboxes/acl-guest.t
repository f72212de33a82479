# RFC 4314 4: a guest sees what is shared, and does what they may
given guest
given team: 1 (\Deleted work), 2 ()
given team/private: 1 ()
given own: 1 (\Seen)
given INBOX: 1 ()
C: a1 SETACL team bob lr
S: a1 OK *
C2: b1 LIST "" *
S2: * LIST (\HasNoChildren) "/" "INBOX"
S2: * LIST (\HasNoChildren) "/" "team"
S2: b1 OK *
C2: b2 LSUB "" *
S2: * LSUB () "/" "INBOX"
S2: * LSUB () "/" "team"
S2: b2 OK *
C2: b3 SELECT INBOX
S2* * 0 EXISTS
S2* b3 OK [READ-ONLY] *
C2: b4 SELECT team
S2* * OK [PERMANENTFLAGS ()] *
S2: * 2 EXISTS
S2* b4 OK [READ-ONLY] *
C2: b5 FETCH 2 (BODY[TEXT])
S2: * 2 FETCH (BODY[TEXT] {8}
S2: body 2
S2: )
S2: b5 OK *
C2: b6 SELECT own
S2: * OK [CLOSED] *
S2: b6 NO [NONEXISTENT] *
C2: b7 STATUS team/private (MESSAGES)
S2: b7 NO [NONEXISTENT] *
C2: b8 MYRIGHTS own
S2: b8 NO [NONEXISTENT] *
C2: b9 MYRIGHTS team
S2: * MYRIGHTS "team" lr
S2: b9 OK *
C2: c1 GETACL team
S2: c1 NO [NOPERM] *
C2: c2 SETACL team bob lrswipkxtea
S2: c2 NO [NOPERM] *
C2: c3 DELETE team
S2: c3 NO [NOPERM] *
C2: c4 RENAME team mine
S2: c4 NO [NOPERM] *
C2: c5 RENAME own team/own
S2: c5 NO [NONEXISTENT] *
C2: c6 CREATE team/new
S2: c6 NO [NOPERM] *
C2: c7 CREATE new
S2: c7 NO [NOPERM] *
C2: c8 APPEND team {5}
S2: c8 NO [NOPERM] *
C2: c9 APPEND own {5}
S2: c9 NO [TRYCREATE] *
C2: d1 SETMETADATA team (/shared/comment "x")
S2: d1 NO [NOPERM] *
C2: d2 APPEND INBOX {5}
S2: d2 NO [NOPERM] *
C2: d3 UNSUBSCRIBE team
S2: d3 NO [CANNOT] *
C2: d4 SUBSCRIBE own
S2: d4 NO [NONEXISTENT] *
C2: d5 SELECT team
S2* d5 OK *
C2: d6 COPY 1 own
S2: d6 NO [TRYCREATE] *
C2: d7 MOVE 1 team
S2: d7 NO [NOPERM] *
C2: d8 EXPUNGE
S2: d8 NO [NOPERM] *
C2: d9 STORE 1 +FLAGS (\Seen)
S2: d9 NO *
C2: e1 CLOSE
S2: e1 OK *
C: a2 STATUS team (MESSAGES UNSEEN)
S: * STATUS "team" (MESSAGES 2 UNSEEN 2)
S: a2 OK *
C: a3 SETACL team/private bob l
S: a3 OK *
C2: e2 LIST "" * RETURN (STATUS (MESSAGES))
S2: * LIST (\HasNoChildren) "/" "INBOX"
S2: * STATUS "INBOX" (MESSAGES 0)
S2: * LIST (\HasChildren) "/" "team"
S2: * STATUS "team" (MESSAGES 2)
S2: * LIST (\HasNoChildren) "/" "team/private"
S2: e2 OK *
C2: e3 SELECT team/private
S2: e3 NO [NOPERM] *
C2: e4 SELECT team
S2* e4 OK *
C2: e5 IDLE
S2: + idling
C: a4 DELETEACL team bob
S: a4 OK *
S2: * BYE *
closed 2
