/**
 * Compacts the history without a client: the leader proposes an ordinary compaction. Every node notes when it had
 * which revision, and stores that, so the schedule survives failovers and restarts. A node applies a revision only
 * after it was made, so delays can only keep more history than was asked for.
 */
import type { ClientApiBackend } from '../api/backend/backend.ts';
import type { AutoCompaction } from '../../shared/contract/cluster/cluster-settings.ts';
import type { RevisionAgeStore } from './revision-ages.ts';

const PROPOSAL_MS = 5000;
/** History is dropped in steps of this share of what is kept, because each compaction costs a pass over all versions. */
const STEP_RATIO = 0.1;

type Port = Pick<ClientApiBackend, 'machine' | 'propose'>;

export class AutoCompactor {
  readonly #port: Port;
  readonly #rule: AutoCompaction;
  readonly #ages: RevisionAgeStore | undefined;
  /** Oldest first. */
  readonly #noted: { readonly atMs: number; readonly revision: number }[] = [];
  #isProposing = false;

  constructor(port: Port, rule: AutoCompaction, ages?: RevisionAgeStore) {
    this.#ages = ages;
    this.#port = port;
    this.#rule = rule;
  }

  /** `nowMs` is monotonic. */
  compactIfDue(nowMs: number, leads: () => boolean): void {
    const rule = this.#rule;
    const due = rule.mode === 'periodic' ? this.#dueByAge(rule.retentionMs, nowMs) : this.#dueByCount(rule.revisions);
    if (due === null || due <= this.#oldestRevision || this.#isProposing || !leads()) return;
    this.#isProposing = true;
    // A failed proposal is repeated at the next check.
    void this.#port
      .propose({ kind: 'compact', request: { revision: BigInt(due), physical: false } }, PROPOSAL_MS)
      .catch(() => {})
      .finally(() => {
        this.#isProposing = false;
      });
  }

  get #oldestRevision(): number {
    return Math.max(1, this.#port.machine.history.compactedUpTo);
  }

  #dueByAge(retentionMs: number, nowMs: number): number | null {
    const noted = this.#noted;
    const stepMs = retentionMs * STEP_RATIO;
    // A running node saves the ages at every step, so count at most one step since the last save. Any more is downtime or a
    // wrong clock, and must not cause history to be compacted.
    if (noted.length === 0)
      for (const { revision, ageMs } of this.#ages?.load(stepMs) ?? []) noted.push({ atMs: nowMs - ageMs, revision });
    const last = noted.at(-1);
    if (last === undefined || nowMs - last.atMs >= stepMs) {
      noted.push({ atMs: nowMs, revision: this.#port.machine.revision });
      if (this.#port.machine.revision > this.#oldestRevision)
        void this.#ages?.save(noted.map(({ atMs, revision }) => ({ revision, ageMs: nowMs - atMs })));
    }
    const due = noted.findLast(({ atMs }) => nowMs - atMs >= retentionMs);
    if (due === undefined) return null;
    noted.splice(0, noted.indexOf(due));
    return due.revision;
  }

  #dueByCount(revisions: number): number | null {
    const due = this.#port.machine.revision - revisions;
    return due - this.#oldestRevision >= revisions * STEP_RATIO ? due : null;
  }
}
