/**
 * `npm run bench -- floor [--rounds 3]`: the quiet rows of the comparison with etcd, on three minimal Node.js processes
 * (node.ts). No node that is written for Node.js can be much cheaper or quicker. Prints the medians as JSON.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { hostRuntime } from '../../fixtures/built.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { rows } from '../etcd/rows.ts';
import { buildLoad } from '../load/program.ts';
import { type BenchCluster, type BenchNode, writeClientFiles } from '../node/clusters.ts';
import { median } from '../node/figures.ts';
import { parseCount, selectRows } from '../options.ts';

const QUIET_ROWS = 'idle,sparse,busy-8,busy-40';
/** For the nodes to connect to each other. */
const START_MS = 3000;

export async function benchFloor(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { rounds: { type: 'string', default: '3' } } });
  const rounds = parseCount('rounds', values.rounds);
  await buildLoad();
  await using ending = new AsyncDisposableStack();
  const cluster = ending.adopt(await startFloorCluster(), (one) => one.close());
  await sleep(START_MS);
  for (const { name, workload, figure } of selectRows(rows, QUIET_ROWS)) {
    const figures: number[] = [];
    while (figures.length < rounds) figures.push((await workload(cluster, 1))[figure] ?? Number.NaN);
    process.stdout.write(`${JSON.stringify({ row: name, median: median(figures) })}\n`);
  }
}

async function startFloorCluster(): Promise<BenchCluster> {
  const dir = mkdtempSync(join(tmpdir(), 'synod-bench-floor-'));
  const [ports, authority] = await Promise.all([freePorts(6), createCertificateAuthority('c-bench001', Date.now())]);
  const clientFiles = await writeClientFiles(dir, authority);
  const { certificate, key } = await issueCertificate(authority, peerLeafRequest('floor', '127.0.0.1'), Date.now());
  writeFileSync(join(dir, 'node.pem'), certificate);
  writeFileSync(join(dir, 'node.key'), key, { mode: 0o600 });
  const nodes = [0, 1, 2].map((index): BenchNode => {
    const words = [join(import.meta.dirname, 'node.ts'), dir, ...[index, ...ports].map(String)];
    const child = spawn(hostRuntime, words, { stdio: 'inherit', detached: true });
    const gone = once(child, 'close');
    return {
      name: `floor-${index + 1}`,
      dir,
      address: '127.0.0.1',
      clientPort: ports[2 * index + 1] as number,
      clientFiles,
      pid: () => child.pid ?? 0,
      hasEnded: () => child.exitCode !== null || child.signalCode !== null,
      start: () => {
        throw new Error('a node of the floor cannot restart');
      },
      kill: async () => void (child.kill('SIGKILL') && (await gone)),
    };
  });
  const close = async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    rmSync(dir, { recursive: true });
  };
  return { name: 'floor', nodes, authority, close };
}
