/** Several hosts can be the same computer, as in the lab. Their common problems are shown once, not once per host. */
import type { HealthReason, HostHealthSummary } from '../contract/monitoring/host-health.ts';
import type { HostView } from '../contract/model/model.ts';

export interface DeduplicatedHostReasons {
  /** The reasons that no earlier host has shown. */
  readonly reasons: readonly HealthReason[];
  /** Names of hosts on the same computer that share one of `reasons`. */
  readonly alsoOf: readonly string[];
  /** The earlier host on the same computer that shows a reason of this one. null: none. */
  readonly reportedBy: string | null;
}

const nothing: DeduplicatedHostReasons = { reasons: [], alsoOf: [], reportedBy: null };

/** Which host shows which reasons, by host id. Earlier `hosts` come first. */
export function deduplicateHostReasons(
  hosts: readonly HostView[],
  healths: readonly Pick<HostHealthSummary, 'hostId' | 'reasons'>[],
): ReadonlyMap<string, DeduplicatedHostReasons> {
  const reasonsOf = (host: HostView) => healths.find(({ hostId }) => hostId === host.hostId)?.reasons ?? [];
  const has = (host: HostView, subject: string) => reasonsOf(host).some((reason) => reason.subject === subject);
  return new Map(
    hosts.map((host, at) => {
      if (reasonsOf(host).length === 0) return [host.hostId, nothing];
      const before = hosts.slice(0, at).filter((other) => isSameComputer(host, other));
      const after = hosts.slice(at + 1).filter((other) => isSameComputer(host, other));
      const teller = (subject: string) => before.find((other) => has(other, subject));
      const reasons = reasonsOf(host).filter(({ subject }) => teller(subject) === undefined);
      const alsoOf = after.filter((other) => reasons.some(({ subject }) => has(other, subject)));
      const reportedBy = reasonsOf(host).flatMap(({ subject }) => teller(subject)?.name ?? [])[0] ?? null;
      return [host.hostId, { reasons, alsoOf: alsoOf.map(({ name }) => name), reportedBy }];
    }),
  );
}

/** Copies of one disk image share the machine id, so the host name must match too. */
function isSameComputer(one: HostView, other: HostView): boolean {
  if (one.origin === 'lab' && other.origin === 'lab') return true;
  const [a, b] = [one.facts, other.facts];
  return a?.machineId != null && a.machineId === b?.machineId && a.hostname === b.hostname;
}
