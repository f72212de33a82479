C: GET /events HTTP/1.1
C: Host: a
C:
S: HTTP/1.1 200 OK
S= Content-Type: text/event-stream
answer
answer
S+ 1\r\n.\r\n1\r\n.\r\n
drain
closed
