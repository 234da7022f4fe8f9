/** What the simulated nodes of one cluster share: time, the network, the decided values and their clients' history. */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import { DecidedLog } from './decided-log.ts';
import { exampleMember } from './example-member.ts';
import type { SimulatedRuntime } from './runtime.ts';
import { VirtualTimeScheduler } from './scheduler.ts';

const NETWORK_STREAM = 1;

export interface SimulatedWorldOptions {
  readonly memberCount: number;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
  /** The mean, like `syncMs`. */
  readonly roundTripMs: number;
  readonly syncMs: number;
}

/** One request as its client sees it. */
export interface SimulatedClientOperation {
  readonly client: number;
  readonly key: number;
  /** The number to write; null: a read. */
  readonly writes: number | null;
  readonly calledAtMs: number;
  /** null while the outcome is unknown, which may be for ever. */
  returned: { readonly atMs: number; readonly value: number } | null;
  /** The request certainly had and will have no effect. */
  isRefused: boolean;
}

export class SimulatedWorld extends VirtualTimeScheduler {
  readonly options: SimulatedWorldOptions;
  readonly log: DecidedLog;
  readonly history: SimulatedClientOperation[] = [];
  readonly receivers = new Map<MemberSlot, SimulatedRuntime>();
  /** The delay that faults add to a message on a link; null: the message is lost. */
  linkDelayMs: (from: MemberSlot, to: MemberSlot) => number | null = () => 0;
  readonly #random = this.stream(NETWORK_STREAM);
  readonly #lastArrivalMs = new Map<string, number>();

  constructor(seed: number, options: SimulatedWorldOptions) {
    super(seed);
    this.options = options;
    const voters = Array.from({ length: options.memberCount }, (_, at) => exampleMember(at + 1));
    this.log = new DecidedLog(firstConfiguration(voters));
  }

  /** The messages of a link keep their order. */
  send(from: MemberSlot, to: MemberSlot, message: PeerMessage): void {
    const faultMs = this.linkDelayMs(from, to);
    if (faultMs === null) return;
    const link = `${from}-${to}`;
    const dueMs = this.nowMs + faultMs + this.#random.gap(this.options.roundTripMs / 2);
    const arrivalMs = Math.max(dueMs, this.#lastArrivalMs.get(link) ?? 0);
    this.#lastArrivalMs.set(link, arrivalMs);
    this.after(arrivalMs - this.nowMs, () => this.receivers.get(to)?.receive(from, message));
  }
}
