# a trusted proxy says who the client is; what stands before its own word anybody may have written
given trusted 127.0.0.0/8
C: GET /who HTTP/1.1
C: Host: a
C: X-Forwarded-For: 127.0.0.1, 192.0.2.7
C: X-Forwarded-Proto: https
C:
S: HTTP/1.1 200 OK
S= Strict-Transport-Security: max-age=*
S+ 192.0.2.7 secure\n
# RFC 7239 4
C: GET /who HTTP/1.1
C: Host: a
C: Forwarded: for=198.51.100.1;proto=http, For="[2001:db8::17]:4711";Proto=https;by=127.0.0.1
C:
S: HTTP/1.1 200 OK
S+ 2001:db8::17 secure\n
# a proxy that adds to one field passes on what the client wrote in the other
C: GET /who HTTP/1.1
C: Host: a
C: Forwarded: for=127.0.0.1
C: X-Forwarded-For: 192.0.2.7
C:
S: HTTP/1.1 200 OK
S+ 192.0.2.7\n
C: GET /who HTTP/1.1
C: Host: a
C: X-Forwarded-For: unknown, 127.0.0.1
C:
S: HTTP/1.1 200 OK
S+ 127.0.0.1\n
C: GET /who HTTP/1.1
C: Host: a
C: X-Forwarded-For: 127.0.0.1
C:
S: HTTP/1.1 200 OK
S+ 127.0.0.1 local\n
