# RFC 9110 8.6
C+ POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: +5\r\n\r\nhello
S: HTTP/1.1 400 Bad Request
S= Connection: close
S+ Content-Length is not a number.\n
closed
