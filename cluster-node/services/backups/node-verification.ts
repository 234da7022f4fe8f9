/** Connects the verifier to a running node, and replaces it when the destination or the keys change. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupJobOf } from '../../shared/contract/services/backup-jobs.ts';
import { type BackupSettings, formatBackupDestination } from '../../shared/contract/services/backups.ts';
import { backupChainCheckSchema, type BackupVerificationProblem } from '../../shared/contract/services/verification.ts';
import { compareArchiveWithLog, type ArchiveHistoryDeps } from './archive-history.ts';
import { encryptionKeyIdOf } from './receipts.ts';
import type { BackupJobLimits } from './run-job.ts';
import { sendToBackupDestination } from './sender.ts';
import { RecoveryVerifier, type RecoveryVerifierDeps } from './verifier.ts';

export interface BackupVerificationDeps extends Omit<RecoveryVerifierDeps, 'check' | 'nowMs' | 'nowUnixMs'> {
  readonly history: ArchiveHistoryDeps;
  /** Throws with a reason for the operator. */
  readonly prepare: () => {
    job: Pick<BackupJobOf<'checkChain'>, 'folder' | 'store' | 'generationId'>;
    limits: BackupJobLimits;
  };
}

const POLL_MS = 100;

export class NodeBackupVerification {
  /** null: there is no destination. */
  verifier: RecoveryVerifier | null = null;
  readonly #deps: BackupVerificationDeps;
  /** Runs while there is no destination. It only reports its state, for which peers wait before they verify. */
  readonly #idle: RecoveryVerifier;

  constructor(deps: BackupVerificationDeps) {
    this.#deps = deps;
    this.#idle = this.#verifierOf('', encryptionKeyIdOf());
  }

  tick(): void {
    void (this.verifier ?? this.#idle).tick();
  }

  /** Returns whether the destination or the keys have changed. */
  follow({ store, recipients }: BackupSettings = {}): boolean {
    const next =
      store === undefined ? null : this.#verifierOf(formatBackupDestination(store), encryptionKeyIdOf(recipients));
    if (next?.target === this.verifier?.target) return false;
    this.verifier = next;
    return true;
  }

  /** Has every node check the destination now. */
  async test(): Promise<{ problems: BackupVerificationProblem[]; verifiedBy?: string; notice?: string | undefined }> {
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
    const check: RecoveryVerifierDeps['check'] = async (order) => {
      try {
        const { job, limits } = this.#deps.prepare();
        const { printed, isOnOwnDisk } = await sendToBackupDestination(
          { kind: 'checkChain', ...job, ...order, keyId },
          limits,
        );
        const found = backupChainCheckSchema.parse(JSON.parse(printed));
        const points = 'points' in found ? found.points : [];
        const comparison = await compareArchiveWithLog(this.#deps.history, points).catch(() => null);
        return { ...found, isOnOwnDisk, comparison };
      } catch (error) {
        return { kind: 'unreadable', reason: (error as Error).message };
      }
    };
    const port = { ...this.#deps, check, nowMs: () => performance.now(), nowUnixMs: () => Date.now() };
    return new RecoveryVerifier(port, { location, keyId });
  }
}
