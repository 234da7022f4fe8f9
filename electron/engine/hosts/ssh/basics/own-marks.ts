/** Marks Synod's logins and sudo calls in a host's log, so that they can be told from those of a person with the same login. */

export const OWN_LOGIN_TAG = 'synod-console';
export const OWN_SUDO_VARIABLE = 'SYNOD_CONSOLE=1';

/** The first words of each command that Synod gives to sudo. */
export const OWN_SUDO_PREFIX = ['/usr/bin/env', OWN_SUDO_VARIABLE];

/** sshd logs the same address and port. This runs in the background and holds none of the session's streams, because the log may hang. */
export const LOG_OWN_LOGIN = `if [ -n "$SSH_CLIENT" ]; then logger -p authpriv.info -t ${OWN_LOGIN_TAG} "login from $SSH_CLIENT" </dev/null >/dev/null 2>&1 & fi`;
