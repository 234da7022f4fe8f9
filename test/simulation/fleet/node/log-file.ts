/** A node's log: the simulator's disk, whose synced records are also the lines of a file in the data folder. */
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import type { FaultySlot } from '../../../../cluster-node/shared/contract/cluster/peer.ts';
import type { DurablePaxosRecord, RecoveredPaxosState } from '../../../../cluster-node/paxos/interface.ts';
import type { CoreLoopDeps } from '../../../../cluster-node/server/loop/core-loop.ts';
import { MemoryDisk } from '../../../../cluster-node/programs/simulator/memory-disk.ts';
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import { logSegmentPath } from '../../../../cluster-node/storage/log/commands.ts';
import { type Files, textAt } from './machine.ts';

export const LOG_FILE = logSegmentPath(1);
const MEAN_SYNC_MS = 2;
const DAMAGED = /^damaged (\d+) (\d+)$/;

/** What a log's text holds. */
export class LogContent extends MemoryDisk {
  text: string;
  /** The number of records. */
  syncedUpTo = 0;
  /** The ballot of each damaged record, by its slot. */
  readonly #damaged = new Map<number, number>();

  constructor(text: string) {
    super();
    this.text = text;
    for (const line of text.split('\n').slice(0, -1)) {
      const [, slot, ballot] = DAMAGED.exec(line) ?? [];
      if (slot === undefined) super.keep(recordIn(line));
      else this.#damaged.set(Number(slot), Number(ballot));
      this.syncedUpTo += 1;
    }
  }

  get acceptedUpTo(): number {
    return Math.max(0, this.entries.length - 1, ...this.#damaged.keys());
  }

  get knownDecidedUpTo(): number {
    return this.decidedUpTo;
  }

  override recover(decidedUpTo = this.decidedUpTo): RecoveredPaxosState {
    const faulty: FaultySlot[] = [...this.#damaged]
      .filter(([slot]) => slot > decidedUpTo && this.entry(slot) === undefined)
      .map(([slot, ballot]) => ({ slot, ballot }))
      .toSorted((one, other) => one.slot - other.slot);
    return { ...super.recover(decidedUpTo), faulty };
  }

  protected override keep(record: DurablePaxosRecord): void {
    super.keep(record);
    this.text += `${lineOf(record)}\n`;
    this.syncedUpTo += 1;
  }
}

/** The text with the slot's value lost. Its slot and ballot stay known, as the real log repeats them in its next batch. */
export function withDamagedRecord(text: string, slot: number): string {
  return text.replaceAll(new RegExp(`^accepted (${slot} \\d+) .*$`, 'gm'), 'damaged $1');
}

function lineOf(record: DurablePaxosRecord): string {
  if (record.kind === 'promised') return `promised ${record.ballot}`;
  if (record.kind === 'decided') return `decided ${record.upTo}`;
  const { slot, ballot, digest, value } = record.entry;
  return `accepted ${slot} ${ballot} ${digest} ${Buffer.from(value).toString('base64')}`;
}

function recordIn(line: string): DurablePaxosRecord {
  const [kind, first, ballot, digest, value = ''] = line.split(' ');
  if (kind === 'promised') return { kind, ballot: Number(first) };
  if (kind === 'decided') return { kind, upTo: Number(first) };
  const entry = { slot: Number(first), ballot: Number(ballot), digest: Number(digest) };
  return { kind: 'accepted', entry: { ...entry, value: Buffer.from(value, 'base64') } };
}

interface LogFileDeps {
  /** A factor for the time of a sync. */
  readonly slowness: number;
  readonly scheduler: VirtualTimeScheduler;
  readonly random: Random;
  readonly files: Files;
  readonly dataDir: string;
  readonly content: LogContent;
  readonly snapshotSlot: () => number;
  readonly onDurable: (upTo: number) => void;
  /** The file was moved or deleted under the running node. */
  readonly onLost: () => void;
}

type Log = CoreLoopDeps['log'];

/** Syncs one batch at a time, as the real disk thread does. */
export class LogFile implements Log {
  readonly damages = [];
  readonly unsyncedBytes = 0;
  readonly foundUpTo: number;
  /** No sync ends before this time. */
  hangsUntilMs = 0;
  readonly #deps: LogFileDeps;
  readonly #path: string;
  #isSyncing = false;
  #syncBeganAtMs = 0;
  #isClosed = false;

  constructor(deps: LogFileDeps) {
    this.#deps = deps;
    this.#path = `${deps.dataDir}/${LOG_FILE}`;
    this.foundUpTo = deps.content.syncedUpTo;
  }

  get syncedUpTo(): number {
    return this.#deps.content.syncedUpTo;
  }

  get unsyncedRecords(): number {
    return this.#deps.content.unsyncedCount;
  }

  get dataBytes(): number {
    return this.#deps.content.text.length;
  }

  writingForMs(): number {
    return this.#isSyncing ? this.#deps.scheduler.nowMs - this.#syncBeganAtMs : 0;
  }

  awaitPendingWrite(): void {}

  append(records: Parameters<Log['append']>[0]): void {
    if (this.#isClosed) return;
    for (const { sequence, record } of records) this.#deps.content.write(sequence, record);
  }

  flush(): void {
    const { scheduler, random, content, onDurable, onLost } = this.#deps;
    const count = content.unsyncedCount;
    if (this.#isSyncing || this.#isClosed || count === 0) return;
    this.#isSyncing = true;
    this.#syncBeganAtMs = scheduler.nowMs;
    scheduler.after(
      Math.max(random.gap(MEAN_SYNC_MS * this.#deps.slowness), this.hangsUntilMs - scheduler.nowMs),
      () => {
        if (this.#isClosed) return;
        this.#isSyncing = false;
        const upTo = content.sync(count).at(-1)?.sequence ?? 0;
        if (!this.#save()) return onLost();
        onDurable(upTo);
        this.flush();
      },
    );
  }

  readEntries(fromSlot: number, maxBytes: number): ReturnType<Log['readEntries']> {
    const { content, snapshotSlot } = this.#deps;
    return Promise.resolve(fromSlot <= snapshotSlot() ? [] : content.read(fromSlot, maxBytes));
  }

  /** After a `crash`, records that were not synced are kept only by luck. */
  close(how: 'sync' | 'crash'): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const { content, random } = this.#deps;
    if (how === 'sync') content.sync(content.unsyncedCount);
    else content.crash(random);
    this.#save();
  }

  #save(): boolean {
    const { files, content } = this.#deps;
    const isThere = textAt(files, this.#path) !== null;
    if (isThere) files.write(this.#path, content.text);
    return isThere;
  }
}
