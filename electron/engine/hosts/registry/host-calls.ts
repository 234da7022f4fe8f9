import { implement } from '@orpc/server';
import { hostCalls } from '../../../contract/hosts.ts';
import { addHost, type HostActsParts, labelHost, removeHost, setHostWay, trustKey } from './host-acts.ts';

const os = implement(hostCalls);

export function hostHandlers(parts: HostActsParts) {
  const { hosts, privileges, hostView } = parts;
  return os.router({
    add: os.add.handler(async ({ input }) => hostView(await addHost(parts, input))),
    trustKey: os.trustKey.handler(async ({ input: { hostId, fingerprint } }) => {
      await trustKey(parts, hostId, fingerprint);
      return hostView(hostId);
    }),
    setWay: os.setWay.handler(async ({ input: { hostId, ...way } }) => {
      await setHostWay(parts, hostId, way);
      return hostView(hostId);
    }),
    label: os.label.handler(async ({ input: { hostId, labels } }) => {
      await labelHost(parts, hostId, labels);
      return hostView(hostId);
    }),
    provideSecret: os.provideSecret.handler(async ({ input: { hostId, secret, purpose, isOnDemand } }) => {
      if (purpose === 'login') await hosts.provideSecret(hostId, secret);
      else {
        await privileges.provide(hostId, secret);
        if (!isOnDemand || hosts.isReachable(hostId)) await hosts.gather(hostId);
      }
      return hostView(hostId);
    }),
    resolve: os.resolve.handler(({ input }) => hosts.targets.resolve(input.alias)),
    listConfigured: os.listConfigured.handler(async () => (await hosts.targets.listConfigured()).readable),
    listUnreadable: os.listUnreadable.handler(async () => (await hosts.targets.listConfigured()).unreadable),
    previewRemoval: os.previewRemoval.handler(({ input }) => parts.previewRemoval(input.hostId)),
    remove: os.remove.handler(async ({ input }) => {
      await removeHost(parts, input.hostId, input);
      return { removed: true };
    }),
  });
}
