/** Connects the verifier to a running node, and replaces it when the destination or the keys change. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupJobOf } from '../../shared/contract/services/backup-jobs.ts';
import { type BackupSettings, locationOf } from '../../shared/contract/services/backups.ts';
import { backupChainCheckSchema, type VerificationProblem } from '../../shared/contract/services/verification.ts';
import { compareArchive, type ArchiveHistoryPort } from './archive-history.ts';
import { keyIdOf } from './receipts.ts';
import type { JobLimits } from './run-job.ts';
import { sendToDestination } from './sender.ts';
import { RecoveryVerifier, type VerifierPort } from './verifier.ts';

export interface VerificationParts extends Omit<VerifierPort, 'check' | 'nowMs' | 'nowUnixMs'> {
  readonly history: ArchiveHistoryPort;
  /** Throws with a reason for the operator. */
  readonly prepare: () => {
    job: Pick<BackupJobOf<'checkChain'>, 'folder' | 'store' | 'generationId'>;
    limits: JobLimits;
  };
}

const POLL_MS = 100;

export class NodeBackupVerification {
  /** null: there is no destination. */
  verifier: RecoveryVerifier | null = null;
  readonly #parts: VerificationParts;
  /**
   * Runs while there is no destination. It only reports its state, because peers assume that a silent node runs an
   * earlier release.
   */
  readonly #idle: RecoveryVerifier;

  constructor(parts: VerificationParts) {
    this.#parts = parts;
    this.#idle = this.#verifierOf('', keyIdOf());
  }

  tick(): void {
    void (this.verifier ?? this.#idle).tick();
  }

  /** Returns whether the destination or the keys have changed. */
  follow({ store, recipients }: BackupSettings = {}): boolean {
    const next = store === undefined ? null : this.#verifierOf(locationOf(store), keyIdOf(recipients));
    if (next?.target === this.verifier?.target) return false;
    this.verifier = next;
    return true;
  }

  /** Has every node check the destination now. */
  async test(): Promise<{ problems: VerificationProblem[]; verifiedBy?: string; notice?: string | undefined }> {
    const { verifier } = this;
    if (verifier === null) return { problems: [] };
    const dismissed = verifier.noticeToDismiss();
    const answer = verifier.request();
    while (this.verifier === verifier) {
      const [problems, { reading }] = [answer(), verifier.report()];
      if (problems !== null)
        return { problems, notice: dismissed(), ...(reading?.isSecondHost && { verifiedBy: reading.by }) };
      await sleep(POLL_MS, null, { ref: false });
    }
    throw new Error('The backup settings were changed during the test.');
  }

  #verifierOf(location: string, keyId: string): RecoveryVerifier {
    const check: VerifierPort['check'] = async (order) => {
      try {
        const { job, limits } = this.#parts.prepare();
        const { printed, isOnOwnDisk } = await sendToDestination(
          { kind: 'checkChain', ...job, ...order, keyId },
          limits,
        );
        const found = backupChainCheckSchema.parse(JSON.parse(printed));
        const points = 'points' in found ? found.points : [];
        const comparison = await compareArchive(this.#parts.history, points).catch(() => null);
        return { ...found, isOnOwnDisk, comparison };
      } catch (error) {
        return { kind: 'unreadable', reason: (error as Error).message };
      }
    };
    const port = { ...this.#parts, check, nowMs: () => performance.now(), nowUnixMs: () => Date.now() };
    return new RecoveryVerifier(port, { location, keyId });
  }
}
