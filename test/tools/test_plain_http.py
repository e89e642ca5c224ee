"""Started by plain-http.all.test.ts. Both the resolver and the opener are replaced, so nothing here connects."""

import ipaddress
import json
import pathlib
import socket
import unittest
from unittest import mock

from mandate_tools import CallError, list_waiting

VECTORS = json.loads(pathlib.Path(__file__).with_name("plain-http.json").read_text("utf-8"))


def look_up(host, *_, **__):
    try:
        found = VECTORS["addresses"].get(host) or [str(ipaddress.ip_address(host))]
    except ValueError:
        raise socket.gaierror("no such host") from None
    return [(0, 0, 0, "", (address, 0)) for address in found]


def list_at(url):
    return list_waiting(session="chat", url=url, agent_key="mdk_test", retry_seconds=0)


class PlainHttp(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch("socket.getaddrinfo", look_up))
        self.open = self.enterContext(mock.patch("urllib.request.OpenerDirector.open"))
        response = self.open.return_value.__enter__.return_value
        response.status = 200
        response.read.return_value = b'{"status": "listed", "calls": []}'

    def test_sends_the_key_over_https_or_a_private_network(self):
        for url in VECTORS["sent"]:
            with self.subTest(url):
                self.assertEqual(list_at(url), [])

    def test_does_not_send_the_key_to_a_public_host(self):
        for url in VECTORS["refused"]:
            with self.subTest(url):
                with self.assertRaisesRegex(CallError, "https://") as raised:
                    list_at(url)
                self.assertEqual(raised.exception.status, "invalid")
        self.open.assert_not_called()

    def test_treats_a_failed_lookup_as_an_outage(self):
        with self.assertRaises(CallError) as raised:
            list_at("http://unknown.example.org")
        self.assertEqual((raised.exception.status, raised.exception.may_have_arrived), ("unreachable", False))
        self.open.assert_not_called()


if __name__ == "__main__":
    unittest.main()
