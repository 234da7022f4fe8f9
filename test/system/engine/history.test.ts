/** History on a real cluster and on real disks: across a restart of the engine, a kill in the middle of a write, a full disk. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { HistoryQuery } from '../../../electron/contract/monitoring/history.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { HistoryFile } from '../../../electron/engine/monitoring/telemetry/store/history-file.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';

const writer = fileURLToPath(new URL('history-writer.ts', import.meta.url));
const T = 1_700_000_000;

describe('the metrics history of a running cluster', { timeout: 60_000 }, () => {
  const stateDir = makeStateDir();
  let resources: EngineResources;
  let under: EngineUnderTest;
  let keys: string[];

  const ask = (change: Partial<HistoryQuery> = {}) => {
    const now = Date.now();
    const question = { keys, fromUnixMs: now - 60_000, toUnixMs: now, maxPoints: 600, mean: false } as const;
    return under.client.history.query({ ...question, source: 'own', ...change });
  };
  const knownIn = (values: readonly (number | null)[] | undefined) => (values ?? []).filter((value) => value !== null);

  beforeAll(async () => {
    const build = join(stateDir, 'build');
    resources = withSmallRuntime(await buildResources(build), build);
    under = await startEngine(stateDir, resources, slowTimeouts);
    await succeeded(under.client, (await under.client.lab.createTrialCluster({ nodes: 1 })).operationId);
    const { hosts, clusters } = await under.client.fleet.get();
    const [host, cluster] = [hosts[0]!, clusters[0]!];
    keys = [`${cluster.nodes[0]!.nodeId}/decidedUpTo`, `${host.hostId}/cpuRatio`, `${host.hostId}:/usedRatio`];
  }, 90_000);

  afterAll(async () => {
    await under?.engine.close();
    await cleanUp(stateDir);
  }, 60_000);

  it('has one-second samples for a node, its host and its disk', async () => {
    keys[2] = await until('a disk is known', async () => {
      const { subjects } = await under.client.history.catalogue();
      const disk = subjects.find(({ kind }) => kind === 'disk');
      return disk ? `${disk.subject}/usedRatio` : null;
    });
    const batch = await until('three seconds of everything', async () => {
      const asked = await ask();
      return keys.every((key) => knownIn(asked.series[key]).length >= 3) ? asked : null;
    });
    expect(batch).toMatchObject({ resolutionMs: 1000, source: 'own', notice: null });
    expect(batch.series[keys[0]!]?.at(0)).toBeNull();
  });

  it('streams new samples of a series as they arrive', async () => {
    const batches = await under.client.history.live({ keys: [keys[0]!], windowMs: 60_000 });
    let appended = 0;
    for await (const batch of batches) {
      if (!batch.reset) appended += batch.atUnixMs.length;
      if (appended >= 2) break;
    }
    expect(appended).toBeGreaterThanOrEqual(2);
  });

  it('survives a restart of the engine', async () => {
    const before = knownIn((await ask()).series[keys[0]!]).length;
    await under.engine.close();
    under = await startEngine(stateDir, resources);
    const after = await until('the node is reporting again', async () => {
      const asked = await ask();
      return knownIn(asked.series[keys[0]!]).length > before ? asked : null;
    });
    expect(after.notice).toBeNull();
    const status = await under.client.history.status();
    expect(status).toMatchObject({
      state: 'ready',
      notice: null,
      droppedSeconds: 0,
      file: { oldestUnixMs: expect.any(Number) },
    });
    const coarse = await ask({ fromUnixMs: Date.now() - 7200_000, mean: true });
    expect(coarse.resolutionMs).toBe(10_000);
    expect(knownIn(coarse.series[keys[0]!]).length).toBeGreaterThan(0);
  });

  it('gives a host a health level, with a reason and next step for each problem', async () => {
    const { hosts } = await under.client.fleet.get();
    const { hostId } = hosts[0]!;
    const health = await until(
      'hardware, drives and the clock were asked for',
      async () => {
        const judged = await under.client.health.get({ hostId });
        return judged.hardware !== null && judged.drivesAtUnixMs !== null ? judged : null;
      },
      30_000,
    );
    expect(health.level).not.toBe('unknown');
    expect(health.reasons.every(({ text, nextStep }) => text !== '' && nextStep !== '')).toBe(true);
    const data = health.disks.find((disk) => disk.holdsData);
    expect(data).toMatchObject({ readOnly: false, forecast: { kind: 'none', why: expect.any(String) as string } });
    expect(data?.inodesTotal).toBeGreaterThan(0);
    expect(health.syncs[0]?.text).not.toBe('');
    // Asked both ways, not only guessed from samples.
    expect(health.unknowns.map(({ subject }) => subject)).not.toContain('clock');
    const summary = (await under.client.health.list()).find((one) => one.hostId === hostId);
    expect(summary?.sampledAtUnixMs).not.toBeNull();
  });

  it('refuses an unknown series, and the Prometheus source if no server is configured', async () => {
    await expect(ask({ keys: ['n-aaaaaaaa/weight'] })).rejects.toMatchObject({ code: 'FAILED' });
    await expect(ask({ source: 'prometheus' })).rejects.toMatchObject({ data: { kind: 'noPrometheus' } });
  });

  const promtool = spawnSync('promtool', ['--version']).status === 0;
  it.skipIf(!promtool)('is exported as OpenMetrics text that promtool imports completely', async () => {
    let text = '';
    for await (const piece of await under.client.history.export({
      fromUnixMs: Date.now() - 120_000,
      toUnixMs: Date.now(),
    }))
      text += piece;
    expect(text).toMatch(/^synod_console_node_decided_up_to\{node="node-1",id="n-.{8}"\} \d+ \d+$/m);
    const file = join(stateDir, 'history.om');
    writeFileSync(file, text);
    const blocks = join(stateDir, 'blocks');
    const taken = spawnSync('promtool', ['tsdb', 'create-blocks-from', 'openmetrics', file, blocks], {
      encoding: 'utf8',
    });
    expect([taken.status, taken.stderr]).toEqual([0, '']);
    // Each block has id, times, duration, samples.
    const samples = taken.stdout
      .split('\n')
      .slice(1)
      .map((line) => Number(line.split(/\s+/)[4] ?? 0));
    const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
    expect(samples.reduce((sum, count) => sum + count, 0)).toBe(lines.length);
  });
});

describe('the metrics history file on a real disk', { timeout: 60_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'sy-history-'));
  afterAll(() => rmSync(folder, { recursive: true }));

  it('loses nothing that was written when the engine is killed in the middle of a write', async () => {
    const path = join(folder, 'killed.db');
    const child = spawn(process.execPath, [writer, path, 'kill'], { stdio: ['ignore', 'pipe', 'inherit'] });
    const exited = once(child, 'exit');
    let last = -1;
    for await (const line of createInterface({ input: child.stdout })) {
      last = Number(line);
      if (last === 100) child.kill('SIGKILL');
    }
    await exited;
    const file = new HistoryFile({ path, nowUnixMs: T * 1000 });
    expect(file.notice).toBeNull();
    const key = 'n-00000000/decidedUpTo';
    const values = file.reader.seconds([key], { from: T, to: T + last }).get(key);
    expect([...(values ?? [])]).toEqual(Array.from({ length: last + 1 }, (_, second) => second));
    file.close();
  });

  it('drops and counts samples while the disk is full, and resumes when space is freed', async (context) => {
    const disk = join(folder, 'disk');
    mkdirSync(disk);
    const mount = 'mount -t tmpfs -o size=4m tmpfs "$0" && exec "$@"';
    if (spawnSync('unshare', ['--mount', 'true']).status !== 0) context.skip('only root can mount a small disk');
    const command = [process.execPath, writer, join(disk, 'history.db'), 'fill', disk];
    const ran = spawnSync('unshare', ['--mount', 'sh', '-c', mount, disk, ...command], { encoding: 'utf8' });
    const said = ran.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, object>);
    expect(said, ran.stderr).toMatchObject([
      { full: { state: 'ready', droppedSeconds: 5, lastFailure: expect.stringMatching(/full|I\/O/) } },
      { freed: { state: 'closed', droppedSeconds: 5, lastFailure: null } },
    ]);
  });
});
