# RFC 4314 3: who may do what with a mailbox
given box: 1 ()
C: a1 GETACL box
S: * ACL "box" "fred" lrswipkxteacd
S: a1 OK *
C: a2 SETACL box bob lrs
S: a2 OK *
C: a3 SETACL box bob +d
S: a3 OK *
C: a4 SETACL box bob -s
S: a4 OK *
C: a5 SETACL box eve c
S: a5 OK *
C: a6 GETACL box
S: * ACL "box" "fred" lrswipkxteacd "bob" lrted "eve" kxc
S: a6 OK *
C: a7 DELETEACL box bob
S: a7 OK *
C: a8 SETACL box eve ""
S: a8 OK *
C: a9 GETACL box
S: * ACL "box" "fred" lrswipkxteacd
S: a9 OK *
C: b1 MYRIGHTS box
S: * MYRIGHTS "box" lrswipkxteacd
S: b1 OK *
C: b2 LISTRIGHTS box bob
S: * LISTRIGHTS "box" "bob" "" l r s w i p k x t e a c d
S: b2 OK *
C: b3 LISTRIGHTS box fred
S: * LISTRIGHTS "box" "fred" lrswipkxteacd
S: b3 OK *
C: b4 SETACL box bob lrq
S: b4 BAD *
C: b5 SETACL box bob LR
S: b5 BAD *
C: b6 SETACL box "" l
S: b6 BAD *
C: b7 SETACL box anyone lr
S: b7 NO *
C: b8 SETACL box fred l
S: b8 NO [CANNOT] *
C: b9 SETACL nowhere bob l
S: b9 NO [NONEXISTENT] *
C: c1 SETACL box bob lr
S: c1 OK *
C: c2 CREATE box/below
S* c2 OK *
C: c3 GETACL box/below
S: * ACL "box/below" "fred" lrswipkxteacd "bob" lr
S: c3 OK *
C: c4 RENAME box/below other
S: c4 OK *
C: c5 GETACL other
S: * ACL "other" "fred" lrswipkxteacd "bob" lr
S: c5 OK *
