/** Checks SELinux, fapolicyd, hardened units and /tmp. A host on which they prevent nothing has no such items. */
import { hostPaths } from '../../../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { HostCheckResult } from '../../../../../contract/changes/checks.ts';
import { failedCheck, passedCheck, unknownCheck, warningCheck } from '../../../install/plan/check-item.ts';
import type { HostConfinement } from '../probes/confinement.ts';

const [PROGRAMS = ''] = hostPaths('system').roots;
const FAPOLICYD_RULE = `allow perm=any all : dir=${PROGRAMS}/`;
/** This file sorts before the deny rules, whose numbers begin at 30. */
const RULES_FILE = '/etc/fapolicyd/rules.d/25-synod.rules';
const RELOAD = 'systemctl restart fapolicyd.service';
const SYSTEM_ONLY = 'Use the system installation mode, because programs in home directories are not allowed to run.';

export function confinementChecks(found: HostConfinement): HostCheckResult[] {
  return [
    ...(found.selinux ? [selinuxItem(found), ...labelItems(found), ...loginItems(found)] : []),
    ...(found.fapolicyd ? [fapolicydItem(found.fapolicyd)] : []),
    ...(found.confinedUnit ? [confinedUnitItem(found.confinedUnit)] : []),
    ...(found.tmp ? [readOnlyTmpItem()] : []),
  ];
}

function confinedUnitItem(unit: string): HostCheckResult {
  return failedCheck(
    'executable memory',
    `${unit} sets MemoryDenyWriteExecute, and Node.js crashes in all processes that it starts`,
    `As root, run \`systemctl edit ${unit}\`, and add MemoryDenyWriteExecute=no under [Service]. Then reboot the host.`,
  );
}

function readOnlyTmpItem(): HostCheckResult {
  const found = '/tmp is read-only, so systemd may be unable to start a node in the system installation mode';
  return warningCheck('temporary directory', found, 'Mount /tmp read-write, or use the home installation mode.');
}

function selinuxItem({ selinuxBoolean: name }: HostConfinement): HostCheckResult {
  if (name === undefined) return passedCheck('SELinux', 'enforcing, and allows executable memory');
  const [now, wanted] = name === 'allow_execmem' ? ['off', 'on'] : ['on', 'off'];
  const title = 'Allow executable memory for all programs that SELinux does not confine';
  return failedCheck('SELinux', `${name} is ${now}, and a node needs executable memory`, `${title}.`, {
    fixId: 'execmem',
    title,
    commands: [`setsebool -P ${name} ${wanted}`],
    undo: [`setsebool -P ${name} ${now}`],
  });
}

function labelItems({ selinuxLabel }: HostConfinement): HostCheckResult[] {
  if (!selinuxLabel) return [];
  const found = `programs in ${PROGRAMS} get the type ${selinuxLabel}, which systemd may refuse to start`;
  return [warningCheck('SELinux labels', found, `As root, run \`restorecon /opt; restorecon -iR ${PROGRAMS}\`.`)];
}

function loginItems({ selinuxLogin }: HostConfinement): HostCheckResult[] {
  if (!selinuxLogin || selinuxLogin === 'unconfined_t') return [];
  const found = `confined as ${selinuxLogin}, so it may be unable to run a node or the agent`;
  return [warningCheck('SELinux login', found, 'Use a login that `semanage login -l` maps to unconfined_u.')];
}

function fapolicydItem(state: NonNullable<HostConfinement['fapolicyd']>): HostCheckResult {
  const check = 'fapolicyd';
  const refuses =
    'it has no rule for Synod, and its usual rules refuse programs that were not installed from a package';
  switch (state) {
    case 'permissive':
      return passedCheck(check, 'permissive');
    case 'allows':
      return passedCheck(check, `it allows ${PROGRAMS}, so use the system installation mode`);
    case 'unreadable':
      return unknownCheck(
        check,
        'it is running and may block a node; reading its rules requires root',
        `Check again as a user with sudo. ${SYSTEM_ONLY}`,
      );
    case 'oneFile':
      return failedCheck(
        check,
        refuses,
        `Make \`${FAPOLICYD_RULE}\` the first rule in /etc/fapolicyd/fapolicyd.rules, and restart fapolicyd. ${SYSTEM_ONLY}`,
      );
    case 'refuses': {
      const title = `Allow the programs in ${PROGRAMS}, which only root can write`;
      return failedCheck(check, refuses, `${title}. ${SYSTEM_ONLY}`, {
        fixId: 'fapolicyd',
        title,
        commands: [`echo '${FAPOLICYD_RULE}' > ${RULES_FILE}`, RELOAD],
        undo: [`rm -f ${RULES_FILE}`, RELOAD],
      });
    }
  }
}
