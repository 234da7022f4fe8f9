/** The sentences are those of the releases 72da461 and d98db04c, and go through the schemas as they would on arrival. */
import { describe, expect, it } from 'vitest';
import { parseAddedHostAddress, parseStepVerb } from './earlier-releases.ts';
import { recordedEventSchema } from './recording.ts';

const DISK_FULL = 'no space left for the log in /d: this node votes for nothing until there is room; free some space';

describe.each([['recorded', recordedEventSchema]])('a %s event', (_, schema) => {
  const event = (fields: object) =>
    schema.parse({ sequence: 1, atUnixMs: 1, ballot: null, memberSlot: null, ...fields });

  it.each([
    ['alarm', DISK_FULL, { alarm: { kind: 'diskFull', isOver: false } }],
    ['alarm', 'over: there is room for the log in /d again', { alarm: { isOver: true } }],
    ['faultInjected', 'fault f-ab12cd34 for 5000 ms: messages vanish on node-1→node-2', { faultId: 'f-ab12cd34' }],
    ['faultEnded', 'fault f-ab12cd34 ended: healed', { faultId: 'f-ab12cd34' }],
  ])('%s in words gets its facts: %s', (kind, text, facts) => {
    expect(event({ kind, text })).toMatchObject({ text, ...facts });
  });

  it('with facts is not read', () => {
    const alarm = { kind: 'peerLog', isOver: true };
    expect(event({ kind: 'alarm', alarm, text: DISK_FULL }).alarm).toEqual(alarm);
    expect(event({ kind: 'faultEnded', faultId: 'f-1', text: 'fault f-2 ended: healed' }).faultId).toBe('f-1');
  });
});

it('finds the verb of a stored step, and the address in the audit', () => {
  expect(['3. restart follower', '12. failover follower', 'Heal and check'].map(parseStepVerb)).toEqual([
    'restart',
    'failover',
    undefined,
  ]);
  expect(['Start', 'Restart node', 'Stop node'].map(parseStepVerb)).toEqual(['start', 'start', undefined]);
  expect(parseAddedHostAddress('ops@db1.example.org, port 22')).toBe('db1.example.org');
});
