# RFC 9112 9.3.2: requests come together, and are answered in their order
C: GET /later HTTP/1.1
C: Host: a
C:
C: GET /hello HTTP/1.1
C: Host: a
C:
C: POST /echo HTTP/1.1
C: Host: a
C: Content-Length: 5
C:
C+ 12345GET /hello HTTP/1.1\r\nHost: a\r\n\r\n
answer
S: HTTP/1.1 200 OK
S+ Hello.\n
S: HTTP/1.1 200 OK
S+ Hello.\n
S: HTTP/1.1 200 OK
S+ 12345
S: HTTP/1.1 200 OK
S+ Hello.\n
