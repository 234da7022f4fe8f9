/**
 * Connections as the product has them: one for each direction, in order, with a hello that tells the length of the log.
 * A partition drops messages and leaves the connection up, so that no new hello helps.
 */
import type { Random } from '../../../cluster-node/shared/basics/random.ts';
import type { MemberSlot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { LogChecksumReport } from '../../../cluster-node/shared/contract/cluster/log-report.ts';
import type { PeerMessage } from '../../../cluster-node/shared/contract/cluster/peer.ts';
import { ReportedLogLength } from '../../../cluster-node/server/peer/reported-log-length.ts';
import type { VirtualTimeScheduler } from '../../../cluster-node/programs/simulator/scheduler.ts';
import type { ForgettingControl } from './controls.ts';
import type { ComparedNode } from './node.ts';

const PING_MS = 500;
const RETRY_MS = 1000;

/** From one node to another. */
export class Link {
  readonly from: ComparedNode;
  readonly to: ComparedNode;
  /** The length of the sender's log as the receiver knows it. */
  known = 0;
  /** The longest log that a message which arrived has rested on. Only the checker knows this. */
  reliedOn = 0;
  /** The receiver has named the sender's disk. */
  isRefused = false;
  /** Changes when the connection ends. */
  number = 0;
  isUp = false;
  /** The logs differed when the connection was made. Only the checker knows this. */
  differedAtHello = false;
  /** The lowest slot whose checksum has arrived on this connection. Only the checker knows this. */
  comparableFrom = Number.POSITIVE_INFINITY;
  connectedAtMs = 0;
  freeAtMs = 0;
  length: ReportedLogLength;

  constructor(from: ComparedNode, to: ComparedNode) {
    this.from = from;
    this.to = to;
    this.length = new ReportedLogLength(from);
  }
}

export class Network {
  links: Link[] = [];
  /** These hear only each other. */
  cutOff: readonly ComparedNode[] = [];
  readonly #time: VirtualTimeScheduler;
  readonly #random: Random;
  readonly #control: ForgettingControl;
  readonly #delayMs: number;

  constructor(time: VirtualTimeScheduler, control: ForgettingControl) {
    this.#time = time;
    this.#random = time.stream(1);
    this.#control = control;
    this.#delayMs = this.#random.pick([0.3, 2, 8]);
  }

  join(nodes: readonly ComparedNode[]): void {
    this.links = nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => new Link(from, to)));
  }

  onStart(node: ComparedNode): void {
    for (const link of this.links) {
      if (link.from === node) link.length = new ReportedLogLength(node);
      if (link.to === node) link.isRefused = false;
      if (link.from !== node && link.to !== node) continue;
      link.isUp = false;
      this.#connect(link, ++link.number, this.#random.gap(30));
    }
  }

  send(from: MemberSlot, to: MemberSlot, message: PeerMessage | LogChecksumReport): void {
    const link = this.link(from, to);
    const isCut = this.cutOff.includes(link.from) !== this.cutOff.includes(link.to);
    if (!link.isUp || isCut || ('kind' in message && this.link(to, from).isRefused)) return;
    const news = this.#control.tellsLengthWithMessages ? link.length.news() : null;
    const { votedUpTo } = link.from;
    this.#carry(link, () => {
      link.known = news ?? link.known;
      if ('kind' in message) {
        link.reliedOn = votedUpTo;
        return link.to.receive(from, message);
      }
      if (this.#time.nowMs < link.connectedAtMs + this.#control.losesReportsMs) return;
      link.comparableFrom = Math.min(link.comparableFrom, message.slot, message.echo?.slot ?? Infinity);
      link.to.comparison.onReport(from, this.#control.hears(message));
    });
  }

  link(from: MemberSlot, to: MemberSlot): Link {
    return this.links.find((link) => link.from.member === from && link.to.member === to) as Link;
  }

  #connect(link: Link, number: number, afterMs: number): void {
    const { from, to } = link;
    this.#time.after(afterMs, () => {
      if (link.number !== number || !from.isUp || !to.isUp) return;
      const told = this.#control.tellsLengthAtStart ? link.length.now : from.votedUpTo;
      link.isRefused = told < link.known;
      if (link.isRefused) return this.#connect(link, number, RETRY_MS);
      Object.assign(link, { known: told, isUp: true, differedAtHello: from.differsFrom(to), comparableFrom: Infinity });
      link.connectedAtMs = this.#time.nowMs;
      link.length.onWelcome();
      to.comparison.onConnected(from.member);
      from.comparison.onConnected(to.member);
      this.#ping(link, number);
    });
  }

  #ping(link: Link, number: number): void {
    this.#time.after(PING_MS, () => {
      if (link.number !== number || !link.from.isUp) return;
      const { votedUpTo } = link.from;
      this.#carry(link, () => (link.known = votedUpTo));
      this.#ping(link, number);
    });
  }

  #carry(link: Link, arrive: () => void): void {
    const { number } = link;
    const { nowMs } = this.#time;
    link.freeAtMs = Math.max(link.freeAtMs + 1e-6, nowMs + this.#random.gap(this.#delayMs));
    this.#time.after(link.freeAtMs - nowMs, () => {
      if (link.number === number && link.to.isUp) arrive();
    });
  }
}
