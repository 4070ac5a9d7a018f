# SPDX-License-Identifier: Apache-2.0
"""Receivers that respond in odd ways, as real ones do, each with the right outcome. odd_receivers_test.py explains the notation."""

import base64
import re

from scripted_receiver import (ASK_CERTIFICATE, CLOSE, DROP, HOLD, IGNORE, NEED_CERTIFICATE, READ, RENEGOTIATE, RESET, SHUT,
                               UPDATE_KEYS, Case)


def drip(data):
    return [step for byte in data for step in (bytes([byte]), 0.002)]


def fields(count, size):
    return b"".join(b"X-Field-%d: %s\r\n" % (n, b"v" * size) for n in range(count))


OK = b"HTTP/1.1 200 OK\r\n"
EMPTY = b"Content-Length: 0\r\n\r\n"
TWO = b"Content-Length: 2\r\n\r\nok"
CHUNKED = b"Transfer-Encoding: chunked\r\n\r\n"
CLOSING = b"Connection: close\r\n"
LARGE = 900_000
MEDIUM = 80_000  # fits into the sender's socket, but not into the receiver's
TLS12 = {"MaxProtocol": "TLSv1.2"}

SETTINGS_AND_GOAWAY = bytes.fromhex("000006 04 00 00000000 000500004000  000008 07 00 00000000 00000000 00000001")  # HTTP/2
ESTABLISHED = b"HTTP/1.1 200 Connection established\r\n\r\n"

