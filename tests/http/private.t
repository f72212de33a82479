# a route that authenticates first sees the body only after that
C: POST /private HTTP/1.1
C: Host: a
C: Authorization: right
C: Content-Length: 3
C:
C+ abc
answer
S: HTTP/1.1 200 OK
S+ abc
# RFC 9110 10.1.1: nor is the client asked for the body before; the time that the login takes is not the client's
C: POST /private HTTP/1.1
C: Host: a
C: Authorization: right
C: Expect: 100-continue
C: Transfer-Encoding: chunked
C:
wait 61000
answer
S: HTTP/1.1 100 Continue
C: 3
C: def
C: 0
C:
S: HTTP/1.1 200 OK
S+ def
# a request without a body waits, too
C: POST /private HTTP/1.1
C: Host: a
C: Content-Length: 0
C:
answer
S: HTTP/1.1 401 Unauthorized
S! Connection
S+ Log in first.\n
