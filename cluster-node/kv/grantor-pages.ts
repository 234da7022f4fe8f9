/** Copies the grantors of leases from one machine to another that has executed the same log. */
import { type LeaseGrantorPage, MAX_GRANTOR_PAGE_LEASES } from '../shared/contract/cluster/lease-grantors.ts';
import type { LeaseTableEntry } from './leases.ts';
import type { KeyValueMachine } from './machine.ts';

type Machine = Pick<KeyValueMachine, 'leases' | 'appliedUpTo'>;

/** All leases, a page at a time. The machine may change between pages. */
export function* leasePages({ leases }: Machine): Generator<LeaseTableEntry[], void, void> {
  let page: LeaseTableEntry[] = [];
  for (const lease of leases.all()) {
    if (page.push(lease) < MAX_GRANTOR_PAGE_LEASES) continue;
    yield page;
    page = [];
  }
  if (page.length > 0) yield page;
}

/** The leases must exist now. */
export function grantorPageOf(
  { appliedUpTo }: Machine,
  leases: readonly Readonly<LeaseTableEntry>[],
): LeaseGrantorPage {
  const grantors: LeaseGrantorPage['grantors'] = [];
  for (const [author, own] of Map.groupBy(leases, ({ grantor }) => grantor.author))
    if (author !== null) grantors.push({ author, leases: own.map(({ id, grantedAt }) => [String(id), grantedAt]) });
  return { existedAt: appliedUpTo, grantors };
}

export function applyGrantorPage(machine: Machine, { existedAt, grantors }: LeaseGrantorPage): void {
  for (const { author, leases } of grantors)
    for (const [id, grantedAt] of leases) machine.leases.attribute(BigInt(id), { author, grantedAt, existedAt });
}
