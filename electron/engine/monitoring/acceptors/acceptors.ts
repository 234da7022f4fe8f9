/**
 * Asks all members of a cluster what their disks hold for some slots. They are asked in parallel, each with a timeout,
 * so one slow node does not delay the others. A member that does not answer is listed with the reason.
 */
import type { AgentCall, AgentParams, AgentResult } from '../../../../cluster-node/shared/contract/calls/agent.ts';
import type { SlotWindow } from '../../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HistoryBatch, HistoryQuery } from '../../../contract/monitoring/history.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { seriesKey } from '../../../contract/monitoring/series.ts';
import type { AcceptorView, SlotDetail, SlotQuery, SlotRow, SlotRows } from '../../../contract/monitoring/slots.ts';
import type { AgentPool } from '../../hosts/agents/agents.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { ObservationStore } from '../telemetry/observations.ts';
import { type AcceptorAnswer, slotRows } from './pure/slot-rows.ts';

/** Timeout for a node. A healthy one answers within milliseconds. */
const PATIENCE_MS = 3000;
/**
 * After this long without a sample, a node counts as silent and gets a shorter timeout. So a dead host does not delay
 * the others.
 */
const SILENT_AFTER_MS = 3000;
const PATIENCE_WITH_SILENT_MS = 500;
/** Most requested slots are recent, and the last hour is stored second by second. */
const LOOKBACK_MS = [3600 * 1000, 14 * 24 * 3600 * 1000];
const POINTS = 600;
const SAMPLE_MS = 1000;

export interface AcceptorsDeps {
  readonly agents: Pick<AgentPool, 'call'>;
  readonly store: Pick<FleetStore, 'listMembers'>;
  readonly observations: Pick<ObservationStore, 'node'>;
  readonly history: HistorySource;
  readonly clock: () => number;
}

export async function fetchSlotRows(deps: AcceptorsDeps, { clusterId, ...window }: SlotQuery): Promise<SlotRows> {
  const answers = await askAll(deps, clusterId, window);
  const acceptors = answers.map(({ acceptor }) => acceptor);
  // No second request is needed: members that are behind have already returned all that they hold of these slots.
  const fromSlot = window.fromSlot ?? Math.max(1, newestSlot(deps, acceptors) - window.count + 1);
  const rows = slotRows({ fromSlot, upToSlot: fromSlot + window.count - 1 }, answers);
  return { atUnixMs: deps.clock(), acceptors, rows };
}

/** One slot with its value and when it was decided. The value comes from the first member that has all of it. */
export async function fetchSlotDetail(
  deps: AcceptorsDeps,
  { clusterId, slot }: { readonly clusterId: string; readonly slot: number },
): Promise<SlotDetail> {
  const { atUnixMs, acceptors, rows } = await fetchSlotRows(deps, { clusterId, fromSlot: slot, count: 1 });
  const row = rows[0] as SlotRow;
  const nodeIds = acceptors.map(({ nodeId }) => nodeId);
  const [value, decidedBetween] = await Promise.all([
    valueIn(deps, clusterId, row),
    row.judgement.state === 'chosen'
      ? estimateDecisionTime(deps.history, { slot, nodeIds, nowUnixMs: atUnixMs })
      : null,
  ]);
  return { atUnixMs, acceptors, row, ...value, decidedBetween };
}

/** The highest slot that any member is known to have accepted. 1: none is known. */
function newestSlot({ observations }: AcceptorsDeps, acceptors: readonly AcceptorView[]): number {
  const heads = acceptors.map(({ frontiers, nodeId }) => frontiers ?? observations.node(nodeId)?.sample);
  return Math.max(1, ...heads.map((head) => head?.acceptedUpTo ?? 0));
}

/** If the slot is undecided, returns the value with the highest ballot, which later ballots must keep. */
async function valueIn(
  deps: AcceptorsDeps,
  clusterId: string,
  { slot, cells }: SlotRow,
): Promise<Pick<SlotDetail, 'value' | 'valueFrom'>> {
  const members = membersOf(deps, clusterId);
  const holders = cells
    .flatMap((cell, at) => (cell.state === 'value' ? [{ ballot: cell.ballot, member: members[at] }] : []))
    .sort((left, right) => right.ballot - left.ballot);
  for (const { member } of holders) {
    const asked = member && (await ask(deps, member, { call: 'heldValue', params: { nodeId: member.nodeId, slot } }));
    if (member && asked?.answer?.value) return { value: asked.answer.value, valueFrom: member.name };
  }
  return { value: null, valueFrom: null };
}

function membersOf(deps: AcceptorsDeps, clusterId: string): StoredMember[] {
  return deps.store.listMembers(clusterId).sort((left, right) => left.memberSlot - right.memberSlot);
}

