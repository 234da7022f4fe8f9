/** Builds the evidence of a small cluster, and judges it. */
import { type LinkProblem } from '../contract/cluster/link-problems.ts';
import type { ClientServiceReport } from '../contract/clients/serving.ts';
import type { AbsenceReason, HealthEvidence, NodeEvidence, NodeHealthReport } from './evidence.ts';
import { healthHeadlineOf } from './headline.ts';
import { judgeHealth } from './judge.ts';

export const NOW = 1_700_000_000_000;
const quiet: ClientServiceReport = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: false, stalledMs: 0 };

export type Node =
  | AbsenceReason
  | (Partial<NodeHealthReport> &
      Partial<
        Pick<
          NodeEvidence,
          | 'isDiskHanging'
          | 'slowSyncMs'
          | 'syncWaitMs'
          | 'hasStoodStill'
          | 'isHostBusy'
          | 'shortage'
          | 'pauseMs'
          | 'isUnsupervised'
        >
      >);

/** The first node leads, and each hears those that report. */
export function verdictOn(given: readonly Node[], also: Partial<HealthEvidence> = {}) {
  const voters = given.map((_, at) => at + 1);
  const nodes = given.map((node, at): NodeEvidence => {
    const memberSlot = at + 1;
    const names = {
      memberSlot,
      nodeId: `n-${memberSlot}`,
      name: `node-${memberSlot}`,
      hostId: `h-${memberSlot}`,
      isDiskHanging: false,
    };
    if (typeof node === 'string') return { ...names, report: null, absence: node };
    const hears = voters.filter((slot) => slot !== memberSlot && typeof given[slot - 1] !== 'string');
    const report = {
      believedLeader: 1,
      leaderBallot: 1,
      reachesQuorum: true,
      hears,
      doubts: [],
      votes: true,
      alarms: [],
      serving: quiet,
    };
    return { ...names, ...node, report: { ...report, ...node }, absence: null };
  });
  return judgeHealth({ cluster: { clusterId: 'c-1', name: 'orders' }, atUnixMs: NOW, voters, nodes, ...also });
}

export const alone = { believedLeader: 0, reachesQuorum: false, hears: [] };
export const electing = { believedLeader: 0 };
export const serving = (changes: Partial<ClientServiceReport>) => ({ serving: { ...quiet, ...changes } });
export const probing = (paths: Record<number, 'ok' | 'dropped'>) =>
  serving({ probes: Object.entries(paths).map(([to, state]) => ({ memberSlot: Number(to), state })) });
export const refusing = (flaw: LinkProblem, ...slots: number[]) => ({
  ...alone,
  refusals: slots.map((memberSlot) => ({ memberSlot, flaw })),
});
export const slowTo = (...slots: number[]) => ({
  slowLinks: slots.map((memberSlot) => ({ memberSlot, roundTripMs: 600 })),
});
export const third = (node: Node) => [{}, {}, node];

export const conditionsOf = (...given: Parameters<typeof verdictOn>) =>
  verdictOn(...given).findings.map(({ condition }) => condition);
export const say = (...given: Parameters<typeof verdictOn>) =>
  `${verdictOn(...given).level} ${healthHeadlineOf(verdictOn(...given), 'Fine')}`;
