"""Keeps the agent key from crossing the internet without encryption."""

import ipaddress
import re
import socket
import urllib.parse

from ._errors import AccessError, invalid
from ._outage import explain_failure

# A name without a dot is a service of Compose or Kubernetes, and none of these endings exists on the internet.
_LOCAL_NAME = re.compile(r"^[a-z][\w-]*$|\.(localhost|local|internal|svc)\.?$")
# Google's Kubernetes gives these addresses to its services, and doesn't route them on the internet.
_GKE_SERVICES = ipaddress.ip_network("34.118.224.0/20")


def refuse_public_http(url: str) -> None:
    parts = urllib.parse.urlsplit(url)
    host = parts.hostname or ""
    if parts.scheme == "https" or _LOCAL_NAME.search(host):
        return

    # Only its addresses tell `mandate.prod` in a cluster, or `mandate.corp.example.org` in a VPN, from a public host.
    try:
        addresses = [ipaddress.ip_address(found[4][0]) for found in socket.getaddrinfo(host, None)]
    except OSError as error:
        failure = explain_failure(url, error)
        failure.may_have_arrived = False
        raise failure from error
    # A host in a private network may also have a global IPv6 address.
    if all(address.is_global and address not in _GKE_SERVICES for address in addresses):
        problem = f"{host} isn't on a private network, so http:// would expose the agent key."
        raise invalid(f"{problem} Use https:// in MANDATE_URL.", AccessError)
