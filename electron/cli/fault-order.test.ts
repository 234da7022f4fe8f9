import { expect, it } from 'vitest';
import { describeFault, faultKinds, faultSettings } from '../../cluster-node/contract/fault-kinds.ts';
import { checkOrder, wordOf } from './fault-order.ts';

const linkOptions = { partition: 'mute', isolate: 'node-1', cut: 'node-1|node-2', link: ['node-1->node-2'] };
const options = { ...linkOptions, ...Object.fromEntries(Object.keys(faultSettings).map((name) => [name, 0])) };

it.each(faultKinds)('refuses each option that %s would not use', (kind) => {
  const { on, settings } = describeFault(kind);
  const used = new Set([...settings, ...(on === 'links' ? Object.keys(linkOptions) : [])]);
  const order = { kind, ttl: 1000, targets: on === 'cluster' ? undefined : 'any' };
  const given = Object.entries(options);
  expect(() => checkOrder({ ...order, ...Object.fromEntries(given.filter(([name]) => used.has(name))) })).not.toThrow();
  for (const [name, value] of given.filter(([name]) => !used.has(name)))
    expect(() => checkOrder({ ...order, [name]: value })).toThrow(`--${name} does not apply to ${wordOf(kind)}`);
});
