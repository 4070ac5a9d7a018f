# SPDX-License-Identifier: Apache-2.0
"""A certificate authority for tests."""

import datetime
import pathlib

from calls import run_program

KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2"]


class Authority:
    """Stores its files in `folder`, which must exist."""

    def __init__(self, folder, name):
        self.folder = pathlib.Path(folder)
        self.certificate = self.folder / f"{name}.pem"
        self._key = self.folder / f"{name}.key"
        run_program("openssl", "req", "-x509", *KEY, "-subj", f"/CN={name}", "-keyout", self._key, "-out", self.certificate,
                    "-addext", "keyUsage=critical,keyCertSign")  # Python 3.13 requires it

    def sign(self, name, alternatives="DNS:localhost,IP:127.0.0.1"):
        """Creates a server certificate. Returns the paths of certificate and key."""
        certificate, key = self.folder / f"{name}.pem", self.folder / f"{name}.key"
        request, extensions = self.folder / f"{name}.csr", self.folder / f"{name}.ext"
        extensions.write_text(f"subjectAltName={alternatives}\n")
        run_program("openssl", "req", "-new", *KEY[:-2], "-subj", f"/CN={name}", "-keyout", key, "-out", request)
        run_program("openssl", "x509", "-req", "-in", request, "-CA", self.certificate, "-CAkey", self._key,
                    "-CAcreateserial", "-days", "2", "-extfile", extensions, "-out", certificate)
        return certificate, key

    def set_expiry(self, certificate, unix_time, valid_from=None):
        set_expiry(certificate, self._key, unix_time, valid_from)


def set_expiry(certificate, issuer_key, unix_time, valid_from=None):
    """Issues a certificate again with another period of validity, which the openssl command counts only in days."""
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes, serialization
    old = x509.load_pem_x509_certificate(certificate.read_bytes())
    begin = old.not_valid_before_utc if valid_from is None else datetime.datetime.fromtimestamp(valid_from, datetime.timezone.utc)
    new = (x509.CertificateBuilder().issuer_name(old.issuer).subject_name(old.subject).public_key(old.public_key())
           .serial_number(old.serial_number).not_valid_before(begin)
           .not_valid_after(datetime.datetime.fromtimestamp(unix_time, datetime.timezone.utc)))
    for extension in old.extensions:
        new = new.add_extension(extension.value, extension.critical)
    key = serialization.load_pem_private_key(issuer_key.read_bytes(), None)
    certificate.write_bytes(new.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))
