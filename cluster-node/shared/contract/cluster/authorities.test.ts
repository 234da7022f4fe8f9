import { expect, it } from 'vitest';
import { type DutiesFile, parseDuties, serializeDuties } from '../services/duties.ts';

it('carries a large bundle, of which an earlier release reads the whole certificates that it has room for', () => {
  const one = `-----BEGIN CERTIFICATE-----\n${'A'.repeat(30_000)}\n-----END CERTIFICATE-----\n`;
  const receiver = { name: 'ops', kind: 'webhook', origin: 'https://a.test', ca: one.repeat(6) } as const;
  const file = { duties: { revision: 1, alerts: { receivers: [receiver], silences: [] } }, secrets: {} };
  const text = serializeDuties(file);
  expect(parseDuties(text)).toEqual(file);
  expect((JSON.parse(text) as DutiesFile).duties.alerts?.receivers[0]?.ca).toBe(one.repeat(2));
});
