/** A console that was closed for months finds what the nodes recorded. */
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { clientServiceStates } from '../../../cluster-node/shared/contract/clients/client-service.ts';
import type { Incident } from '../../../electron/contract/incidents/incidents.ts';
import { backfillPeriod, nextBackfillPeriod } from '../../../electron/engine/monitoring/recordings/backfill.ts';
import { clusterStateMetricsIn } from '../../../electron/engine/monitoring/recordings/frames.ts';
import { MetricHistory } from '../../../electron/engine/monitoring/telemetry/history.ts';
import type { MetricFrame } from '../../../electron/engine/monitoring/telemetry/rings/frame.ts';
import { AgedNode, startOf, THIRTEEN_MONTHS_MS } from '../../fixtures/aged/aged-node.ts';
import { DAY_MS, SLOTS } from '../../fixtures/aged/calm-sample.ts';
import { type ScriptedIncident, TEN_INCIDENTS } from '../../fixtures/aged/incidents.ts';
import { searchingConsole } from '../../fixtures/aged/searching-console.ts';

const HOUR_MS = 3_600_000;
const nowUnixMs = Date.UTC(2026, 5, 1, 9, 0, 0);
const lengthOf = (incident: Incident) => (incident.endedAtUnixMs ?? Infinity) - incident.beganAtUnixMs;
const scripted = (cause: string, changes: Partial<ScriptedIncident>) => ({
  ...TEN_INCIDENTS.find((one) => one.cause === cause)!,
  ...changes,
});

/** `expired`: tracks that are deleted afterwards, as if time had displaced them. */
async function recorded(ageMs: number, incidents: readonly ScriptedIncident[], expired: readonly string[] = []) {
  const life = { createdAtUnixMs: nowUnixMs - ageMs, nowUnixMs, incidents, fillsTiers: false };
  const dataDirs = SLOTS.map(() => mkdtempSync(join(tmpdir(), 'aged-')));
  await Promise.all(dataDirs.map((dataDir, at) => new AgedNode(dataDir, at + 1, life).runUntil(nowUnixMs)));
  for (const dataDir of dataDirs)
    for (const track of expired) for (const file of globSync(join(dataDir, `recorder/${track}-*`))) rmSync(file);
  return (createdAtUnixMs = life.createdAtUnixMs) => searchingConsole(dataDirs, { nowUnixMs, createdAtUnixMs });
}

describe('a cluster that is 13 months old', { timeout: 120_000 }, () => {
  let open: Awaited<ReturnType<typeof recorded>>;
  beforeAll(async () => {
    open = await recorded(THIRTEEN_MONTHS_MS, TEN_INCIDENTS, ['seconds', 'tens', 'traffic', 'events']);
  }, 120_000);

  it('has its ten incidents listed with their original causes and durations', async () => {
    const aged = open();
    const found = await aged.search();
    expect(found.map(({ title }) => title)).toHaveLength(10);
    expect(aged.gaps()).toEqual([]);
    expect(aged.hosts.samplesSent).toBeLessThan(15_000);
    for (const [at, script] of TEN_INCIDENTS.entries()) {
      const hoursAgo = (script.seconds + 60) / 3600;
      const fresh = (await recorded(hoursAgo * HOUR_MS + 120_000, [{ ...script, hoursAgo }]))();
      const [then, now] = [(await fresh.search())[0]!, found[at]!];
      const [before, after] = [await fresh.explain(then), await aged.explain(now)];
      expect.soft(after.causes.map(({ cause }) => cause)).toContain(script.cause);
      expect
        .soft([now.title, after.report?.cause, now.isApproximate])
        .toEqual([then.title, before.report?.cause, undefined]);
      expect.soft(Math.abs(lengthOf(now) - lengthOf(then)), script.cause).toBeLessThanOrEqual(1000);
      expect.soft(Math.abs(lengthOf(now) - script.seconds * 1000), script.cause).toBeLessThanOrEqual(2000);
    }
  });

  it('has metrics history for every hour, including an outage that lasted only seconds', async () => {
    const { parts, clusterId } = open();
    const frames: MetricFrame[] = [];
    const history = Object.assign(new MetricHistory(), {
      fill: async (some: Iterable<MetricFrame>) => void frames.push(...some),
    });
    const piece = nextBackfillPeriod(
      { fromUnixMs: nowUnixMs - 35 * DAY_MS, toUnixMs: nowUnixMs - 25 * DAY_MS },
      nowUnixMs,
    );
    await backfillPeriod({ ...parts, history }, { clusterId, ...piece, problems: new Map() });
    expect(frames).toHaveLength(240);
    const stopped = frames.filter(
      (frame) => clusterStateMetricsIn(frame).clientService === clientServiceStates.indexOf('stopped'),
    );
    expect(stopped.map(({ atUnixMs }) => atUnixMs)).toEqual([startOf(scripted('stopped', {}), nowUnixMs)]);
  });
});

