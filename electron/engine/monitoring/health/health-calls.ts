import { implement } from '@orpc/server';
import { changesOf } from '../../../contract/changes.ts';
import { healthCalls } from '../../../contract/host-health.ts';
import type { Hosts } from '../../hosts/registry/hosts.ts';
import type { HostHealths } from './host-health.ts';

const os = implement(healthCalls);

export function healthHandlers({ health, hosts }: { readonly health: HostHealths; readonly hosts: Hosts }) {
  return os.router({
    list: os.list.handler(() => health.list()),
    changes: os.changes.handler(({ signal }) => changesOf(health.watch(signal))),
    get: os.get.handler(({ input }) => health.get(hosts.get(input.hostId).hostId)),
    busiest: os.busiest.handler(({ input }) => health.busiest(hosts.get(input.hostId).hostId)),
    acceptDrives: os.acceptDrives.handler(({ input }) => health.acceptDrives(hosts.get(input.hostId).hostId)),
  });
}
