import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Period } from '../../../contract/basics/period.ts';
import type { LiveFleetContext } from '../live/context.ts';
import { NOW } from '../status/observed-under-test.ts';
import { MetricHistory } from '../telemetry/history.ts';
import { HistoryStore } from '../telemetry/store/history-store.ts';
import { storeWithCluster } from '../telemetry/store-under-test.ts';
import { HistoryGapFiller } from './gap-filler.ts';
import { backgroundForTest } from '../../state/operations/background-under-test.ts';

const HOUR_MS = 3_600_000;
const program = join(import.meta.dirname, '../telemetry/store/thread-main.ts');
const clock = () => NOW + 5 * HOUR_MS;

test("a gap in the console's metrics history stays queued for backfill until the data is in the history file, and is queued again if that file is set aside", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-gaps-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const store = storeWithCluster(clock);
  const clusterId = store.listClusters()[0]?.clusterId ?? '';
  store.putCluster({ ...store.cluster(clusterId), createdAtUnixMs: NOW });
  const log = { warn: vi.fn() };

  /** Runs an engine's filler, and returns how many hours back it read samples. */
  async function hoursRead(path: string): Promise<number> {
    let oldestUnixMs = clock();
    const agents = {
      listen: () => {},
      stateOf: () => ({ kind: 'ready' }),
      clockOffsetMs: () => 0,
      clockDoubtMs: () => 0,
      call(_host: string, _name: string, request: Period & { withoutSamples?: boolean }) {
        if (!request.withoutSamples) oldestUnixMs = Math.min(oldestUnixMs, request.fromUnixMs);
        return { samples: [], events: [], lastRun: null, nextUnixMs: null };
      },
    };
    const file = new HistoryStore({ program, path, nowUnixMs: clock(), onNotice: () => {} });
    const nodes = { status: () => ({ voters: 3 }) };
    const parts = {
      store,
      clock,
      log,
      background: backgroundForTest(),
      agents,
      nodes,
      history: new MetricHistory(file),
    };
    const filler = new HistoryGapFiller(parts as unknown as LiveFleetContext);
    await file.facts().catch(() => {});
    await filler.fill(clusterId);
    await parts.background.stop();
    await file.close();
    expect(log.warn).not.toHaveBeenCalled();
    return Math.floor((clock() - oldestUnixMs) / HOUR_MS);
  }

  const path = join(folder, 'history.db');
  writeFileSync(path, '');
  expect(await hoursRead(join(path, 'not-a-folder'))).toBe(1);
  expect(await hoursRead(path)).toBe(5);
  expect(await hoursRead(path)).toBe(0);
  writeFileSync(path, 'damaged'.repeat(1000));
  expect(await hoursRead(path)).toBe(5);
}, 30_000);
