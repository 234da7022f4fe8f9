/** The files of a simulated host, by absolute path. Every change is durable at once. */

export type Content = string | Uint8Array;

interface Attributes {
  readonly mode: number;
  readonly owner: string;
  readonly group: string;
}

export type FileEntry = Attributes & { readonly changedAtUnixMs: number } & (
    | { readonly type: 'folder'; readonly names: Set<string> }
    | { readonly type: 'link'; readonly to: string }
    /** `standsFor`: a large file, of which only size and digest are kept. */
    | { readonly type: 'file'; readonly content: Content; readonly standsFor?: { bytes: number; sha256: string } }
  );

export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
export const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
const childOf = (folder: string, name: string) => `${folder === '/' ? '' : folder}/${name}`;

export class HostFiles {
  readonly #entries = new Map<string, FileEntry>();
  /** Owns what is made without a given owner. */
  readonly #user: string;

  constructor(user: string) {
    this.#user = user;
    this.wipe();
  }

  wipe(): void {
    this.#entries.clear();
    const root = { mode: 0o755, owner: 'root', group: 'root', changedAtUnixMs: Date.now() };
    this.#entries.set('/', { ...root, type: 'folder', names: new Set() });
  }

  entry(path: string): FileEntry | undefined {
    return this.#entries.get(path);
  }

  exists(path: string): boolean {
    return this.#entries.has(path);
  }

  isFolder(path: string): boolean {
    return this.entry(path)?.type === 'folder';
  }

  /** undefined: there is no such plain file. */
  read(path: string): Content | undefined {
    const entry = this.entry(path);
    return entry?.type === 'file' ? entry.content : undefined;
  }

  target(path: string): string | undefined {
    const entry = this.entry(path);
    return entry?.type === 'link' ? entry.to : undefined;
  }

  text(path: string): string | undefined {
    const content = this.read(path);
    return content === undefined || typeof content === 'string' ? content : Buffer.from(content).toString();
  }

  /** Sorted. Empty if the folder is missing. */
  list(folder: string): readonly string[] {
    const entry = this.entry(folder);
    return entry?.type === 'folder' ? [...entry.names].sort() : [];
  }

  /** The path and what is below it, as `find -maxdepth` lists them. */
  find(path: string, depth = Number.POSITIVE_INFINITY): string[] {
    if (!this.exists(path)) return [];
    return depth === 0
      ? [path]
      : [path, ...this.list(path).flatMap((name) => this.find(childOf(path, name), depth - 1))];
  }

  /** The size of the file, or of all files below the folder. */
  bytes(path: string): number {
    const entry = this.entry(path);
    if (entry?.type === 'file') return entry.standsFor?.bytes ?? Buffer.byteLength(entry.content);
    return this.list(path).reduce((sum, name) => sum + this.bytes(childOf(path, name)), 0);
  }

  /** Makes the folders above it, as `link` and `makeFolder` do. */
  write(
    path: string,
    content: Content,
    given?: Partial<Attributes & { standsFor: { bytes: number; sha256: string } }>,
  ) {
    this.#put(path, { ...this.#fresh(0o600), ...given, type: 'file', content });
  }

  link(path: string, to: string, given?: Partial<Attributes>): void {
    this.#put(path, { ...this.#fresh(0o777), ...given, type: 'link', to });
  }

  /** An existing one keeps its content, and gets the given attributes. */
  makeFolder(path: string, given?: Partial<Attributes>): void {
    const entry = this.entry(path);
    if (entry === undefined) this.#put(path, { ...this.#fresh(0o755), ...given, type: 'folder', names: new Set() });
    else if (entry.type !== 'folder') throw new Error(`${path} is not a folder`);
    else if (given !== undefined) this.#entries.set(path, { ...entry, ...given });
  }

  /** With everything below it. A missing one is no error. */
  remove(path: string): void {
    for (const one of this.find(path)) this.#entries.delete(one);
    const parent = this.entry(parentOf(path));
    if (parent?.type === 'folder') parent.names.delete(nameOf(path));
  }

  /** Like `rmdir`. Returns false if it is missing, not empty, or no folder. */
  removeEmpty(path: string): boolean {
    const isEmpty = this.isFolder(path) && this.list(path).length === 0;
    if (isEmpty) this.remove(path);
    return isEmpty;
  }

  /** Like `mv -T`: replaces a file or an empty folder. */
  rename(from: string, to: string): void {
    if (!this.exists(from) || this.list(to).length > 0) throw new Error(`cannot rename ${from} to ${to}`);
    this.remove(to);
    this.copy(from, to);
    this.remove(from);
  }

  /** Contents are never changed in place, so the copies share them. */
  copy(from: string, to: string): void {
    for (const path of this.find(from)) {
      const entry = this.entry(path);
      if (entry === undefined) continue;
      this.#put(to + path.slice(from.length), entry.type === 'folder' ? { ...entry, names: new Set() } : entry);
    }
  }

  #fresh(mode: number) {
    return { mode, owner: this.#user, group: this.#user, changedAtUnixMs: Date.now() };
  }

  #put(path: string, entry: FileEntry): void {
    if (this.isFolder(path)) throw new Error(`${path} is a folder`);
    if (!this.exists(path)) {
      this.makeFolder(parentOf(path));
      const parent = this.entry(parentOf(path));
      if (parent?.type === 'folder') parent.names.add(nameOf(path));
    }
    this.#entries.set(path, entry);
  }
}
