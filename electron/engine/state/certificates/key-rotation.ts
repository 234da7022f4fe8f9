/**
 * Replaces a cluster's certificates in phases. `rotation.json` in the folder of its keys has the current phase, and
 * `next/` has the new certificates until the nodes use them. Nodes in two successive phases accept each other:
 *
 *   phase       nodes trust   nodes show   clients' ca.pem   clients' certificates
 *   trustBoth   old and new   old          old and new       old                     only with a new authority
 *   handOut     (as before)   old          (as before)       new                     only with a new authority
 *   renew       (as before)   new          (as before)       (as before)
 *   forgetOld   new           new          old and new       new                     only with a new authority
 *   settle      new           new          new               (as before)             the pairs leave `next/`
 *
 * A phase is saved before any file of a host or client is changed. The next one begins when the running nodes were seen
 * to use it.
 */
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { syncFolder, writeDurably } from '../computer/private-files.ts';
import type { KeyPair } from './certificates.ts';
import type { IntermediateIssuer } from './issuer.ts';
import {
  CA_KEY_PAIR_NAME,
  loadCaCertificates,
  moveKeyPairs,
  keyPairNamesIn,
  readTextIfExists,
  saveKeyPair,
} from './key-files.ts';

export const caRotationPhaseSchema = z.enum(['trustBoth', 'handOut', 'renew', 'forgetOld', 'settle']);
export type CaRotationPhase = z.infer<typeof caRotationPhaseSchema>;

export const caRotationSchema = z.object({
  formatVersion: z.literal(1),
  /** Also replace the authority. */
  authority: z.boolean(),
  phase: caRotationPhaseSchema,
  startedAtUnixMs: z.number(),
});
export type CaRotation = z.infer<typeof caRotationSchema>;

export const CA_ROTATION_FILE = 'rotation.json';
export const ISSUER_FILE = 'issuer.json';
const NODE_LEAF = /^(n-[a-z0-9]{8})-(peer|client)$/;

/**
 * Whether the old authority can stay: it is valid, and no node can show a certificate of the new one. `issued`: the
 * names of the files in `next/`.
 */
export function canRevertRotation(
  { authority, phase }: CaRotation,
  at: { issued: readonly string[]; isOldValid: boolean },
): boolean {
  const isShown = phase === 'forgetOld' || phase === 'settle' || at.issued.some((name) => name.startsWith('n-'));
  return authority && at.isOldValid && !isShown;
}

/** The rotation has passed its pause, and its next phases refuse the clients of the old CA. */
export function isFinishingRotation(rotation: CaRotation | null): boolean {
  return rotation?.authority === true && (rotation.phase === 'renew' || rotation.phase === 'forgetOld');
}

interface Beginning {
  /** The only trusted CA after the rotation. null: the CA does not change. */
  readonly authority: KeyPair | null;
  /** The intermediate that belongs to the new CA. null: none. Omitted: the current intermediate. */
  readonly issuer?: IntermediateIssuer | null | undefined;
}

export class KeyRotation {
  readonly #dir: string;
  readonly #clock: () => number;

  constructor(options: { dir: string; clock: () => number }) {
    this.#dir = options.dir;
    this.#clock = options.clock;
  }

  /** Folder for new certificates until the nodes have them. */
  get nextDir(): string {
    return join(this.#dir, 'next');
  }

  get #statePath(): string {
    return join(this.#dir, CA_ROTATION_FILE);
  }

  /** null: no replacement is running. */
  async current(): Promise<CaRotation | null> {
    const text = await readTextIfExists(this.#statePath);
    return text === null ? null : caRotationSchema.parse(JSON.parse(text));
  }

  /** Starts a replacement, in place of any that was begun. */
  async begin({ authority, issuer }: Beginning): Promise<CaRotation> {
    await this.abandon();
    if (authority !== null) await saveKeyPair(this.nextDir, CA_KEY_PAIR_NAME, authority);
    if (authority !== null && issuer !== undefined)
      await writeDurably(join(this.nextDir, ISSUER_FILE), JSON.stringify(issuer));
    await syncFolder(this.#dir);
    const phase = authority === null ? 'renew' : 'trustBoth';
    return this.#enter({
      formatVersion: 1,
      authority: authority !== null,
      phase,
      startedAtUnixMs: this.#clock(),
    });
  }

  /** Enters the next phase. */
  advance(rotation: CaRotation): Promise<CaRotation> {
    const phases: readonly CaRotationPhase[] = rotation.authority ? caRotationPhaseSchema.options : ['renew', 'settle'];
    const phase = phases[phases.indexOf(rotation.phase) + 1];
    if (phase === undefined) throw new RangeError(`nothing follows ${rotation.phase}`);
    return this.#enter({ ...rotation, phase });
  }

  /** Returns to the phase in which the old authority still signs for everybody. */
  async stepBack(rotation: CaRotation): Promise<void> {
    await this.#enter({ ...rotation, phase: 'trustBoth' });
  }

  /** Goes to the last phase, whatever the hosts have. */
  async skipToEnd(rotation: CaRotation): Promise<void> {
    await this.#enter({ ...rotation, phase: 'settle' });
  }

  async #enter(rotation: CaRotation): Promise<CaRotation> {
    await writeDurably(this.#statePath, `${JSON.stringify(rotation, null, 2)}\n`);
    return rotation;
  }

  /** Adds the new authority to the clients' `ca.pem`. Can be repeated. */
  async share({ authority, phase }: CaRotation): Promise<void> {
    if (!authority || phase === 'settle') return;
    const all = await loadCaCertificates([this.#dir, this.nextDir]);
    await writeDurably(join(this.#dir, `${CA_KEY_PAIR_NAME}.pem`), all.join(''));
  }

  /** Ends the last phase: the new certificates replace the old. Certificates of nodes not in `nodeIds` are deleted. */
  async settle(nodeIds: readonly string[]): Promise<void> {
    const issuer = join(this.nextDir, ISSUER_FILE);
    if ((await readTextIfExists(issuer)) !== null) await rename(issuer, join(this.#dir, ISSUER_FILE));
    await moveKeyPairs(this.nextDir, this.#dir);
    for (const name of await keyPairNamesIn(this.#dir)) {
      const nodeId = NODE_LEAF.exec(name)?.[1];
      if (nodeId === undefined || nodeIds.includes(nodeId)) continue;
      for (const end of ['pem', 'key']) await rm(join(this.#dir, `${name}.${end}`), { force: true });
    }
    await this.abandon();
  }

  /** Forgets the replacement, with what is still in `next/`. */
  async abandon(): Promise<void> {
    await rm(this.#statePath, { force: true });
    await rm(this.nextDir, { recursive: true, force: true });
    await syncFolder(this.#dir);
  }
}