CASES = [
    # Status lines
    Case("ordinary", [OK + TWO], keeps=True),
    Case("no_reason", [b"HTTP/1.1 200\r\n" + EMPTY], keeps=True),
    Case("empty_reason", [b"HTTP/1.1 200 \r\n" + EMPTY], keeps=True),
    Case("reason_in_latin_1", [b"HTTP/1.1 201 Cr\xe9\xe9\r\n" + EMPTY], "201"),
    Case("reason_repeats_status", [b"HTTP/1.1 200 200 OK\r\n" + EMPTY]),
    Case("two_spaces_before_status", [b"HTTP/1.1  200 OK\r\n" + EMPTY], keeps=False),
    Case("lower_case_protocol", [b"http/1.1 200 ok\r\n" + EMPTY], keeps=False),
    Case("http_1_0_until_close", [b"HTTP/1.0 200 OK\r\n\r\nthanks", CLOSE]),
    Case("http_1_0_closes_later", [b"HTTP/1.0 200 OK\r\n" + TWO, 0.5, CLOSE], is_racing=True),
    Case("http_1_0_keep_alive", [b"HTTP/1.0 200 OK\r\nConnection: Keep-Alive\r\n" + TWO], keeps=True),
    Case("http_2_in_text", [b"HTTP/2 200\r\n" + CLOSING + EMPTY, CLOSE]),
    Case("status_line_then_close", [OK, CLOSE]),
    Case("head_without_end_then_close", [OK + b"Content-Type: text/plain\r\n", CLOSE]),
    Case("blank_line_before_status", [b"\r\n" + OK + CLOSING + EMPTY, CLOSE]),
    Case("status_without_line_end", [b"HTTP/1.1 200 OK", CLOSE]),
    Case("hangs_within_head", [OK + b"Content-Ty", HOLD], "200 late"),
    Case("resets_within_head", [OK + b"Content-Ty", 0.2, RESET]),
    Case("status_999", [b"HTTP/1.1 999 Denied\r\n" + EMPTY], "999"),
    Case("status_of_four_digits", [b"HTTP/1.1 2000 OK\r\n" + CLOSING + EMPTY, CLOSE], "error"),
    Case("body_without_head", [b'{"received": true}\n', CLOSE], "error"),
    Case("closes_without_response", [CLOSE], "error"),
    Case("resets_without_response", [RESET], "error"),
    Case("never_responds", [HOLD], "error late", says="deadline"),

    # Header fields
    Case("line_feeds_only", [b"HTTP/1.1 200 OK\nContent-Length: 2\n\nok"], keeps=True),
    Case("one_line_feed_among_others", [OK + b"X-Powered-By: script\n" + TWO], keeps=True),
    Case("control_byte_in_cookie", [OK + b"Set-Cookie: probe=a\x01b; Max-Age=20\r\n" + TWO], keeps=False),
    Case("utf_8_in_value", [OK + "X-Shop: Bäckerei 東京\r\n".encode() + TWO], keeps=True),
    Case("space_before_colon", [OK + b"X-Frame-Options : DENY\r\n" + TWO], keeps=False),
    Case("space_in_name", [OK + b"Content Type: text/plain\r\n" + TWO], keeps=False),
    Case("empty_name", [OK + b": nothing\r\n" + TWO], keeps=False),
    Case("folded_value", [OK + b"Content-Security-Policy: default-src 'self';\r\n\timg-src *\r\n" + TWO], keeps=False),
    Case("line_without_colon", [OK + b"Access-Control-Allow-Origin *\r\n" + TWO], keeps=False),
    Case("second_status_line_in_head", [OK + OK + TWO], keeps=False),
    Case("nul_in_value", [OK + b"Server: device\x00\r\n" + TWO], keeps=False),
    Case("failure_after_odd_field_is_kept", [b"HTTP/1.1 500 Oops\r\nA : b\r\nContent-Length: 7\r\n\r\nno tape"], "500", says="no tape"),
    Case("two_locations", [b"HTTP/1.1 201 Created\r\nLocation: /a\r\nLocation: /b\r\n" + EMPTY], "201"),
    Case("advertises_upgrade", [OK + b"Upgrade: h2,h2c\r\nConnection: Upgrade, Keep-Alive\r\n" + TWO], keeps=True),
    Case("one_field_of_60_kb", [OK + fields(1, 60_000) + TWO]),
    Case("one_field_of_120_kb", [OK + fields(1, 120_000) + TWO], keeps=True),
    Case("three_thousand_fields", [OK + fields(3000, 20) + TWO]),
    Case("head_of_400_kb", [OK + fields(400, 1000) + TWO], keeps=False),
    Case("arrives_byte_by_byte", drip(OK + CHUNKED + b"2\r\nok\r\n0\r\n\r\n"), keeps=True),

    # Lengths
    Case("same_length_twice", [OK + b"Content-Length: 2\r\n" + TWO], keeps=True),
    Case("length_as_list", [OK + b"Content-Length: 2, 2\r\n\r\nok"], keeps=True),
    Case("different_lengths", [OK + CLOSING + b"Content-Length: 0\r\n" + TWO, CLOSE]),
    Case("negative_length", [OK + CLOSING + b"Content-Length: -1\r\n\r\nok", CLOSE]),
    Case("length_is_a_word", [OK + CLOSING + b"Content-Length: undefined\r\n\r\nok", CLOSE]),
    Case("length_with_spaces", [OK + b"Content-Length:   2   \r\n\r\nok"], keeps=True),
    Case("length_counts_characters", [OK + b"Content-Length: 5\r\n\r\n" + "grüße".encode()], keeps=False),
    Case("length_too_long_then_close", [OK + b"Content-Length: 50\r\n\r\nok", CLOSE]),
    Case("line_break_after_body", [OK + TWO + b"\r\n"], keeps=False),
    Case("no_length_and_stays_open", [OK + b"\r\n", HOLD], "200 late"),
    Case("body_of_3_mb", [OK + b"Content-Length: 3000000\r\n\r\n" + b"x" * 3_000_000], keeps=False),
    Case("body_with_204", [b"HTTP/1.1 204 No Content\r\nContent-Length: 4\r\n\r\nnull"], "204", keeps=False),
    Case("length_without_body_with_204", [b"HTTP/1.1 204 No Content\r\nContent-Length: 4\r\n\r\n"], "204", keeps=False),
    Case("late_body_with_204", [b"HTTP/1.1 204 No Content\r\nContent-Length: 4\r\n\r\n", 0.5, b"null"], "204", is_racing=True, keeps=False),
    Case("length_in_response_to_head", [OK + b"Content-Length: 500\r\n\r\n"], method="HEAD", body=0, keeps=True),
    Case("claims_gzip", [OK + b"Content-Encoding: gzip\r\n" + TWO], keeps=True),

    # Chunks
    Case("chunks_with_extension_and_trailer", [OK + CHUNKED + b"2;part=1\r\nok\r\n0\r\nServer-Timing: db;dur=3\r\n\r\n"], keeps=True),
    Case("chunk_size_padded_with_spaces", [OK + CHUNKED + b"2   \r\nok\r\n0   \r\n\r\n"], keeps=False),
    Case("chunks_and_length", [OK + b"Content-Length: 2\r\n" + CHUNKED + b"2\r\nok\r\n0\r\n\r\n"], keeps=False),
    Case("chunked_twice", [OK + b"Transfer-Encoding: chunked\r\n" + CHUNKED + b"2\r\nok\r\n0\r\n\r\n"], keeps=False),
    Case("claims_chunks_but_sends_text", [OK + CHUNKED + b"received\n"], keeps=False),
    Case("last_chunk_is_missing", [OK + CHUNKED + b"2\r\nok\r\n", CLOSE]),
    Case("identity_and_length", [OK + b"Transfer-Encoding: identity\r\n" + TWO], keeps=False),
    Case("unknown_transfer_encoding", [OK + b"Transfer-Encoding: binary\r\n" + TWO], keeps=False),
    Case("gzip_before_chunked", [OK + b"Transfer-Encoding: gzip, chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n"]),
    Case("chunked_failure_is_kept", [b"HTTP/1.1 500 Oops\r\n" + CHUNKED + b"4\r\nout \r\n7\r\nof tape\r\n0\r\n\r\n"], "500", says="out of tape"),

    # Interim responses
    Case("unasked_continue", [b"HTTP/1.1 100 Continue\r\n\r\n", READ, OK + TWO], keeps=True),
    Case("continue_during_large_body", [b"HTTP/1.1 100 Continue\r\n\r\n", 0.2, READ, OK + TWO], body=LARGE),
    Case("continue_with_length", [b"HTTP/1.1 100 Continue\r\n" + EMPTY + OK + TWO]),
    Case("processing_200_times", [b"HTTP/1.1 102 Processing\r\n\r\n", 0.002] * 200 + [OK + TWO]),
    Case("early_hints_then_failure", [b"HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n", 0.1, b"HTTP/1.1 500 Oops\r\n" + EMPTY], "500"),
    Case("continue_then_close", [b"HTTP/1.1 100 Continue\r\n\r\n", 0.1, CLOSE], "error", says="interim"),
    Case("unasked_switch_of_protocols", [b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n", 0.2, CLOSE], "error"),

    # Responses that come before the request's body has been read
    Case("accepts_then_reads", [b"HTTP/1.1 202 Accepted\r\n" + EMPTY, 0.2, READ], "202", body=LARGE, keeps=True),
    Case("accepts_then_reads_and_closes", [OK + CLOSING + EMPTY, 0.2, READ, CLOSE], body=LARGE),
    Case("http_1_0_accepts_then_reads", [b"HTTP/1.0 204 No Content\r\n\r\n", 0.2, READ, CLOSE], "204", body=LARGE),
    Case("streams_while_it_reads", [OK + CHUNKED, 0.2, READ, b"2\r\nok\r\n0\r\n\r\n"], body=LARGE, keeps=True),
    Case("accepts_half_closes_and_reads", [b"HTTP/1.0 200 OK\r\n\r\n", SHUT, 0.2, READ, CLOSE], body=LARGE),
    Case("accepts_and_sends_surplus_before_it_reads", [OK + EMPTY, 0.2, b"\r\n", 0.2, READ, CLOSE], body=MEDIUM),
    Case("accepts_oddly_then_reads", [OK + b"Content-Length: many\r\n\r\n", 0.2, b"ok", 0.2, READ, CLOSE], body=LARGE),
    Case("sends_3_mb_before_it_reads", [OK + b"Content-Length: 3000000\r\n\r\n" + b"x" * 3_000_000, READ], body=LARGE),
    Case("accepts_and_never_reads", [IGNORE, OK + CLOSING + EMPTY, 0.3, CLOSE], body=LARGE),
    Case("accepts_and_resets_without_reading", [IGNORE, OK + EMPTY, 0.3, RESET], body=MEDIUM),
    Case("chunks_with_a_parameter", [OK + b"Transfer-Encoding: chunked;q=1\r\n\r\n0\r\n\r\n", HOLD], keeps=False),
    Case("refuses_early_and_resets", [IGNORE, b"HTTP/1.1 413 Too Large\r\n" + CLOSING + EMPTY, 0.3, RESET], "413", body=LARGE),
    Case("refuses_early_and_drains", [b"HTTP/1.1 401 Unauthorized\r\n" + EMPTY, 0.2, READ], "401", body=LARGE),

    # The end of a connection
    Case("announces_close_and_lingers", [OK + b"Connection: Close\r\n" + TWO, HOLD]),
    Case("closes_unannounced", [OK + TWO, CLOSE]),
    Case("closes_unannounced_a_moment_later", [OK + TWO, 1, CLOSE], "200, next error|200", is_racing=True),
    Case("resets_after_response", [OK + TWO, 0.1, RESET]),
    Case("half_closes_after_response", [OK + TWO, SHUT, HOLD]),
    Case("sends_408_when_idle", [OK + TWO, 0.2, b"HTTP/1.0 408 Request Time-out\r\n" + CLOSING + b"\r\n", CLOSE]),
    Case("responds_twice_at_once", [OK + TWO + OK + TWO], keeps=False),
    Case("responds_again_when_idle", [OK + TWO, 0.2, OK + TWO]),
    Case("redirects", [b"HTTP/1.1 308 Moved\r\nLocation: /hook/\r\n" + EMPTY], "308", says="/hook/"),

    # Receivers that are particular about the request
    Case("reads_only_once", [OK + TWO], body=900, wants=lambda request: request.is_in_one_piece),
    Case("needs_length_of_empty_post", [OK + TWO], body=0, wants=lambda request: request.field(b"Content-Length") == b"0"),
    Case("refuses_expect_and_chunks", [OK + TWO], body=LARGE, wants=lambda request: not re.search(rb"(?i)\n(expect|transfer-encoding):", request.head)),
    Case("needs_port_in_host", [OK + TWO], wants=lambda request: re.fullmatch(rb"127\.0\.0\.1:\d+", request.field(b"Host"))),
    Case("needs_exact_case", [OK + TWO], headers={"SOAPAction": "go"}, wants=lambda request: b"\nSOAPAction: go\r" in request.head),
    Case("needs_password_from_url", [OK + TWO], url="{scheme}://ann:a%3Ab@127.0.0.1:{port}/",
         wants=lambda request: request.field(b"Authorization") == b"Basic " + base64.b64encode(b"ann:a:b")),
    Case("needs_path_as_written", [OK + TWO], url="{scheme}://127.0.0.1:{port}/a//../b%2Fc?d=%7e#e",
         wants=lambda request: request.target == b"/a//../b%2Fc?d=%7e"),

    # Other protocols
    Case("h2c_only", [], "error", greeting=[SETTINGS_AND_GOAWAY, 0.5, CLOSE], says="HTTP/2"),
    Case("h2_only", [], "error", tls={"alpn": [b"h2"]}, says="HTTP/2"),
    Case("h2_preferred", [OK + TWO], tls={"alpn": [b"h2", b"http/1.1"]}, keeps=True),
    Case("plain_port_for_https", [], "error", url="https://127.0.0.1:{port}/", greeting=[0.1, b"HTTP/1.1 400 Bad Request\r\n" + EMPTY, 0.3, CLOSE]),
    Case("tls_port_for_http", [], "error", url="http://127.0.0.1:{port}/", tls={}),

    # TLS
    Case("tls_1_3", [OK + TWO], tls={}, keeps=True),
    Case("tls_1_2_without_forward_secrecy", [OK + TWO], tls=TLS12 | {"chain": "rsa", "CipherString": "AES128-SHA"}),
    Case("tls_1_1", [], "error", tls={"CipherString": "ALL:@SECLEVEL=0", "MinProtocol": "TLSv1", "MaxProtocol": "TLSv1.1"}),
    Case("tls_asks_for_another_curve", [OK + TWO], tls={"Groups": "P-384"}),
    Case("tls_body_ends_without_alert", [OK + b"\r\nthanks", DROP], tls={}),
    Case("tls_alert_when_idle", [OK + TWO, 0.1, CLOSE], tls={}),
    Case("tls_large_bodies", [OK + b"Content-Length: 200000\r\n\r\n" + b"x" * 200_000], tls={}, body=LARGE, keeps=True),
    Case("tls_second_response_in_same_record", [OK + b"Content-Length: 7959\r\n\r\n" + b"x" * 7959 + OK + TWO], tls={}),
    Case("tls_accepts_then_reads_and_closes", [OK + CLOSING + EMPTY, 0.2, READ, CLOSE], tls={}, body=LARGE),
    Case("tls_updates_keys", [UPDATE_KEYS, OK + TWO], tls={}),
    Case("tls_renegotiates", [RENEGOTIATE, OK + CLOSING + TWO, CLOSE], tls=TLS12),
    Case("tls_renegotiates_for_certificate", [RENEGOTIATE, NEED_CERTIFICATE, OK + CLOSING + TWO, CLOSE], tls=TLS12, server="mutual"),
    Case("tls_needs_server_name", [OK + TWO], tls={}, url="https://LocalHost:{port}/", wants=lambda request: request.connection.server_name() == b"localhost"),
    Case("tls_refuses_address_as_server_name", [OK + TWO], tls={}, wants=lambda request: not request.connection.server_name()),
    Case("tls_invites_client_certificate", [OK + CLOSING + TWO, CLOSE], tls={"VerifyMode": "Request"}),
    Case("tls_aborts_resumed_sessions", [OK + CLOSING + TWO, CLOSE], tls={"VerifyMode": "Request", "no_session_context": True}),
    Case("tls_1_2_aborts_resumed_sessions", [OK + CLOSING + TWO, CLOSE], tls=TLS12 | {"VerifyMode": "Request", "no_session_context": True}),
    Case("tls_ignores_resumed_session", [OK + CLOSING + TWO, CLOSE], tls={}, ignored_connection=2, deadline=60),
    Case("tls_demands_missing_certificate", [], "error", tls={"VerifyMode": "Require"}),
    Case("tls_demands_certificate", [OK + CLOSING + TWO, CLOSE], tls={"VerifyMode": "Require", "no_session_context": True}, server="mutual"),
    Case("tls_asks_for_certificate_during_upload", [0.1, ASK_CERTIFICATE, READ, OK + TWO], tls={}, server="mutual", body=LARGE),
    Case("tls_host_name_too_long", [OK + TWO], "error", tls={}, url="https://" + ("a" * 60 + ".") * 5 + "localhost:{port}/"),
    Case("tls_asks_for_certificate_later", [ASK_CERTIFICATE, NEED_CERTIFICATE, OK + CLOSING + TWO, CLOSE], tls={}, server="mutual"),

    # Certificates
    Case("chain_is_untidy", [OK + TWO], tls={"chain": "untidy"}),
    Case("certificate_of_25_kb", [OK + TWO], tls={"chain": "huge"}),
    Case("certificate_has_only_common_name", [OK + TWO], tls={"chain": "common_name"}, url="https://localhost:{port}/"),
    Case("address_is_common_name", [OK + TWO], tls={"chain": "address_name"}),
    Case("another_address_is_common_name", [OK + TWO], "error", tls={"chain": "common_name"}, says="not valid for 127.0.0.1"),
    Case("common_name_beside_address", [OK + TWO], "error", tls={"chain": "beside_address"}, url="https://localhost:{port}/"),
    Case("address_as_common_name_beside_name", [OK + TWO], "error", tls={"chain": "beside_name"}),
    Case("wildcard", [OK + TWO], tls={"chain": "wildcard"}, url="https://A.b.localhost:{port}/"),
    Case("wildcard_and_underscores", [OK + TWO], tls={"chain": "wildcard"}, url="https://a_b.c_d.localhost:{port}/"),
    Case("wildcard_covers_one_label", [OK + TWO], "error", tls={"chain": "wildcard"}, url="https://a.a.b.localhost:{port}/"),
    Case("wildcard_needs_two_labels", [OK + TWO], "error", tls={"chain": "wildcard"}, url="https://b.localhost:{port}/"),
    Case("name_ends_with_dot", [OK + TWO], tls={"chain": "wildcard"}, url="https://dot.localhost:{port}/"),
    Case("only_the_intermediate_is_trusted", [OK + TWO], tls={}, server="pinned"),
    Case("certificate_for_another_name", [OK + TWO], "error", tls={"chain": "other_name"}, url="https://localhost:{port}/"),
    Case("certificate_has_expired", [OK + TWO], "error", tls={"chain": "expired"}, says="expired"),
    Case("certificate_is_self_signed", [OK + TWO], "error", tls={"chain": "self_signed"}, says="self.signed"),
    Case("intermediate_is_missing", [OK + TWO], "error", tls={"chain": "incomplete"}, says="issuer"),

    # Proxies
    Case("proxy_forwards_plain_http", [OK + TWO], server="proxied", wants=lambda request: request.target.startswith(b"http://127.0.0.1:")
         and request.field(b"Proxy-Authorization") == b"Basic " + base64.b64encode(b"sender:p@ss")),
    Case("tunnel_hides_proxy_password", [OK + TWO], server="proxied", tls={}, tunnel=[ESTABLISHED], keeps=True,
         wants=lambda request: request.target == b"/hook" and not request.field(b"Proxy-Authorization")),
    Case("tunnel_claims_chunks", [OK + TWO], server="proxied", tls={}, tunnel=[OK + CHUNKED]),
    Case("tunnel_of_http_1_0", [OK + TWO], server="proxied", tls={}, tunnel=[b"HTTP/1.0 200 OK\r\n", 0.1, b"Proxy-agent: old\r\n\r\n"]),
    Case("tunnel_with_line_feeds_only", [OK + TWO], server="proxied", tls={}, tunnel=[b"http/1.0  200 OK\nVia: old\n\n"]),
    Case("tunnel_after_continue", [OK + TWO], server="proxied", tls={}, tunnel=[b"HTTP/1.1 100 Continue\r\n\r\n", 0.1, ESTABLISHED]),
    Case("tunnel_with_head_of_40_kb", [OK + TWO], server="proxied", tls={}, tunnel=[OK + fields(40, 1000) + b"\r\n"]),
    Case("tunnel_is_forbidden", [], "error", server="proxied", tls={}, tunnel=[b"HTTP/1.1 403 Forbidden\r\n" + TWO, CLOSE], says="403"),
    Case("tunnel_opens_and_closes", [], "error", server="proxied", tls={}, tunnel=[ESTABLISHED, CLOSE], says="proxy"),
]
