# the client goes before its answer is there
C: GET /later HTTP/1.1
C: Host: a
C:
lost
answer
