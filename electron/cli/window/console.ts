/** Runs the console and shows its address or window. */
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import type { Engine } from '../../engine/engine.ts';
import { errorReason } from '../../engine/state/computer/error-text.ts';
import { addressOfRunningConsole, keepEngineAlive, signInClientOf } from '../../serve/engine-socket.ts';
import { retryJoinOrOpenEngine } from '../../serve/join-or-open.ts';
import { relayToEngine } from '../../serve/relay.ts';
import { backendOfEngine, type ConsoleBackend, type ConsoleServer, serveConsole } from '../../serve/serve.ts';
import { openEngineSocket } from '../../serve/socket-server.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { CommandFailure, UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { printNewStateDirNotice } from '../starting/with-engine.ts';
import { openElectronWindow } from './electron-window.ts';
import { distDir, openEngine, shareEngineUntilClosed } from '../starting/engine.ts';
import { splitLines } from '../printing/lines.ts';
import { openAppWindow } from './open-window.ts';
import { readServeOptions, type ServeFlags, type ServeOptions } from './serve-options.ts';
import { waitForInterrupt } from '../starting/signals.ts';
import { resolveStateDir } from '../starting/state-dir.ts';
import { becomeOwnerOfStateDir } from '../starting/state-owner.ts';
import { LINK_VALIDITY } from '../../shared/browser-session.ts';

interface RunningConsole {
  readonly server: ConsoleServer;
  /** Rejects if another program's engine has ended, and none can take its place. */
  readonly failed: Promise<never>;
  readonly close: () => Promise<void>;
}

/**
 * V8 flags that save memory. Otherwise the history thread would get the large young generation that the launcher sets
 * for the engine. Samples also live long enough (a second) to reach the old generation, which V8 by default lets grow
 * to four times the heap before it collects.
 */
const LITTLE_MEMORY = ['--min-semi-space-size=1', '--max-semi-space-size=1', '--heap-growing-percent=20'];

const ANY_LOCAL_PORT: ServeOptions = { port: 0 };

async function serveOn(options: ServeOptions, stateDir: string, engine: Engine | (() => ConsoleBackend | null)) {
  const command = formatSynodCommand(['serve', '--state', stateDir], []);
  try {
    return await serveConsole({ ...options, engine, appDir: join(distDir, 'app'), command });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall !== 'listen') throw error;
    const isInUse = (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
    throw new CommandFailure({
      kind: isInUse ? 'portInUse' : 'badInput',
      message: `The console cannot listen on port ${options.port}: ${isInUse ? 'another program uses it' : errorReason(error)}.`,
      nextStep: isInUse
        ? 'Stop that program, or choose another --port.'
        : 'Choose a --port above 1023, and an address of this computer for --listen.',
    });
  }
}

function openLastingEngine(stateDir: string, { isDemo = false } = {}): Promise<Engine> {
  for (const option of LITTLE_MEMORY) setFlagsFromString(option);
  return openEngine(stateDir, { isDemo });
}

/** The demo's state directory is deleted when it ends, so its engine is not kept running for other programs. */
export async function runDemoConsole(stateDir: string): Promise<Omit<RunningConsole, 'failed'> & { engine: Engine }> {
  const engine = await openLastingEngine(stateDir, { isDemo: true });
  const server = await serveOn(ANY_LOCAL_PORT, stateDir, engine);
  await engine.people.setAddress({ origin: server.origin, isFixed: false });
  const socket = await openEngineSocket(engine, stateDir, { newUrl: server.newUrl });
  const close = async (): Promise<void> => {
    await server.close();
    await socket.close();
    await engine.close();
  };
  return { engine, server, close };
}

/** The engine behind a console: its own or another program's. */
interface Backing extends ConsoleBackend {
  readonly close: () => void | Promise<void>;
}

/** `onEnd`: another program's engine has ended. */
function backingOf(stateDir: string, newUrl: () => string | null, onEnd: () => void): Promise<Backing> {
  return retryJoinOrOpenEngine<Backing>(
    async () => {
      const life = await keepEngineAlive(stateDir);
      life?.on('close', onEnd);
      if (life === null) return null;
      return {
        admit: (browser, person) => relayToEngine(browser, stateDir, person),
        signIns: signInClientOf(life),
        close: () => life.terminate(),
      };
    },
    async () => {
      const engine = await openLastingEngine(stateDir);
      const socket = await openEngineSocket(engine, stateDir, { newUrl }).catch(async (error: unknown) => {
        await engine.close();
        throw error;
      });
      return { ...backendOfEngine(engine), close: shareEngineUntilClosed(engine, socket, null) };
    },
  );
}

/** The web server keeps its address when it switches from another program's engine to an engine in this process. */
async function runConsole(stateDir: string, options: ServeOptions): Promise<RunningConsole> {
  const { promise: failed, reject } = Promise.withResolvers<never>();
  let backing: Backing | null = null;
  let isClosed = false;
  const server = await serveOn(options, stateDir, () => backing);
  const back = async (): Promise<void> => {
    backing = null;
    const onEnd = () => void (isClosed || (backed = back().catch(reject)));
    backing = await backingOf(stateDir, () => (isClosed ? null : server.newUrl()), onEnd);
    await backing.signIns
      .setAddress({ origin: server.origin, isFixed: options.url !== undefined })
      .catch((error: unknown) => printNote(`People may be unable to sign in. ${errorReason(error)}`));
  };
  const close = async (): Promise<void> => {
    isClosed = true;
    await server.close();
    await backed.catch(() => {});
    await backing?.close();
  };
  let backed = back();
  await backed.catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return { server, failed, close };
}

