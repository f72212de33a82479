# RFC 9112 6.1: a request could hide in the body
C+ POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n
S: HTTP/1.1 400 Bad Request
S= Connection: close
S+ The length of the body is given twice.\n
closed
