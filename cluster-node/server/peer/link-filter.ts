/** Applies faults to the links of this node: messages vanish or wait, and connections stay up. */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { Link } from '../../shared/contract/faults/fault.ts';

/** Further messages are lost, as they are when a connection's queue is full. */
const MAX_WAITING_BYTES = 32 * 1024 * 1024;

/** What one fault does. Each function is called once for every message on one of the links. */
interface LinkRule {
  readonly links: readonly Link[];
  readonly dropsSent?: () => boolean;
  readonly dropsReceived?: () => boolean;
  readonly delayMs?: () => number;
}

interface AppliedRule extends LinkRule {
  readonly to: ReadonlySet<MemberSlot>;
  readonly from: ReadonlySet<MemberSlot>;
}

export class LinkFaultFilter {
  readonly #self: MemberSlot;
  readonly #lines = new Map<MemberSlot, DelayLine>();
  #rules: readonly AppliedRule[] = [];

  constructor(self: MemberSlot) {
    this.#self = self;
  }

  /** Returns the function that removes the rule and sends what it has delayed. */
  add(rule: LinkRule): () => void {
    const to = new Set(rule.links.filter((link) => link.from === this.#self).map((link) => link.to));
    const from = new Set(rule.links.filter((link) => link.to === this.#self).map((link) => link.from));
    const applied = { ...rule, to, from };
    this.#rules = [...this.#rules, applied];
    return () => {
      this.#rules = this.#rules.filter((other) => other !== applied);
      if (rule.delayMs) for (const member of to) this.#lines.get(member)?.flush();
    };
  }

  /** Whether a message to this member is dropped. The sender calls this. */
  dropsTo(member: MemberSlot): boolean {
    let drops = false;
    for (const rule of this.#rules) if (rule.to.has(member) && rule.dropsSent?.()) drops = true;
    return drops;
  }

  /** Whether a message from this member is dropped. The receiver calls this. */
  dropsFrom(member: MemberSlot): boolean {
    let drops = false;
    for (const rule of this.#rules) if (rule.from.has(member) && rule.dropsReceived?.()) drops = true;
    return drops;
  }

  /** Whether messages to this member must go through `delay`. */
  delaysTo(member: MemberSlot): boolean {
    for (const rule of this.#rules) if (rule.delayMs && rule.to.has(member)) return true;
    return false;
  }

  /** Calls `send` after the delays of all rules on the link. */
  delay(member: MemberSlot, bytes: number, send: () => void): void {
    const rules = this.#rules.filter((rule) => rule.to.has(member));
    const delayMs = rules.reduce((sum, rule) => sum + (rule.delayMs?.() ?? 0), 0);
    const line = this.#lines.get(member) ?? new DelayLine();
    this.#lines.set(member, line);
    line.push({ dueMs: performance.now() + delayMs, bytes, send });
  }
}

interface Waiting {
  readonly dueMs: number;
  readonly bytes: number;
  readonly send: () => void;
}

/** Messages that wait on a slow link. None overtakes another, as on a TCP connection. */
class DelayLine {
  readonly #waiting: Waiting[] = [];
  #bytes = 0;
  #timer: NodeJS.Timeout | undefined;

  push(message: Waiting): void {
    if (this.#bytes >= MAX_WAITING_BYTES) return;
    this.#bytes += message.bytes;
    if (this.#waiting.push(message) === 1) this.#sendUpTo(performance.now());
  }

  /** Sends all messages now. */
  flush(): void {
    this.#sendUpTo(Number.POSITIVE_INFINITY);
  }

  #sendUpTo(nowMs: number): void {
    clearTimeout(this.#timer);
    const firstLater = this.#waiting.findIndex(({ dueMs }) => dueMs > nowMs);
    for (const { bytes, send } of this.#waiting.splice(0, firstLater === -1 ? this.#waiting.length : firstLater)) {
      this.#bytes -= bytes;
      send();
    }
    const [next] = this.#waiting;
    if (next) this.#timer = setTimeout(() => this.#sendUpTo(performance.now()), Math.max(0, next.dueMs - nowMs));
  }
}
