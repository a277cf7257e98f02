"""A NuGet feed on loopback for scripts/try-publishing. Arguments: a port, a directory, a certificate and its key.

Like nuget.org, it wants the key in NUGET_API_KEY, and answers 409 to a version that it has. While the directory has a file
'refuse-ID', the feed answers 503 to a push of that package.
"""

import email
import io
import json
import os
import ssl
import sys
import zipfile
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from xml.etree import ElementTree

port, directory, certificate, key = int(sys.argv[1]), Path(sys.argv[2]), sys.argv[3], sys.argv[4]
address = f"https://127.0.0.1:{port}"


def identity_of(package):
    with zipfile.ZipFile(io.BytesIO(package)) as archive:
        nuspec = ElementTree.fromstring(archive.read(next(name for name in archive.namelist() if name.endswith(".nuspec"))))
    return nuspec.findtext(".//{*}id").lower(), nuspec.findtext(".//{*}version").lower()


class Feed(BaseHTTPRequestHandler):
    def do_GET(self):
        match self.path.split("/")[1:]:
            case ["index.json"]:
                kinds = {"PackageBaseAddress/3.0.0": "packages/", "PackagePublish/2.0.0": "push", "RegistrationsBaseUrl": "metadata/"}
                resources = [{"@type": kind, "@id": f"{address}/{path}"} for kind, path in kinds.items()]
                self.answer_json({"version": "3.0.0", "resources": resources})
            case ["packages", name, "index.json"] if (directory / name).is_dir():
                self.answer_json({"versions": os.listdir(directory / name)})
            case ["packages", name, version, file] if (directory / name / version / file).is_file():
                self.answer(200, (directory / name / version / file).read_bytes())
            case ["metadata", name, "index.json"] if (directory / name).is_dir():
                versions = sorted(os.listdir(directory / name))
                leaves = [{"catalogEntry": {"id": name, "version": version}} for version in versions]
                self.answer_json({"items": [{"lower": versions[0], "upper": versions[-1], "items": leaves}]})
            case _:
                self.answer(404)

    def do_PUT(self):
        form = email.message_from_bytes(f"Content-Type: {self.headers['Content-Type']}\r\n\r\n".encode() + self.read_chunks())
        package = form.get_payload(0).get_payload(decode=True)
        name, version = identity_of(package)
        file = directory / name / version / f"{name}.{version}.nupkg"
        if self.headers["X-NuGet-ApiKey"] != os.environ["NUGET_API_KEY"]:
            self.answer(403)
        elif (directory / f"refuse-{name}").exists():
            self.answer(503)
        elif file.exists():
            self.answer(409)
        else:
            file.parent.mkdir(parents=True)
            file.write_bytes(package)
            self.answer(201)

    def read_chunks(self):
        chunks = []
        while size := int(self.rfile.readline(), 16):
            chunks.append(self.rfile.read(size))
            self.rfile.readline()
        self.rfile.readline()
        return b"".join(chunks)

    def answer_json(self, value):
        self.answer(200, json.dumps(value).encode())

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(certificate, key)
server = ThreadingHTTPServer(("127.0.0.1", port), Feed)
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
