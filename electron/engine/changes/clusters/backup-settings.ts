/** Changes the retention, encryption recipients and destination of a cluster's scheduled backups. */
import { X509Certificate } from 'node:crypto';
import {
  type BackupDestination,
  type BackupSettings,
  backupSettingsSchema,
  formatBackupDestination,
  S3_KEY_SECRET_NAME,
  S3_TOKEN_SECRET_NAME,
} from '../../../../cluster-node/shared/contract/services/backups.ts';
import { hostPaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  type BackupSettingsChange,
  backupSettingsSentences,
  formatRetention,
} from '../../../contract/model/scheduled-backups.ts';
import { titleWithChanges } from '../../../contract/model/settings.ts';
import type { LiveFleetContext } from '../../monitoring/live/context.ts';
import { tryOrNull } from '../../state/basics/attempt.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { encrypterFor } from '../../backups/age.ts';
import { hostBackupLocation } from '../../backups/places.ts';
import { listBackupsPerLocation } from '../../backups/scheduled.ts';
import { type DutiesFacts, observeDuties, planDuties, type WantedDuties } from '../install/cluster/duties.ts';
import { createFirstBackupSteps } from '../install/cluster/first-backup.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import { SANDBOX_HIDDEN_FOLDERS } from '../install/plan/unit.ts';
import type { Change } from '../runner/change.ts';

const NOT_SENT_YET = 'No backup with these settings has reached the destination yet. To check them, test the backups.';

function badInput(message: string, nextStep: string): FailureError {
  return new FailureError({ kind: 'badInput', message, nextStep: `${nextStep} Nothing was changed.` });
}

interface Facts extends DutiesFacts {
  /** Warnings about the hosts that cannot read the new directory. */
  readonly warnings?: readonly string[];
}

/** Planning it throws FailureError `badInput`, `s3LoginNeeded`, and the errors of `observeDuties`. */
export const backupSettingsChange: Change<BackupSettingsChange & { clusterId: string }, Facts, ProvisioningDeps> = {
  name: 'backupSettings',
  async observe(deps, order) {
    await checkBackupSettingsChange(deps.store.cluster(order.clusterId), order);
    const warnings =
      order.store?.kind === 'folder' ? await checkDirectory(deps, order.clusterId, order.store.path) : [];
    return { warnings, ...(await observeDuties(deps, order.clusterId)) };
  },
  plan(order, facts) {
    const { clusterId: _, ...wanted } = order;
    const { name, settings, lastApplied = { settings } } = facts.cluster;
    const missing = settings?.backupEveryMs === undefined ? 'set a backup interval' : "apply the cluster's plan";
    const storeBefore = facts.present.duties.backups?.store;
    const left = storeBefore && formatBackupDestination(storeBefore);
    const changes = describeBackupChanges(facts.present.duties.backups ?? {}, wanted);
    const first = createFirstBackupSteps();
    const plan = planDuties(facts, {
      title: titleWithChanges(`Change the backup settings of ${name}`, changes),
      edit: (present) => withBackupSettings(present, wanted),
      outcome: ({ duties: { backups = {} } }) =>
        [
          backupSettingsSentences(name, backups),
          ...(facts.warnings ?? []),
          ...(first.isMissing() && !facts.warnings?.length ? [NOT_SENT_YET] : []),
          ...(left !== undefined && left !== (backups.store && formatBackupDestination(backups.store))
            ? [`Files already sent to ${left} stay there, but are no longer listed or deleted.`]
            : []),
          ...(lastApplied.settings?.backupEveryMs === undefined ? [`No backups are taken until you ${missing}.`] : []),
        ].join(' '),
    });
    const after = withBackupSettings(facts.present, wanted).duties.backups;
    if (!needsFirstBackup(facts.present.duties.backups, after)) return plan;
    return { ...plan, steps: [first.before, ...plan.steps, first.after] };
  },
};

function needsFirstBackup(before: BackupSettings = {}, after: BackupSettings = {}): boolean {
  const targetOf = ({ store, recipients = [] }: BackupSettings) =>
    [store && formatBackupDestination(store), ...new Set(recipients.toSorted())].join();
  return after.store !== undefined && targetOf(after) !== targetOf(before);
}

/** Such as "keep: 12h,5d -> 7d". Credentials are left out. */
function describeBackupChanges(before: BackupSettings, { keep, recipients, store }: BackupSettingsChange): string[] {
  const encryption = (keys: readonly string[] = []) => keys.map((key) => `${key.slice(0, 12)}…`).join() || 'off';
  const values = [
    keep !== undefined && ['keep', formatRetention(before.keep), formatRetention(keep ?? undefined)],
    recipients !== undefined && ['encrypt-to', encryption(before.recipients), encryption(recipients ?? undefined)],
    store !== undefined && ['to', ...[before.store, store].map((one) => (one ? formatBackupDestination(one) : 'off'))],
  ];
  return values.flatMap((one) => (one && one[1] !== one[2] ? `${one[0]}: ${one[1]} -> ${one[2]}` : []));
}

