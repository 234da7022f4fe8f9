/** Gathers the facts of a period from the hosts and from this console. */
import { capacitySettingsSchema } from '../../../../cluster-node/shared/contract/cluster/cluster-settings.ts';
import { isClusterCommitting } from '../../../../cluster-node/shared/judgement/stalls.ts';
import { describeAuthor } from '../../../contract/model/authors.ts';
import type { ExplainIncidentRequest, IncidentFacts, NodeRecording } from '../../../contract/incidents/causes.ts';
import { clusterKeysViewSchema } from '../../../contract/model/certificates.ts';
import type { Incident } from '../../../contract/incidents/incidents.ts';
import { periodsOverlap } from '../../../shared/periods.ts';
import { probeOutagesOf } from '../../monitoring/health/broken-paths.ts';
import type { LiveFleetContext } from '../../monitoring/live/context.ts';
import { type ClusterFlightRecordsRequest, readClusterFlightRecords } from '../../monitoring/recordings/recordings.ts';
import { MAX_OBSERVATION_AGE_MS } from '../../monitoring/status/observed-cluster.ts';
import { healthVerdictOf } from '../../monitoring/status/verdict.ts';
import { flightRecordsOfPeriod } from '../../monitoring/telemetry/memberships.ts';
import { operationEndTime } from '../../state/audit/pure/cluster-log.ts';
import { subActionsOf } from './acts.ts';
import { INCIDENT_TRAILING_MARGIN_MS, BASELINE_PERIOD_MS } from './facts.ts';
import { insteadOfStart } from '../../monitoring/status/pair-status.ts';

export interface IncidentFactsDeps extends LiveFleetContext {
  readonly incidents: { list(): Incident[] };
}

/** Throws FailureError `notFound`. A record that cannot be read has a `problem`. */
export async function gatherIncidentFacts(
  deps: IncidentFactsDeps,
  { clusterId, fromUnixMs, toUnixMs }: Omit<ExplainIncidentRequest, 'timeZone'>,
  reading: Pick<ClusterFlightRecordsRequest, 'withTraffic' | 'withFindings' | 'problems'> = { withTraffic: true },
): Promise<IncidentFacts> {
  const { store, ledger, incidents, dates } = deps;
  const {
    name,
    createdAtUnixMs,
    heartbeatMs,
    electionTimeoutMs,
    settings = {},
    lastApplied,
  } = store.cluster(clusterId);
  const wider = {
    clusterId,
    fromUnixMs: fromUnixMs - BASELINE_PERIOD_MS,
    toUnixMs: toUnixMs + INCIDENT_TRAILING_MARGIN_MS,
  };
  const [recorded] = await Promise.all([
    readClusterFlightRecords(deps, { ...wider, ...reading }),
    deps.audit.refresh(clusterId),
  ]);
  // The search for incidents must not mistake a removed node for an unreachable one.
  const members = reading.problems
    ? recorded
    : flightRecordsOfPeriod(deps, { clusterId, fromUnixMs, toUnixMs }, recorded);
  const nodes = members.map((node) => ({
    ...node,
    present: presentState(deps, clusterId, node),
    isHostReachable:
      node.readAtUnixMs - (deps.observations.host(node.hostId)?.observedAtUnixMs ?? 0) <= MAX_OBSERVATION_AGE_MS,
  }));
  // A node may have been stopped long before the period.
  const since = nodes
    .flatMap((node) => [...node.events, { atUnixMs: node.readAtUnixMs, lastRun: node.lastRun }])
    .reduce((first, { atUnixMs, lastRun }) => Math.min(first, atUnixMs - (lastRun?.agoMs ?? 0)), fromUnixMs);
  const acts = operatorActionsDuring(deps, { ...wider, fromUnixMs: since - BASELINE_PERIOD_MS });
  return {
    clusterId,
    clusterName: name,
    insteadOfStart: insteadOfStart(store.cluster(clusterId)) ?? undefined,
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
  { observations, nodes }: IncidentFactsDeps,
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
      ? isClusterCommitting(healthVerdictOf(nodes.status(clusterId)).situation)
      : undefined,
    isDiskReadOnly: disks.length > 0 && disks.every(({ readOnly }) => readOnly),
    certificatesExpireAtUnixMs: seen.sample?.certificates.expireAtUnixMs ?? null,
  };
}

/** The operations of all consoles that touched the cluster's nodes. */
export function operatorActionsDuring(
  { store, audit, clock }: IncidentFactsDeps,
  { clusterId, ...period }: Omit<ExplainIncidentRequest, 'timeZone'>,
): IncidentFacts['acts'] {
  const faults = store.listFaults(clusterId);
  const asStandby = store.getCluster(clusterId)?.beginnings?.filter(({ seed }) => seed.isStandby) ?? [];
  return audit.logs
    .operations(clusterId)
    .toReversed()
    .flatMap((operation) => {
      const { kind, title, nodeId, why, moves, hasEffect, isOfHosts, startedAtUnixMs: fromUnixMs } = operation;
      const toUnixMs = operationEndTime(operation, clock()) ?? period.toUnixMs;
      if (isOfHosts || !hasEffect || fromUnixMs > period.toUnixMs || toUnixMs < period.fromUnixMs) return [];
      const isWithoutClients = asStandby.some(
        ({ beganAtUnixMs }) => fromUnixMs <= beganAtUnixMs && beganAtUnixMs <= toUnixMs,
      );
      const act = {
        kind,
        title,
        nodeId,
        who: describeAuthor(operation),
        why,
        fromUnixMs,
        toUnixMs,
        ...(isWithoutClients && { isWithoutClients }),
      };
      return [{ ...act, hasSucceeded: operation.result === 'succeeded' }, ...subActionsOf(act, moves, faults)];
    });
}
