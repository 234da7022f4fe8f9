/** Reads whether processes of a login outlive its logout and a reboot, and whether the login can change that. */
import { isInSession, killsAtLogout, logindQuestion } from '../../../../cluster-node/shared/formats/logind.ts';
import type { HostFacts } from '../../../contract/host-facts.ts';
import { linesAfter } from './script-output.ts';

export interface LoginLife {
  /**
   * `on`: the login's own systemd starts with the host, and runs while nobody is logged in. `allowed`, `bySudo`: the
   * login can turn that on. `off`: it cannot, or there is no such systemd.
   */
  readonly lingering: 'on' | 'allowed' | 'bySudo' | 'off';
  /** logind ends what a session has started. Not asked if lingering is on. */
  readonly isKilledAtLogout: boolean;
}

/** Shell lines that need `$user` and `say`. They start no process on a host without systemd. */
export const lingeringLines = `if [ -d /run/systemd/system ]; then
  manager=no
  for socket in /run/user/*/systemd/private; do [ ! -S "$socket" ] || [ ! -O "$socket" ] || manager=yes; done
  if [ $manager = yes ] && [ -e "/var/lib/systemd/linger/$user" ]; then say linger on
  else
    while IFS= read -r line; do say cgroup "$line"; done < /proc/$$/cgroup
    timeout 5 busctl ${logindQuestion.join(' ')} </dev/null 2>/dev/null | sed 's/^/logind=/'
    # That systemd reads units only in the home folder of the account.
    if [ $manager = yes ] && [ "$(getent passwd "$user" | cut -d: -f6)" -ef "$HOME" ]; then
      if timeout 5 pkcheck --action-id org.freedesktop.login1.set-self-linger --process $$ </dev/null >/dev/null 2>&1
      then say linger allowed; else say linger needsRoot; fi
    fi
  fi
fi`;

export function parseLoginLife(stdout: string, { user, privilege }: Pick<HostFacts, 'user' | 'privilege'>): LoginLife {
  const said = (key: string) => linesAfter(stdout, `${key}=`).join('\n');
  const linger = said('linger');
  if (linger === 'on') return { lingering: 'on', isKilledAtLogout: false };
  const kills = killsAtLogout(said('logind'), user);
  const isKilledAtLogout = kills === true && isInSession(said('cgroup'));
  // logind escapes other characters in the name of its file, so the result could not be checked.
  if (linger === '' || kills === null || !/^[\w.@ -]+$/.test(user)) return { lingering: 'off', isKilledAtLogout };
  if (linger === 'allowed' || privilege === 'root') return { lingering: 'allowed', isKilledAtLogout };
  return { lingering: privilege === 'sudo' ? 'bySudo' : 'off', isKilledAtLogout };
}