function askAll(deps: AcceptorsDeps, clusterId: string, window: SlotWindow): Promise<AcceptorAnswer[]> {
  return Promise.all(
    membersOf(deps, clusterId).map(async (member) => {
      const { nodeId, name, memberSlot } = member;
      const { answer, reason } = await ask(deps, member, { call: 'heldSlots', params: { nodeId, window } });
      const acceptor: AcceptorView = {
        nodeId,
        name,
        memberSlot,
        frontiers: answer?.frontiers ?? null,
        reason,
        heardAtUnixMs: answer === null ? heardAtUnixMs(deps, nodeId) : deps.clock(),
      };
      return { acceptor, held: answer?.slots ?? [] };
    }),
  );
}

function heardAtUnixMs(deps: AcceptorsDeps, nodeId: string): number | null {
  const seen = deps.observations.node(nodeId);
  return seen?.sample ? seen.observedAtUnixMs : null;
}

async function ask<C extends AgentCall>(
  deps: AcceptorsDeps,
  member: StoredMember,
  { call, params }: { readonly call: C; readonly params: AgentParams<C> },
): Promise<{ readonly answer: AgentResult<C> | null; readonly reason: string | null }> {
  const late = Promise.withResolvers<never>();
  const isSilent = deps.clock() - (heardAtUnixMs(deps, member.nodeId) ?? 0) > SILENT_AFTER_MS;
  const patienceMs = isSilent ? PATIENCE_WITH_SILENT_MS : PATIENCE_MS;
  const timer = setTimeout(
    () => late.reject(new Error(`no response within ${formatDuration(patienceMs)}`)),
    patienceMs,
  );
  try {
    return {
      answer: await Promise.race([deps.agents.call(member.hostId, call, params), late.promise]),
      reason: null,
    };
  } catch (error) {
    return { answer: null, reason: error instanceof Error ? error.message : String(error) };
  } finally {
    clearTimeout(timer);
  }
}

interface HistorySource {
  readonly query: (question: HistoryQuery) => Promise<HistoryBatch>;
}

type DecisionTimeRange = NonNullable<SlotDetail['decidedBetween']>;

/** The highest decided slot of all nodes at each point in time. -1: no sample. */
type HowFar = (period: Period) => Promise<readonly { readonly atUnixMs: number; readonly decidedUpTo: number }[]>;

/**
 * Finds out when a slot was decided. The log contains no times, but the history of samples says how far each node was.
 * The slot was decided between the last sample in which no node had it and the first in which one had. The search
 * begins with few points over the whole history and narrows down.
 * For a slot that is already decided. null: there are no samples of these nodes.
 */
export async function estimateDecisionTime(
  history: HistorySource,
  about: { readonly slot: number; readonly nodeIds: readonly string[]; readonly nowUnixMs: number },
): Promise<DecisionTimeRange | null> {
  const { slot, nodeIds, nowUnixMs } = about;
  const keys = nodeIds.map((nodeId) => seriesKey(nodeId, 'decidedUpTo'));
  const howFar: HowFar = async (period) => {
    const question = { keys, ...period, maxPoints: POINTS, mean: false, source: 'own' } as const;
    const { atUnixMs, series } = await history.query(question);
    return atUnixMs.map((each, at) => ({
      atUnixMs: each,
      decidedUpTo: Math.max(...keys.map((key) => series[key]?.[at] ?? -1)),
    }));
  };
  let found: DecisionTimeRange | null = null;
  for (const backMs of LOOKBACK_MS) {
    found = await closeIn(howFar, slot, { fromUnixMs: nowUnixMs - backMs, toUnixMs: nowUnixMs });
    if (found === null || found.afterUnixMs !== null) return found;
  }
  return found;
}

async function closeIn(howFar: HowFar, slot: number, whole: Period): Promise<DecisionTimeRange | null> {
  let found: DecisionTimeRange | null = null;
  for (let period = whole; ;) {
    const rows = await howFar(period);
    const at = rows.findIndex(({ decidedUpTo }) => decidedUpTo >= slot);
    const reached = rows[at];
    const before = rows.findLast(({ decidedUpTo }, index) => (at < 0 || index < at) && decidedUpTo >= 0);
    if (reached === undefined && before === undefined) return found;
    const next = (reached && rows[at + 1]?.atUnixMs) ?? period.toUnixMs;
    // A combined row holds the highest value of its samples, which may date from any time before the next row. If no row
    // has reached the slot, the slot was decided after the last row.
    const byUnixMs = reached === undefined || next - reached.atUnixMs > SAMPLE_MS ? next : reached.atUnixMs;
    found = { afterUnixMs: before?.atUnixMs ?? null, byUnixMs };
    const closer = { fromUnixMs: (before ?? rows[at - 1])?.atUnixMs ?? period.fromUnixMs, toUnixMs: byUnixMs };
    const lengthMs = closer.toUnixMs - closer.fromUnixMs;
    if (lengthMs <= SAMPLE_MS || lengthMs >= period.toUnixMs - period.fromUnixMs) return found;
    period = closer;
  }
}
