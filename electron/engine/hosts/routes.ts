/** Routes the calls about hosts, inventories, prompts and terminals. */
import { implement } from '@orpc/server';
import { hostCalls } from '../../contract/hosts/hosts.ts';
import { inventoryCalls } from '../../contract/hosts/inventory.ts';
import { promptCalls } from '../../contract/hosts/prompts.ts';
import { terminalCalls } from '../../contract/hosts/terminal.ts';
import { type InventoryDeps, inventoryView } from './inventory/inventory-view.ts';
import {
  addHost,
  type HostActionDeps,
  labelHost,
  removeHost,
  setHostRoute,
  trustFleetHostKey,
} from './registry/host-acts.ts';
import type { PromptQueue } from './registry/prompts.ts';
import type { Terminals } from './terminals/terminals.ts';

export function hostHandlers(deps: HostActionDeps) {
  const os = implement(hostCalls);
  const { hosts, privileges, hostView } = deps;
  return os.router({
    add: os.add.handler(async ({ input }) => hostView(await addHost(deps, input))),
    trustKey: os.trustKey.handler(async ({ input: { hostId, fingerprint } }) => {
      await trustFleetHostKey(deps, hostId, fingerprint);
      return hostView(hostId);
    }),
    setConnection: os.setConnection.handler(async ({ input: { hostId, ...route } }) => {
      await setHostRoute(deps, hostId, route);
      return hostView(hostId);
    }),
    label: os.label.handler(async ({ input: { hostId, labels } }) => {
      await labelHost(deps, hostId, labels);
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
    previewRemoval: os.previewRemoval.handler(({ input }) => deps.previewRemoval(input.hostId)),
    remove: os.remove.handler(async ({ input }) => {
      await removeHost(deps, input.hostId, input);
      return { removed: true };
    }),
  });
}

export function inventoryHandlers(deps: InventoryDeps) {
  const os = implement(inventoryCalls);
  return os.router({ readInventory: os.readInventory.handler(({ input }) => inventoryView(input, deps)) });
}

export function promptHandlers(prompts: PromptQueue) {
  const os = implement(promptCalls);
  return os.router({
    watch: os.watch.handler(({ signal }) => prompts.watch(signal)),
    answer: os.answer.handler(({ input: { promptId, answers, keep } }) => ({
      wasOpen: prompts.answerOwn(promptId, answers === null ? null : { answers, keep }),
    })),
  });
}

export function terminalHandlers(terminals: Terminals) {
  const os = implement(terminalCalls);
  return os.router({
    open: os.open.handler(({ input, signal }) => terminals.open(input, signal)),
    write: os.write.handler(({ input }) => terminals.write(input)),
    resize: os.resize.handler(({ input }) => terminals.resize(input)),
    acknowledge: os.acknowledge.handler(({ input }) => terminals.acknowledge(input)),
  });
}
