"""A certificate is about to expire.  It is renewed, and a reload picks up the new one."""

import ssl

from days import HOUR_S, logs, wait_until_well


def shown(world, site):
    """Returns the certificate that clients get."""
    with site.inside():
        return ssl.get_server_certificate(("127.0.0.1", 993))


def renew(world, site):
    before = shown(world, site)
    certificate, key = world.authority.certify(site.host, "localhost")
    site.write("/etc/posthorn/certificate.pem", certificate.read_text())
    site.run("install -o posthorn -m 0400 /dev/stdin /etc/posthorn/key.pem", given=key.read_text())
    site.run("systemctl reload posthorn")
    logs(site, "reloaded")
    assert shown(world, site) != before, "the old certificate is still in use"


def live(world):
    site = world.north
    short = ("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=north.example.org"
             " -keyout /root/short.key -out /root/short.pem")
    site.run(f"{short} && install -o posthorn -m 0400 /root/short.key /etc/posthorn/key.pem"
             " && install -m 0444 /root/short.pem /etc/posthorn/certificate.pem && systemctl reload posthorn")
    world.go_on(22 * HOUR_S)
    for here in (site, world.south):
        world.health.names(here, "certificate-expiring")
    renew(world, site)
    wait_until_well(site)
    site.run("posthorn config test")
