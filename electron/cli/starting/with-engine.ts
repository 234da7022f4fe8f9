/** Gives a command its engine for as long as it works, and answers the engine's prompts meanwhile. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { optionalWhySchema } from '../../contract/model/call.ts';
import type { HostView } from '../../contract/model/model.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { CommandFailure, OnlyShown, UsageError } from '../printing/errors.ts';
import { formatRerunCommand, type OptionOverrides } from '../printing/rerun-command.ts';
import { printNote } from '../printing/result.ts';
import type { EngineHandle } from './engine.ts';
import type { GlobalOptions } from './global-options.ts';
import { answerPrompts } from './prompts.ts';
import type { ReadOnlyClient } from './reading-client.ts';
import { wasInterrupted } from './signals.ts';
import { isGivenStateDirMissing, resolveStateDir } from './state-dir.ts';
import { isAtTerminal } from './terminal.ts';

interface EngineUse extends GlobalOptions {
  readonly cluster?: string | undefined;
  readonly why?: string | undefined;
  /** The engine connects only to the clusters that the command asks about. Default: true if a cluster is named. */
  readonly isOnDemand?: boolean | undefined;
  /** The command changes nothing, so it is retried if the engine exits meanwhile. */
  readonly isRepeatable?: boolean | undefined;
}

/** How Ctrl-C stops an operation, by engine client. */
const stopping = new WeakMap<EngineClient, EngineHandle['stop']>();
export const engineStopFunctionOf = (client: EngineClient): EngineHandle['stop'] | undefined => stopping.get(client);

const repeating = new WeakMap<EngineClient, OptionOverrides>();

/** From now on, the command can be repeated safely only with these options. */
export function setRerunOptions(client: EngineClient, options: OptionOverrides): void {
  repeating.set(client, options);
}

/** Runs `work`, and meanwhile asks the person at the terminal for passwords and the like. */
async function answering<T>(client: EngineClient, work: (client: EngineClient) => Promise<T>): Promise<T> {
  if (!isAtTerminal()) return await work(client);
  const prompts = new AbortController();
  const answered = answerPrompts(client, prompts.signal).catch(() => {});
  try {
    return await work(client);
  } finally {
    prompts.abort();
    await answered;
  }
}

const missing = (stateDir: string) =>
  `state directory ${stateDir} does not exist, so there are no hosts or clusters. It was not created.`;

/**
 * Runs `work` with the state directory's running engine, or starts an engine that other commands may join.
 * Throws UsageError if the directory is missing.
 */
export async function withEngine<T>(given: EngineUse, work: (client: EngineClient) => Promise<T>): Promise<T> {
  const stateDir = resolveStateDir(given.state);
  if (isGivenStateDirMissing(stateDir)) throw new UsageError(`the ${missing(stateDir)}`);
  return await withEngineOf(stateDir, work, given);
}

/**
 * Like `withEngine`, but uses an empty, temporary state directory if there is none. That is why `work` gets a read-only
 * client.
 */
export async function withReadOnlyEngine<T>(
  given: EngineUse,
  work: (client: ReadOnlyClient) => Promise<T>,
): Promise<T> {
  const stateDir = resolveStateDir(given.state);
  if (!isGivenStateDirMissing(stateDir)) return await withEngineOf(stateDir, work, given);
  printNote(`The ${missing(stateDir)}`);
  const empty = mkdtempSync(join(tmpdir(), 'synod-'));
  try {
    return await withEngineOf(empty, work, given);
  } finally {
    rmSync(empty, { recursive: true, force: true });
  }
}

/** Like `withEngine`, but creates a missing state folder. For commands that may be the first in a new fleet. */
export async function withEngineCreatingStateDir<T>(
  given: EngineUse,
  work: (client: EngineClient) => Promise<T>,
): Promise<T> {
  const stateDir = resolveStateDir(given.state);
  printNewStateDirNotice(stateDir);
  return await withEngineOf(stateDir, work, given);
}

export function printNewStateDirNotice(stateDir: string): void {
  if (isGivenStateDirMissing(stateDir)) printNote(`Creating the state directory ${stateDir}. It has no hosts yet.`);
}

const MAX_ATTEMPTS = 3;

async function withEngineOf<T>(
  stateDir: string,
  work: (client: EngineClient) => Promise<T>,
  { cluster, isOnDemand = cluster !== undefined, why, isRepeatable }: EngineUse,
): Promise<T> {
  if (why !== undefined && !optionalWhySchema.safeParse(why).success)
    throw new CommandFailure({
      kind: 'badInput',
      message: '--why is too long.',
      nextStep: 'Use at most 500 characters.',
    });
  // Imported late, so that commands without an engine start fast.
  const { joinOrOpenEngine } = await import('./engine.ts');
  for (let attempt = 1; ; attempt++) {
    const { client, close, stop, isOver, isOfCommand } = await joinOrOpenEngine(stateDir, {
      canAnswer: isAtTerminal(),
      isOnDemand,
      why,
    });
    stopping.set(client, stop);
    try {
      await provideSudoPassword(client, { isOnDemand });
      return await answering(client, work);
    } catch (error) {
      if (!isOver() || error instanceof OnlyShown) throw error;
      if (!isRepeatable || attempt === MAX_ATTEMPTS || wasInterrupted())
        throw engineEnded(isOfCommand, repeating.get(client) ?? {});
      printNote('The Synod process that this command was using has exited. Starting again.');
    } finally {
      await close();
    }
  }
}

/** The sudo password that was given for all hosts of this command. */
let sudoPassword: string | null = null;
export const rememberSudoPassword = (password: string | null): void => void (sudoPassword = password);

/** An unreachable host is ignored here. The step that needs the host reports the error. */
export async function provideSudoPassword(
  client: EngineClient,
  { isMeant = (_host: HostView): boolean => true, isOnDemand = false },
): Promise<void> {
  const secret = sudoPassword;
  if (secret === null) return;
  const hosts = (await client.fleet.get()).hosts.filter(isMeant);
  await Promise.allSettled(
    hosts.map(({ hostId }) => client.hosts.provideSecret({ hostId, secret, purpose: 'sudo', isOnDemand })),
  );
}

/** The failure to report, in place of the transport's error, when the engine of another process has exited. */
function engineEnded(isOfCommand: boolean, options: OptionOverrides): CommandFailure {
  return new CommandFailure({
    kind: 'consoleEnded',
    message: isOfCommand
      ? 'This command was using the process of another Synod command, which has exited.'
      : 'The console that this command was using has stopped.',
    nextStep: `Run the command again. It does not need the ${isOfCommand ? 'other command' : 'console'}: ${formatRerunCommand(options)}`,
  });
}
