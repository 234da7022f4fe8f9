/** Runs an engine of its own and ends it with SIGKILL. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { EngineResources } from '../../electron/engine/engine.ts';
import { testProgram } from '../fixtures/built.ts';

export interface KilledEngine {
  readonly stateDir: string;
  readonly resources: EngineResources;
  /** `apply NAME`, `restart NAME`, `destroy NAME`, `rotate NAME`, `drill NAME TEXT`, `restore NAME FILE`, `restoreInPlace NAME FILE`, `members NAME CHANGE` or `move HOST PLACE`. */
  readonly work: readonly string[];
}

/** Until it begins this step. Throws Error when it ends before. */
export async function killAtStep(engine: KilledEngine, step: string): Promise<void> {
  await run(engine, (line, kill) => {
    if (line.startsWith('ended')) throw new Error(`before ${step} it ${line}`);
    if (line === `begun ${step}`) kill();
  });
}

/** So long after it has begun; returns its last line, `ended …` where it was faster. */
export async function killAfter(engine: KilledEngine, milliseconds: number): Promise<string> {
  let last = '';
  await run(engine, (line, kill) => {
    last = line;
    if (line === 'begun') setTimeout(kill, milliseconds);
  });
  return last;
}

/** When `moment` resolves, which is called once the work has begun. Throws what it throws. */
export async function killWhen(engine: KilledEngine, moment: () => Promise<void>): Promise<void> {
  let reached: Promise<void> | undefined;
  await run(engine, (line, kill) => {
    if (line !== 'begun') return;
    reached = moment();
    reached.then(kill, kill);
  });
  if (reached === undefined) throw new Error('the engine ended before it began its work');
  await reached;
}

export interface PausedEngine {
  /** Lets it go on, and returns its last line. */
  wake(): Promise<string>;
  kill(): void;
}

/** Stopped (SIGSTOP), as by a computer that sleeps, when it begins this step. */
export async function pauseAtStep(engine: KilledEngine, step: string): Promise<PausedEngine> {
  const child = start(engine);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  let last = '';
  for (let line = await lines.next(); !line.done; line = await lines.next()) {
    last = line.value;
    if (last === `begun ${step}` || last.startsWith('ended')) break;
  }
  if (last !== `begun ${step}`) throw new Error(`before ${step} it ${last}`);
  child.kill('SIGSTOP');
  return {
    wake: async () => {
      child.kill('SIGCONT');
      for (let line = await lines.next(); !line.done; line = await lines.next()) last = line.value;
      return last;
    },
    kill: () => void child.kill('SIGKILL'),
  };
}

function start({ stateDir, resources, work }: KilledEngine) {
  return spawn(process.execPath, [testProgram('killed-engine'), stateDir, JSON.stringify(resources), ...work], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
}

async function run(engine: KilledEngine, onLine: (line: string, kill: () => void) => void): Promise<void> {
  const child = start(engine);
  const exited = once(child, 'exit');
  try {
    for await (const line of createInterface({ input: child.stdout })) onLine(line, () => child.kill('SIGKILL'));
  } finally {
    await exited;
  }
}
