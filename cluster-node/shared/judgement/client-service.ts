/**
 * Judges whether clients are served at one point in time. It needs no history, because the nodes report what has
 * lasted. So a command that has just started, a running console and the replay of a flight record all come to the same
 * result.
 */
import { isMajority } from '../contract/cluster/configuration.ts';
import { isProbeFailure, type ProbeFailure } from '../contract/clients/probes.ts';
import type { RecordedSample } from '../contract/calls/recording.ts';
import {
  type ClientLockout,
  type ClientRefusal,
  type ClientServiceReport,
  clientServiceReportIn,
  isIntended,
  isUnanswered,
  lastingFailuresIn,
} from '../contract/clients/serving.ts';
import {
  type ClientFinding,
  type ClientServiceStatus,
  type ClientServiceView,
  CONSOLE_MEMBER_SLOT,
  type ConsoleProbePath,
} from '../contract/clients/client-service.ts';
import { CLIENT_RETRY_GAP_MS, REFUSAL_OVERLAP_MS } from './detectors/lasting-failures.ts';

export interface ServingNode {
  readonly memberSlot: number;
  /** null: the node does not report, and is known only through its peers. */
  readonly report: ClientServiceReport | null;
}

/** The cluster does not count as stopped if it has served a client within this time. */
const JUST_SERVED_MS = 5000;
/** While one client is refused, another client counts as working for this long after its last call. */
const STILL_WORKING_MS = 60_000;
/** Refusals that begin within this time after the last success have interrupted working clients. */
const INTERRUPTED_MS = 10_000;
export const REQUESTS_STALLED_AFTER_MS = 3000;

/** The refusal reasons for which the node is at fault, even if other clients are served. */
const ownFaults: ReadonlySet<ClientRefusal['reason']> = new Set(['connectionLimit', 'overloaded', 'internal']);

interface Judged {
  readonly findings: readonly ClientFinding[];
  readonly isStopped: boolean;
}

/**
 * `fromConsole`: the paths of the console's own probes. A flight record has none. `leaderless`: the nodes that run
 * without a leader.
 */
export function judgeClientService(
  nodes: readonly ServingNode[],
  fromConsole: readonly ConsoleProbePath[] = [],
  leaderless: readonly ServingNode[] = [],
): ClientServiceStatus {
  const servedMsAgo = Math.min(...nodes.map(({ report }) => report?.servedMsAgo ?? Number.POSITIVE_INFINITY));
  const all = [
    brokenPaths(nodes, probedPathsOf(nodes, fromConsole), servedMsAgo),
    refusedPuts(nodes),
    stall(nodes),
    timedOutWrites(nodes),
    unreachableClients(nodes),
    failingClients(nodes, (failure) => !isIntended(failure) && !isUnanswered(failure) && failure !== 'unreachable'),
    strandedClients(nodes.length > 0 ? leaderless : []),
    refusedClients(nodes, servedMsAgo),
  ].toSorted((a, b) => Number(b.isStopped) - Number(a.isStopped));
  const general = all.flatMap((one) => one.findings);
  // Most other findings make the requests of many clients time out.
  const found =
    general.length > 0 ? general : failingClients(nodes, isUnanswered).findings.filter(({ mayBeNew }) => mayBeNew);
  // If a kind of failure has findings that name clients, omit its general finding.
  const findings = [...Map.groupBy(found, ({ kind }) => kind).values()].flatMap((same) => {
    const named = same.filter(({ client }) => client !== undefined);
    return named.length > 0 ? named : same.slice(0, 1);
  });
  if (findings.length === 0) return { state: 'served', findings };
  return { state: all.some(({ isStopped }) => isStopped) ? 'stopped' : 'impaired', findings };
}

/** Like `judgeClientService`, for the samples that the voters recorded at the same time. */
export function judgeRecordedClientService(
  nodes: readonly { readonly memberSlot: number; readonly sample: RecordedSample | null }[],
): ClientServiceStatus {
  const reporting = nodes.flatMap(({ memberSlot, sample }) =>
    sample
      ? { memberSlot, isLed: Boolean(sample.believedLeader), report: clientServiceReportIn(sample, memberSlot) }
      : [],
  );
  const leaderless = reporting.filter(({ isLed }) => !isLed);
  return judgeClientService(
    reporting.filter(({ isLed }) => isLed),
    [],
    leaderless,
  );
}

export function probedPathsOf(
  nodes: readonly ServingNode[],
  fromConsole: readonly ConsoleProbePath[],
): ClientServiceView['paths'] {
  const probers = [
    ...nodes.map(({ memberSlot, report }) => ({ from: memberSlot, probes: report?.probes ?? [] })),
    { from: CONSOLE_MEMBER_SLOT, probes: fromConsole },
  ];
  return probers.flatMap(({ from, probes }) =>
    probes.map(({ memberSlot, ...path }) => ({ from, to: memberSlot, ...path })),
  );
}

