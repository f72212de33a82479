# RFC 9112 7.1: an answer whose length is not known
C: GET /stream HTTP/1.1
C: Host: a
C:
S: HTTP/1.1 200 OK
S= Transfer-Encoding: chunked
S! Content-Length
answer
S+ 3\r\none\r\n
answer
answer
S+ 3\r\ntwo\r\n5\r\nthree\r\n0\r\n\r\n
# as fast as it goes
C: GET /big HTTP/1.1
C: Host: a
C:
S: HTTP/1.1 200 OK
S= Content-Length: 300000
S+ *300000 x
# HTTP/1.0 knows no chunks: the end of the connection is that of the answer
C: GET /stream HTTP/1.0
C:
answer
answer
answer
S: HTTP/1.1 200 OK
S! Transfer-Encoding
S= Connection: close
S+ onetwothree
closed
