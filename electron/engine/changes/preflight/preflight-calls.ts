import { implement } from '@orpc/server';
import { type PreflightRequest, preflightCalls } from '../../../contract/preflight.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { beginFix } from './fix.ts';
import { oneHost, preflight } from './preflight.ts';

const os = implement(preflightCalls);

export function preflightHandlers(parts: HostContext) {
  const { hostView } = parts;
  const check = async (request: PreflightRequest, signal = new AbortController().signal) => {
    const { hosts, links } = await preflight(parts, request, signal);
    return { hosts: hosts.map(({ hostId, items }) => ({ host: hostView(hostId), items })), links };
  };
  return os.router({
    check: os.check.handler(async ({ input: { hostId }, signal }) => {
      const { hosts } = await check(oneHost(hostId), signal);
      return hosts[0] ?? { host: hostView(hostId), items: [] };
    }),
    preflight: os.preflight.handler(({ input, signal }) => check(input, signal)),
    fix: os.fix.handler(({ input }) => beginFix(parts, input)),
  });
}