type Path = ClientServiceView['paths'][number];

const timesOut = ({ state }: Path) => state === 'dropped' || state === 'unanswered';

/** Whether the path times out at a port that another host can reach. */
function failsAlone(path: Path, paths: readonly Path[]): boolean {
  return (
    timesOut(path) &&
    paths.some(({ from, to, state, isThroughSsh }) => to === path.to && from !== to && state === 'ok' && !isThroughSsh)
  );
}

/**
 * The nodes whose own network is at fault: their probe of an open port times out, and so does a path to or from a
 * second host.
 */
export function poorlyConnectedNodes(paths: readonly Path[]): number[] {
  const suspects = paths.filter((path) => path.from !== CONSOLE_MEMBER_SLOT && failsAlone(path, paths));
  const isConfirmed = ({ from, to }: Path) =>
    paths.some((other) =>
      other.from === from
        ? other.to !== to && failsAlone(other, paths)
        : other.to === from && other.from !== to && timesOut(other),
    );
  return ascending(suspects.filter(isConfirmed).map(({ from }) => from));
}

/** Clients that are already connected may go on working, so closed ports alone do not stop a cluster. */
function brokenPaths(nodes: readonly ServingNode[], paths: ClientServiceView['paths'], servedMsAgo: number): Judged {
  const poor = poorlyConnectedNodes(paths);
  const ports = nodes.map(({ memberSlot }) => {
    const inward = paths.filter((path) => path.to === memberSlot && !(poor.includes(path.from) && timesOut(path)));
    const broken = inward.flatMap(({ from, state }) => (isProbeFailure(state) ? { from, state } : []));
    // A successful probe from the node's own host does not prove the port open, because it passes no firewall.
    const isOpen = inward.some(
      ({ from, state, isThroughSsh }) => state === 'ok' && from !== memberSlot && !isThroughSsh,
    );
    return { memberSlot, broken, isShut: broken.length > 0 && !isOpen };
  });
  const each = ports.flatMap(({ memberSlot, broken }) => broken.map((path) => ({ ...path, to: memberSlot })));
  const findings = [...Map.groupBy(each, ({ state }): ProbeFailure => state)].map(([kind, same]) => ({
    kind,
    memberSlots: ascending(same.map(({ to }) => to)),
    seenBy: ascending(same.map(({ from }) => from)),
  }));
  return { findings, isStopped: ports.every(({ isShut }) => isShut) && servedMsAgo > JUST_SERVED_MS };
}

/** If a majority reports refusing puts, nodes without a report are assumed to refuse them too. */
function refusedPuts(nodes: readonly ServingNode[]): Judged {
  const refusing = nodes.filter(({ report }) => report?.refusesPuts);
  const isAnyTaking = nodes.some(({ report }) => report?.refusesPuts === false);
  return {
    findings: findingAt('putsRefused', refusing),
    isStopped: !isAnyTaking && isMajority(refusing.length, nodes.length),
  };
}

function stall(nodes: readonly ServingNode[]): Judged {
  const stalled = nodes.filter(({ report }) => (report?.stalledMs ?? 0) >= REQUESTS_STALLED_AFTER_MS);
  return { findings: findingAt('stalled', stalled), isStopped: stalled.length > 0 };
}

/** Only an acknowledged write shows that writes work. */
function timedOutWrites(nodes: readonly ServingNode[]): Judged {
  const wroteMsAgo = Math.min(...nodes.map(({ report }) => report?.wroteMsAgo ?? Infinity));
  const failing = nodes.filter(({ report }) => (report?.writesTimeOutForMs || Infinity) < wroteMsAgo);
  const areAllKnown = nodes.every(({ report }) => report?.writesTimeOutForMs !== undefined);
  return { findings: findingAt('timedOut', failing), isStopped: failing.length > 0 && areAllKnown };
}

const kindOfFailure: Readonly<Partial<Record<ClientLockout['failure'], ClientFinding['kind']>>> = {
  unauthenticated: 'unauthenticated',
  denied: 'denied',
  tooLarge: 'tooLarge',
  rejected: 'invalid',
  timedOut: 'timedOut',
  unavailable: 'timedOut',
  turnedAway: 'turnedAway',
  overloaded: 'overloaded',
  internal: 'internal',
  keysMissing: 'keysMissing',
};

