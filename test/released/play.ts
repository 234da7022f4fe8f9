/** Makes the calls of calls.txt with one built `synod`, against one lab and one engine. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { ClusterView } from '../../electron/contract/model.ts';
import { until } from '../fixtures/until.ts';
import { type Call, filledIn, readCalls } from './calls.ts';
import { firstObjectIn } from './outcome.ts';
import { prepareFiles, takeLock } from './prepare.ts';
import { KILLED, type Output, Synod } from './synod.ts';

const WAIT_MS = 120_000;

type Run = (words: string[]) => Promise<Output>;

export interface Played extends Output {
  readonly call: Call;
}

/** `release`: null for today's program. A release gets a process for each call, as in a script. */
export async function* play(script: string, release: string | null): AsyncGenerator<Played> {
  const folder = mkdtempSync(join(tmpdir(), 'sy-calls-'));
  const synod = new Synod(script, folder);
  const standIn = await startStandIn();
  const results = {
    folder,
    recipient: await prepareFiles(folder),
    standIn: standIn.address() as AddressInfo,
    /** The host keys of the lab, whose folder also has the key for logins. */
    get knownHosts(): string {
      return readFileSync(join(filledIn('{hosts.0.auth.path}', this), '../../known_hosts'), 'utf8');
    },
  };
  const run: Run = (words) => (release === null ? synod.callQuickly(words) : synod.start(words).ended);

  async function make({ words: typed, stdin, marks }: Call): Promise<Output> {
    if (marks.includes('settled'))
      Object.assign(results, await until('every node leads or follows', () => settled(run), WAIT_MS));
    if (marks.includes('incident'))
      Object.assign(results, await until('an incident opens', () => incidents(run), WAIT_MS));
    if (marks.includes('leased')) Object.assign(results, { lease: await takeLock(results) });
    const words = ['--json', ...typed.map((word) => filledIn(word, results))];
    if (stdin !== null) return synod.start(words, stdin).ended;
    if (!marks.includes('stays')) return run(words);
    const running = synod.start(words);
    await running.printed;
    const output = await running.stop();
    // Ctrl-C may arrive before the command listens for it.
    return output.exitCode === KILLED ? { ...output, exitCode: 0 } : output;
  }

  const engine = synod.start(['serve']);
  try {
    await engine.printed;
    for (const step of readCalls(release)) {
      if ('file' in step) {
        const path = join(folder, step.file);
        mkdirSync(dirname(path), { recursive: true });
        if (step.text === null) rmSync(path, { recursive: true });
        else writeFileSync(path, filledIn(step.text, results));
        continue;
      }
      const output = await make(step);
      Object.assign(results, firstObjectIn(output.stdout));
      yield { ...output, call: step };
    }
  } finally {
    synod.close();
    standIn.close();
    await synod.start(['lab', 'down', '--confirm', 'lab']).ended;
    await engine.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The status of all clusters, or null while one of them is not whole. */
async function settled(run: Run): Promise<object | null> {
  const { clusters } = JSON.parse((await run(['--json', 'cluster', 'status'])).stdout) as { clusters: ClusterView[] };
  const isWhole = ({ nodes, leader }: ClusterView) =>
    leader?.believedBy === nodes.length && nodes.every(({ condition }) => ['leader', 'follower'].includes(condition));
  return clusters.every(isWhole) ? { clusters } : null;
}

async function incidents(run: Run): Promise<object | null> {
  const listed = JSON.parse((await run(['--json', 'incident', 'list'])).stdout) as { incidents: unknown[] };
  return listed.incidents.length > 0 ? listed : null;
}

/** Tells its version as Prometheus does, and takes any alert. To an SSH client it is a server of the wrong kind. */
async function startStandIn(): Promise<Server> {
  const server = createServer((_, response) => {
    response.writeHead(200, { connection: 'close' });
    response.end(JSON.stringify({ status: 'success', data: { version: '3.0.0' } }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}
