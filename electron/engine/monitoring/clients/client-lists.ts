/** Asks a cluster's nodes for their client lists, and merges the lists. */
import { setTimeout as sleep } from 'node:timers/promises';
import { callCountsIn } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { sumCounts } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import {
  MAX_LISTED_TRAFFIC_ROWS,
  mergeNodesTraffic,
  rankRows,
  type ClientTraffic,
} from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import { formatDuration, roundDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import type {
  PrefixSizesQuery,
  PrefixSizesReport,
  ClientTrafficQuery,
  ClientTrafficReport,
} from '../../../contract/monitoring/clients.ts';
import { MINUTE_MS, type Period } from '../../../contract/basics/period.ts';
import { mergePeriods } from '../../../shared/periods.ts';
import { AgentError } from '../../hosts/agents/agent-error.ts';
import type { AgentPool } from '../../hosts/agents/agents.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { LiveFleetContext } from '../live/context.ts';
import { readClusterFlightRecords } from '../recordings/recordings.ts';
import type { ObservationStore } from '../telemetry/observations.ts';

/** A node that hangs must not hold up the lists of the others. */
const PATIENCE_MS = 2000;
const SCAN_MS = 30_000;
/** Lists are recorded every five seconds. */
const LIST_GAP_MS = 20_000;
/** A node's one-minute window advances in steps of this length. */
const LIST_STEP_MS = 5000;

export interface ClientListsDeps {
  readonly store: Pick<FleetStore, 'cluster' | 'listMembers'>;
  readonly agents: Pick<AgentPool, 'call'>;
  readonly recordingsOf: (period: Parameters<typeof readClusterFlightRecords>[1]) => Promise<NodeRecording[]>;
  readonly observations: Pick<ObservationStore, 'node'>;
  readonly clock: () => number;
}

export function clientListsDependenciesOf(deps: LiveFleetContext): ClientListsDeps {
  return { ...deps, recordingsOf: (period) => readClusterFlightRecords(deps, period) };
}

/** `traffic` null: unknown. */
interface Counted {
  readonly name: string;
  readonly traffic: readonly ClientTraffic[] | null;
  readonly notKnown: readonly string[];
}

/** Throws FailureError `notFound`. */
export async function fetchClientTraffic(
  deps: ClientListsDeps,
  { period, ...about }: ClientTrafficQuery,
): Promise<ClientTrafficReport> {
  const members = askedMembers(deps, about);
  const counted = await (period
    ? fetchRecordedTraffic(deps, members, { ...period, clusterId: about.clusterId })
    : Promise.all(members.map((member) => fetchLastMinuteTraffic(deps, member))));
  const known = counted.flatMap(({ traffic }) => traffic ?? []);
  const {
    atUnixMs,
    spanMs,
    unlisted: _,
    ...lists
  } = mergeNodesTraffic(
    counted.map(({ traffic }) => traffic ?? []),
    MAX_LISTED_TRAFFIC_ROWS,
  );
  const nowUnixMs = deps.clock();
  return {
    ...(known.length > 0
      ? { fromUnixMs: atUnixMs - spanMs, toUnixMs: atUnixMs }
      : (period ?? { fromUnixMs: nowUnixMs, toUnixMs: nowUnixMs })),
    ...lists,
    countedBy: counted.flatMap(({ name, traffic }) => (traffic === null ? [] : name)),
    notKnown: [...counted.flatMap(({ notKnown }) => notKnown), ...(period ? [] : recentStarts(counted, spanMs))],
  };
}

/**
 * Notes the nodes that started within the last minute. A node keeps that minute in memory, so its list may lack a
 * client that crashed it.
 */
function recentStarts(counted: readonly Counted[], reportedMs: number): string[] {
  return counted.flatMap(({ name, traffic }) =>
    (traffic ?? [])
      .filter(({ spanMs }) => spanMs < Math.min(reportedMs, MINUTE_MS) - LIST_STEP_MS)
      .map(
        ({ spanMs }) =>
          `${name} started ${formatDuration(roundDuration(spanMs))} ago. To include earlier requests to it, choose a past period.`,
      ),
  );
}

/** Throws FailureError `notFound`. */
export async function fetchPrefixSizes(deps: ClientListsDeps, question: PrefixSizesQuery): Promise<PrefixSizesReport> {
  const { agents, observations } = deps;
  const fitness = ({ nodeId }: StoredMember) => {
    const sample = observations.node(nodeId)?.sample;
    if (!sample) return 0;
    if (sample.behind !== null || !sample.quorumConnected) return 1;
    return sample.role === 'leader' ? 2 : 3;
  };
  const notKnown: string[] = [];
  for (const member of rankRows(askedMembers(deps, question), fitness)) {
    try {
      const sizes = await agents.call(member.hostId, 'prefixSizes', { nodeId: member.nodeId, timeoutMs: SCAN_MS });
      const doubt = `These sizes come from ${member.name}, which may lack the latest changes.`;
      return { sizes, notKnown: fitness(member) === 1 ? [doubt] : [] };
    } catch (error) {
      notKnown.push(problemOf(member, error));
    }
  }
  return { sizes: null, notKnown };
}

function askedMembers({ store }: ClientListsDeps, { clusterId, nodeId }: PrefixSizesQuery): StoredMember[] {
  const { name } = store.cluster(clusterId);
  const members = store.listMembers(clusterId).filter((member) => member.nodeId === (nodeId ?? member.nodeId));
  if (nodeId === undefined || members.length > 0) return members;
  const message = `${nodeId} is not a member of ${name}.`;
  throw new FailureError({ kind: 'notFound', message, nextStep: 'Choose one of its nodes.' });
}

export async function fetchLastMinuteTraffic(
  { agents, clock }: ClientListsDeps,
  member: StoredMember,
): Promise<Counted> {
  const { name, hostId, nodeId } = member;
  const late = sleep(PATIENCE_MS, null, { ref: false });
  try {
    const traffic = await Promise.race([agents.call(hostId, 'traffic', { nodeId }), late]);
    if (traffic !== null) return { name, traffic: [{ ...traffic, atUnixMs: clock() }], notKnown: [] };
    return { name, traffic: null, notKnown: [`${name} did not respond within ${formatDuration(PATIENCE_MS)}.`] };
  } catch (error) {
    return { name, traffic: null, notKnown: [problemOf(member, error)] };
  }
}

export async function fetchRecordedTraffic(
  deps: ClientListsDeps,
  members: readonly StoredMember[],
  asked: Period & { readonly clusterId: string },
): Promise<Counted[]> {
  const recordings = await deps.recordingsOf({ ...asked, withTraffic: true });
  return recordings
    .filter((recording) => members.some(({ nodeId }) => nodeId === recording.nodeId))
    .map((recording) => countedIn(recording, asked));
}

/** A recording also holds the first lines after its period. */
function countedIn({ name, problem, ...recording }: NodeRecording, { fromUnixMs, toUnixMs }: Period): Counted {
  const isWithin = (one: { atUnixMs: number; spanMs: number }) =>
    one.atUnixMs > fromUnixMs && one.atUnixMs - one.spanMs < toUnixMs;
  const traffic = (recording.traffic ?? []).filter(isWithin);
  const samples = recording.samples.filter(isWithin);
  const lacking = (why: string): Counted => ({ name, traffic: traffic.length > 0 ? traffic : null, notKnown: [why] });
  if (problem !== null) return lacking(`${name}: ${problem}`);
  if (samples.length === 0) return lacking(`${name} has no flight record for this period.`);
  if (samples.some((sample) => callCountsIn(sample) === null))
    return lacking(`${name} did not count requests in this period.`);
  const firstCall = samples.find((sample) => sumCounts(callCountsIn(sample) ?? {}) > 0);
  const listedFrom = recording.traffic?.[0]?.atUnixMs ?? recording.readAtUnixMs;
  if (firstCall !== undefined && listedFrom - firstCall.atUnixMs > LIST_GAP_MS)
    return lacking(`${name} no longer has client statistics for the start of this period.`);
  // For old periods, lists are kept only around problems.
  const listed = mergePeriods(
    traffic.map(({ atUnixMs, spanMs }) => ({ fromUnixMs: atUnixMs - spanMs, toUnixMs: atUnixMs })),
    LIST_GAP_MS,
  );
  const isListed = ({ atUnixMs, spanMs }: { atUnixMs: number; spanMs: number }) =>
    listed.some((one) => one.fromUnixMs < atUnixMs + LIST_GAP_MS && one.toUnixMs > atUnixMs - spanMs - LIST_GAP_MS);
  const isDue = ({ atUnixMs }: { atUnixMs: number }) =>
    atUnixMs < Math.min(toUnixMs, recording.readAtUnixMs) - LIST_GAP_MS;
  if (samples.some((sample) => isDue(sample) && sumCounts(callCountsIn(sample) ?? {}) > 0 && !isListed(sample)))
    return lacking(`${name} has client statistics for only part of this period.`);
  return { name, traffic, notKnown: [] };
}

function problemOf({ name }: StoredMember, error: unknown): string {
  if (error instanceof AgentError && error.kind === 'notRunning') return `${name} is not running.`;
  return `${name}: ${failureOf(error).message.replace(/\.?$/, '.')}`;
}
