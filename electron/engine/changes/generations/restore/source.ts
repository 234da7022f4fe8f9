/** Where the data of a restore in place comes from: `from-backup.ts` or `from-set-aside.ts`. */
import type { BackupContent } from '../../../../contract/changes/backup.ts';
import type { ReseedCommand } from '../../../../contract/model/reseed-command.ts';
import type { CommandLog } from '../../../state/audit/command-log.ts';
import type { Advice } from '../../../state/failures/pure/advice.ts';
import type { StepProgressReporter } from '../../../state/operations/operations.ts';
import type { RestoredContent } from '../../../backups/backup-keys.ts';
import type { Rollout } from '../../install/cluster/rollout.ts';
import type { SeedFile } from '../../install/plan/desired.ts';

export interface ResolvedRestoreSource {
  /** Builds the request that restores this source. */
  readonly command: (revisionBump: number) => Exclude<ReseedCommand, { kind: 'recover' }>;
  readonly title: string;
  /** For the middle of a sentence: "the backup /tmp/orders.backup". */
  readonly name: string;
  /** Describes the source and its age. */
  readonly about: string;
  readonly ageMs: number | null;
  readonly backup: BackupContent | null;
  readonly warnings: readonly Advice[];
  /** Reads all of the data, so only a preview calls it. Changes no host. Throws if the data cannot be read. */
  readonly keys: () => Promise<RestoredContent>;
  /** Writes the next generation's seed file. Its revision is not raised yet. */
  readonly makeSeed: (
    rollout: Rollout,
    at: { generation: number; log: CommandLog; report: StepProgressReporter },
  ) => Promise<{ seed: SeedFile; revision: number }>;
  /** Set if the cluster becomes a standby, which keeps the seed's revision. Stores how the nodes reach the source. */
  readonly storeSource?: (rollout: Rollout) => Promise<void>;
}
