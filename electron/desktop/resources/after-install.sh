#!/bin/sh
# Electron's sandbox uses this helper where the system denies user namespaces, as Ubuntu does since 24.04.
chmod 4755 /opt/Synod/chrome-sandbox
