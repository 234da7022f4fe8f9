/**
 * Remembers which disk each peer had at its first connection, and how many records its log had on it. A member may
 * return with another disk (a host set up again with the same configuration and certificates) or with an older copy of
 * its own (a drive that lost confirmed writes, a machine reset to a snapshot, a folder from a backup). Such a member
 * has forgotten promises and would vote as if it had never made them. It is refused, and the operator is asked to
 * replace it. The record is in the data folder, so it survives restarts.
 */
import { constants, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { nullIfMissing } from '../../storage/errors.ts';
import { writeFileDurably } from '../../storage/files.ts';
import { PEER_DISKS_FILE } from '../../shared/contract/host/host-layout.ts';
import {
  type DisksByMember,
  encodePeerDisks,
  type KnownPeerDisk,
  LATEST_PEER_DISKS_FILE,
  parsePeerDisks,
  withLatestPeerDisks,
} from '../../storage/notes.ts';

/**
 * Minimum time between two writes of the file when only log lengths changed. Syncing it would compete with the log's
 * syncs, so newer lengths go into an unsynced copy, which survives a crash of the process but perhaps not of the host.
 */
const NOTE_AGAIN_MS = 60_000;
const COPY_AFTER_MS = 1000;

export class KnownPeerDisks {
  readonly #path: string;
  readonly #disks: Map<MemberSlot, KnownPeerDisk>;
  readonly #onTrouble: (error: unknown) => void;
  #notedAtMs = performance.now();
  #copyDue: NodeJS.Timeout | null = null;
  #writing: Promise<void> = Promise.resolve();

  constructor(path: string, known: Map<MemberSlot, KnownPeerDisk>, onTrouble: (error: unknown) => void) {
    this.#path = path;
    this.#disks = known;
    this.#onTrouble = onTrouble;
  }

  /** A damaged file is reported and replaced by an empty file; the other members still have their records. */
  static async open(dataDir: string, onTrouble: (error: unknown) => void): Promise<KnownPeerDisks> {
    const path = join(dataDir, PEER_DISKS_FILE);
    const text = await readFile(path, 'utf8').catch(nullIfMissing);
    const disks = text === null ? {} : parse(path, text, onTrouble);
    const copy = await readFile(join(dataDir, LATEST_PEER_DISKS_FILE), 'utf8').catch(() => '');
    const known = Object.entries(withLatestPeerDisks(disks, copy)).map(([slot, disk]) => [Number(slot), disk] as const);
    return new KnownPeerDisks(path, new Map(known), onTrouble);
  }

  /** Notes a member's disk at its first connection. Returns a description of the problem when the disk is a different one now, else null. */
  meet(member: MemberSlot, incarnation: string): string | null {
    const known = this.#disks.get(member);
    if (known?.incarnation === incarnation) return null;
    if (known !== undefined)
      return (
        `member ${member} comes with another disk (${incarnation}) than it had (${known.incarnation}): what it promised is lost ` +
        'and it must not vote. Remove it from the cluster and add it again as a new member.'
      );
    this.#disks.set(member, { incarnation, syncedUpTo: 0 });
    this.#note();
    return null;
  }

  /**
   * Notes how many records a connected member has on disk. That number never falls, so a smaller one means an older
   * copy of the disk: returns a description of the problem then, else null. Call this in the order in which the member
   * reported the numbers.
   */
  follow(member: MemberSlot, syncedUpTo: number): string | null {
    const known = this.#disks.get(member);
    if (known === undefined || known.syncedUpTo === syncedUpTo) return null;
    if (syncedUpTo < known.syncedUpTo)
      return (
        `member ${member} comes with an older copy of its disk: its log ends with record ${syncedUpTo} and had record ` +
        `${known.syncedUpTo}. Unless it was set back, its drive has lost writes that it had confirmed. ` +
        'What it promised since is lost and it must not vote. Put its newest data directory back if there is one; ' +
        'else remove it from the cluster and add it again as a new member.'
      );
    known.syncedUpTo = syncedUpTo;
    this.#copyDue ??= setTimeout(() => this.#copy(), COPY_AFTER_MS).unref();
    return null;
  }

  /** Overwrites the file in place, because replacing it makes some file systems write it out at once. */
  #copy(): void {
    if (performance.now() - this.#notedAtMs > NOTE_AGAIN_MS) this.#note();
    const flag = constants.O_WRONLY | constants.O_CREAT;
    const path = join(dirname(this.#path), LATEST_PEER_DISKS_FILE);
    this.#writing = this.#writing
      .then(() => {
        this.#copyDue = null;
        return writeFile(path, encodePeerDisks(Object.fromEntries(this.#disks)), { flag, mode: 0o600 });
      })
      .catch(() => undefined);
  }

  /** Forgets all other members and returns them. Their member slots are never reused. */
  keep(members: readonly MemberSlot[]): MemberSlot[] {
    const gone = [...this.#disks.keys()].filter((member) => !members.includes(member));
    for (const member of gone) this.#disks.delete(member);
    if (gone.length > 0) this.#note();
    return gone;
  }

  #note(): void {
    this.#notedAtMs = performance.now();
    this.#writing = this.#writing.then(() => this.#write()).catch(this.#onTrouble);
  }

  /** Resolves when everything known is on disk. */
  close(): Promise<void> {
    if (this.#copyDue !== null) clearTimeout(this.#copyDue);
    if (this.#disks.size > 0) this.#note();
    return this.#writing;
  }

  #write(): Promise<void> {
    return writeFileDurably(this.#path, encodePeerDisks(Object.fromEntries(this.#disks)));
  }
}

function parse(path: string, text: string, onTrouble: (error: unknown) => void): DisksByMember {
  try {
    return parsePeerDisks(text);
  } catch (cause) {
    onTrouble(
      new Error(`${path}, which says what disks the other members had, is damaged; it is rebuilt as they connect`, {
        cause,
      }),
    );
    return {};
  }
}
