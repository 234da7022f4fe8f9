/** What happens in one seed, in words and in figures, and the first promise that is broken. */
import type { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';

export type Invariant =
  | 'acknowledged writes are kept'
  | 'no outage without consent'
  | 'one side takes writes'
  | 'both sides are one service'
  | 'only a loss needs consent'
  | 'one seed for each generation'
  | 'one holder of the lock'
  | 'looking changes nothing'
  | 'run again ends like one run'
  | 'a stopped node stays stopped'
  | 'the remedies lead to a serving cluster'
  | 'the verdict is what clients see'
  | 'every console gives the same answers'
  | 'no command fails for slowness'
  | 'every command ends'
  | 'no internal error';

export interface Broken {
  readonly invariant: Invariant;
  readonly detail: string;
}

const FINGERPRINT = /SHA256:[0-9a-f]{64}/g;

export class Story {
  /** Commands and events. */
  readonly lines: string[] = [];
  /** The same, with every step and every script between them. */
  readonly trace: string[] = [];
  /** How often each thing happened. */
  readonly seen: Record<string, number> = {};
  violation: Broken | null = null;
  readonly #scheduler: VirtualTimeScheduler;
  readonly #fingerprints = new Set<string>();

  constructor(scheduler: VirtualTimeScheduler) {
    this.#scheduler = scheduler;
  }

  tell(text: string): void {
    if (this.violation === null) this.lines.push(this.note(text));
  }

  note(text: string): string {
    const line = `${inSeconds(this.#scheduler.nowMs).padStart(10)}  ${text.replaceAll(FINGERPRINT, (one) => this.#nameOf(one))}`;
    if (this.violation === null) this.trace.push(line);
    return line;
  }

  count(name: string, times = 1): void {
    this.seen[name] = (this.seen[name] ?? 0) + times;
  }

  /** Ends the seed. */
  fail(invariant: Invariant, detail: string): void {
    this.tell(`BROKEN: ${invariant}: ${detail}`);
    this.violation ??= { invariant, detail };
  }

  /** Keys are truly random, so the story numbers them. */
  #nameOf(fingerprint: string): string {
    return `SHA256:#${[...this.#fingerprints.add(fingerprint)].indexOf(fingerprint) + 1}`;
  }
}

export function inSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(3)} s`;
}
