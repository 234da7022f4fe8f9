/**
 * Lists leases, and the locks and elections that are built on them. Clients queue with a key `NAME/LEASE` that is
 * attached to that lease, and the key that was created first holds the lock (lock-queue.ts).
 */
import type { LeaseTableEntry } from '../../../../kv/leases.ts';
import { type KeyText, keyText } from '../../../../kv/ordered-map.ts';
import { type WorkSteps, sortedInSteps } from '../../../../kv/steps.ts';
import { NO_VERSION } from '../../../../kv/versions.ts';
import {
  type InspectionAnswer,
  type InspectionRequest,
  type ListedLease,
  type ListedLock,
  parseLeaseId,
  formatLeaseId,
  MAX_LISTED_KEY_VALUE_BYTES,
} from '../../../../shared/contract/clients/inspection.ts';
import { parseAuthor } from '../../../../shared/contract/clients/stamp.ts';
import { lockKeySuffixes } from '../../accounting/lock-waits.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import { substringMatcher } from './matcher.ts';

type Backend = Pick<ClientApiBackend, 'machine' | 'leaseSecondsLeft'>;
type Contender = ListedLock['holder'];

interface Waiter {
  readonly key: KeyText;
  readonly lease: Readonly<LeaseTableEntry>;
}

/** Leases and keys in one step: about a millisecond. */
const PER_STEP = 1000;
/** Beyond this, an answer lists the holders and only counts those who wait. */
const QUEUE_BYTES = 512 * 1024;

export function* listLeases(
  backend: Backend & Pick<ClientApiBackend, 'generation'>,
  request: InspectionRequest<'Leases'>,
): WorkSteps<InspectionAnswer<'Leases'>> {
  const { text, offset, limit } = request;
  const { leases: all } = backend.machine;
  const matches = substringMatcher(text);
  const leases: ListedLease[] = [];
  let total = 0;
  let work = 0;
  for (const lease of request.lease === null ? all.all() : [all.get(parseLeaseId(request.lease)) ?? []].flat()) {
    let isWanted = text === '' || matches(formatLeaseId(lease.id));
    for (const key of isWanted ? [] : lease.keys) {
      isWanted = matches(key);
      if (isWanted) break;
      if (++work % PER_STEP === 0) yield;
    }
    if (isWanted && total++ >= offset && leases.length < limit) {
      const keys: KeyText[] = [];
      for (const key of lease.keys) {
        if (keys.length === request.keysUpTo) break;
        keys.push(shown(key));
      }
      const grantedBy = lease.grantor.author === null ? null : parseAuthor(lease.grantor.author);
      leases.push({ ...timesOf(backend, lease), keyCount: lease.keys.size, keys: keys.sort(), grantedBy });
    }
    if (++work % PER_STEP === 0) yield;
  }
  return { revision: backend.machine.revision, generation: backend.generation, total, leases };
}

export function* listLocks(
  backend: Backend,
  request: InspectionRequest<'Locks'>,
): WorkSteps<InspectionAnswer<'Locks'>> {
  const queues = yield* queuesOf(backend, request);
  const names = yield* sortedInSteps([...queues.keys()], (a, b) => (a < b ? -1 : 1));
  const locks: ListedLock[] = [];
  let queueBytes = 0;
  for (const name of names.slice(request.offset, request.offset + request.limit)) {
    const contenders: Contender[] = [];
    for (const waiter of queues.get(name) ?? []) {
      contenders.push(...contenderOf(backend, waiter));
      if (contenders.length % PER_STEP === 0) yield;
    }
    const [holder, ...queue] = yield* sortedInSteps(contenders, (a, b) => a.createRevision - b.createRevision);
    if (holder === undefined) continue;
    const kind = contenders.some(({ value }) => value !== '') ? 'election' : 'lock';
    const first = queueBytes > QUEUE_BYTES ? [] : queue.slice(0, request.placesUpTo);
    for (const { key, value } of first) queueBytes += key.length + value.length;
    locks.push({ name: shown(name), kind, holder, waiting: queue.length, queue: first });
  }
  return { revision: backend.machine.revision, total: names.length, locks };
}

/** Keyed by name. A queue is not sorted yet. */
function* queuesOf(backend: Backend, request: InspectionRequest<'Locks'>): WorkSteps<Map<KeyText, Waiter[]>> {
  const matches = substringMatcher(request.text);
  const only = request.lease === null ? null : parseLeaseId(request.lease);
  const queues = new Map<KeyText, Waiter[]>();
  const wanted = new Map<KeyText, Waiter[]>();
  let work = 0;
  for (const lease of backend.machine.leases.all()) {
    const ends = lockKeySuffixes(lease.id);
    for (const key of lease.keys) {
      const end = ends.find((one) => key.endsWith(one));
      const name = end === undefined ? null : key.slice(0, -end.length);
      if (name !== null && (request.isWholeName ? shown(name) === request.text : matches(name))) {
        const queue = queues.get(name) ?? [];
        queue.push({ key, lease });
        queues.set(name, queue);
        if (lease.id === only) wanted.set(name, queue);
      }
      if (++work % PER_STEP === 0) yield;
    }
    if (++work % PER_STEP === 0) yield;
  }
  return only === null ? queues : wanted;
}

/** Empty: the key was deleted between two steps. */
function contenderOf(backend: Backend, { key, lease }: Waiter): Contender[] {
  const { keys } = backend.machine;
  const ref = keys.latest(Buffer.from(key, 'latin1'));
  if (ref === NO_VERSION) return [];
  const value = keyText(keys.versions.value(ref).subarray(0, MAX_LISTED_KEY_VALUE_BYTES));
  return [{ ...timesOf(backend, lease), key: shown(key), value, createRevision: keys.versions.createRevision(ref) }];
}

function timesOf(backend: Backend, { id, ttl }: Readonly<LeaseTableEntry>) {
  // A new lease reports its full TTL, because its countdown begins only when the node first checks it.
  return { lease: formatLeaseId(id), grantedSeconds: ttl, secondsLeft: backend.leaseSecondsLeft(id) ?? ttl };
}

function shown(key: KeyText): KeyText {
  return key.slice(0, MAX_LISTED_KEY_VALUE_BYTES);
}
