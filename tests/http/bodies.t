# RFC 9112 6.3, 7.1: a body by its length, and in chunks with an extension and a trailer
C: POST /echo HTTP/1.1
C: Host: a
C: Content-Length: 0
C:
S: HTTP/1.1 200 OK
S= Content-Length: 0
C: POST /echo HTTP/1.1
C: Host: a
C: Transfer-Encoding: Chunked
C:
C: 5;name=value
C: hello
C: 00A
C: , my world
C: 0
C: X-Trailer: x
C:
S: HTTP/1.1 200 OK
S= Content-Length: 15
S+ hello, my world
# more than is read at once
C: PUT /echo HTTP/1.1
C: Host: a
C: Content-Length: 150000
C:
C*150000 x
S: HTTP/1.1 200 OK
S+ *150000 x
