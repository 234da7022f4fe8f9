/**
 * Tracks which requests were already applied. A request may appear in several slots, because its origin proposes it
 * again when the leader changes; only the first counts. No result is kept: the origin applies every slot itself and
 * answers at the first.
 *
 * An origin has one session per boot. Boots are random and not ordered, so a late command from an earlier boot must not
 * end the current session. The least recently used sessions beyond a bound are forgotten instead.
 */
import { NumberMap } from '../shared/basics/number-map.ts';
import { type Barrier, BARRIER_ORIGIN } from '../shared/contract/cluster/barrier.ts';
import type { RequestId } from '../shared/contract/cluster/peer.ts';
import type { CommandEnvelope } from './command.ts';
import { mixHash } from './running-checksum.ts';

interface Session {
  readonly boot: number;
  /** All lower sequences are finished. */
  floor: number;
  /** Applied sequences from `floor` on. */
  readonly applied: NumberMap<true>;
  /** `reach`: the highest sequence among `floor` and `applied`. `weight`: its multiplier in the checksum. */
  reach: number;
  readonly weight: number;
}

interface Origin {
  latest: Session;
  /** Sessions by boot number, least recently used first. */
  readonly sessions: Map<number, Session>;
}

/** A copy of a session's state. */
export interface ClientSessionState {
  readonly origin: number;
  readonly boot: number;
  readonly floor: number;
  /** Ascending. */
  readonly applied: Float64Array;
}

/** Boots remembered per origin. A command from an older boot can no longer be in flight. */
export const MAX_BOOTS_PER_ORIGIN = 64;

export class ClientSessions {
  /** A checksum of each session's progress, which every new request changes. Read-only outside this class. */
  checksum = 0;
  readonly #byOrigin = new Map<number, Origin>();

  /** True the first time that this request is seen, false from then on. */
  admit({ request, acknowledgedBelow }: CommandEnvelope): boolean {
    const session = this.#use(request);
    if (acknowledgedBelow > session.floor) finishBelow(session, acknowledgedBelow);
    this.#raiseReach(session, Math.max(request.sequence, session.floor));
    if (request.sequence < session.floor || session.applied.has(request.sequence)) return false;
    session.applied.set(request.sequence, true);
    return true;
  }

  /** The highest barrier of the latest generation that has applied one. */
  get barrier(): Barrier | null {
    const session = this.#byOrigin.get(BARRIER_ORIGIN)?.latest;
    return session === undefined ? null : { generationKey: session.boot, ballot: session.floor };
  }

  /** Copies all sessions: origins ascending, then the least recently used first. */
  states(): ClientSessionState[] {
    const origins = [...this.#byOrigin].sort(([left], [right]) => left - right);
    return origins.flatMap(([origin, { sessions }]) =>
      Array.from(sessions.values(), ({ boot, floor, applied }) => ({
        origin,
        boot,
        floor,
        applied: applied.keys(),
      })),
    );
  }

  /** Call this for each session, in the order of `states`. */
  restore({ origin, boot, floor, applied }: ClientSessionState): void {
    const session = this.#use({ origin, boot });
    session.floor = floor;
    for (const sequence of applied) session.applied.set(sequence, true);
    this.#raiseReach(session, Math.max(floor, applied.at(-1) ?? 0));
  }

  #raiseReach(session: Session, sequence: number): void {
    if (sequence <= session.reach) return;
    this.checksum = (this.checksum + Math.imul(sequence - session.reach, session.weight)) | 0;
    session.reach = sequence;
  }

  #use({ origin, boot }: Pick<RequestId, 'origin' | 'boot'>): Session {
    const known = this.#byOrigin.get(origin);
    if (known?.latest.boot === boot) return known.latest;
    const session = known?.sessions.get(boot) ?? newSession(origin, boot);
    if (!known) {
      this.#byOrigin.set(origin, { latest: session, sessions: new Map([[boot, session]]) });
      return session;
    }
    const { sessions } = known;
    known.latest = session;
    sessions.delete(boot);
    sessions.set(boot, session);
    if (sessions.size > MAX_BOOTS_PER_ORIGIN) {
      const oldest = sessions.values().next().value as Session;
      sessions.delete(oldest.boot);
      this.checksum = (this.checksum - Math.imul(oldest.reach, oldest.weight)) | 0;
    }
    return session;
  }
}

function newSession(origin: number, boot: number): Session {
  return { boot, floor: 0, applied: new NumberMap<true>(), reach: 0, weight: mixHash(origin, boot) | 1 };
}

/**
 * If the floor advances by at most this much, sequences are deleted one by one. It can jump further, because reads use
 * sequence numbers too.
 */
const NEAR = 256;

/** The cost depends on the number of stored sequences, not on how far the floor moves. */
function finishBelow(session: Session, floor: number): void {
  const { applied } = session;
  if (floor - session.floor <= NEAR)
    for (let sequence = session.floor; sequence < floor; sequence++) applied.delete(sequence);
  else for (const sequence of applied.keys()) if (sequence < floor) applied.delete(sequence);
  session.floor = floor;
}
