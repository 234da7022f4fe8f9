/** Runs the engine in a utility process, restarts it when it dies, and gives each page load a port to it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createORPCClient } from '@orpc/client';
import { RPCLink } from '@orpc/client/message-port';
import {
  app,
  type BrowserWindow,
  dialog,
  MessageChannelMain,
  type MessagePortMain,
  type UtilityProcess,
  utilityProcess,
} from 'electron';
import { tryOrNull } from '../engine/state/basics/attempt.ts';
import type { EngineClient } from '../serve/engine-socket.ts';
import type { EncryptedSecretsFile } from './secret-file.ts';
import { type ToEngineMessage, type ToShellMessage, toShellMessageSchema } from './shell-messages.ts';

/** After more deaths than this within a minute, a dialog asks before the next start. */
const MAX_DEATHS_A_MINUTE = 3;
/** An engine that has not stopped after this time is killed. */
const CLOSING_MS = 5000;

export interface EngineOptions {
  readonly script: string;
  readonly stateDir: string;
  readonly distDir: string;
  readonly secrets: EncryptedSecretsFile;
}

/** Electron's own `kill` only sends SIGTERM, which does not end an engine that is stopped or handles the signal. */
function forceExit(child: UtilityProcess): void {
  const { pid } = child;
  if (child.kill() && pid !== undefined) tryOrNull(() => process.kill(pid, 'SIGKILL'));
}

export class EngineProcess {
  readonly #options: EngineOptions;
  readonly #deathsAtMs: number[] = [];
  /** null: not running; a dialog asks whether to try again. */
  #process: UtilityProcess | null = null;
  #window: BrowserWindow | null = null;
  #isStopping = false;
  /** The engine belongs to another program and keeps running when this application quits. */
  #isJoined = false;

  constructor(options: EngineOptions) {
    this.#options = options;
    this.#start();
  }

  /** A client of the engine that will stop with this application. null: there is no such engine. */
  ownClient(): { readonly client: EngineClient; close(): void } | null {
    if (this.#process === null || this.#isJoined) return null;
    const port = this.#newPort(this.#process);
    port.start();
    return { client: createORPCClient(new RPCLink({ port })), close: () => port.close() };
  }

  /** Gives the window a port to the engine, now and after each restart of the engine. */
  connect(window: BrowserWindow): void {
    this.#window = window;
    if (this.#process !== null) window.webContents.postMessage('synod:port', null, [this.#newPort(this.#process)]);
  }

  /** Resolves when the engine has ended. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const child = this.#process;
    if (child === null) return;
    const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
    child.postMessage({ kind: 'stop' } satisfies ToEngineMessage);
    const timer = setTimeout(() => forceExit(child), CLOSING_MS);
    await ended;
    clearTimeout(timer);
  }

  #newPort(child: UtilityProcess): MessagePortMain {
    const { port1, port2 } = new MessageChannelMain();
    child.postMessage({ kind: 'connect' } satisfies ToEngineMessage, [port1]);
    return port2;
  }

  #start(): void {
    const { script, stateDir, distDir, secrets } = this.#options;
    const words = [stateDir, distDir, secrets.isSafe() ? 'keeps-secrets' : 'forgets-secrets'];
    // Electron's Node.js warns that SQLite is experimental. That warning is of no use to the user.
    const env = { ...process.env, NODE_NO_WARNINGS: '1' };
    const child = utilityProcess.fork(script, words, { serviceName: 'Synod engine', stdio: 'inherit', env });
    this.#process = child;
    this.#isJoined = false;
    child.on('message', (raw: unknown) => this.#onMessage(child, toShellMessageSchema.parse(raw)));
    child.on('exit', (code) => {
      if (this.#process === child) this.#onExit(code);
    });
    if (this.#window !== null && !this.#window.isDestroyed()) this.connect(this.#window);
  }

  #onExit(code: number): void {
    this.#process = null;
    if (this.#isStopping) return;
    if (this.#isJoined && !existsSync(join(this.#options.stateDir, 'fleet.db'))) {
      void this.#askToRetry(
        'The clusters that this window showed were removed.',
        'A demo deletes everything it created when it exits.',
      );
      return;
    }
    // Exit code 0 is no crash: another program's engine has stopped. The restart joins its successor or opens our own
    // engine.
    if (code !== 0) this.#deathsAtMs.push(Date.now());
    if (this.#deathsAtMs.filter((atMs) => Date.now() - atMs < 60_000).length > MAX_DEATHS_A_MINUTE)
      void this.#askToRetry(
        `The console's engine keeps exiting (exit code ${code}).`,
        'The engine is the process that connects the console to your hosts. Your clusters do not depend on it.',
      );
    else this.#start();
  }

  #onMessage(child: UtilityProcess, message: ToShellMessage): void {
    if (message.kind === 'serving') this.#isJoined = message.isJoined;
    else if (message.kind === 'failed') {
      this.#process = null;
      forceExit(child);
      if (!this.#isStopping) void this.#askToRetry(message.message, message.nextStep);
    } else void this.#serveSecret(message).then((answer) => child.postMessage(answer));
  }

  async #askToRetry(message: string, detail: string): Promise<void> {
    const { response } = await dialog.showMessageBox({
      type: 'error',
      title: "Synod's engine is not running",
      message,
      detail,
      buttons: ['Try again', 'Quit'],
      defaultId: 0,
      cancelId: 1,
      noLink: true,
    });
    this.#deathsAtMs.length = 0;
    if (response === 0) this.#start();
    else app.quit();
  }

  async #serveSecret(message: Exclude<ToShellMessage, { kind: 'failed' | 'serving' }>): Promise<ToEngineMessage> {
    const { secrets } = this.#options;
    try {
      if (message.kind === 'secretSet') await secrets.set(message.hostId, message.secret);
      if (message.kind === 'secretDelete') secrets.delete(message.hostId);
      const secret = message.kind === 'secretGet' ? await secrets.get(message.hostId) : null;
      return { kind: 'secretReply', id: message.id, secret };
    } catch (error) {
      return { kind: 'secretFailed', id: message.id, message: (error as Error).message };
    }
  }
}
