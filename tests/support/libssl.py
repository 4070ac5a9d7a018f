# SPDX-License-Identifier: Apache-2.0
"""A TLS server's context on libssl, because the module `ssl` can neither renegotiate nor leave out the context of sessions."""

import ctypes
import pathlib
from typing import Any


class OpenSsl:
    """`settings` has commands of SSL_CONF_cmd, and optionally "chain", "alpn" and "no_session_context"."""

    library = ctypes.CDLL("libssl.so.3")
    choose_protocol = ctypes.CFUNCTYPE(ctypes.c_int, *[ctypes.c_void_p] * 4, ctypes.c_uint, ctypes.c_void_p)

    @classmethod
    def call(cls, name: str, *arguments: object, returns: Any = ctypes.c_int) -> Any:
        function = cls.library[name]
        function.restype = returns
        result = function(*arguments)
        return ctypes.c_void_p(result) if returns is ctypes.c_void_p else result

    def __init__(self, folder: pathlib.Path, settings: dict[str, Any]) -> None:
        settings = dict(settings)
        chain, protocols, lacks_context = settings.pop("chain", "good"), settings.pop("alpn", ()), settings.pop("no_session_context", False)
        self.context = self.call("SSL_CTX_new", self.call("TLS_server_method", returns=ctypes.c_void_p), returns=ctypes.c_void_p)
        commands = self.call("SSL_CONF_CTX_new", returns=ctypes.c_void_p)
        self.call("SSL_CONF_CTX_set_flags", commands, 0x2 | 0x8 | 0x20)  # names as in files; a server; certificates
        self.call("SSL_CONF_CTX_set_ssl_ctx", commands, self.context)
        files = {"Certificate": f"{chain}.pem", "PrivateKey": f"{chain}.key", "VerifyCAFile": "root.pem"}
        for name, value in ({name: str(folder / file) for name, file in files.items()} | settings).items():
            assert self.call("SSL_CONF_cmd", commands, name.encode(), value.encode()) > 0, name
        self.call("SSL_CONF_CTX_finish", commands)
        if not lacks_context:
            self.call("SSL_CTX_set_session_id_context", self.context, b"receiver", 8)

        def choose(_tls: int, chosen: int, size: int, offer: int, offer_size: int, _: int) -> int:
            for protocol in protocols:
                if (at := ctypes.string_at(offer, offer_size).find(bytes([len(protocol)]) + protocol)) >= 0:
                    ctypes.c_void_p.from_address(chosen).value = offer + at + 1
                    ctypes.c_ubyte.from_address(size).value = len(protocol)
                    return 0
            return 2  # the alert "no application protocol"

        self.choose = self.choose_protocol(choose)
        if protocols:
            self.call("SSL_CTX_set_alpn_select_cb", self.context, self.choose, None)
