# RFC 9208 7: a guest fills the owner's mailbox, but does not hear how much mail there is
given guest
given quota 0 2
given team: 1 (), 2 ()
C: a1 SETACL team bob lri
S: a1 OK *
C2: b1 GETQUOTAROOT team
S2: * QUOTAROOT "team"
S2: b1 OK *
C2: b2 GETQUOTA "All mail"
S2: b2 NO [NONEXISTENT] *
C2: b3 SELECT team
S2* b3 OK *
C2: b4 COPY 1 team
S2: b4 NO [OVERQUOTA] *
