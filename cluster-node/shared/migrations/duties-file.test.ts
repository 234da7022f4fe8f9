import { expect, it } from 'vitest';
import { serializeDuties } from '../contract/services/duties.ts';
import { parseDuties } from './duties-file.ts';

const one = `-----BEGIN CERTIFICATE-----\n${'A'.repeat(30_000)}\n-----END CERTIFICATE-----\n`;

function fileWith(bundle: { ca: string; moreCa?: string }) {
  const receiver = { name: 'ops', kind: 'webhook', origin: 'https://a.test', ...bundle } as const;
  return { duties: { revision: 1, alerts: { receivers: [receiver], silences: [] } }, secrets: {} };
}
const whole = fileWith({ ca: one.repeat(6) });

it("a large CA bundle reads back unchanged from a node's file of alert, backup and standby settings", () => {
  expect(parseDuties(serializeDuties(whole))).toEqual(whole);
});

it("a CA bundle that release 0.7.0 split into two fields of a node's settings file is joined again when the file is read", () => {
  const split = { formatVersion: 1, ...fileWith({ ca: one.repeat(2), moreCa: one.repeat(4) }) };
  expect(parseDuties(JSON.stringify(split))).toEqual(whole);
});
