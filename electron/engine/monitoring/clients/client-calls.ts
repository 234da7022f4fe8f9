import { implement } from '@orpc/server';
import { clientCalls } from '../../../contract/clients.ts';
import type { LiveContext } from '../live/context.ts';
import { clientParts, clientTraffic, prefixSizes } from './client-lists.ts';

const os = implement(clientCalls);

export function clientHandlers(parts: LiveContext) {
  const lists = clientParts(parts);
  return os.router({
    traffic: os.traffic.handler(({ input }) => clientTraffic(lists, input)),
    sizes: os.sizes.handler(({ input }) => prefixSizes(lists, input)),
  });
}
