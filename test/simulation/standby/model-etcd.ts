/** The source of a simulated standby: etcd as it behaves under a CORRUPT alarm. It shares no code with the nodes. */
import type { AuthData } from '../../../cluster-node/kv/admin/admin-change.ts';
import { type Event, Event_EventType as EventType, KeyValue } from '../../../cluster-node/shared/contract/etcd/kv.ts';

/** null deletes the key. */
type Write = readonly [key: string, value: string | null, lease?: bigint];

export class ModelEtcd {
  /** The index is the revision. */
  readonly history: { atMs: number; events: Event[]; keys: ReadonlyMap<string, KeyValue> }[] = [0, 1].map(() => ({
    atMs: -1,
    events: [],
    keys: new Map(),
  }));
  readonly leases = new Map<bigint, { readonly ttl: number; endsAtMs: number }>();
  /** The CORRUPT alarms that etcd lists. */
  readonly alarms = new Set<bigint>();
  /** Whether those alarms are in effect. */
  refusesChanges = false;
  auth: AuthData = { isEnabled: false, revision: 1, users: [], roles: [] };
  compactedUpTo = 0;
  isUp = true;
  readonly #nowMs: () => number;
  #lastLease = 0n;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get revision(): number {
    return this.history.length - 1;
  }

  get acceptsWrites(): boolean {
    return this.isUp && !this.refusesChanges;
  }

  /** Only the first alarm and the end of the last one have an effect. */
  setAlarm(id: bigint, isActive: boolean): void {
    const hadAlarms = this.alarms.size > 0;
    if (isActive) this.alarms.add(id);
    else this.alarms.delete(id);
    if (hadAlarms !== this.alarms.size > 0) this.refusesChanges = !hadAlarms;
  }

  /** `etcdctl alarm disarm` */
  disarm(): void {
    for (const id of this.alarms) this.setAlarm(id, false);
  }

  /** In etcd 3.4 and 3.5, a NOSPACE alarm that comes and goes leaves the CORRUPT alarms listed, and without effect. */
  fillUpAndFreeSpace(): void {
    this.refusesChanges = false;
  }

  /** A new, empty etcd with the same id takes its place. */
  wipe(): void {
    this.history.length = 2;
    this.compactedUpTo = 0;
    this.leases.clear();
    this.disarm();
  }

  /** Sorted by key. */
  keysAt(revision: number): KeyValue[] {
    return [...(this.history[revision]?.keys.values() ?? [])].sort((a, b) => Buffer.compare(a.key, b.key));
  }

  has(key: string): boolean {
    return this.history[this.revision]?.keys.has(key) ?? false;
  }

  /** One transaction. */
  write(writes: readonly Write[]): void {
    const keys = new Map(this.history[this.revision]?.keys);
    const modRevision = BigInt(this.revision + 1);
    const events = writes.flatMap(([name, value, lease = 0n]): Event | [] => {
      const key = Buffer.from(name);
      if (value === null)
        return keys.delete(name)
          ? { type: EventType.DELETE, kv: KeyValue.create({ key, modRevision }), prevKv: undefined }
          : [];
      const { createRevision = modRevision, version = 0n } = keys.get(name) ?? {};
      const kv = { key, value: Buffer.from(value), lease, createRevision, modRevision, version: version + 1n };
      keys.set(name, kv);
      return { type: EventType.PUT, kv, prevKv: undefined };
    });
    if (events.length > 0) this.history.push({ atMs: this.#nowMs(), events, keys });
  }

  grant(ttl: number): bigint {
    this.leases.set(++this.#lastLease, { ttl, endsAtMs: this.#nowMs() + ttl * 1000 });
    return this.#lastLease;
  }

  /** Works under the alarm too. */
  renew(id: bigint): boolean {
    const lease = this.leases.get(id);
    if (!this.isUp || lease === undefined || lease.endsAtMs <= this.#nowMs()) return false;
    lease.endsAtMs = this.#nowMs() + lease.ttl * 1000;
    return true;
  }

  expireLeases(): void {
    for (const [id, { endsAtMs }] of this.leases) {
      if (endsAtMs > this.#nowMs() || !this.acceptsWrites) continue;
      const keys = this.keysAt(this.revision).filter(({ lease }) => lease === id);
      this.write(keys.map(({ key }) => [String(key), null]));
      this.leases.delete(id);
    }
  }

  addUser(name: string): void {
    const { revision, users } = this.auth;
    this.auth = { ...this.auth, revision: revision + 1, users: [...users, { name, passwordHash: name, roles: [] }] };
  }

  /** Every lease gets its full time again. */
  restart(): void {
    this.isUp = true;
    this.refusesChanges = this.alarms.size > 0;
    for (const lease of this.leases.values()) lease.endsAtMs = this.#nowMs() + lease.ttl * 1000;
  }
}
