/** Connects to the socket of a running engine. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createORPCClient } from '@orpc/client';
import { RPCLink } from '@orpc/client/websocket';
import type { ContractRouterClient } from '@orpc/contract';
import { WebSocket } from 'ws';
import type { Contract } from '../contract/contract.ts';
import type { Person } from '../contract/model/person.ts';
import type { EngineCaller } from '../engine/state/computer/caller.ts';
import { connectPrivately } from '../engine/state/computer/private-socket.ts';
import { FailureError } from '../engine/state/failures/failure.ts';
import type { SignInClient } from './sign-in-calls.ts';
import {
  CONSOLE_ADDRESS_PATH,
  ENGINE_OWNER_HEADER,
  OWN_VERSION,
  otherVersionError,
  SIGN_IN_PATH,
  VERSION_HEADER,
} from './socket-protocol.ts';
import { engineSocketPath } from './socket-server.ts';

// A normal import of `node:http` would also load Node's `fetch`, which takes a tenth of a command's startup time.
const { get } = process.getBuiltinModule('node:http');

const CONSOLE_PATIENCE_MS = 5000;
/** Commands wait longer than consoles: many may start at once and slow the computer down, and nobody may be there to retry. */
const COMMAND_PATIENCE_MS = 30_000;
/** A killed engine left the socket behind, or the engine is closing it. EACCES: it is root's, so only the lock can tell. */
const NOBODY_THERE: ReadonlySet<string | undefined> = new Set([
  'ECONNREFUSED',
  'ENOENT',
  'ECONNRESET',
  'EPIPE',
  'EACCES',
]);

export type EngineClient = ContractRouterClient<Contract>;

const consoleCaller = (canAnswer: boolean): EngineCaller => ({ isConsole: true, canAnswer, environment: process.env });

/** Returns a new address of the console that uses this state folder, or null when there is none. */
export async function addressOfRunningConsole(stateDir: string): Promise<string | null> {
  try {
    const socket = await connectPrivately(engineSocketPath(stateDir), CONSOLE_PATIENCE_MS);
    const asked = get({ createConnection: () => socket, path: CONSOLE_ADDRESS_PATH, timeout: CONSOLE_PATIENCE_MS });
    asked.on('timeout', () => asked.destroy());
    const [answer] = (await once(asked, 'response')) as [IncomingMessage];
    const body = await text(answer);
    return answer.statusCode === 200 ? body : null;
  } catch {
    return null;
  }
}

export interface EngineSocketConnection {
  readonly client: EngineClient;
  readonly close: () => void;
  /** The connection is closed, so calls fail with errors of the transport. */
  readonly isOver: () => boolean;
  /** A command has opened the engine, not a console. */
  readonly isOfCommand: boolean;
}

/**
 * Connects to the engine that uses this state folder. Returns null when none runs. Throws FailureError when it does not
 * answer, or has another version.
 */
export async function connectToEngine(
  stateDir: string,
  caller = consoleCaller(false),
): Promise<EngineSocketConnection | null> {
  const dialed = await dial(stateDir, caller);
  if (dialed === null) return null;
  const { socket, isOfCommand } = dialed;
  const link = new RPCLink({ websocket: socket as unknown as globalThis.WebSocket });
  return {
    client: createORPCClient(link),
    close: () => socket.close(),
    isOver: () => socket.readyState !== socket.OPEN,
    isOfCommand,
  };
}

/** Like `connectToEngine`, but returns the open WebSocket, for a page of the console. Default: as the owner. */
export async function openEngineWebSocket(stateDir: string, person?: Person): Promise<WebSocket | null> {
  return (
    (await dial(stateDir, { ...consoleCaller(person === undefined || person.role === 'admin'), person }))?.socket ??
    null
  );
}

/**
 * A connection that stays open while a console uses another program's engine: it keeps the engine running, and tells
 * when it ends. Throws FailureError.
 */
export async function keepEngineAlive(stateDir: string): Promise<WebSocket | null> {
  return (await dial(stateDir, consoleCaller(false), SIGN_IN_PATH))?.socket ?? null;
}

/** `life` comes from `keepEngineAlive`. */
export function signInClientOf(life: WebSocket): SignInClient {
  return createORPCClient(new RPCLink({ websocket: life as unknown as globalThis.WebSocket }));
}

async function dial(stateDir: string, caller: EngineCaller, urlPath = '/rpc') {
  const opened = await openWebSocket(stateDir, urlPath, caller.isConsole ? CONSOLE_PATIENCE_MS : COMMAND_PATIENCE_MS);
  if (opened === null) return null;
  const { socket, headers } = opened;
  if (headers[VERSION_HEADER] !== OWN_VERSION) {
    socket.terminate();
    throw otherVersionError(stateDir);
  }
  socket.send(JSON.stringify(caller));
  return { socket, isOfCommand: headers[ENGINE_OWNER_HEADER] === 'command' };
}

async function openWebSocket(stateDir: string, urlPath: string, timeoutMs: number) {
  const path = engineSocketPath(stateDir);
  if (!existsSync(path)) return null;
  try {
    return await upgrade(await connectPrivately(path, timeoutMs), urlPath, timeoutMs);
  } catch (error) {
    const failed = error as NodeJS.ErrnoException;
    if (NOBODY_THERE.has(failed.code)) return null;
    throw new FailureError(
      {
        kind: 'engineSilent',
        message: `The Synod process that uses ${stateDir} does not respond: ${failed.message}.`,
        nextStep: `Wait for it, or stop it; the clusters keep running. Its process id is in ${join(stateDir, 'engine.json')}.`,
      },
      { cause: failed },
    );
  }
}

async function upgrade(connection: Socket, urlPath: string, handshakeTimeout: number) {
  const socket = new WebSocket(`ws://localhost${urlPath}`, {
    createConnection: () => connection,
    handshakeTimeout,
    headers: { [VERSION_HEADER]: OWN_VERSION },
  });
  const upgraded = Promise.withResolvers<IncomingMessage>();
  socket.once('upgrade', upgraded.resolve);
  await new Promise((resolve, reject) => socket.once('open', resolve).on('error', reject));
  return { socket, headers: (await upgraded.promise).headers };
}
