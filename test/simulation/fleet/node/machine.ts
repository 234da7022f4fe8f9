/** What simulated nodes need of their host. All that a node keeps is in its files, under the real names. */
export type Content = string | Uint8Array;

export interface Files {
  /** undefined: there is no such file. */
  read(path: string): Content | undefined;
  /** Makes the folders above it. */
  write(path: string, content: Content): void;
  /** With everything below it. A missing one is no error. */
  remove(path: string): void;
  /** Where a link points. undefined: there is no such link. */
  target(path: string): string | undefined;
  /** The names in a folder. Empty if it is missing. */
  list(folder: string): readonly string[];
}

/** Where somebody is in the network. */
export interface Location {
  /** False: nobody reaches it, and it reaches nobody. */
  readonly isReachable: boolean;
  /** Only those of one zone reach each other. Missing: 0. */
  readonly zone?: number;
}

export interface Machine extends Location {
  readonly name: string;
  readonly addresses: readonly string[];
  /** It has power. */
  readonly isUp: boolean;
  /** How long a node needs to load its data here. Missing: no time. */
  readonly loadMs?: number;
  /** The login's home folder. */
  readonly home: string;
  readonly files: Files;
}

export function textAt(files: Pick<Files, 'read'>, path: string): string | null {
  const content = files.read(path);
  return content === undefined ? null : typeof content === 'string' ? content : Buffer.from(content).toString();
}

export function bytesAt(files: Pick<Files, 'read'>, path: string): Buffer | null {
  const content = files.read(path);
  return content === undefined ? null : Buffer.from(content);
}
