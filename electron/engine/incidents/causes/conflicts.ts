/** The recorded conflicts between clients over leases and locks. */
import type { ClientConflict } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { itemsDuring, periodsOverlap, toPeriod } from '../../../shared/periods.ts';
import { hasClientDetails } from '../../migrations/flight-record.ts';
import type { IndexedIncidentFacts } from './facts.ts';

/** Covers a job that runs once a minute. */
export const MAX_CONFLICT_GAP_MS = 70_000;

export function clientConflictsIn(
  { nodes }: IndexedIncidentFacts,
  kind: ClientConflict['kind'],
  period?: Period,
): (ClientConflict & Period)[] {
  return nodes
    .flatMap(({ traffic }) => traffic)
    .flatMap((window) => (window.conflicts ?? []).map((row) => ({ ...row, ...toPeriod(window) })))
    .filter((row) => row.kind === kind && (period === undefined || periodsOverlap(row, period)));
}

/** The traffic lists expire before the samples. */
export function areClientConflictsRecorded(facts: IndexedIncidentFacts): boolean {
  return facts.nodes.every(({ samples, traffic: [oldest] }) =>
    itemsDuring(samples, facts).every(
      (sample) =>
        hasClientDetails(sample) &&
        (!sample.leases || !sample.okCalls || sample.toUnixMs >= (oldest?.fromUnixMs ?? Infinity)),
    ),
  );
}
