# clients elsewhere are sent to https://, but for what is served in clear text, too
given remote
given from 192.0.2.1
given https 8443
C: GET /tagged?a=b HTTP/1.1
C: Host: mail.example.org:8080
C:
S: HTTP/1.1 308 Permanent Redirect
S= Location: https://mail.example.org:8443/tagged?a=b
S= Content-Length: 0
C: GET /hello HTTP/1.1
C: Host: mail.example.org
C:
S: HTTP/1.1 200 OK
S+ Hello.\n
# nobody whom we know is a proxy
C: GET /who HTTP/1.1
C: Host: mail.example.org
C: X-Forwarded-For: 127.0.0.1
C: X-Forwarded-Proto: https
C:
S: HTTP/1.1 200 OK
S+ 192.0.2.1\n
