/**
 * The desktop application's engine, in Electron's utility process. It opens an engine for the state folder, or joins
 * the one that already uses it (a command, `synod serve`). Each page load gets a MessagePort to it.
 */
import { RPCHandler } from '@orpc/server/message-port';
import type { MessagePortMain } from 'electron';
import type { WebSocket } from 'ws';
import { createEngineLogger } from '../cli/printing/log.ts';
import { loadEngineResources } from '../cli/starting/resources.ts';
import { createEngine, type EngineResources } from '../engine/engine.ts';
import { asOwner } from '../engine/state/computer/person.ts';
import type { SecretStore } from '../engine/hosts/registry/secrets.ts';
import { adoptLoginPath } from '../engine/state/computer/programs.ts';
import { openEngineWebSocket, keepEngineAlive } from '../serve/engine-socket.ts';
import { retryJoinOrOpenEngine } from '../serve/join-or-open.ts';
import { openEngineSocket } from '../serve/socket-server.ts';
import { type ToEngineMessage, type ToShellMessage, toEngineMessageSchema } from './shell-messages.ts';
import { createDesktopSecretsClient } from './shell-secrets.ts';

interface ShellEvent {
  readonly data: unknown;
  readonly ports: MessagePortMain[];
}

const [stateDir = '', distDir = '', keepsSecrets = ''] = process.argv.slice(2);
const shell = process.parentPort;
const tell = (message: ToShellMessage) => shell.postMessage(message);

async function main(): Promise<void> {
  await adoptLoginPath();
  const resources = loadEngineResources(distDir);
  const secrets = createDesktopSecretsClient({ tell, persistent: keepsSecrets === 'keeps-secrets' });
  const engine = await retryJoinOrOpenEngine<ServedEngine>(
    () => joinEngine({ stateDir, onEnd: () => process.exit(0) }),
    () => openOwnEngine({ stateDir, resources, secrets: secrets.store }),
  );
  const onMessage = ({ data, ports }: ShellEvent) => {
    const message: ToEngineMessage = toEngineMessageSchema.parse(data);
    secrets.settle(message);
    const port = ports[0];
    if (message.kind === 'connect' && port !== undefined) engine.connect(port);
    if (message.kind === 'stop') void engine.close().finally(() => process.exit(0));
  };
  for (const event of early.splice(0)) onMessage(event);
  shell.off('message', keepEarly);
  shell.on('message', onMessage);
  tell({ kind: 'serving', isJoined: engine.isJoined });
}

/** Messages that arrive before the engine is ready. */
const early: ShellEvent[] = [];
const keepEarly = (event: ShellEvent) => void early.push(event);
shell.on('message', keepEarly);

// Ctrl-C in a terminal reaches every process of the application. This one ignores it and waits for the shell's `stop`.
for (const signal of ['SIGINT', 'SIGHUP'] as const) process.on(signal, () => {});

main().catch((error: Error & { failure?: { nextStep: string } }) => {
  tell({ kind: 'failed', message: error.message, nextStep: error.failure?.nextStep ?? '' });
});

/** Opens an engine in this process. It serves windows through ports and the command line through the unix socket. */
async function openOwnEngine(options: {
  readonly stateDir: string;
  readonly resources: EngineResources;
  readonly secrets: SecretStore;
}): Promise<ServedEngine> {
  const { stateDir, resources, secrets } = options;
  const startedAs = 'the desktop application';
  const engine = await createEngine({ stateDir, resources, log: createEngineLogger(), secrets, startedAs });
  const socket = await openEngineSocket(engine, stateDir);
  const rpc = new RPCHandler(engine.router);
  return {
    isJoined: false,
    connect: (port) => {
      rpc.upgrade(port, { context: asOwner });
      port.start();
    },
    close: async () => {
      await socket.close();
      await engine.close();
    },
  };
}

interface Joining {
  readonly stateDir: string;
  /** Called when the engine or a window's connection to it is lost. */
  readonly onEnd: () => void;
}

/**
 * Connects windows to another program's engine over its unix socket, and relays messages without parsing them.
 * Returns null when no engine uses this state folder. Throws FailureError when the engine does not answer or has
 * another version.
 */
async function joinEngine({ stateDir, onEnd }: Joining): Promise<ServedEngine | null> {
  const life = await keepEngineAlive(stateDir);
  if (life === null) return null;
  life.on('close', onEnd);
  return {
    isJoined: true,
    connect: (port) => void connect(port, { stateDir, onEnd }).catch(onEnd),
    close: async () => {
      life.off('close', onEnd);
      life.close();
    },
  };
}

async function connect(port: MessagePortMain, { stateDir, onEnd }: Pick<Joining, 'stateDir' | 'onEnd'>): Promise<void> {
  const socket = await openEngineWebSocket(stateDir);
  if (socket === null) onEnd();
  else relay(port, socket, onEnd);
}

function relay(port: MessagePortMain, socket: WebSocket, onEnd: () => void): void {
  port.on('message', ({ data }) => socket.send(data as string | Uint8Array));
  socket.on('message', (data: Buffer, isBinary) => port.postMessage(isBinary ? new Uint8Array(data) : data.toString()));
  socket.on('error', () => socket.terminate());
  socket.on('close', onEnd);
  // A reload closes this port and opens another. That is not a lost engine, so do not call `onEnd`.
  port.on('close', () => {
    socket.off('close', onEnd);
    socket.close();
  });
  port.start();
}

/** An engine that windows can be connected to. */
interface ServedEngine {
  /** The engine belongs to another program and keeps running when this one ends. */
  readonly isJoined: boolean;
  /** Serves the contract on this port. */
  connect(port: MessagePortMain): void;
  close(): Promise<void>;
}
