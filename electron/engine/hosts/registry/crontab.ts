/** Reads the login's crontab on a host. */

/**
 * Defines the shell function `cron_table`, which prints the crontab. It fails unless the login may use cron, so that a
 * table which cannot be read is never replaced. Needs `LC_ALL=C`, because a missing table also has exit code 1.
 */
export const CRON_TABLE_SHELL_FUNCTION = `cron_table() {
  crontab -l 2>/dev/null && return
  said=$(crontab -l 2>&1) || :
  case "$said" in *'no crontab'*) ;; *) echo "$said" >&2; return 1 ;; esac
}`;
