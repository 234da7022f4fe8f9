/** Reads what may keep a node from running although its files are right: SELinux, fapolicyd, a hardened unit and a read-only /tmp. */
import * as z from 'zod';
import { hostPaths } from '../../../../../../cluster-node/shared/contract/host/host-layout.ts';

const [PROGRAMS = ''] = hostPaths('system').roots;
/** For `hostProbeScript`, which defines `say`, `root` and `active`. */
export const confinementScript = `
if [ "$(cat /sys/fs/selinux/enforce 2>/dev/null)" = 1 ]; then
  say selinux enforcing
  say selinuxLogin "$(id -Z 2>/dev/null | cut -d: -f3)"
  ! grep -qs '^0' /sys/fs/selinux/booleans/allow_execmem || say selinuxBoolean allow_execmem
  ! grep -qs '^1' /sys/fs/selinux/booleans/deny_execmem || say selinuxBoolean deny_execmem
  say selinuxLabel "$(stat -Lc %C /opt ${PROGRAMS} ${PROGRAMS}/runtime/*/node 2>/dev/null | cut -d: -f3 | grep -vxm1 -e usr_t -e bin_t)"
fi
if [ -n "$(active fapolicyd)" ]; then
  if ! root true; then say fapolicyd unreadable
  elif root grep -Eq '^permissive *= *1' /etc/fapolicyd/fapolicyd.conf; then say fapolicyd permissive
  elif root grep -sqrE '^(allow.*=)?${PROGRAMS}/' /etc/fapolicyd/compiled.rules /etc/fapolicyd/fapolicyd.rules \\
    /etc/fapolicyd/fapolicyd.trust /etc/fapolicyd/trust.d; then say fapolicyd allows
  elif root test -e /etc/fapolicyd/fapolicyd.rules; then say fapolicyd oneFile
  else say fapolicyd refuses; fi
fi
[ ! -d /run/systemd/system ] || for unit in ssh sshd ssh@any sshd@any user@$(id -u); do
  [ "$(systemctl show -p MemoryDenyWriteExecute --value $unit.service 2>/dev/null)" != yes ] || { say confinedUnit \${unit%any}.service; break; }
done
[ -w /tmp ] || [ ! -d /run/systemd/system ] || ! root true || root test -w /tmp || say tmp readOnly`;

/** A field is missing if there is nothing to say. */
export const hostConfinementSchema = z.object({
  selinux: z.literal('enforcing').optional(),
  /** The type of the login's processes. */
  selinuxLogin: z.string().optional(),
  /** The SELinux boolean that currently forbids executable memory: `allow_execmem` on Debian, `deny_execmem` on Red Hat. */
  selinuxBoolean: z.enum(['allow_execmem', 'deny_execmem']).optional(),
  /** An SELinux type in the programs' path that is not meant for executables. */
  selinuxLabel: z.string().optional(),
  /** `oneFile`: fapolicyd denies the programs and has no rules.d, as before RHEL 8.6. */
  fapolicyd: z.enum(['unreadable', 'permissive', 'allows', 'oneFile', 'refuses']).optional(),
  /** The unit of the SSH server or of the login's systemd, if it sets `MemoryDenyWriteExecute`. */
  confinedUnit: z.string().optional(),
  /** systemd builds the unit's PrivateDevices in /tmp. Missing also if the system installation mode cannot be used. */
  tmp: z.literal('readOnly').optional(),
});
export type HostConfinement = z.infer<typeof hostConfinementSchema>;
