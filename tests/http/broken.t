# RFC 9112 8: an answer that is cut short is known by that
C: GET /broken HTTP/1.1
C: Host: a
C:
S: HTTP/1.1 200 OK
S= Content-Length: 100
S+ abc
closed
