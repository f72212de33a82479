# RFC 9112 2.3
C+ GET /hello HTTP/2.0\r\nHost: a\r\n\r\n
S: HTTP/1.1 505 HTTP Version Not Supported
S= Connection: close
S+ This server speaks HTTP/1.1 and HTTP/2.\n
closed
