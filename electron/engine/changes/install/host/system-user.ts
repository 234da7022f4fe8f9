/** Shell lines that create and delete the nodes' user, and its group of the same name. */
import { shellQuote } from '../../../hosts/ssh/basics/shell-command.ts';

/** Comment of a system user that Synod has created together with its group. */
export const SYSTEM_USER_COMMENT = 'Synod nodes';
/** Comment of a system user that was given a group that the host had already. */
const IN_EXISTING_GROUP = 'Synod nodes in an existing group';

/** Reuses an existing group, which `obstacles.ts` has checked to have no other members. */
export function addUserScript(name: string, home: string): string {
  const who = shellQuote(name);
  const useradd = `useradd --system --no-create-home --home-dir ${shellQuote(home)} --shell "$(command -v nologin || echo /usr/sbin/nologin)"`;
  return `if id -u ${who} >/dev/null 2>&1; then :
elif getent group ${who} >/dev/null; then ${useradd} --gid ${who} --comment ${shellQuote(IN_EXISTING_GROUP)} ${who}
else ${useradd} --user-group --comment ${shellQuote(SYSTEM_USER_COMMENT)} ${who}
fi`;
}

/**
 * Deletes the group only if Synod has created it and nobody else uses it. `userdel` decides by `USERGROUPS_ENAB` instead,
 * so it may leave Synod's group, or delete the host's.
 */
export function deleteUserScript(name: string): string {
  const who = shellQuote(name);
  return `if id -u ${who} >/dev/null 2>&1; then
  comment=$(getent passwd ${who} | cut -d: -f5) gid=$(getent group ${who} | cut -d: -f3)
  userdel ${who}
  if ! getent group ${who} >/dev/null; then
    [ "$comment" != ${shellQuote(IN_EXISTING_GROUP)} ] || [ -z "$gid" ] || groupadd --gid "$gid" ${who}
  elif [ "$comment" = ${shellQuote(SYSTEM_USER_COMMENT)} ] && [ -z "$(${groupMembersScript(name)})" ]; then groupdel ${who}
  fi
fi`;
}

/** Prints the users of the group, one a line: its members, and the local users whose primary group it is. */
export function groupMembersScript(name: string): string {
  return `getent group ${shellQuote(name)} | while IFS=: read -r _ _ gid members; do
  echo "$members" | tr , '\\n'; awk -F: -v gid="$gid" '$4 == gid {print $1}' /etc/passwd
done | grep .`;
}
