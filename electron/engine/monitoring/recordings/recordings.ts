/** Reads the nodes' flight records through their hosts' agents, and puts them on the engine's clock. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type RecordedEvent,
  type FlightRecordPage,
  type FlightRecordRequest,
  type NodeRunEnd,
  unpackSample,
} from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import { HOUR_MS } from '../../../contract/basics/period.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { migrateFlightRecord } from '../../migrations/flight-record.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { failureAsAdvice, remediesOf, adviceText } from '../../state/failures/pure/advice.ts';
import type { StoredMember } from '../../state/store/records.ts';

const RECHECK_MS = 50;
/** More than any period needs. */
const MAX_PAGES = 400;
/** The hosts combine the samples of a longer period, except around problems. */
const MAX_UNCOMBINED_MS = 1.25 * HOUR_MS;
/** For a longer period, about this many uncombined samples are read from all nodes together. Any further samples are combined. */
const MAX_DETAILED_SAMPLES = 18_000;
/** The recorder syncs its files this often. */
const UNSYNCED_MS = 10_000;
/** The shortest time in which a host can reboot. */
const MIN_RESTART_MS = 1000;

export interface ClusterFlightRecordsRequest extends FlightRecordRequest {
  readonly clusterId: string;
  /** For a series of reads: why a record could not be read, by node id. These nodes are not asked again. */
  readonly problems?: Map<string, string> | undefined;
}

/** One recording for each member. A recording that cannot be read has a `problem`, and holds what came before that. */
export async function readClusterFlightRecords(
  deps: HostContext,
  request: ClusterFlightRecordsRequest,
): Promise<NodeRecording[]> {
  const members = deps.store.listMembers(request.clusterId);
  const lengthMs = request.toUnixMs - request.fromUnixMs;
  const stepMs = lengthMs <= 5 * HOUR_MS ? 10_000 : lengthMs <= 50 * HOUR_MS ? 60_000 : HOUR_MS;
  const asked = request.stepMs || lengthMs <= MAX_UNCOMBINED_MS ? request : { ...request, stepMs, withDetail: true };
  const nodes = await Promise.all(members.map((member) => readNodeFlightRecord(deps, member, asked)));
  for (const { nodeId, problem } of nodes) if (problem !== null) request.problems?.set(nodeId, problem);
  return withCorrectedEndTimes(nodes.map(migrateFlightRecord), request.fromUnixMs);
}

/** As the node has stored it: without migrations, and without what its peers know. */
export async function readNodeFlightRecord(
  deps: HostContext,
  { nodeId, name, memberSlot, hostId }: StoredMember,
  { clusterId, problems, ...request }: ClusterFlightRecordsRequest,
): Promise<NodeRecording> {
  const { store, agents, clock } = deps;
  const hostName = store.getHost(hostId)?.name ?? hostId;
  const node: NodeRecording = {
    nodeId,
    name,
    memberSlot,
    hostId,
    hostName,
    samples: [],
    events: [],
    ...(request.withTraffic && { traffic: [] }),
    readAtUnixMs: clock(),
    lastRun: null,
    problem: problems?.get(nodeId) ?? null,
  };
  if (node.problem !== null) return node;
  let detailLeft = MAX_DETAILED_SAMPLES / store.listMembers(clusterId).length;
  try {
    const offsetMs = await clockOffsetMs(deps, hostId);
    const shifted = <T extends { atUnixMs: number }>(one: T) => ({ ...one, atUnixMs: one.atUnixMs - offsetMs });
    let fromUnixMs: number | null = request.fromUnixMs + offsetMs;
    for (let pages = 0; fromUnixMs !== null; pages++) {
      if (pages === MAX_PAGES) throw new Error(`The flight record on ${hostName} has too much data for this period.`);
      const page: FlightRecordPage = await agents.call(hostId, 'recording', {
        ...request,
        nodeId,
        fromUnixMs,
        toUnixMs: request.toUnixMs + offsetMs,
        withFindings: request.withFindings && pages === 0,
        withDetail: request.withDetail && detailLeft > 0,
      });
      detailLeft -= page.samples.filter(([, [spanMs]]) => spanMs < (request.stepMs ?? 0) / 2).length;
      node.samples.push(...page.samples.map(([atUnixMs, packed]) => unpackSample(atUnixMs - offsetMs, packed)));
      node.events.push(...page.events.map(shifted));
      node.traffic?.push(...(page.traffic ?? []).map(shifted));
      node.lastRun = page.lastRun;
      fromUnixMs = page.nextUnixMs;
    }
    return { ...node, readAtUnixMs: clock() };
  } catch (error) {
    const problem = failureAsAdvice(failureOf(error, { host: hostName }));
    return { ...node, readAtUnixMs: clock(), problem: adviceText(problem), ...remediesOf([problem]) };
  }
}

