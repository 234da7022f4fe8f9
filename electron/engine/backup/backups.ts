/** Takes backups of running clusters, as operations. */
import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { formatBytes } from '../../../cluster-node/contract/wording.ts';
import { type ListedBackup, takenBackupSchema } from '../../contract/backup.ts';
import type { Operation } from '../../contract/model.ts';
import type { NodePort } from '../actions/node-port.ts';
import type { Audit } from '../audit/audit.ts';
import { failureOf } from '../failures/failure.ts';
import type { ClientWays } from '../hosts/client-ways.ts';
import type { Operations } from '../operations/operations.ts';
import { wayWithoutQuorum } from '../status/lost-quorum.ts';
import type { StoredMember } from '../store/records.ts';
import type { FleetStore } from '../store/store.ts';
import { encrypterFor } from './age.ts';
import { refuseTaken } from './backup-place.ts';
import { leftoversIn, sayLeftovers } from './leftovers.ts';
import { takeBackup } from './take-backup.ts';

const TAKEN = { kind: 'backup', schema: takenBackupSchema, limit: 100 };

export interface BackupsOptions {
  readonly store: FleetStore;
  readonly operations: Operations;
  readonly audit: Audit;
  readonly ways: ClientWays;
  readonly nodes: Pick<NodePort, 'status'>;
  readonly clock: () => number;
}

export interface BackupOrder {
  readonly clusterId: string;
  /** Absolute path. */
  readonly path: string;
  readonly force: boolean;
  /** Id of a node: only what this node knows. null: everything that was acknowledged. */
  readonly asKnownBy: string | null;
  /** Public keys of age. Empty: the file is not encrypted. */
  readonly recipients: readonly string[];
  readonly why: string | null;
}

export class Backups {
  readonly #options: BackupsOptions;

  constructor(options: BackupsOptions) {
    this.#options = options;
  }

  /**
   * Starts a backup. It changes nothing on hosts, so it may run beside another operation. Throws FailureError
   * `notFound`, `fileExists`.
   */
  async begin({ clusterId, path, force, asKnownBy, recipients, why }: BackupOrder): Promise<Operation> {
    const { store, ways, operations, audit, nodes, clock } = this.#options;
    const cluster = store.cluster(clusterId);
    // Checked before any data is sent, and again before the file is moved to its path.
    await refuseTaken(path, force);
    const isEncrypted = recipients.length > 0;
    if (isEncrypted) await encrypterFor(recipients);
    const kind = 'clusterBackup';
    const title = `Back up ${cluster.name}`;
    // Has no cluster id, because that would block other operations on the cluster.
    return operations.begin({ kind, title }, (run) => {
      const about = { operationId: run.operationId, kind, title, cluster: cluster.name, why, plan: null };
      return audit.of(about, async () => {
        let outcome = '';
        await run.step({ hostId: null, host: null, step: 'Back up' }, async (report) => {
          const members = this.#inOrder(clusterId).filter(({ nodeId }) => asKnownBy === null || nodeId === asKnownBy);
          const request = {
            cluster,
            ways: await ways.asConsole(cluster, members),
            isKnownOnly: asKnownBy !== null,
            lastResort: () => wayWithoutQuorum(nodes.status(clusterId)),
          };
          const made = await takeBackup(
            { ...request, path, force, recipients, nowUnixMs: clock() },
            { signal: run.signal, report },
          );
          const unlisted = this.#keep({
            ...made,
            path,
            isKnownOnly: request.isKnownOnly,
            ...(isEncrypted && { isEncrypted }),
          });
          const size = formatBytes(made.snapshotBytes);
          const left = sayLeftovers(await leftoversIn(dirname(path)));
          const doubt =
            asKnownBy === null ? '' : ` It is what ${made.nodeName} alone knew: later changes may be missing.`;
          outcome = `${cluster.name} up to revision ${made.revision} (slot ${made.slot}) is in ${path}${isEncrypted ? ', encrypted' : ''}: ${size}, SHA-256 of the snapshot ${made.snapshotSha256}.${doubt}${left}${unlisted}`;
          return { state: 'succeeded', detail: `from ${made.nodeName}, ${size}` };
        });
        return outcome;
      });
    });
  }

  /** Newest first. `clusterId` null: of all clusters, also of destroyed ones. */
  list(clusterId: string | null): Promise<ListedBackup[]> {
    const taken = this.#options.store.findDocuments(TAKEN, (one) => clusterId === null || one.clusterId === clusterId);
    return Promise.all(
      taken.map(async (one) => {
        const file = await stat(one.path).catch(() => null);
        const isThere = file?.isFile() === true;
        return { ...one, isThere, ...(isThere && file.size <= one.snapshotBytes && { isCutOff: true }) };
      }),
    );
  }

  /** Returns a sentence if that fails. The backup itself may have filled the disk, but it is complete. */
  #keep(taken: Omit<ListedBackup, 'isThere'>): string {
    try {
      this.#options.store.putDocument(TAKEN.kind, taken.path, takenBackupSchema.parse(taken));
      return '';
    } catch (error) {
      return ` It is missing in the list of backups: ${failureOf(error).message}`;
    }
  }

  /** Working followers come first, to spare the leader. */
  #inOrder(clusterId: string): StoredMember[] {
    const { working, leader } = this.#options.nodes.status(clusterId);
    const rank = ({ memberSlot }: StoredMember) =>
      (working.includes(memberSlot) ? 0 : 2) + (leader?.memberSlot === memberSlot ? 1 : 0);
    return this.#options.store.listMembers(clusterId).toSorted((a, b) => rank(a) - rank(b));
  }
}