function failingClients(nodes: readonly ServingNode[], counts: (failure: ClientLockout['failure']) => boolean): Judged {
  const findings = new Map<string, ClientFinding>();
  for (const { memberSlot, report } of nodes)
    for (const one of [...(report?.failing ?? []), ...(report?.refused ?? []), ...(report?.lockedOut ?? [])]) {
      const { client, failure, rejection, lastError } = one;
      if (!counts(failure)) continue;
      const memberSlots = ascending([...(findings.get(client)?.memberSlots ?? []), memberSlot]);
      const isPartial = failure === 'rejected' || (!isUnanswered(failure) && report?.failing?.includes(one));
      const kind = kindOfFailure[failure] ?? 'handshake';
      findings.set(client, {
        kind,
        memberSlots,
        seenBy: [],
        client,
        failure,
        ...(rejection && { rejection }),
        ...(isPartial && { isPartial }),
        ...(report?.refused?.includes(one) && { mayBeNew: true }),
        ...(lastError !== undefined && { lastError }),
      });
    }
  return { findings: [...findings.values()], isStopped: false };
}

/**
 * A node that still serves its clients shows that the silent ones have moved there, or are a few among many. One silent
 * host may just be switched off, so the other nodes must then have had no clients for longer.
 */
function unreachableClients(nodes: readonly ServingNode[]): Judged {
  const silentAt = ({ report }: ServingNode) =>
    lastingFailuresIn(report).filter(({ failure }) => failure === 'unreachable');
  const silent = nodes.flatMap(silentAt);
  const addresses = new Set(silent.flatMap(({ names }) => names?.address ?? []));
  const unusedMs = addresses.size > 1 ? CLIENT_RETRY_GAP_MS : STILL_WORKING_MS;
  const cutOff = nodes.filter((node) => silentAt(node).length > 0);
  const isAnyUsed = nodes.some((node) => !cutOff.includes(node) && (node.report?.servedMsAgo ?? Infinity) <= unusedMs);
  const clients = [...new Set(silent.flatMap(({ client, names }) => (names ? client : [])))];
  const details = { clients, lastError: silent[0]?.lastError };
  const findings = isAnyUsed ? [] : findingAt('unreachable', cutOff).map((one) => ({ ...one, ...details }));
  return { findings, isStopped: false };
}

/** Clients that keep calling a node that has no leader. A lasting refusal counts even if it names no client. */
function strandedClients(leaderless: readonly ServingNode[]): Judged {
  const unnamed = leaderless.filter(({ report }) => report?.refusal?.reason === 'timedOut');
  const { findings } = failingClients(leaderless, isUnanswered);
  return { findings: [...findings, ...findingAt('timedOut', unnamed)], isStopped: false };
}

/** Whether a misconfigured client could have caused this refusal itself. `forMs` 0: the client may still read. */
export function mayBeClientMisconfiguration({ reason, wasServed, forMs }: ClientRefusal): boolean {
  return !wasServed && forMs > 0 && !ownFaults.has(reason) && reason !== 'timedOut';
}

function refusedClients(nodes: readonly ServingNode[], servedMsAgo: number): Judged {
  const isOtherServed = ({ forMs }: ClientRefusal) =>
    servedMsAgo <= Math.min(forMs - REFUSAL_OVERLAP_MS, STILL_WORKING_MS);
  // A rare success may come from a client or an administrator. If another client has stopped working, service is
  // impaired.
  const isAmongWorking = (refusal: ClientRefusal) =>
    isOtherServed(refusal) && (!refusal.wasServed || servedMsAgo <= JUST_SERVED_MS);
  const wouldBeServed = ({ reason, forMs, wasServed }: ClientRefusal) =>
    wasServed ||
    ((reason === 'overloaded' || reason === 'internal') && forMs > JUST_SERVED_MS) ||
    (servedMsAgo > forMs - REFUSAL_OVERLAP_MS && servedMsAgo <= forMs + INTERRUPTED_MS);
  const hasInterrupted = (refusal: ClientRefusal) =>
    servedMsAgo > JUST_SERVED_MS && !isOtherServed(refusal) && wouldBeServed(refusal);
  // A refusal counts as a new client's only if some client has been served since the nodes started. Before that, the nodes
  // cannot tell which clients are new.
  const isOfStranger = (refusal: ClientRefusal) =>
    mayBeClientMisconfiguration(refusal) && !wouldBeServed(refusal) && servedMsAgo < Infinity;
  const refusing = nodes.flatMap((node) => {
    const refusal = node.report?.refusal;
    return refusal && (ownFaults.has(refusal.reason) || !(isAmongWorking(refusal) || isOfStranger(refusal)))
      ? { ...node, refusal }
      : [];
  });
  return {
    findings: [...Map.groupBy(refusing, ({ refusal }) => refusal.reason)].flatMap(([kind, at]) => findingAt(kind, at)),
    isStopped: refusing.some(({ refusal }) => hasInterrupted(refusal)),
  };
}

function findingAt(kind: ClientFinding['kind'], nodes: readonly ServingNode[]): ClientFinding[] {
  return nodes.length === 0 ? [] : [{ kind, memberSlots: nodes.map(({ memberSlot }) => memberSlot), seenBy: [] }];
}

function ascending(slots: readonly number[]): number[] {
  return [...new Set(slots)].sort((a, b) => a - b);
}