describe("the search for past incidents in the nodes' recorded metrics and events", { timeout: 60_000 }, () => {
  const outage = scripted('linkCut', { hoursAgo: 2.501, seconds: 22 });

  it('marks times from ten-second samples as approximate', async () => {
    const open = await recorded(3 * HOUR_MS, [outage], ['seconds', 'failures']);
    expect(await open().search()).toMatchObject([{ kind: 'writesStopped', isApproximate: true }]);
  });

  it('names the periods of which the nodes have no recording, or only coarse samples', async () => {
    const console = (await recorded(5 * HOUR_MS, [outage], ['seconds', 'tens', 'failures']))(nowUnixMs - DAY_MS);
    await console.search();
    expect(console.gaps()).toMatchObject([
      { reason: 'summarized', fromUnixMs: nowUnixMs - 3 * HOUR_MS, toUnixMs: nowUnixMs - 2 * HOUR_MS },
      // The first start of the nodes.
      { reason: 'summarized', fromUnixMs: nowUnixMs - 5 * HOUR_MS, toUnixMs: nowUnixMs - 4 * HOUR_MS },
      { reason: 'noRecord', fromUnixMs: nowUnixMs - DAY_MS, toUnixMs: nowUnixMs - 5 * HOUR_MS },
    ]);
  });

  it('reports a node that was removed or has no recording, unless it joined after the searched period', async () => {
    const life = { createdAtUnixMs: nowUnixMs - HOUR_MS, nowUnixMs, incidents: [], fillsTiers: false };
    const dataDirs = SLOTS.map(() => mkdtempSync(join(tmpdir(), 'aged-')));
    for (const slot of [1, 2]) await new AgedNode(dataDirs[slot - 1]!, slot, life).runUntil(nowUnixMs);
    const [founded, grown] = [searchingConsole(dataDirs, life), searchingConsole(dataDirs, life)];
    await founded.search();
    expect(founded.gaps()).toMatchObject([
      { reason: 'noRecord', text: 'node-3 has no flight record for this period.' },
    ]);
    Object.assign(grown.parts.store.getMember('n-00000003')!, { joined: { contacts: [] } });
    await grown.search();
    expect(grown.gaps()).toEqual([]);
    const shrunk = searchingConsole(dataDirs.slice(0, 2), life);
    await shrunk.search();
    expect(shrunk.gaps()).toMatchObject([{ reason: 'removed', fromUnixMs: life.createdAtUnixMs }]);
  });

  it('names the hosts that do not answer, and searches again when they return', async () => {
    const console = (await recorded(5 * HOUR_MS, [outage]))();
    console.hosts.lost = new Set(['h-00000001', 'h-00000002', 'h-00000003']);
    expect(await console.search()).toEqual([]);
    console.hosts.lost = new Set(['h-00000003']);
    expect(await console.search()).toHaveLength(1);
    expect(console.gaps()).toMatchObject([{ reason: 'unreadable', text: expect.stringContaining('node-3') }]);
    console.hosts.lost.clear();
    expect(await console.search()).toHaveLength(1);
    expect(console.gaps()).toEqual([]);
  });

  it('finds the newest incidents first, and continues after an interruption', async () => {
    const outages = Array.from({ length: 26 }, (_, at) => scripted('linkCut', { hoursAgo: (at + 1) / 6 }));
    const console = (await recorded(5 * HOUR_MS, outages))();
    const { incidents } = console.parts;
    const closing = new AbortController();
    const interrupted = console.search(closing.signal);
    for await (const known of incidents.watch()) if (known.length > 0) break;
    closing.abort();
    await expect(interrupted).rejects.toThrow(/abort/);
    expect(incidents.list()).toHaveLength(23);
    expect(console.gaps()).toMatchObject([{ reason: 'pending', fromUnixMs: nowUnixMs - 5 * HOUR_MS }]);
    expect(await console.search()).toHaveLength(26);
    expect(console.gaps()).toEqual([]);
  });
});
