/** Finds the largest request that a standby's data shows. etcd's limits may have been raised since the standby was created. */
import type { KeyValueMachine } from '../../kv/machine.ts';
import type { KeyText } from '../../kv/ordered-map.ts';
import { NO_VERSION } from '../../kv/versions.ts';
import type { RequestSize } from '../../shared/contract/services/standby.ts';
import type { StandbyClock } from './source.ts';

const VERSIONS_PER_STEP = 10_000;

type Machine = Pick<KeyValueMachine, 'keys' | 'history'>;

export class RequestMeter {
  /** Both are lower bounds: the data shows no comparisons, reads or ranges. */
  readonly largest = { requestBytes: 0, txnOps: 0 };
  /** A key's value may be older than the history. null: all keys were visited. */
  #nextKey: KeyText | null = '\0';
  #nextRevision = 0;

  /** Does a few milliseconds of work. */
  step(machine: Machine): void {
    if (this.#nextKey === null) this.#readHistory(machine);
    else this.#readKeys(machine, this.#nextKey);
  }

  /** Does all the work that is left. */
  async measure(machine: () => Machine, clock: Pick<StandbyClock, 'sleep'>): Promise<RequestSize> {
    for (; ; await clock.sleep(0)) {
      this.step(machine());
      if (this.#nextRevision > machine().history.revision) return { ...this.largest };
    }
  }

  #readKeys({ keys }: Machine, from: KeyText): void {
    let left = VERSIONS_PER_STEP;
    this.#nextKey = null;
    keys.forEachFrom(from, (newest, key) => {
      this.#note(key.length + keys.versions.valueBytes(newest), 1);
      if (--left === 0) this.#nextKey = key;
      return left > 0;
    });
  }

  #readHistory({ history }: Machine): void {
    const { versions, byRevision, compactedUpTo, revision: last } = history;
    const from = Math.max(this.#nextRevision, compactedUpTo);
    let [left, present, bytes, puts] = [VERSIONS_PER_STEP, 0, 0, 0];
    this.#nextRevision = last + 1;
    byRevision.forEach(from, last, (ref, revision) => {
      if (revision !== present && left <= 0) {
        this.#nextRevision = revision;
        return false;
      }
      if (revision !== present) [present, bytes, puts] = [revision, 0, 0];
      left--;
      if (versions.isDeletion(ref)) return true;
      // A request need not contain a value that stays as it is.
      const before = puts > 0 ? versions.previous(ref) : NO_VERSION;
      const isKept = before !== NO_VERSION && Buffer.compare(versions.value(before), versions.value(ref)) === 0;
      bytes += versions.keyBytes(ref) + (isKept ? 0 : versions.valueBytes(ref));
      this.#note(bytes, ++puts);
      return true;
    });
  }

  #note(requestBytes: number, txnOps: number): void {
    this.largest.requestBytes = Math.max(this.largest.requestBytes, requestBytes);
    this.largest.txnOps = Math.max(this.largest.txnOps, txnOps);
  }
}
