/**
 * A cluster's intermediate CA: `issuer.json` in its key folder, and in `next/` while a CA rotation replaces or removes
 * the intermediate. With an intermediate, clients verify the nodes with `roots.crt` instead of `ca.pem`.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeDurably } from '../computer/private-files.ts';
import { firstCertificateOf, type IntermediateIssuer, hasSameRootCa, rootCertificateOf } from './issuer.ts';
import { type CaStore, parseIssuer } from './ca-store.ts';
import { CA_KEY_PAIR_NAME, loadCaCertificates, readTextIfExists } from './key-files.ts';
import { ISSUER_FILE, type KeyRotation } from './key-rotation.ts';
import { isMatchingKeyPair } from './validity.ts';

const ROOTS_FILE = 'roots.crt';

interface Deps {
  readonly dir: string;
  readonly rotation: KeyRotation;
  /** Searched for a key that the cluster's folder lacks. */
  readonly cas?: CaStore | undefined;
}

export class ClusterIssuers {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The intermediate that belongs to the CA in this folder. null: the CA itself signs. */
  async of(folder = this.#deps.dir): Promise<IntermediateIssuer | null> {
    const { dir, cas } = this.#deps;
    const path = join(folder, ISSUER_FILE);
    const text = await readTextIfExists(path);
    if (text === null) return folder === dir ? null : this.of(dir);
    const issuer = parseIssuer(path, text);
    return issuer && { ...issuer, key: issuer.key ?? cas?.keyOf(firstCertificateOf(issuer)) ?? null };
  }

  /** The intermediate that signs once a CA rotation has finished. */
  async last(): Promise<IntermediateIssuer | null> {
    return this.of((await this.#folders()).at(-1));
  }

  /** For a cluster that has no keys yet. */
  begin(issuer: IntermediateIssuer | null): void {
    const { dir } = this.#deps;
    if (issuer === null) return rmSync(join(dir, ISSUER_FILE), { force: true });
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    writeFileSync(join(dir, ISSUER_FILE), JSON.stringify(issuer), { mode: 0o600, flush: true });
  }

  /** Installs `issuer` in place of each intermediate that has the same root, or for which `isUseless` is true. */
  async replace(issuer: IntermediateIssuer | null, isUseless: (present: IntermediateIssuer) => boolean): Promise<void> {
    for (const folder of (await this.#folders()).toReversed()) {
      const present = await this.of(folder);
      if (present === null || !(hasSameRootCa(present, issuer) || isUseless(present))) continue;
      await writeDurably(join(folder, ISSUER_FILE), JSON.stringify(issuer));
    }
  }

  /** Imports the chain from the cluster's record. An existing local key is kept if it matches. */
  async adopt(chain: readonly string[] | undefined): Promise<void> {
    const keys = [await this.of(), await this.last()].flatMap((one) => one?.key ?? []);
    const issuer = chain && {
      chain,
      key: keys.find((key) => isMatchingKeyPair({ certificate: chain[0] ?? '', key })) ?? null,
    };
    const path = join(this.#deps.dir, ISSUER_FILE);
    if (issuer !== undefined || existsSync(path)) await writeDurably(path, JSON.stringify(issuer ?? null));
  }

  /** Imports another console's export. `isFirst`: the cluster is not adopted yet. Otherwise the key must match. */
  async import(issuer: IntermediateIssuer, { isFirst }: { isFirst: boolean }): Promise<void> {
    const { chain } = (await this.of()) ?? (isFirst ? issuer : { chain: [] });
    if (!isMatchingKeyPair({ certificate: firstCertificateOf({ chain }), key: issuer.key ?? '' })) return;
    await writeDurably(join(this.#deps.dir, ISSUER_FILE), JSON.stringify({ chain, key: issuer.key }));
  }

  /** The root certificates of the intermediates in these folders. `isOwnToo`: at least one folder has no intermediate. */
  async rootsOf(folders: readonly string[]): Promise<{ roots: string[]; isOwnToo: boolean }> {
    const issuers = await Promise.all(folders.map((folder) => this.of(folder)));
    const roots = issuers.flatMap((issuer) => (issuer === null ? [] : rootCertificateOf(issuer)));
    return { roots: [...new Set(roots)], isOwnToo: issuers.includes(null) };
  }

  /** The file with which clients verify the nodes. Once `roots.crt` exists, it is always used instead of `ca.pem`. */
  get fileForClients(): string {
    const roots = join(this.#deps.dir, ROOTS_FILE);
    return existsSync(roots) ? roots : join(this.#deps.dir, `${CA_KEY_PAIR_NAME}.pem`);
  }

  /** Updates `fileForClients`. Can be repeated. */
  async share(): Promise<void> {
    const path = join(this.#deps.dir, ROOTS_FILE);
    const folders = await this.#folders();
    const { roots, isOwnToo } = await this.rootsOf(folders);
    const before = await readTextIfExists(path);
    if (roots.length === 0 && before === null) return;
    const text = [...(isOwnToo ? await loadCaCertificates(folders) : []), ...roots].join('');
    if (text !== before) await writeDurably(path, text);
  }

  async #folders(): Promise<string[]> {
    const { dir, rotation } = this.#deps;
    return (await rotation.current())?.authority ? [dir, rotation.nextDir] : [dir];
  }
}
