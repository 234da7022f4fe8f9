import { expect, it } from 'vitest';
import { certificateTroubles } from './certificate-troubles.ts';
import { clusterSubject } from './trouble.ts';

const END = Date.UTC(2030, 0, 31, 12, 30);
const MONTH_MS = 30 * 86_400_000;
const at = (atUnixMs: number) =>
  certificateTroubles(clusterSubject({ clusterId: 'c-1', name: 'orders' }), { endUnixMs: END, atUnixMs });

it('warns from 30 days before the end, and says when that is', () => {
  const conditions = [END - MONTH_MS - 1, END - MONTH_MS, END - 1, END].map((moment) => at(moment)[0]?.condition);
  expect(conditions).toEqual([undefined, 'certificatesExpiring', 'certificatesExpiring', 'certificatesExpired']);
  expect(at(END - MONTH_MS - 1)).toEqual([]);
  for (const moment of [END - 1, END]) expect(at(moment)[0]?.text).toContain('on 2030-01-31 at 12:30 UTC.');
});
