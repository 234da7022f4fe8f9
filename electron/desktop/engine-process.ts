/**
 * The desktop application's engine, in Electron's utility process. It opens an engine for the state folder, or joins
 * the one that already uses it (a command, `synod serve`). Each page load gets a MessagePort to it.
 */
import type { MessagePortMain } from 'electron';
import { loadResources } from '../cli/resources.ts';
import { adoptLoginPath } from '../engine/state/computer/programs.ts';
import { joinOrOpen } from '../serve/join-or-open.ts';
import { joinEngine } from './joined-engine.ts';
import { openOwnEngine } from './own-engine.ts';
import type { ServedEngine } from './served-engine.ts';
import { type ToEngine, type ToShell, toEngineSchema } from './shell-messages.ts';
import { shellSecrets } from './shell-secrets.ts';

interface ShellEvent {
  readonly data: unknown;
  readonly ports: MessagePortMain[];
}

const [stateDir = '', distDir = '', keepsSecrets = ''] = process.argv.slice(2);
const shell = process.parentPort;
const tell = (message: ToShell) => shell.postMessage(message);

async function main(): Promise<void> {
  await adoptLoginPath();
  const resources = loadResources(distDir);
  const secrets = shellSecrets({ tell, persistent: keepsSecrets === 'keeps-secrets' });
  const engine = await joinOrOpen<ServedEngine>(
    () => joinEngine({ stateDir, version: resources.nodeBundleVersion, onEnd: () => process.exit(0) }),
    () => openOwnEngine({ stateDir, resources, secrets: secrets.store }),
  );
  const onMessage = ({ data, ports }: ShellEvent) => {
    const message: ToEngine = toEngineSchema.parse(data);
    secrets.settle(message);
    const port = ports[0];
    if (message.kind === 'connect' && port !== undefined) engine.connect(port);
    if (message.kind === 'stop') void engine.close().finally(() => process.exit(0));
  };
  for (const event of early.splice(0)) onMessage(event);
  shell.off('message', keepEarly);
  shell.on('message', onMessage);
  tell({ kind: 'serving', isJoined: engine.isJoined });
}

/** Messages that arrive before the engine is ready. */
const early: ShellEvent[] = [];
const keepEarly = (event: ShellEvent) => void early.push(event);
shell.on('message', keepEarly);

// Ctrl-C in a terminal reaches every process of the application. This one ignores it and waits for the shell's `stop`.
for (const signal of ['SIGINT', 'SIGHUP'] as const) process.on(signal, () => {});

main().catch((error: Error & { failure?: { nextStep: string } }) => {
  tell({ kind: 'failed', message: error.message, nextStep: error.failure?.nextStep ?? '' });
});
