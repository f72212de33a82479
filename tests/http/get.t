# RFC 9112 3, RFC 9110 6.6.1: a page, and the fields that each answer has
C: GET /hello HTTP/1.1
C: Host: mail.example.org
C:
S: HTTP/1.1 200 OK
S= Date: Sun, 06 Nov 1994 08:49:37 GMT
S= Content-Type: text/plain; charset=utf-8
S= Content-Length: 7
S= Cache-Control: no-store
S= Content-Security-Policy: default-src 'self';*frame-ancestors 'none'*
S= X-Content-Type-Options: nosniff
S= Referrer-Policy: same-origin
S! Strict-Transport-Security
S! Connection
S+ Hello.\n
# the connection goes on; an empty line before a request is nothing (RFC 9112 2.2)
C:
C: HEAD /hello?a=b HTTP/1.1
C: host:mail.example.org:8080 	
C:
S: HTTP/1.1 200 OK
S= Content-Length: 7
# RFC 9112 3.2.2: the whole address; RFC 3986 6.2.2.2: %68 is h
C: GET http://mail.example.org/%68ello HTTP/1.1
C: Host: mail.example.org
C:
S: HTTP/1.1 200 OK
S+ Hello.\n
C: GET /below/a%20b/c?x HTTP/1.1
C: Host: mail.example.org
C: Connection: keep-alive, Close
C:
S: HTTP/1.1 200 OK
S= Connection: close
S+ a b/c\n
closed
