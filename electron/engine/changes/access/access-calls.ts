import { implement } from '@orpc/server';
import { accessCalls } from '../../../contract/access.ts';
import { clientParts, clientTraffic } from '../../monitoring/clients/client-lists.ts';
import type { LiveContext } from '../../monitoring/live/context.ts';
import type { DataParts } from '../kv/nodes-to-ask.ts';
import { refuseConflict } from '../runner/conflicts.ts';
import { type AccessParts, changeAccess, getAccess, previewAccess } from './access.ts';
import { listCertificates } from './certificate-list.ts';

const os = implement(accessCalls);

export function accessHandlers(parts: LiveContext & DataParts) {
  const { store, keysOf, observations, clock } = parts;
  // With the CA key, the console can sign itself a root certificate. Otherwise it needs the nodes' local socket. That
  // socket came in the same release as `sample.certificates`, so check for that field.
  const staysRoot = async (clusterId: string) =>
    (await keysOf(clusterId).authorityHere()).pair !== null ||
    store.listMembers(clusterId).every(({ nodeId }) => observations.node(nodeId)?.sample?.certificates !== undefined);
  const access: AccessParts = {
    ...parts,
    staysRoot,
    trafficOf: (question) => clientTraffic(clientParts(parts), question),
  };
  return os.router({
    get: os.get.handler(({ input }) => getAccess(access, input)),
    preview: os.preview.handler(({ input }) => previewAccess(access, input)),
    change: os.change.handler(({ input }) => {
      const cluster = store.cluster(input.clusterId);
      refuseConflict(parts.operations, { cluster, touches: { needs: ['data'] } });
      return changeAccess(access, input);
    }),
    certificates: os.certificates.handler(({ input }) => {
      const { clusterId } = store.cluster(input.clusterId);
      return listCertificates(keysOf(clusterId), {
        members: store.listMembers(clusterId),
        nowUnixMs: clock(),
      });
    }),
  });
}
