/** Users or roles by name, with the space that they take in a snapshot. Entries are replaced, never changed. */
export class NamedTable<Entry extends { readonly name: string }> {
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get(name: string): Entry | undefined {
    return this.#entries.get(name);
  }

  /** In the order in which they were added. */
  all(): Entry[] {
    return [...this.#entries.values()];
  }

  sortedNames(): string[] {
    return [...this.#entries.keys()].sort(byBytes);
  }

  set(entry: Entry): void {
    this.#bytes += bytesOf(entry) - bytesOf(this.get(entry.name));
    this.#entries.set(entry.name, entry);
  }

  delete(name: string): void {
    this.#bytes -= bytesOf(this.get(name));
    this.#entries.delete(name);
  }
}

function bytesOf(entry: object | undefined): number {
  return entry === undefined ? 0 : Buffer.byteLength(JSON.stringify(entry));
}

/** etcd's order of names. */
export function byBytes(left: string, right: string): number {
  return Buffer.compare(Buffer.from(left), Buffer.from(right));
}
