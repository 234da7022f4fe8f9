import { expect, it } from 'vitest';
import {
  faultDescriptionOf,
  faultKinds,
  faultSettings,
} from '../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { FaultView } from '../../contract/model/model.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { renderLines } from '../printing/lines.ts';
import { checkFaultRequest, faultTable, faultCommandName } from './fault.ts';

const linkOptions = { partition: 'mute', isolate: 'node-1', cut: 'node-1|node-2', link: ['node-1->node-2'] };
const options = { ...linkOptions, ...Object.fromEntries(Object.keys(faultSettings).map((name) => [name, 0])) };

it.each(faultKinds)('injecting the fault %s refuses each option that does not apply to it', (kind) => {
  const { on, settings } = faultDescriptionOf(kind);
  const used = new Set([...settings, ...(on === 'links' ? Object.keys(linkOptions) : [])]);
  const order = { kind, ttl: 1000, targets: on === 'cluster' ? undefined : 'any' };
  const given = Object.entries(options);
  expect(() =>
    checkFaultRequest({ ...order, ...Object.fromEntries(given.filter(([name]) => used.has(name))) }),
  ).not.toThrow();
  for (const [name, value] of given.filter(([name]) => !used.has(name)))
    expect(() => checkFaultRequest({ ...order, [name]: value })).toThrow(
      `--${name} does not apply to ${faultCommandName(kind)}`,
    );
});

it('the table of injected faults shows when a removed fault ended, and when an active fault will expire', () => {
  const fault = { faultId: 'f-1', title: 'node-1 (kill)', injectedAtUnixMs: 0, healsAtUnixMs: 60_000 } as FaultView;
  const lines = renderLines(
    faultTable([
      { ...fault, state: 'active', endedAtUnixMs: null },
      { ...fault, state: 'healed', endedAtUnixMs: 5000 },
    ]),
  );
  expect(lines.slice(1).map((line) => line.split('  ').at(-1))).toEqual([
    formatZonedTime(60_000),
    formatZonedTime(5000),
  ]);
});
