# SPDX-License-Identifier: Apache-2.0
"""MinIO and fake-gcs-server on loopback, each with an empty bucket. Neither they nor their clients may ask a metadata service."""

from __future__ import annotations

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

from options import DEPS
from server import READY_SECONDS, end_with_the_test, wait_until

BUCKET = "backups"
PREFIX = "shop & co/née=1+"  # needs encoding in paths, in queries and in XML
KEY, SECRET = "sluice-test", "not/a+real=secret"
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Store:
    """`url` is the value for backup.to, and `environment` has the variables for Sluice."""

    def __init__(self, program: pathlib.Path, scheme: str) -> None:
        if not os.access(program, os.X_OK):
            raise unittest.SkipTest(f"{program.name} is not installed; run tools/bootstrap buckets")
        self.program = program
        self.url = f"{scheme}://{BUCKET}/{PREFIX}"
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            self.port = free.getsockname()[1]
        self.origin = f"http://127.0.0.1:{self.port}"
        self.environment = {"PATH": os.environ["PATH"], "AWS_EC2_METADATA_DISABLED": "true", "AWS_ENDPOINT_URL": self.origin,
                            "AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET, "STORAGE_EMULATOR_HOST": self.origin}

    def start(self, arguments: list[str], variables: dict[str, str]) -> None:
        self.process = subprocess.Popen([str(self.program), *arguments], env=variables, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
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

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(DEPS / "minio/bin/minio", "s3")
        self.start(["server", "--quiet", "--address", f"127.0.0.1:{self.port}", "--certs-dir", str(folder / "certs"), str(folder / "minio")],
                   {"HOME": str(folder), "MINIO_ROOT_USER": KEY, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off",
                    "MINIO_SITE_REGION": "eu-north-1", "PATH": os.environ["PATH"]})

    def send(self, method: str, path: str, query: str = "", body: bytes | None = None) -> bytes:
        url = f"{self.origin}/{BUCKET}/{urllib.parse.quote(path)}" + (f"?{query}" if query else "")
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": "UNSIGNED-PAYLOAD", "x-amz-date": now}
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


class FakeGcs(Store):
    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(DEPS / "go/bin/fake-gcs-server", "gs")
        self.start(["-scheme", "http", "-backend", "memory", "-host", "127.0.0.1", "-port", str(self.port),
                    "-public-host", f"127.0.0.1:{self.port}", "-log-level", "error"], {"HOME": str(folder)})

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
