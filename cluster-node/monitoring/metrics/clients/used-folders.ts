/** The folders in which a client uses keys. A client with many folders gets fewer, wider ones, so none is forgotten. */
const SLASH = 0x2f;
const MAX_FOLDERS = 16;
/** A folder that ends beyond this byte counts as its parent. */
const MAX_FOLDER_BYTES = 128;

/** A single key has no end, or an empty one. */
export interface UsedKeys {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
}

export class UsedFolders {
  /** Invariant: none is inside another. */
  #folders: Buffer[] = [];

  add(keys: UsedKeys): void {
    const { key } = keys;
    const shared = bytesSharedBy(keys);
    for (const folder of this.#folders)
      if (folder.length <= shared && commonLength(folder, key) === folder.length) return;
    const folders = this.#folders;
    const nearest = folders.length < MAX_FOLDERS ? [shared] : folders.map((one) => commonLength(one, key));
    const length = Math.min(shared, MAX_FOLDER_BYTES, Math.max(...nearest));
    const added = Buffer.from(key.subarray(0, key.subarray(0, length).lastIndexOf(SLASH) + 1));
    this.#folders = [...folders.filter((one) => commonLength(one, added) < added.length), added];
  }

  /** An empty folder stands for any key. */
  read(): string[] {
    return this.#folders.map(String);
  }
}

/** How many of the first key's bytes all keys of the range begin with. */
function bytesSharedBy({ key, rangeEnd }: UsedKeys): number {
  if (rangeEnd === undefined || rangeEnd.length === 0) return key.length;
  const common = commonLength(key, rangeEnd);
  const isPrefix = rangeEnd.length === common + 1 && rangeEnd[common] === (key[common] ?? -2) + 1;
  return isPrefix ? common + 1 : common;
}

function commonLength(a: Uint8Array, b: Uint8Array): number {
  const end = Math.min(a.length, b.length);
  let at = 0;
  while (at < end && a[at] === b[at]) at++;
  return at;
}
