/** The disks that a node's peers had when it met them. A member that returns with another or an older one is refused. */
import { PEER_DISKS_FILE } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import {
  type DisksByMember,
  encodePeerDisks,
  type KnownPeerDisk,
  parsePeerDisks,
} from '../../../../cluster-node/storage/notes.ts';
import { type Files, textAt } from './machine.ts';

export function knownDisksIn(files: Files, dataDir: string): DisksByMember {
  const text = textAt(files, `${dataDir}/${PEER_DISKS_FILE}`);
  return text === null ? {} : parsePeerDisks(text);
}

export class KnownDisks {
  readonly #files: Files;
  readonly #dataDir: string;
  #disks: DisksByMember;

  constructor({ files, dataDir }: { readonly files: Files; readonly dataDir: string }) {
    this.#files = files;
    this.#dataDir = dataDir;
    this.#disks = knownDisksIn(files, dataDir);
  }

  /** The kind of alarm that the disk raises. null: it is the member's own, and complete. */
  meet(member: number, disk: KnownPeerDisk): 'peerDisk' | 'peerLog' | null {
    const known = this.#disks[member];
    if (known !== undefined && known.incarnation !== disk.incarnation) return 'peerDisk';
    if (known !== undefined && known.syncedUpTo > disk.syncedUpTo) return 'peerLog';
    this.#disks = { ...this.#disks, [member]: disk };
    if (known === undefined) this.save();
    return null;
  }

  /** Forgets all other members and returns them. */
  keep(members: readonly number[]): number[] {
    const gone = Object.keys(this.#disks)
      .map(Number)
      .filter((member) => !members.includes(member));
    this.#disks = Object.fromEntries(Object.entries(this.#disks).filter(([slot]) => members.includes(Number(slot))));
    if (gone.length > 0) this.save();
    return gone;
  }

  save(): void {
    this.#files.write(`${this.#dataDir}/${PEER_DISKS_FILE}`, encodePeerDisks(this.#disks).toString());
  }
}
