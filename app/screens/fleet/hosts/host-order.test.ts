import { describe, expect, it } from 'vitest';
import type { HostHealthSummary } from '../../../../electron/contract/monitoring/host-health.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import type { HostRowData } from '../../../live/host-figures.ts';
import { sortedHostIds, worstFirstHostSort } from './host-order.ts';

type Made = { level?: HostHealthSummary['level']; state?: HostView['reachability']['state']; cpuRatio?: number | null };

/** `level` unknown: the host does not answer. */
function host(name: string, { level = 'ok', state = 'reachable', cpuRatio = null }: Made = {}): HostRowData {
  return {
    host: { hostId: name, name, reachability: { state }, sample: { cpuRatio }, clockOffsetMs: null } as HostView,
    health: { level, sampledAtUnixMs: level === 'unknown' ? null : 1 } as HostHealthSummary,
    nodes: [],
    shownReasons: { reasons: [], alsoOf: [], reportedBy: null },
  };
}

describe("the sort order of the console's host list", () => {
  it('puts hosts with critical problems first, then those that do not respond, then those with warnings', () => {
    const hosts = [
      host('db-10'),
      host('db-2'),
      host('worn', { level: 'warn' }),
      host('failing', { level: 'bad' }),
      host('gone', { level: 'unknown', state: 'unreachable' }),
    ];
    expect(sortedHostIds(hosts, worstFirstHostSort)).toEqual(['failing', 'gone', 'worn', 'db-2', 'db-10']);
  });

  it('puts hosts that do not respond last when sorting by a metric, instead of using their stale values', () => {
    const hosts = [
      host('silent', { level: 'unknown', cpuRatio: 0.9 }),
      host('busy', { cpuRatio: 0.7 }),
      host('idle', { cpuRatio: 0.1 }),
      host('untold'),
    ];
    expect(sortedHostIds(hosts, { by: 'cpu', reversed: false })).toEqual(['busy', 'idle', 'silent', 'untold']);
    expect(sortedHostIds(hosts, { by: 'cpu', reversed: true })).toEqual(['idle', 'busy', 'silent', 'untold']);
  });

  it('sorts numbers in names by value', () => {
    const hosts = [host('db-10'), host('db-9')];
    expect(sortedHostIds(hosts, { by: 'name', reversed: false })).toEqual(['db-9', 'db-10']);
    expect(sortedHostIds(hosts, { by: 'name', reversed: true })).toEqual(['db-10', 'db-9']);
  });
});
