# SPDX-License-Identifier: Apache-2.0
"""MinIO, fake-gcs-server and a mock of S3 on loopback, each with an empty bucket. Neither they nor their clients may ask a metadata service."""

import base64
import dataclasses
import hashlib
import hmac
import json
import os
import pathlib
import socket
import subprocess
import time
import unittest
import urllib.parse
import urllib.request
import xml.etree.ElementTree
from collections.abc import Callable

from options import DEPS
from server import READY_SECONDS, Request, Target, end_with_the_test, wait_until

BUCKET = "backups"
PREFIX = "shop & co/née=1+"  # needs encoding in paths, in queries and in XML
KEY, SECRET = "sluice@test", "not/a+real=secret"
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def md5_of(content: bytes) -> str:
    return base64.b64encode(hashlib.md5(content).digest()).decode()


class Store:
    """`url` is the value for backup.to, and `environment` has the variables for Sluice."""

    def __init__(self, program: pathlib.Path, scheme: str, host: str) -> None:
        if not os.access(program, os.X_OK):
            raise unittest.SkipTest(f"{program.name} is not installed; run tools/bootstrap buckets")
        self.program = program
        self.url = f"{scheme}://{BUCKET}/{PREFIX}"
        with socket.socket() as free:
            free.bind((host, 0))
            self.port = free.getsockname()[1]
        self.address = f"{host}:{self.port}"
        self.origin = f"http://{self.address}"
        self.environment = {"PATH": os.environ["PATH"], "AWS_EC2_METADATA_DISABLED": "true", "AWS_ENDPOINT_URL": self.origin,
                            "AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET, "STORAGE_EMULATOR_HOST": self.origin}

    def start(self, arguments: list[str], variables: dict[str, str]) -> None:
        self.process = subprocess.Popen([str(self.program), *arguments], env=variables, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, process_group=0)
        end_with_the_test(self.process)

        def is_created() -> bool:
            try:
                self.create_bucket()
            except OSError:
                return False
            return True
        wait_until(is_created, READY_SECONDS, lambda: f"{self.program.name} does not respond")

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

    def create_bucket(self) -> None:
        raise NotImplementedError

    def objects(self) -> dict[str, int]:
        """The size of each object, by its name below the prefix."""
        raise NotImplementedError

    def call(self, method: str, name: str, body: bytes | None = None) -> bytes:
        """GET, PUT or DELETE of one object."""
        raise NotImplementedError


class Minio(Store):
    """It verifies signatures, and has a region that the variables do not name."""

    def __init__(self, folder: pathlib.Path, host: str = "127.0.0.1") -> None:
        super().__init__(DEPS / "minio/bin/minio", "s3", host)
        self.start(["server", "--quiet", "--address", self.address, "--certs-dir", str(folder / "certs"), str(folder / "minio")],
                   {"HOME": str(folder), "MINIO_ROOT_USER": KEY, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off",
                    "MINIO_SITE_REGION": "eu-north-1", "PATH": os.environ["PATH"]})

    def send(self, method: str, path: str, query: str = "", body: bytes | None = None, more: dict[str, str] | None = None) -> bytes:
        url = f"{self.origin}/{BUCKET}/{urllib.parse.quote(path)}" + (f"?{query}" if query else "")
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = dict(sorted({"host": self.address, "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": now, **(more or {})}.items()))
        request = "\n".join([method, urllib.parse.urlsplit(url).path, query, *map(":".join, headers.items()), "", ";".join(headers), "UNSIGNED-PAYLOAD"])
        scope = [now[:8], "eu-north-1", "s3", "aws4_request"]
        signature = b"AWS4" + SECRET.encode()
        for part in *scope, "\n".join(["AWS4-HMAC-SHA256", now, "/".join(scope), hashlib.sha256(request.encode()).hexdigest()]):
            signature = hmac.digest(signature, part.encode(), "sha256")
        headers["Authorization"] = f"AWS4-HMAC-SHA256 Credential={KEY}/{'/'.join(scope)}, SignedHeaders={';'.join(headers)}, Signature={signature.hex()}"
        with OPENER.open(urllib.request.Request(url, body, headers, method=method), timeout=READY_SECONDS) as response:
            return bytes(response.read())

    def create_bucket(self) -> None:
        self.send("PUT", "")

    def objects(self) -> dict[str, int]:
        found: dict[str, int] = {}
        after = ""
        while True:
            page = xml.etree.ElementTree.fromstring(self.send("GET", "", f"list-type=2&start-after={urllib.parse.quote(after, safe='')}"))
            for each in page.findall("{*}Contents"):
                after = each.findtext("{*}Key", "")
                found[after.removeprefix(PREFIX + "/")] = int(each.findtext("{*}Size", ""))
            if page.findtext("{*}IsTruncated") != "true":
                return found

    def call(self, method: str, name: str, body: bytes | None = None) -> bytes:
        return self.send(method, f"{PREFIX}/{name}", body=body)


class LockedMinio(Minio):
    """Its bucket has Object Lock, with a default retention of a day."""

    def create_bucket(self) -> None:
        self.send("PUT", "", more={"x-amz-bucket-object-lock-enabled": "true"})
        rule = (b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                b"<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")
        self.send("PUT", "", "object-lock=", rule, {"content-md5": md5_of(rule), "content-type": "application/xml"})


class FakeGcs(Store):
    def __init__(self, folder: pathlib.Path, host: str = "127.0.0.1") -> None:
        super().__init__(DEPS / "go/bin/fake-gcs-server", "gs", host)
        self.start(["-scheme", "http", "-backend", "memory", "-host", host, "-port", str(self.port),
                    "-public-host", self.address, "-log-level", "error"], {"HOME": str(folder)})

    def send(self, method: str, target: str, body: bytes | None = None) -> bytes:
        with OPENER.open(urllib.request.Request(self.origin + target, body, {"Content-Type": "application/json"}, method=method),
                         timeout=READY_SECONDS) as response:
            return bytes(response.read())

    def create_bucket(self) -> None:
        self.send("POST", "/storage/v1/b", json.dumps({"name": BUCKET}).encode())

    def objects(self) -> dict[str, int]:
        items = json.loads(self.send("GET", f"/storage/v1/b/{BUCKET}/o?maxResults=100000")).get("items") or []
        return {each["name"].removeprefix(PREFIX + "/"): int(each.get("size", 0)) for each in items}

    def call(self, method: str, name: str, body: bytes | None = None) -> bytes:
        key = urllib.parse.quote(f"{PREFIX}/{name}", safe="")
        if method == "PUT":
            return self.send("POST", f"/upload/storage/v1/b/{BUCKET}/o?uploadType=media&name={key}", body)
        return self.send(method, f"/storage/v1/b/{BUCKET}/o/{key}?alt=media")


@dataclasses.dataclass
class MockObject:
    content: bytes
    written_at: float
    storage_class: str = "STANDARD"


class MockS3:
    """For what MinIO cannot do. Like Amazon S3 with Object Lock, it requires Content-MD5.

    `refuse` gets the method and the name below the prefix, which is empty for a listing. It may block, or return the status and code of an error."""

    def __init__(self) -> None:
        self.stored: dict[str, MockObject] = {}
        self.refuse: Callable[[str, str], tuple[int, str] | None] = lambda method, name: None
        self.target = Target(self.respond)
        self.url = f"s3://{BUCKET}/sluice"
        self.environment = {"PATH": os.environ["PATH"], "AWS_EC2_METADATA_DISABLED": "true", "AWS_ENDPOINT_URL": self.target.url,
                            "AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET, "STORAGE_EMULATOR_HOST": self.target.url}

    def close(self) -> None:
        self.target.close()

    def names(self, folder: str) -> list[str]:
        """The objects in `backups` or `pieces`, of all generations."""
        return sorted(name for name in self.stored.copy() if f"/{folder}/" in name)

    def respond(self, request: Request) -> tuple[int, dict[str, str], bytes]:
        url = urllib.parse.urlsplit(request.path)
        name = url.path.removeprefix(f"/{BUCKET}/").removeprefix("sluice/")
        if error := self.refuse(request.method, name) or self.error_of(request, name):
            return error[0], {}, f"<Error><Code>{error[1]}</Code></Error>".encode()
        if not name:
            return 200, {}, self.listing(urllib.parse.parse_qs(url.query)["prefix"][0].removeprefix("sluice/"))
        if request.method == "PUT":
            self.stored[name] = MockObject(request.body, time.time())
        elif request.method == "DELETE":
            self.stored.pop(name, None)
        return 200, {}, self.stored[name].content if request.method == "GET" else b""

    def error_of(self, request: Request, name: str) -> tuple[int, str] | None:
        if request.method == "PUT" and request.header("Content-MD5") != md5_of(request.body):
            return 400, "InvalidRequest"
        if request.method != "GET" or not name:
            return None
        if name not in self.stored:
            return 404, "NoSuchKey"
        return (403, "InvalidObjectState") if self.stored[name].storage_class in ("GLACIER", "DEEP_ARCHIVE") else None

    def listing(self, folder: str) -> bytes:
        entries = set()
        for name, each in self.stored.copy().items():
            first, slash, _ = name.removeprefix(folder).partition("/")
            if name.startswith(folder):
                entries.add(f"<CommonPrefixes><Prefix>sluice/{folder}{first}/</Prefix></CommonPrefixes>" if slash else
                            f"<Contents><Key>sluice/{name}</Key><Size>{len(each.content)}</Size><StorageClass>{each.storage_class}</StorageClass>"
                            f"<LastModified>{time.strftime('%FT%T.000Z', time.gmtime(each.written_at))}</LastModified></Contents>")
        return f"<ListBucketResult><IsTruncated>false</IsTruncated>{''.join(sorted(entries))}</ListBucketResult>".encode()
