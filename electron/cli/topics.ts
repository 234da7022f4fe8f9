/** Texts of `synod help TOPIC`. */
export const topics: Readonly<Record<string, string>> = {
  'exit-codes': `0   done
1   failed, or a check failed
2   wrong use; nothing was changed
130 interrupted with Ctrl-C; 143 by SIGTERM, 129 by SIGHUP

Some commands have more exit codes. Their --help lists all of them:
  cluster plan, cluster apply     2 changes are pending, 3 refused, 64 wrong use
  cluster status --exit-code      3 impaired, 4 stopped, 5 unknown
  cluster add-node, remove-node, replace-node, move-node, adopt,
  cluster restore --into, undo-restore, recover
                                  2 the change was only shown`,

  consent: `Commands that stop writes or delete data ask for confirmation. So do add-node,
host change and host check --fix, after they have shown what they would do.

At a terminal, answer yes or no. If nodes and their data are deleted, type the
name of what is deleted.

In a script, use --yes to confirm. Without it, nothing is changed and the exit
code is 2. Exception: node stop, failover and partitions also run without --yes,
with a warning on stderr, because older scripts rely on it.

--confirm NAME works like --yes, but only if the name is correct.

Commands in a drill's file need --allow-commands; --yes does not allow them.`,

  environment: `SYNOD_STATE      the state folder, if there is no --state option
SYNOD_LOG        log level of the engine: debug, info, warn or error; logs are
                 JSON lines on stderr
SYNOD_BROWSER    the browser for the console's window
NO_COLOR         disables colours
XDG_STATE_HOME, XDG_CACHE_HOME
                 parent folders of the default state folder and the cache
SSH_AUTH_SOCK    the SSH agent for logins`,

  files: `On this computer:
  ~/.local/state/synod    the state folder: hosts, clusters, trusted host keys,
                          history, each cluster's certificate authority, and
                          the company's intermediates. Back it up.
  ~/.cache/synod          files that can be downloaded again
  ~/.ssh/config, ~/.ssh/known_hosts
                          read, never written

On hosts:
  ~/.synod                programs, nodes and their data
  /opt/synod, /etc/synod, /var/lib/synod
                          the same with --place system
"synod cluster destroy" deletes nodes and their files.`,
};
