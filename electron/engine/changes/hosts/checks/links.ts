/**
 * Measures the connections between hosts. Each host listens on the cluster's ports, and each host connects to all
 * others. This happens in parallel, because each connection costs little. The listeners end with their channels, even
 * if the engine is killed. If there are several logins on one machine, one of them listens and connects for all.
 */

import { randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { formatDuration } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { LinkCheckResult } from '../../../../contract/changes/checks.ts';
import { NO_INTERPRETER_EXIT_CODE } from '../../../hosts/registry/interpreted.ts';
import type { OwnAddressCheck } from '../../../hosts/registry/own-address.ts';
import { SshError } from '../../../hosts/ssh/basics/ssh-error.ts';
import type { HostConnection } from '../../../hosts/ssh/connection.ts';
import type { ChannelExit, HostChannel } from '../../../hosts/ssh/host-channel.ts';
import {
  type LinkProbeResult,
  linkProbeConnectCommand,
  LINK_PROBE_LISTEN_SECONDS,
  linkProbeListenCommand,
  parseLinkProbeResults,
} from './probes/link-probe.ts';
import { linkCheck } from './pure/link-items.ts';

const READY_WITHIN_MS = 10_000;
const END_WITHIN_MS = 2_000;

interface LinkPort {
  readonly port: number;
  /** Address at which the others would reach its node. */
  readonly address: string;
  /** Where the node would listen. */
  readonly own: Pick<OwnAddressCheck, 'state' | 'resolved'>;
  readonly isOnlyForClients?: boolean;
}

export interface LinkCheckHost {
  readonly hostId: string;
  readonly ports: readonly LinkPort[];
  readonly connection: HostConnection;
  /** Logins on the same machine and address have the same value. */
  readonly machineId: string;
}

interface Listening {
  /** Ports that could not be opened, with the reason. */
  readonly taken: ReadonlyMap<number, string>;
  /** Why the host is not listening. null: it is listening. */
  readonly why: string | null;
  /** Stops the listener. Resolves when its ports are free again, or if the host does not answer. Never rejects. */
  readonly end: () => Promise<void>;
}

const noInterpreter = 'it has neither python3 nor perl';

/**
 * Checks each pair of hosts in both directions, on each port. Never throws because of a host: unknown results say so.
 */
export async function checkLinks(
  hosts: readonly LinkCheckHost[],
  signal: AbortSignal,
  heartbeatMs: number | null = null,
): Promise<LinkCheckResult[]> {
  if (hosts.length < 2) return [];
  const word = randomBytes(8).toString('hex');
  const machines = [...Map.groupBy(hosts, ({ machineId }) => machineId).values()];
  const listeners = new Map<LinkPort, Listening>();
  try {
    await Promise.all(
      machines.flatMap((logins) => {
        const all = logins.flatMap((login) => login.ports);
        return [...Map.groupBy(all, ({ own }) => own.resolved).values()].map(async (ports) => {
          const [[first], [{ address, own }]] = [logins as [LinkCheckHost], ports as [LinkPort]];
          const numbers = [...new Set(ports.map(({ port }) => port))];
          const listening = await listen({ connection: first.connection, address, own, ports: numbers }, word, signal);
          for (const port of ports) listeners.set(port, listening);
        });
      }),
    );
    const called = await Promise.all(machines.map((logins) => callFrom({ logins, hosts, word, signal })));
    return called.flatMap(({ logins, calls, why }) =>
      logins.flatMap((from) => linksFrom({ from, hosts, listeners, calls, why, heartbeatMs })),
    );
  } finally {
    await Promise.all([...new Set(listeners.values())].map(({ end }) => end()));
  }
}

async function listen(
  host: Pick<LinkPort, 'address' | 'own'> & { connection: HostConnection; ports: readonly number[] },
  word: string,
  signal: AbortSignal,
): Promise<Listening> {
  const { state, resolved } = host.own;
  if (resolved === null || state === 'foreign')
    return { taken: new Map(), why: `it cannot listen on ${host.address}`, end: async () => {} };
  let channel: HostChannel;
  try {
    const command = linkProbeListenCommand({ word, address: resolved, ports: host.ports });
    channel = await host.connection.channel(command, { signal, timeoutMs: READY_WITHIN_MS });
  } catch (error) {
    return { taken: new Map(), why: (error as Error).message, end: async () => {} };
  }
  const end = async (): Promise<void> => {
    channel.stdin.end();
    await Promise.race([channel.exited, delay(END_WITHIN_MS, undefined, { ref: false })]);
    channel.close();
  };
  channel.stderr.resume();
  const taken = new Map<number, string>();
  const lines = createInterface({ input: channel.stdout });
  let isLate = false;
  const timeout = setTimeout(() => {
    isLate = true;
    channel.close();
  }, READY_WITHIN_MS);
  try {
    for await (const line of lines) {
      const refusal = /^taken (\d+) (.*)$/.exec(line);
      if (refusal !== null) taken.set(Number(refusal[1]), refusal[2] ?? '');
      if (line === 'ready') return { taken, why: null, end };
    }
  } finally {
    clearTimeout(timeout);
  }
  const exit = await channel.exited;
  const why = isLate ? `its listener was not ready within ${formatDuration(READY_WITHIN_MS)}` : whyEnded(exit);
  return { taken, why, end };
}

function whyEnded({ exitCode, signal, error }: ChannelExit): string {
  if (error) return `its listener was disconnected: ${error.problem}`;
  if (exitCode === NO_INTERPRETER_EXIT_CODE) return noInterpreter;
  return `its listener exited immediately (${exitCode === null ? `by ${signal}` : `exit code ${exitCode}`})`;
}

interface Called {
  readonly logins: readonly LinkCheckHost[];
  /** Results by address and port. */
  readonly calls: ReadonlyMap<string, LinkProbeResult>;
  /** Why there are no results. null: there are results. */
  readonly why: string | null;
}

const placeOf = ({ address, port }: { address: string; port: number }) => `${address} ${port}`;

/** `logins`: all logins on one machine. */
async function callFrom(of: {
  logins: readonly LinkCheckHost[];
  hosts: readonly LinkCheckHost[];
  word: string;
  signal: AbortSignal;
}): Promise<Called> {
  const { logins, hosts, word, signal } = of;
  const [first] = logins;
  const others = hosts.filter((to) => logins.length > 1 || to !== first);
  const all = others.flatMap(({ ports }) => ports);
  const targets = [...new Map(all.map((target) => [placeOf(target), target])).values()];
  if (first === undefined) throw new RangeError('a machine must have at least one login');
  if (targets.length === 0) return { logins, calls: new Map(), why: null };
  try {
    const { stdout, exitCode } = await first.connection.exec(linkProbeConnectCommand(word, targets), {
      expectedExitCodes: [0, NO_INTERPRETER_EXIT_CODE],
      timeoutMs: (LINK_PROBE_LISTEN_SECONDS - 5) * 1000,
      signal,
    });
    const calls = new Map(parseLinkProbeResults(stdout).map((call) => [placeOf(call), call]));
    return { logins, calls, why: exitCode === NO_INTERPRETER_EXIT_CODE ? noInterpreter : null };
  } catch (error) {
    // The error's message would contain the whole command, with the program and all addresses.
    const why = error instanceof SshError ? error.problem : (error as Error).message;
    return { logins, calls: new Map(), why };
  }
}

function linksFrom(of: {
  from: LinkCheckHost;
  hosts: readonly LinkCheckHost[];
  listeners: ReadonlyMap<LinkPort, Listening>;
  calls: ReadonlyMap<string, LinkProbeResult>;
  why: string | null;
  heartbeatMs: number | null;
}): LinkCheckResult[] {
  return of.hosts
    .filter((to) => to !== of.from)
    .flatMap((to) =>
      to.ports.map((target) => {
        const { port, address, own, isOnlyForClients = false } = target;
        const at = of.listeners.get(target);
        const taken = at?.taken.get(port) ?? null;
        return linkCheck({
          fromHostId: of.from.hostId,
          toHostId: to.hostId,
          port,
          listener: at?.why !== null ? 'none' : taken !== null ? 'taken' : 'listening',
          call: of.calls.get(placeOf(target)) ?? null,
          ...(own.resolved !== null && own.resolved !== address && { named: { name: address, bound: own.resolved } }),
          isOnlyForClients,
          why: of.why ?? at?.why ?? taken,
          heartbeatMs: of.heartbeatMs,
        });
      }),
    );
}
