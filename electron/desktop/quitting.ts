/** Quitting: asks first while something is running, and stops the engine in order. */
import { spawn } from 'node:child_process';
import { app, type BrowserWindow, dialog } from 'electron';
import type { EngineClient } from '../serve/engine-socket.ts';
import { reportToCommand } from './command.ts';
import type { EngineProcess } from './engine-link.ts';
import { type Parting, partingQuestion, whatGoesOn } from './parting.ts';

/** Signals quit without a question. */
const SIGNALS = ['SIGTERM', 'SIGHUP', 'SIGINT'] as const;

/** There is nothing to stop until the engine and the window exist. */
let stop = async (): Promise<void> => {};
let isEnding = false;

/** Quits in order, without a question. `restartWith`: then starts again with this switch. */
export async function quitNow({ restartWith }: { restartWith?: string } = {}): Promise<void> {
  if (isEnding) return;
  isEnding = true;
  await stop();
  reportToCommand('quit');
  if (restartWith !== undefined) {
    app.releaseSingleInstanceLock();
    // After app.relaunch(), Linux denies the sandbox's helper its rights. Electron then crashes where it needs them.
    spawn(process.execPath, [`--${restartWith}`, ...process.argv.slice(1)], { stdio: 'inherit', detached: true });
  }
  app.exit();
}

/** `window` returns the window that shows the question. */
export function quitInOrder(engine: EngineProcess, window: () => BrowserWindow): void {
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
async function askFor(client: EngineClient, window: BrowserWindow): Promise<Parting> {
  const goingOn = await whatGoesOn(client);
  const question = goingOn === null ? null : partingQuestion(goingOn);
  if (question === null) return 'leave';
  const { response } = window.isDestroyed()
    ? await dialog.showMessageBox(question.box)
    : await dialog.showMessageBox(window, question.box);
  const parting = question.meanings[response] ?? 'stay';
  return parting === 'removeTrial' ? removeTrial(client) : parting;
}

async function removeTrial(client: EngineClient): Promise<Parting> {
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
