import { implement } from '@orpc/server';
import { hostCalls } from '../../contract/hosts.ts';
import type { HostView } from '../../contract/model.ts';
import { HostActs, type HostActsParts } from './host-acts.ts';

const os = implement(hostCalls);

export interface HostCallParts extends HostActsParts {
  readonly hostView: (hostId: string) => HostView;
}

export function hostHandlers(parts: HostCallParts) {
  const { hosts, privileges, hostView } = parts;
  const acts = new HostActs(parts);
  return os.router({
    add: os.add.handler(async ({ input }) => hostView(await acts.add(input))),
    trustKey: os.trustKey.handler(async ({ input: { hostId, fingerprint } }) => {
      await acts.trustKey(hostId, fingerprint);
      return hostView(hostId);
    }),
    setWay: os.setWay.handler(async ({ input: { hostId, ...way } }) => {
      await acts.setWay(hostId, way);
      return hostView(hostId);
    }),
    label: os.label.handler(async ({ input: { hostId, labels } }) => {
      await acts.label(hostId, labels);
      return hostView(hostId);
    }),
    provideSecret: os.provideSecret.handler(async ({ input: { hostId, secret, purpose } }) => {
      if (purpose === 'login') await hosts.provideSecret(hostId, secret);
      else {
        await privileges.provide(hostId, secret);
        await hosts.gather(hostId);
      }
      return hostView(hostId);
    }),
    resolve: os.resolve.handler(({ input }) => hosts.targets.resolve(input.alias)),
    listConfigured: os.listConfigured.handler(async () => (await hosts.targets.listConfigured()).readable),
    listUnreadable: os.listUnreadable.handler(async () => (await hosts.targets.listConfigured()).unreadable),
    remove: os.remove.handler(async ({ input }) => {
      await acts.remove(input.hostId, input);
      return { removed: true };
    }),
  });
}
