import { expect, it } from 'vitest';
import { AlarmRegistry } from './alarms.ts';
import { alarmEvent, logMessageOf } from './event-text.ts';

function watched() {
  const events: object[] = [];
  return { events, alarms: new AlarmRegistry({ record: (event) => void events.push(event) }) };
}

it('an alarm is logged once for each kind and member, and again when it ends', () => {
  const { events, alarms } = watched();
  alarms.raise({ kind: 'peerLog', memberSlot: 2, text: 'first' });
  alarms.raise({ kind: 'peerLog', memberSlot: 2, text: 'reworded' });
  alarms.raise({ kind: 'peerLog', memberSlot: 3, text: 'other' });
  alarms.clear({ kind: 'peerDisk', memberSlot: 2, text: 'never raised' });
  alarms.clear({ kind: 'peerLog', memberSlot: 3, text: 'it is back' });
  expect(alarms.list()).toEqual([{ kind: 'peerLog', memberSlot: 2, text: 'reworded' }]);
  expect(events).toMatchObject([
    { alarm: { kind: 'peerLog', isOver: false }, memberSlot: 2, text: 'first' },
    { alarm: { kind: 'peerLog', isOver: false }, memberSlot: 3 },
    { alarm: { kind: 'peerLog', isOver: true }, memberSlot: 3, text: 'over: it is back' },
  ]);
});

it('a temporary alarm ends if it is not raised again in time', () => {
  const { events, alarms } = watched();
  const raise = (ms: number) => alarms.raiseFor({ kind: 'logUnreadable', text: 'failed' }, { ms, overText: 'reads' });
  raise(0);
  raise(3_600_000);
  alarms.tick(performance.now());
  expect(alarms.list()).toHaveLength(1);
  alarms.tick(performance.now() + 3_600_000);
  expect(alarms.list()).toEqual([]);
  expect(events).toMatchObject([{ text: 'failed' }, { text: 'over: reads' }]);
});

it('the log says that an alarm was cleared', () => {
  const logged = (isOver: boolean) => logMessageOf(alarmEvent({ kind: 'diskFull', text: 'details' }, { isOver }));
  expect([false, true].map(logged)).toEqual(['details', 'alarm cleared: details']);
});
