/** Advice on the errors, exits and alarms that say more than their cause does. It replaces the advice on that cause. */
import type { AlarmKind } from '../../contract/common/alarms.ts';
import { nodeErrorKindOf } from '../../contract/common/error-kinds.ts';
import { SYSTEM_USER } from '../../contract/host/host-layout.ts';
import type { AdviceStep, AdviceTargets, CauseDetails } from './description.ts';

/** undefined: the cause's own advice applies. */
export function adviceOnError({ nodes, hosts, error }: AdviceTargets & CauseDetails): AdviceStep | undefined {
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
      return resumes(`Restore the address of ${hosts}, or enter the new address for the host and apply the plan`);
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
  return error.alarm && onAlarm[error.alarm]?.(nodes);
}

const saveAndReplace = (node: string): AdviceStep => [
  `Back up the data on ${node}, which may be the only copy of acknowledged writes. Then replace the node.`,
  [],
  'replicas-differ',
];

/** Each function receives the name of the member that the alarm is about. */
const onAlarm: Readonly<Partial<Record<AlarmKind, (node: string) => AdviceStep>>> = {
  peerDisk: (node) => [`${node} has lost its data: replace it.`, ['replaceNode']],
  peerRelease: (node) => [`Apply the plan to upgrade ${node}.`, ['applyPlan']],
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
