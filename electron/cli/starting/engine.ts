/**
 * Joins the state folder's engine, or opens one in this process that others may join. A command loads only the code for
 * the case that applies.
 */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { createRouterClient } from '@orpc/server';
import type { Engine } from '../../engine/engine.ts';
import { openSecretStore } from '../../engine/hosts/registry/keyring.ts';
import { type EngineCaller, onBehalfOf } from '../../engine/state/computer/caller.ts';
import { ownerPerson } from '../../engine/state/computer/person.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { retryJoinOrOpenEngine } from '../../serve/join-or-open.ts';
import { type EngineSocket, engineSocketPath, openEngineSocket } from '../../serve/socket-server.ts';
import { secretCommandIn } from '../printing/rerun-command.ts';
import { hasLauncher, registerSharedEngine, waitUntilResumed } from './launcher.ts';
import { loadEngineResources } from './resources.ts';
import { installSignalHandlers, wasSignalled } from './signals.ts';
import { assumedIdentity, becomeOwnerOfStateDir } from './state-owner.ts';

/** The `dist` folder. This file is bundled into dist/cli/. */
export const distDir = fileURLToPath(new URL('..', import.meta.url));

/** Starts an engine for this state folder. */
export async function openEngine(stateDir: string, { isDemo = false, isOnDemand = false } = {}): Promise<Engine> {
  const [{ createEngine }, { createEngineLogger }] = await Promise.all([
    import('../../engine/engine.ts'),
    import('../printing/log.ts'),
  ]);
  const secrets = await openSecretStore();
  const typed = process.argv.slice(2);
  const startedAs = `synod ${secretCommandIn(typed) ?? typed.join(' ')}`;
  return createEngine({
    stateDir,
    resources: loadEngineResources(distDir),
    log: createEngineLogger(),
    secrets,
    startedAs,
    isDemo,
    isOnDemand,
  });
}

/** A client of the engine in this process. While the command is suspended, it holds back calls and their results. */
export function inProcessEngineClient(engine: Engine, caller?: EngineCaller): EngineClient {
  return createRouterClient(engine.router, {
    context: { person: () => ownerPerson(caller?.user) },
    interceptors: [
      async (call) => {
        const next = () => call.next();
        await waitUntilResumed();
        return (caller ? onBehalfOf(caller, async () => next()) : Promise.resolve(next())).finally(waitUntilResumed);
      },
    ],
  });
}

export interface EngineHandle {
  readonly client: EngineClient;
  readonly close: () => void | Promise<void>;
  /** Stops an operation at a point from which it can be resumed. null: a console runs the operation, and keeps running it. */
  readonly stop: ((operationId: string) => Promise<unknown>) | null;
  /** Whether the engine of another process has stopped. */
  readonly isOver: () => boolean;
  readonly isOfCommand: boolean;
}

export async function joinOrOpenEngine(
  stateDir: string,
  needs: Pick<EngineCaller, 'canAnswer' | 'isOnDemand' | 'why'>,
): Promise<EngineHandle> {
  becomeOwnerOfStateDir(stateDir);
  const caller = { isConsole: false, ...needs, user: assumedIdentity()?.startedBy, environment: process.env };
  return await retryJoinOrOpenEngine(
    () => join(stateDir, caller),
    () => open(stateDir, caller),
  );
}

async function join(stateDir: string, caller: EngineCaller): Promise<EngineHandle | null> {
  if (!existsSync(engineSocketPath(stateDir))) return null;
  const { connectToEngine } = await import('../../serve/engine-socket.ts');
  const joined = await connectToEngine(stateDir, caller);
  if (joined === null) return null;
  return {
    ...joined,
    stop: joined.isOfCommand ? (operationId) => joined.client.operations.stop({ operationId }) : null,
  };
}

async function open(stateDir: string, caller: EngineCaller): Promise<EngineHandle> {
  const engine = await openEngine(stateDir, { isOnDemand: caller.isOnDemand ?? false });
  engine.callers.admit(caller);
  // If the directory cannot hold a socket, commands can still use it one at a time.
  const socket = await openEngineSocket(engine, stateDir, { isOfCommand: true }).catch(() => null);
  const close = shareEngineUntilClosed(engine, socket, caller);
  // Closing the engine also ends steps that wait for a silent host.
  return { client: inProcessEngineClient(engine, caller), close, stop: close, isOver: () => false, isOfCommand: true };
}

/**
 * Shares this command's engine with other commands, and returns the function that ends its own use. That function stops
 * the command's operations, and does not wait for the other commands. `caller`: null for a console.
 */
export function shareEngineUntilClosed(
  engine: Engine,
  socket: EngineSocket | null,
  caller: EngineCaller | null,
): () => Promise<void> {
  const { callers } = engine;
  let stopped: Promise<unknown> | undefined;
  let closed: Promise<void> | undefined;
  const hasGuests = () => socket?.hasGuests() === true;
  const stopOwn = () => {
    if (caller !== null) callers.dismiss(caller);
    return (stopped ??= callers.stopOperationsOf(caller));
  };
  const closeAfter = async (waits: boolean): Promise<void> => {
    if (waits) await stopOwn();
    await (waits ? socket?.closeAfterGuests() : socket?.close());
    await engine.close();
    if (caller !== null) callers.dismiss(caller);
    stopHosting();
  };
  const stopHosting = registerSharedEngine({ hasGuests, leave: () => (closed ??= closeAfter(true)) });
  installSignalHandlers();
  return async () => {
    // Without a launcher this process is the command, so it must end when it gets a signal.
    closed ??= closeAfter(hasGuests() && (hasLauncher() || !wasSignalled()));
    await (stopped ?? closed);
  };
}
