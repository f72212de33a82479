# RFC 9112 2.2: lines end with CRLF
C+ GET /hello HTTP/1.1\nHost: a\n\n
S: HTTP/1.1 400 Bad Request
S= Connection: close
S+ A line does not end with CRLF.\n
closed
