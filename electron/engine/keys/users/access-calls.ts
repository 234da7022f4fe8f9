import { implement } from '@orpc/server';
import { accessCalls } from '../../../contract/keys/users.ts';
import { clientListsDependenciesOf, fetchClientTraffic } from '../../monitoring/clients/client-lists.ts';
import type { LiveFleetContext } from '../../monitoring/live/context.ts';
import type { KvDeps } from '../kv/nodes-to-ask.ts';
import { refuseIfConflicting } from '../../changes/runner/conflicts.ts';
import { type AccessControlDeps, applyAccessChange, getAccessState, previewAccessChange } from './access.ts';
import { listCertificates } from './certificate-list.ts';

const os = implement(accessCalls);

export function accessHandlers(deps: LiveFleetContext & KvDeps) {
  const { store, keysOf, clock } = deps;
  const access: AccessControlDeps = {
    ...deps,
    trafficOf: (question) => fetchClientTraffic(clientListsDependenciesOf(deps), question),
  };
  return os.router({
    get: os.get.handler(({ input }) => getAccessState(access, input)),
    preview: os.preview.handler(({ input }) => previewAccessChange(access, input)),
    change: os.change.handler(({ input }) => {
      const cluster = store.cluster(input.clusterId);
      refuseIfConflicting(deps.operations, { cluster, touches: { needs: ['data'] } });
      return applyAccessChange(access, input);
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