/** Host clock minus engine clock. A new session has no estimate yet. */
export async function clockOffsetMs({ agents, clock }: HostContext, hostId: string): Promise<number> {
  await untilTried(agents, hostId);
  const known = agents.clockOffsetMs(hostId);
  if (known !== null && agents.clockDoubtMs(hostId) !== null) return Math.round(known);
  const askedAt = clock();
  const { unixMs } = await agents.call(hostId, 'clock', {});
  return Math.round(unixMs - (askedAt + clock()) / 2);
}

/** An engine that has just started is still logging in. That attempt ends by itself if the host is dead. */
async function untilTried(agents: HostContext['agents'], hostId: string): Promise<void> {
  while (agents.stateOf(hostId)?.kind === 'connecting') await sleep(RECHECK_MS);
}

/** What a peer measured of the node in one sample. */
interface Report {
  readonly atUnixMs: number;
  /** When the peer last heard from the node. null: not in this sample. */
  readonly heardUnixMs: number | null;
}

/**
 * Moves the end of each run to when a peer last heard the node. A run may outlast its record, because a power cut loses
 * the last seconds and a failed disk accepts no writes, and that unrecorded time must not count as an outage.
 * `sinceUnixMs`: where the recordings begin. Each `agoMs` of the result counts from the end of its run.
 */
export function withCorrectedEndTimes(nodes: readonly NodeRecording[], sinceUnixMs: number): NodeRecording[] {
  return nodes.map((node) => {
    const reports = reportsOf(nodes, node.memberSlot);
    // A frozen process keeps its port open.
    const unread = nodes
      .flatMap(({ events }) => events)
      .filter(({ flaw, memberSlot }) => flaw === 'unread' && memberSlot === node.memberSlot);
    let next = 0;
    const corrected = (end: NodeRunEnd, atUnixMs: number, before: RecordedEvent | undefined): NodeRunEnd => {
      const first = next;
      while ((reports[next]?.atUnixMs ?? atUnixMs) < atUnixMs) next += 1;
      if (before?.kind === 'runEnded') return end;
      const lastLineUnixMs = atUnixMs - end.agoMs;
      const since = reports.slice(first, next).filter((report) => report.atUnixMs > lastLineUnixMs);
      const heardUnixMs = since.reduce((last, report) => Math.max(last, report.heardUnixMs ?? 0), lastLineUnixMs);
      const isWitnessed = since.some(
        (report) =>
          report.heardUnixMs === null && report.atUnixMs >= heardUnixMs && report.atUnixMs <= heardUnixMs + UNSYNCED_MS,
      );
      // If the peers went down together with the node, nobody knows how much of its record is lost.
      const isInDoubt = end.way === 'hostRestarted' && !isWitnessed && lastLineUnixMs >= sinceUnixMs;
      const latestUnixMs = Math.min(lastLineUnixMs + UNSYNCED_MS, atUnixMs - MIN_RESTART_MS);
      const agoMs = atUnixMs - Math.max(heardUnixMs, isInDoubt ? latestUnixMs : 0);
      const existedMsAgo = unread.reduce(
        (least, event) => (event.atUnixMs < atUnixMs ? Math.min(least, atUnixMs - event.atUnixMs) : least),
        end.existedMsAgo ?? Infinity,
      );
      const mayEndFreeze = (end.way === 'killed' || end.way === 'hostRestarted') && existedMsAgo < agoMs;
      return { ...end, agoMs, existedMsAgo: mayEndFreeze ? existedMsAgo : undefined };
    };
    const events = node.events.map((event, at) =>
      event.lastRun ? { ...event, lastRun: corrected(event.lastRun, event.atUnixMs, node.events[at - 1]) } : event,
    );
    return { ...node, events, lastRun: node.lastRun && corrected(node.lastRun, node.readAtUnixMs, events.at(-1)) };
  });
}

/** Oldest first. */
function reportsOf(nodes: readonly NodeRecording[], about: number): Report[] {
  const reports = nodes.flatMap(({ samples }) =>
    samples.flatMap(({ atUnixMs, spanMs, peers }) => {
      const peer = peers.find(({ memberSlot }) => memberSlot === about);
      if (peer === undefined) return [];
      return { atUnixMs, heardUnixMs: peer.heartbeats ? atUnixMs - Math.min(spanMs, peer.silentMs ?? 0) : null };
    }),
  );
  return reports.sort((a, b) => a.atUnixMs - b.atUnixMs);
}
