/** Compares a run's figures with the simulator's prediction and with the last run of the same drill. */

import { formatDuration, listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type DrillPage, type DrillReport, LATE_WRITES, verdictWords } from '../../../contract/drills.ts';

type Compared = Pick<NonNullable<DrillReport['previous']>, 'verdict' | 'figures'>;

const time = (ms: number | null) => (ms === null ? 'unknown' : formatDuration(ms));

const rows: Record<string, (run: Compared) => string> = {
  verdict: ({ verdict }) => verdictWords[verdict],
  'write downtime': ({ figures }) => time(figures.writeGapMs),
  'leader changes': ({ figures }) => String(figures.leaderChanges),
  'failed requests': ({ figures }) => `${figures.errors} of ${figures.operations}`,
  'lost writes': ({ figures }) => `${figures.lostWrites ?? 'unknown'} of ${figures.writes}`,
  'late writes': ({ figures: { lateWrites } }) =>
    lateWrites === undefined ? 'not recorded' : String(lateWrites ?? 'unknown'),
  'median latency': ({ figures }) => time(figures.p50Ms),
  'p99 latency': ({ figures }) => time(figures.p99Ms),
};

export function comparisonOf(report: DrillReport): DrillPage['comparison'] {
  const { prediction, previous } = report;
  const columns = new Map<string, Compared>([['this run', report]]);
  if (typeof prediction !== 'string') columns.set('simulated', prediction);
  if (previous !== null) columns.set('last run', previous);
  const cells = { ...rows };
  for (const { name } of report.figures.probes ?? [])
    cells[`probe ${name}, bad for`] = ({ figures }) =>
      time(figures.probes?.find((one) => one.name === name)?.longestBadMs ?? null);
  return {
    head: ['metric', ...columns.keys()],
    rows: Object.entries(cells).map(([name, cellOf]) => [name].concat([...columns.values()].map(cellOf))),
    notes: [
      ...([...columns.values()].some(({ figures }) => figures.lateWrites) ? [LATE_WRITES] : []),
      ...sayWays(report),
      previous === null
        ? 'There is no earlier report of this drill on this cluster.'
        : `The last run was ${previous.operationId} at ${moment(previous.startedAtUnixMs)}, with seed ${previous.seed}${previous.isSameFile ? '' : ' and another version of the file'}.`,
      ...(typeof prediction === 'string' ? [`There is no prediction. ${prediction}`] : prediction.limits),
    ],
  };
}

function sayWays({ clientWays = [] }: DrillReport): string[] {
  const by = (wanted: 'direct' | 'ssh') => clientWays.filter(({ way }) => way === wanted).map(({ node }) => node);
  const [direct, relayed] = [by('direct'), by('ssh')];
  if (relayed.length === 0) return direct.length === 0 ? [] : ['The clients connected directly to the client ports.'];
  const others = direct.length === 0 ? '' : `, and directly to ${listed(direct)}`;
  return [
    `The clients connected through SSH to ${listed(relayed)}${others}. Their latencies include SSH, and their requests did not cross the network that your own clients use.`,
  ];
}

export function moment(unixMs: number): string {
  return `${new Date(unixMs).toISOString().replace('T', ' ').slice(0, 19)} UTC`;
}
