/** What mends a store that cannot be used. Pure. */
import type { StoreLack } from '../../../../cluster-node/shared/contract/services/backup-jobs.ts';
import type { Remedy } from '../../../contract/remedies.ts';

const ways: Readonly<Record<StoreLack, readonly [Remedy['kind'], string]>> = {
  ca: ['giveS3Ca', "Give the CA of S3's endpoint, then try again."],
  login: ['giveS3Login', 'Give a valid login for S3, then try again. A temporary one needs its session token.'],
  route: ['setProxy', 'Check the address of S3. If the hosts reach it only through a proxy, set that for the cluster.'],
  proxy: ['setProxy', "Check the cluster's proxy, its login and its exceptions, then try again."],
};

/** Fields of a failure. `cluster`: whose settings lack it; without one, the request does. */
export function adviceFor(lack: StoreLack | undefined, cluster?: string) {
  if (lack === undefined) return undefined;
  const [kind, nextStep] = ways[lack];
  // Only a cluster has a proxy.
  if (kind === 'setProxy' && cluster === undefined) return undefined;
  return { nextStep, remedies: [{ kind, ...(cluster !== undefined && { cluster }) }] };
}
