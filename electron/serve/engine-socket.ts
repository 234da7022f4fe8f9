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
import type { EngineCaller } from '../engine/state/computer/caller.ts';
import { connectPrivately } from '../engine/state/computer/private-socket.ts';
import { FailureError } from '../engine/state/failures/failure.ts';
import {
  CONSOLE_ADDRESS_PATH,
  CALLER_INTRODUCTION_HEADER,
  ENGINE_OPENED_BY_HEADER,
  RECORDS_REASON_HEADER,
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
  /** The engine is from a release before 0.2, and ignores the fields that it does not know. */
  readonly isEarlier: boolean;
  /** The engine records only the reasons that are part of a call. */
  readonly ignoresReason: boolean;
}

/**
 * Connects to the engine that uses this state folder. Returns null when none runs. Throws FailureError when it does not
 * answer.
 */
export async function connectToEngine(
  stateDir: string,
  caller = consoleCaller(false),
): Promise<EngineSocketConnection | null> {
  const dialed = await dial(stateDir, caller);
  if (dialed === null) return null;
  const { socket, ...about } = dialed;
  const link = new RPCLink({ websocket: socket as unknown as globalThis.WebSocket });
  return {
    client: createORPCClient(link),
    close: () => socket.close(),
    isOver: () => socket.readyState !== socket.OPEN,
    ...about,
  };
}

/** Like `connectToEngine`, but returns the open WebSocket, for a page of the console. */
export async function openEngineWebSocket(stateDir: string): Promise<WebSocket | null> {
  return (await dial(stateDir, consoleCaller(true)))?.socket ?? null;
}

/**
 * A connection that stays open while a console uses another program's engine: it keeps the engine running, and tells
 * when it ends. `version`: the engine must have the console's, or its calls would not match. Throws FailureError.
 */
export async function keepEngineAlive(stateDir: string, version: string): Promise<WebSocket | null> {
  const engine = await connectToEngine(stateDir);
  if (engine === null) return null;
  try {
    const about = await engine.client.console.about();
    if (about.engineVersion === version) return (await dial(stateDir, consoleCaller(false)))?.socket ?? null;
    throw new FailureError({
      kind: 'engineOfOtherVersion',
      message: `Another version of Synod uses ${stateDir}: ${about.engineVersion}, started as "${about.startedAs}".`,
      nextStep: 'Stop that program and try again. The clusters keep running.',
    });
  } finally {
    engine.close();
  }
}

type Dialed = Pick<EngineSocketConnection, 'isOfCommand' | 'isEarlier' | 'ignoresReason'> & {
  readonly socket: WebSocket;
};

async function dial(stateDir: string, caller: EngineCaller): Promise<Dialed | null> {
  const path = engineSocketPath(stateDir);
  if (!existsSync(path)) return null;
  const timeout = caller.isConsole ? CONSOLE_PATIENCE_MS : COMMAND_PATIENCE_MS;
  try {
    return await introduce(await connectPrivately(path, timeout), caller, timeout);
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

async function introduce(connection: Socket, caller: EngineCaller, handshakeTimeout: number) {
  const socket = new WebSocket('ws://localhost/rpc', {
    createConnection: () => connection,
    handshakeTimeout,
    headers: { [CALLER_INTRODUCTION_HEADER]: 'yes' },
  });
  const upgraded = Promise.withResolvers<IncomingMessage>();
  socket.once('upgrade', upgraded.resolve);
  await new Promise((resolve, reject) => socket.once('open', resolve).on('error', reject));
  const { headers } = await upgraded.promise;
  const openedBy = headers[ENGINE_OPENED_BY_HEADER];
  if (openedBy !== undefined) socket.send(JSON.stringify(caller));
  return {
    socket,
    isOfCommand: openedBy === 'command',
    isEarlier: openedBy === undefined,
    ignoresReason: !(RECORDS_REASON_HEADER in headers),
  };
}
