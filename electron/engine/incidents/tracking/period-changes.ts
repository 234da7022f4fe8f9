/** Gathers what people have changed around a period, from the hosts' logs, the flight records and the audit log. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isConsoleClient } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DatedChange, IncidentFacts, PeriodChanges } from '../../../contract/incidents/causes.ts';
import type { ClusterPeriod } from '../../../contract/incidents/incidents.ts';
import { describeAuthor } from '../../../contract/model/authors.ts';
import { loginForInstallMode } from '../../hosts/port/host-port.ts';
import { readHostChanges } from '../../monitoring/journal/host-changes.ts';
import { clockOffsetMs, readNodeFlightRecord } from '../../monitoring/recordings/recordings.ts';
import { closedRoleOf } from '../../monitoring/status/pair-status.ts';
import { failureOf } from '../../state/failures/failure.ts';
import type { StoredMember } from '../../state/store/records.ts';
import { gatherIncidentFacts, type IncidentFactsDeps } from '../causes/causes.ts';
import { CHANGES_LOOKBACK_MS } from '../causes/what-changed.ts';
import { MAX_SEARCHED_AUDIT_ENTRIES } from './period-activity.ts';
import { recordedChangesOf } from './pure/recorded-changes.ts';

/** How much longer than the other facts a host may take. A host that gave no flight record gets less. */
const PATIENCE_MS = { usual: 6000, failing: 1000 };
/** Two sources date the same change this differently. */
const SAME_TIME_MS = 2000;

/** Key writes and backups change no configuration, and an explanation names stops and faults as causes. */
const LISTED_OPERATIONS = new Set(
  `clusterCreate clusterConfigure clusterRestore clusterRecover clusterFreeze standbyPromote membersChange dutiesChange
  clientLimit certificatesRotate certificateIssue caImport caRemove authEnable authDisable userAdd userDelete userPassword
  userRoles roleAdd roleDelete roleGrant roleRevoke hostFix hostMaintenance hostReboot terminal`.split(/\s+/),
);
/** The titles of these operations name keys. */
const ABOUT_PERMISSIONS = new Set(['roleAdd', 'roleGrant', 'roleRevoke']);

/** Like `gatherIncidentFacts`, for an explanation that people read. */
export async function gatherFactsWithChanges(deps: IncidentFactsDeps, asked: ClusterPeriod): Promise<IncidentFacts> {
  const { clusterId, toUnixMs } = asked;
  const period = { fromUnixMs: asked.fromUnixMs - CHANGES_LOOKBACK_MS, toUnixMs };
  const clusterIds = [clusterId, ...sourceOf(deps, clusterId)];
  const gathering = gatherIncidentFacts(deps, asked);
  const done = new AbortController();
  const readings = clusterIds.flatMap((id) =>
    deps.store.listMembers(id).flatMap((member) => {
      const request = { ...period, clusterId: id };
      const host = deps.hosts.get(member.hostId).name;
      const sources = {
        [`The changes that ${member.name} has recorded`]: changesInRecord(deps, member, request),
        "The host's logs": changesInLogs(deps, member, { ...request, signal: done.signal }),
      };
      return Object.entries(sources).map(([what, reading]) => {
        const unread = (why: string): PeriodChanges => ({
          found: [],
          unread: [{ host, text: `${what} could not be read: ${why}` }],
        });
        const result = reading.catch((error: unknown) => unread(failureOf(error, { host }).message));
        return { hostId: member.hostId, result, unread };
      });
    }),
  );
  try {
    const facts = await gathering;
    const read = await Promise.all(
      readings.map(({ hostId, result, unread }) => {
        const isFailing = facts.nodes.some((node) => node.hostId === hostId && node.problem !== null);
        const ms = PATIENCE_MS[isFailing ? 'failing' : 'usual'];
        const late = { ...unread(`there was no answer within ${formatDuration(ms)}.`), lateHostIds: [hostId] };
        return Promise.race([result, sleep(ms, late, { ref: false })]);
      }),
    );
    const operations = clusterIds.flatMap((id) => auditedChanges(deps, { ...period, clusterId: id }));
    const observed = withoutDuplicates(read.flatMap(({ found }) => found)).filter(
      (change) => !operations.some((operation) => isPartOf(change, operation)),
    );
    const changes = {
      found: [...operations.map(({ change }) => change), ...observed],
      unread: read.flatMap(({ unread }) => unread),
      lateHostIds: read.flatMap(({ lateHostIds = [] }) => lateHostIds),
    };
    return { ...facts, changes };
  } finally {
    done.abort();
  }
}

/** A standby also depends on its source's hosts and users. */
function sourceOf({ store, nodes }: IncidentFactsDeps, clusterId: string): string[] {
  const sourceId = store.cluster(clusterId).pairs?.findLast(({ standby }) => standby.clusterId === clusterId)
    ?.source.clusterId;
  return sourceId && store.getCluster(sourceId) && closedRoleOf(nodes.status(clusterId)) === 'standby'
    ? [sourceId]
    : [];
}

