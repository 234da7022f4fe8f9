import { expect, it } from 'vitest';
import type { HostStep } from './host-plan.ts';
import { isSettingsStep } from './settings-step.ts';

const path = '/etc/synod/nodes/n-00000001/config.json';
const timeouts = { heartbeatMs: 50, electionTimeoutMs: 500 };
const cluster = { ...timeouts, settings: { backupEveryMs: 60_000 }, lastApplied: { ...timeouts, settings: {} } };
const step = { resource: { kind: 'file', path, content: JSON.stringify({ ...timeouts, backupEveryMs: 60_000 }) } };

it.for([
  ['only the changed setting differs', JSON.stringify(timeouts), true],
  ['another value was edited on the host', JSON.stringify({ ...timeouts, heartbeatMs: 70 }), false],
  ['the changed setting was edited on the host', JSON.stringify({ ...timeouts, backupEveryMs: 120_000 }), false],
  ['the file on the host is damaged', '{', false],
] as const)('a config file edit is shown as a settings change only if no more differs: %s', ([, onHost, expected]) => {
  expect(isSettingsStep(step as HostStep, { contents: new Map([[path, onHost]]) }, cluster)).toBe(expected);
});
