/**
 * The admin API: line-delimited JSON on a unix socket that only the node's own user can open (the folder is 0700, the
 * socket 0600). Calls and their schemas are contract/calls/admin.ts; every line is parsed before anything is done with it.
 * The socket opens before the node is ready: until `serve` every call is answered with what the node is doing.
 */
import { chmodSync, lstatSync, mkdirSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { dirname } from 'node:path';
import * as z from 'zod';
import {
  type AdminCall,
  adminCalls,
  type AdminParams,
  type AdminReply,
  adminRequestSchema,
  type AdminResult,
  type CallError,
} from '../../shared/contract/calls/admin.ts';
import { LineSplitter } from '../net/line-splitter.ts';

const MAX_LINE_BYTES = 1 << 20;
const MAX_UNREAD_BYTES = 4 << 20;
/** The agent opens a connection for each call; several consoles may be connected. */
const MAX_CONNECTIONS = 64;
/** Longer than any call takes, so that forgotten connections do not lock out others. */
const IDLE_MS = 60_000;

export type AdminHandlers = {
  readonly [C in AdminCall]: (params: AdminParams<C>) => AdminResult<C> | Promise<AdminResult<C>>;
};

/** Thrown by a handler: the caller's mistake or an expected failure, passed to the caller unchanged. */
export class AdminCallError extends Error {
  override readonly name = 'AdminCallError';
  readonly callError: CallError;
  constructor(callError: CallError) {
    super(callError.message);
    this.callError = callError;
  }
}

export class AdminSocketError extends Error {
  override readonly name = 'AdminSocketError';
}

export interface AdminServer {
  /**
   * Takes over the path. The caller holds the data folder's lock, so an existing socket belongs to a dead process.
   * Throws AdminSocketError if something else is at the path.
   */
  listen(): Promise<void>;
  /** The node is ready: calls are answered from now on. */
  serve(handlers: AdminHandlers): void;
  close(): Promise<void>;
}

/** What the node does before it can answer. */
interface Doing extends Pick<CallError, 'work'> {
  readonly text: string;
}

export function createAdminServer(options: {
  readonly socketPath: string;
  readonly doing: () => Doing;
  readonly onFailure: (call: string, error: unknown) => void;
}): AdminServer {
  let handlers: AdminHandlers | null = null;
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined).on('close', () => sockets.delete(socket));
    socket.setTimeout(IDLE_MS, () => socket.destroy());
    const reply = async (line: string) => {
      const text = JSON.stringify(await answer({ ...options, handlers }, line));
      // Disconnect a client that keeps sending requests without reading the answers.
      if (socket.writableLength > MAX_UNREAD_BYTES) socket.destroy();
      else socket.write(`${text}\n`);
    };
    readLines(socket, (line) => void reply(line));
  });
  server.maxConnections = MAX_CONNECTIONS;
  return {
    listen: () => {
      mkdirSync(dirname(options.socketPath), { recursive: true, mode: 0o700 });
      removeOldSocket(options.socketPath);
      return new Promise((resolve, reject) => {
        server.once('error', reject);
        const umask = process.umask(0o177);
        server.listen(options.socketPath, () => {
          server.off('error', reject);
          chmodSync(options.socketPath, 0o600);
          resolve();
        });
        process.umask(umask);
      });
    },
    serve: (those) => {
      handlers = those;
    },
    close: () => {
      for (const socket of sockets) socket.destroy();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}

/** The path comes from the configuration, so remove it only if it is a socket. */
function removeOldSocket(path: string): void {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found !== undefined && !found.isSocket())
    throw new AdminSocketError(
      `${path}, where the admin socket should be, is not a socket: correct adminSocket in the configuration, or move the existing file away`,
    );
  rmSync(path, { force: true });
}

function readLines(socket: Socket, onLine: (line: string) => void): void {
  const splitter = new LineSplitter(MAX_LINE_BYTES);
  socket.on('data', (chunk: Buffer) => {
    try {
      for (const line of splitter.push(chunk)) onLine(line);
    } catch {
      socket.destroy();
    }
  });
}

async function answer(
  {
    handlers,
    doing,
    onFailure,
  }: { handlers: AdminHandlers | null; doing: () => Doing; onFailure: (call: string, error: unknown) => void },
  line: string,
): Promise<AdminReply> {
  const request = adminRequestSchema.safeParse(parseJson(line));
  if (!request.success) return failed(0, 'badRequest', 'the line is not a request: {"id", "call", "params"}');
  const { id, call, params } = request.data;
  if (!isAdminCall(call)) return failed(id, 'badRequest', `there is no call ${JSON.stringify(call.slice(0, 40))}`);
  const parsed = adminCalls[call].params.safeParse(params);
  if (!parsed.success) return failed(id, 'badRequest', `${call}: ${z.prettifyError(parsed.error)}`);
  if (handlers === null) {
    const { text, work } = doing();
    return { id, ok: false, error: { kind: 'starting', message: `the node is starting: ${text}`, work } };
  }
  try {
    const result = await (handlers[call] as (params: unknown) => unknown)(parsed.data);
    return { id, ok: true, result };
  } catch (error) {
    if (error instanceof AdminCallError) return { id, ok: false, error: error.callError };
    onFailure(call, error);
    return failed(id, 'failed', `${call} failed: ${(error as Error).message}`);
  }
}

function isAdminCall(call: string): call is AdminCall {
  return Object.hasOwn(adminCalls, call);
}

function failed(id: number, kind: CallError['kind'], message: string): AdminReply {
  return { id, ok: false, error: { kind, message } };
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}
