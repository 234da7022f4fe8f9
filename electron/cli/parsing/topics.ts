/** Texts of `synod help TOPIC`. */
export const helpTopics: Readonly<Record<string, string>> = {
  'exit-codes': `0   success
1   the command or a check failed
2   usage error; nothing was changed
130 interrupted with Ctrl-C (the code is 143 for SIGTERM and 129 for SIGHUP)

Some commands have additional exit codes, which are listed in their --help. A command
that only shows a preview of a change exits with 2. "cluster plan" and "cluster apply"
exit with 64 on a usage error.`,

  consent: `At a terminal, a command with a risk or a preview asks first. A script needs each risk's
option. Without it, nothing is changed, and the command prints what to run.
  --yes              a preview, or writes stop on purpose
  --confirm NAME     data is deleted; --yes also works
  --accept-outage    writes stop as a side effect
  --refuse-clients   clients lose access; for a CA, --finish
  --accept-loss      writes are lost
  --disable-auth     a restore turns authentication off
  --allow-downgrade  the nodes are downgraded

Exceptions:
  "node stop", "node kill", partitions and restarts of a single voter only warn.
  "cluster apply" also accepts --plan HASH.
  Membership changes require --yes, and cluster files that delete nodes --confirm.
  Shell commands in a drill file require --allow-commands.`,

  environment: `SYNOD_STATE      the state directory, unless --state is specified
SYNOD_LOG        log level of Synod itself: debug, info, warn or error; logs are
                 JSON lines on stderr
SYNOD_BROWSER    the browser for the console's window
NO_COLOR         disables colours
XDG_STATE_HOME, XDG_CACHE_HOME
                 parent directories of the default state directory and the cache
SSH_AUTH_SOCK    the SSH agent for logins`,

  files: `On this computer:
  ~/.local/state/synod    the state directory: hosts, clusters, trusted host keys,
                          history, each cluster's CA key, and
                          your company's intermediate CAs. Back it up.
  ~/.cache/synod          files that can be downloaded again
  ~/.ssh/config, ~/.ssh/known_hosts
                          SSH settings, which Synod reads but never writes

On hosts:
  ~/.synod                programs, nodes and their data
  /opt/synod, /etc/synod, /var/lib/synod
                          programs, nodes and their data, if installed with --place system
"synod cluster destroy" deletes nodes and their files.`,
};
