/** Current problems of this node. An alarm is reported once, stays until it is cleared, and says what to do. */
import type { Alarm } from '../../shared/contract/common/alarms.ts';
import type { NodeEventLog } from './event-log.ts';
import { alarmEvent } from './event-text.ts';

export class AlarmRegistry {
  readonly #active = new Map<string, Alarm>();
  readonly #ends = new Map<string, { readonly atMs: number; readonly over: Alarm }>();
  readonly #eventLog: Pick<NodeEventLog, 'record'>;

  constructor(eventLog: Pick<NodeEventLog, 'record'>) {
    this.#eventLog = eventLog;
  }

  /** Kind and member identify the problem. Raising an active alarm again is reported only if it first names the system's error. */
  raise(alarm: Alarm): void {
    const before = this.#active.get(keyOf(alarm));
    const isNew = before === undefined || (alarm.systemError !== undefined && before.systemError === undefined);
    this.#active.set(keyOf(alarm), alarm);
    if (isNew) this.#eventLog.record(alarmEvent(alarm));
  }

  /** For a problem that shows only now and then: the alarm ends unless it is raised again within `ms`. */
  raiseFor(alarm: Alarm, { ms, overText }: { readonly ms: number; readonly overText: string }): void {
    this.raise(alarm);
    this.#ends.set(keyOf(alarm), { atMs: performance.now() + ms, over: { ...alarm, text: overText } });
  }

  /** Call this often, with `performance.now()`. */
  tick(nowMs: number): void {
    for (const [key, { atMs, over }] of this.#ends) {
      if (nowMs < atMs) continue;
      this.#ends.delete(key);
      this.clear(over);
    }
  }

  /** The text says that the problem is over. */
  clear(alarm: Alarm): void {
    if (this.#active.size > 0 && this.#active.delete(keyOf(alarm)))
      this.#eventLog.record(alarmEvent(alarm, { isOver: true }));
  }

  /** Oldest first. */
  list(): Alarm[] {
    return [...this.#active.values()];
  }
}

const keyOf = ({ kind, memberSlot }: Alarm) => `${kind} ${memberSlot}`;
