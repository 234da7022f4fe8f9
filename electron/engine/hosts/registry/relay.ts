/**
 * A connection that is opened on a host and carried over SSH. The host's Node runtime runs a few lines that join a
 * socket to its standard streams. So it needs no port forwarding, which many servers forbid.
 */
import { Duplex, PassThrough } from 'node:stream';
import { ProgressTimeout } from '../../../../cluster-node/shared/basics/progress-timeout.ts';
import { hostLayout, hostPaths, type InstallMode } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { type ShellCommand, sh } from '../ssh/basics/shell-command.ts';
import type { HostChannel } from '../ssh/host-channel.ts';

/** Where the relay connects to. Relative paths are below the login's home folder. */
export type RelayTarget = { readonly path: string } | { readonly host: string; readonly port: number };

/** Tries the targets in its argument until one accepts, and writes that one's position as the first byte. */
const RELAY = `const targets = JSON.parse(process.argv[1]);
const end = (error) => { if (error) console.error(error.message); process.stdin.destroy(); };
(function attempt(at) {
  let far;
  try { far = require("net").connect(targets[at]); } catch (error) { return end(error); }
  const timer = setTimeout(() => setImmediate(() => far.connecting && far.destroy(new Error("the port does not respond to connections from its own host"))), 2000).unref();
  far.on("error", (error) => (targets[at + 1] ? attempt(at + 1) : end(error)));
  far.on("connect", () => {
    clearTimeout(timer);
    targets.length = 0;
    process.stdout.write(Buffer.of(at));
    process.stdin.pipe(far.setNoDelay().on("close", () => end())).pipe(process.stdout);
  });
})(0);`.replaceAll(/\n\s*/g, ' ');

/** The timeout for the login, and then again for the relay to start. The relay's use of the CPU extends it. */
const OPEN_WITHIN_MS = 15_000;
const MAX_STDERR = 500;

export function relayCommand(
  { place, runtimeVersion }: { readonly place: InstallMode; readonly runtimeVersion: string },
  targets: readonly RelayTarget[],
): ShellCommand {
  const words = ['-e', RELAY, JSON.stringify(targets)];
  return place === 'system'
    ? sh`cd / && exec ${hostPaths('system').runtime(runtimeVersion)} ${words}`
    : sh`cd "$HOME" && exec ${hostLayout.runtime(runtimeVersion)} ${words}`;
}

interface Relay {
  /** The relay's input and output as one stream. It fails with the host's error message. */
  readonly stream: Duplex;
  /** Position of the target that accepted. */
  readonly targetAt: number;
}

/** Resolves when a target has accepted. The signal aborts only the opening. */
export function openRelay(start: (signal: AbortSignal) => Promise<HostChannel>, signal: AbortSignal): Promise<Relay> {
  const [sent, received] = [new PassThrough(), new PassThrough()];
  // @ts-expect-error Node accepts a pair of its own streams, but its types list only web streams.
  const stream = Duplex.from({ writable: sent, readable: received });
  const { promise, resolve, reject } = Promise.withResolvers<Relay>();
  const closed = new AbortController();
  const giveUp = () => stream.destroy(new Error('the attempt was cancelled'));
  let measureCpu: HostChannel['measureCpu'];
  const onLate = () => stream.destroy(new Error(`no connection within ${OPEN_WITHIN_MS} ms`));
  const patience = new ProgressTimeout(OPEN_WITHIN_MS, onLate, { measure: async () => (await measureCpu?.()) ?? null });
  const stopWaiting = () => {
    patience.stop();
    signal.removeEventListener('abort', giveUp);
  };
  stream.on('error', reject).on('close', () => {
    stopWaiting();
    closed.abort();
  });
  const carry = async () => {
    signal.throwIfAborted();
    signal.addEventListener('abort', giveUp);
    const channel = await start(closed.signal);
    if (closed.signal.aborted) return channel.close();
    patience.progress();
    measureCpu = channel.measureCpu;
    stream.on('close', () => channel.close());
    let said = '';
    let isOpen = false;
    channel.stderr.on('data', (chunk: Buffer) => (said = `${said}${chunk.toString()}`.slice(-MAX_STDERR)));
    for (const one of [channel.stdin, channel.stdout]) one.on('error', (error: Error) => stream.destroy(error));
    sent.pipe(channel.stdin);
    channel.stdout.once('data', (first: Buffer) => {
      isOpen = true;
      stopWaiting();
      received.write(first.subarray(1));
      channel.stdout.pipe(received, { end: false });
      resolve({ stream, targetAt: first.readUInt8(0) });
    });
    const drained = new Promise((resolve) => channel.stdout.once('end', resolve).once('close', resolve));
    const [{ error }] = await Promise.all([channel.exited, drained]);
    if (error !== null) throw error;
    if (said.trim() !== '' || !isOpen) throw new Error(said.trim() || 'the relay on the host exited immediately');
    received.end();
  };
  carry().catch((cause: unknown) => stream.destroy(new Error(failureOf(cause).message, { cause })));
  return promise;
}