/** This check only warns, because the directory may be created or mounted afterwards. */
async function checkDirectory(
  deps: Pick<LiveFleetContext, 'store' | 'hosts' | 'port'>,
  clusterId: string,
  path: string,
): Promise<string[]> {
  const { place } = deps.store.cluster(clusterId);
  const hosts = deps.store.listMembers(clusterId).map(({ hostId }) => deps.hosts.get(hostId));
  const listings = await listBackupsPerLocation(
    hosts.map((host) => hostBackupLocation(deps, { kind: 'folder', host, path, place })),
    clusterId,
  );
  const failed = Map.groupBy(
    listings.filter(({ reason }) => reason !== null),
    ({ reason }) => reason,
  );
  if (failed.size === 0) return [];
  return [
    ...[...failed].map(
      ([reason, same]) =>
        `Warning: ${path} cannot be read on ${formatList(same.flatMap((one) => one.place.host ?? []))}: ${reason}.`,
    ),
    "Make the directory available to the nodes' user on every host, then test the backups.",
  ];
}

/** Throws FailureError `badInput`. */
export async function checkBackupSettingsChange(
  { place }: Pick<StoredCluster, 'place'>,
  { recipients, store }: BackupSettingsChange,
) {
  if (recipients) await encrypterFor(recipients);
  if (store?.kind === 's3' && !URL.canParse(store.url))
    throw badInput(`${store.url} is not a valid URL.`, 'Correct the URL.');
  if (store?.kind === 's3' && store.ca !== undefined && !isCertificate(store.ca))
    throw badInput(
      'The CA for S3 is not a valid certificate.',
      'Specify a PEM file that contains certificates and no private key.',
    );
  if (store?.kind === 's3' && store.sseKmsKeyId !== undefined && !store.sse?.startsWith('aws:kms'))
    throw badInput('A KMS key requires server-side encryption with KMS.', 'Choose aws:kms, or omit the key.');
  if (store?.kind !== 'folder') return;
  const isIn = (folder: string) => `${store.path}/`.startsWith(`${folder}/`);
  const own = hostPaths('system').roots.find(isIn);
  if (own !== undefined) throw badInput(`${own} is removed with the cluster.`, 'Choose a directory outside it.');
  const hidden = place === 'system' ? SANDBOX_HIDDEN_FOLDERS.find(isIn) : undefined;
  if (hidden !== undefined)
    throw badInput(`Nodes in the system installation mode cannot access ${hidden}.`, 'Choose a directory outside it.');
}

function isCertificate(pem: string): boolean {
  return tryOrNull(() => new X509Certificate(pem)) !== null && !pem.includes('KEY-----');
}

/** The stored secret key is reused only for the same endpoint and access key. Throws FailureError `s3LoginNeeded`. */
export function withBackupSettings(
  { duties, secrets }: WantedDuties,
  { secretKey, sessionToken, ...change }: BackupSettingsChange,
): WantedDuties {
  const given = Object.entries(change).filter(([, value]) => value !== undefined);
  const entries = Object.entries({ ...duties.backups, ...Object.fromEntries(given) });
  const backups = backupSettingsSchema.parse(Object.fromEntries(entries.filter(([, value]) => value !== null)));
  const { [S3_KEY_SECRET_NAME]: before, [S3_TOKEN_SECRET_NAME]: tokenBefore, ...others } = secrets;
  const { store } = backups;
  if (store?.kind !== 's3') return { duties: { ...duties, backups }, secrets: others };
  const loginOf = (one?: BackupDestination) => one?.kind === 's3' && `${new URL(one.url).origin} ${one.accessKey}`;
  const kept = loginOf(store) === loginOf(duties.backups?.store) ? before : undefined;
  const secret = secretKey ?? kept;
  const token = sessionToken ?? (secret === kept ? tokenBefore : undefined);
  if (secret !== undefined)
    return {
      duties: { ...duties, backups },
      secrets: { ...others, [S3_KEY_SECRET_NAME]: secret, ...(token && { [S3_TOKEN_SECRET_NAME]: token }) },
    };
  throw new FailureError({
    kind: 's3LoginNeeded',
    message: `The secret key for ${store.url} is missing.`,
    nextStep: 'Specify it together with the access key. Nothing was changed.',
  });
}
