/**
 * A folder on the spare host, to which the nodes' backups and chosen log go. It stands in for the nodes' sender, so that
 * restores to a moment have real files of every generation.
 */
import assert from 'node:assert/strict';
import type { BackupManifest } from '../../../electron/contract/changes/backup.ts';
import { backupFiles, pieceFile, type StoreFile } from '../../fixtures/recorded-log.ts';
import type { SimulatedHost } from './host/host.ts';
import { LOG_FILE, LogContent } from './node/log-file.ts';
import { textAt } from './node/machine.ts';
import type { NodeProcess } from './node/process.ts';
import { CLUSTER, type World } from './world.ts';

const FOLDER = '/srv/store';
const EVERY_MS = 5000;

export class LogStore {
  readonly location: string;
  /** Oldest first. */
  readonly backups: string[] = [];
  readonly pieces: string[] = [];
  readonly #world: World;
  readonly #host: SimulatedHost;
  /** The last slot of each generation that was sent. */
  readonly #sentUpTo = new Map<string, number>();
  #isClosed = false;

  constructor(world: World) {
    this.#world = world;
    this.#host = world.hosts.all.at(-1) ?? assert.fail('there is no host');
    this.location = `${this.#host.name}:${FOLDER}`;
  }

  /** Sends every few seconds. */
  follow(): void {
    if (this.#isClosed) return;
    this.send();
    this.#world.scheduler.after(EVERY_MS, () => this.follow());
  }

  close(): void {
    this.#isClosed = true;
  }

  /** A piece of each generation that serves. A backup comes first, and after entries that the node no longer has. */
  send({ withBackup = false } = {}): void {
    const { nodes, clients } = this.#world;
    for (const generationId of this.#world.generationsWithQuorum()) {
      const own = nodes.running().filter(({ node }) => node.generationId === generationId);
      const [sender] = own.sort((a, b) => b.deps.state.machine.appliedUpTo - a.deps.state.machine.appliedUpTo);
      const { machine } = sender?.deps.state ?? {};
      const sentUpTo = this.#sentUpTo.get(generationId);
      if (!sender || !machine?.isSettled || machine.appliedUpTo < (sentUpTo ?? 0)) continue;
      if (clients.acknowledged.some((one) => one.generationId === generationId && one.revision > machine.revision))
        continue;
      const origin = { generationId, atUnixMs: Math.floor(Date.now()) };
      const values = sentUpTo === undefined ? null : valuesAfter(sender, sentUpTo);
      if (values !== null) this.pieces.push(this.#write(pieceFile(machine, values, origin)));
      if (values === null || withBackup) {
        const [backup, note] = backupFiles(machine, { ...origin, clusterName: sender.node.config.clusterName });
        this.backups.push(this.#write(backup));
        this.#write(note);
      }
      this.#sentUpTo.set(generationId, machine.appliedUpTo);
    }
  }

  read(name: string): Buffer {
    return Buffer.from(this.#host.files.read(`${FOLDER}/${name}`) ?? assert.fail(`the store has no ${name}`));
  }

  /** null: the file is deleted. */
  replace(name: string, bytes: Buffer | null): void {
    if (bytes === null) this.#host.files.remove(`${FOLDER}/${name}`);
    else this.#write({ name, bytes });
  }

  #write({ name, bytes }: StoreFile): string {
    this.#host.files.write(`${FOLDER}/${name}`, bytes);
    return name;
  }
}

/** null: its log does not have them all. */
function valuesAfter({ node, deps }: NodeProcess, slot: number): Uint8Array[] | null {
  const log = new LogContent(textAt(node.files, `${node.dataDir}/${LOG_FILE}`) ?? '');
  const length = deps.state.machine.appliedUpTo - slot;
  const values = Array.from({ length }, (_, at) => log.entry(slot + 1 + at)?.value);
  return values.every((value) => value !== undefined) ? values : null;
}

/** Holds the nodes of a restored generation to the clients' own record of the generation that it was restored from. */
export function checkMoment(
  world: World,
  { revision }: BackupManifest,
  from: { generationId: string; before: ReadonlySet<string> },
): void {
  const { clients, nodes, story } = world;
  const writes = clients.acknowledged.filter(({ generationId }) => generationId === from.generationId);
  for (const process of nodes.running()) {
    if (from.before.has(process.node.generationId) || process.node.config.clusterName !== CLUSTER) continue;
    story.count('checks of a restored moment');
    const wrong = writes.find((one) => (process.valueOf(one.key) !== null) !== one.revision <= revision);
    if (wrong !== undefined)
      story.fail(
        'acknowledged writes are kept',
        `${process.node.self.name} was restored to revision ${revision}, and is wrong about that of ${wrong.revision}`,
      );
  }
}
