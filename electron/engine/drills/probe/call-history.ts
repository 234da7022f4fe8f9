/** Records the probe's calls, and judges them at the end. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import type { DrillMetrics } from '../../../contract/drills/drills.ts';
import type { HistoryOperation } from '../checker/history.ts';
import { type KeyState, type KeyValueOutput, keyValueModel } from '../checker/key-value.ts';
import { countLateWrites, type SentWrite } from '../checker/late-writes.ts';
import { checkLinearizable } from '../checker/linearizability.ts';
import { type KeyOperationInput, receiptKeyOf } from './ask-key.ts';
import { PROBE_KEY_COUNT } from './load.ts';

/**
 * After this many calls, the clients switch to new keys. The checker takes one key at a time, and is fast on short
 * histories.
 */
const CALLS_PER_KEY = 200;
/** The checker's limit for each key: about half a second. */
const MAX_CHECK_STEPS = 5_000_000;

type Call = HistoryOperation<KeyOperationInput, KeyValueOutput>;
type WriteInput = Exclude<KeyOperationInput, { kind: 'get' }>;
type Judged = Pick<DrillMetrics, 'lostWrites' | 'lateWrites' | 'linearizable' | 'counterexample'>;

/** All keys of the probe, as they were read after the load. */
export interface FinalProbeRead {
  readonly calledAt: number;
  readonly returnedAt: number;
  readonly keys: ReadonlyMap<string, KeyState | null>;
}

export const isWrite = ({ kind }: KeyValueOutput): boolean => kind === 'put' || kind === 'swapped';

export class CallHistory {
  readonly #calls: Call[] = [];
  /** Includes writes that should certainly have had no effect. */
  readonly #failedWrites: { input: WriteInput; calledAt: number; failedAt: number }[] = [];
  readonly #clients = ['final read'];

  /** Returns the client's number. */
  addClient(name: string): number {
    return this.#clients.push(name) - 1;
  }

  add(call: Call): void {
    this.#calls.push(call);
  }

  addFailedWrite(
    call: { client: number; input: WriteInput; calledAt: number },
    { failedAt, outcomeIsUnknown }: { failedAt: number; outcomeIsUnknown: boolean },
  ): void {
    this.#failedWrites.push({ ...call, failedAt });
    if (outcomeIsUnknown) this.add({ ...call, returned: null });
  }

  drawKey(random: Random): string {
    return `k${PROBE_KEY_COUNT * Math.floor(this.#calls.length / (PROBE_KEY_COUNT * CALLS_PER_KEY)) + random.integer(1, PROBE_KEY_COUNT)}`;
  }

  /** `final` null: the cluster could not be read. */
  async judge(final: FinalProbeRead | null): Promise<Judged> {
    const lost = this.#calls.flatMap(({ input, returned }) =>
      input.kind !== 'get' && returned && isWrite(returned.output) && !final?.keys.has(receiptKeyOf(input.value))
        ? [input]
        : [],
    );
    const lostWrites = final && lost.length;
    const lateWrites = final && countLateWrites(this.#writes(final));
    const byKey = Map.groupBy(this.#calls, ({ input }) => input.key);
    // A lost write may have been overwritten before anybody read its key. Then only its receipt shows the violation.
    if (final && lost[0]) byKey.set(receiptKeyOf(lost[0].value), this.#writeOfReceipt(lost[0]));
    let linearizable: boolean | null = true;
    for (const [key, calls] of byKey) {
      await nextTurn();
      const verdict = checkLinearizable(keyValueModel, final ? [...calls, readOf(key, final)] : calls, MAX_CHECK_STEPS);
      if (verdict.kind === 'unknown') linearizable = null;
      if (verdict.kind !== 'violation') continue;
      const counterexample = verdict.calls.map(({ client, calledAt, returned, text }) => ({
        client: this.#clients[client] ?? '',
        calledAtMs: calledAt,
        returnedAtMs: returned?.at ?? calledAt,
        text,
      }));
      return { lostWrites, lateWrites, linearizable: false, counterexample };
    }
    return { lostWrites, lateWrites, linearizable, counterexample: [] };
  }

  /** The receipt of a failed write shows whether it took effect, and in which revision. */
  #writes({ keys }: FinalProbeRead): SentWrite[] {
    const succeeded = this.#calls.flatMap(({ input: { key }, calledAt, returned }) =>
      returned && 'revision' in returned.output
        ? { key, calledAt, failedAt: null, position: returned.output.revision }
        : [],
    );
    const failed = this.#failedWrites.map(({ input: { key, value }, calledAt, failedAt }) => {
      return { key, calledAt, failedAt, position: keys.get(receiptKeyOf(value))?.modRevision ?? null };
    });
    return [...succeeded, ...failed];
  }

  #writeOfReceipt(write: WriteInput): Call[] {
    const call = this.#calls.find(({ input }) => input === write);
    if (!call?.returned || !('revision' in call.returned.output)) return [];
    const returned = {
      at: call.returned.at,
      output: { kind: 'put', revision: call.returned.output.revision },
    } as const;
    return [{ ...call, input: { kind: 'put', key: receiptKeyOf(write.value), value: '""' }, returned }];
  }
}

function readOf(key: string, { calledAt, returnedAt, keys }: FinalProbeRead): Call {
  const output = { kind: 'get', found: keys.get(key) ?? null } as const;
  return { client: 0, input: { kind: 'get', key }, calledAt, returned: { at: returnedAt, output } };
}
