/**
 * The leases of the faults that this process holds. Each ends by the monotonic clock, regardless of who injected it.
 */
import type { ActiveNodeFault, NodeFaultLease } from '../../shared/contract/faults/fault.ts';
import { applyFaultEffect, type FaultTargets } from './effects.ts';

interface Held {
  readonly lease: NodeFaultLease;
  readonly untilMs: number;
  readonly timer: NodeJS.Timeout;
  readonly ended: AbortController;
  droppedMessages: number;
  hasBitten: boolean;
}

interface NodeFaultsOptions extends FaultTargets {
  /** Monotonic milliseconds. */
  readonly nowMs: () => number;
  readonly onEnd: (faultId: string, reason: 'healed' | 'expired') => void;
}

export class NodeFaults {
  readonly #options: NodeFaultsOptions;
  readonly #held = new Map<string, Held>();

  constructor(options: NodeFaultsOptions) {
    this.#options = options;
  }

  /** Arms the deadline, then begins the effect. Renews and replaces a fault with the same id. */
  inject(lease: NodeFaultLease): ActiveNodeFault {
    const { faultId, ttlMs } = lease;
    const known = this.#release(faultId);
    const held: Held = {
      lease,
      untilMs: this.#options.nowMs() + ttlMs,
      timer: setTimeout(() => this.#end(faultId, 'expired'), ttlMs).unref(),
      ended: new AbortController(),
      droppedMessages: known?.droppedMessages ?? 0,
      hasBitten: known?.hasBitten ?? false,
    };
    this.#held.set(faultId, held);
    let cure: (() => void) | null = null;
    try {
      cure = this.#begin(held);
    } finally {
      if (cure) held.ended.signal.addEventListener('abort', cure);
      else this.#release(faultId);
    }
    return this.#view(held);
  }

  /** False when there was no such fault. */
  heal(faultId: string): boolean {
    return this.#end(faultId, 'healed');
  }

  list(): ActiveNodeFault[] {
    return [...this.#held.values()].map((held) => this.#view(held)).filter(({ remainingMs }) => remainingMs > 0);
  }

  close(): void {
    for (const faultId of this.#held.keys()) this.#release(faultId);
  }

  #begin(held: Held): (() => void) | null {
    const remainingMs = () => held.untilMs - this.#options.nowMs();
    const bites = () => {
      if (remainingMs() <= 0) return false;
      held.hasBitten = true;
      return true;
    };
    const drops = () => {
      if (!bites()) return false;
      held.droppedMessages += 1;
      return true;
    };
    const { fault, faultId } = held.lease;
    return applyFaultEffect(fault, { ...this.#options, faultId, ended: held.ended.signal, remainingMs, bites, drops });
  }

  #end(faultId: string, reason: 'healed' | 'expired'): boolean {
    if (!this.#release(faultId)) return false;
    this.#options.onEnd(faultId, reason);
    return true;
  }

  #release(faultId: string): Held | undefined {
    const held = this.#held.get(faultId);
    this.#held.delete(faultId);
    clearTimeout(held?.timer);
    held?.ended.abort();
    return held;
  }

  #view({ lease: { faultId, fault }, untilMs, droppedMessages, hasBitten }: Held): ActiveNodeFault {
    return { faultId, fault, remainingMs: Math.max(0, untilMs - this.#options.nowMs()), droppedMessages, hasBitten };
  }
}
