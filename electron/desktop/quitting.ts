/** Quitting: asks first while something is running, and stops the engine gracefully. */
import { spawn } from 'node:child_process';
import { app, type BrowserWindow, dialog, type MessageBoxOptions } from 'electron';
import type { EngineClient } from '../serve/engine-socket.ts';
import { reportWindowStateToCli } from './command.ts';
import type { EngineProcess } from './engine-link.ts';

/** Signals quit without a question. */
const SIGNALS = ['SIGTERM', 'SIGHUP', 'SIGINT'] as const;
/** Quit without a question if the engine has not answered after this time. */
const ANSWER_WITHIN_MS = 5000;

/** There is nothing to stop until the engine and the window exist. */
let stop = async (): Promise<void> => {};
let isEnding = false;

/** Quits gracefully, without a question. `restartWith`: then starts again with this switch. */
export async function quitNow({ restartWith }: { restartWith?: string } = {}): Promise<void> {
  if (isEnding) return;
  isEnding = true;
  await stop();
  reportWindowStateToCli('quit');
  if (restartWith !== undefined) {
    app.releaseSingleInstanceLock();
    // Avoid app.relaunch(): on Linux, the sandbox helper then lacks its privileges, and Electron crashes if it needs them.
    spawn(process.execPath, [`--${restartWith}`, ...process.argv.slice(1)], { stdio: 'inherit', detached: true });
  }
  app.exit();
}

/** `window` returns the window that shows the question. */
export function quitGracefully(engine: EngineProcess, window: () => BrowserWindow): void {
  let isAsking = false;
  stop = async () => {
    if (!window().isDestroyed()) window().hide();
    await engine.stop();
  };
  const ask = async () => {
    isAsking = true;
    const own = engine.ownClient();
    const parting = own === null ? 'leave' : await askFor(own.client, window()).finally(() => own.close());
    isAsking = false;
    if (parting === 'leave') await quitNow();
  };
  app.on('before-quit', (event) => {
    event.preventDefault();
    if (!isAsking) void ask();
  });
  for (const signal of SIGNALS) process.on(signal, () => void quitNow());
}

/** Returns `leave` or `stay`. Removes the trial cluster first, if the user wants that. */
async function askFor(client: EngineClient, window: BrowserWindow): Promise<QuitChoice> {
  const goingOn = await getActiveWork(client);
  const question = goingOn === null ? null : quitPrompt(goingOn);
  if (question === null) return 'leave';
  const { response } = window.isDestroyed()
    ? await dialog.showMessageBox(question.box)
    : await dialog.showMessageBox(window, question.box);
  const parting = question.meanings[response] ?? 'stay';
  return parting === 'removeTrial' ? removeTrial(client) : parting;
}

async function removeTrial(client: EngineClient): Promise<QuitChoice> {
  const outcome = await labDown(client).catch((error: Error) => error.message);
  if (outcome === null) return 'leave';
  dialog.showErrorBox('The trial cluster was not removed', outcome);
  return 'stay';
}

/** Returns null when the lab is removed, else the reason. */
async function labDown(client: EngineClient): Promise<string | null> {
  const { operationId } = await client.lab.down({ confirm: 'lab' });
  for await (const { state, outcome } of await client.operations.watch({ operationId })) {
    if (state === 'succeeded') return null;
    if (state !== 'running') return outcome ?? 'The result is unknown.';
  }
  return "The console's engine exited before the removal was finished.";
}

interface ActiveWork {
  /** Titles of running operations, which stop with the engine. */
  readonly operations: readonly string[];
  /** Number of running hosts of the trial cluster on this computer. */
  readonly trialHosts: number;
}

type QuitChoice = 'stay' | 'leave' | 'removeTrial';

/**
 * Finds the operations and the trial cluster that still run.
 * Returns null when the engine does not answer.
 */
async function getActiveWork(client: EngineClient): Promise<ActiveWork | null> {
  const silence = new Promise<null>((resolve) => setTimeout(() => resolve(null), ANSWER_WITHIN_MS));
  return await Promise.race([read(client).catch(() => null), silence]);
}

async function read(client: EngineClient): Promise<ActiveWork> {
  const { operations, hosts } = await client.fleet.get();
  return {
    operations: operations.filter((operation) => operation.state === 'running').map((operation) => operation.title),
    trialHosts: hosts.filter((host) => host.origin === 'lab' && host.reachability.state === 'reachable').length,
  };
}

interface Question {
  readonly box: MessageBoxOptions;
  /** The choice behind each button. */
  readonly meanings: readonly QuitChoice[];
}

/** Returns null when there is nothing to ask. */
function quitPrompt({ operations, trialHosts }: ActiveWork): Question | null {
  const [first, ...others] = operations;
  const trial = trialHosts === 0 ? '' : 'The trial cluster on this computer keeps running.';
  if (first !== undefined) {
    const count = others.length === 0 ? '' : ` and ${others.length} more`;
    return {
      box: box({
        message: `"${first}"${count} is still running.`,
        detail: `If you quit now, the operation is interrupted and its result will be unknown. ${trial || 'Your clusters keep running.'}`,
        buttons: ['Stay', 'Quit anyway'],
      }),
      meanings: ['stay', 'leave'],
    };
  }
  if (trialHosts === 0) return null;
  return {
    box: box({
      message: trial,
      detail:
        'If you keep the cluster, it will be available when you open Synod again. Removing it deletes its hosts and all their data.',
      buttons: ['Cancel', 'Remove it and quit', 'Keep it and quit'],
    }),
    meanings: ['stay', 'removeTrial', 'leave'],
  };
}

/** The first button cancels. With three buttons the last one is the default. */
function box(said: { message: string; detail: string; buttons: string[] }): MessageBoxOptions {
  const defaultId = said.buttons.length === 2 ? 0 : said.buttons.length - 1;
  return { ...said, type: 'question', title: 'Quit Synod', defaultId, cancelId: 0, noLink: true };
}
