/** Gathers the facts of a period from the hosts and from this console. */
import type { ExplainQuestion, Facts, NodeRecording } from '../../../contract/causes.ts';
import { clusterKeysViewSchema } from '../../../contract/certificates.ts';
import type { Incident } from '../../../contract/incidents.ts';
import type { Operation } from '../../../contract/model.ts';
import { brokenPathsOf } from '../../monitoring/health/broken-paths.ts';
import type { LiveContext } from '../../monitoring/live/context.ts';
import { type RecordingsRequest, readRecordings } from '../../monitoring/recordings/recordings.ts';
import { FRESH_MS } from '../../monitoring/status/observed-cluster.ts';
import { actsWithin } from './pure/acts.ts';
import { AFTER_MS, BEFORE_MS } from './pure/facts.ts';
import { overlap } from './pure/periods.ts';

const MOST_ACTS = 10_000;

export interface CausesParts extends LiveContext {
  readonly incidents: { list(): Incident[] };
}

/** Throws FailureError `notFound`. A record that cannot be read has a `problem`. */
export async function gatherFacts(
  parts: CausesParts,
  { clusterId, fromUnixMs, toUnixMs }: Omit<ExplainQuestion, 'timeZone'>,
  reading: Pick<RecordingsRequest, 'withTraffic' | 'withFindings' | 'problems'> = { withTraffic: true },
): Promise<Facts> {
  const { store, ledger, incidents, dates } = parts;
  const { name, createdAtUnixMs, heartbeatMs, electionTimeoutMs } = store.cluster(clusterId);
  const wider = { clusterId, fromUnixMs: fromUnixMs - BEFORE_MS, toUnixMs: toUnixMs + AFTER_MS };
  const recorded = await readRecordings(parts, { ...wider, ...reading });
  const nodes = recorded.map((node) => ({
    ...node,
    present: presentState(parts, node),
    isHostReachable: node.readAtUnixMs - (parts.observations.host(node.hostId)?.observedAtUnixMs ?? 0) <= FRESH_MS,
  }));
  // A node may have been stopped long before the period.
  const since = nodes
    .flatMap((node) => [...node.events, { atUnixMs: node.readAtUnixMs, lastRun: node.lastRun }])
    .reduce((first, { atUnixMs, lastRun }) => Math.min(first, atUnixMs - (lastRun?.agoMs ?? 0)), fromUnixMs);
  const acts = actsDuring(parts, { ...wider, fromUnixMs: since - BEFORE_MS });
  return {
    clusterId,
    clusterName: name,
    createdAtUnixMs,
    certificatesExpireAtUnixMs: dates.expireAtUnixMs(clusterId),
    keys: clusterKeysViewSchema.safeParse(dates.keysState(clusterId)).data,
    fromUnixMs,
    toUnixMs,
    heartbeatMs,
    electionTimeoutMs,
    nodes,
    acts,
    faults: ledger.recorded(wider),
    brokenPaths: brokenPathsOf(store, clusterId).filter((path) => overlap(path, wider)),
    incidents: incidents.list(),
  };
}

/** undefined: the node's process does not run, or its host has not reported lately. */
function presentState(
  { observations }: CausesParts,
  { nodeId, hostId, readAtUnixMs }: NodeRecording,
): NodeRecording['present'] {
  const seen = observations.node(nodeId);
  if (seen?.service.state !== 'running' || readAtUnixMs - seen.observedAtUnixMs > FRESH_MS) return undefined;
  const disks = observations.host(hostId)?.sample.disks.filter(({ holdsData }) => holdsData) ?? [];
  return {
    isSilent: seen.sample === null,
    shortage: seen.service.shortage,
    alarms: seen.sample?.activeAlarms ?? [],
    writePendingMs: seen.sample?.writePendingMs ?? null,
    isDiskReadOnly: disks.length > 0 && disks.every(({ readOnly }) => readOnly),
    certificatesExpireAtUnixMs: seen.sample?.certificates?.expireAtUnixMs ?? null,
  };
}

/** The audit log knows who and why; the operation knows the node. */
function actsDuring(
  { store, audit }: CausesParts,
  { clusterId, fromUnixMs, toUnixMs: untilUnixMs }: Omit<ExplainQuestion, 'timeZone'>,
): Facts['acts'] {
  const faults = store.listFaults(clusterId);
  return audit
    .during({ fromUnixMs, toUnixMs: untilUnixMs, limit: MOST_ACTS, cluster: store.cluster(clusterId).name })
    .flatMap(({ operationId, who, why }) => {
      const operation = store.getOperation(operationId);
      if (operation?.clusterId !== clusterId || didNothing(operation)) return [];
      const { kind, title, nodeId, steps, startedAtUnixMs, endedAtUnixMs } = operation;
      const period = { fromUnixMs: startedAtUnixMs, toUnixMs: endedAtUnixMs ?? untilUnixMs };
      const act: Facts['acts'][number] = { kind, title, nodeId, who, why, ...period };
      return [act].concat(actsWithin(act, steps, faults));
    });
}

/** An operation that ended without a step touched no node: its goal was already reached, or it was refused. */
function didNothing({ state, steps }: Pick<Operation, 'state' | 'steps'>): boolean {
  return (state === 'succeeded' || state === 'failed') && steps.length === 0;
}
