import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import type { BackupManifest } from '../../../../contract/changes/backup.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
} from '../../../state/certificates/certificates.ts';
import { adviceText } from '../../../state/failures/pure/advice.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import type { Inheritance } from './inheritance.ts';
import { inspectOriginal } from './original-cluster.ts';

const ORIGINAL = 'c-00000001';

/** A server runs at the backup's endpoint, with a CA of this cluster that the backup does not have. */
async function inspectWithNewCaOf(clusterId: string) {
  const authority = await createCertificateAuthority(clusterId, Date.now());
  const { certificate: cert, key } = await issueCertificate(authority, clientApiLeafRequest('n-1'), Date.now());
  const server = createSecureServer({ cert, key, ca: authority.certificate, requestCert: true }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const definition = {
    endpoints: [`https://127.0.0.1:${(server.address() as AddressInfo).port}`],
    authorities: [(await createCertificateAuthority(ORIGINAL, Date.now())).certificate],
  };
  const store = { listClusters: () => [], getDocument: () => null };
  const { refusals, risks } = await inspectOriginal(
    { store } as unknown as ClusterContext,
    { clusterId: ORIGINAL, clusterName: 'orders', definition } as BackupManifest,
    { definition, request: { hostIds: [] } } as unknown as Inheritance,
  );
  return { refusal: refusals.map(adviceText).join(), risks: risks.map(({ kind }) => kind) };
}

it('restoring a backup as a new cluster is refused while the original cluster still responds, even with a CA newer than the backup', async () => {
  expect((await inspectWithNewCaOf(ORIGINAL)).refusal).toContain('orders is not lost');
});

it("restoring a backup as a new cluster is flagged as risking data loss if a server with an unknown CA answers at the original's endpoint", async () => {
  expect(await inspectWithNewCaOf('c-00000002')).toEqual({ refusal: '', risks: ['deletion', 'loss'] });
});
