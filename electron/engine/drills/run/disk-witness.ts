/**
 * Compares what a node had acknowledged before its host lost power with what its disk held afterwards. The records of a
 * log are numbered, and a node acknowledges one only when the disk has reported it as synced. The witness remembers the
 * highest such number away from that disk. The next process says where the log ended before it wrote or fetched anything.
 */
import type { BriefNodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import type { DiskCheckAfterBoot } from '../../../contract/drills/drills.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import type { NodeDiskReader, LogAfterStop } from './disk-reading.ts';

export type NodeLogProgress = Pick<BriefNodeSample, 'startedAtUnixMs' | 'log'>;

export interface DurabilityWitnessDeps extends NodeDiskReader {
  glance(node: MemberStatus): Promise<NodeLogProgress>;
}

/** Watches one node. Its methods never reject. */
export class DurabilityWitness {
  readonly found: DiskCheckAfterBoot[] = [];
  readonly node: MemberStatus;
  readonly #host: string;
  readonly #deps: DurabilityWitnessDeps;
  #last: NodeLogProgress | null;
  #queue = Promise.resolve();
  #bootId: string | null = null;
  #drives: DiskCheckAfterBoot['drives'] = [];

  constructor(node: MemberStatus, host: string, deps: DurabilityWitnessDeps) {
    this.node = node;
    this.#host = host;
    this.#deps = deps;
    this.#last = node.sample;
  }

  /** Call before the fault, because the drive may not come back after it. */
  async prepare(): Promise<void> {
    [this.#bootId, this.#drives] = await Promise.all([this.#deps.bootId(this.node), this.#deps.drives(this.node)]);
  }

  /** `isFinal`: if the node does not answer now, no answer is to be expected, so its files are read instead. */
  poll(isFinal: boolean): Promise<void> {
    return (this.#queue = this.#queue.then(() => this.#poll(isFinal)));
  }

  /** True if the log from which this process started has already been checked. */
  knows({ startedAtUnixMs }: NodeLogProgress): boolean {
    return this.#last?.startedAtUnixMs === startedAtUnixMs;
  }

  async #poll(isFinal: boolean): Promise<void> {
    const last = this.#last;
    const now = await this.#deps.glance(this.node).catch(() => null);
    if (now === null && !isFinal) return;
    if (last !== null && last.startedAtUnixMs !== now?.startedAtUnixMs) await this.#judge(last, now);
    this.#last = now;
  }

  async #judge(last: NodeLogProgress, now: NodeLogProgress | null): Promise<void> {
    const bootId = await this.#deps.bootId(this.node);
    // Without a reboot, the page cache hides what is really on the disk.
    if (bootId !== null && bootId === this.#bootId) return;
    const hasBooted = bootId !== null && this.#bootId !== null;
    this.#bootId = bootId;
    const after = now === null && bootId !== null ? await this.#deps.log(this.node) : now?.log;
    const figures = compared(last.log, after ?? null);
    const holds = hasBooted || figures.holds === false ? figures.holds : null;
    this.found.push({ node: this.node.name, host: this.#host, drives: this.#drives, ...figures, holds });
  }
}

function compared(before: NodeLogProgress['log'], after: LogAfterStop | null) {
  const ends = { acknowledgedUpTo: before.syncedUpTo, foundUpTo: after?.foundUpTo ?? null };
  if (!after) return { ...ends, damages: null, holds: null };
  // Count only new damage, because a damaged region stays in the log after it is repaired.
  const damages = Math.max(0, after.damages - before.damages);
  return { ...ends, damages, holds: after.foundUpTo >= before.syncedUpTo && damages === 0 };
}
