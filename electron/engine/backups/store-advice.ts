/** Advice for fixing an unusable backup destination. Pure. */
import type { MissingBackupSetting } from '../../../cluster-node/shared/contract/services/backup-jobs.ts';
import type { Remedy } from '../../contract/model/remedies.ts';

const remedies: Readonly<Record<MissingBackupSetting, readonly [Remedy['kind'], string]>> = {
  ca: ['giveS3Ca', 'Specify the CA of the S3 endpoint, then try again.'],
  login: [
    'giveS3Login',
    'Specify valid S3 credentials, then try again. Temporary credentials also need a session token.',
  ],
  route: [
    'setProxy',
    'Check the S3 address. If the hosts reach it only through a proxy, set the proxy for the cluster.',
  ],
  proxy: ['setProxy', "Check the cluster's proxy, its credentials and its exceptions, then try again."],
};

/**
 * The next step and remedy for a missing setting. `cluster`: the cluster that lacks the setting. If omitted, the
 * request lacks it.
 */
export function missingSettingAdvice(lack: MissingBackupSetting | undefined, cluster?: string) {
  if (lack === undefined) return undefined;
  const [kind, nextStep] = remedies[lack];
  // Only a cluster has a proxy.
  if (kind === 'setProxy' && cluster === undefined) return undefined;
  return { nextStep, remedies: [{ kind, ...(cluster !== undefined && { cluster }) }] };
}
