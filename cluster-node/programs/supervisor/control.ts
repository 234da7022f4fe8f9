/** The calls that a supervisor serves on its unix socket, using the line protocol of contract/calls/admin.ts. */
import { createServer, type Socket } from 'node:net';
import * as z from 'zod';
import { LineSplitter } from '../../server/net/line-splitter.ts';
import { type AdminReply, adminRequestSchema } from '../../shared/contract/calls/admin.ts';
import { exitReasonSchema } from '../../shared/contract/common/exit-codes.ts';
import { processIdentitySchema } from './process-identity.ts';
import { CallFailedError, callSocket } from './socket-call.ts';
import { systemErrorSchema } from '../../shared/contract/common/system-error.ts';
import { lastErrorSchema } from '../../shared/contract/common/last-error.ts';
import { nodeExitDetailsSchema } from '../../shared/contract/common/error-kinds.ts';

/**
 * Longest path of a unix socket in bytes: sun_path holds 108 on Linux and 104 on macOS with the terminating zero
 * (unix(7)), and the contract asks for at most 100, so that a folder that works on one host works on all.
 */
export const MAX_UNIX_SOCKET_PATH_BYTES = 100;

export const supervisorStatusSchema = z.object({
  supervisorPid: z.number().int(),
  /** The `programId` of the supervisor itself. Missing: unknown. */
  programId: z.string().optional(),
  state: z.enum(['running', 'restarting', 'failed', 'stopping']),
  node: processIdentitySchema.nullable(),
  restarts: z.number().int().min(0),
  /**
   * The node has exited right after its start many times in a row. The supervisor keeps trying, but an operator is
   * needed.
   */
  isFailing: z.boolean().default(false),
  reason: z.string().nullable(),
  exitReason: exitReasonSchema.optional(),
  systemError: systemErrorSchema,
  lastError: lastErrorSchema,
  /** The previous exit. Set only if the process has just started and earlier processes exited right after starting. */
  triedAfter: nodeExitDetailsSchema.optional(),
});
export type SupervisorStatus = z.infer<typeof supervisorStatusSchema>;

/** The result of each call. No call has parameters. */
export const supervisorCalls = {
  status: supervisorStatusSchema,
  /** Answers when the node is gone; the supervisor then ends too. */
  stop: z.object({}),
  /** Answers when the new process is started. This also restarts a failed node, and ends a back-off delay. */
  restart: supervisorStatusSchema,
  /** SIGKILL to the node, which is then started again at once. */
  kill: z.object({ killedPid: z.number().int() }),
} as const;
type SupervisorCalls = typeof supervisorCalls;
export type SupervisorCall = keyof SupervisorCalls;
type ResultOf<C extends SupervisorCall> = z.infer<SupervisorCalls[C]>;

export type SupervisorActions = { readonly [C in SupervisorCall]: () => ResultOf<C> | Promise<ResultOf<C>> };

/** Calls a supervisor; throws the same errors as callSocket. */
export function callSupervisor<C extends SupervisorCall>(
  socketPath: string,
  call: C,
  timeoutMs: number,
): Promise<ResultOf<C>> {
  const result: z.ZodType<ResultOf<C>> = supervisorCalls[call] as never;
  return callSocket({ socketPath, call, params: {}, result, timeoutMs });
}

/** Throws, naming the path, if it is not a valid unix socket path on every system. */
export function assertSocketPath(path: string): void {
  const bytes = Buffer.byteLength(path);
  if (bytes > MAX_UNIX_SOCKET_PATH_BYTES) {
    throw new CallFailedError({
      kind: 'refused',
      message: `the unix socket path ${path} has ${bytes} bytes; at most ${MAX_UNIX_SOCKET_PATH_BYTES} are possible`,
      nextStep: 'use a login user with a shorter home directory',
    });
  }
}

/**
 * Serves the calls on `socketPath`, whose old file the caller has removed. Resolves when it listens. `close` lets
 * pending answers reach their callers, then closes and removes the socket's file.
 */
export async function serveSupervisorSocket(
  socketPath: string,
  actions: SupervisorActions,
): Promise<{ close(): Promise<void> }> {
  assertSocketPath(socketPath);
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
    serveSocket(socket, actions);
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(socketPath, resolve);
  });
  return {
    async close() {
      for (const socket of sockets) socket.end();
      const impatience = setTimeout(() => {
        for (const socket of sockets) socket.destroy();
      }, 500);
      await new Promise<void>((resolve) => server.close(() => resolve()));
      clearTimeout(impatience);
    },
  };
}

function serveSocket(socket: Socket, actions: SupervisorActions): void {
  const splitter = new LineSplitter(64 * 1024);
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: Buffer) => {
    try {
      for (const line of splitter.push(chunk)) void answer(line, actions).then((reply) => send(socket, reply));
    } catch {
      socket.destroy();
    }
  });
}

function send(socket: Socket, reply: AdminReply): void {
  if (socket.writable) socket.write(`${JSON.stringify(reply)}\n`);
}

async function answer(line: string, actions: SupervisorActions): Promise<AdminReply> {
  let id = 0;
  try {
    const request = adminRequestSchema.safeParse(JSON.parse(line));
    if (!request.success) return badRequest(id, request.error.message);
    id = request.data.id;
    const call = request.data.call;
    if (!isSupervisorCall(call)) return badRequest(id, `there is no call '${call}'`);
    return { id, ok: true, result: await actions[call]() };
  } catch (error) {
    if (error instanceof SyntaxError) return badRequest(id, `not JSON: ${error.message}`);
    if (error instanceof CallFailedError) return { id, ok: false, error: error.callError };
    return { id, ok: false, error: { kind: 'failed', message: String(error) } };
  }
}

function isSupervisorCall(name: string): name is SupervisorCall {
  return Object.hasOwn(supervisorCalls, name);
}

function badRequest(id: number, message: string): AdminReply {
  return { id, ok: false, error: { kind: 'badRequest', message } };
}
