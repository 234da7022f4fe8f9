import { implement } from '@orpc/server';
import { userCalls } from '../../../contract/keys/users.ts';
import type { LiveFleetContext } from '../../monitoring/live/context.ts';
import type { KvDeps } from '../kv/nodes-to-ask.ts';
import { getAccessState } from './access.ts';
import { listCertificates } from './certificate-list.ts';

const os = implement(userCalls);

export function userHandlers(deps: LiveFleetContext & KvDeps) {
  const { store, keysOf, clock } = deps;
  return os.router({
    get: os.get.handler(({ input }) => getAccessState(deps, input)),
    certificates: os.certificates.handler(({ input }) => {
      const { clusterId } = store.cluster(input.clusterId);
      return listCertificates(keysOf(clusterId), {
        members: store.listMembers(clusterId),
        nowUnixMs: clock(),
      });
    }),
  });
}
