/** Finds the leases that a client has granted. */
import type { WorkSteps } from '../../../../kv/steps.ts';
import { clientSelectorsOf } from '../../../../shared/contract/clients/client-calls.ts';
import {
  type InspectionAnswer,
  type InspectionRequest,
  MAX_LISTED_KEY_VALUE_BYTES,
} from '../../../../shared/contract/clients/inspection.ts';
import { parseAuthor, authorName, type EncodedAuthor } from '../../../../shared/contract/clients/stamp.ts';
import { lockKeySuffixes } from '../../accounting/lock-waits.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { KvMachineAccess } from './keys.ts';

/** Leases and keys in one step: about a millisecond. */
export const LEASES_PER_INSPECTION_STEP = 4000;
const EXAMPLE_KEYS = 10;

/** Maps each grantor that matches `name` to its full name. The name is matched in the same way as for a client limit. */
export function grantorsNamed({ machine }: KvMachineAccess, name: string): ReadonlyMap<EncodedAuthor | null, string> {
  const found = new Map<EncodedAuthor, string>();
  for (const text of machine.leases.grantors.keys()) {
    const author = text === null ? null : parseAuthor(text);
    if (text === null || author === null) continue;
    const selectors = author.kind === 'client' ? clientSelectorsOf(author) : [authorName(author)];
    if (selectors.includes(name)) found.set(text, authorName(author));
  }
  return found;
}

export const leaseCountOf = ({ machine }: KvMachineAccess, author: EncodedAuthor | null): number =>
  machine.leases.grantors.get(author)?.count ?? 0;

export function* grantedLeases(
  backend: KvMachineAccess & Pick<ClientApiBackend, 'generation'>,
  { by }: InspectionRequest<'GrantedLeases'>,
): WorkSteps<InspectionAnswer<'GrantedLeases'>> {
  const { appliedUpTo: grantedUpTo, revision: attachedUpTo } = backend.machine;
  const { generation } = backend;
  const names = grantorsNamed(backend, by);
  const counts = new Map<string, number>();
  const sum = { keyCount: 0, keys: [] as string[], lockKeys: 0, renewed: 0 };
  let work = 0;
  for (const lease of names.size === 0 ? [] : backend.machine.leases.all()) {
    if (++work % LEASES_PER_INSPECTION_STEP === 0) yield;
    const name = names.get(lease.grantor.author);
    if (name === undefined || lease.grantedAt > grantedUpTo) continue;
    counts.set(name, (counts.get(name) ?? 0) + 1);
    if (lease.renewedAt > lease.grantedAt) sum.renewed++;
    for (const key of lease.keys) {
      if (sum.keyCount++ < EXAMPLE_KEYS) sum.keys.push(key.slice(0, MAX_LISTED_KEY_VALUE_BYTES));
      if (lockKeySuffixes(lease.id).some((end) => key.endsWith(end))) sum.lockKeys++;
      if (++work % LEASES_PER_INSPECTION_STEP === 0) yield;
    }
  }
  const grantors = Array.from(counts, ([name, leases]) => ({ name, leases })).sort((a, b) => b.leases - a.leases);
  return { generation, grantedUpTo, attachedUpTo, grantors, ...sum, unattributed: leaseCountOf(backend, null) };
}
