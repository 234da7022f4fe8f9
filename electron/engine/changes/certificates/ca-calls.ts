import { implement } from '@orpc/server';
import { type ClusterTrust, caCalls } from '../../../contract/changes/cas.ts';
import { certificateSubjectOf } from '../../state/certificates/ca-files.ts';
import { EMPTY_CLIENT_TRUST } from '../../state/certificates/client-trust.ts';
import { firstCertificateOf, issuerViewOf } from '../../state/certificates/issuer.ts';
import { certificateExpiry, certificateFingerprint } from '../../state/certificates/validity.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';

const os = implement(caCalls);

export function caHandlers(deps: ProvisioningDeps) {
  const { cas, audit } = deps;
  return os.router({
    list: os.list.handler(() => cas.list()),
    request: os.request.handler(async ({ input }) => {
      const act = { kind: 'caRequest', title: `Create a signing request for the intermediate CA ${input.name}` };
      return { request: await audit.act(act, () => cas.request(input)) };
    }),
    add: os.add.handler(({ input }) =>
      audit.act(
        { kind: 'caImport', title: `Import the intermediate CA ${input.name}` },
        () => cas.add(input),
        ({ signed }) => signed && `${signed.subject}, ${signed.fingerprint}`,
      ),
    ),
    remove: os.remove.handler(({ input: { name } }) =>
      audit.act({ kind: 'caRemove', title: `Remove the intermediate CA ${name}` }, () => cas.remove(name)),
    ),
    ofCluster: os.ofCluster.handler(({ input }) => trustOf(deps, input.clusterId)),
  });
}

async function trustOf({ cas, store, keysOf }: ProvisioningDeps, clusterId: string): Promise<ClusterTrust> {
  const { clientCas, revoked } = store.cluster(clusterId).trust ?? EMPTY_CLIENT_TRUST;
  const keys = keysOf(clusterId);
  const issuer = await keys.issuers.last();
  return {
    ca: issuer && {
      ...issuerViewOf(issuer),
      name: cas.nameOf(firstCertificateOf(issuer)),
      hasKey: issuer.key !== null,
    },
    clientCas: clientCas.map((certificate) => ({
      subject: certificateSubjectOf(certificate),
      fingerprint: certificateFingerprint(certificate),
      untilUnixMs: certificateExpiry(certificate),
      certificate,
    })),
    issued: await keys.issuedCertificates(revoked),
    revoked,
  };
}
