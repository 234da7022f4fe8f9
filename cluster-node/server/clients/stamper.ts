/** Gives this node's commands their time and author, if the cluster records them. */
import type { ClientApiBackend } from '../api/backend/backend.ts';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { type EncodedAuthor, LEASE_EXPIRY_AUTHOR } from '../../shared/contract/clients/stamp.ts';
import type { StoredStamp } from '../../kv/stamps.ts';
import { REPEAT_MS } from '../process/periodic-work.ts';
import { MajorityClock } from './majority-clock.ts';

const PROPOSAL_MS = 5000;
/** Stamp times are corrected once the majority's clock has been `byMs` behind the last stamp for `forMs`. */
const WRONG = { byMs: 60_000, forMs: 600_000 };

type Port = Pick<ClientApiBackend, 'machine' | 'propose' | 'self' | 'members' | 'isConnected'>;

interface RevisionStamperDeps {
  /** The setting `recordChanges`. */
  readonly isWanted: boolean;
  readonly nowMs: () => number;
  readonly nowUnixMs: () => number;
  readonly leads: () => boolean;
  readonly tell: (to: MemberSlot, unixMs: number) => void;
}

export class RevisionStamper {
  readonly #clock = new MajorityClock();
  readonly #port: Port;
  readonly #deps: RevisionStamperDeps;
  /** When this node last reported its clock to each connected member. */
  readonly #reportedAtMs = new Map<MemberSlot, number>();
  #adjustedAtMs = Number.NEGATIVE_INFINITY;
  #behindSinceMs: number | null = null;
  #isProposing = false;

  constructor(port: Port, deps: RevisionStamperDeps) {
    this.#port = port;
    this.#deps = deps;
  }

  /** undefined: the command gets no stamp. A given time is never stamped ahead of this cluster's clock. */
  stamp(author: EncodedAuthor = LEASE_EXPIRY_AUTHOR, atUnixMs = Infinity): StoredStamp | undefined {
    return this.#deps.isWanted ? { atUnixMs: Math.min(atUnixMs, this.unixMs()), author } : undefined;
  }

  /** True if this node has received no peer's clock since it started, so an error in its own clock would go uncorrected. */
  get isUnchecked(): boolean {
    if (this.#clock.hasHeardAnother || !this.#deps.isWanted) return false;
    const { members, self } = this.#port;
    return members.some(({ role, memberSlot }) => role === 'voter' && memberSlot !== self.memberSlot);
  }

  hear(from: MemberSlot, unixMs: number): void {
    this.#clock.hear(from, unixMs, this.#deps.nowMs());
    this.#adjustedAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Call this often; `nowMs` is monotonic. */
  tick(nowMs: number): void {
    this.#tellOthers(nowMs);
    if (!this.#deps.isWanted) return;
    const { revision, stamps } = this.#port.machine;
    const isBehind = stamps.lastUnixMs - this.unixMs() > WRONG.byMs && this.#clock.isAgreed;
    this.#behindSinceMs = isBehind ? (this.#behindSinceMs ?? nowMs) : null;
    const isWrong = nowMs - (this.#behindSinceMs ?? nowMs) >= WRONG.forMs;
    // Propose a stamp if the current revision has none. Otherwise no time before the first recorded write could be looked
    // up.
    const lacksTime = revision > Math.max(1, stamps.lastRevision);
    if (!(isWrong || lacksTime) || this.#isProposing || !this.#deps.leads()) return;
    this.#isProposing = true;
    // A failed proposal is repeated at the next call.
    void this.#port
      .propose({ kind: 'clock', request: { wrongUnixMs: isWrong ? stamps.lastUnixMs : 0 } }, PROPOSAL_MS)
      .catch(() => {})
      .finally(() => {
        this.#isProposing = false;
      });
  }

  /** The time that a stamp would get now. */
  unixMs(): number {
    const nowMs = this.#deps.nowMs();
    if (nowMs - this.#adjustedAtMs >= 1000) {
      this.#adjustedAtMs = nowMs;
      const { self, members } = this.#port;
      const voters = members.filter(({ role }) => role === 'voter').map(({ memberSlot }) => memberSlot);
      this.#clock.adjust({ member: self.memberSlot, unixMs: this.#deps.nowUnixMs() }, voters, nowMs);
    }
    return this.#clock.unixMsAt(nowMs);
  }

  /** Reports the clock even while this node records no stamps, because its peers may have begun recording. */
  #tellOthers(nowMs: number): void {
    const port = this.#port;
    for (const { memberSlot } of port.members) {
      if (!port.isConnected(memberSlot) || memberSlot === port.self.memberSlot) this.#reportedAtMs.delete(memberSlot);
      else if (nowMs - (this.#reportedAtMs.get(memberSlot) ?? Number.NEGATIVE_INFINITY) >= REPEAT_MS.clock) {
        this.#reportedAtMs.set(memberSlot, nowMs);
        this.#deps.tell(memberSlot, this.#deps.nowUnixMs());
      }
    }
  }
}
