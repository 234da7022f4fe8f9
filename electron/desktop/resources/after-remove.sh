#!/bin/sh
# Every file belongs to the package. This replaces electron-builder's script, which removes /usr/bin/synod in an upgrade.
:
