/** Gathers the facts of a period from the hosts and from this console. */
import { capacitySettingsSchema } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { isCommitting } from '../../../../cluster-node/shared/judgement/signs.ts';
import { describeAuthor } from '../../../contract/authors.ts';
import type { ExplainRequest, IncidentFacts, NodeRecording } from '../../../contract/causes.ts';
import { clusterKeysViewSchema } from '../../../contract/certificates.ts';
import type { Incident } from '../../../contract/incidents.ts';
import { periodsOverlap } from '../../../shared/periods.ts';
import { probeOutagesOf } from '../../monitoring/health/broken-paths.ts';
import type { LiveContext } from '../../monitoring/live/context.ts';
import { type RecordingsRequest, readRecordings } from '../../monitoring/recordings/recordings.ts';
import { MAX_OBSERVATION_AGE_MS } from '../../monitoring/status/observed-cluster.ts';
import { healthVerdictOf } from '../../monitoring/status/verdict.ts';
import { recordsOfPeriod } from '../../monitoring/telemetry/memberships.ts';
import { operationEndTime } from '../../state/audit/pure/cluster-log.ts';
import { subActionsOf } from './acts.ts';
import { TRAILING_MARGIN_MS, BASELINE_PERIOD_MS } from './facts.ts';

export interface CausesParts extends LiveContext {
  readonly incidents: { list(): Incident[] };
}

/** Throws FailureError `notFound`. A record that cannot be read has a `problem`. */
export async function gatherFacts(
  parts: CausesParts,
  { clusterId, fromUnixMs, toUnixMs }: Omit<ExplainRequest, 'timeZone'>,
  reading: Pick<RecordingsRequest, 'withTraffic' | 'withFindings' | 'problems'> = { withTraffic: true },
): Promise<IncidentFacts> {
  const { store, ledger, incidents, dates } = parts;
  const {
    name,
    createdAtUnixMs,
    heartbeatMs,
    electionTimeoutMs,
    settings = {},
    lastApplied,
  } = store.cluster(clusterId);
  const wider = { clusterId, fromUnixMs: fromUnixMs - BASELINE_PERIOD_MS, toUnixMs: toUnixMs + TRAILING_MARGIN_MS };
  const [recorded] = await Promise.all([
    readRecordings(parts, { ...wider, ...reading }),
    parts.audit.refresh(clusterId),
  ]);
  // The search for incidents must not mistake a removed node for an unreachable one.
  const members = reading.problems ? recorded : recordsOfPeriod(parts, { clusterId, fromUnixMs, toUnixMs }, recorded);
  const nodes = members.map((node) => ({
    ...node,
    present: presentState(parts, clusterId, node),
    isHostReachable:
      node.readAtUnixMs - (parts.observations.host(node.hostId)?.observedAtUnixMs ?? 0) <= MAX_OBSERVATION_AGE_MS,
  }));
  // A node may have been stopped long before the period.
  const since = nodes
    .flatMap((node) => [...node.events, { atUnixMs: node.readAtUnixMs, lastRun: node.lastRun }])
    .reduce((first, { atUnixMs, lastRun }) => Math.min(first, atUnixMs - (lastRun?.agoMs ?? 0)), fromUnixMs);
  const acts = operatorActionsDuring(parts, { ...wider, fromUnixMs: since - BASELINE_PERIOD_MS });
  return {
    clusterId,
    clusterName: name,
    createdAtUnixMs,
    certificatesExpireAtUnixMs: dates.expireAtUnixMs(clusterId),
    keys: clusterKeysViewSchema.safeParse(dates.keysState(clusterId)).data,
    fromUnixMs,
    toUnixMs,
    settings: capacitySettingsSchema.parse(lastApplied?.settings ?? settings),
    heartbeatMs,
    electionTimeoutMs,
    nodes,
    acts,
    faults: ledger.recorded(wider),
    brokenPaths: probeOutagesOf(store, clusterId).filter((path) => periodsOverlap(path, wider)),
    incidents: incidents.list(),
  };
}

/** undefined: the node's process does not run, or its host has not reported lately. */
function presentState(
  { observations, nodes }: CausesParts,
  clusterId: string,
  { nodeId, hostId, readAtUnixMs }: NodeRecording,
): NodeRecording['present'] {
  const seen = observations.node(nodeId);
  if (seen?.service.state !== 'running' || readAtUnixMs - seen.observedAtUnixMs > MAX_OBSERVATION_AGE_MS)
    return undefined;
  const disks = observations.host(hostId)?.sample.disks.filter(({ holdsData }) => holdsData) ?? [];
  return {
    isSilent: seen.sample === null,
    shortage: seen.service.shortage,
    alarms: seen.sample?.activeAlarms ?? [],
    writePendingMs: seen.sample?.writePendingMs ?? null,
    isCommitting: seen.sample?.writePendingMs
      ? isCommitting(healthVerdictOf(nodes.status(clusterId)).situation)
      : undefined,
    isDiskReadOnly: disks.length > 0 && disks.every(({ readOnly }) => readOnly),
    certificatesExpireAtUnixMs: seen.sample?.certificates?.expireAtUnixMs ?? null,
  };
}

/** The operations of all consoles that touched the cluster's nodes. */
export function operatorActionsDuring(
  { store, audit, clock }: CausesParts,
  { clusterId, ...period }: Omit<ExplainRequest, 'timeZone'>,
): IncidentFacts['acts'] {
  const faults = store.listFaults(clusterId);
  return audit.logs
    .operations(clusterId)
    .toReversed()
    .flatMap((operation) => {
      const { kind, title, nodeId, why, moves, hasEffect, isOfHosts, startedAtUnixMs: fromUnixMs } = operation;
      const toUnixMs = operationEndTime(operation, clock()) ?? period.toUnixMs;
      if (isOfHosts || !hasEffect || fromUnixMs > period.toUnixMs || toUnixMs < period.fromUnixMs) return [];
      const act = { kind, title, nodeId, who: describeAuthor(operation), why, fromUnixMs, toUnixMs };
      return [act, ...subActionsOf(act, moves, faults)];
    });
}
