/** Texts of `synod help TOPIC`. */
export const topics: Readonly<Record<string, string>> = {
  'exit-codes': `0   done
1   failed, or a check failed
2   wrong use; nothing was changed
130 interrupted with Ctrl-C; 143 by SIGTERM, 129 by SIGHUP

Some commands have more, which their --help lists. A change that was only shown
ends with 2. For cluster plan and cluster apply, wrong use is 64.`,

  consent: `Commands that stop writes, delete data or show a preview ask first. At a terminal,
answer yes or no, or type the name of what is deleted.

A script passes --yes, or --confirm NAME where it is offered. Otherwise nothing is
changed, and the exit code is 2. Exceptions:
  node stop and kill, restarts, failover and partitions run anyway, with a warning.
  Changes of members need --yes, also beside --confirm.
  A cluster file that deletes nodes needs --confirm with their names.
  Commands in a drill's file need --allow-commands.`,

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
                          history, each cluster's CA key, and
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
