/** Describes the hosts in the SSH configuration. */
import type { SshConfigHost } from '../../../contract/model/login.ts';
import type { Failure } from '../../../contract/model/model.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { type SshTarget, sshTargetLabel } from '../ssh/basics/target.ts';

/** Each host may open files, and start a process for `Match exec`. */
const AT_ONCE = 32;

export interface ConfiguredHosts {
  readonly readable: SshConfigHost[];
  readonly unreadable: { readonly alias: string; readonly failure: Failure }[];
}

/** Like `Promise.allSettled`, for some hosts at a time. */
export async function settleEachHost<H, R>(
  hosts: readonly H[],
  resolve: (host: H) => Promise<R>,
): Promise<PromiseSettledResult<R>[]> {
  const settled: PromiseSettledResult<R>[] = [];
  for (let at = 0; at < hosts.length; at += AT_ONCE)
    settled.push(...(await Promise.allSettled(hosts.slice(at, at + AT_ONCE).map(resolve))));
  return settled;
}

/** If no host's configuration can be read, throws the first error. */
export async function resolveAllAliases(
  aliases: readonly string[],
  resolve: (alias: string) => Promise<SshConfigHost>,
): Promise<ConfiguredHosts> {
  const settled = await settleEachHost(aliases, resolve);
  const problems = settled.flatMap((one, at) => (one.status === 'rejected' ? [{ alias: aliases[at] ?? '', one }] : []));
  if (problems.length === aliases.length && problems[0] !== undefined) throw problems[0].one.reason;
  return {
    readable: settled.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : [])),
    unreadable: problems.map(({ alias, one }) => ({ alias, failure: failureOf(one.reason) })),
  };
}

/** `twin`: the same host in the fleet, or null. */
export function configuredHostOf(of: {
  readonly alias: string;
  readonly target: SshTarget;
  readonly twin: { readonly name: string } | null;
}): SshConfigHost {
  const { address, port, user, via, auth } = of.target;
  return {
    alias: of.alias,
    address,
    port,
    user,
    via: via === undefined ? null : via.kind === 'jump' ? describeHops(via.hop) : via.command,
    identityFiles: auth.flatMap((one) => (one.kind === 'key' ? [one.path] : [])),
    inFleetAs: of.twin?.name ?? null,
    warnings: of.target.unknownKeywords,
  };
}

/** "first, then second": the jump hosts in the order in which they are used. */
function describeHops(hop: SshTarget): string {
  const before = hop.via?.kind === 'jump' ? `${describeHops(hop.via.hop)}, then ` : '';
  return before + sshTargetLabel(hop);
}
