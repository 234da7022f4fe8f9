/**
 * Plays the hosts of a fleet, in a process of its own: an SSH server for each, on a port of loopback, where the engine finds an agent
 * that says once a second how its generated host is. Started with the numbers of hosts and nodes; ends with its parent.
 */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import ssh2, { type Connection, type ServerChannel } from 'ssh2';
import { AGENT_PROTOCOL_VERSION, type AgentMessage } from '../../../cluster-node/shared/contract/calls/agent.ts';
import { LineReader } from '../../../electron/engine/hosts/agents/line-reader.ts';
import { OUTPUT_MARKER } from '../../../electron/engine/hosts/ssh/basics/own-output.ts';
import { generateSshKeyPair } from '../../../electron/engine/hosts/ssh/keys/key-pair.ts';
import { type GeneratedHost, generateHosts, sampleAt } from './generated-fleet.ts';

/** Said once, when all of them listen. */
export interface Listening {
  readonly kind: 'listening';
  /** The key that all hosts share, in the format of known_hosts. */
  readonly hostKey: string;
  /** In the order of `generateHosts`. */
  readonly ports: readonly number[];
}

/** Said for each sample that was sent. */
export interface Sampled {
  readonly kind: 'sampled';
  readonly hostId: string;
  /** The decided slot of the host's node, higher in each sample; null: there is no node. */
  readonly decidedUpTo: number | null;
  readonly atUnixMs: number;
}

export type HostsReport = Listening | Sampled;

const MAX_REQUEST_BYTES = 1 << 20;
/** Neighbours take their samples this far apart, so that those of a cluster are spread over the second. */
const APART_MS = 618;

const say = (report: HostsReport) => process.send?.(report);
const hostKey = generateSshKeyPair();

async function listen(host: GeneratedHost, at: number): Promise<number> {
  const server = new ssh2.Server({ hostKeys: [hostKey.private] }, (client) => serve(client, host, at));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

function serve(client: Connection, host: GeneratedHost, at: number): void {
  client.on('error', () => {});
  // Whoever has a key is let in: there is nothing here but made-up figures.
  client.on('authentication', (login) => (login.method === 'publickey' ? login.accept() : login.reject(['publickey'])));
  client.on('session', (accept) =>
    accept().on('exec', (accept, reject, { command }) => {
      if (/ agent\b/.test(command)) runAgent(accept(), host, (at * APART_MS) % 1000);
      else reject();
    }),
  );
}

/** `phaseMs`: when in a second it takes its sample. */
function runAgent(channel: ServerChannel, host: GeneratedHost, phaseMs: number): void {
  // As a login's shell does before the command begins.
  channel.write(`${OUTPUT_MARKER}\n`);
  const write = (message: AgentMessage) => channel.write(`${JSON.stringify(message)}\n`);
  const sample = () => {
    const unixMs = Date.now();
    const taken = sampleAt(host, { second: Math.round((unixMs - phaseMs) / 1000) % 86_400, unixMs });
    write({ kind: 'sample', sample: taken });
    const decidedUpTo = taken.nodes[0]?.node?.decidedUpTo ?? null;
    say({ kind: 'sampled', hostId: host.hostId, decidedUpTo, atUnixMs: unixMs });
    timer = setTimeout(sample, untilPhase());
  };
  // A timer may fire a little early: then the next second is meant.
  const untilPhase = () => 1500 - ((Date.now() + 500 - phaseMs) % 1000);
  let timer = setTimeout(sample, untilPhase());
  channel.on('close', () => clearTimeout(timer));
  answerCalls(channel, write);
  write({ kind: 'hello', protocolVersion: AGENT_PROTOCOL_VERSION, version: '0', hostname: host.hostId, pid: 1 });
}

/** The clock is all that is asked of an agent while somebody only watches. */
function answerCalls(channel: ServerChannel, write: (message: AgentMessage) => void): void {
  const requests = new LineReader(MAX_REQUEST_BYTES);
  channel.on('data', (chunk: Buffer) => {
    for (const line of requests.push(chunk)) {
      const { id, call } = JSON.parse(line) as { id: number; call: string };
      const refusal = { kind: 'refused', message: `${call} is not played here`, nextStep: '' } as const;
      if (call === 'clock') write({ kind: 'reply', id, ok: true, result: { unixMs: Date.now() } });
      else write({ kind: 'reply', id, ok: false, error: refusal });
    }
  });
}

process.on('disconnect', () => process.exit());
const [hosts, nodes] = process.argv.slice(2).map(Number) as [number, number];
say({
  kind: 'listening',
  hostKey: hostKey.public,
  ports: await Promise.all(generateHosts({ hosts, nodes }).map(listen)),
});
