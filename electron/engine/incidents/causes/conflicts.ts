/** The recorded conflicts between clients over leases and locks. */
import type { Conflict } from '../../../../cluster-node/shared/contract/clients/traffic.ts';
import type { Period } from '../../../contract/period.ts';
import { during, overlap, periodOf } from '../../../shared/periods.ts';
import type { IndexedFacts } from './facts.ts';

/** Covers a job that runs once a minute. */
export const MAX_GAP_MS = 70_000;

export function conflictsIn({ nodes }: IndexedFacts, kind: Conflict['kind'], period?: Period): (Conflict & Period)[] {
  return nodes
    .flatMap(({ traffic }) => traffic)
    .flatMap((window) => (window.conflicts ?? []).map((row) => ({ ...row, ...periodOf(window) })))
    .filter((row) => row.kind === kind && (period === undefined || overlap(row, period)));
}

/** Earlier releases record neither limited calls nor conflicts. The lists expire before the samples do. */
export function areConflictsRecorded(facts: IndexedFacts): boolean {
  return facts.nodes.every(({ samples, traffic: [oldest] }) =>
    during(samples, facts).every(
      ({ limitedCalls, leases, okCalls, toUnixMs }) =>
        limitedCalls !== null && (!leases || !okCalls || toUnixMs >= (oldest?.fromUnixMs ?? Infinity)),
    ),
  );
}
