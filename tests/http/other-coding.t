# RFC 9112 6.1
C+ POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip, chunked\r\n\r\n
S: HTTP/1.1 501 Not Implemented
S= Connection: close
S+ This server knows no Transfer-Encoding but chunked.\n
closed
