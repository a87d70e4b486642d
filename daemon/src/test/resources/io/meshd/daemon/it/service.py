"""A web service on loopback, which prints what pages report to it. Usage: service.py PORT [URL...]

Its page opens twenty event streams and a WebSocket, and tries to fetch the URLs.
"""
import base64, hashlib, http.server, json, sys, time

PAGE = """<script type=module>
const first = source => new Promise(done => source.onmessage = event => done(event.data));
const streams = await Promise.all([...Array(20).keys()].map(i => first(new EventSource('/events?' + i))));
const socket = await first(new WebSocket(`wss://${location.host}/socket`));
const opened = await Promise.all(%s.map(url => fetch(url, {mode: 'no-cors'}).then(() => [url], () => [])));
fetch('/report', {method: 'POST', body: `${location.hash} secure=${isSecureContext} streams=${streams.length} `
    + `caller=${streams[0]},${socket} opened=[${opened.flat()}]`});
</script>""" % json.dumps(sys.argv[2:])


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def head(self, status, headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def answer(self, text, status=200):
        self.head(status, {"Content-Type": "text/html", "Content-Length": len(text)})
        self.wfile.write(text.encode())

    def do_GET(self):
        caller = str(self.headers["Meshd-Host"]).encode()
        if self.path == "/page":
            self.answer(PAGE)
        elif self.path == "/socket":
            key = self.headers["Sec-WebSocket-Key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
            self.head(101, {"Connection": "Upgrade", "Upgrade": "websocket",
                            "Sec-WebSocket-Accept": base64.b64encode(hashlib.sha1(key.encode()).digest()).decode()})
            self.wfile.write(bytes([0x81, len(caller)]) + caller)
            self.rfile.read()
        elif self.path.startswith("/events"):
            self.head(200, {"Content-Type": "text/event-stream"})
            self.wfile.write(b"data: %s\n\n" % caller)
            self.rfile.read()
        else:
            self.answer("hello %s [%s]" % (caller.decode(), self.headers["Meshd-Groups"]))

    def do_POST(self):
        if self.path == "/refused":
            self.close_connection = True
            return self.answer("too large", 413)
        # Lets an upload fill all buffers.
        time.sleep(0.5)
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/report":
            print(body.decode(), flush=True)
        self.answer(hashlib.sha256(body).hexdigest())


http.server.ThreadingHTTPServer.request_queue_size = 128
http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
