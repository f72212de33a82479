# the node stops: what was asked is answered, streams without an end are cut
C: GET /later HTTP/1.1
C: Host: a
C:
drain
answer
S: HTTP/1.1 200 OK
S= Connection: close
S+ Hello.\n
closed
