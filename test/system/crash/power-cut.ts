/** Power cuts for real nodes. A killed process leaves all that it wrote, so its data directory is rebuilt from the disk model. */
import { mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { testProgram } from '../../fixtures/built.ts';
import { DiskModel, type Outcome, readTree, type Tree, writeImage } from '../../fixtures/power-cut/disk-model.ts';
import { JOURNAL_VARIABLE, type JournalOptions, readJournal } from '../../fixtures/power-cut/journal.ts';
import type { TestNode } from '../../fixtures/test-cluster.ts';

const SYNCS_WITHIN_MS = 1000;
/** Long enough for a premature acknowledgement to reach the client. */
const SYNC_MS = 4;

export class PowerSwitch {
  readonly node: TestNode;
  readonly #options: Required<JournalOptions>;
  #atStart: Tree;

  /** The node must not be running. */
  constructor(node: TestNode) {
    const root = join(realpathSync(node.dir), 'data');
    mkdirSync(root, { recursive: true, mode: 0o700 });
    this.node = node;
    this.#options = { root, journalPath: `${root}.journal`, killSwitch: `${root}.kill`, syncMs: SYNC_MS };
    this.#atStart = this.#beginJournal();
    node.nodeOptions = ['--require', testProgram('disk-journal')];
    node.startsWith = ['env', `${JOURNAL_VARIABLE}=${JSON.stringify(this.#options)}`];
  }

  /** Kills the node during its next sync, or after a second without one. */
  async killInSync(): Promise<void> {
    writeFileSync(this.#options.killSwitch, '');
    await Promise.race([this.node.exited(), pause(SYNCS_WITHIN_MS)]);
    await this.node.kill();
    rmSync(this.#options.killSwitch);
  }

  /** For a node that was killed. A faulty drive also treats the last `forget` overwrites of each file as unsynced. */
  cut(outcome: Outcome, { forget = 0 } = {}): void {
    const disk = new DiskModel(this.#atStart);
    for (const event of readJournal(this.#options.journalPath)) disk.apply(event);
    if (forget > 0) disk.forgetSyncs(forget);
    writeImage(this.#options.root, disk.image(outcome));
    this.#atStart = this.#beginJournal();
  }

  #beginJournal(): Tree {
    writeFileSync(this.#options.journalPath, '');
    return readTree(this.#options.root);
  }
}