async function changesInLogs(
  deps: IncidentFactsDeps,
  member: StoredMember,
  { clusterId, fromUnixMs, toUnixMs, signal }: ClusterPeriod & { readonly signal: AbortSignal },
): Promise<PeriodChanges> {
  const { store, port } = deps;
  const { hostId, nodeId } = member;
  const [cluster, host] = [store.cluster(clusterId), deps.hosts.get(hostId)];
  // A change may have broken the agent, and the logs need only a shell.
  const agentOffsetMs = await clockOffsetMs(deps, hostId).catch((error: unknown) => {
    if (port.isReachable(hostId)) return null;
    throw error;
  });
  const offsetMs = agentOffsetMs ?? 0;
  // Without a running agent, becoming root could ask somebody for sudo's password.
  const login = agentOffsetMs === null ? { hostId, asRoot: false } : loginForInstallMode(cluster, member);
  const request = {
    place: cluster.place,
    nodeId,
    fromUnixMs: fromUnixMs + offsetMs,
    toUnixMs: toUnixMs + offsetMs,
    expectedSinceUnixMs: Math.max(fromUnixMs, cluster.createdAtUnixMs) + offsetMs,
    usesSudo: !login.asRoot && host.facts?.privilege === 'sudo' && host.origin !== 'lab',
    endpointWords: store.listMembers(clusterId).flatMap((one) => [one.address, `${one.peerPort}`, `${one.clientPort}`]),
  };
  const { changes, unread } = await port.read(readHostChanges, request, { login, signal });
  return {
    found: changes.map((change) => ({ ...change, atUnixMs: change.atUnixMs - offsetMs, host: host.name })),
    unread: unread.map((text) => ({ host: host.name, text })),
  };
}

async function changesInRecord(
  deps: IncidentFactsDeps,
  member: StoredMember,
  period: ClusterPeriod,
): Promise<PeriodChanges> {
  const release = deps.store.cluster(period.clusterId).releaseVersion;
  const recording = await readNodeFlightRecord(deps, member, { ...period, withoutSamples: true });
  return recordedChangesOf(recording, { release, toUnixMs: period.toUnixMs });
}

interface AuditedChange {
  readonly change: DatedChange;
  readonly toUnixMs: number;
}

function auditedChanges({ store, audit, hosts, clock }: IncidentFactsDeps, period: ClusterPeriod): AuditedChange[] {
  const { name, createdAtUnixMs } = store.cluster(period.clusterId);
  const hostNames = new Set(store.listMembers(period.clusterId).map(({ hostId }) => hosts.get(hostId).name));
  // An earlier cluster may have had the same name.
  const fromUnixMs = Math.max(period.fromUnixMs, createdAtUnixMs);
  return audit
    .list({ limit: MAX_SEARCHED_AUDIT_ENTRIES, fromUnixMs, toUnixMs: period.toUnixMs })
    .filter(({ kind }) => LISTED_OPERATIONS.has(kind))
    .filter(({ cluster, host }) => (cluster === null ? hostNames.has(host ?? '') : cluster === name))
    .map((entry) => ({
      change: {
        kind: 'operation',
        atUnixMs: entry.startedAtUnixMs,
        host: entry.cluster === null ? entry.host : null,
        text: ABOUT_PERMISSIONS.has(entry.kind) ? "Change a role's permissions" : entry.title,
        operation: { kind: entry.kind, who: describeAuthor(entry), hasFailed: entry.result === 'failed' },
      },
      toUnixMs: entry.endedAtUnixMs ?? clock(),
    }));
}

/** Synod's operations write the nodes' files and call etcd's API, and they are listed already. */
function isPartOf({ kind, author, atUnixMs }: DatedChange, { change, toUnixMs }: AuditedChange): boolean {
  const mayBeOwn = author ? isConsoleClient(author) : kind === 'file';
  const isDuring = atUnixMs >= change.atUnixMs - SAME_TIME_MS && atUnixMs <= toUnixMs + SAME_TIME_MS;
  return mayBeOwn && isDuring && change.operation?.kind !== 'terminal';
}

/** Both the node and the script report a file that is still there. The node's report comes first, and its time is exact. */
function withoutDuplicates(changes: readonly DatedChange[]): DatedChange[] {
  const ofFiles = changes.filter(({ kind }) => kind === 'file' || kind === 'dropIn');
  const isSame = (a: DatedChange, b: DatedChange) =>
    a.host === b.host && a.text === b.text && Math.abs(a.atUnixMs - b.atUnixMs) < SAME_TIME_MS;
  return changes.filter((change) => (ofFiles.find((other) => isSame(change, other)) ?? change) === change);
}
