# RFC 9110 13.1.2: the client has it already
C: GET /tagged HTTP/1.1
C: Host: a
C:
S: HTTP/1.1 200 OK
S= ETag: "v1"
S= Cache-Control: no-cache
S= Accept-Ranges: bytes
S+ 0123456789
C: GET /tagged HTTP/1.1
C: Host: a
C: If-None-Match: "v0", W/"v1"
C:
S: HTTP/1.1 304 Not Modified
S= ETag: "v1"
S! Content-Length
S! Content-Type
# RFC 9110 14.2: parts
C: GET /tagged HTTP/1.1
C: Host: a
C: Range: bytes=2-4
C:
S: HTTP/1.1 206 Partial Content
S= Content-Range: bytes 2-4/10
S= Content-Length: 3
S+ 234
C: GET /tagged HTTP/1.1
C: Host: a
C: Range: bytes=-3
C: If-Range: "v1"
C:
S: HTTP/1.1 206 Partial Content
S+ 789
C: GET /tagged HTTP/1.1
C: Host: a
C: Range: bytes=7-
C: If-Range: "v0"
C:
S: HTTP/1.1 200 OK
S+ 0123456789
C: GET /tagged HTTP/1.1
C: Host: a
C: Range: bytes=10-
C:
S: HTTP/1.1 416 Range Not Satisfiable
S= Content-Range: bytes */10
# several at once are not cheap: all of it comes
C: GET /tagged HTTP/1.1
C: Host: a
C: Range: bytes=0-1,5-6
C:
S: HTTP/1.1 200 OK
S+ 0123456789
