/** Advice on the errors, exits and alarms that say more than their cause does. It replaces the advice on that cause. */
import type { AlarmKind } from '../../contract/common/alarms.ts';
import { nodeErrorKindOf } from '../../contract/common/error-kinds.ts';
import { SYSTEM_USER } from '../../contract/host/host-layout.ts';
import type { AdviceStep, AdviceTargets, CauseDescription, CauseDetails } from './description.ts';

/** undefined: the cause's own advice applies. */
export function adviceOnError(known: AdviceTargets & CauseDetails): AdviceStep | undefined {
  const { nodes, hosts, error } = known;
  if (error === undefined) return undefined;
  const { code, path, address } = error.systemError ?? {};
  const resumes = (mend: string): AdviceStep => [`${mend}; ${nodes} resumes automatically.`, ['showHost', 'showLog']];
  switch (nodeErrorKindOf(error)) {
    case 'accessDenied':
      return resumes(
        `On ${hosts}, make sure that the user who runs ${nodes} (${SYSTEM_USER}, for a system service) owns and can read and write ${dataAround(path)} (chown -R, chmod -R u+rwX${code === 'EPERM' ? ', chattr -R -i' : ''}), and can enter every parent directory (check with namei -l)`,
      );
    case 'readOnly': {
      const remount = `On ${hosts}, remount the file system of ${path ?? 'the data'} read-write, but check it first if dmesg shows errors`;
      return [resumes(remount)[0], [], 'disk-or-host-dead'];
    }
    case 'fileTooLarge':
      return [
        `On ${hosts}, remove the file size limit for ${nodes} (LimitFSIZE, ulimit -f). Then start the node.`,
        ['showHost', 'startNode'],
      ];
    case 'nameUnresolved':
      return resumes(`Make the name ${address} resolve on ${hosts}, in DNS or in /etc/hosts`);
    case 'portTaken':
      return resumes(`On ${hosts}, stop the process that listens on ${address} (ss -ltnp shows it)`);
    case 'addressMissing':
      return undefined;
    case null:
      break;
  }
  if (error.exitReason === 'superseded')
    return [`Apply the plan, which gives ${nodes} the current data and sets its old data aside.`, ['applyPlan']];
  if (error.exitReason === 'portUnavailable')
    return [
      `Free the port on ${hosts} that is named in the log of ${nodes}; the node recovers automatically.`,
      ['showLog'],
    ];
  if (error.exitReason === 'notStarted')
    return [
      `See the log of ${nodes} for why it could not be started, and fix that on ${hosts}. Under systemd, systemctl cat shows the unit with its drop-ins.${known.isDown ? ' Then start the node.' : ''}`,
      known.isDown ? ['showLog', 'startNode'] : ['showLog'],
    ];
  if (error.exitReason === 'timeout') {
    const check = `Check whether ${hosts} is short of memory or CPU, or its data disk hangs.`;
    return known.isDown ? [`${check} Then start ${nodes}.`, ['showHost', 'startNode']] : [check, ['showHost']];
  }
  if (error.exitReason === 'invariantViolated') return afterViolation(known);
  return error.alarm && onAlarm[error.alarm]?.(known);
}

function afterViolation({ nodes, hosts, isDown, isMajorityLost }: AdviceTargets & CauseDetails): AdviceStep {
  const save = `Save the log of ${nodes} for a bug report${isDown ? ', then start the node' : ''}.`;
  const text = `${save} If it stops again, test the memory of ${hosts} and ${isMajorityLost ? 'recover the cluster' : 'replace the node'}.`;
  if (!isDown) return [text, ['showLog']];
  if (isMajorityLost) return [text, ['showLog', 'startNode'], 'majority-lost'];
  return [text, isMajorityLost === undefined ? ['showLog', 'startNode'] : ['showLog', 'startNode', 'replaceNode']];
}

const saveAndReplace = ({ nodes }: AdviceTargets): AdviceStep => [
  `Back up the data on ${nodes}, which may be the only copy of acknowledged writes. Then replace the node.`,
  [],
  'replicas-differ',
];

/** `nodes` is the member that the alarm is about. */
const onAlarm: Readonly<Partial<Record<AlarmKind, CauseDescription['advice']>>> = {
  peerDisk: ({ nodes }) => [`${nodes} has lost its data: replace it.`, ['replaceNode']],
  peerLog: ({ nodes, hosts, isNeeded }) => [
    `The disk of ${nodes} on ${hosts} has lost writes that it had confirmed, or holds an older copy of its data: check the drive's write cache, and replace ${isNeeded ? 'this node last' : 'the node'}.`,
    isNeeded ? [] : ['replaceNode'],
    'replicas-differ',
  ],
  peerRelease: ({ nodes }) => [`Apply the plan to upgrade ${nodes}.`, ['applyPlan']],
  logDiffers: saveAndReplace,
  peerLogDiffers: saveAndReplace,
  logsSplit: () => [
    'Start the nodes that are down, so that a majority can agree on one version of the data. If no majority agrees, back up each version and restore the version that you want to keep.',
    [],
    'replicas-differ',
  ],
};

/** Describes the node's whole data directory, because the error names only the first file that the node could not use. */
function dataAround(path: string | undefined): string {
  if (path === undefined) return 'the whole data directory';
  const [directory] = /^.*\/n-[a-z0-9]{8}\/data(?=\/|$)/.exec(path) ?? [];
  return directory ? `all of ${directory}` : `${path} and the rest of its data`;
}
