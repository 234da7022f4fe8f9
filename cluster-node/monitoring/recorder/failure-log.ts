/** Records which clients and duties keep failing, with their last errors. Samples have no room for names and texts. */
import { type DutyFailure, FAILURE_REPEAT_MS } from '../../shared/contract/calls/recording.ts';
import {
  type ClientLockout,
  type ClientServiceReport,
  isUnanswered,
  lastingFailuresIn,
} from '../../shared/contract/clients/serving.ts';
import type { FlightRecorder, NewRecorderEvent } from './recorder.ts';

/** A failure whose error has changed is recorded again after this long. */
const CHANGE_MS = 30_000;
/** A flood of failing clients must not displace the other events. */
const MAX_CLIENTS = 3;

interface Recorded {
  readonly event: NewRecorderEvent;
  readonly atMs: number;
}

export class LastingFailureLog {
  readonly #recorder: Pick<FlightRecorder, 'event'>;
  readonly #recorded = new Map<string, Recorded>();

  constructor(recorder: Pick<FlightRecorder, 'event'>) {
    this.#recorder = recorder;
  }

  /** Call it for each sample. `nowMs` is monotonic. */
  take(serving: ClientServiceReport, duties: readonly DutyFailure[], nowMs: number): void {
    const events = new Map<string, NewRecorderEvent>();
    // In an outage no client gets a response. The samples show that.
    for (const lockout of lastingFailuresIn(serving).slice(0, MAX_CLIENTS).reverse())
      if (!isUnanswered(lockout.failure) || serving.refused?.includes(lockout))
        events.set(`${lockout.failure} ${lockout.client}`, {
          kind: 'clientFails',
          text: sightingOf(lockout),
          lockout,
        });
    for (const duty of duties) {
      const kind = this.#recorded.has(duty.condition) ? 'dutyStillFails' : 'dutyFailed';
      events.set(duty.condition, { kind, text: `reported: ${duty.text}`, duty });
    }
    for (const [key, { event }] of this.#recorded) {
      if (events.has(key)) continue;
      this.#recorded.delete(key);
      if (event.duty) this.#recorder.event({ kind: 'dutyResumed', text: `no longer ${event.text}`, duty: event.duty });
    }
    for (const [key, event] of events) {
      const before = this.#recorded.get(key);
      const waitMs = before && errorIn(before.event) === errorIn(event) ? FAILURE_REPEAT_MS : CHANGE_MS;
      if (before !== undefined && nowMs - before.atMs < waitMs) continue;
      this.#recorded.set(key, { event, atMs: nowMs });
      this.#recorder.event(event);
    }
  }
}

function sightingOf({ client, failure }: ClientLockout): string {
  if (failure === 'unreachable') return `got no reply on a connection of ${client}`;
  if (failure === 'keysMissing') return `saw the reads of ${client} find no key after a deletion`;
  return `saw the requests of ${client} fail again and again`;
}

const errorIn = ({ lockout, duty, text }: NewRecorderEvent) => (lockout ?? duty)?.lastError ?? text;
