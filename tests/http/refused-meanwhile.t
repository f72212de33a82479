# the session refuses the body while the route is still working; the route's response is dropped
C+ GET /later HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n
S: HTTP/1.1 400 Bad Request
S= Connection: close
S+ The chunked request body is malformed.\n
closed
answer
