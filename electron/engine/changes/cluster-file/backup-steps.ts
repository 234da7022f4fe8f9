/** The section `backups` of a cluster file. */

import {
  type BackupSettings,
  DEFAULT_BACKUP_RETENTION,
  formatBackupDestination,
  DEFAULT_S3_REGION,
} from '../../../../cluster-node/shared/contract/services/backups.ts';
import {
  type BackupSettingsChange,
  backupSettingsChangeSchema,
  describeBackupSettings,
  formatRetention,
} from '../../../contract/model/scheduled-backups.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { backupSettingsChange, checkBackupSettingsChange, withBackupSettings } from '../clusters/backup-settings.ts';
import { NO_DUTIES, storedDuties, type WantedDuties } from '../install/cluster/duties.ts';
import { canonicalJson } from '../install/plan/canonical-json.ts';
import type { ClusterFileSectionInput } from './alert-steps.ts';
import { beginSubChange, clusterIdOf, type ClusterFilePlanContext, type ClusterFilePlanStep } from './parts.ts';
import type { ParsedClusterFile } from './read-file.ts';

/** These steps run after the steps that create the cluster. Throws FailureError `badClusterFile`. */
export async function planBackupSettingsSteps(
  deps: ClusterFilePlanContext,
  given: ClusterFileSectionInput,
): Promise<ClusterFilePlanStep[]> {
  const { read, cluster } = given;
  const { name, place } = read.file;
  const change = await changeOf(given);
  if (change === null) return [];
  const before = (cluster && (await storedDuties(deps, cluster.clusterId))) ?? NO_DUTIES;
  refuseLostLines(read, before.duties.backups);
  const after = await checkBackupSettingsChange({ place: place ?? 'home' }, change)
    .then(() => withBackupSettings(before, change))
    .catch((error: unknown) => {
      const { kind, message } = failureOf(error);
      return read.refuse(['backups'], kind === 's3LoginNeeded' ? `${message} Specify "s3-secret-file".` : message);
    });
  const stateOf = ({ duties, secrets }: WantedDuties) =>
    canonicalJson({ keep: DEFAULT_BACKUP_RETENTION, ...duties.backups, secrets });
  if (stateOf(before) === stateOf(after)) return [];
  const configure: ClusterFilePlanStep = {
    title: `Configure backups: ${describeBackupSettings(after.duties.backups ?? {})}`,
    isDuty: true,
    changesService: true,
    begin: (work) =>
      beginSubChange(work, backupSettingsChange, { order: { ...change, clusterId: clusterIdOf(work, name) } }),
  };
  return [configure];
}

/** An accidentally deleted line must not disable a protection. */
function refuseLostLines(
  { file: { backups }, refuse }: ParsedClusterFile,
  { keep = DEFAULT_BACKUP_RETENTION, recipients, store }: BackupSettings = {},
): void {
  if (recipients && backups?.['encrypt-to'] === undefined)
    refuse(
      ['backups'],
      'backups are encrypted, but "encrypt-to" is missing. To turn this off, write "encrypt-to: []".',
    );
  if (store && backups?.to === undefined)
    refuse(
      ['backups'],
      `backups are sent to ${formatBackupDestination(store)}, but "to" is missing. To turn this off, write "to: off".`,
    );
  if (store?.kind === 's3' && store.sse && backups?.to === store.url && backups['s3-sse'] === undefined)
    refuse(
      ['backups'],
      'uploads request server-side encryption, but "s3-sse" is missing. To turn this off, write "s3-sse: off".',
    );
  const keepsMore = (['hours', 'days', 'weeks'] as const).some((unit) => keep[unit] > DEFAULT_BACKUP_RETENTION[unit]);
  if (keepsMore && backups?.keep === undefined)
    refuse(
      ['backups'],
      `backups are kept ${formatRetention(keep)}, but "keep" is missing. To keep fewer, write "keep: ${formatRetention()}".`,
    );
}

/** null: the file has no such section. */
async function changeOf({
  read: { file, refuse },
  files,
}: ClusterFileSectionInput): Promise<BackupSettingsChange | null> {
  if (file.backups === undefined) return null;
  const { keep = null, 'encrypt-to': keys = [], to = 'off', ...s3 } = file.backups;
  const change = { keep, recipients: keys.length === 0 ? null : keys };
  if (to === 'off' || to.startsWith('/')) {
    const [stray] = Object.keys(s3);
    if (stray !== undefined) refuse(['backups', stray], `"${stray}" needs "to" with a URL.`);
    return { ...change, store: to === 'off' ? null : { kind: 'folder', path: to } };
  }
  const ca = await files.certificates(['backups', 's3-ca'], s3['s3-ca']);
  const secretKey = await files.secret(['backups', 's3-secret-file'], s3['s3-secret-file'], to);
  const accessKey = s3['s3-access-key'] ?? refuse(['backups', 'to'], 'S3 needs "s3-access-key".');
  const { 's3-sse': sse = 'off', 's3-sse-kms-key-id': sseKmsKeyId } = s3;
  const store = {
    kind: 's3',
    url: to,
    accessKey,
    region: s3['s3-region'] ?? DEFAULT_S3_REGION,
    ...(ca && { ca }),
    ...(sse !== 'off' && { sse }),
    ...(sseKmsKeyId && { sseKmsKeyId }),
  } as const;
  if (!backupSettingsChangeSchema.shape.secretKey.safeParse(secretKey).success)
    refuse(['backups', 's3-secret-file'], 'the first line of "s3-secret-file" is too long for a key.');
  const at = ['backups', 's3-session-token-file'];
  const token = backupSettingsChangeSchema.shape.sessionToken.safeParse(
    await files.secret(at, s3['s3-session-token-file'], to),
  );
  if (!token.success) refuse(at, 'the first line of "s3-session-token-file" is not a session token.');
  return {
    ...change,
    store,
    ...(secretKey !== undefined && { secretKey }),
    ...(token.data && { sessionToken: token.data }),
  };
}

/** Without the secret key. */
export function clusterFileBackupsOf({ keep, recipients, store }: BackupSettings) {
  return {
    keep: formatRetention(keep),
    ...(recipients && { 'encrypt-to': recipients }),
    ...(store && { to: formatBackupDestination(store) }),
    ...(store?.kind === 's3' && { 's3-access-key': store.accessKey, 's3-region': store.region }),
    ...(store?.kind === 's3' && store.ca !== undefined && { 's3-ca': store.ca }),
    ...(store?.kind === 's3' && store.sse && { 's3-sse': store.sse }),
    ...(store?.kind === 's3' && store.sseKmsKeyId && { 's3-sse-kms-key-id': store.sseKmsKeyId }),
  };
}
