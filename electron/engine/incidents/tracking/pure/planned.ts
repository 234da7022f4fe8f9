/** What an operator has planned opens no incident, unless clients suffer. */
import { healthConditions } from '../../../../../cluster-node/shared/judgement/judge.ts';
import type { HealthProblem } from '../../../../../cluster-node/shared/judgement/health-problem.ts';
import type { Operation } from '../../../../contract/model/model.ts';
import type { Period } from '../../../../contract/basics/period.ts';

/** Faults, drills and kills are meant to look like the real thing, so they are not among these. */
const plannedKinds: ReadonlySet<string> = new Set<Operation['kind']>([
  'clusterCreate',
  'clusterRestart',
  'clusterRestore',
  'clusterRecover',
  'certificatesRotate',
  'membersChange',
  'nodeStart',
  'nodeStop',
  'nodeRestart',
  'failover',
]);

export function isPlannedOperationKind(kind: string): boolean {
  return plannedKinds.has(kind);
}

/** A node that an operator has stopped for longer than this may have been forgotten. */
const MAINTENANCE_MS = 10 * 60_000;
/** A cluster is idle if it had no client for this long before an operation began. */
const IDLE_AFTER_MS = 60_000;

/** The times at which an operation stops excusing problems. */
export function graceDeadlinesOf(kind: string, endedAtUnixMs: number | null): number[] {
  if (endedAtUnixMs === null || !plannedKinds.has(kind)) return [];
  return kind === 'nodeStop' ? [endedAtUnixMs, endedAtUnixMs + MAINTENANCE_MS] : [endedAtUnixMs];
}

/** A cluster at one point in time. */
export interface PlannedWorkContext {
  readonly atUnixMs: number;
  /** The cluster's operations. `nodeId` null: on all nodes. `isWithoutClients`: the cluster is a standby or frozen. */
  readonly acts: readonly (Period & {
    readonly kind: string;
    readonly nodeId: string | null;
    readonly isWithoutClients?: boolean | undefined;
  })[];
  readonly nodes: readonly { readonly nodeId: string; readonly hostId: string; readonly isStopped: boolean }[];
  /** When a client was last served. null: never, as far as known. */
  readonly clientAtUnixMs: number | null;
}

/**
 * Maintenance on a host excuses that host's problems, and lost fault tolerance if no other host is missing. It never
 * excuses effects on clients. `missing`: the hosts of the voters that do not work.
 */
export function isDueToMaintenance(trouble: HealthProblem, hostId: string, missing: readonly string[]): boolean {
  return trouble.hostId === hostId || (trouble.kind === 'noMargin' && missing.every((one) => one === hostId));
}

export function isDueToPlannedWork(
  trouble: HealthProblem,
  { atUnixMs, acts, nodes, clientAtUnixMs }: PlannedWorkContext,
): boolean {
  const { ifPlanned } = healthConditions[trouble.condition];
  if (ifPlanned === undefined) return false;
  return acts.some(({ kind, nodeId, fromUnixMs, toUnixMs, isWithoutClients }) => {
    if (!plannedKinds.has(kind) || atUnixMs < fromUnixMs) return false;
    const node = nodes.find((one) => one.nodeId === nodeId);
    if (node !== undefined && trouble.hostId !== null && trouble.hostId !== node.hostId) return false;
    if (ifPlanned === 'harmlessIfIdle')
      return atUnixMs <= toUnixMs && (isWithoutClients || (clientAtUnixMs ?? -Infinity) < fromUnixMs - IDLE_AFTER_MS);
    return atUnixMs <= toUnixMs + (kind === 'nodeStop' && node?.isStopped ? MAINTENANCE_MS : 0);
  });
}
