/** Events of this node: each is written to its log, kept for the admin socket, and passed to listeners. */
import type { Logger } from 'pino';
import type { PaxosCoreEvent } from '../../paxos/interface.ts';
import type { NodeEvent } from '../../shared/contract/calls/admin.ts';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { type LogDamage, logDamageAlarms } from '../../storage/log/damage.ts';
import { LogRateLimiter } from '../net/line-limit.ts';
import type { NodeMeters } from '../telemetry/sample.ts';
import { alarmEvent, logMessageOf, nodeEventOf } from './event-text.ts';

/** Limit for events that other nodes can cause with every message. */
const COMPLAINTS = { atMost: 20, perMs: 10_000 };
const KEPT_EVENTS = 500;

export class NodeEventLog {
  readonly #listeners = new Set<(event: PaxosCoreEvent) => void>();
  readonly #complaints = new LogRateLimiter(COMPLAINTS);
  readonly #logger: Logger;
  readonly #nameOf: (member: MemberSlot) => string;
  readonly #meters: Pick<NodeMeters, 'leaderChanges' | 'tally'>;
  /** The latest events of this run, for the admin socket. */
  readonly #events: NodeEvent[] = [];
  #nextSequence = 1;
  #follower: ((event: NodeEvent) => void) | null = null;

  constructor(options: {
    readonly logger: Logger;
    readonly meters: Pick<NodeMeters, 'leaderChanges' | 'tally'>;
    readonly nameOf: (member: MemberSlot) => string;
  }) {
    this.#meters = options.meters;
    this.#logger = options.logger;
    this.#nameOf = options.nameOf;
  }

  record(event: Pick<NodeEvent, 'kind' | 'text'> & Partial<Omit<NodeEvent, 'sequence' | 'atUnixMs'>>): void {
    const added = { sequence: this.#nextSequence++, atUnixMs: Date.now(), ballot: null, memberSlot: null, ...event };
    if (this.#events.push(added) > KEPT_EVENTS) this.#events.shift();
    const { sequence, kind, ballot, memberSlot } = added;
    this.#logger.info({ event: kind, sequence, ballot, memberSlot }, logMessageOf(added));
    this.#follower?.(added);
  }

  /** Passes all past and future events to a single subscriber. */
  follow(follower: (event: NodeEvent) => void): void {
    for (const event of this.after(0)) follower(event);
    this.#follower = follower;
  }

  /** Records another node's misbehaviour. Only some of these events are logged and the rest are counted, so that they cannot fill the log. */
  complain(event: Parameters<NodeEventLog['record']>[0]): void {
    const leftOut = this.#complaints.next();
    if (leftOut === null) return;
    this.record(
      leftOut === 0 ? event : { ...event, text: `${event.text} (${leftOut} earlier warnings were suppressed)` },
    );
  }

  /**
   * Reports damage found in the log. Entries that were repaired still look damaged until their segment is trimmed, so
   * they raise no alarm.
   */
  onDamages(damages: readonly LogDamage[], isDataMissing: boolean): void {
    for (const alarm of logDamageAlarms(damages))
      if (isDataMissing) this.record(alarmEvent(alarm));
      else this.#logger.warn(`nothing to repair, no data is missing; ${alarm.text}`);
  }

  /** A protocol event. */
  onCoreEvent(event: PaxosCoreEvent): void {
    if (event.kind === 'becameLeader' || event.kind === 'leaderChanged') this.#meters.leaderChanges += 1;
    const lateMs = event.kind === 'steppedDown' ? this.#meters.tally.sinceStandstillMs(performance.now()) : 0;
    const content = { ...nodeEventOf(event, this.#nameOf), ...(lateMs > 0 && { lateMs: Math.round(lateMs) }) };
    if (event.kind === 'digestMismatch' || event.kind === 'absurdPromise') this.complain(content);
    else this.record(content);
    for (const listener of this.#listeners) listener(event);
  }

  /** Calls back at every protocol event until the returned function is called. */
  listen(listener: (event: PaxosCoreEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Oldest first, at most 500. */
  after(sequence: number): NodeEvent[] {
    return this.#events.filter((event) => event.sequence > sequence);
  }
}
