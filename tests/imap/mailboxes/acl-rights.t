# RFC 4314 2.1, 4: each right by itself
given guest
given team: 1 (\Deleted \Seen work), 2 ()
given drop: 1 ()
C: a1 SETACL team bob lrs
S: a1 OK *
C2: b1 SELECT team
S2* * OK [PERMANENTFLAGS (\Seen)] *
S2* b1 OK [READ-WRITE] *
C2: b2 STORE 2 +FLAGS (\Seen \Flagged)
S2: * 2 FETCH (FLAGS (\Seen))
S2: b2 OK *
C2: b3 STORE 1 FLAGS (\Flagged)
S2: * 1 FETCH (FLAGS (\Deleted work))
S2: b3 OK *
C2: b4 STORE 2 +FLAGS (\Deleted)
S2: b4 NO [NOPERM] *
C: a2 SETACL team bob lrw
S: a2 OK *
C2: b5 STORE 1 FLAGS (\Flagged new)
S2: * FLAGS *
S2: * OK [PERMANENTFLAGS (\Answered \Flagged \Draft work new \*)] *
S2: * 1 FETCH (FLAGS (\Flagged \Deleted new))
S2: b5 OK *
C: a3 SETACL team bob lrt
S: a3 OK *
C2: b6 STORE 2 +FLAGS (\Deleted)
S2: * 2 FETCH (FLAGS (\Deleted \Seen))
S2: b6 OK *
C2: b7 EXPUNGE
S2: b7 NO [NOPERM] *
C2: b8 STORE 2 -FLAGS (\Deleted)
S2: * 2 FETCH (FLAGS (\Seen))
S2: b8 OK *
C: a4 SETACL team bob lre
S: a4 OK *
C2: b9 EXPUNGE
S2: * 1 EXPUNGE
S2: b9 OK *
C: a5 SETACL drop bob i
S: a5 OK *
C2: c1 LIST "" *
S2: * LIST (\HasNoChildren) "/" "INBOX"
S2: * LIST (\HasNoChildren) "/" "team"
S2: c1 OK *
C2: c2 COPY 1 drop
S2: c2 OK Done
C2: c3 APPEND drop (\Seen \Flagged word) {5+}
C2: hello
S2: c3 OK *
C2: c4 EXAMINE drop
S2* c4 NO [NOPERM] *
C: a6 SELECT drop
S* a6 OK *
C: a7 FETCH 1:* FLAGS
S: * 1 FETCH (FLAGS ())
S: * 2 FETCH (FLAGS (\Recent))
S: * 3 FETCH (FLAGS (\Recent))
S: a7 OK *
C: a8 SETACL team bob lrk
S: a8 OK *
C2: d1 CREATE team/a/b
S2* d1 OK *
C2: d2 MYRIGHTS team/a/b
S2: * MYRIGHTS "team/a/b" lrkc
S2: d2 OK *
C2: d3 DELETE team/a/b
S2: d3 NO [NOPERM] *
C: a9 SETACL team/a/b bob lx
S: a9 OK *
C2: d4 RENAME team/a/b team/c
S2* d4 OK *
C2: d5 DELETE team/c
S2: d5 OK *
C: e1 SETACL team bob la
S: e1 OK *
C2: d6 SETACL team eve lr
S2: d6 OK *
C2: d7 GETACL team
S2: * ACL "team" "fred" lrswipkxteacd "bob" la "eve" lr
S2: d7 OK *
