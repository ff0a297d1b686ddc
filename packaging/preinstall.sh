#!/bin/sh
# Creates the service user. Its directory is kept when the package is removed.
getent passwd kraftd >/dev/null || useradd --system --user-group --home-dir /var/lib/kraftd --shell /usr/sbin/nologin kraftd
