/**
 * An open-loop load: calls are sent on schedule, whether or not earlier calls were answered. Clients that wait for
 * replies make few calls during a stall, so the stall would barely show in their statistics.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { EtcdClient } from '../../hosts/etcd/client.ts';
import type { DrillLoad } from '../file/load.ts';
import { Ended } from '../file/verdict.ts';
import { callErrorOf } from './ask-key.ts';
import type { ProbeCallStats } from './probe-log.ts';

const KEYS = 100;
/** Each caller keeps its node until a call fails. */
const CALLERS = 15;
/**
 * The most calls to send in one burst. A console that falls behind must still read answers, check the abort conditions
 * and heal faults.
 */
const CALLS_AT_ONCE = 100;
/** A call that the console could not send within this time is left out. */
const MAX_LATE_MS = 500;
const MIN_SENT_SHARE = 0.95;

interface LoadDeps {
  readonly prefix: string;
  readonly log: ProbeCallStats;
  readonly clientAt: (attempt: number) => Pick<EtcdClient, 'get' | 'put'>;
  readonly isStopped: () => boolean;
  readonly pause?: (ms: number) => Promise<unknown>;
}

/** Resolves when the drill has stopped and all calls have ended. null: the console kept up with the rate. */
export async function generateDrillLoad(
  load: DrillLoad,
  { prefix, log, clientAt, isStopped, pause = delay }: LoadDeps,
): Promise<Ended | null> {
  const value = randomBytes(load.valueBytes);
  const attempts = new Map<number, number>();
  const open = new Set<Promise<void>>();
  const nowMs = () => log.startedAtMs + log.elapsedMs;
  const call = async (number: number, dueMs: number) => {
    const caller = number % CALLERS;
    const attempt = attempts.get(caller) ?? caller;
    const key = `${prefix}${Math.floor(number / 2) % KEYS}`;
    try {
      await (number % 2 === 0 ? clientAt(attempt).put(key, value) : clientAt(attempt).get(key));
      // The load's puts do not count as writes, because they are not checked for loss.
      log.answered({ calledAt: dueMs, returnedAt: nowMs(), isWrite: false });
    } catch (error) {
      log.failed(callErrorOf(error), dueMs);
      attempts.set(caller, Math.max(attempts.get(caller) ?? 0, attempt + 1));
    }
  };
  const beganMs = nowMs();
  const dueAt = (number: number) => beganMs + (number * 1000) / load.rate;
  let [next, sent] = [0, 0];
  while (!isStopped() && log.elapsedMs < load.lastsMs) {
    const upToMs = nowMs();
    while (dueAt(next) < upToMs - MAX_LATE_MS) next++;
    for (const end = next + CALLS_AT_ONCE; next < end && dueAt(next) <= upToMs; next++, sent++) {
      const made = call(next, dueAt(next)).finally(() => open.delete(made));
      open.add(made);
    }
    await pause(Math.max(1, dueAt(next) - nowMs()));
  }
  await Promise.all(open);
  if (sent >= MIN_SENT_SHARE * next) return null;
  const reached = Math.floor((load.rate * sent) / next);
  return new Ended(
    'unknown',
    `this computer sent only ${reached} of ${load.rate} requests per second. Lower "rate", or run the drill from a computer with more CPU to spare`,
  );
}
