/** The section `backups` of a cluster file. */
import { readFile } from 'node:fs/promises';
import { type BackupSettings, DEFAULT_KEEP, locationOf } from '../../../cluster-node/contract/backups.ts';
import {
  type BackupChange,
  backupChangeSchema,
  describeBackupSettings,
  showKeep,
} from '../../contract/scheduled-backups.ts';
import { decodeText } from '../../contract/text-file.ts';
import { failureOf } from '../failures/failure.ts';
import { backupSettings, changesUnits, checkBackupChange, withBackups } from '../provision/backup-settings.ts';
import { canonicalJson } from '../provision/plan/canonical-json.ts';
import { apply } from '../provision/provisioning.ts';
import { NO_DUTIES, storedDuties, type WantedDuties } from '../provision/rollout/duties.ts';
import type { StoredCluster } from '../store/records.ts';
import { pathOf } from './file-hosts.ts';
import { beginPart, clusterIdOf, type FileParts, type Step } from './parts.ts';
import type { ReadFile } from './read-file.ts';

interface Given {
  readonly read: ReadFile;
  /** Where relative paths start. */
  readonly folder: string | undefined;
  readonly cluster: StoredCluster | null;
}

/** They follow the steps that make the cluster. Throws FailureError `badClusterFile`. */
export async function backupSteps(parts: FileParts, given: Given): Promise<Step[]> {
  const { read, cluster } = given;
  const { name, place } = read.file;
  const change = await changeOf(parts, given);
  if (change === null) return [];
  const before = (cluster && (await storedDuties(parts, cluster.clusterId))) ?? NO_DUTIES;
  const after = await checkBackupChange({ place }, change)
    .then(() => withBackups(before, change))
    .catch((error: unknown) => {
      const { kind, message } = failureOf(error);
      return read.refuse(['backups'], kind === 's3LoginNeeded' ? `${message} Give "s3-secret-file".` : message);
    });
  const stateOf = ({ duties, secrets }: WantedDuties) =>
    canonicalJson({ keep: DEFAULT_KEEP, ...duties.backups, secrets });
  if (stateOf(before) === stateOf(after)) return [];
  const configure: Step = {
    title: `Set the backups: ${describeBackupSettings(after.duties.backups ?? {})}`,
    begin: (work) => beginPart(work, backupSettings, { order: { ...change, clusterId: clusterIdOf(work, name) } }),
  };
  const restart: Step = {
    title: 'Restart the nodes one by one, with the right to write to that folder',
    begin: (work) => beginPart(work, apply, { order: { clusterId: clusterIdOf(work, name) } }),
  };
  return changesUnits(place, before.duties.backups, after.duties.backups) ? [configure, restart] : [configure];
}

/** null: the file has no such section. */
async function changeOf({ world }: FileParts, { read: { file, refuse }, folder }: Given): Promise<BackupChange | null> {
  if (file.backups === undefined) return null;
  const { keep = null, 'encrypt-to': keys = [], to, ...s3 } = file.backups;
  const change = { keep, recipients: keys.length === 0 ? null : keys };
  if (to === undefined || to.startsWith('/')) {
    const [stray] = Object.keys(s3);
    if (stray !== undefined) refuse(['backups', stray], `"${stray}" needs "to" with a URL.`);
    return { ...change, store: to === undefined ? null : { kind: 'folder', path: to } };
  }
  const textOf = async (entry: 's3-secret-file' | 's3-ca') => {
    const typed = s3[entry];
    if (typed === undefined || (entry === 's3-ca' && typed.includes('-----BEGIN'))) return typed;
    const whole = pathOf({ world }, typed, folder) ?? refuse(['backups', entry], 'give an absolute path.');
    // Without the path, which may be the secret itself by mistake.
    return readFile(whole).then(decodeText, ({ code }: NodeJS.ErrnoException) =>
      refuse(['backups', entry], `the file of "${entry}" cannot be read: ${code}.`),
    );
  };
  const [ca, secret] = [await textOf('s3-ca'), await textOf('s3-secret-file')];
  const accessKey = s3['s3-access-key'] ?? refuse(['backups', 'to'], 'S3 needs "s3-access-key".');
  const store = { kind: 's3', url: to, accessKey, region: s3['s3-region'] ?? 'us-east-1', ...(ca && { ca }) } as const;
  const [secretKey] = secret?.split('\n') ?? [];
  if (secretKey === '') refuse(['backups', 's3-secret-file'], 'the file of "s3-secret-file" is empty.');
  if (!backupChangeSchema.shape.secretKey.safeParse(secretKey).success)
    refuse(['backups', 's3-secret-file'], 'the first line of "s3-secret-file" is too long for a key.');
  return { ...change, store, ...(secretKey !== undefined && { secretKey }) };
}

/** Without the secret key. */
export function backupEntriesOf({ keep, recipients, store }: BackupSettings) {
  return {
    keep: showKeep(keep),
    ...(recipients && { 'encrypt-to': recipients }),
    ...(store && { to: locationOf(store) }),
    ...(store?.kind === 's3' && { 's3-access-key': store.accessKey, 's3-region': store.region }),
    ...(store?.kind === 's3' && store.ca !== undefined && { 's3-ca': store.ca }),
  };
}