const HOW_TO_OPEN = `Open this address in a browser. ${LINK_VALIDITY} Ctrl-C stops the console, not the clusters.`;

/** Prints the address and serves the console until Ctrl-C. */
export async function serveConsoleUntilInterrupted(options: GlobalOptions & ServeFlags): Promise<void> {
  const stateDir = resolveStateDir(options.state);
  // Before root becomes the directory's owner, who may not read the key.
  const serving = await readServeOptions(options);
  const { port, listen, url, tls } = serving;
  becomeOwnerOfStateDir(stateDir);
  // With any of these, the running console is not the one that was asked for, so this one shares only its engine.
  const running = (listen ?? url ?? tls) ? null : await addressOfRunningConsole(stateDir);
  if (running !== null) {
    if (port !== 0 && new URL(running).port !== String(port))
      throw new UsageError(
        `the console is already running at ${new URL(running).origin}. Stop it first, or omit --port`,
      );
    printResult(options, { url: running }, () => running);
    printNote('The console is already running. This address opens it again.');
    return;
  }
  printNewStateDirNotice(stateDir);
  const console = await runConsole(stateDir, serving);
  const show = url === undefined ? showAddress : showTeamAddress;
  await Promise.race([show(console.server, options), console.failed]).finally(console.close);
}

/** Opens the console in Electron, else in a browser window, else prints its address. */
export async function openConsole(options: GlobalOptions, { inBrowser = false } = {}): Promise<void> {
  const stateDir = resolveStateDir(options.state);
  becomeOwnerOfStateDir(stateDir);
  printNewStateDirNotice(stateDir);
  const sayOpen = () =>
    printNote('The console is open. To stop it, close its window or press Ctrl-C. The clusters keep running.');
  // Do not offer a URL: serving it would take the engine away from a window that is still starting, and lose the keyring.
  const offerBrowser = () => printNote('To use a browser instead, press Ctrl-C and run: synod start --browser');
  const electron = inBrowser ? null : await openElectronWindow(stateDir, distDir, { onDrawn: sayOpen, offerBrowser });
  void waitForInterrupt().then(() => electron?.close());
  const ended = await electron?.ended;
  if (ended !== undefined && 'exitCode' in ended) {
    process.exitCode = ended.exitCode;
    return;
  }
  if (ended !== undefined) printNote(...splitLines(ended.obstacle), 'The console opens in a browser window instead.');
  const console = await runConsole(stateDir, ANY_LOCAL_PORT);
  // Print the same URL that the window opens, so that no unused token stays in the terminal.
  const url = console.server.newUrl();
  const window = openAppWindow(url, () => {
    sayOpen();
    printNote(`If you see no window, open this address in any browser: ${url}`);
  });
  const shown = window.ended.then(async (obstacle) => {
    if (obstacle === null) return;
    printNote(obstacle);
    await showAddress(console.server, options);
  });
  await Promise.race([shown, waitForInterrupt(), console.failed]).finally(async () => {
    window.close();
    await console.close();
  });
}

/** Shows a bundle until its window is closed or Ctrl-C is pressed. No engine runs, so no host can be reached. */
export async function showIncidentBundle(
  bundle: Uint8Array,
  { hasWindow, onAddress }: { hasWindow: boolean; onAddress: (url: string) => void },
): Promise<void> {
  const command = formatSynodCommand(['incident', 'open', 'FILE'], []);
  const server = await serveConsole({ engine: null, bundle, appDir: join(distDir, 'app'), port: 0, command });
  const stopped = waitForInterrupt();
  const sayOpen = () => printNote('The bundle is open. To quit, close its window or press Ctrl-C.');
  const window = hasWindow ? openAppWindow(server.newUrl(), sayOpen) : null;
  const obstacle = window === null ? '' : await Promise.race([window.ended, stopped.then(() => null)]);
  window?.close();
  if (obstacle !== null) {
    onAddress(server.newUrl());
    printNote(`${obstacle} Open this address in a browser. ${LINK_VALIDITY} To quit, press Ctrl-C.`.trim());
    await stopped;
  }
  await server.close();
}

async function showAddress(server: ConsoleServer, options: GlobalOptions): Promise<void> {
  const url = server.newUrl();
  printResult(options, { url }, () => url);
  printNote(HOW_TO_OPEN);
  await waitForInterrupt();
}

/** Prints no admin's link, because a service's output goes to a log that others read. */
async function showTeamAddress({ origin }: ConsoleServer, options: GlobalOptions): Promise<void> {
  printResult(options, { url: `${origin}/` }, () => `${origin}/`);
  printNote('To let somebody in: synod people add NAME --role admin', 'Ctrl-C stops the console, not the clusters.');
  await waitForInterrupt();
}
