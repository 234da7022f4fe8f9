/**
 * `npm run bench -- aged [--rounds N]`
 *
 * Opens a new console on a lab cluster of three nodes: first while the cluster is new, then after it was made 13 months
 * old (test/fixtures/aged). Prints the medians of both as JSON, and fails if the old cluster exceeds a limit.
 */
import { mkdtempSync, openAsBlob, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { readProcFile } from '../../cluster-node/monitoring/metrics/read-proc.ts';
import { readBundle } from '../../electron/contract/incidents/bundle.ts';
import type { Incident } from '../../electron/contract/incidents/incidents.ts';
import { median } from '../../electron/shared/statistics.ts';
import { ageCluster, forgetObservations, resultOf } from '../fixtures/aged/aged-cluster.ts';
import { builtCommand } from '../fixtures/built.ts';
import { startSynod } from '../fixtures/cli/synod.ts';
import { Synod } from '../fixtures/released/synod.ts';
import { until } from '../fixtures/until.ts';

const LIMITS = { listMs: 5000, engineMB: 300, agentMB: 120 };

export async function benchAged(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { rounds: { type: 'string', default: '3' } } });
  const folder = mkdtempSync(join(tmpdir(), 'aged-'));
  const stateDir = join(folder, 'state');
  const synod = new Synod(builtCommand, folder);
  const medians = async (prepare: () => void) => {
    const rounds: Record<string, number>[] = [];
    do {
      prepare();
      rounds.push(await openConsole(synod, stateDir));
    } while (rounds.length < Number(values.rounds));
    return Object.fromEntries(
      Object.keys(rounds[0] ?? {}).map((name) => [name, median(rounds, (one) => one[name] ?? null)]),
    );
  };
  try {
    await resultOf(synod, 'lab up --hosts 3');
    await resultOf(synod, 'cluster create c --hosts host-1,host-2,host-3');
    const young = await medians(() => {});
    const life = await ageCluster(synod, stateDir);
    const old = await medians(() => forgetObservations(stateDir, life));
    process.stdout.write(`${JSON.stringify({ young, old }, null, 2)}\n`);
    const isOver = Object.entries(LIMITS).some(([name, limit]) => (old[name] ?? Infinity) > limit);
    if (isOver || old['incidents'] !== life.incidents.length) process.exitCode = 1;
  } finally {
    await synod.callQuickly(['lab', 'down', '--confirm', 'lab']);
    synod.close();
    rmSync(folder, { recursive: true });
  }
}

async function openConsole(synod: Synod, stateDir: string): Promise<Record<string, number>> {
  const timed = async <T>(line: string) => {
    const startMs = performance.now();
    return { result: await resultOf<T>(synod, line), ms: Math.round(performance.now() - startMs) };
  };
  const served = startSynod(['--state', stateDir, '--json', 'serve'], {}, builtCommand);
  try {
    await served.firstObject;
    const openedMs = performance.now();
    const status = await timed('status');
    const list = await timed<{ incidents: Incident[] }>('incident list');
    const file = join(stateDir, `${Date.now()}.bundle`);
    const exported = await timed<{ bytes: number }>(`incident export --from 24h --out ${file}`);
    await until('the history is filled', () => sleep(200).then(() => isFilled(stateDir)), 300_000);
    const historyFilledMs = Math.round(performance.now() - openedMs);
    await readBundle(await openAsBlob(file));
    const agents = readdirSync('/proc').filter(
      (pid) => readProcFile(`${pid}/cmdline`).includes('\0agent') && readProcFile(`${pid}/maps`).includes(stateDir),
    );
    if (agents.length === 0) throw new Error('no agent was found');
    return {
      statusMs: status.ms,
      listMs: list.ms,
      // The test machine may have findings of its own.
      incidents: list.result.incidents.filter(({ clusterId }) => clusterId !== null).length,
      exportMs: exported.ms,
      bundleBytes: exported.result.bytes,
      historyFilledMs,
      engineMB: peakMB(String(served.process.pid)),
      agentMB: Math.max(...agents.map(peakMB)),
    };
  } finally {
    served.process.kill('SIGINT');
    await served.exited;
  }
}

function isFilled(stateDir: string): boolean {
  const fleet = new DatabaseSync(join(stateDir, 'fleet.db'), { readOnly: true, timeout: 5000 });
  const left = fleet
    .prepare(`SELECT 1 FROM documents, json_each(doc) WHERE kind = 'historyBacklog' AND value != '[]'`)
    .all();
  fleet.close();
  return left.length === 0;
}

function peakMB(pid: string): number {
  return Math.round((Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) * 1024) / 1e6);
}
