/** Checks whether a node in `system` mode can access a data folder. Both its unit and its user restrict access. */
import { SYSTEM_USER } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { ReadOnlyShellScript } from '../../../hosts/port/script.ts';
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';
import { type HostCheckFinding, failedCheck, blockingFinding } from '../plan/check-item.ts';
import { SANDBOX_HIDDEN_FOLDERS } from '../plan/unit.ts';

/** What keeps the node out: its unit hides `path`, or the mode of `path` does not let its user in. */
export interface FolderAccessProblem {
  readonly why: 'hidden' | 'mode';
  readonly path: string;
}

/** Runs as root. null: the node can use the folder. */
export const checkFolderAccess: ReadOnlyShellScript<string, FolderAccessProblem | null> = {
  name: 'closedFolder',
  effect: 'reads',
  shell: folderAccessScript,
  read: parseFolderAccess,
};

/**
 * A read-only script for root. It checks both ends of symlinks: /data may lead into /home, and /home to /var/home. A
 * folder with an ACL counts as accessible.
 */
export function folderAccessScript(folder: string): string {
  return `folder=${shellQuote(folder)}
real=$(readlink -m "$folder")
for top in ${SANDBOX_HIDDEN_FOLDERS.join(' ')} $(readlink -m ${SANDBOX_HIDDEN_FOLDERS.join(' ')}); do
  for path in "$folder" "$real"; do case "$path/" in "$top"/*) printf 'closed\\thidden\\t%s\\n' "$top" ;; esac; done
done
groups=" ${SYSTEM_USER} $(id -nG ${SYSTEM_USER} 2>/dev/null) "
for path in "$folder" "$real"; do
  while [ -n "$path" ]; do
    [ ! -d "$path" ] || ls -ldL "$path" | { read -r mode _ owner group _
      case "$mode $owner" in ?????????[xt]*|??????????+*|???[xs]*" ${SYSTEM_USER}") exit ;; esac
      case "$mode$groups" in ??????[xs]*" $group "*) exit ;; esac
      printf 'closed\\tmode\\t%s\\n' "$path"; }
    path=\${path%/*}
  done
done`;
}

export function parseFolderAccess(stdout: string): FolderAccessProblem | null {
  const [, why, path = ''] = /^closed\t(hidden|mode)\t(.+)$/m.exec(stdout) ?? [];
  return why === 'hidden' || why === 'mode' ? { why, path } : null;
}

export function folderAccessFinding(closed: FolderAccessProblem | null, folder: string): HostCheckFinding | null {
  if (closed === null) return null;
  const { why, path } = closed;
  const [found, nextStep] =
    why === 'hidden'
      ? [`its systemd unit hides ${path} from it`, 'Choose another directory, for example under /srv or /var/lib.']
      : [
          `the user ${SYSTEM_USER} has no permission to access ${path}`,
          `Grant access (\`chmod o+x ${shellQuote(path)}\`), or choose another directory.`,
        ];
  return blockingFinding(
    'noRights',
    failedCheck('data folder', `A node in the system installation mode cannot use ${folder}: ${found}`, nextStep),
  );
}
