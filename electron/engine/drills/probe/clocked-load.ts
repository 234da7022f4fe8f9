/**
 * Calls that are due by the clock, whether or not earlier ones have been answered. Clients that wait for their answers make
 * hardly any calls during a stall, so it would hardly count.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { EtcdClient } from '../../etcd/client.ts';
import type { Load } from '../file/load.ts';
import { callErrorOf } from './ask-key.ts';
import { CALL_TIMEOUT_MS } from './load.ts';
import type { ProbeLog } from './probe-log.ts';

const KEYS = 100;
/** Each keeps its node until a call fails. */
const CALLERS = 15;

interface LoadParts {
  readonly prefix: string;
  readonly log: ProbeLog;
  readonly clientAt: (turn: number) => Pick<EtcdClient, 'get' | 'put'>;
  readonly isStopped: () => boolean;
  readonly pause?: (ms: number) => Promise<unknown>;
}

/** Resolves when the drill has stopped and all calls have ended. */
export async function makeLoad(
  load: Load,
  { prefix, log, clientAt, isStopped, pause = delay }: LoadParts,
): Promise<void> {
  const value = randomBytes(load.valueBytes);
  const turns = new Map<number, number>();
  const open = new Set<Promise<void>>();
  const nowMs = () => log.startedAtMs + log.elapsedMs;
  const call = async (number: number, dueMs: number) => {
    if (nowMs() > dueMs + CALL_TIMEOUT_MS)
      return log.failed({ kind: 'notSent', message: "the console's computer cannot keep up with the rate" }, dueMs);
    const caller = number % CALLERS;
    const turn = turns.get(caller) ?? caller;
    const key = `${prefix}${Math.floor(number / 2) % KEYS}`;
    try {
      await (number % 2 === 0 ? clientAt(turn).put(key, value) : clientAt(turn).get(key));
      // Only writes that are checked for loss count as writes.
      log.answered({ calledAt: dueMs, returnedAt: nowMs(), isWrite: false });
    } catch (error) {
      log.failed(callErrorOf(error), dueMs);
      turns.set(caller, Math.max(turns.get(caller) ?? 0, turn + 1));
    }
  };
  const beganMs = nowMs();
  const dueAt = (number: number) => beganMs + (number * 1000) / load.rate;
  for (let next = 0; !isStopped() && log.elapsedMs < load.lastsMs; await pause(Math.max(1, dueAt(next) - nowMs())))
    for (const upToMs = nowMs(); dueAt(next) <= upToMs; next++) {
      const made = call(next, dueAt(next)).finally(() => open.delete(made));
      open.add(made);
    }
  await Promise.all(open);
}
