"""Other forwarders, and the judge of our ARC sets: both are Debian's dkimpy."""

import base64
import functools
import json
import sys

from support.ca import openssl

sys.path.append("/usr/lib/python3/dist-packages")  # Debian's modules, whichever python3 runs this
import dkim  # noqa: E402


@functools.cache
def key_pair():
    """Returns the private key and the DNS record of all other forwarders.  It is short, because dkimpy signs slowly."""
    private = openssl("genrsa", "-traditional", "1024")
    public = openssl("rsa", "-pubout", "-outform", "DER", given=private)
    return private, f"v=DKIM1; p={base64.b64encode(public).decode()}"


def sealer_zone():
    return f'*._domainkey TXT "{key_pair()[1]}"\n'


def seal(octets, domain, results="spf=none", status=None, selector="s1"):
    """Returns the message with one more ARC set, which records `results`."""
    status = status or ("pass" if b"ARC-Seal:" in octets else "none")
    field = f"Authentication-Results: mx.{domain}; arc={status}; {results}\r\n".encode()
    fields = dkim.arc_sign(field + octets, selector.encode(), domain.encode(), key_pair()[0], f"mx.{domain}".encode(),
                           include_headers=[b"from", b"to", b"subject"])
    assert len(fields) == 3
    return b"".join(fields) + octets


def records_of(node):
    """Returns {DNS name: record} for the node's DKIM keys."""
    keys = json.loads(node.cli("dkim", "list", "--json").stdout)
    return {f"{key['selector']}._domainkey.{key['domain']}.": key["record"] for key in keys}


def validate(octets, records):
    """Returns the chain's status, and its sets from the newest."""
    status, sets, _ = dkim.arc_verify(octets, dnsfunc=lambda name, timeout: records.get(name.decode(), key_pair()[1]).encode())
    return (status or b"ended").decode(), sets
