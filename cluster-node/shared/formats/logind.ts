/** Reads whether systemd-logind ends a login's processes at its logout (logind.conf(5)). Pure. */

/** Arguments of busctl. It prints one line for each property, with its type: `b true`, `as 2 "root" "ops"`. */
export const logindQueryArguments = [
  'get-property',
  'org.freedesktop.login1',
  '/org/freedesktop/login1',
  'org.freedesktop.login1.Manager',
  'KillUserProcesses',
  'KillOnlyUsers',
  'KillExcludeUsers',
] as const;

/** `answer`: what busctl has printed. null: that is no answer to `logindQueryArguments`. */
export function logindKillsAtLogout(answer: string, user: string): boolean | null {
  const [all = '', ...lists] = answer.trim().split('\n');
  const isOn = /^b (true|false)$/.exec(all)?.[1];
  const [only, excluded] = lists.map((line) =>
    [...line.matchAll(/"((?:[^"\\]|\\.)*)"/g)].map(([, name = '']) => name.replaceAll(/\\(.)/g, '$1')),
  );
  if (isOn === undefined || only === undefined || excluded === undefined) return null;
  if ((excluded.length === 0 ? ['root'] : excluded).includes(user)) return false;
  return only.length > 0 ? only.includes(user) : isOn === 'true';
}

/** `cgroups`: the text of /proc/PID/cgroup. logind ends only processes in the scope of a session. */
export function isInLogindSession(cgroups: string): boolean {
  return /\/session-[^/\n]+\.scope$/m.test(cgroups);
}
