/** What the disks of hosts that went down still held, as a guarantee and as a table. */
import { pluralize, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DiskCheckAfterBoot, DrillMetrics, RenderedDrillReport } from '../../../contract/drills/drills.ts';
import type { ExpectationRule } from '../file/expectations.ts';

export const diskDurabilityGuarantee: ExpectationRule = {
  name: 'lost on disk',
  wanted: '0',
  isGuarantee: true,
  judge: ({ disks = [] }) => {
    const losses = disks
      .filter(({ holds }) => holds === false)
      .map((disk) => `${lossOf(disk)} of ${disk.node} on ${disk.host}, drive ${drivesOf(disk)}`);
    if (losses.length > 0) return { seen: losses.join('; '), holds: false };
    return disks.every(({ holds }) => holds) ? { seen: '0', holds: true } : { seen: 'unknown', holds: null };
  },
};

export function diskDurabilityTable({ disks = [] }: Pick<DrillMetrics, 'disks'>): RenderedDrillReport['disks'] {
  if (disks.length === 0) return undefined;
  const upTo = (record: number | null) => (record === null ? 'unknown' : `up to record ${record}`);
  return {
    head: ['node', 'acknowledged', 'found on disk', 'lost', 'drive'],
    rows: disks.map((disk) => [
      `${disk.node} on ${disk.host}`,
      upTo(disk.acknowledgedUpTo),
      upTo(disk.foundUpTo),
      lossOf(disk),
      drivesOf(disk),
    ]),
    notes: [...new Set(disks.flatMap(noteOf))],
  };
}

function noteOf({ node, host, holds }: DiskCheckAfterBoot): string[] {
  if (holds) return [];
  if (holds === false)
    return [
      `${host} lost writes that it had reported as synced. Turn off the write cache of its drive or controller, or change the drive. Then replace ${node}.`,
    ];
  return [
    `${host} or the data of ${node} could not be read. If the host boots slowly, end the drill with "until: healthy".`,
  ];
}

function lossOf({ acknowledgedUpTo, foundUpTo, damages, holds }: DiskCheckAfterBoot): string {
  if (holds === null || acknowledgedUpTo === null || foundUpTo === null) return 'unknown';
  const losses = [
    ...(foundUpTo < acknowledgedUpTo ? [`at least ${pluralize(acknowledgedUpTo - foundUpTo, 'record')}`] : []),
    ...(damages ? [`${pluralize(damages, 'place')} inside the log`] : []),
  ];
  return formatList(losses) || 'nothing';
}

function drivesOf({ drives }: DiskCheckAfterBoot): string {
  const named = drives.map(
    ({ device, model, serial }) => `${device} (model ${model ?? 'unknown'}, serial number ${serial ?? 'unknown'})`,
  );
  return named.join(' or ') || 'unknown';
}
