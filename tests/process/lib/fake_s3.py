"""An S3 server in memory with one bucket, for the faults that a real one does not make on request.
It checks signatures, and its listings have very short pages."""

import dataclasses
import http.server
import re
import threading
import time
import uuid
import zlib
from urllib.parse import parse_qsl, unquote
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from s3 import ACCESS_KEY, SECRET_KEY, authorization, use_endpoint

WRITER = "x-amz-meta-kindred-writer"


@dataclasses.dataclass
class Object:
    body: bytes
    writer: str = ""
    modified: float = dataclasses.field(default_factory=time.time)

    def __post_init__(self):
        self.etag = f'"{zlib.crc32(self.body)}"'


def element(name, inner="", **fields):
    texts = "".join(f"<{field}>{escape(text)}</{field}>" for field, text in fields.items())
    return f"<{name}>{texts}{inner}</{name}>"


def error(status, code, message="It failed."):
    return status, element("Error", Code=code, Message=message), {}


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    keys = (ACCESS_KEY, SECRET_KEY)

    def log_message(self, *_):
        pass

    def handle(self):
        try:
            super().handle()
        except ConnectionError:  # the tool was killed
            pass

    def respond(self):
        path, _, query = self.path.partition("?")
        self.bucket, _, self.key = unquote(path)[1:].partition("/")
        self.query = dict(parse_qsl(query, keep_blank_values=True))
        self.body = self.rfile.read(int(self.headers.get("content-length", 0)))
        reply = self.server.intercept(self)
        if not isinstance(reply, tuple):
            self.wfile.write(reply or b"")
            self.close_connection = True
            return
        status, body, headers = reply
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        for name, value in {"content-length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = respond

    def is_signed(self):
        names = re.search("SignedHeaders=(.*?),", self.headers["authorization"])[1].split(";")
        names += [name.lower() for name in self.headers if name.lower().startswith("x-amz-")]
        return self.headers["authorization"] == authorization(
            self.command, f"/{self.bucket}/{self.key}", self.query,
            {name: self.headers[name] for name in names}, self.body, keys=self.keys)

    def serve(self):
        """Carries it out, and returns (status, body, headers)."""
        if not self.is_signed():
            return error(403, "SignatureDoesNotMatch")
        if self.bucket != "bucket":
            return error(404, "NoSuchBucket")
        with self.server.lock:
            if not self.key:
                return self.list_uploads() if "uploads" in self.query else self.list_objects()
            if self.query:
                return self.multipart()
            if self.command == "PUT":
                return self.store(Object(self.body, self.headers.get(WRITER, "")))
            if self.command == "DELETE":
                self.server.objects.pop(self.key, None)
                return 204, "", {}
            return self.read()

    def list_objects(self):
        after = self.query.get("continuation-token", "").removeprefix("+/=")
        keys = sorted(key for key in self.server.objects
                      if re.fullmatch(re.escape(self.query["prefix"]) + "[^/]*", key) and key > after)
        more = {"IsTruncated": "true", "NextContinuationToken": "+/=" + keys[1]} if keys[2:] else {}
        page = "".join(element("Contents", Key=key) for key in keys[:2])
        return 200, element("ListBucketResult", page, **more), {}

    def list_uploads(self):
        after = (self.query.get("key-marker", ""), self.query.get("upload-id-marker", ""))
        for key, upload in sorted(self.server.uploads):
            if key.startswith(self.query["prefix"]) and (key, upload) > after:
                return 200, element(
                    "ListMultipartUploadsResult", element("Upload", Key=key, UploadId=upload),
                    IsTruncated="true", NextKeyMarker=key, NextUploadIdMarker=upload), {}
        return 200, element("ListMultipartUploadsResult", IsTruncated="false"), {}

    def multipart(self):
        uploads, name = self.server.uploads, (self.key, self.query.get("uploadId", uuid.uuid4().hex))
        if "uploads" in self.query:
            uploads[name] = (self.headers[WRITER], {})
            return 200, element("InitiateMultipartUploadResult", UploadId=name[1]), {}
        if name not in uploads:
            return error(404, "NoSuchUpload")
        writer, parts = uploads[name]
        if self.command == "PUT":
            part = Object(self.body)
            parts[self.query["partNumber"], part.etag] = part.body
            return 200, "", {"etag": part.etag}
        reply = (204, "", {})
        if self.command == "POST":
            body = b"".join(parts[part.findtext("{*}PartNumber"), part.findtext("{*}ETag")]
                            for part in ElementTree.fromstring(self.body))
            reply = self.store(Object(body, writer), element("CompleteMultipartUploadResult"))
        if reply[0] < 300:
            del uploads[name]
        return reply

    def store(self, new, result=""):
        old = self.server.objects.get(self.key)
        if (old and "if-none-match" in self.headers or
                self.headers["if-match"] not in (None, old and old.etag)):
            return error(412, "PreconditionFailed")
        self.server.objects[self.key] = new
        return 200, result, {"etag": new.etag}

    def read(self):
        found = self.server.objects.get(self.key)
        if found is None:
            return error(404, "NoSuchKey")
        headers = {"etag": found.etag, "last-modified": self.date_time_string(found.modified),
                   WRITER: found.writer}
        if "range" not in self.headers:
            return 200, found.body, headers
        first, last = map(int, re.findall(r"\d+", self.headers["range"]))
        headers["content-range"] = f"bytes {first}-{min(last, len(found.body) - 1)}/{len(found.body)}"
        return 206, found.body[first:last + 1], headers


class FakeS3(http.server.ThreadingHTTPServer):
    """A context manager. `intercept(request)` returns the reply, or None to hang up, or
    the bytes to send before hanging up."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Request)
        self.objects, self.uploads, self.lock = {}, {}, threading.Lock()
        self.intercept = Request.serve
        self.url = f"http://127.0.0.1:{self.server_port}"
        use_endpoint(self.url)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
