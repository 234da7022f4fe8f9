/** What must hold although disks forget. It reads the nodes' real logs, never their checksums. */
import { majorityOf } from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';
import type { Link } from './network.ts';
import type { ComparedNode } from './node.ts';

export class Checker {
  /** From then on, an alarm has a reason. */
  hasDiffered = false;
  readonly #nodes: readonly ComparedNode[];
  /** Nodes that were found odd. */
  readonly #odd = new Set<ComparedNode>();

  constructor(nodes: readonly ComparedNode[]) {
    this.#nodes = nodes;
  }

  /** The node gives a client an answer. */
  onServes(node: ComparedNode): void {
    if (this.#isOutnumbered(node) || (this.#odd.has(node) && this.#nodes.some((other) => node.differsFrom(other))))
      throw new Violation('a replica that differs never serves', `member ${node.member}`);
  }

  onLearns({ from, to, differedAtHello }: Link): void {
    if (differedAtHello)
      throw new Violation('logs that differ never mix', `member ${to.member} learns from ${from.member}`);
  }

  onVote({ from, to, comparableFrom }: Link): void {
    if (comparableFrom > to.applied.length)
      throw new Violation('only compared nodes vote for an invitee', `member ${to.member} counts ${from.member}`);
  }

  /** Call this often. */
  look(): void {
    for (const node of this.#nodes.filter(({ isUp }) => isUp)) {
      const { standing } = node.comparison;
      if (this.#odd.has(node) && node.takesCalls) this.onServes(node);
      if (standing !== 'odd' && standing !== 'split') continue;
      this.hasDiffered ||= this.#nodes.some((other) => node.differsFrom(other));
      if (!this.hasDiffered) throw new Violation('no false alarm', `member ${node.member} is ${standing}`);
      if (standing !== 'odd' || this.#odd.has(node)) continue;
      this.#odd.add(node);
      if (this.#nodes.filter((other) => node.differsFrom(other)).length < this.#majority)
        throw new Violation('only a majority makes a node odd', `member ${node.member}`);
    }
  }

  /** `lost`: for a node whose disk forgot, the nodes that had relied on what it forgot. Call this once the nodes have met again. */
  checkDisks(links: readonly Link[], lost: ReadonlyMap<ComparedNode, ReadonlySet<ComparedNode>>): void {
    for (const { from, to, isRefused } of links) {
      const what = `member ${from.member}, as seen by member ${to.member}`;
      if (isRefused && !lost.has(from)) throw new Violation('no false alarm', `the disk of ${what}`);
      if (!isRefused && lost.get(from)?.has(to)) throw new Violation('a disk that forgot is named', what);
    }
  }

  /** All nodes have been up and connected for a while. */
  atRest(): void {
    for (const node of this.#nodes) {
      const other = this.#nodes.find((one) => node.differsFrom(one) && one.takesCalls);
      if (other !== undefined && node.takesCalls)
        throw new Violation('a difference is found', `members ${node.member} and ${other.member}`);
    }
  }

  get #majority(): number {
    return majorityOf(this.#nodes.length);
  }

  #isOutnumbered(node: ComparedNode): boolean {
    return this.#nodes.filter((other) => node.differsFrom(other)).length >= this.#majority;
  }
}
