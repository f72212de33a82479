# RFC 9110 10.1.1: a client with a wrong login is never asked for its body
C: POST /private HTTP/1.1
C: Host: a
C: Authorization: wrong
C: Expect: 100-continue
C: Content-Length: 3
C:
answer
S: HTTP/1.1 401 Unauthorized
S= Connection: close
S+ Log in first.\n
closed
