# SPDX-License-Identifier: Apache-2.0
"""Compares the signatures of requests to S3 with those of botocore, the library of AWS's own tools.

The mock of S3 is the server's proxy, so an endpoint can have any host and port. --size is the number of random cases.
"""

import calendar
import hashlib
import random
import time
import urllib.parse

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from buckets import BUCKET, MockS3
from commands import CommandTest
from options import SEED, SIZE
from pubsub import SOON
from server import Request, Server, Target, wait_until

ODD = "aZ09 +=&?#%~-_.!*'(),;:@$[]é日"
PLAIN = "aZ09+/=@-_."
# The two parts of an endpoint as they are typed, with the host and the path that requests must then have.
# There is no IPv6 address, because libcurl 8.21 cannot send one to a proxy (curl/curl#22382). s3_address_test.cc has those.
ORIGINS = {"http://s3.test": "s3.test", "http://s3.test:80": "s3.test", "http://s3.test:443": "s3.test:443",
           "http://my_store:9000": "my_store:9000", "http://127.0.0.2:9000": "127.0.0.2:9000", "http://user:secret@s3.test": "s3.test"}
PATHS = {"": "", "/": "", "/storage/v1/s3": "/storage/v1/s3", "/a/../b/./c/": "/b/c", "/x+y@z%20%c3%a9": "/x+y@z é"}


class Signatures(CommandTest):
    def setUp(self):
        super().setUp()
        seed = SEED or random.randrange(10**6)
        print(f"--seed={seed}")
        self.chance = random.Random(seed)
        self.store = MockS3()
        self.addCleanup(self.store.close)
        self.respond = self.pass_to_store
        self.proxy = self.enterContext(Target(lambda request: self.respond(request)))

    def text(self, letters):
        return "".join(self.chance.choices(letters, k=self.chance.randint(1, 12)))

    def choose_case(self):
        """Sets random variables, and returns the URL of a random place in the bucket."""
        origin, self.host = self.chance.choice(list(ORIGINS.items()))
        path, self.path = self.chance.choice(list(PATHS.items()))
        self.keys = Credentials(self.text(PLAIN), self.text(PLAIN), self.chance.choice([None, self.text(PLAIN), "two  spaces"]))
        self.region = self.chance.choice(["us-east-1", "eu-north-1", "auto"])
        self.prefix = "".join(f"p{self.text(ODD)}/" for _ in range(self.chance.randrange(3)))
        self.environment.update(
            http_proxy=self.proxy.url, no_proxy="127.0.0.1", AWS_EC2_METADATA_DISABLED="true", AWS_ENDPOINT_URL=origin + path,
            AWS_REGION=self.region, AWS_ACCESS_KEY_ID=self.keys.access_key, AWS_SECRET_ACCESS_KEY=self.keys.secret_key,
            AWS_SESSION_TOKEN=self.keys.token or "")
        self.proxy.requests.clear()
        return f"s3://{BUCKET}/{self.prefix}"

    def parts_of(self, request):
        """The object's name and the parameters."""
        url = urllib.parse.urlsplit(request.path)
        path = urllib.parse.unquote(url.path)
        self.assertTrue(path.startswith(f"{self.path}/{BUCKET}/"), path)
        return path.removeprefix(f"{self.path}/{BUCKET}/"), dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))

    def pass_to_store(self, request):
        name, parameters = self.parts_of(request)
        target = f"sluice/{name.removeprefix(self.prefix)}" if name else "?prefix=sluice/" + parameters["prefix"].removeprefix(self.prefix)
        return self.store.respond(Request(request.method, f"/{BUCKET}/{target}", request.headers, request.body))

    def check(self, request, region):
        headers = {name.lower(): value for name, value in request.headers}
        self.assertEqual((len(headers), headers["host"]), (len(request.headers), self.host))
        self.assertEqual(headers["x-amz-content-sha256"], hashlib.sha256(request.body).hexdigest())
        self.assertEqual(headers.get("x-amz-security-token"), self.keys.token)
        self.assertAlmostEqual(calendar.timegm(time.strptime(headers["x-amz-date"], "%Y%m%dT%H%M%SZ")), request.wall, delta=60)
        names = [name for name in headers if name.startswith("x-amz-")] + ["host"] + ["content-md5", "content-type"] * (request.method == "PUT")
        name, parameters = self.parts_of(request)
        path = urllib.parse.quote(f"{self.path}/{BUCKET}/{name}")
        self.assertEqual(urllib.parse.urlsplit(request.path).path, path)

        expected = AWSRequest(request.method, f"http://{self.host}{path}", {name: headers[name] for name in names}, params=parameters)
        expected.context["timestamp"] = headers["x-amz-date"]
        signer = S3SigV4Auth(self.keys, "s3", region)
        signature = signer.signature(signer.string_to_sign(expected, signer.canonical_request(expected)), expected)
        self.assertEqual(headers["authorization"], f"AWS4-HMAC-SHA256 Credential={signer.scope(expected)}, "
                         f"SignedHeaders={';'.join(sorted(names))}, Signature={signature}", request.path)

    def test_listings_with_random_tokens(self):
        for _ in range(SIZE or 30):
            url = self.choose_case()
            tokens = [self.text(ODD.replace("&", "") + "/") + "x" for _ in range(2)]
            pages = iter(tokens)
            self.respond = lambda _request, pages=pages: (200, {}, (
                f"<ListBucketResult><NextContinuationToken>{next(pages, '')}</NextContinuationToken></ListBucketResult>").encode())
            self.assertIn("has no backups", self.sluice("restore", url, "new", code=1).stderr)
            self.assertEqual([self.parts_of(each)[1].get("continuation-token") for each in self.proxy.requests[:3]], [None, *tokens])
            for request in self.proxy.requests:
                self.check(request, self.region)

    def test_backups_of_a_server_whose_clock_is_ahead(self):
        for number in range(max(SIZE // 10, 2)):
            url = self.choose_case()
            self.store.stored.clear()
            self.server = Server(self.binary, self.folder / str(number), "--virtual-time", "--backup-to", url, "--backup-interval", "1m",
                                 "--backup-keep", "1", environment=self.environment).start()
            self.addCleanup(self.server.kill)
            self.advance_to_fixed_date()

            def has_deleted():
                self.call("POST", "/admin/v1/time:advance", {"by": "1m"})
                self.call("POST", "/admin/v1/backup", {"dir": url})
                return any(each.method == "DELETE" for each in self.proxy.requests)
            wait_until(has_deleted, SOON, self.server.output)
            self.server.stop()
            self.sluice("restore", url, "--verify")
            self.assertEqual({each.method for each in self.proxy.requests}, {"GET", "PUT", "DELETE"})
            for request in self.proxy.requests:
                self.check(request, self.region)

    def test_a_redirect_is_not_followed_and_the_next_attempt_has_its_region(self):
        url = self.choose_case()
        redirects = [(307, {"Location": "http://elsewhere.test/", "x-amz-bucket-region": "ap-south-1"}, b"")]
        self.respond = lambda request: redirects.pop() if redirects else self.pass_to_store(request)
        self.assertIn("has no backups", self.sluice("restore", url, "new", code=1).stderr)
        first, second, *_ = self.proxy.requests
        self.check(first, self.region)
        self.check(second, "ap-south-1")
        self.assertEqual([each.path for each in self.proxy.requests if "elsewhere" in each.path], [])
